#include "replay/versions.h"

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

bool same_key_columns(const meta::Table& a, const meta::Table& b) {
  return std::ranges::equal(a.names(a.primary_key), b.names(b.primary_key), same_name);
}

// Tables that were made by hand may differ in their types.
bool begins_roughly_like(const meta::Table& t, const meta::Table& other) {
  const auto same = [](const meta::Column& a, const meta::Column& b) {
    return same_name(a.name, b.name) || same_type(a, b);
  };
  return t.columns.size() >= other.columns.size() && t.primary_key == other.primary_key &&
         std::equal(other.columns.begin(), other.columns.end(), t.columns.begin(), same);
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

bool begins_like(const meta::Table& t, const meta::Table& other) {
  const auto same = [](const meta::Column& a, const meta::Column& b) { return same_type(a, b); };
  return t.columns.size() >= other.columns.size() && t.primary_key == other.primary_key &&
         std::equal(other.columns.begin(), other.columns.end(), t.columns.begin(), same);
}

std::optional<meta::Table> version_at(const meta::Table& here, const meta::Table& source) {
  const meta::Table* then = &here;
  while (then->former && then->former->revision >= source.revision) then = then->former.get();
  const std::size_t n = source.columns.size();
  const bool fits =
      begins_like(*then, source) || (here.revision > source.revision && begins_roughly_like(*then, source));
  if (!fits || then->columns.size() - n > then->added) return {};
  meta::Table version = first_columns(*then, n);
  for (std::size_t i = 0; i < n; i++) version.columns[i].name = source.columns[i].name;
  return version;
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
