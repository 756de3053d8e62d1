// Writes groups of events into MariaDB's binary log, under the cluster's GTIDs. It takes no metadata lock, so the log
// can catch up under FLUSH TABLES WITH READ LOCK.
#pragma once
#include "server.h"

#include "binlog/host.h"
#include "logged_rows.h"

namespace ndb::mariadb {

std::optional<rpl_gtid> last_gtid_of(std::uint64_t cluster);
std::vector<rpl_gtid> last_gtids();  // of all domains

// In the data directory. A file that is missing or damaged gives an empty bookmark.
binlog::Bookmark read_bookmark_file(std::string_view name);
Failure write_bookmark_file(std::string_view name, const binlog::Bookmark& bookmark);

// For a log without ndb_log_bin. `thd`: a background session.
Failure append_incident(THD* thd, std::uint64_t cluster, const std::string& reason);

class LogFile final : public binlog::Output {
 public:
  LogFile(THD* thd, std::uint64_t cluster, binlog::LongValues& values, feed::SpillSpace& space);
  bool has_other_domains() const;
  // After RESET MASTER, the new log gets the last GTID as its start. Else MariaDB would serve replicas that are behind.
  Failure keep_position();
  void roll_back();

  binlog::Sequence last_sequence() const override { return sequence_; }
  Failure write(const binlog::Group& group, const binlog::Statement& statement) override;
  Failure write_incident(const binlog::Group& group, const std::string& reason) override;
  Failure add_rows(const binlog::Group& group, const meta::Tables::Pointer& table, feed::NetChanges& changes) override;
  Failure commit(const binlog::Group& group) override;
  binlog::Bookmark read_bookmark() override;
  Failure write_bookmark(const binlog::Bookmark& bookmark) override;

  // ---- for LoggedRows
  // Takes the record[0] and the read_set of each form. One may be null; `table` is the same for all rows of a table.
  Failure add_row(TABLE& table, const TABLE* before, const TABLE* after);
  Failure end_table();
  void mark_as_definition();               // a replica then takes the whole row of a sequence
  void omit_row() { omits_rows_ = true; }  // the group still gets the GTID that it has on other servers

 private:
  void begin(const binlog::Group& group);
  Failure write_alone(Log_event& event, binlog::Sequence sequence);
  Failure write_failure() const;
  Failure append_failure() const;

  THD* thd_;
  const std::uint64_t cluster_;
  std::uint64_t sequence_;  // of the last whole group
  std::uint64_t resets_ = mysql_bin_log.get_reset_master_count();
  LoggedRows rows_;
  std::string last_incident_;
  bool has_rows_ = false, has_table_ = false, omits_rows_ = false;
};

}  // namespace ndb::mariadb
