#include "versions.h"

#include <algorithm>

#include "base/text.h"

namespace ndb::apply {

namespace {

// Its first columns, for the rows that are older than the others.
meta::Table first_columns(const meta::Table& t, std::size_t n) {
  meta::Table first;
  first.id = t.id;
  first.name = t.name;
  first.columns = t.columns;
  first.columns.resize(n);
  first.added = static_cast<std::uint16_t>(t.added - (t.columns.size() - n));
  first.primary_key = t.primary_key;
  return first;
}

bool has_columns_of(const meta::Table& t, const meta::Table& source) {
  return std::ranges::all_of(source.columns, [&](const meta::Column& c) {
    const int i = t.column(c.name);
    return i >= 0 && same_type(t.columns[static_cast<std::size_t>(i)], c);
  });
}

bool same_key_columns(const meta::Table& a, const meta::Table& b) {
  return std::ranges::equal(a.names(a.primary_key), b.names(b.primary_key), same_name);
}

std::string image_of_key(const store::RowShape& keys, Bytes key) {
  std::vector<store::Value> values;
  for (std::uint16_t i = 0; !key.empty(); i++) values.push_back(keys.next_of_key(key, i));
  Writer image;
  NDB_CHECK(keys.encode(values, image) == Error::ok);
  return std::string(image.view());
}

}  // namespace

meta::Table key_table(const meta::Table& t) {
  meta::Table keys;
  keys.name = t.name;
  for (const std::uint16_t column : t.primary_key) {
    keys.primary_key.push_back(static_cast<std::uint16_t>(keys.columns.size()));
    keys.columns.push_back(t.columns[column]);
  }
  return keys;
}

std::optional<meta::Table> earlier_version(const meta::Table& here, const meta::Table& source, bool followed) {
  if (source.revision == 0 || source.revision >= here.revision) return {};
  if (!followed && has_columns_of(here, source)) return {};  // it may have been made by hand
  const meta::Table* then = &here;
  while (then->former && then->former->revision >= source.revision) then = then->former.get();
  const std::size_t n = source.columns.size();
  if (n > then->columns.size() || then->columns.size() - n > then->added) return {};
  meta::Table version = first_columns(*then, n);
  // Some were renamed. An exchange of names takes three steps; with fewer, the tables merely have another order.
  if (!has_columns_of(version, source) || (followed && here.revision - source.revision >= 3)) {
    for (std::size_t i = 0; i < n; i++) version.columns[i].name = source.columns[i].name;
  }
  if (!has_columns_of(version, source) || !same_key_columns(version, source)) return {};
  return version;
}

bool gave_up_name(const meta::Table& source, std::size_t i) {
  return source.columns[i].name == fmt::format("$dropped {}", i);
}

bool columns_have_moved(const meta::Table& here, const meta::Table& source) {
  return std::ranges::any_of(source.columns, [&](const meta::Column& c) {
    return here.column(c.name) >= 0 && here.column(c.name) != source.column(c.name);
  });
}

bool may_have_swapped(const meta::Table& here, const meta::Table& source, std::uint32_t revision) {
  const std::size_t added = source.columns.size() - std::min(source.columns.size(), here.columns.size());
  meta::Table kept = here;  // the name of a dropped column is free for another one
  for (std::size_t i = 0; i < std::min(here.columns.size(), source.columns.size()); i++) {
    if (gave_up_name(source, i)) kept.columns[i].name = source.columns[i].name;
  }
  return revision >= here.revision + added + 2 && columns_have_moved(kept, source);
}

bool descends_from(const meta::Table& t, TableId version) {
  return t.former && (t.former->id == version || descends_from(*t.former, version));
}

Failure Upgrades::apply(const meta::Table& t, VersionedRow* row) {
  if (row->version == t.id) return {};
  if (!descends_from(t, row->version))
    return {Error::no_such_table, fmt::format("table '{}' was replaced; run the command again", t.name)};
  std::vector<const meta::Table*> versions{&t};
  while (versions.front()->id != row->version) versions.insert(versions.begin(), versions.front()->former.get());
  Failure failure;
  for (std::size_t from = 0, to = 1; to < versions.size(); to++) {
    if (!(failure = step(std::span(versions).subspan(from, to - from + 1), row))) from = to;
  }
  if (!failure) return {};
  return {Error::bad_row_image,
          fmt::format("table '{}' was altered here while the source wrote to it: {}; see CAVEATS in ndb-apply(1)",
                      t.name, failure.sentence())};
}

Failure Upgrades::step(std::span<const meta::Table* const> versions, VersionedRow* row) {
  const meta::Table& to = *versions.back();
  if (!same_key_columns(*versions.front(), to)) return {Error::bad_row_image, "it has another primary key"};
  const std::pair ids(row->version, to.id);
  if (!steps_.contains(ids)) {
    meta::Table from = first_columns(*versions.front(), versions.front()->columns.size());
    for (std::size_t i = 0; i < from.columns.size(); i++) {
      const auto lacks_it = [&](const meta::Table* version) { return version->column(from.columns[i].name) < 0; };
      if (std::ranges::any_of(versions, lacks_it)) from.columns[i].name = fmt::format("$gone {}", i);
    }
    steps_.emplace(ids, Step{{from, to}, {key_table(*versions.front()), key_table(to)}});
  }
  const bool removes = row->image.empty();
  const store::RowConverter& converter = removes ? steps_.at(ids).keys : steps_.at(ids).rows;
  Writer image;
  if (Failure f = converter.convert(removes ? image_of_key(converter.from(), row->key) : row->image, image)) return f;
  store::KeyBuffer buffer;
  *row = {to.id, std::string(converter.to().key_of(image.view(), buffer)),
          std::string(removes ? Bytes() : image.view())};
  return {};
}

}  // namespace ndb::apply
