#include "follow/status.h"

#include <algorithm>

#include "base/hash.h"
#include "base/text.h"

namespace ndb::follow {

using store::Value;

namespace {
constexpr const char* kChosen = "/only";
constexpr const char* kRestored = "/restored";
}  // namespace

meta::Table Status::definition() {
  meta::Table t;
  t.name = meta::kApplyStatus;
  for (const char* name : {"source", "table_name"})
    t.columns.push_back(
        {.name = name, .type = meta::Type::varchar, .length = limits::kNameBytesMax, .nullable = false});
  for (const char* name : {"number", "time_ms", "durable", "local_epoch"})
    t.columns.push_back({.name = name, .type = meta::Type::ubigint, .nullable = false});
  t.primary_key = {0, 1};
  return t;
}

Failure Status::check(const meta::Table& t) {
  if (t.columns == definition().columns && t.primary_key == definition().primary_key && t.added == 0) return {};
  return {Error::bad_definition, fmt::format("table '{}' was not made by ndb-apply; rename it", meta::kApplyStatus)};
}

const store::RowShape& Status::shape() {
  static const store::RowShape shape = *store::RowShape::make(definition());
  return shape;
}

StatusRow Status::row_of(Bytes image) {
  const auto get = [&](std::uint16_t column) { return shape().get(image, column); };
  return {std::string(get(0).bytes), std::string(get(1).bytes), get(2).u, get(3).u, get(4).u, get(5).u};
}

std::string Status::key_of(const std::string& source, const std::string& table) {
  Writer key;
  NDB_CHECK(shape().encode_key({{Value::of_bytes(source), Value::of_bytes(table)}}, key) == Error::ok);
  return std::string(key.view());
}

std::string Status::stored_name(const std::string& table) {
  return table.size() <= limits::kNameBytesMax ? table : fmt::format("{:.24}..{}", table, hex(block_hash(table)));
}

void Status::load(Bytes image) {
  const StatusRow row = row_of(image);
  rows_[{row.source, row.table}] = row;
}

const StatusRow* Status::find(const std::string& source, const std::string& table) const {
  const auto found = rows_.find({source, table});
  return found == rows_.end() ? nullptr : &found->second;
}

std::uint64_t Status::number(const std::string& source, const std::string& table) const {
  const StatusRow* row = find(source, table);
  return row == nullptr ? 0 : row->number;
}

std::vector<StatusRow> Status::of(const std::string& source) const {
  std::vector<StatusRow> rows;
  for (auto i = rows_.upper_bound({source, ""}); i != rows_.end() && i->first.first == source; ++i)
    rows.push_back(i->second);
  return rows;
}

std::vector<StatusRow> Status::positions() const {
  std::vector<StatusRow> rows;
  for (const auto& [key, row] : rows_) {
    if (row.table.empty()) rows.push_back(row);
  }
  return rows;
}

std::map<TableId, Epoch> Status::restores(std::uint64_t own) const {
  std::map<TableId, Epoch> found;
  for (const StatusRow& row : of(hex(own) + kRestored)) {
    if (std::int64_t id = 0; parse_number(row.table, &id)) found[static_cast<TableId>(id)] = row.number;
  }
  return found;
}

std::set<std::string> Status::chosen(const std::string& source) const {
  std::set<std::string> names;
  for (const StatusRow& row : of(source + kChosen)) names.insert(row.table);
  return names;
}

void Status::put(StatusRow row) {
  const Key key{row.source, row.table};
  unsaved_.insert(key);
  rows_[key] = std::move(row);
}

void Status::erase(const std::string& source, const std::string& table) {
  if (rows_.erase({source, table}) != 0) unsaved_.insert({source, table});
}

void Status::erase_all(const std::string& source) {
  for (const StatusRow& row : of(source)) erase(source, row.table);
}

void Status::note(const std::string& source, const std::string& table, std::uint64_t n) {
  if (n == 0) return erase(source, table);
  if (n != number(source, table)) put({source, table, n});
}

void Status::note_restore(std::uint64_t own, TableId table, Epoch epoch) {
  put({hex(own) + kRestored, std::to_string(table), epoch});
}

void Status::choose(const std::string& source, const std::set<std::string>& tables) {
  const std::set<std::string> before = chosen(source);
  for (const std::string& name : before) {
    if (!tables.contains(name)) erase(source + kChosen, name);
  }
  for (const std::string& name : tables) {
    if (!before.contains(name)) put({source + kChosen, name});
  }
}

Failure Status::follow_chosen(const std::string& source, const std::vector<std::string>& names,
                              const std::vector<std::string>& tables) {
  const std::set<std::string> before = chosen(source);
  std::set<std::string> now, then;
  for (const std::string& name : names) now.insert(stored_name(lowered(name)));
  for (const std::string& name : tables) then.insert(stored_name(lowered(name)));
  const bool covered = std::ranges::includes(before, now) || (!then.empty() && std::ranges::includes(before, then));
  if (number(source, "") != 0 && !before.empty() && (now.empty() || !covered)) {
    return {Error::feed_gap,
            fmt::format("this cluster has followed only table {}; to add others, begin again with a backup",
                        fmt::join(before, ", "))};
  }
  if (!now.empty()) now.merge(then);
  choose(source, now);
  return {};
}

void Status::follow_rename(const std::string& source, const std::string& from, const std::string& to) {
  if (from != to && find(source + kChosen, stored_name(lowered(from))) != nullptr)
    put({source + kChosen, stored_name(lowered(to))});
}

std::vector<Status::Write> Status::writes() const {
  std::vector<Write> all;
  all.reserve(unsaved_.size());
  for (const auto& [source, table] : unsaved_) {
    Writer image;
    if (const StatusRow* row = find(source, table)) {
      const Value values[] = {Value::of_bytes(source),      Value::of_bytes(table),
                              Value::of_uint(row->number),  Value::of_uint(row->time_ms),
                              Value::of_uint(row->durable), Value::of_uint(row->local_epoch)};
      NDB_CHECK(shape().encode(values, image) == Error::ok);
    }
    all.push_back({key_of(source, table), std::string(image.view())});
  }
  return all;
}

}  // namespace ndb::follow
