// Writes groups of events into MariaDB's binary log, under the cluster's GTIDs. It takes no metadata lock, so the log
// can catch up under FLUSH TABLES WITH READ LOCK.
//
// A sequence number is epoch * 65,536 + place. An epoch's statements count from 0, and its rows have the last place.
#pragma once
#include "server.h"

#include "base/ids.h"

namespace ndb::mariadb {

struct LoggedStatement {
  std::string database;  // for the filters of replicas
  std::string text;
  bool uses_database = false;
  sql_mode_t sql_mode = MODE_NO_AUTO_VALUE_ON_ZERO | MODE_INVALID_DATES;
  CHARSET_INFO* charset = &my_charset_utf8mb4_general_ci;  // of the text
  CHARSET_INFO* collation = &my_charset_utf8mb4_general_ci;
  Time_zone* zone = nullptr;  // if it matters
};
using LoggedStatements = std::vector<LoggedStatement>;

class LogFile {
 public:
  static constexpr std::uint64_t kPlaces = 1 << 16;
  static Epoch last_whole_epoch(std::uint64_t sequence) { return (sequence + 1) / kPlaces - 1; }

  LogFile(THD* thd, std::uint64_t cluster);
  std::uint64_t last_sequence() const { return sequence_; }  // 0: the log has nothing of this cluster
  bool has_other_domains() const;
  // After RESET MASTER, the new log gets the last GTID as its start. Else MariaDB would serve replicas that are behind.
  Failure keep_position();

  void begin_epoch(Epoch epoch, std::uint64_t time_ms);
  Failure write(const LoggedStatement& statement);  // unless the log has it already
  // Takes the record[0] and the read_set of each form. One may be null; `table` is the same for all rows of a table.
  Failure add_row(TABLE& table, const TABLE* before, const TABLE* after);
  Failure end_table();
  void mark_as_definition();               // a replica then takes the whole row of a sequence
  void omit_row() { omits_rows_ = true; }  // the epoch still gets the GTID that it has on other servers
  // An epoch ends with one of these three.
  Failure commit();
  Failure write_incident(const std::string& reason);
  void roll_back();

 private:
  Failure write_alone(Log_event& event, std::uint64_t place);
  Failure write_failure() const;
  Failure append_failure() const;

  THD* thd_;
  const uint32 domain_;
  std::uint64_t sequence_;  // of the last whole group
  std::uint64_t resets_ = mysql_bin_log.get_reset_master_count();
  Epoch epoch_ = 0;
  std::uint64_t place_ = 0;
  bool has_rows_ = false, has_table_ = false, omits_rows_ = false;
};

}  // namespace ndb::mariadb
