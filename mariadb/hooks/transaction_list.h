// information_schema.INNODB_TRX, where monitors and migration tools look for open transactions. Each session of this
// server has one row, even if its transaction uses InnoDB, too.
#pragma once
#include "server.h"

#include <mutex>
#include <optional>

namespace ndb::mariadb {

void list_transactions(bool lists);  // false: before the plugin is unloaded

// What a session shows to the others.
class ListedTransaction {
 public:
  struct Facts {
    my_time_t started = 0;
    enum_tx_isolation isolation = ISO_REPEATABLE_READ;
    ulonglong options = 0;
    bool is_read_only = false, is_autocommit = false, locks = false;
    std::uint64_t changed_rows = 0;  // by the statements that have ended
    std::string query{};
  };

  explicit ListedTransaction(THD* thd);
  ~ListedTransaction();
  ListedTransaction(const ListedTransaction&) = delete;
  ListedTransaction& operator=(const ListedTransaction&) = delete;

  void begin();
  void will_lock();
  void set_changed_rows(std::uint64_t rows);
  void end();

  static std::map<my_thread_id, Facts> all();

 private:
  THD* const thd_;
  std::mutex mutex_;
  std::optional<Facts> facts_;
};

}  // namespace ndb::mariadb
