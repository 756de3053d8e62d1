// How a table relates to its hidden tables, to its parents and to other versions of itself.
#include <algorithm>

#include "base/hash.h"
#include "base/text.h"
#include "meta/keys.h"
#include "meta/table.h"
#include "meta/table_formats.h"

namespace ndb::meta {

Definition::Definition(Table t) {
  t.distribution = {};
  t.alteration = {};
  t.disk = {};
  shared_ptr::operator=(std::make_shared<const Table>(std::move(t)));
}

bool operator==(const Definition& a, const Definition& b) { return a && b ? *a == *b : !a && !b; }

bool Table::has_long_values() const {
  return side != 0 && std::ranges::any_of(columns, [](const Column& c) { return is_long(c.type); });
}

std::size_t Table::global_indexes() const {
  return static_cast<std::size_t>(std::ranges::count_if(ordered, &OrderedIndex::global));
}

std::size_t Table::directories() const {
  return static_cast<std::size_t>(std::ranges::count_if(ordered, &OrderedIndex::has_directory));
}

bool same_definition(const Table& a, const Table& b) {
  const auto same_index = [](const OrderedIndex& x, const OrderedIndex& y) {
    if (x.global && x.directory != y.directory) return false;
    return x.name == y.name && x.parts == y.parts && x.id == y.id && x.ready == y.ready && x.global == y.global;
  };
  return a.id == b.id && a.name == b.name && a.columns == b.columns && a.unique == b.unique &&
         std::ranges::equal(a.ordered, b.ordered, same_index) && a.foreign == b.foreign && a.checks == b.checks &&
         a.side == b.side && a.revision == b.revision && a.database == b.database && a.local_name == b.local_name &&
         a.comment == b.comment && a.first_number == b.first_number && a.collation == b.collation &&
         a.on_disk == b.on_disk && a.tablespace == b.tablespace && a.fulltext == b.fulltext;
}

int Table::column(std::string_view column_name) const {
  const auto c = std::ranges::find_if(columns, [&](const Column& x) { return same_name(x.name, column_name); });
  return c == columns.end() ? -1 : static_cast<int>(c - columns.begin());
}

std::vector<std::string> Table::names(const std::vector<std::uint16_t>& numbers) const {
  std::vector<std::string> all;
  for (const std::uint16_t n : numbers) all.push_back(columns[n].name);
  return all;
}

std::vector<TableId> Table::hidden() const {
  std::vector<TableId> all = copies;
  for (const UniqueIndex& u : unique) all.push_back(u.table);
  for (const FullTextIndex& i : fulltext) all.push_back(i.table);
  for (const OrderedIndex& i : ordered) {
    if (i.has_directory()) all.push_back(i.directory);
  }
  if (side != 0) all.push_back(side);
  return all;
}

Table side_table(const Table& t) {
  Table side;
  side.name = t.name + std::string(kSideSuffix);
  side.columns = {{.name = "value", .type = Type::ubigint, .nullable = false},
                  {.name = "part", .type = Type::uinteger, .nullable = false},
                  {.name = "data", .type = Type::varbinary, .length = limits::kValuePartBytes, .nullable = false}};
  side.primary_key = {0, 1};
  side.owner = t.id;
  side.purpose = Purpose::side;
  return side;
}

void add_hidden_key(Table* t) {
  t->primary_key = {static_cast<std::uint16_t>(t->columns.size())};
  t->columns.push_back(
      {.name = kHiddenKey, .type = Type::binary, .length = kHiddenKeyBytes, .nullable = false, .hidden = true});
}

std::optional<TableId> referenced_key(const Table& parent, const ForeignKey& key) {
  const auto named = [&](const auto& columns) {
    return std::ranges::equal(parent.names(columns), key.parent_columns, same_name);
  };
  if (named(parent.primary_key)) return parent.id;
  for (const UniqueIndex& u : parent.unique) {
    if (u.prefixes.empty() && named(u.columns)) return u.table;
  }
  return {};
}

const OrderedIndex* supporting_index(const Table& t, const ForeignKey& key) {
  for (const OrderedIndex& i : t.ordered) {
    if (std::ranges::equal(i.parts, key.columns, {}, &OrderedIndex::Part::column) && !has_details(i)) return &i;
  }
  return nullptr;
}

const OrderedIndex* referenced_index(const Table& parent, const ForeignKey& key) {
  const auto names_it = [&](const std::string& name, const OrderedIndex::Part& p) {
    return p.prefix == 0 && same_name(name, parent.columns[p.column].name);
  };
  const auto found = std::ranges::find_if(parent.ordered, [&](const OrderedIndex& i) {
    return std::ranges::mismatch(key.parent_columns, i.parts, names_it).in1 == key.parent_columns.end();
  });
  return found == parent.ordered.end() ? nullptr : &*found;
}

bool uses_rules(const Table& t) {
  return t.purpose > Purpose::unique_index || t.side != 0 || !t.foreign.empty() || !t.children.empty() ||
         !t.checks.empty() || t.balance != Balance{} || t.fully_replicated || t.rules_view != 0 || t.since != 0 ||
         std::ranges::any_of(t.columns, &Column::auto_increment);
}

bool has_details(const Column& c) {
  return c.collation != Collation::none || c.characters != 0 || c.size_limit != 0 || c.domain != Domain::plain ||
         !c.members.empty() || c.now_on_update || c.hidden || !c.comment.empty() || c.storage != Storage::as_table;
}

bool has_details(const OrderedIndex& i) {
  return std::ranges::any_of(i.parts, [](const OrderedIndex::Part& p) { return p.prefix != 0; });
}

bool has_details(const Table& t) {
  const auto detailed = [](const auto& x) { return has_details(x); };
  if (t.on_disk || !t.tablespace.empty() || t.disk.any() || has_newest_format(t)) return true;
  return !t.server_image.empty() || !t.server_rule.empty() || !t.database.empty() || !t.comment.empty() ||
         t.first_number != 0 || t.collation != Collation::none || std::ranges::any_of(t.columns, detailed) ||
         std::ranges::any_of(t.ordered, detailed) || std::ranges::any_of(t.foreign, &ForeignKey::unchecked) ||
         std::ranges::any_of(t.unique, [](const UniqueIndex& i) { return !i.prefixes.empty(); });
}

std::uint32_t head_length(const Table& t, std::size_t column) {
  if (!is_long(t.columns[column].type)) return 0;
  std::uint16_t longest = 0;
  for (const OrderedIndex& index : t.ordered) {
    for (const OrderedIndex::Part& p : index.parts) {
      if (p.column == column) longest = std::max(longest, p.prefix);
    }
  }
  for (const UniqueIndex& index : t.unique) {
    for (std::size_t i = 0; i < std::min(index.columns.size(), index.prefixes.size()); i++) {
      if (index.columns[i] == column) longest = std::max(longest, index.prefixes[i]);
    }
  }
  return longest;
}

Failure server_rule_failure(const Table& t) {
  if (t.server_rule.empty()) return {};
  return {Error::server_rule, "only MariaDB can change table \"" + t.name + "\", because of " + t.server_rule};
}

bool needs_rebuild(const Table& from, const Table& to) {
  for (std::size_t c = 0; c < std::min(from.columns.size(), to.columns.size()); c++) {
    if (head_length(to, c) > head_length(from, c)) return true;
  }
  const auto same = [](const Column& a, const Column& b) {
    return a.name == b.name && same_type(a, b) && a.nullable == b.nullable;
  };
  return !std::ranges::equal(from.columns, to.columns, same) || from.primary_key != to.primary_key ||
         from.distribution_key != to.distribution_key || from.balance != to.balance;
}

std::uint64_t fingerprint(const Table& t) {
  Table defined = *Definition(t);
  for (OrderedIndex& i : defined.ordered) i.ready = true;
  Writer w;
  encode(w, defined);
  return block_hash(w.view());
}

}  // namespace ndb::meta
