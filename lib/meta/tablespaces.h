// Tablespaces, their data files, and log file groups (docs/TABLES.md). Every data node has each data file. A log
// file group is only recorded, for NDB's statements: the value log needs no undo.
#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/errors.h"
#include "base/ids.h"
#include "meta/table.h"

namespace ndb::meta {

struct Catalog;

using DataFileId = std::uint32_t;  // tablespaces and files share one series of ids, and none is used twice

inline constexpr std::size_t kTablespacesMax = 32, kLogfileGroupsMax = 32;  // besides the default tablespace
inline constexpr std::size_t kDataFilesMax = 256, kUndoFilesMax = 256;      // in the cluster
inline constexpr std::size_t kFileNameBytesMax = 255;
inline constexpr std::uint64_t kSizeUnit = 1 << 20;  // data files have whole MiB
inline constexpr std::uint64_t kDataFileBytesMin = kSizeUnit, kDataFileBytesMax = kSizeUnit << 24;
inline constexpr std::uint64_t kInitialSize = 128 * kSizeUnit;  // of a file that is given none, as in NDB

// Tables with disk columns use this tablespace unless they name another. The first such table creates it.
inline constexpr std::string_view kDefaultTablespace = "ndb_default";
inline constexpr std::uint64_t kDefaultGrowth = 64 * kSizeUnit, kDefaultMaxSize = kSizeUnit << 16;
inline constexpr std::string_view kGrownFilePrefix = "auto-";  // of the files that a tablespace adds by itself

struct DataFile {
  DataFileId id = 0;
  std::string name;
  std::uint64_t bytes = 0;  // on each node
  Version closed = 0;       // by DROP DATAFILE: it takes no new rows, and goes when it is empty. 0 = open
  friend bool operator==(const DataFile&, const DataFile&) = default;
};

struct Tablespace {
  TablespaceId id = 0;
  std::string name;
  std::string logfile_group;       // may be empty
  std::uint64_t extent_bytes = 0;  // only recorded
  std::uint64_t grow_bytes = 0;    // AUTOEXTEND_SIZE: the least that it grows by; 0 = only users add files
  std::uint64_t max_bytes = 0;     // MAX_SIZE: where it stops growing by itself
  std::vector<DataFile> files;     // ascending by id

  std::uint64_t open_bytes() const;
  bool can_grow() const { return grow_bytes != 0 && open_bytes() + kDataFileBytesMin <= max_bytes; }
  std::uint64_t reachable_bytes() const { return can_grow() ? max_bytes : open_bytes(); }
  friend bool operator==(const Tablespace&, const Tablespace&) = default;
};

struct UndoFile {
  std::string name;
  std::uint64_t bytes = 0;
  friend bool operator==(const UndoFile&, const UndoFile&) = default;
};

struct LogfileGroup {
  std::string name;
  std::uint64_t buffer_bytes = 0;
  std::vector<UndoFile> files;
  friend bool operator==(const LogfileGroup&, const LogfileGroup&) = default;
};

// Copies share the lists.
class DiskObjects {
 public:
  struct Lists {
    std::uint32_t next_id = 1;
    std::vector<Tablespace> spaces;  // ascending by id
    std::vector<LogfileGroup> groups;
    friend bool operator==(const Lists&, const Lists&) = default;
  };

  DiskObjects() = default;
  explicit DiskObjects(Lists lists) : lists_(std::make_shared<const Lists>(std::move(lists))) {}

  const Lists& lists() const;
  bool unused() const { return lists() == Lists{}; }  // there has never been a tablespace, and there is no group
  std::uint32_t next_id() const { return lists().next_id; }
  const std::vector<Tablespace>& spaces() const { return lists().spaces; }
  const std::vector<LogfileGroup>& groups() const { return lists().groups; }
  // Null: there is none.
  const Tablespace* space(TablespaceId id) const;
  const Tablespace* space(std::string_view name) const;
  const LogfileGroup* group(std::string_view name) const;
  const DataFile* file(DataFileId id) const;
  bool has_file(std::string_view name) const;  // of either kind
  std::size_t data_files() const;
  friend bool operator==(const DiskObjects& a, const DiskObjects& b) {
    return a.lists_ == b.lists_ || a.lists() == b.lists();
  }

