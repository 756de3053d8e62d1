// An empty SQLite database in memory, in which definitions are tried: SQLite's own parser says what they mean.
#pragma once
#include <string>

#include "base/errors.h"
#include "sql/sqlite.h"

namespace ndb::sql {

struct Scratch {
  sqlite3* db = nullptr;
  Scratch() { sqlite3_open(":memory:", &db); }
  ~Scratch() { sqlite3_close(db); }
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;

  Failure run(const std::string& sql) const {
    char* message = nullptr;
    if (sqlite3_exec(db, sql.c_str(), nullptr, nullptr, &message) == SQLITE_OK) return {};
    std::string why = message != nullptr ? message : "the statement cannot be read";
    sqlite3_free(message);
    return {Error::bad_definition, std::move(why)};
  }
  // Calls f with each row of the query.
  template <class F>
  bool query(const std::string& sql, F f) const {
    sqlite3_stmt* s = nullptr;
    if (sqlite3_prepare_v2(db, sql.c_str(), -1, &s, nullptr) != SQLITE_OK) return false;
    int rc;
    while ((rc = sqlite3_step(s)) == SQLITE_ROW) f(s);
    return sqlite3_finalize(s) == SQLITE_OK && rc == SQLITE_DONE;
  }
};

inline std::string text(sqlite3_stmt* s, int column) {
  const auto* t = sqlite3_column_text(s, column);
  return t == nullptr ? std::string() : std::string(reinterpret_cast<const char*>(t));
}

}  // namespace ndb::sql
