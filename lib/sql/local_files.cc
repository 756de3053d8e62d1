#include "sql/local_files.h"

#include <algorithm>
#include <array>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "sql/program.h"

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
// to its write-ahead log. That call fails only if it has such pages. It passes over the first page and those in use.
bool has_changed_pages(sqlite3* db, const std::vector<std::string>& schemas) {
  std::list<WriteWatch> watches;
  for (const std::string& schema : schemas) {
    watches.emplace_back(db, schema, SQLITE_FCNTL_FILE_POINTER);
    watches.emplace_back(db, schema, SQLITE_FCNTL_JOURNAL_POINTER);
  }
  return sqlite3_db_cacheflush(db) != SQLITE_OK || std::ranges::any_of(watches, &WriteWatch::has_seen_write);
}

// Null for a file in WAL mode, which has only a shared lock, and needs no other.
sqlite3_file* file_with_write_lock(sqlite3* db, const std::string& schema) {
  int lock = SQLITE_LOCK_NONE;
  sqlite3_file* file = nullptr;
  sqlite3_file_control(db, schema.c_str(), SQLITE_FCNTL_LOCKSTATE, &lock);
  sqlite3_file_control(db, schema.c_str(), SQLITE_FCNTL_FILE_POINTER, static_cast<void*>(&file));
  return lock >= SQLITE_LOCK_RESERVED ? file : nullptr;
}

// An open cursor keeps its page in use. A handle of a blob has no text.
bool has_open_cursor(sqlite3* db, const std::vector<std::string>& schemas) {
  bool found = false;
  const auto look = [&](const Instruction& i) {
    if (i.name != "OpenRead" && i.name != "ReopenIdx") return;
    if (std::ranges::count(schemas, std::string(sqlite3_db_name(db, i.p3))) != 0) found = true;
  };
  for (sqlite3_stmt* s = sqlite3_next_stmt(db, nullptr); s != nullptr; s = sqlite3_next_stmt(db, s)) {
    if (sqlite3_stmt_busy(s) == 0 || (sqlite3_sql(s) != nullptr && sqlite3_data_count(s) == 0)) continue;
    if (sqlite3_sql(s) == nullptr || !list_program(db, sqlite3_sql(s), look)) return true;
  }
  return found;
}

// The numbers that show a change which is confined to the first page, and where the file's header has them.
struct HeaderField {
  const char* pragma;
  sqlite3_int64 offset;
};
constexpr std::array<HeaderField, 3> kHeaderFields{
    {{"schema_version", 40}, {"user_version", 60}, {"application_id", 68}}};

std::optional<std::int32_t> ask_pragma(sqlite3* db, const std::string& schema, const HeaderField& field) {
  char* text = sqlite3_mprintf("PRAGMA \"%w\".%s", schema.c_str(), field.pragma);
  sqlite3_stmt* s = nullptr;
  sqlite3_prepare_v2(db, text, -1, &s, nullptr);
  sqlite3_free(text);
  std::optional<std::int32_t> value;
  if (sqlite3_step(s) == SQLITE_ROW) value = sqlite3_column_int(s, 0);
  sqlite3_finalize(s);
  return value;
}

// With a rollback journal, the file has the committed header. With a write-ahead log, a second connection sees it.
std::optional<std::int32_t> committed_value(sqlite3* db, const std::string& schema, const HeaderField& field) {
  if (sqlite3_file* file = file_with_write_lock(db, schema)) {
    std::array<unsigned char, 4> bytes{};  // they stay zero in an empty file
    file->pMethods->xRead(file, bytes.data(), bytes.size(), field.offset);
    return static_cast<std::int32_t>(
        std::ranges::fold_left(bytes, 0U, [](unsigned n, unsigned byte) { return (n << 8U) | byte; }));
  }
  sqlite3* reader = nullptr;
  sqlite3_open_v2(sqlite3_db_filename(db, schema.c_str()), &reader, SQLITE_OPEN_READONLY, nullptr);
  const std::optional<std::int32_t> value = ask_pragma(reader, "main", field);
  sqlite3_close(reader);
  return value;
}

bool has_changed_header(sqlite3* db, const std::string& schema) {
  return std::ranges::any_of(kHeaderFields, [&](const HeaderField& field) {
    return ask_pragma(db, schema, field) != committed_value(db, schema, field);
  });
}

bool lock_for_commit(sqlite3* db, const std::string& schema) {
  sqlite3_file* file = file_with_write_lock(db, schema);
  return file == nullptr || file->pMethods->xLock(file, SQLITE_LOCK_EXCLUSIVE) == SQLITE_OK;
}

}  // namespace

Result<bool> prepare_local_files(sqlite3* db) {
  const std::vector<std::string> schemas = reserved_files(db);
  if (schemas.empty()) return true;
  if (has_changed_pages(db, schemas) || std::ranges::any_of(schemas, std::bind_front(has_changed_header, db))) {
    return {Error::illegal_change,
            "a transaction cannot change both the cluster and a local file, so it was rolled back; commit them one "
            "after the other, or use a temporary table"};
  }
  if (has_open_cursor(db, schemas)) {
    return {Error::illegal_change,
            "an open cursor may hide a change of a local file, so the transaction was rolled back; close the cursor "
            "before COMMIT"};
  }
  for (const std::string& schema : schemas) {
    if (!lock_for_commit(db, schema)) return false;
  }
  return true;
}

}  // namespace ndb::sql
