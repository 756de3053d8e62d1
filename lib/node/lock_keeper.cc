#include "node/lock_keeper.h"

#include <set>

#include "base/probe.h"
#include "meta/rights.h"

namespace ndb::node {
namespace {

constexpr Time kLockLook = 100 * kMillisecond;
constexpr Time kOwnerReconnects = kSecond;      // after its link has broken
constexpr Time kOwnerFindsNode = 10 * kSecond;  // that it has never had a link to

}  // namespace

Failure LockKeeper::check_caller(const Reader& in, env::LinkId link, bool stops_writers) const {
  if (!in.done()) return {Error::bad_message, {}};
  if (!context_.in_sync()) return {Error::not_ready, {}};
  if (callers_.size() >= meta::kTableLocksMax) return {Error::too_many_open, {}};
  const NodeId single = context_.catalog->single_user;
  if (stops_writers && single != 0 && context_.plane.peers().node_of(link) != single) return {Error::single_user, {}};
  return {};
}

Failure LockKeeper::check_rights(env::LinkId link, const std::vector<meta::LockedTable>& tables) const {
  const auto who = context_.out->identity(link);
  if (who && meta::TableLock{.tables = tables}.is_global() && !who->has(env::Right::write, {}))
    return {Error::no_write_right, who->lacks(env::Right::write) + " on all tables"};
  for (const meta::LockedTable& locked : tables) {
    if (locked.mode == meta::TableLockMode::named || locked == meta::kSpareServers) continue;
    const meta::Table* t = context_.catalog->table(locked.name);
    meta::Table future;
    const meta::LockedTable altered{locked.name, meta::TableLockMode::alter};
    if (t == nullptr && std::ranges::count(tables, altered) != 0) {  // apply() decides whether it may be missing
      const meta::Database* home = context_.catalog->databases.in_front_of(future.name = locked.name);
      if (home != nullptr) future.database = home->name;
      t = &future;
    }
    if (t == nullptr) return {Error::no_such_table, fmt::format("no such table: \"{}\"", locked.name)};
    if (who && !has_right(*who, env::Right::write, *t))
      return {Error::no_write_right, who->lacks(env::Right::write) + " on table '" + t->name + "'"};
  }
  return {};
}

void LockKeeper::on_call(const wire::Message& m, env::LinkId link, ServerDesk& desk) {
  const control::Peers& peers = context_.plane.peers();
  if (!peers.known(link) || peers.kind_of(link) != wire::PeerKind::api) return;
  Reader in(m.body);
  Caller caller{link, peers.session_of(link), in.u32()};
  meta::LockTables x{in.u64(), caller.session, {}};
  decode(in, &x.tables);
  Failure refusal = check_caller(in, link, !x.tables.empty());
  if (!refusal) refusal = check_rights(link, x.tables);
  if (refusal) return reply(caller, {refusal.error, refusal.text, {}, false});
  if (!x.tables.empty() && x.tables.front().mode == meta::TableLockMode::named) {
    caller.name = x.tables.front().name;
    if (const Failure f = desk.check_name_is_free(*caller.name)) return reply(caller, {f.error, f.text, {}, false});
  }
  propose(caller, x.tables.empty() ? meta::CommandBody(meta::UnlockTables{x.id, x.owner}) : x);
}

void LockKeeper::on_triggers(const wire::Message& m, env::LinkId link) {
  const control::Peers& peers = context_.plane.peers();
  if (!peers.known(link) || peers.kind_of(link) != wire::PeerKind::api) return;
  Reader in(m.body);
  const Caller caller{link, peers.session_of(link), in.u32()};
  meta::NoteTriggers note;
  decode(in, &note);
  Failure refusal = check_caller(in, link, true);
  const auto who = context_.out->identity(link);
  if (who && !who->has(env::Right::write, "mysql", "ndb_objects"))
    refusal = {Error::no_write_right, who->lacks(env::Right::write) + " on table 'mysql.ndb_objects'"};
  if (refusal) return reply(caller, {refusal.error, refusal.text, {}, false});
  propose(caller, std::move(note));
}

void LockKeeper::propose(const Caller& caller, meta::CommandBody body) {
  meta::Command command;
  command.body = std::move(body);
  // Clients that wait for a lock ask again and again, which must not fill the log.
  if (const meta::CommandResult trial = dry_run(*context_.catalog, command); trial.error != Error::ok)
    return reply(caller, trial);
  callers_[context_.plane.member().propose(context_.now, std::move(command))] = caller;
}

void LockKeeper::on_result(const control::Member::Finished& f) {
  if (const auto caller = callers_.extract(f.request)) reply(caller.mapped(), f.outcome);
}

void LockKeeper::reply(const Caller& caller, const meta::CommandResult& result) {
  if (context_.plane.peers().session_of(caller.link) != caller.session) return;
  Writer& w = context_.out->link(caller.link);
  const std::size_t at = wire::begin_message(w, wire::Type::call_reply, 0, 0);
  w.u32(caller.request);
  w.put(result.error);
  result.error == Error::ok ? w.u64(context_.plane.member().catalog()->version) : w.raw(result.text);
  wire::end_message(w, at);
}

// The id of a named lock ends in its holder's connection.
std::map<std::string, std::uint64_t> LockKeeper::taken_names() const {
  std::map<std::string, std::uint64_t> names;
  for (const auto& [id, lock] : context_.catalog->locks) {
    if (lock.is_named()) names.emplace(lock.tables.front().name, static_cast<std::uint32_t>(id));
  }
  for (const auto& [request, caller] : callers_) {
    if (caller.name) names.emplace(*caller.name, 0);
  }
  return names;
}

void LockKeeper::tick() {
  const meta::TableLocks& locks = context_.catalog->locks;
  if (locks.empty() || !context_.in_sync()) return deadlines_.clear();
  if (context_.now >= next_look_) {
    next_look_ = context_.now + kLockLook;
    const control::Peers& peers = context_.plane.peers();
    std::set<std::uint64_t> sessions;
    for (const env::LinkId link : peers.links(wire::PeerKind::api)) sessions.insert(peers.session_of(link));
    std::erase_if(deadlines_, [&](const auto& d) { return !locks.contains(d.first); });
    for (const auto& [id, lock] : locks) end_if_needed(id, lock, sessions.contains(lock.owner));
  }
  context_.out->wake_at(next_look_);
}

void LockKeeper::end_if_needed(meta::TableLockId id, const meta::TableLock& lock, bool has_link) {
  Time& deadline = deadlines_.try_emplace(id, context_.now + kOwnerFindsNode).first->second;
  if (has_link && !lock.ended) deadline = context_.now + kOwnerReconnects;
  if (context_.now < deadline) return;
  deadline = context_.now + kOwnerReconnects;
  meta::Command end{{}, 0, meta::UnlockTables{id, lock.owner}};
  if (!dry_run(*context_.catalog, end).changed) return;
  NDB_PROBE("node.owner_of_lock_is_lost");
  context_.plane.member().propose(context_.now, std::move(end));
}

}  // namespace ndb::node
