// A table as the catalog knows it: columns, keys and where its rows live.
//
// key -> 64-bit hash -> bucket (3840 a table) -> fragment (`map`) -> node group -> replicas = the group's members.
//
// The distribution alone decides about double writing during a reorganisation: the write targets of a bucket are one
// fragment, or two (docs/internals/REORG.md).
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/errors.h"
#include "base/ids.h"
#include "env/limits.h"
#include "meta/collation.h"

namespace ndb::meta {

enum class Type : std::uint8_t {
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
  decimal,  // decimal(precision, scale)
  character,
  varchar,  // length in bytes; char is blank padded
  binary,
  varbinary,
  date,
  time,
  datetime,
  timestamp,
  year,
  bit,  // length in bits, 1..64
  text,
  blob,  // in the row while they fit, else in parts (store/long_value.h)
};

inline bool is_binary(Type t) { return t == Type::binary || t == Type::varbinary || t == Type::blob; }
inline bool is_long(Type t) { return t == Type::text || t == Type::blob; }
inline bool is_integer(Type t) { return t <= Type::ubigint; }

// A type of MySQL that is stored as one of the types above: ENUM and SET as a varchar with the text of their members,
// JSON as text (store/domain.h).
enum class Domain : std::uint8_t { plain, enumeration, set, json };
inline constexpr const char* kDomains[] = {"plain", "enum", "set", "json"};
inline constexpr std::size_t kEnumMembersMax = 4096, kSetMembersMax = 64, kCommentBytesMax = 8192;

// Where a definition wants a column. Keys and indexed columns stay in memory whatever it says (meta/tablespaces.h).
enum class Storage : std::uint8_t { as_table, memory, disk };

struct Column {
  std::string name;
  Type type = Type::integer;
  std::uint32_t length = 0;    // char, varchar, binary, varbinary: bytes; bit: bits
  std::uint8_t precision = 0;  // decimal
  std::uint8_t scale = 0;      // decimal; fractional digits of time types
  bool nullable = true;
  std::optional<std::string> default_value{};  // as text, as the user wrote it
  bool now_by_default = false;                 // the default is the time of the insert instead
  // Of a column that was added later: what older rows have in it, in stored form (store/value.h); nothing = null.
  std::optional<std::string> old_rows{};
  bool auto_increment = false;
  Collation collation = Collation::none;
  std::uint32_t characters = 0;  // char and varchar with a collation: the declared length
  std::uint32_t size_limit = 0;  // text and blob: bytes; 0 = limits::kLongValueBytesMax
  Domain domain = Domain::plain;
  std::vector<std::string> members{};  // of an ENUM or a SET
  bool now_on_update = false;          // ON UPDATE CURRENT_TIMESTAMP
  bool hidden = false;                 // the key of a table that was defined without one
  std::string comment{};
  Storage storage = Storage::as_table;
  friend bool operator==(const Column&, const Column&) = default;
};

inline bool same_type(const Column& a, const Column& b) {
  return a.type == b.type && a.length == b.length && a.precision == b.precision && a.scale == b.scale &&
         a.collation == b.collation && a.characters == b.characters && a.size_limit == b.size_limit &&
         a.domain == b.domain && a.members == b.members;
}

enum class Phase : std::uint8_t {  // of a reorganisation (docs/internals/REORG.md)
  none = 0,
  prepare,   // new fragments exist, empty, invisible           reads old   writes old
  doubling,  // waiting for every node to have this view        reads old   writes old, then new
  copying,   // moved rows are copied, row-locked               reads old   writes old, then new
  deciding,  // count and checksum per bucket are compared      reads old   writes old, then new
  // ====== commit point: the log entry "switched" ======
  switched,  // until no older transaction is open              reads new   writes new, then old
  settling,  // until no transaction writes to the old ones     reads new   writes new
  cleaning,  // moved rows leave the old fragments              reads new   writes new
};
inline bool past_commit_point(Phase p) { return p >= Phase::switched; }
const char* name_of(Phase p);  // "copying"; none is "none"
const char* name_of(Type t);   // "varchar"

struct Targets {
  FragmentId first = 0;   // lock and check here
  FragmentId second = 0;  // then the result goes here too, when `two`
  bool two = false;
};

struct PhaseStep {
  View view = 0;
  Phase phase = Phase::none;
  friend bool operator==(const PhaseStep&, const PhaseStep&) = default;
};

// Bucket -> fragment, kBuckets entries or none. It is never changed in place, and most tables have one of a few maps,
// so equal ones are shared (Tables::put).
class BucketMap {
 public:
  BucketMap() = default;
  BucketMap(std::vector<FragmentId> map);                 // NOLINT: a vector is what it is made of, everywhere
  std::uint32_t fragments() const { return fragments_; }  // 1 + the highest one
  FragmentId operator[](std::size_t bucket) const {       // REQUIRES: !empty()
    NDB_CHECK(!empty());
    return at_[bucket];
  }
  bool empty() const { return at_ == nullptr; }
  std::size_t size() const { return map_ == nullptr ? 0 : map_->size(); }
  const FragmentId* begin() const { return at_; }
  const FragmentId* end() const { return at_ + size(); }
  void clear() { *this = {}; }
  operator const std::vector<FragmentId>&() const {  // NOLINT
    static const std::vector<FragmentId> none;
    return map_ == nullptr ? none : *map_;
  }
  friend bool operator==(const BucketMap& a, const BucketMap& b) {
    return a.at_ == b.at_ || (a.map_ != nullptr && b.map_ != nullptr && *a.map_ == *b.map_);
  }

