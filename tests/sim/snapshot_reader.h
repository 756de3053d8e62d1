// A client that opens one snapshot after the other beside a workload, and reads table `t` slowly in each, in every way.
// Some snapshots wait for a change of `t`, and then read the table and the indexes that have its name now.
// Laws (I15):
//   * a scan, a filtered scan, a count, ranges of the ordered indexes and reads by key all show the same rows
//   * unique and full-text indexes and copies, scanned and read by key, hold exactly what follows from those rows
//   * the workload's own law holds for those rows
//   * every failure is temporary, and in the quiet a snapshot succeeds
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "client/constraints/table_rules.h"
#include "cluster_run.h"

namespace ndb::simtest {

class SnapshotReader : public sim::Actor {
 public:
  using Rows = std::multiset<std::string>;  // images
  struct Law {
    std::function<void()> opening{}, opened{};
    std::function<std::string(const Rows&)> broken{};                              // empty, or what is wrong with them
    std::function<std::string(const store::RowShape&, const Rows&)> incomplete{};  // the same, if `t` changes its shape
  };

  SnapshotReader(ClusterRun& run, Law law, std::uint64_t number = 0);  // starts its process
  void finish();                                                       // after the calm
  std::string note() const;

  Time act(Time now, client::ClientMachine& m) override;
  void answered(Time, const client::RequestResult&, client::ClientMachine&) override {}
  void lost() override;

 private:
  struct Reading {
    std::string what;
    TableId table = 0;
    std::optional<client::ScanOptions> scan{};  // nothing: by key
    std::function<bool(Bytes)> matches = [](Bytes) { return true; };
    std::shared_ptr<store::SortOrder> order{};
    std::vector<std::string> found{};
    std::uint64_t count = 0;
  };

  void advance(client::ClientMachine& m);
  void await_change(client::ClientMachine& m);
  void plan(const client::ClientMachine& m);
  void plan_range(const meta::OrderedIndex& index, Bytes like = {});  // with a row: an equality with its values
  void plan_equalities(const std::vector<std::string>& rows);
  void start(Reading& r, client::ClientMachine& m);
  std::optional<Error> collect(Reading& r, client::ClientMachine& m);  // nothing: it goes on
  std::string broken(const Reading& r);
  void end(client::ClientMachine& m, Error e);

  ClusterRun& run_;
  Law law_;
  Prng prng_;
  sim::ProcessId process_ = 0;
  Time next_ = 0;
  std::uint64_t looks_left_ = 0;  // for a change of the table, before it is read
  client::SnapshotId snapshot_ = 0;
  std::shared_ptr<const meta::Catalog> catalog_;  // null until it is open
  std::optional<client::TableRules> rules_;
  std::deque<Reading> readings_;  // that are left; the first of all gives the rows that the others must agree with
  std::optional<client::ScanHandle> scan_;
  std::optional<client::ReadId> read_;
  std::map<TableId, Rows> expected_;
  std::map<TableId, std::set<client::RowName>> keys_;  // that any snapshot has shown
  std::uint64_t whole_ = 0, failed_ = 0;
  bool brief_ = false;  // only one scan, and the next snapshot soon: most mistakes are made at the opening
  bool finishing_ = false, finished_ = false;
};

}  // namespace ndb::simtest
