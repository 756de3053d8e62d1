#include "txn/reads/complete_tables.h"

#include <algorithm>
#include <utility>

#include "meta/names.h"

namespace ndb::txn {
namespace {

// MariaDB's name for the copy of a table that comes from another engine. It lets no user choose such a name.
constexpr std::string_view kArrivalPrefix = "#mysql50##sql-alter-";

bool has_interim_name(const meta::Table& t) { return is_copy(t) || own_name(t).starts_with(kArrivalPrefix); }

}  // namespace

void CompleteTables::catalog_changed() {
  const meta::Catalog& c = *context_.catalog;
  const std::set<TableId> before = std::exchange(in_rewrite_, {});
  for (const auto& [id, lock] : c.locks) {
    const meta::Table* t = lock.ended || lock.rewritten() == nullptr ? nullptr : c.table(lock.rewritten()->name);
    if (t == nullptr) continue;
    in_rewrite_.insert(t->id);
    filled_as_.erase(t->id);
    if (t->created > lock.since) filled_as_[t->id] = t->name;
  }
  for (const TableId id : before) {
    if (in_rewrite_.contains(id)) continue;
    // The snapshots that exist are of earlier epochs, and no new one is below the top (keeper.h).
    context_.top = std::max(context_.top, context_.epoch);
    complete_since_[id] = context_.top;
    const auto is_gone = [&](const auto& table) { return c.table(table.first) == nullptr; };
    std::erase_if(complete_since_, is_gone);
    std::erase_if(filled_as_, is_gone);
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
  return !has_interim_name(*owner) && !is_rewritten_after(owner->id, epoch);
}

std::string CompleteTables::name_when_filled(TableId table) const {
  const auto found = filled_as_.find(table);
  return found == filled_as_.end() ? std::string() : found->second;
}

bool CompleteTables::is_rewritten_after(TableId table, Epoch epoch) const {
  const auto since = complete_since_.find(table);
  return in_rewrite_.contains(table) || (since != complete_since_.end() && epoch < since->second);
}

}  // namespace ndb::txn
