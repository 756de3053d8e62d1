#include "sql/local_files.h"

#include <algorithm>
#include <list>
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

// Notices the writes to one of SQLite's open files, for as long as it exists.
class WriteWatch {
 public:
  // `pointer`: the file control that finds the file.
  WriteWatch(sqlite3* db, const std::string& schema, int pointer) {
    sqlite3_file_control(db, schema.c_str(), pointer, static_cast<void*>(&file_));
    if (file_ == nullptr || file_->pMethods == nullptr) return;
    methods_.original = file_->pMethods;
    static_cast<sqlite3_io_methods&>(methods_) = *file_->pMethods;
    methods_.xWrite = [](sqlite3_file* file, const void* bytes, int size, sqlite3_int64 offset) {
      const auto* methods = static_cast<const Methods*>(file->pMethods);
      methods->has_written = true;
      return methods->original->xWrite(file, bytes, size, offset);
    };
    file_->pMethods = &methods_;
  }
  ~WriteWatch() {
    if (methods_.original != nullptr && file_->pMethods == &methods_) file_->pMethods = methods_.original;
  }
  WriteWatch(const WriteWatch&) = delete;
  WriteWatch& operator=(const WriteWatch&) = delete;

  [[nodiscard]] bool has_seen_write() const { return methods_.has_written; }

 private:
  struct Methods : sqlite3_io_methods {
    const sqlite3_io_methods* original = nullptr;
    mutable bool has_written = false;
  };
  sqlite3_file* file_ = nullptr;
  Methods methods_{};
};

// SQLite has no call that tells whether a file has changed pages, but it has one that writes them out: to the file, or
// to its write-ahead log. That call fails only if it has such pages.
bool has_changed_pages(sqlite3* db, const std::vector<std::string>& schemas) {
  std::list<WriteWatch> watches;
  for (const std::string& schema : schemas) {
    watches.emplace_back(db, schema, SQLITE_FCNTL_FILE_POINTER);
    watches.emplace_back(db, schema, SQLITE_FCNTL_JOURNAL_POINTER);
  }
  return sqlite3_db_cacheflush(db) != SQLITE_OK || std::ranges::any_of(watches, &WriteWatch::has_seen_write);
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
  if (has_changed_pages(db, schemas)) {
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
