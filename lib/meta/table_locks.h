// Locks on tables in the whole cluster (docs/internals/TABLES.md, "Table locks"), and the copy that ALTER TABLE fills
// under one.
//
// A lock is an entry of the catalog. So its end and the exchange of a table for its copy are in one order, and an
// exchange that comes too late is refused. A lock covers names: it stays when TRUNCATE or a rebuild replaces the table.
//
// The first table in mode `alter` may have a *companion*, which changes in the same entry. In mode `alter`, the
// companion is replaced by a copy of its own, and need not exist before. In mode `drop`, it is dropped.
//
// A lock *rewrites* a table that it has in both modes, `alter` and `write`. The owner may create that table afterwards.
//
// A lock that begins with kSpareServers does not wait for the transactions of SQL servers, which its owner has stopped
// by metadata locks. If that is its only entry, it is the *global* read lock: it lets transactions work on all tables,
// but holds back their commits.
#pragma once
#include <map>

#include "meta/table.h"

namespace ndb::meta {

enum class TableLockMode : std::uint8_t {
  read = 1,  // nobody writes; shared with other such locks
  alter,     // nobody writes, and the owner may fill a copy of the table
  write,     // only the owner reads and writes
  named,     // of no table, but of any bytes, as for GET_LOCK(). It is the lock's only entry
  drop,      // nobody writes, and the exchange of the altered table drops this one
};

struct LockedTable {
  std::string name;
  TableLockMode mode = TableLockMode::read;
  friend bool operator==(const LockedTable&, const LockedTable&) = default;
};

inline constexpr std::uint8_t kLevelWithGlobalLocks = 13;
inline const LockedTable kSpareServers{};  // no table has that name, so the clients of earlier releases pass over it

struct TableLock {
  std::uint64_t owner = 0;  // a client's session. Its locks do not conflict with each other
  std::vector<LockedTable> tables{};
  Version since = 0;
  Definition result{};                       // from ExchangeTable, while the altered table is sealed
  bool ended = false;                        // it locks nothing any more, but a job keeps its copy from being dropped
  const LockedTable* altered() const;        // null: no table has that mode
  std::vector<LockedTable> changed() const;  // that table and its companion
  const LockedTable* rewritten() const;      // null: none
  bool is_named() const { return !tables.empty() && tables.front().mode == TableLockMode::named; }
  bool spares_servers() const { return !tables.empty() && tables.front() == kSpareServers; }
  bool is_global() const { return tables.size() == 1 && spares_servers(); }
  friend bool operator==(const TableLock&, const TableLock&) = default;
};

using TableLockId = std::uint64_t;  // drawn by the owner; 0 = none
using TableLocks = std::map<TableLockId, TableLock>;

bool has_global_lock(const TableLocks& locks);

inline constexpr std::size_t kTableLocksMax = 1024, kLockedTablesMax = 4096;  // the second counts those of all locks
inline constexpr std::size_t kNamedLocksMax = 2048, kLockNameBytesMax = 200;

// A malformed input leaves the reader bad().
void encode(Writer& w, const std::vector<LockedTable>& tables);
void decode(Reader& r, std::vector<LockedTable>* tables);
void encode(Writer& w, const TableLocks& locks);
void decode(Reader& r, TableLocks* locks);

}  // namespace ndb::meta
