#include "txn/reads/complete_tables.h"

#include <algorithm>
#include <utility>

#include "meta/names.h"

namespace ndb::txn {
namespace {

// MariaDB's name for the copy of a table that comes from another engine. It lets no user choose such a name.
constexpr std::string_view kArrivalPrefix = "#mysql50##sql-alter-";

bool has_interim_name(const meta::Table& t) { return is_copy(t) || own_name(t).starts_with(kArrivalPrefix); }

std::set<TableId> tables_in_rewrite(const meta::Catalog& c) {
  std::set<TableId> tables;
  for (const auto& [id, lock] : c.locks) {
    const meta::LockedTable* altered = lock.altered();
    if (lock.ended || altered == nullptr) continue;
    if (std::ranges::count(lock.tables, meta::LockedTable{altered->name, meta::TableLockMode::write}) == 0) continue;
    if (const meta::Table* t = c.table(altered->name)) tables.insert(t->id);
  }
  return tables;
}

}  // namespace

void CompleteTables::catalog_changed() {
  const meta::Catalog& c = *context_.catalog;
  for (const TableId id : std::exchange(in_rewrite_, tables_in_rewrite(c))) {
    if (in_rewrite_.contains(id)) continue;
    // The snapshots that exist are of earlier epochs, and no new one is below the top (keeper.h).
    context_.top = std::max(context_.top, context_.epoch);
    complete_since_[id] = context_.top;
    std::erase_if(complete_since_, [&](const auto& table) { return c.table(table.first) == nullptr; });
  }
}

Epoch CompleteTables::complete_since(const meta::Table& table) const {
  const auto since = complete_since_.find(table.owner != 0 ? table.owner : table.id);
  return since == complete_since_.end() ? 0 : since->second;
}

void CompleteTables::note_complete_since(const meta::Table& table, Epoch epoch) {
  if (epoch > complete_since(table)) complete_since_[table.owner != 0 ? table.owner : table.id] = epoch;
}

bool CompleteTables::includes(const meta::Table& table, const meta::Catalog& then, Epoch epoch) const {
  const meta::Table* owner = &table;
  if (table.owner != 0) {
    owner = then.table(table.owner);
    if (owner == nullptr || std::ranges::count(owner->hidden(), table.id) == 0) return false;
  }
  if (has_interim_name(*owner) || in_rewrite_.contains(owner->id)) return false;
  const auto since = complete_since_.find(owner->id);
  return since == complete_since_.end() || epoch >= since->second;
}

}  // namespace ndb::txn
