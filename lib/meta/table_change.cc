#include "meta/table_change.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/text.h"
#include "meta/codec/codec.h"
#include "meta/directory_table.h"
#include "meta/keys.h"
#include "meta/names.h"
#include "meta/tablespaces.h"
#include "meta/word_table.h"

namespace ndb::meta {
namespace {

using NewNames = std::map<std::string, std::string>;  // by the old name in lower case

NewNames new_names_of(const Table& old, const TableChange& change) {
  NewNames names;
  for (std::size_t i = 0; i < change.origins.size(); i++) {
    if (change.origins[i] != kNewColumn)
      names[lowered(old.columns[change.origins[i]].name)] = change.table.columns[i].name;
  }
  std::set<std::string> used;
  for (const Table* version = &old; version != nullptr; version = version->former.get()) {
    for (const Column& c : version->columns) used.insert(lowered(c.name));
  }
  std::size_t number = 0;
  for (const std::string& name : std::set(used)) {
    if (names.contains(name) || change.table.column(name) < 0) continue;
    do {
      names[name] = fmt::format("{}{}", kDropped, number++);
    } while (!used.insert(names[name]).second);
  }
  return names;
}

Table with_new_names(Table t, const NewNames& names) {
  for (Column& c : t.columns) {
    if (const auto renamed = names.find(lowered(c.name)); renamed != names.end()) c.name = renamed->second;
  }
  if (t.former) t.former = Definition(with_new_names(*t.former, names));
  return t;
}

// `t` has the old names.
bool can_wait_for_commit(const Table& old, const Table& t, const ForeignKey& key, const TableChange& change) {
  const auto same = [&](const ForeignKey& k) {
    return same_name(k.parent, key.parent) && old.names(k.columns) == t.names(key.columns);
  };
  const auto is_null = [&](std::uint16_t column) {
    return change.origins[column] == kNewColumn && !change.table.columns[column].old_rows;
  };
  return std::ranges::none_of(old.foreign, same) && (key.unchecked || std::ranges::any_of(key.columns, is_null));
}

}  // namespace

Failure check_change(const Table& old, const TableChange& change) {
  const Table& t = change.table;
  if (change.origins.size() != t.columns.size() || change.old_rows_texts.size() != t.columns.size())
    return {Error::bad_definition, "each column needs an origin"};
  std::set<std::uint16_t> taken;
  Table bare = t;
  for (std::size_t i = 0; i < t.columns.size(); i++) {
    const std::uint16_t origin = change.origins[i];
    bare.columns[i].old_rows.reset();
    if (origin != kNewColumn && (origin >= old.columns.size() || !taken.insert(origin).second))
      return {Error::bad_definition, fmt::format("column \"{}\" has no old column of its own", t.columns[i].name)};
  }
  if (Failure f = check_definition(bare)) return f;
  for (const Check& check : t.checks) {
    for (const std::uint16_t column : check.columns) {
      const std::string& name = t.columns[column].name;
      const int origin = change.origins[column] == kNewColumn ? -1 : change.origins[column];
      if (old.column(name) != origin)
        return {Error::bad_definition, fmt::format("check \"{}\" uses column \"{}\"; drop it first", check.name, name)};
    }
  }
  return {};
}

Table under_old_names(const Table& old, const TableChange& change) {
  Table t = change.table;
  take_name(&t, old);
  t.added = 0;
  for (std::size_t i = 0; i < t.columns.size(); i++) {
    Column& c = t.columns[i];
    c.old_rows.reset();
    if (change.origins[i] != kNewColumn) {
      c.name = old.columns[change.origins[i]].name;
    } else if (!c.hidden) {
      c.default_value = change.old_rows_texts[i];
      c.now_by_default = false;
      if (old.column(c.name) >= 0) c.name = fmt::format("ndb$new{}", i);
    }
  }
  for (ForeignKey& key : t.foreign) {
    for (std::string& parent : key.parent_columns) {
      const int column = same_name(key.parent, old.name) ? change.table.column(parent) : -1;
      if (column >= 0) parent = t.columns[static_cast<std::size_t>(column)].name;
    }
  }
  std::erase_if(t.foreign, [&](const ForeignKey& key) { return can_wait_for_commit(old, t, key, change); });
  return t;
}

bool only_appends(const Table& old, const Table& t) {
  if (t.columns.size() <= old.columns.size()) return false;
  Table kept = t;
  kept.columns.resize(old.columns.size());
  const auto has_index = [&](const UniqueIndex& u) {
    return std::ranges::any_of(old.unique, [&](const UniqueIndex& x) {
      return x.name == u.name && x.columns == u.columns && x.prefixes == u.prefixes;
    });
  };
  const auto lacks_directory = [&](const OrderedIndex& i) { return i.global && kept_directory(old, i) == 0; };
  const auto has_key = [&](const ForeignKey& key) {
    return std::ranges::any_of(old.foreign, [&](const ForeignKey& k) {
      return k.parent == key.parent && k.parent_columns == key.parent_columns && k.columns == key.columns;
    });
  };
  const auto has_check = [&](const Check& check) { return std::ranges::count(old.checks, check) != 0; };
  const auto can_be_added = [&](const Column& c) {
    const auto number = static_cast<std::size_t>(&c - t.columns.data());
    return (c.nullable || c.default_value) && !c.auto_increment && !c.hidden && head_length(t, number) == 0;
  };
  return !needs_rebuild(old, kept) && std::ranges::all_of(t.unique, has_index) &&
         std::ranges::none_of(t.ordered, lacks_directory) && !check_fulltext_can_stay(old, t, false) &&
         std::ranges::all_of(t.foreign, has_key) && std::ranges::all_of(t.checks, has_check) &&
         (old.fully_replicated || !t.fully_replicated) && !indexes_disk_column(old, t) &&
         std::ranges::all_of(std::span(t.columns).subspan(old.columns.size()), can_be_added);
}

Table bridge(const Table& old, const TableChange& change) {
  Table t = with_new_names(old, new_names_of(old, change));
  for (std::size_t i = 0; i < change.origins.size(); i++) {
    const Column& c = change.table.columns[i];
    if (change.origins[i] != kNewColumn || c.hidden) continue;
    t.columns.emplace_back(c).nullable = c.nullable || !c.old_rows;
    t.added++;
  }
  return t;
}

void encode(Writer& w, const TableChange& change) {
  Table bare = change.table;
  bare.added = 0;
  for (Column& c : bare.columns) c.old_rows.reset();
  encode(w, bare);
  for (std::size_t i = 0; i < bare.columns.size(); i++) {
    w.u16(change.origins.at(i));
    for (const auto& value : {change.table.columns[i].old_rows, change.old_rows_texts.at(i)}) {
      codec::flag(w, value.has_value());
      if (value) w.bytes32(*value);
    }
  }
}

void decode(Reader& r, TableChange* change) {
  *change = {};
  if (!decode(r, &change->table) || change->table.added != 0) return r.fail();
  for (Column& c : change->table.columns) {
    change->origins.push_back(r.u16());
    for (auto* value : {&c.old_rows, &change->old_rows_texts.emplace_back()}) {
      if (codec::flag(r)) *value = codec::text(r);
    }
  }
}

}  // namespace ndb::meta
