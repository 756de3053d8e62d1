// Creating and dropping tables.
#include <algorithm>
#include <charconv>

#include "base/text.h"
#include "meta/apply_rules.h"

namespace ndb::meta::rules {

Failure schema_lock(const Catalog& c, const Table* table) {
  const Job* j = table == nullptr ? c.running_job() : c.job_of(table->id);
  if (j == nullptr) return {};
  const bool can_end = !past_commit_point(j->phase) || !j->queue.empty();
  return {Error::schema_busy,
          fmt::format("{} being reorganised (job {}, {}{}); wait for it{}",
                      table != nullptr || j->total == 1
                          ? fmt::format("table \"{}\" is", table != nullptr ? table->name : j->table_name)
                          : fmt::format("{} tables are", j->total),
                      j->id, j->undoing ? "rolling back, " : "", name_of(j->phase), can_end ? ", or cancel it" : "")};
}

namespace {

// The smallest MaxNoOfTables of all data nodes.
std::uint64_t tables_max(const Catalog& c) {
  std::uint64_t most = limits::kTablesMax;
  const StoredConfig* image = c.config();
  for (std::size_t i = 0; image != nullptr && i < image->nodes.size(); i++) {
    const ConfigNode& n = image->nodes[i];
    auto v = n.values.find("MaxNoOfTables");
    if (n.type != NodeType::data || v == n.values.end()) continue;
    std::uint64_t tables = 0;
    auto [end, error] = std::from_chars(v->second.data(), v->second.data() + v->second.size(), tables);
    if (error == std::errc{}) most = std::min(most, tables);
  }
  return most;
}

}  // namespace

CommandResult run(Change& change, const CreateTable& x) {
  Catalog& c = change.c;
  if (auto f = check_definition(x.table)) return refuse(std::move(f));
  if (const Table* t = c.table(x.table.name)) {
    if (x.if_not_exists) return nothing_to_do(fmt::format("table \"{}\" exists already", t->name), {t->id});
    return refuse(Error::table_exists, fmt::format("table \"{}\" exists already", t->name));
  }
  std::vector<Table> hidden;
  for (const UniqueIndex& i : x.table.unique) {
    const Table& h = hidden.emplace_back(hidden_table(x.table, i));
    if (c.table(h.name) != nullptr) {
      return refuse(Error::table_exists,
                    fmt::format("table \"{}\", which is to hold a unique index, exists already", h.name));
    }
  }
  if (const std::uint64_t most = tables_max(c); c.tables.size() + hidden.size() >= most) {
    return refuse(Error::too_many_tables, fmt::format("the cluster takes at most {} tables (MaxNoOfTables)", most));
  }
  auto distribution = new_distribution(c);
  if (!distribution) return refuse(distribution.failure());
  Table t = x.table;
  t.id = c.next_table++;
  t.created = change.index;
  t.distribution = *distribution;
  t.index_of = 0;
  t.added = 0;
  for (Column& column : t.columns) column.old_rows.reset();
  for (std::size_t i = 0; i < t.ordered.size(); i++) {  // there are no rows yet: all replicas have these indexes
    t.ordered[i].id = OrderedIndex::make_id(change.index, i);
    t.ordered[i].ready = true;
  }
  for (std::size_t i = 0; i < hidden.size(); i++) {
    Table& h = hidden[i];
    t.unique[i].table = h.id = c.next_table++;
    h.index_of = t.id;
    h.created = change.index;
    h.distribution = *distribution;
  }
  const TableId id = t.id;
  change.table(std::move(t));
  for (Table& h : hidden) change.table(std::move(h));
  return done({id});
}

CommandResult run(Change& change, const DropTable& x) {
  Catalog& c = change.c;
  const Table* t = c.table(x.name);
  if (t == nullptr) {
    auto text = fmt::format("no such table: \"{}\"", x.name);
    return x.if_exists ? nothing_to_do(std::move(text)) : refuse(Error::no_such_table, std::move(text));
  }
  if (t->index_of != 0) {
    return refuse(Error::bad_definition,
                  fmt::format("table \"{}\" holds a unique index of table \"{}\" and is dropped with it", t->name,
                              c.table(t->index_of)->name));
  }
  const TableId id = t->id;
  const std::vector<UniqueIndex> unique = t->unique;
  if (auto f = schema_lock(c, t)) return refuse(std::move(f));
  for (const UniqueIndex& i : unique) {
    if (auto f = schema_lock(c, c.table(i.table))) return refuse(std::move(f));
  }
  for (const UniqueIndex& i : unique) c.tables.erase(i.table);
  c.tables.erase(id);
  change.view();
  change.changed();
  return done({id});
}

}  // namespace ndb::meta::rules