 private:
  std::shared_ptr<const std::vector<FragmentId>> map_;
  const FragmentId* at_ = nullptr;
  std::uint32_t fragments_ = 0;
};

struct Distribution {
  std::vector<GroupId> groups;  // fragment -> node group; kNoGroup = the fragment is gone. Contiguous by group.
  BucketMap map;
  BucketMap next;  // the map after the running reorganisation; empty = none
  Phase phase = Phase::none;
  std::vector<PhaseStep> steps;  // phases of this reorganisation and the views they began with, ascending
  View view = 0;                 // of the last log entry that changed any of this

  // The phase as a transaction that began in view v must see it.
  Phase phase_at(View v) const {
    for (auto i = steps.rbegin(); i != steps.rend(); ++i) {
      if (i->view <= v) return i->phase;
    }
    return steps.empty() ? Phase::none : Phase::prepare;
  }
  bool moves(std::uint16_t bucket) const { return !next.empty() && next[bucket] != map[bucket]; }
  FragmentId read_target(std::uint16_t bucket, Phase p) const {
    return past_commit_point(p) && !next.empty() ? next[bucket] : map[bucket];
  }
  Targets write_targets(std::uint16_t bucket, Phase p) const {
    if (!moves(bucket) || p <= Phase::prepare) return {map[bucket], 0, false};
    if (p >= Phase::settling) return {next[bucket], 0, false};
    if (past_commit_point(p)) return {next[bucket], map[bucket], true};
    return {map[bucket], next[bucket], true};
  }
  friend bool operator==(const Distribution&, const Distribution&) = default;
};

// A unique index: a hidden table keyed by the indexed columns. A row that has a value in all of them has one index row;
// a row with a null in one of them has none. Clients maintain it (lib/client/constraints/write_plan.h).
struct UniqueIndex {
  std::string name;
  std::vector<std::uint16_t> columns;     // in key order
  TableId table = 0;                      // the hidden one
  std::vector<std::uint16_t> prefixes{};  // for each column, as in OrderedIndex::Part; empty = all are 0
  friend bool operator==(const UniqueIndex&, const UniqueIndex&) = default;
};

// A full-text index: a hidden table with a row for each word of each row (meta/word_table.h). Clients maintain it.
struct FullTextIndex {
  std::string name;
  std::vector<std::uint16_t> columns;
  std::uint8_t shortest = 3, longest = 84;  // characters of the words that it holds
  bool skips_stop_words = true;
  TableId table = 0;
  std::vector<std::string> stop_words{};  // in place of the built-in ones, in UTF-8
  FullTextIndex as_defined() const { return {name, columns, shortest, longest, skips_stop_words, 0, stop_words}; }
  friend bool operator==(const FullTextIndex&, const FullTextIndex&) = default;
};

// An ordered index: every replica of a fragment keeps one over its rows (engine/tree.h). It is made with its table, or
// online: then the replicas build it in the background, and it is ready when all that count have done so
// (IndexesReady). A *global* one also has a hidden table, which clients maintain (meta/directory_table.h). So has one
// to which a reorganisation has given an *automatic* directory, but that is no part of the definition.
struct OrderedIndex {
  struct Part {
    std::uint16_t column = 0;
    bool descending = false;
    std::uint16_t prefix = 0;  // only so many characters count, or bytes without a collation; 0 = all
    friend bool operator==(const Part&, const Part&) = default;
  };
  std::string name;
  std::vector<Part> parts;
  std::uint64_t id = 0;  // no other index of any table ever has it: the version of its creation, and its place in that
  bool ready = false;    // clients may read through it
  bool global = false;
  TableId directory = 0;
  bool automatic = false;  // never together with `global`
  bool has_directory() const { return global || automatic; }
  OrderedIndex as_defined() const { return {.name = name, .parts = parts, .global = global}; }
  static constexpr unsigned kPlaceBits = 6;
  static constexpr std::uint64_t kHighPlace = std::uint64_t{1} << 61;  // in an id: one more bit of the place
  static constexpr std::uint64_t kByKey = std::uint64_t{1} << 62;      // in an id: the index ends with the primary key
  static std::uint64_t make_id(Version created, std::size_t place) {
    return created << kPlaceBits | place % (1u << kPlaceBits) | (place >> kPlaceBits) * kHighPlace;
  }
  static Version created(std::uint64_t index) { return index % kHighPlace >> kPlaceBits; }
  Version created() const { return created(id); }
  bool ends_with_key() const { return (id & kByKey) != 0; }
  friend bool operator==(const OrderedIndex&, const OrderedIndex&) = default;
};

// How the ordered indexes of a table order rows with equal values (docs/decisions/0055-key-order.md).
enum class Ties : std::uint8_t {
  by_hash,
  converting,  // still by hash, while the data nodes build the other order
  by_key,
};

// What happens to a row when the row that it refers to is removed, or changes the referenced values.
enum class Action : std::uint8_t { no_action, restrict, cascade, set_null };
inline constexpr const char* kActions[] = {"NO ACTION", "RESTRICT", "CASCADE", "SET NULL"};

struct ForeignKey {
  std::string name;
  std::vector<std::uint16_t> columns;
  std::string parent;
  std::vector<std::string> parent_columns;  // its primary key or a unique index; empty in a request: the primary key
  Action on_delete = Action::no_action, on_update = Action::no_action;
  // In a request: the parent need not exist, and the rows are not tested. In the catalog: the parent does not exist;
  // the next table with its name takes its place.
  bool unchecked = false;
  bool to_index = false;  // the parent's columns only begin an ordered index, so many rows may have the same values
  friend bool operator==(const ForeignKey&, const ForeignKey&) = default;
};

struct Check {
  std::string name;
  std::string expression;              // in SQLite's language
  std::vector<std::uint16_t> columns;  // that it uses
  friend bool operator==(const Check&, const Check&) = default;
};

// Fragments on each node group: one for each replica (RP) or one for all (RA); for each worker (LDM) or for all (NODE).
enum class Balance : std::uint8_t { rp_by_ldm, ra_by_ldm, rp_by_node, ra_by_node };
inline constexpr const char* kBalances[] = {"FOR_RP_BY_LDM", "FOR_RA_BY_LDM", "FOR_RP_BY_NODE", "FOR_RA_BY_NODE"};

// Why a table exists. All but the first kind are hidden, and belong to a table of a user (docs/internals/TABLES.md).
enum class Purpose : std::uint8_t {
  user,
  unique_index,  // also the table of a full-text or a global index
  side,          // parts of long values, and the counter of AUTO_INCREMENT
  copy,          // all rows of a fully replicated table, on one node group
  next_version,  // the rows in their new shape, during a rebuild
  key_guard,     // new primary key -> old one, during a rebuild
  retired,       // about to be dropped
};

using TablespaceId = std::uint32_t;

// Which columns data nodes keep in data files. apply() derives it from the definition, also for hidden tables.
//
// A change starts a pass, in which each node rewrites its own rows. Until all have done so (StorageSettled), rows may
// still be stored as before. No key and no ordered index covers a column in `columns` or `leaving`.
struct DiskPlacement {
  TablespaceId tablespace = 0;               // 0 = no column is on disk
  std::vector<std::uint16_t> columns;        // ascending
  Version pass = 0;                          // of the last change; 0 = its pass is complete
  std::vector<std::uint16_t> leaving;        // columns on their way to memory, ascending
  std::vector<TablespaceId> leaving_spaces;  // other tablespaces that may still hold rows, ascending
  bool any() const { return tablespace != 0 || pass != 0; }
  friend bool operator==(const DiskPlacement&, const DiskPlacement&) = default;
};

struct Table;
// A table's definition inside another table or a command; it has no distribution. May be empty.
struct Definition : std::shared_ptr<const Table> {
  Definition() = default;
  explicit Definition(Table t);
  friend bool operator==(const Definition& a, const Definition& b);
};

// What clients and data nodes must know of the job that alters a table.
struct Alteration {
  Phase phase = Phase::none;
  Definition target;
  std::vector<TableId> tables;  // hidden ones that are being filled
  friend bool operator==(const Alteration&, const Alteration&) = default;
};

struct Table {
  TableId id = 0;
  std::string name;
  std::vector<Column> columns;
  std::vector<std::uint16_t> primary_key;       // column numbers, in key order
  std::vector<std::uint16_t> distribution_key;  // a subset of the primary key; empty = all of it
  Distribution distribution;
  Version created = 0;
  std::vector<UniqueIndex> unique;
  TableId owner = 0;  // of a hidden table
  std::vector<OrderedIndex> ordered;
  std::uint16_t added = 0;  // so many of the last columns were added later: older rows do not have them (store/row.h)
  Purpose purpose = Purpose::user;
  TableId side = 0;
  std::vector<ForeignKey> foreign;
  std::vector<std::string> children;  // tables with a foreign key to this one
  std::vector<Check> checks;
  Balance balance = Balance::rp_by_ldm;
  bool fully_replicated = false;
  std::vector<TableId> copies;
  Alteration alteration;
  View rules_view = 0;  // writers must know this view: since then a write has other consequences
  Definition former;    // the version that this one has replaced in a rebuild,
  Epoch since = 0;      // ... after this epoch
  // Counts changes of columns, and rebuilds; 0 = they are not counted. Two clusters that write to each other give
  // the same definition the same revision, so each can tell an echo of its own change from a new one.
  std::uint32_t revision = 0;
  std::string database{};  // empty = the default database
  std::string comment{};
  std::uint64_t first_number = 0;         // AUTO_INCREMENT hands out none below it
  Collation collation = Collation::none;  // for text columns that are added without one
  std::string server_image{};             // MariaDB's own definition (meta/server_image.h)
  std::string server_rule{};              // what only MariaDB can test or compute: then no other front end writes rows
  // Its name within its database, if `name` is not "database.table": ndb-restore keeps the names that it gave to the
  // tables of native backups when there were no databases (meta/names.h).
  std::string local_name{};
  bool on_disk = false;      // STORAGE DISK: for the columns that say nothing else
  std::string tablespace{};  // for its disk columns; empty = the default one
  DiskPlacement disk{};
  std::vector<FullTextIndex> fulltext{};
  Ties ties = Ties::by_hash;

