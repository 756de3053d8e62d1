// The table ndb_apply_status in the target cluster. For each source it has one row with the position, and one for each
// table with the id that the table has in the source. If the position holds for chosen tables only, these
// have rows under the source's id with "/only". The rows under the cluster's own id with "/restored" say until which
// epoch ndb-restore has written a table. The row under the source's id with "/split" names the last epoch that needed
// several transactions, and the one with "/rebuild" the last rebuild that was begun.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "admin/client.h"

namespace ndb::replay {

struct StatusRow {
  std::string source;         // the id of a cluster
  std::string table{};        // empty: the position
  std::uint64_t number = 0;   // the last epoch that is applied, or the id of the table
  std::uint64_t time_ms = 0;  // when that epoch ended; or the id that the table had here when it was recorded
  Epoch durable = 0;          // the newest epoch of the source, when that one was read; or the table's columns there
  Epoch local_epoch = 0;      // no change of the target up to this epoch can win a conflict any more
};

class StatusTable {
 public:
  explicit StatusTable(client::Cluster& cluster) : cluster_(cluster) {}
  Failure create(admin::Client& tool);
  // Opens the table. No rows if it does not exist.
  Result<std::vector<StatusRow>> read();
  static StatusRow row_of(const store::RowShape& shape, Bytes image);
  Result<Epoch> lock_position(client::Transaction& x, const std::string& source) const;  // 0 = none
  Failure write(client::Transaction& x, const StatusRow& row) const;
  Failure write_goal(client::Transaction& x, const StatusRow& position) const;  // some rows may be that far already
  static Epoch goal(const std::vector<StatusRow>& rows, const std::string& source);  // 0 = none
  // The id that the table had here when the rebuild into the source's table `id` was first begun, which may be now.
  Result<TableId> begin_rebuild(const std::string& source, const std::string& table, std::uint64_t id);
  // The position is about to hold for these tables only; none = all. With `continues`, it holds for the tables that
  // were chosen before, and others are refused: their earlier changes are missing.
  Failure choose(const std::string& source, const std::vector<std::string>& tables, bool continues);
  // After a restore of these tables. Its rows are no writes of applications, which could win a conflict here or in the
  // source; and a restored local_epoch is one of another cluster. `source` is empty for all.
  Failure note_restore(const std::string& source, const std::vector<std::string>& tables);
  Result<std::map<TableId, Epoch>> restores();     // up to these epochs
  Result<std::map<std::string, Epoch>> sources();  // the clusters that have a position here
  // A chosen table may be chosen by its new name, too.
  Failure follow_rename(const std::string& source, const std::string& from, const std::string& to);

 private:
  client::Cluster& cluster_;
  client::Table table_;
};

}  // namespace ndb::replay
