// Asks the data nodes, every few seconds and when one of them comes or goes, which files of the newest backup they see.
// It reads no file: `ndb-mgm backup verify` does that. A node that is down keeps its last answer.
#pragma once
#include <map>
#include <string_view>
#include <vector>

#include "meta/catalog.h"
#include "mgmt/backup_holdings.h"

namespace ndb::mgmt {

struct Context;

class BackupWatch {
 public:
  void step(Context& context);
  void on_report(Time now, NodeId node, std::uint32_t request, std::string_view text);
  std::uint64_t backup() const { return backup_.id; }  // 0 = none
  std::vector<NodeId> missing_parts() const;
  std::vector<NodeId> copied_parts() const { return copied_writers(backup_, holdings_); }
  std::vector<NodeId> sole_holders(Time now) const;  // of a verified backup in the nodes' own directories

 private:
  void choose_backup(Context& context);
  void ask(Context& context, const meta::Node& node);

  Version version_ = 0;  // of the catalog from which the backup was chosen
  View view_ = 0;
  meta::Backup backup_;
  std::uint32_t request_ = 0;
  bool asks_for_all_parts_ = false;  // else each writer tells of its own
  bool goes_to_remote_ = false;      // its parts meet there, so its directory need not be shared
  Time patient_until_ = 0;           // with nodes that have not answered yet
  Time copied_by_ = kNever;          // `backup run` copies before it verifies; by then, all nodes were asked again
  Holdings holdings_;
  std::map<NodeId, Time> ask_at_;
};

}  // namespace ndb::mgmt
