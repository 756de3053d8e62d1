// Keeps the ids of new connections in a range that belongs to this server's number, so that a KILL which reaches the
// wrong server finds nobody. All ranges fit into 31 bits.
#pragma once
#include "server.h"

#include <atomic>
#include <mutex>

namespace ndb::mariadb {

class ConnectionIds {
 public:
  void follow(std::uint16_t number);  // many times a second; 0 = it has none yet
  // MariaDB's status variable Connections is the last id. Until this call, it leaves out the ids that were skipped.
  void restore_counter();

 private:
  static int show_counter(THD*, st_mysql_show_var* variable, void* buffer, system_status_var*, enum_var_type);

  std::mutex mutex_;
  std::uint16_t number_ = 0;
  my_thread_id free_until_ = 0;
  std::atomic<my_thread_id> skipped_{0};
};

ConnectionIds& connection_ids();

}  // namespace ndb::mariadb
