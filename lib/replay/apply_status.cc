#include "replay/apply_status.h"

#include <algorithm>
#include <set>

#include "base/hash.h"
#include "base/text.h"
#include "base/utf8.h"
#include "admin/schema.h"
#include "client/feed_reader.h"

namespace ndb::replay {

using store::Value;

namespace {
constexpr const char* kChosen = "/only";  // behind the source, in the rows that name its chosen tables
constexpr const char* kRestored = "/restored";
constexpr const char* kSplit = "/split";
constexpr const char* kRebuild = "/rebuild";
constexpr std::string_view kLongName = "$long name ";

// A name that its column cannot hold stands there as a number. Its pieces are in the rows that have this text as their
// source, each behind a letter for its place.
std::string stored_name(const std::string& name) {
  return name.size() <= limits::kNameBytesMax ? name : std::string(kLongName) + hex(block_hash(name));
}

std::vector<std::string> pieces_of(std::string_view name) {
  std::vector<std::string> pieces;
  while (!name.empty()) {
    std::string& piece = pieces.emplace_back(1, static_cast<char>('a' + pieces.size()));
    while (!name.empty() && piece.size() + 4 <= limits::kNameBytesMax) {
      const std::size_t bytes = std::max<std::size_t>(1, code_point_bytes(name));
      piece += name.substr(0, bytes);
      name.remove_prefix(bytes);
    }
  }
  return pieces;
}

std::vector<StatusRow> with_long_names(std::vector<StatusRow> rows) {
  std::map<std::string, std::set<std::string>> pieces;
  std::erase_if(rows, [&](const StatusRow& r) {
    return r.source.starts_with(kLongName) && !r.table.empty() && pieces[r.source].insert(r.table).second;
  });
  for (StatusRow& row : rows) {
    const auto name = pieces.find(row.table);
    if (name == pieces.end()) continue;
    row.table.clear();
    for (const std::string& piece : name->second) row.table += piece.substr(1);
  }
  return rows;
}

meta::Table status_definition() {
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
}  // namespace

Failure StatusTable::create(admin::Client& tool) {
  if (cluster_.catalog()->table(meta::kApplyStatus) != nullptr) return {};
  const auto version = admin::create_table(tool, status_definition(), true);
  return version ? cluster_.wait_for(*version) : version.failure();
}

Result<std::vector<StatusRow>> StatusTable::read() {
  std::vector<StatusRow> rows;
  auto table = cluster_.known_table(meta::kApplyStatus);
  if (table.error() == Error::no_such_table) return rows;
  if (!table) return table.failure();
  if (table->definition().columns != status_definition().columns) {
    return {Error::bad_definition, fmt::format("table '{}' was not made by ndb-apply; rename it", meta::kApplyStatus)};
  }
  table_ = *table;
  auto scan = cluster_.scan(table_);
  if (!scan) return scan.failure();
  for (Bytes image;;) {
    const auto more = scan->next(&image);
    if (!more) return more.failure();
    if (!*more) return with_long_names(std::move(rows));
    rows.push_back(row_of(table_.shape(), image));
  }
}

StatusRow StatusTable::row_of(const store::RowShape& shape, Bytes image) {
  const auto get = [&](std::uint16_t column) { return shape.get(image, column); };
  return {std::string(get(0).bytes), std::string(get(1).bytes), get(2).u, get(3).u, get(4).u, get(5).u};
}

Result<Epoch> StatusTable::lock_position(client::Transaction& x, const std::string& source) const {
  std::string image;
  const auto found = x.read(table_, {{Value::of_bytes(source), Value::of_bytes("")}}, &image, client::Lock::exclusive);
  if (!found) return found.failure();
  return *found ? table_.shape().get(image, 2).u : 0;
}

Failure StatusTable::choose(const std::string& source, const std::vector<std::string>& tables, bool continues) {
  const std::string only = source + kChosen;
  const auto rows = read();
  if (!rows) return rows.failure();
  std::set<std::string> before, now;
  for (const StatusRow& row : *rows) {
    if (row.source == only) before.insert(row.table);
  }
  for (const std::string& name : tables) now.insert(lowered(name));
  if (continues && !before.empty() && (now.empty() || !std::ranges::includes(before, now))) {
    return {Error::feed_gap,
            fmt::format("this cluster has followed only table {}; to add others, begin again with a backup",
                        fmt::join(before, ", "))};
  }
  return before == now ? Failure{} : cluster_.run([&](client::Transaction& x) {
    Failure f;
    for (const std::string& name : before)
      f = f ? f : x.remove(table_, {{Value::of_bytes(only), Value::of_bytes(stored_name(name))}});
    for (const std::string& name : now) f = f ? f : write(x, {only, name});
    return f ? f : x.commit(true);
  });
}

Failure StatusTable::note_restore(const std::string& source, const std::vector<std::string>& tables) {
  auto rows = read();
  if (Failure f = rows ? cluster_.wait_for_disks() : rows.failure()) return f;
  client::Feed now = cluster_.feed({});
  if (const Failure& f = now.reader().failure()) return f.error == Error::no_feed ? Failure{} : f;
  const Epoch epoch = now.reader().position();
  std::erase_if(*rows, [&](const StatusRow& r) { return !r.table.empty() || (!source.empty() && r.source != source); });
  for (StatusRow& position : *rows) position.local_epoch = epoch;
  const auto catalog = cluster_.catalog();
  for (const std::string& name : tables) {
    const meta::Table* t = catalog->table(name);
    if (t == nullptr) continue;
    for (const TableId id : {t->id, t->side}) {
      if (id != 0) rows->push_back({hex(catalog->cluster_id) + kRestored, std::to_string(id), epoch});
    }
  }
  return cluster_.run([&](client::Transaction& x) {
    for (const StatusRow& row : *rows) {
      if (Failure f = write(x, row)) return f;
    }
    return x.commit(true);
  });
}

Result<std::map<std::string, Epoch>> StatusTable::sources() {
  const auto rows = read();
  if (!rows && rows.error() != Error::bad_definition) return rows.failure();
  std::map<std::string, Epoch> found;
  for (const StatusRow& row : rows ? *rows : std::vector<StatusRow>()) {
    if (row.table.empty() && row.number != 0) found[row.source] = row.number;
  }
  return found;
}

Result<std::map<TableId, Epoch>> StatusTable::restores() {
  const auto rows = read();
  if (!rows && rows.error() != Error::bad_definition) return rows.failure();
  std::map<TableId, Epoch> found;
  const std::string own = hex(cluster_.catalog()->cluster_id) + kRestored;
  for (const StatusRow& row : rows ? *rows : std::vector<StatusRow>()) {
    if (std::int64_t id = 0; row.source == own && parse_number(row.table, &id))
      found[static_cast<TableId>(id)] = row.number;
  }
  return found;
}

Failure StatusTable::follow_rename(const std::string& source, const std::string& from, const std::string& to) {
  const std::string only = source + kChosen, name = stored_name(lowered(from));
  return cluster_.run([&](client::Transaction& x) {
    std::string image;
    const auto chosen =
        x.read(table_, {{Value::of_bytes(only), Value::of_bytes(name)}}, &image, client::Lock::exclusive);
    return chosen && *chosen ? write(x, {only, lowered(to)}) : chosen.failure();
  });
}

Failure StatusTable::write_goal(client::Transaction& x, const StatusRow& position) const {
  return write(x, {position.source + kSplit, "epoch", position.number});
}

Epoch StatusTable::goal(const std::vector<StatusRow>& rows, const std::string& source) {
  const auto row = std::ranges::find(rows, source + kSplit, &StatusRow::source);
  return row == rows.end() ? 0 : row->number;
}

Result<TableId> StatusTable::begin_rebuild(const std::string& source, const std::string& table, std::uint64_t id) {
  const auto rows = read();
  const auto here = rows ? cluster_.table(table) : rows.failure();
  if (!here) return here.failure();
  const auto row = std::ranges::find(*rows, source + kRebuild, &StatusRow::source);
  if (row != rows->end() && row->durable == id) return static_cast<TableId>(row->number);
  const Failure f = cluster_.run([&](client::Transaction& x) {
    const Failure written = write(x, {.source = source + kRebuild, .table = "id", .number = here->id(), .durable = id});
    return written ? written : x.commit(true);
  });
  if (f) return f;
  return here->id();
}

Failure StatusTable::write(client::Transaction& x, const StatusRow& row) const {
  const std::string name = stored_name(row.table);
  for (const std::string& piece : name == row.table ? std::vector<std::string>() : pieces_of(row.table)) {
    if (Failure f = write(x, {name, piece})) return f;
  }
  return x.write(table_, {{Value::of_bytes(row.source), Value::of_bytes(name), Value::of_uint(row.number),
                           Value::of_uint(row.time_ms), Value::of_uint(row.durable), Value::of_uint(row.local_epoch)}});
}

}  // namespace ndb::replay
