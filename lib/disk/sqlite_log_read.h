// The reading half of the metadata file (docs/internals/FORMATS.md, section 6): checks its owner and integrity, and
// reads its content. For the store itself, for `ndb-node --check-files` and `--dump`.
#pragma once
#include <string>

#include "log/store.h"
#include "os/sqlite_file.h"

namespace ndb::os {

inline constexpr std::int64_t kLogApplicationId = 0x4e44424d;  // "NDBM"
inline constexpr std::int64_t kLogVersion = 1;
inline constexpr const char* kLockSuffix = ".lock";

std::uint32_t log_checksum(const log::Entry& e);
std::uint32_t log_checksum(const log::Snapshot& s);

// Checks the file's owner. Empty = ours, or an empty file (*empty); else what is wrong with it.
std::string judge_log_file(SqliteFile& file, bool* empty);
// Reads everything and compares checksums. False: *fault says what is wrong.
bool read_log(SqliteFile& file, log::Store::State* s, std::string* fault);
// SQLite's own check, then read_log(). Empty = good.
std::string check_log(SqliteFile& file, log::Store::State* s);
// Whether a release with digests has taken the file over, and so has marked the entries of earlier ones.
bool is_adopted(SqliteFile& file);

// The same for a file of a process that does not run. Works on a copy in a private directory, because SQLite completes
// a write-ahead log when it opens one. Refused, with the path: a file that is missing, locked by a running process,
// foreign or damaged.
Result<log::Store::State> read_log_file_as_is(const std::string& path);
// The same with the marks that a start would set. Also refuses a log that this program would misread.
Result<log::Store::State> read_log_file(const std::string& path);
bool is_damage(const Failure& f);  // of read_log_file(): something is wrong with the file itself
// For people: what read_log_file() found, one line for each entry.
std::string dump_log(const log::Store::State& s);

}  // namespace ndb::os
