// Which keys and indexes a table may have, and the hidden table of a unique index.
#include <algorithm>

#include "base/text.h"
#include "meta/check_definition.h"
#include "meta/directory_table.h"
#include "meta/keys.h"
#include "meta/listed.h"
#include "meta/names.h"
#include "meta/word_table.h"

namespace ndb::meta {

namespace definition {
namespace {

// Empty = fine.
std::string wrong_prefix(const Column& c, std::uint32_t prefix) {
  if (prefix == 0) {
    if (!is_long(c.type)) return {};
    return fmt::format(
        "column \"{0}\" of type {1} cannot be in an index without the length of a prefix, as in {0}(100)", c.name,
        name_of(c.type));
  }
  if (c.type != Type::character && c.type != Type::varchar && c.type != Type::text && !is_binary(c.type))
    return fmt::format("column \"{}\" of type {} has no prefix", c.name, name_of(c.type));
  if (!is_long(c.type) && prefix > declared_length(c))
    return fmt::format("the prefix of column \"{}\" is longer than the column", c.name);
  return {};
}

std::string too_long(std::uint64_t bytes) {
  return fmt::format("its columns could take {} bytes, more than {}", bytes, limits::kIndexBytesMax);
}

Failure check_primary_key(const Table& t) {
  if (t.primary_key.empty()) return bad(fmt::format("table \"{}\" needs a primary key", t.name));
  if (t.primary_key.size() > limits::kKeyColumnsMax) {
    return bad(fmt::format("a primary key takes at most {} columns", limits::kKeyColumnsMax));
  }
  std::uint64_t key_bytes = 0;
  for (std::size_t i = 0; i < t.primary_key.size(); i++) {
    const std::uint16_t number = t.primary_key[i];
    if (number >= t.columns.size()) return bad("the primary key names a column that does not exist");
    const Column& c = t.columns[number];
    if (std::find(t.primary_key.begin(), t.primary_key.begin() + static_cast<std::ptrdiff_t>(i), number) !=
        t.primary_key.begin() + static_cast<std::ptrdiff_t>(i)) {
      return bad(fmt::format("column \"{}\" is in the primary key twice", c.name));
    }
    if (c.nullable) return bad(fmt::format("column \"{}\" is in the primary key and must be not null", c.name));
    if (is_long(c.type)) {
      return bad(fmt::format("column \"{}\" of type {} cannot be in a key; use {}", c.name, name_of(c.type),
                             c.type == Type::text ? "VARCHAR(n)" : "VARBINARY(n)"));
    }
    key_bytes += counted_bytes(c);
  }
  if (key_bytes > limits::kIndexBytesMax) {
    return bad(fmt::format("a primary key could take {} bytes, more than {}", key_bytes, limits::kIndexBytesMax));
  }
  return {};
}

Failure check_distribution_key(const Table& t) {
  std::vector<std::uint16_t> seen;
  for (const std::uint16_t number : t.distribution_key) {
    if (std::find(t.primary_key.begin(), t.primary_key.end(), number) == t.primary_key.end()) {
      return bad("the distribution key must be a part of the primary key");
    }
    if (std::find(seen.begin(), seen.end(), number) != seen.end()) {
      return bad(fmt::format("column \"{}\" is in the distribution key twice", t.columns[number].name));
    }
    seen.push_back(number);
  }
  return {};
}

// Empty = fine.
std::string wrong_unique_columns(const Table& t, const UniqueIndex& index) {
  if (!index.prefixes.empty() && index.prefixes.size() != index.columns.size()) return "its prefixes lack columns";
  std::uint64_t bytes = 0;
  for (std::size_t i = 0; i < index.columns.size(); i++) {
    const Column& c = t.columns[index.columns[i]];
    const std::uint32_t prefix = index.prefixes.empty() ? 0 : index.prefixes[i];
    if (auto wrong = wrong_prefix(c, prefix); !wrong.empty()) return wrong;
    if (prefix != 0 && std::ranges::count(index.columns, index.columns[i]) > 1)
      return fmt::format("column \"{}\" is in it twice", c.name);
    bytes += counted_bytes(c, prefix);
  }
  return bytes > limits::kIndexBytesMax ? too_long(bytes) : "";
}

// A unique index is valid when its hidden table is.
Failure check_unique(const Table& t) {
  if (t.unique.size() > limits::kUniqueIndexesMax) {
    return bad(fmt::format("a table takes at most {} unique indexes", limits::kUniqueIndexesMax));
  }
  if (!t.unique.empty() && t.owner != 0) return bad("an index has no indexes");
  std::vector<std::string> names;
  for (const UniqueIndex& i : t.unique) {
    if (auto wrong = wrong_name(i.name); !wrong.empty()) return bad("the name of a unique index " + wrong);
    std::string name = i.name;
    std::transform(name.begin(), name.end(), name.begin(), lower);
    if (std::find(names.begin(), names.end(), name) != names.end()) {
      return bad(fmt::format("two unique indexes have the name \"{}\"", i.name));
    }
    names.push_back(std::move(name));
    for (const std::uint16_t c : i.columns) {
      if (c >= t.columns.size()) return bad("a unique index names a column that does not exist");
    }
    if (auto wrong = wrong_unique_columns(t, i); !wrong.empty())
      return bad(fmt::format("unique index \"{}\": {}", i.name, wrong));
    Failure f;
    const Table hidden = hidden_table(t, i);
    if (auto wrong = wrong_hidden_name(t, hidden.name); !wrong.empty()) f = bad("the name of its table " + wrong);
    if (!f) f = check_columns(hidden);
    if (!f) f = check_primary_key(hidden);
    if (f) return bad(fmt::format("unique index \"{}\": {}", i.name, f.text));
  }
  return {};
}

Failure check_ordered(const Table& t) {
  if (t.ordered.size() > limits::kOrderedIndexesMax) {
    return bad(fmt::format("a table takes at most {} ordered indexes", limits::kOrderedIndexesMax));
  }
  if (!t.ordered.empty() && t.purpose == Purpose::unique_index && !is_word_table(t) && !is_directory(t))
    return bad("an index has no indexes");
  std::vector<std::string> names;
  for (const UniqueIndex& u : t.unique) names.push_back(u.name);
  for (const OrderedIndex& i : t.ordered) {
    if (auto wrong = wrong_name(i.name); !wrong.empty()) return bad("the name of an index " + wrong);
    if (std::any_of(names.begin(), names.end(), [&](const std::string& n) { return same_name(n, i.name); })) {
      return bad(fmt::format("two indexes have the name \"{}\"", i.name));
    }
    names.push_back(i.name);
    const auto wrong = [&](std::string text) { return bad(fmt::format("index \"{}\": {}", i.name, text)); };
    if (i.parts.empty() || i.parts.size() > limits::kKeyColumnsMax) {
      return wrong(fmt::format("an index has 1 to {} columns", limits::kKeyColumnsMax));
    }
    std::uint64_t bytes = 0;
    std::vector<bool> seen(t.columns.size());
    for (const OrderedIndex::Part& p : i.parts) {
      if (p.column >= t.columns.size()) return wrong("it names a column that does not exist");
      const Column& c = t.columns[p.column];
      if (seen[p.column]) return wrong(fmt::format("column \"{}\" is in it twice", c.name));
      seen[p.column] = true;
      if (auto why = wrong_prefix(c, p.prefix); !why.empty()) return wrong(std::move(why));
      bytes += counted_bytes(c, p.prefix);
    }
    if (bytes > limits::kIndexBytesMax) return wrong(too_long(bytes));
  }
  return {};
}

}  // namespace

Failure check_keys(const Table& t) {
  if (auto f = check_primary_key(t)) return f;
  if (auto f = check_distribution_key(t)) return f;
  if (auto f = check_unique(t)) return f;
  if (auto f = check_ordered(t)) return f;
  if (auto f = check_global_indexes(t)) return f;
  return check_fulltext(t);
}

}  // namespace definition

namespace {

// The column of a hidden table that holds a prefix. Its name leaves room for the whole column, if the key has that.
Column prefix_column(const Column& whole, std::size_t place, std::uint32_t prefix) {
  Column c{.name = fmt::format("$prefix {}", place), .type = whole.type, .length = prefix};
  if (is_long(c.type)) c.type = c.type == Type::text ? Type::varchar : Type::varbinary;
  set_collation(&c, whole.collation, prefix);
  return c;
}

std::uint32_t stored_bytes_of(const Table& t, const std::vector<std::uint16_t>& columns) {
  std::uint32_t bytes = 0;
  for (const std::uint16_t n : columns) {
    NDB_CHECK(n < t.columns.size());
    const Column& c = t.columns[n];
    bytes += c.characters != 0 ? c.length + 2 : bytes_max(c);
  }
  return bytes;
}

}  // namespace

std::uint32_t key_bytes_max(const Table& t) { return stored_bytes_of(t, t.primary_key); }

bool has_long_keys(const Table& t) {
  const auto is_real = [&](std::uint16_t c) {
    return t.columns[c].type == Type::float32 || t.columns[c].type == Type::float64;
  };
  const auto long_key = [&](const std::vector<std::uint16_t>& columns) {
    return stored_bytes_of(t, columns) > limits::kShortKeyBytesMax || std::ranges::any_of(columns, is_real);
  };
  const auto long_index = [&](const OrderedIndex& i) {
    std::vector<std::uint16_t> columns;
    for (const OrderedIndex::Part& p : i.parts) columns.push_back(p.column);
    return stored_bytes_of(t, columns) > limits::kIndexBytesMax;
  };
  return long_key(t.primary_key) || std::ranges::any_of(t.unique, long_key, &UniqueIndex::columns) ||
         std::ranges::any_of(t.ordered, long_index);
}

Table hidden_table(const Table& t, const UniqueIndex& index) {
  Table hidden;
  hidden.name = fmt::format("{}${}", t.name, index.name);
  std::vector<std::uint16_t> whole;
  for (std::size_t i = 0; i < index.columns.size(); i++) {
    const Column& c = t.columns[index.columns[i]];
    const std::uint32_t prefix = index.prefixes.empty() ? 0 : index.prefixes[i];
    hidden.primary_key.push_back(static_cast<std::uint16_t>(i));
    hidden.columns.push_back(prefix == 0 ? c : prefix_column(c, i, prefix));
    if (prefix == 0) whole.push_back(index.columns[i]);
  }
  for (const std::uint16_t c : t.primary_key) {
    if (std::ranges::count(whole, c) == 0) hidden.columns.push_back(t.columns[c]);
  }
  for (Column& c : hidden.columns) {
    c.nullable = false;
    c.default_value.reset();
    c.now_by_default = c.now_on_update = c.auto_increment = false;
    c.comment.clear();
    c.storage = Storage::as_table;
    c.old_rows.reset();
  }
  hidden.owner = t.id;
  hidden.purpose = Purpose::unique_index;
  return hidden;
}

}  // namespace ndb::meta
