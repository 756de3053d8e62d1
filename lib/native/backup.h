// What a native backup of MySQL NDB Cluster says about itself (its .ctl files), and which files belong to it.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/errors.h"
#include "native/file.h"

namespace ndb::native {

// Numbers of NDB's column types.
enum class Type : std::uint32_t {
  tinyint = 1,
  utinyint,
  smallint,
  usmallint,
  mediumint,
  umediumint,
  integer,
  uinteger,
  bigint,
  ubigint,
  float32,
  float64,
  character = 14,
  varchar = 15,
  binary = 16,
  varbinary = 17,
  date = 19,
  blob = 20,
  text = 21,
  bit = 22,
  long_varchar = 23,
  long_varbinary = 24,
  year = 26,
  decimal = 29,
  udecimal = 30,
  time = 31,
  datetime = 32,
  timestamp = 33,
};

struct Column {
  std::string name;
  Type type = Type::integer;
  std::uint32_t unit = 3, units = 0;  // of storage: 0 = bits, 3 = one byte, 4 = two, 5 = four, 6 = eight
  std::uint32_t precision = 0;        // upper 16 bits: the collation of a text
  std::uint32_t scale = 0;            // of a blob: the bytes of a part
  std::uint32_t length = 0;
  std::uint32_t length_bytes = 0;  // in front of each value: 0, 1 or 2
  bool key = false, distributes = false, nullable = false, auto_increment = false;
  bool on_disk = false;
  bool has_members = false;   // an ENUM or a SET, whose type is binary here
  std::string default_value;  // as a row holds it; empty = none
  std::uint32_t collation() const { return precision >> 16; }
  std::uint32_t digits() const { return precision & 0xffff; }
  bool is_blob() const { return type == Type::blob || type == Type::text; }
};

enum class ObjectKind : std::uint32_t {
  system_table = 1,
  user_table = 2,
  unique_index = 3,
  ordered_index = 6,
  tablespace = 20,
  logfile_group = 21,
  data_file = 22,
  undo_file = 23,
  foreign_key = 25
};

struct Table {
  std::uint32_t id = 0;
  ObjectKind kind = ObjectKind::user_table;
  std::string database, name;   // of an index: its own name
  std::string index_of;         // "database/def/table"; empty: it is none
  std::uint32_t fragments = 0;  // that a backup holds: without the copies of a fully replicated table
  bool fully_replicated = false, logged = true;
  std::uint32_t balance =
      1;  // 0: a given number of partitions; 1 to 4: FOR_RP_BY_LDM .. FOR_RA_BY_NODE; more: multiples
  bool has_server_definition = false;  // MySQL's own, which is not read
  std::optional<std::uint32_t> tablespace;
  std::vector<Column> columns;
  // Parts of long values: (id of the table, number of the column).
  bool holds_parts = false;
  std::uint32_t parts_of = 0, parts_column = 0;
};

struct ForeignKey {
  std::string name;
  std::uint32_t parent = 0, child = 0;  // ids of tables
  std::vector<std::uint32_t> columns, parent_columns;
  std::uint32_t on_update = 0, on_delete = 0;  // NO ACTION, RESTRICT, CASCADE, SET NULL, SET DEFAULT
};

// A tablespace, a log file group, or a file of either.
struct DiskObject {
  ObjectKind kind = ObjectKind::tablespace;
  std::string name;
  std::uint32_t parent = 0;  // of a file: its tablespace or group; of a tablespace: its group
  std::uint64_t bytes = 0;   // of a file, of a tablespace's extents, or of a group's buffer
};

struct FileSet {  // what one node, or one of its threads, has written
  std::string control, data, log;
  std::uint32_t node = 0;
};

struct Backup {
  std::uint32_t id = 0;
  std::uint32_t start_gcp = 0, stop_gcp = 0;
  std::map<std::uint32_t, Table> tables;  // by id; with their parts and indexes
  std::vector<ForeignKey> foreign_keys;
  std::map<std::uint32_t, DiskObject> disk_objects;  // by id
  std::vector<FileSet> files;
};

// Finds the files below `directory` and reads the definitions. `id` 0: the only backup there is; `node` 0: of all
// nodes.
Result<Backup> open_backup(const std::string& directory, std::uint32_t id, std::uint32_t node,
                           const std::string& password);

// Reads the header that every file begins with. `kind`: 1 control, 2 log (redo), 3 data, 5 log (undo).
struct Header {
  std::uint32_t kind = 0, backup = 0;
};
Result<Header> read_header(BackupFile& file);

inline std::uint32_t big_endian(const char* p) { return __builtin_bswap32(load<std::uint32_t>(p)); }

}  // namespace ndb::native
