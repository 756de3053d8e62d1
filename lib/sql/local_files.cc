#include "sql/local_files.h"

#include <string>
#include <vector>

namespace ndb::sql {

namespace {

// The schemas with a file in which the transaction has begun to write.
std::vector<std::string> reserved_files(sqlite3* db) {
  std::vector<std::string> schemas;
  for (int n = 0; sqlite3_db_name(db, n) != nullptr; n++) {
    const char* schema = sqlite3_db_name(db, n);
    const char* file = sqlite3_db_filename(db, schema);
    if (file != nullptr && *file != '\0' && sqlite3_txn_state(db, schema) == SQLITE_TXN_WRITE)
      schemas.emplace_back(schema);
  }
  return schemas;
}

int pages_written(sqlite3* db) {
  int pages = 0, highest = 0;
  sqlite3_db_status(db, SQLITE_DBSTATUS_CACHE_WRITE, &pages, &highest, 0);
  return pages;
}

// SQLite has no call that counts changed pages, but it counts those that it writes out.
bool has_changed_pages(sqlite3* db) {
  const int before = pages_written(db);
  return sqlite3_db_cacheflush(db) != SQLITE_OK || pages_written(db) != before;
}

// A file in WAL mode has only a shared lock, and needs no other.
bool lock_for_commit(sqlite3* db, const std::string& schema) {
  int lock = SQLITE_LOCK_NONE;
  sqlite3_file* file = nullptr;
  sqlite3_file_control(db, schema.c_str(), SQLITE_FCNTL_LOCKSTATE, &lock);
  sqlite3_file_control(db, schema.c_str(), SQLITE_FCNTL_FILE_POINTER, static_cast<void*>(&file));
  if (lock < SQLITE_LOCK_RESERVED || file == nullptr) return true;
  return file->pMethods->xLock(file, SQLITE_LOCK_EXCLUSIVE) == SQLITE_OK;
}

}  // namespace

Result<bool> prepare_local_files(sqlite3* db) {
  const std::vector<std::string> schemas = reserved_files(db);
  if (schemas.empty()) return true;
  if (has_changed_pages(db)) {
    return {Error::illegal_change,
            "a transaction cannot change both the cluster and a local file, so it was rolled back; commit them one "
            "after the other, or use a temporary table"};
  }
  for (const std::string& schema : schemas) {
    if (!lock_for_commit(db, schema)) return false;
  }
  return true;
}

}  // namespace ndb::sql
