// What the catalog says about writes to one table, prepared for use: which rows of hidden tables each row has, and
// which constraints it must obey. During an alteration this includes those of the table's next definition.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "base/check.h"
#include "client/constraints/checks.h"
#include "client/constraints/long_texts.h"
#include "client/constraints/word_rows.h"
#include "meta/catalog.h"
#include "store/row_converter.h"
#include "wire/messages.h"

namespace ndb::client {

class DirectoryRows;
class IndexOrder;

struct RowName {
  TableId table = 0;
  std::string key;
  std::uint64_t hash = 0;
  std::string identity{};  // of a key with a collation; else empty

  static RowName of(TableId table, const store::RowShape& shape, Bytes key) {
    return {table, std::string(key), shape.hash(key), shape.key_is_collated() ? shape.identity(key) : std::string()};
  }
  // All spellings of a key name the same row.
  auto compared() const { return std::tie(table, identity.empty() ? key : identity, hash); }
  friend auto operator<=>(const RowName& a, const RowName& b) { return a.compared() <=> b.compared(); }
  friend bool operator==(const RowName& a, const RowName& b) { return a.compared() == b.compared(); }
};

struct DerivedRow {
  RowName name;
  std::string image;
  friend bool operator==(const DerivedRow&, const DerivedRow&) = default;
};

// The derived rows of many rows, as the operations that insert them. Only its growing buffers allocate memory.
struct Derivation {
  Writer inserts;
  std::size_t count = 0;
  std::uint8_t flags = wire::kPlanned;  // of each operation
  Writer converted, part;               // scratch

  void add(wire::Op op, TableId table, std::uint64_t hash, Bytes key, Bytes image);
  void insert(const meta::Table& table, const store::RowShape& shape, Bytes image);
};

// The operation that gives a hidden table a new row.
wire::Op insertion_into(const meta::Table& hidden);

// A foreign key.
struct Reference {
  const meta::ForeignKey* key = nullptr;
  TableId child = 0, parent = 0;
  std::vector<std::uint16_t> parent_columns{};
  // The table with these columns as its primary key: the parent, or a unique index of it. 0: they are not unique.
  TableId keyed = 0;
  store::RowShape keyed_shape{};
  bool pending = false;  // it is being added: it restricts, whatever its actions are
  struct NumberedPart {  // ENUM or SET columns whose texts differ (meta/joined_columns.h)
    std::size_t place;
    const meta::Column *child, *parent;
  };
  std::vector<NumberedPart> numbered{};

  // The row of `keyed` that these columns name. Nothing: one is null. An empty key: no row can have these values.
  std::optional<RowName> target(const store::RowShape& shape, Bytes image,
                                const std::vector<std::uint16_t>& columns) const;
  std::optional<RowName> parent_of(const store::RowShape& shape, Bytes child_image) const;  // the same
};

class TableRules {
 public:
  TableRules(const meta::Catalog& c, const meta::Table& t);  // REQUIRES: both outlive this

  const meta::Table& table;
  const store::RowShape shape;
  std::vector<Reference> parents, children;
  std::vector<WordRows> words;                    // of its full-text indexes
  std::shared_ptr<const IndexOrder> index_order;  // null: it has neither parents nor children

  RowName name_of(Bytes image) const;
  bool differ(Bytes a, Bytes b, std::uint16_t column) const;  // in their bytes
  bool touches(Bytes patch) const;                            // its consequences depend on the old row
  bool is_referenced(std::uint16_t column) const;             // by a foreign key
  bool is_constrained(std::uint16_t column) const;            // that, or a key tests its changes
  Failure check(Bytes image) const { return checks_.test(shape, image); }
  std::vector<DerivedRow> derive(Bytes image) const;  // of unique and global indexes, and of copies
  // Those in the tables that the alteration fills. `checked`: fails unless the row obeys the next definition's checks.
  // There are none while `texts` waits for parts.
  Result<std::vector<DerivedRow>> derive_next(Bytes image, bool checked, LongTexts& texts) const;
  Result<std::vector<DerivedRow>> derive_next(Bytes image, bool checked) const;  // reads no parts
  // The same two for many rows. False: the row does not fit, or `texts` waits; nothing was added.
  void derive(Bytes image, Derivation& to) const;
  bool derive_next(Bytes image, LongTexts& texts, Derivation& to) const;
  // A rebuild gives each row one counterpart, under the same key. It can be written without looking at it.
  bool mirrored() const { return mirrored_; }
  RowName mirror_of(Bytes key) const;  // REQUIRES: mirrored()
  bool needs_old_row() const {
    return !mirrored_ || !ready_.empty() || !parents.empty() || !children.empty() || !words.empty();
  }
  std::string key_text(Bytes key) const { return store::key_text(table, shape, key); }
  std::string origin_text(TableId derived, Bytes image) const;  // the key of the row that this one is derived from

 private:
  struct Derived {
    const meta::Table& table;
    store::RowConverter converter;
    std::vector<std::uint16_t> key;  // columns of the source
    const meta::UniqueIndex* with_prefixes = nullptr;
    std::shared_ptr<const DirectoryRows> directory{};
  };
  static Error write_prefixes(const Derived& d, Bytes image, Writer& row);
  static Derived derived(const meta::Table& source, const meta::Table& hidden);
  template <class Take>
  static void each_row(const std::vector<Derived>& tables, Bytes image, Bytes old_key, Writer& part, Take take);
  Result<Bytes> next_image(Bytes image, bool checked, LongTexts& texts, Writer& room) const;
  static std::vector<DerivedRow> rows_in(const std::vector<Derived>& tables, Bytes image, Bytes old_key);

  std::vector<Derived> ready_, filling_;
  std::optional<store::RowConverter> to_next_;  // of a rebuild
  Checks checks_;
  std::optional<Checks> next_checks_;
  bool mirrored_ = false;
};

// The rules of all tables of one catalog, made when they are first needed.
class Rules {
 public:
  explicit Rules(std::shared_ptr<const meta::Catalog> catalog) : catalog_(std::move(catalog)) {}
  const meta::Catalog& catalog() const { return *catalog_; }
  const TableRules& of(TableId id) {
    const meta::Table* table = catalog_->table(id);
    NDB_CHECK(table != nullptr);
    return tables_.try_emplace(id, *catalog_, *table).first->second;
  }

 private:
  std::shared_ptr<const meta::Catalog> catalog_;
  std::map<TableId, TableRules> tables_;
};

}  // namespace ndb::client