  // Even an insert has consequences or conditions (client/constraints/write_plan.h).
  bool has_insert_rules() const {
    return !unique.empty() || !foreign.empty() || !checks.empty() || !copies.empty() || alteration.target ||
           !fulltext.empty() || has_directory();
  }
  std::size_t global_indexes() const;
  std::size_t directories() const;  // those of global indexes, and the automatic ones
  bool has_directory() const { return directories() != 0; }
  bool has_rules() const { return has_insert_rules() || has_long_values() || !children.empty(); }
  bool has_long_values() const;
  // The number of the column that is the key of a table that was defined without one; -1: there is none.
  int hidden_key() const { return primary_key.size() == 1 && columns[primary_key[0]].hidden ? primary_key[0] : -1; }
  int column(std::string_view column_name) const;  // -1: there is none
  std::vector<std::string> names(const std::vector<std::uint16_t>& numbers) const;
  std::vector<TableId> hidden() const;                            // without those of an alteration
  const OrderedIndex* ordered_index(std::uint64_t index) const {  // with or without kByKey
    for (const OrderedIndex& i : ordered) {
      if ((i.id | OrderedIndex::kByKey) == (index | OrderedIndex::kByKey)) return &i;
    }
    return nullptr;
  }
  friend bool operator==(const Table&, const Table&) = default;
};

// Whether the two differ in their distributions and their automatic directories at most.
bool same_definition(const Table& a, const Table& b);

inline std::uint16_t bucket_of(std::uint64_t hash) {
  return static_cast<std::uint16_t>(static_cast<std::uint32_t>(hash) % limits::kBuckets);
}
// The half of the hash that a fragment's index uses.
inline std::uint32_t index_hash(std::uint64_t hash) { return static_cast<std::uint32_t>(hash >> 32); }

// The number of fragments before a reorganisation, with those that are gone. New ones are appended after them.
std::uint32_t old_fragments(const Distribution& d);

// A fresh map over n fragments: bucket i -> i mod n.
std::vector<FragmentId> initial_map(std::uint32_t fragments);
// From `old` over old_n fragments to new_n > old_n: entry i becomes i mod new_n unless that is an old fragment; then it
// stays. Moves (new_n - old_n)/new_n of the buckets, none between old fragments.
std::vector<FragmentId> extended_map(const std::vector<FragmentId>& old, std::uint32_t old_n, std::uint32_t new_n);

// The same for any change: `from` and `to` are the fragments that own buckets before and after. A bucket moves only
// when its fragment leaves or owns more than its share; while none leaves, only the new ones receive.
std::vector<FragmentId> balanced_map(const std::vector<FragmentId>& old, const std::vector<FragmentId>& from,
                                     const std::vector<FragmentId>& to);

// Most bytes that a value of this column takes in a key or in the fixed part of a row, its length included; text and
// blob: their length only.
std::uint32_t bytes_max(const Column& c);
// Checks name, columns and keys, but not the id and the distribution.
Failure check_definition(const Table& t);

// "email", "first_last": an index that was given no name.
std::string default_index_name(const Table& t, const std::vector<std::uint16_t>& columns);
std::string default_index_name(const Table& t, const std::vector<OrderedIndex::Part>& parts);
// The hidden table of one of its unique indexes, without id and distribution: named "table$index", keyed by the indexed
// columns; the other columns are those of the primary key that are not among them.
Table hidden_table(const Table& t, const UniqueIndex& index);
// ndb-apply records its position in this table, in every transaction. Feeds leave the table out. If it has a revision,
// new tables get one, too.
inline constexpr const char* kApplyStatus = "ndb_apply_status";
inline constexpr std::string_view kDropped = "$dropped ";  // and a number: in former versions (ndb-changes(1))
inline constexpr std::string_view kSideSuffix = "$side";
Table side_table(const Table& t);
// Gives a table without a primary key a hidden one: a last column with bytes that no other row has, in any cluster.
inline constexpr const char* kHiddenKey = "$PK";
inline constexpr std::uint32_t kHiddenKeyBytes = 16;
void add_hidden_key(Table* t);
// The table whose primary key the foreign key names: the parent, or one of its unique indexes. Nothing: neither.
std::optional<TableId> referenced_key(const Table& parent, const ForeignKey& key);
// The ordered index with exactly the columns of the foreign key, or null.
const OrderedIndex* supporting_index(const Table& t, const ForeignKey& key);
// An ordered index of the parent that begins with the columns that the foreign key names, or null.
const OrderedIndex* referenced_index(const Table& parent, const ForeignKey& key);
bool uses_rules(const Table& t);  // it needs kLevelWithRules
// Whether these have attributes that need kLevelWithDetails.
bool has_details(const Column& c);
bool has_details(const OrderedIndex& i);
bool has_details(const Table& t);
// Why a program other than an SQL server cannot write to this table or alter it. Nothing, if it can.
Failure server_rule_failure(const Table& t);
bool needs_rebuild(const Table& from, const Table& to);  // rows change their shape or their place
std::uint64_t fingerprint(const Table& t);               // of what a user has defined

// Format 1; 2 when the table has unique indexes or holds one; 3 when it has ordered indexes, added columns or defaults
// that are the time; 4 when it has rules; 5 with a revision; 6 with details; 7 with a full-text index, a directory
// or ForeignKey::to_index. A program that does not support them can read neither the table nor its catalog.
//
// `before`: the table in front of this one in the same bytes, if any; a map that both share is written once.
void encode(Writer& w, const Table& t, const Table* before = nullptr);
bool decode(Reader& r, Table* t, const Table* before = nullptr);  // false: malformed

}  // namespace ndb::meta
