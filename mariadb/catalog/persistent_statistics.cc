#include "persistent_statistics.h"

#include "discovery.h"
#include "os/files.h"
#include "statement.h"
#include "system_table.h"

namespace ndb::mariadb {
namespace {

constexpr std::string_view kOwnersFile = "ndb_statistics";
constexpr std::array kStatisticsTables{"table_stats", "column_stats", "index_stats"};
constexpr Time kStatisticsRetry = kSecond;

using StatisticsName = std::pair<std::string, std::string>;

StatisticsName statistics_name(const meta::Table& t) {
  TableName name = TableName::of(t);
  return {std::move(name.database), std::move(name.table)};
}

StatisticsName statistics_name(const SystemRow& row) { return {row.at("db_name"), row.at("table_name")}; }

Result<std::set<StatisticsName>> names_with_statistics(THD* thd) {
  std::set<StatisticsName> names;
  const auto note = [&names](const SystemRow& row) {
    names.insert(statistics_name(row));
    return false;
  };
  if (Failure f = SystemTable(thd, kStatisticsTables.front()).read(note).failure()) return f;
  return names;
}

// The rows that a new name has had go, too.
Failure move_statistics(SystemTable table, const std::map<StatisticsName, const meta::Table*>& moves,
                        const std::set<StatisticsName>& touched) {
  auto rows = table.read([&](const SystemRow& row) {
    const auto move = moves.find(statistics_name(row));
    return move != moves.end() && move->second != nullptr;
  });
  if (!rows) return rows.failure();
  for (SystemRow& row : *rows) {
    const StatisticsName name = statistics_name(*moves.at(statistics_name(row)));
    std::tie(row["db_name"], row["table_name"]) = name;
  }
  return table.replace([&](const SystemRow& row) { return touched.contains(statistics_name(row)); }, *rows);
}

bool has_changed_table(const meta::Catalog& before, const meta::Catalog& now) {
  bool has_changed = false;
  before.tables.map().differences(now.tables.map(), [&](TableId, const auto* old, const auto*) {
    if (old != nullptr) has_changed = true;
  });
  return has_changed;
}

}  // namespace

PersistentStatistics& persistent_statistics() {
  static PersistentStatistics instance;
  return instance;
}

// The file has the id of the cluster, and then a database, a name and an id for each owner.
void PersistentStatistics::load(const meta::Catalog& catalog) {
  if (std::exchange(cluster_, catalog.cluster_id) == catalog.cluster_id) return;
  const std::string file = text_of_file(in_data_directory(kOwnersFile));
  Reader r(file);
  const bool is_same_cluster = r.u64() == cluster_;
  owners_.clear();
  followed_.reset();
  while (r.left() > 0 && !r.bad()) {
    Name name{r.bytes32(), r.bytes32()};
    const TableId owner = r.u32();
    if (!r.bad()) owners_[std::move(name)] = is_same_cluster ? owner : 0;
  }
}

void PersistentStatistics::save(Owners owners) {
  if (owners == owners_) return;
  owners_ = std::move(owners);
  Writer w;
  w.u64(cluster_);
  for (const auto& [name, owner] : owners_) {
    w.bytes32(name.first);
    w.bytes32(name.second);
    w.u32(owner);
  }
  // If that fails, this process still knows the owners, and only estimates depend on them.
  (void)os::write_file_atomically(in_data_directory(kOwnersFile), w.view(), 0660);
}

void PersistentStatistics::note_owner(const meta::Table& t) {
  const auto catalog = dictionary().catalog();
  if (!catalog) return;
  const std::lock_guard lock(mutex_);
  load(**catalog);
  Owners owners = owners_;
  owners[statistics_name(t)] = t.id;
  save(std::move(owners));
}

void PersistentStatistics::leave_to_statement(THD* thd, const std::vector<TableName>& names) {
  const std::lock_guard lock(mutex_);
  for (const TableName& table : names) {
    const Name name{table.database, table.table};
    in_statements_.insert(name);
    Statement::of(thd).finally([this, name] { end_statement(name); });
  }
}

// The owner's rows may have any name of the statement now, so all of these get an owner.
void PersistentStatistics::end_statement(const Name& name) {
  const auto catalog = dictionary().catalog();
  const std::lock_guard lock(mutex_);
  in_statements_.erase(in_statements_.find(name));
  is_due_ = true;
  if (!catalog) return;
  load(**catalog);
  if (owners_.empty()) return;
  Owners owners = owners_;
  owners.erase(name);
  if (const meta::Table* t = find_table(**catalog, {name.first, name.second})) owners[name] = t->id;
  save(std::move(owners));
}

void PersistentStatistics::follow_catalog(THD* thd) {
  if (os::monotonic_now() < retry_at_) return;
  if (!follow(thd)) return;
  thd->clear_error();
  is_due_ = true;
  retry_at_ = os::monotonic_now() + kStatisticsRetry;
}

Failure PersistentStatistics::follow(THD* thd) {
  std::set<Name> touched;
  SCOPE_EXIT([&] {  // MariaDB keeps statistics with the definition
    for (const auto& [database, table] : touched) forget_share(thd, {database, table});
  });
  const std::lock_guard lock(mutex_);  // so no owner is newer than the catalog
  const auto catalog = dictionary().catalog();
  if (!catalog) return {};
  load(**catalog);
  const bool has_changed = followed_ == nullptr || has_changed_table(*followed_, **catalog);
  if (is_due_.exchange(false) || has_changed) {
    if (Failure f = move_rows(thd, **catalog, &touched)) return f;
  }
  followed_ = *catalog;
  return {};
}

Failure PersistentStatistics::move_rows(THD* thd, const meta::Catalog& catalog, std::set<Name>* touched) {
  SCOPE_VALUE(thd->variables.lock_wait_timeout, 1UL);
  const auto stored = names_with_statistics(thd);
  if (!stored) return stored.failure();
  const Result<Moves> moves = plan(*stored, catalog);
  if (!moves) return moves.failure();
  if (moves->empty()) return {};
  Owners in_doubt = owners_, after = owners_;
  for (const auto& [name, owner] : *moves) {
    touched->insert(name);
    if (owner != nullptr) touched->insert(statistics_name(*owner));
  }
  for (const Name& name : *touched) {
    in_doubt[name] = 0;
    after.erase(name);
  }
  for (const auto& [name, owner] : *moves) {
    if (owner != nullptr) after[statistics_name(*owner)] = owner->id;
  }
  save(std::move(in_doubt));  // the three tables do not change together
  for (const char* table : kStatisticsTables) {
    if (Failure f = move_statistics(SystemTable(thd, table), *moves, *touched)) return f;
  }
  save(std::move(after));
  return {};
}

// Rows without an owner, as from a dump, belong to the table that had their name before this change of the catalog.
Result<PersistentStatistics::Moves> PersistentStatistics::plan(const std::set<Name>& stored,
                                                               const meta::Catalog& catalog) {
  Owners owners = owners_;
  for (const Name& name : stored) {
    const meta::Table* t = find_table(followed_ != nullptr ? *followed_ : catalog, {name.first, name.second});
    if (t != nullptr && !in_statements_.contains(name)) owners.try_emplace(name, t->id);
  }
  Moves moves;
  for (auto& [name, id] : owners) {
    if (in_statements_.contains(name)) continue;
    const Result<const meta::Table*> owner = successor_of(id, catalog);
    if (!owner) return owner.failure();
    if (*owner != nullptr) id = (*owner)->id;
    if (*owner == nullptr || statistics_name(**owner) != name) moves[name] = *owner;
  }
  save(std::move(owners));
  return moves;
}

// Null: the table is dropped, or the journal does not tell.
Result<const meta::Table*> PersistentStatistics::successor_of(TableId table, const meta::Catalog& catalog) {
  const auto in_catalog = [&catalog](TableId id) {
    const meta::Table* t = catalog.table(id);
    return t != nullptr && t->owner == 0 ? t : nullptr;
  };
  if (table == 0 || in_catalog(table) != nullptr) return in_catalog(table);
  const auto lineage = lineage_.at(catalog);
  if (!lineage) return lineage.failure();
  return in_catalog((*lineage)->latest(table));
}

}  // namespace ndb::mariadb
