#include "txn/locks/table_gate.h"

#include "base/probe.h"
#include "meta/loads.h"
#include "meta/names.h"
#include "txn/commit/operation_input.h"
#include "txn/reads/closed_epochs.h"
#include "wire/table_lock.h"

namespace ndb::txn {
namespace {

// A load takes its lock in the middle of a transaction, and would otherwise wait for itself (meta/loads.h).
bool lets_owner_go_on(const meta::Catalog& c, Version since) {
  if (c.feature_level < meta::kLevelWithUndoneLoads) return false;
  return std::ranges::any_of(
      c.locks, [&](const auto& entry) { return entry.second.since == since && entry.second.rewritten() != nullptr; });
}

// A commit that was refused for its rules leaves its flags in an open transaction.
bool has_commit_under_way(const Coordination& c) {
  if (c.decided()) return true;
  return (c.flags & wire::kCommit) != 0 && c.state != CoordinationState::open && c.state != CoordinationState::lost;
}

bool is_past_its_operations(const Branch& b) {
  using enum BranchState;
  return b.state == staging || b.state == logging || b.state == prepared || b.state == finishing;
}

}  // namespace

// Every write changes the table itself, so its unique indexes and its side table need no gate.
bool TableGate::Lock::excludes(std::uint64_t session, TableId table, wire::Op op, const meta::Catalog& c) const {
  const auto locked = tables.find(table);
  if (locked == tables.end() || (locked->second && session == owner)) return false;
  if (op >= wire::Op::insert) return true;
  if (op == wire::Op::read && admits_reads_in == c.view) return false;
  // The management server of a job reads the rows that do not fit.
  return !c.table(table)->alteration.target && (locked->second || op == wire::Op::read_exclusive);
}

void TableGate::follow_catalog() {
  const meta::Catalog& c = *context_.catalog;
  if (std::exchange(version_, c.version) == c.version) return;
  std::erase_if(locks_, [&](const auto& l) { return !c.locks.contains(l.first) || c.locks.at(l.first).ended; });
  for (const auto& [id, stored] : c.locks) {
    if (stored.ended || stored.is_named()) continue;
    Lock& lock = locks_[id];
    const bool is_new = std::exchange(lock.since, stored.since) != stored.since;
    lock.owner = stored.owner;
    lock.spares_servers = stored.spares_servers();
    lock.is_global = stored.is_global();
    lock.tables.clear();
    for (const meta::LockedTable& locked : stored.tables) {
      const meta::Table* t = c.table(locked.name);
      if (t == nullptr) continue;
      lock.tables[t->id] |= locked.mode == meta::TableLockMode::write;
      for (const TableId copy : t->copies) lock.tables[copy] = lock.tables[t->id];
      for (const meta::OrderedIndex& index : t->ordered) {  // a value without rows is locked only there
        if (index.has_directory()) lock.tables[index.directory] = lock.tables[t->id];
      }
      // Other nodes and clients may know already that the filled copy has taken the place of a sealed table.
      if (const meta::Table* next = c.seals.contains(t->id) ? c.table(meta::copy_name(*t)) : nullptr)
        lock.tables[next->id] = lock.tables[t->id];
    }
    if (is_new) lock.is_global ? find_commits(&lock) : find_users(&lock);
  }
}

void TableGate::find_users(Lock* lock) const {
  lock->users.clear();
  const Pool<Coordination>& coordinations = coordinator_.coordinations();
  for (const std::uint32_t n : coordinations) {
    const Coordination& c = coordinations[n];
    if (lock->spares_servers && is_of_server(c.txn, c.link)) continue;
    for (const RemoteBranch& branch : std::span(c.branches).first(c.branches_used)) {
      if (lock->tables.contains(branch.ref.table)) lock->users.insert(c.txn);
    }
  }
  const Pool<Branch>& branches = participant_.branches();
  for (const std::uint32_t n : branches) {
    if (branches[n].direct && lock->tables.contains(branches[n].replica->ref.table))
      lock->users.insert(branches[n].txn);
  }
}

Error TableGate::admit(const TxnId& txn, std::uint16_t count, Bytes operations) {
  NDB_CHECK(!context_.catalog->locks.empty());
  follow_catalog();
  wire::Operation op, last{};
  Bytes key, payload;
  for (; count > 0 && next_operation(operations, &op, &key, &payload); count--, last = op) {
    if (op.table == last.table && op.kind == last.kind) continue;
    for (const auto& [id, lock] : locks_) {
      if (!lock.excludes(txn.session, op.table, op.kind, *context_.catalog)) continue;
      if (!lock.users.contains(txn) || !coordinator_.knows(txn)) return Error::lock_timeout;
      NDB_PROBE("txn.user_of_locked_table_goes_on");
    }
  }
  return Error::ok;
}

Error TableGate::admit_scan(std::uint64_t session, TableId table) {
  NDB_CHECK(!context_.catalog->locks.empty());
  follow_catalog();
  const auto excludes = [&](const auto& entry) {
    const Lock& lock = entry.second;
    const auto goes_on = [&](const TxnId& user) { return user.session == session && coordinator_.knows(user); };
    return lock.excludes(session, table, wire::Op::read, *context_.catalog) &&
           std::ranges::none_of(lock.users, goes_on);
  };
  return std::ranges::any_of(locks_, excludes) ? Error::lock_timeout : Error::ok;
}

// A transaction whose coordinator has died is no worker's user, but its changes are at the primaries.
bool TableGate::users_are_gone(const Lock& lock) const {
  if (!context_.roles_settled) return false;
  const bool owner_goes_on = lets_owner_go_on(*context_.catalog, lock.since);
  const auto is_awaited = [&](const TxnId& user) { return !owner_goes_on || user.session != lock.owner; };
  if (std::ranges::any_of(lock.users, [&](const TxnId& user) { return is_awaited(user) && coordinator_.knows(user); }))
    return false;
  const Pool<Branch>& branches = participant_.branches();
  for (const std::uint32_t n : branches) {
    const Branch& b = branches[n];
    if (b.replica == nullptr || b.moves_rows() || !lock.tables.contains(b.replica->ref.table)) continue;
    if (!is_awaited(b.txn)) continue;
    if (lock.users.contains(b.txn) || !b.changes.empty()) return false;
  }
  return std::ranges::all_of(lock.tables, [&](const auto& table) { return is_settled(table.first); });
}

bool TableGate::is_settled(TableId table) const {
  const TableState* t = replicas_.table(table);
  return t == nullptr || std::ranges::all_of(t->replicas, [](const std::unique_ptr<Replica>& r) {
           return !r || (r->role != Role::takeover && (r->role != Role::primary || r->prepared.empty()));
         });
}

// ---- the global read lock

// Nobody sees a change of a hidden table without one of its owner. SQL servers keep their own records in mysql.ndb_*.
bool TableGate::global_lock_covers(TableId table) const {
  const meta::Table* t = context_.catalog->table(table);
  return t != nullptr && t->owner == 0 && !(t->database == "mysql" && t->name.starts_with("mysql.ndb_"));
}

// An SQL server holds back its own commits, for as long as each session wants to wait.
bool TableGate::holds_back_commit(const TxnId& txn, env::LinkId link, const wire::Execute& head, Bytes operations) {
  NDB_CHECK(!context_.catalog->locks.empty());
  if ((head.flags & wire::kCommit) == 0) return false;
  follow_catalog();
  if (std::ranges::none_of(locks_, [](const auto& entry) { return entry.second.is_global; })) return false;
  if (is_of_server(txn, link)) return false;
  bool writes = false;
  if (const Coordination* c = coordinator_.coordination_of(txn)) {
    const auto has_written = [&](const RemoteBranch& b) { return b.wrote && global_lock_covers(b.ref.table); };
    writes = std::ranges::any_of(std::span(c->branches).first(c->branches_used), has_written);
  }
  wire::Operation op;
  Bytes key, payload;
  for (std::uint16_t i = 0; !writes && i < head.operations && next_operation(operations, &op, &key, &payload); i++)
    writes = op.kind >= wire::Op::insert && global_lock_covers(op.table);
  if (writes) NDB_PROBE("txn.commit_meets_global_lock");
  return writes;
}

void TableGate::find_commits(Lock* lock) const {
  lock->users.clear();
  const Pool<Coordination>& coordinations = coordinator_.coordinations();
  for (const std::uint32_t n : coordinations) {
    if (has_commit_under_way(coordinations[n])) lock->users.insert(coordinations[n].txn);
  }
  const Pool<Branch>& branches = participant_.branches();
  for (const std::uint32_t n : branches) {
    if (branches[n].direct) lock->users.insert(branches[n].txn);
  }
}

// As in users_are_gone(), the primaries answer for a commit whose coordinator has died.
bool TableGate::commits_are_complete(const Lock& lock) const {
  if (!context_.roles_settled) return false;
  const Pool<Coordination>& coordinations = coordinator_.coordinations();
  for (const std::uint32_t n : coordinations) {
    if (has_commit_under_way(coordinations[n]) && lock.users.contains(coordinations[n].txn)) return false;
  }
  const Pool<Branch>& branches = participant_.branches();
  for (const std::uint32_t n : branches) {
    const Branch& b = branches[n];
    if (b.direct && lock.users.contains(b.txn)) return false;
    if (b.replica == nullptr || b.moves_rows() || b.changes.empty()) continue;
    if (is_past_its_operations(b) && global_lock_covers(b.replica->ref.table)) return false;
  }
  for (const auto& [id, outline] : context_.catalog->tables.outlines()) {
    if (!is_settled(id) && global_lock_covers(id)) return false;
  }
  return true;
}

// Such a commit may be waiting for a row of a transaction that the lock holds back. Its client repeats it.
void TableGate::turn_back_waiting_commits(const Lock& lock) {
  const auto is_overdue = [&](const TxnId& txn, Time arrived) {
    return context_.now - arrived >= kSecond && lock.users.contains(txn);
  };
  for (const std::uint32_t n : coordinator_.coordinations()) {
    const Coordination& c = coordinator_.coordinations()[n];
    const bool is_repeated = c.kind != Coordination::Kind::interactive;
    if (is_repeated && c.state == CoordinationState::executing && is_overdue(c.txn, c.arrived))
      coordinator_.kill(n, Error::lock_timeout);
  }
  for (const std::uint32_t n : participant_.branches()) {
    const Branch& b = participant_.branches()[n];
    if (b.direct && b.state == BranchState::waiting && is_overdue(b.txn, b.arrived))
      participant_.kill(n, Error::lock_timeout);
  }
}

void TableGate::on_call(const wire::Message& m, env::LinkId link) {
  if (clients_.find(link) == nullptr) return;
  Reader in(m.body);
  const std::uint32_t request = in.u32();
  follow_catalog();
  const auto lock = locks_.find(in.u64());
  if (lock != locks_.end() && in.left() > 0) {
    if (lock->second.owner == clients_.find(link)->session) lock->second.admits_reads_in = in.u64();
  }
  bool gone = lock != locks_.end() && context_.serving();
  if (gone && lock->second.is_global) turn_back_waiting_commits(lock->second);
  if (gone) gone = lock->second.is_global ? commits_are_complete(lock->second) : users_are_gone(lock->second);
  Writer& w = gone ? context_.closed->writer_after_all_changes(link) : context_.writer(link);
  const std::size_t at = wire::begin_message(w, wire::Type::call_reply, 0, context_.worker);
  w.u32(request);
  w.put(Error::ok);
  w.put(wire::TableUsers{context_.catalog->version, context_.catalog->view, static_cast<std::uint8_t>(gone)});
  wire::end_message(w, at);
}

}  // namespace ndb::txn
