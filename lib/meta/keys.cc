// Which keys and indexes a table may have, and the hidden table of a unique index.
#include <algorithm>

#include "base/text.h"
#include "meta/check_definition.h"
#include "meta/listed.h"
#include "meta/names.h"

namespace ndb::meta {

namespace definition {
namespace {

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
    if (c.type == Type::float32 || c.type == Type::float64 || c.type == Type::text || c.type == Type::blob) {
      return bad(fmt::format("column \"{}\" of type {} cannot be in a key; use {}", c.name, name_of(c.type),
                             c.type == Type::text   ? "VARCHAR(n)"
                             : c.type == Type::blob ? "VARBINARY(n)"
                                                    : "DECIMAL"));
    }
    key_bytes += bytes_max(c);
  }
  if (key_bytes > limits::kShortKeyBytesMax) {
    return bad(fmt::format("a primary key could take {} bytes, more than {}", key_bytes, limits::kShortKeyBytesMax));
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
  if (!t.ordered.empty() && t.purpose == Purpose::unique_index) return bad("an index has no indexes");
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
      if (c.type == Type::text || c.type == Type::blob) {
        return wrong(fmt::format("column \"{}\" of type {} cannot be in an index", c.name, name_of(c.type)));
      }
      bytes += bytes_max(c);
    }
    if (bytes > limits::kIndexBytesMax) {
      return wrong(fmt::format("its columns could take {} bytes, more than {}", bytes, limits::kIndexBytesMax));
    }
  }
  return {};
}

}  // namespace

Failure check_keys(const Table& t) {
  if (auto f = check_primary_key(t)) return f;
  if (auto f = check_distribution_key(t)) return f;
  if (auto f = check_unique(t)) return f;
  return check_ordered(t);
}

}  // namespace definition

Table hidden_table(const Table& t, const UniqueIndex& index) {
  Table hidden;
  hidden.name = fmt::format("{}${}", t.name, index.name);
  for (const std::uint16_t c : index.columns) {
    hidden.primary_key.push_back(static_cast<std::uint16_t>(hidden.columns.size()));
    hidden.columns.push_back(t.columns[c]);
  }
  for (const std::uint16_t c : t.primary_key) {
    if (std::find(index.columns.begin(), index.columns.end(), c) == index.columns.end()) {
      hidden.columns.push_back(t.columns[c]);
    }
  }
  for (Column& c : hidden.columns) {
    c.nullable = false;
    c.default_value.reset();
    c.now_by_default = c.now_on_update = c.auto_increment = false;
    c.comment.clear();
    c.old_rows.reset();
  }
  hidden.owner = t.id;
  hidden.purpose = Purpose::unique_index;
  return hidden;
}

}  // namespace ndb::meta