 private:
  std::shared_ptr<const Lists> lists_;
};

// One statement about a tablespace or a log file group; also a command of the metadata log. A size of 0 is not given.
struct ChangeDiskObjects {
  enum class Change : std::uint8_t {
    create_tablespace = 1,  // with its first `file`
    add_datafile,
    drop_datafile,  // closes the file; it goes when its rows have moved to the others
    set_growth,     // `grow_bytes`, `max_bytes`
    drop_tablespace,
    create_logfile_group,  // with its first `file`
    add_undofile,
    drop_logfile_group,
  } change = Change::create_tablespace;
  std::string name{};  // of the tablespace or the group
  std::string file{};
  std::uint64_t bytes = 0;  // of the file
  std::string logfile_group{};
  std::uint64_t extent_bytes = 0, buffer_bytes = 0, grow_bytes = 0, max_bytes = 0;
  bool if_needed = false;  // IF EXISTS, IF NOT EXISTS: having nothing to do is no error
  friend bool operator==(const ChangeDiskObjects&, const ChangeDiskObjects&) = default;
};

// Its changes and its sizes in the text protocol.
inline constexpr const char* kDiskChanges[] = {"",
                                               "create tablespace",
                                               "add datafile",
                                               "drop datafile",
                                               "set growth",
                                               "drop tablespace",
                                               "create logfile group",
                                               "add undofile",
                                               "drop logfile group"};
inline constexpr std::pair<const char*, std::uint64_t ChangeDiskObjects::*> kDiskSizes[] = {
    {"bytes", &ChangeDiskObjects::bytes},
    {"extent_bytes", &ChangeDiskObjects::extent_bytes},
    {"buffer_bytes", &ChangeDiskObjects::buffer_bytes},
    {"grow_bytes", &ChangeDiskObjects::grow_bytes},
    {"max_bytes", &ChangeDiskObjects::max_bytes}};

// The changes that create these objects where they are missing, without closed files and those that grew by themselves.
std::vector<ChangeDiskObjects> changes_that_create(const DiskObjects& objects);
// The same from the value of InitialLogFileGroup or InitialTablespace: "name=ts; extent_size=8M; data.dat:1G".
Result<std::vector<ChangeDiskObjects>> initial_logfile_group(std::string_view value);
Result<std::vector<ChangeDiskObjects>> initial_tablespace(std::string_view value);
std::string statement_of(const ChangeDiskObjects& x);  // in SQL, without a semicolon

// Empty = fine, else what is wrong with it: "is an absolute path".
std::string wrong_file_name(std::string_view name);
bool same_file(std::string_view a, std::string_view b);                                // "a/b" and "./a//b" are
bool parse_size(std::string_view text, std::uint64_t* bytes);                          // "4096", "32M", "1g"
std::string written_size(std::uint64_t bytes);                                         // the reverse
ChangeDiskObjects file_for_room(const DiskObjects& objects, const Tablespace& space);  // about doubles it
// Dumps of InnoDB name these. They mean nothing here.
inline bool is_tablespace_of_innodb(std::string_view name) { return name.starts_with("innodb_"); }
// What a client is told when a tablespace refuses its writes to these tables, with the statement that makes room.
std::string full_sentence(const Catalog& c, const std::vector<TableId>& tables);

inline bool wanted_on_disk(const Table& t, const Column& c) {
  return c.storage == Storage::disk || (c.storage == Storage::as_table && t.on_disk);
}
bool wants_disk(const Table& t);  // for any column
// The columns that a definition keeps on disk, ascending. Keys and indexed columns stay in memory.
std::vector<std::uint16_t> columns_for_disk(const Table& t);
// Whether `to` has an ordered index on a column that rows of `from` may have on disk. The column must move first.
bool indexes_disk_column(const Table& from, const Table& to);
// The job that alters this table waits for such a column.
inline bool awaits_columns(const Table& t) {
  return t.alteration.target && t.alteration.target->id == t.id && indexes_disk_column(t, *t.alteration.target);
}
bool moves_columns(const Table& from, const Table& to);  // those that both definitions have at the same place
// The version of the newest pass over the table or a hidden table of it. 0: all are complete.
Version last_storage_pass(const Catalog& c, const Table& t);
void forget_storage(Table* t);  // as if its definition said nothing about storage

void encode(Writer& w, const DiskObjects& objects);
void decode(Reader& r, DiskObjects* objects);  // malformed: the reader is bad()
void encode(Writer& w, const ChangeDiskObjects& x);
void decode(Reader& r, ChangeDiskObjects* x);

}  // namespace ndb::meta
