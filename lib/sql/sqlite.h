// SQLite's functions, called through the table that it gives to extensions. The same object files thus serve programs
// that link the system's SQLite, and ndb_sqlite.so, which must call the SQLite of the program that has loaded it.
#pragma once
#include <sqlite3ext.h>

#include <atomic>

namespace ndb::sql {

class SqliteApi {
 public:
  // Requires: no function has been called yet.
  static void use(const sqlite3_api_routines* table) { chosen_.store(table, std::memory_order_release); }

  // The table of use(), or else the system's.
  static const sqlite3_api_routines* table() {
    const sqlite3_api_routines* table = chosen_.load(std::memory_order_acquire);
    return table != nullptr ? table : use_system();
  }

 private:
  static const sqlite3_api_routines* use_system();

  static inline std::atomic<const sqlite3_api_routines*> chosen_{nullptr};
};

}  // namespace ndb::sql

// The macros of sqlite3ext.h expand to this name.
#define sqlite3_api (::ndb::sql::SqliteApi::table())  // NOLINT(readability-identifier-naming)
