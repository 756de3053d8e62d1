#include "txn/locks/fences.h"

#include <set>

#include "base/probe.h"
#include "txn/reads/closed_epochs.h"

namespace ndb::txn {

// This worker's catalog may be older than the lease or the lock.
bool Fences::has_ended(meta::LeaseId lease) const {
  const meta::Catalog& c = *context_.catalog;
  return lease != 0 && lease <= c.version && !c.sql_servers.is_valid(lease);
}

bool Fences::has_lost_table_lock(Version since) const {
  const meta::Catalog& c = *context_.catalog;
  if (since == 0 || since > c.version) return false;
  return std::ranges::none_of(c.locks,
                              [&](const auto& lock) { return lock.second.since == since && !lock.second.ended; });
}

bool Fences::admits_commit(const TxnId& txn, env::LinkId link) {
  const wire::Fence fence = clients_.fence_of(link, txn.number);
  if (has_ended(fence.lease) || has_lost_table_lock(fence.table_lock)) {
    NDB_PROBE("txn.commit_is_fenced");
    return false;
  }
  if (fence.lease == 0) return true;
  std::vector<Commit>& commits = admitted_.try_emplace(txn.session, limits::kClientWritesMax).first->second;
  commits[txn.number % limits::kClientWritesMax] = {txn.number, fence.lease};
  return true;
}

std::vector<TxnId> Fences::open_transactions() const {
  std::vector<TxnId> open;
  const Pool<Coordination>& coordinations = coordinator_.coordinations();
  for (const std::uint32_t n : coordinations) open.push_back(coordinations[n].txn);
  const Pool<Branch>& branches = participant_.branches();
  for (const std::uint32_t n : branches) open.push_back(branches[n].txn);
  return open;
}

// It also forgets the sessions that have nothing open.
bool Fences::is_drained() {
  std::set<std::uint64_t> busy;
  for (const TxnId& txn : open_transactions()) {
    const auto commits = admitted_.find(txn.session);
    if (commits == admitted_.end()) continue;
    const Commit& commit = commits->second[txn.number % limits::kClientWritesMax];
    if (commit.number == txn.number && has_ended(commit.lease)) return false;
    busy.insert(txn.session);
  }
  std::erase_if(admitted_, [&](const auto& session) { return !busy.contains(session.first); });
  return true;
}

void Fences::on_call(const wire::Message& m, env::LinkId link) {
  if (clients_.find(link) == nullptr) return;
  wire::FenceState state{context_.catalog->view, 0};
  if (context_.serving() && context_.roles_settled && is_drained()) state.drained = context_.catalog->version;
  Writer& w = state.drained != 0 ? context_.closed->writer_after_all_changes(link) : context_.writer(link);
  const std::size_t at = wire::begin_message(w, wire::Type::call_reply, 0, context_.worker);
  w.u32(Reader(m.body).u32());
  w.put(Error::ok);
  wire::put_field(w, state);
  wire::end_message(w, at);
}

}  // namespace ndb::txn
