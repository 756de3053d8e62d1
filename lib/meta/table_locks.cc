#include "meta/table_locks.h"

#include <algorithm>

#include "meta/codec/codec.h"
#include "meta/names.h"

namespace ndb::meta {

const LockedTable* TableLock::altered() const {
  const auto found = std::ranges::find(tables, TableLockMode::alter, &LockedTable::mode);
  return found == tables.end() ? nullptr : &*found;
}

const LockedTable* TableLock::rewritten() const {
  const LockedTable* table = altered();
  if (table == nullptr) return nullptr;
  return std::ranges::count(tables, LockedTable{table->name, TableLockMode::write}) != 0 ? table : nullptr;
}

std::vector<LockedTable> TableLock::changed() const {
  std::vector<LockedTable> found = tables;
  std::erase_if(found,
                [](const LockedTable& t) { return t.mode != TableLockMode::alter && t.mode != TableLockMode::drop; });
  return found;
}

bool has_global_lock(const TableLocks& locks) {
  return std::ranges::any_of(locks, [](const auto& entry) { return entry.second.is_global(); });
}

void encode(Writer& w, const std::vector<LockedTable>& tables) {
  codec::count(w, tables.size());
  for (const LockedTable& t : tables) {
    w.bytes32(t.name);
    w.put(t.mode);
  }
}

void decode(Reader& r, std::vector<LockedTable>* tables) {
  static_assert(kLockNameBytesMax <= kFullNameBytesMax);
  tables->resize(codec::count(r, kLockedTablesMax, 5));
  for (LockedTable& t : *tables) {
    t.name = codec::text(r, kFullNameBytesMax + kCopySuffix.size());
    t.mode = codec::number(r, TableLockMode::drop, TableLockMode::read);
  }
}

void encode(Writer& w, const TableLocks& locks) {
  codec::count(w, locks.size());
  for (const auto& [id, lock] : locks) {
    w.u64(id);
    w.u64(lock.owner);
    w.u64(lock.since);
    encode(w, lock.tables);
    codec::flags(w, lock.ended, lock.result != nullptr);
    if (lock.result) encode(w, *lock.result);
  }
}

void decode(Reader& r, TableLocks* locks) {
  locks->clear();
  for (std::uint32_t n = codec::count(r, kTableLocksMax + kNamedLocksMax, 21); n > 0 && !r.bad(); n--) {
    const TableLockId id = r.u64();
    if (id == 0 || (!locks->empty() && id <= locks->rbegin()->first)) return r.fail();
    TableLock& lock = (*locks)[id];
    lock.owner = r.u64();
    lock.since = r.u64();
    decode(r, &lock.tables);
    bool has_result = false;
    codec::flags(r, &lock.ended, &has_result);
    if (!has_result) continue;
    Table result;
    if (lock.altered() == nullptr || !decode(r, &result)) return r.fail();
    lock.result = Definition(std::move(result));
  }
}

}  // namespace ndb::meta
