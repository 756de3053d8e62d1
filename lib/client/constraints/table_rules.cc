#include "client/constraints/table_rules.h"

#include <algorithm>

#include "base/check.h"
#include "client/constraints/directory.h"
#include "client/constraints/index_order.h"
#include "client/constraints/key_values.h"
#include "client/constraints/unique_key.h"
#include "meta/directory_table.h"
#include "meta/joined_columns.h"
#include "meta/origin.h"
#include "meta/word_table.h"

namespace ndb::client {

namespace {

RowName row_name(TableId table, const store::RowShape& shape, Bytes image) {
  store::KeyBuffer buffer;
  return RowName::of(table, shape, shape.key_of(image, buffer));
}

std::vector<std::uint16_t> column_numbers(const meta::Table& t, const std::vector<std::string>& names) {
  std::vector<std::uint16_t> numbers;
  for (const std::string& name : names) numbers.push_back(static_cast<std::uint16_t>(t.column(name)));
  return numbers;
}

std::vector<Reference> references_of(const meta::Catalog& c, const meta::Table& child) {
  std::vector<Reference> all;
  const auto add = [&](const meta::ForeignKey& key, bool pending) {
    if (key.unchecked) return all.push_back({.key = &key, .child = child.id, .pending = pending});  // no row fits
    const meta::Table& parent = *c.table(key.parent);
    const std::vector<std::uint16_t> columns = column_numbers(parent, key.parent_columns);
    const TableId keyed = referenced_key(parent, key).value_or(0);
    auto shape = store::RowShape::make(keyed != 0 ? *c.table(keyed) : hidden_table(parent, {"key", columns}));
    all.push_back({&key, child.id, parent.id, columns, keyed, std::move(*shape), pending});
    const meta::Table& owner = pending ? *child.alteration.target : child;
    if (!is_numbered(owner, key)) return;
    for (std::size_t i = 0; i < columns.size(); i++) {
      const meta::Column &own = owner.columns[key.columns[i]], &other = parent.columns[columns[i]];
      if (members_conflict(own, other)) all.back().numbered.push_back({i, &own, &other});
    }
  };
  for (const meta::ForeignKey& key : child.foreign) add(key, false);
  const meta::Definition& next = child.alteration.target;
  if (!next || next->id != child.id) return all;
  for (const meta::ForeignKey& key : next->foreign) {
    if (std::ranges::count(child.foreign, key) == 0) add(key, true);
  }
  return all;
}

// An empty key if no row can have these values. Zeros that BINARY adds or drops would make them other values.
RowName row_with(const Reference& ref, std::span<const store::Value> values) {
  const store::RowShape& shape = ref.keyed_shape;
  Writer encoded;
  if (shape.encode_key(values, encoded) != Error::ok) return {};
  for (std::size_t i = 0; i < values.size(); i++) {
    const store::ColumnShape& column = shape.column(shape.key_columns()[i]);
    if (column.column.type == meta::Type::binary && values[i].bytes.size() != column.bytes) return {};
  }
  return RowName::of(ref.keyed, shape, encoded.view());
}

bool same_keys(const meta::Table& a, const meta::Table& b) {
  return std::ranges::equal(a.primary_key, b.primary_key, [&](std::uint16_t i, std::uint16_t j) {
    const meta::Column &x = a.columns[i], &y = b.columns[j];
    return x.name == y.name && same_type(x, y) && x.collation == y.collation;
  });
}

}  // namespace

void Derivation::add(wire::Op op, TableId table, std::uint64_t hash, Bytes key, Bytes image) {
  inserts.put(wire::Operation{op, flags, static_cast<std::uint16_t>(key.size()),
                              static_cast<std::uint32_t>(image.size()), table, hash});
  inserts.raw(key);
  inserts.raw(image);
  count++;
}

// A directory has the row already only if its owner has the primary key, and that error is the one to report.
wire::Op insertion_into(const meta::Table& hidden) { return is_directory(hidden) ? wire::Op::write : wire::Op::insert; }

void Derivation::insert(const meta::Table& table, const store::RowShape& shape, Bytes image) {
  store::KeyBuffer buffer;
  const Bytes key = shape.key_of(image, buffer);
  add(insertion_into(table), table.id, shape.hash(key), key, image);
}

std::optional<RowName> Reference::target(const store::RowShape& shape, Bytes image,
                                         const std::vector<std::uint16_t>& columns) const {
  if (image.empty()) return {};
  std::vector<store::Value> values;
  for (const std::uint16_t c : columns) {
    if (values.emplace_back(shape.get(image, c)).is_null()) return {};
  }
  return row_with(*this, values);
}

std::optional<RowName> Reference::parent_of(const store::RowShape& shape, Bytes child_image) const {
  if (numbered.empty() || child_image.empty()) return target(shape, child_image, key->columns);
  const KeyValues named(*this, KeyValues::Of::child, shape, child_image);
  if (std::ranges::any_of(named.values(), &store::Value::is_null)) return {};
  return named.exist() ? row_with(*this, named.values()) : RowName{};
}

TableRules::TableRules(const meta::Catalog& c, const meta::Table& t)
    : table(t), shape(*store::RowShape::make(t)), parents(references_of(c, t)), checks_(t) {
  for (const std::string& name : t.children) {
    for (Reference& r : references_of(c, *c.table(name))) {
      if (r.parent == t.id) children.push_back(std::move(r));
    }
  }
  if (!parents.empty() || !children.empty()) index_order = std::make_shared<IndexOrder>(c, *this);
  for (const TableId id : t.hidden()) {
    if (id != t.side && !is_word_table(*c.table(id))) ready_.push_back(derived(t, *c.table(id)));
  }
  for (const meta::FullTextIndex& index : t.fulltext) words.emplace_back(t, index, *c.table(index.table));
  const meta::Definition& next = t.alteration.target;
  if (!next) return;
  next_checks_.emplace(*next);
  if (next->id != t.id) to_next_.emplace(t, *next, store::Fractions::unambiguous);
  for (const TableId id : t.alteration.tables) filling_.push_back(derived(*next, *c.table(id)));
  mirrored_ = filling_.size() == 1 && filling_[0].table.id == next->id && same_keys(t, *next) && !t.has_long_values() &&
              !next->has_long_values();
}

RowName TableRules::mirror_of(Bytes key) const {
  NDB_CHECK(mirrored());
  return RowName::of(filling_[0].table.id, filling_[0].converter.to(), key);
}

TableRules::Derived TableRules::derived(const meta::Table& source, const meta::Table& hidden) {
  const auto global = std::ranges::find(source.ordered, hidden.id, &meta::OrderedIndex::directory);
  if (global != source.ordered.end()) {
    Derived d{hidden, {source, hidden}, {}, nullptr, std::make_shared<DirectoryRows>(source, *global)};
    for (const meta::OrderedIndex::Part& p : global->parts) d.key.push_back(p.column);
    return d;
  }
  const auto index = std::ranges::find(source.unique, hidden.id, &meta::UniqueIndex::table);
  if (index != source.unique.end() && !index->prefixes.empty())
    return {hidden, {source, hidden}, index->columns, &*index};
  return {hidden, {source, hidden}, column_numbers(source, hidden.names(hidden.primary_key))};
}

// The row of a unique index on prefixes: those, and then the columns of the primary key that it lacks.
Error TableRules::write_prefixes(const Derived& d, Bytes image, Writer& row) {
  const store::RowShape& from = d.converter.from();
  std::vector<store::Value> values = *unique_values(from, *d.with_prefixes, image);
  for (auto c = static_cast<std::uint16_t>(values.size()); c < d.table.columns.size(); c++)
    values.push_back(from.get(image, d.converter.source(c)));
  return d.converter.to().encode(values, row);
}

RowName TableRules::name_of(Bytes image) const { return row_name(table.id, shape, image); }

bool TableRules::differ(Bytes a, Bytes b, std::uint16_t column) const {
  return shape.is_null(a, column) != shape.is_null(b, column) || shape.stored(a, column) != shape.stored(b, column);
}

bool TableRules::is_referenced(std::uint16_t column) const {
  return std::ranges::any_of(children,
                             [&](const Reference& r) { return std::ranges::count(r.parent_columns, column) > 0; });
}

bool TableRules::is_constrained(std::uint16_t column) const {
  // InnoDB looks for the parent whenever the entry in the key's index changes, and so refuses to update an orphan.
  const auto shares_index = [&](const Reference& r) {
    const IndexOrder::Index& index = index_order->indexes()[index_order->as_child(r)];
    return std::ranges::count(index.parts, column, &meta::OrderedIndex::Part::column) > 0;
  };
  if (is_defined_by_mariadb(table) && std::ranges::any_of(parents, shares_index)) return true;
  const auto has_it = [&](const auto& key) { return std::ranges::count(key.columns, column) > 0; };
  return shape.column(column).in_key || is_referenced(column) || std::ranges::any_of(table.unique, has_it) ||
         std::ranges::any_of(parents, [&](const Reference& r) { return has_it(*r.key); });
}

bool TableRules::touches(Bytes patch) const {
  if (!table.checks.empty() || !table.copies.empty() || table.alteration.target) return true;
  for (Reader r(patch); r.left() > 0;) {
    const std::uint16_t column = r.u16();
    r.u8();
    r.bytes32();
    if (r.bad() || column >= shape.columns() || is_long(table.columns[column].type)) return true;
    if (is_constrained(column)) return true;
    if (std::ranges::any_of(ready_, [&](const Derived& d) { return std::ranges::count(d.key, column) > 0; }))
      return true;
    if (std::ranges::any_of(words, [&](const WordRows& w) { return std::ranges::count(w.columns(), column) > 0; }))
      return true;
  }
  return false;
}

template <class Take>
void TableRules::each_row(const std::vector<Derived>& tables, Bytes image, Bytes old_key, Writer& part, Take take) {
  const store::Value key = store::Value::of_bytes(old_key);
  for (const Derived& d : tables) {
    const auto is_null = [&](std::uint16_t c) { return d.converter.from().is_null(image, c); };
    if (image.empty() || (d.directory == nullptr && std::ranges::any_of(d.key, is_null))) continue;
    const bool guard = d.table.purpose == meta::Purpose::key_guard;
    part.clear();
    if (d.directory != nullptr) {
      if (!d.directory->write(image, d.converter.to(), part)) continue;
    } else if (d.with_prefixes != nullptr) {
      if (write_prefixes(d, image, part) != Error::ok) continue;  // a head that the plan has yet to replace
    } else if (guard || d.table.purpose == meta::Purpose::unique_index) {
      d.converter.convert(image, part, guard ? &key : nullptr);
    }
    take(d.table, d.converter.to(), part.empty() ? image : part.view());
  }
}

std::vector<DerivedRow> TableRules::rows_in(const std::vector<Derived>& tables, Bytes image, Bytes old_key) {
  std::vector<DerivedRow> rows;
  Writer part;
  each_row(tables, image, old_key, part, [&](const meta::Table& hidden, const store::RowShape& its, Bytes row) {
    rows.push_back({row_name(hidden.id, its, row), std::string(row)});
  });
  return rows;
}

std::vector<DerivedRow> TableRules::derive(Bytes image) const { return rows_in(ready_, image, {}); }

void TableRules::derive(Bytes image, Derivation& to) const {
  each_row(ready_, image, {}, to.part, std::bind_front(&Derivation::insert, &to));
}

// The row in the next definition: the image itself, or a view of `room`. Empty while `texts` waits for parts.
Result<Bytes> TableRules::next_image(Bytes image, bool checked, LongTexts& texts, Writer& room) const {
  room.clear();
  if (Failure f = to_next_ ? to_next_->convert(image, room) : Failure{}) return f;
  if (to_next_ && table.has_long_values()) {
    const meta::Table& target = *table.alteration.target;
    std::string next(room.view());
    Result<bool> ready = texts.check(table, target, to_next_->to(), next);
    if (ready && *ready) ready = texts.add_heads(target, to_next_->to(), &next);
    if (!ready) return ready.failure();
    if (!*ready) return Bytes();
    room.clear();
    room.raw(next);
  }
  if (to_next_) image = room.view();
  if (Failure f = checked ? next_checks_->test(to_next_ ? to_next_->to() : shape, image) : Failure{}) return f;
  return image;
}

Result<std::vector<DerivedRow>> TableRules::derive_next(Bytes image, bool checked, LongTexts& texts) const {
  if (image.empty() || !next_checks_) return std::vector<DerivedRow>();
  Writer room;
  const Result<Bytes> next = next_image(image, checked, texts, room);
  if (!next) return next.failure();
  store::KeyBuffer buffer;
  return rows_in(filling_, *next, shape.key_of(image, buffer));
}

bool TableRules::derive_next(Bytes image, LongTexts& texts, Derivation& to) const {
  const Result<Bytes> next = next_image(image, true, texts, to.converted);
  if (!next || next->empty()) return false;
  store::KeyBuffer buffer;
  each_row(filling_, *next, shape.key_of(image, buffer), to.part, std::bind_front(&Derivation::insert, &to));
  return true;
}

Result<std::vector<DerivedRow>> TableRules::derive_next(Bytes image, bool checked) const {
  LongTexts none([](TableId, std::uint64_t, std::uint64_t, std::uint64_t) { return std::nullopt; });
  return derive_next(image, checked, none);
}

std::string TableRules::origin_text(TableId id, Bytes image) const {
  const Derived& d = *std::ranges::find(filling_, id, [](const Derived& x) { return x.table.id; });
  const store::RowShape& its = d.converter.to();
  if (d.table.purpose == meta::Purpose::key_guard)
    return key_text(its.stored(image, static_cast<std::uint16_t>(its.columns() - 1)));
  const meta::Table& next = *table.alteration.target;
  std::vector<store::Value> values;
  for (const std::uint16_t c : column_numbers(d.table, next.names(next.primary_key)))
    values.push_back(its.get(image, c));
  Writer key;
  d.converter.from().encode_key(values, key);
  return store::key_text(next, d.converter.from(), key.view());
}

}  // namespace ndb::client
