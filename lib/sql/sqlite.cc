#include "sql/sqlite.h"

#include <new>

// This file calls the system's library itself. Other files may be compiled behind it.
#pragma push_macro("sqlite3_auto_extension")
#pragma push_macro("sqlite3_open")
#undef sqlite3_auto_extension
#undef sqlite3_open

namespace ndb::sql {

// SQLite shows its table only to extensions, as it opens a connection.
const sqlite3_api_routines* SqliteApi::use_system() {
  static const sqlite3_api_routines* const system = [] {
    const auto learn = +[](sqlite3*, char**, const sqlite3_api_routines* table) {
      use(table);
      return SQLITE_OK;
    };
    const auto entry = reinterpret_cast<void (*)()>(learn);
    sqlite3_auto_extension(entry);
    sqlite3* db = nullptr;
    sqlite3_open(":memory:", &db);
    const sqlite3_api_routines* table = chosen_.load();
    if (table == nullptr) throw std::bad_alloc();
    table->close(db);
    table->cancel_auto_extension(entry);
    return table;
  }();
  return system;
}

}  // namespace ndb::sql

#pragma pop_macro("sqlite3_open")
#pragma pop_macro("sqlite3_auto_extension")
