// Gives the lines of ndb-changes to an applier (follow/applier.h), and runs that on the real network.
#pragma once
#include "client/host.h"
#include "follow/applier.h"
#include "load/row_builder.h"
#include "replay/disjoint_numbers.h"
#include "replay/tool_executor.h"

namespace ndb::apply {

class Pipeline {
 public:
  // `options`: of a client of the target, which has a catalog.
  Pipeline(admin::Client& tool, client::Cluster& cluster, client::ClientOptions options, follow::Options rules);

  Failure take(const Line& line);
  Failure commit(bool durable);                                                       // the epochs that are complete
  const follow::Applier* applier() const { return applier_ ? &*applier_ : nullptr; }  // null before the first line
  follow::Counts counts() const;

 private:
  struct Table {
    std::shared_ptr<follow::Route> route;  // null: its rows are not wanted
    loading::RowBuilder rows{}, keys{};
    Failure begin();  // REQUIRES: a route. It stays at its address afterwards
  };
  Failure start(const Line& line);
  Failure take_event(const Line& line);
  Failure admit_in_both_directions(const meta::Table& t);
  Failure take_row(const Line& line);
  Failure run();
  Result<Version> carry_out(const follow::Order& order);

  admin::Client& tool_;
  client::Cluster& cluster_;
  restore::ToolExecutor executor_{tool_, cluster_, kSecond};  // then the applier plans again
  const follow::Options rules_;
  client::ClientMachine machine_;
  const std::unique_ptr<client::Host> host_;
  std::optional<follow::Applier> applier_;
  follow::Counts earlier_;  // of the appliers of earlier `start` lines
  bool has_events_ = false;
  bool may_change_triggers_ = true;  // an earlier run may have died before it has noted them
  std::optional<DisjointNumbers> numbers_;
  std::map<std::string, Table, std::less<>> tables_;
  loading::JsonReader reader_{false};
  loading::Record record_;
};

}  // namespace ndb::apply
