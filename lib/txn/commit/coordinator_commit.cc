// The end of a transaction at its coordinator: commit, abort, and what failures require.
#include "base/probe.h"
#include "meta/disruption.h"
#include "txn/commit/coordinator.h"
#include "txn/commit/lost_branch.h"
#include "txn/reads/closed_epochs.h"
#include "wire/direct.h"

namespace ndb::txn {

using wire::TxnState;
using wire::Type;

namespace {
constexpr std::uint64_t kAbortUnits = 16;  // of work: messages to participants, and to a cold link

// The message to the participant in this slot of the coordination.
BranchMessage message_for(std::uint32_t n, const Coordination& c, std::uint32_t slot) {
  const RemoteBranch& b = c.branches[slot];
  const FragmentRef anchor = c.branches[0].ref;
  BranchMessage m{};
  m.coordinator = n;
  m.branch = b.branch;
  m.session = c.txn.session;
  m.number = c.txn.number;
  m.table = b.ref.table;
  m.fragment = b.ref.fragment;
  m.slot = static_cast<std::uint16_t>(slot);
  m.anchor = {anchor.table, anchor.fragment, 0};
  m.error = Error::ok;
  m.epoch = c.epoch;
  return m;
}

// Whether the transaction is slow because it is large, as far as its coordinator can tell. Preparing waits for no lock.
bool at_work(const Coordination& c, Time now) {
  constexpr Time kTimeOfOperation = 50 * kMicrosecond;
  if (c.finale != Coordination::Finale::none) return true;
  return c.state == CoordinationState::preparing || now < c.since + std::ssize(c.operations) * kTimeOfOperation;
}

// A job's barriers wait for transactions of older views. One that may write nothing must not hold a job up for long.
constexpr Time kIdleBeforeJob = 5 * kSecond;
constexpr Time kReleasedWithin = 200 * kMillisecond;  // a silent participant must not hold a rollback up
constexpr Time kIdleBeforeStop = 2 * kSecond;         // half of the time that a node has to drain
bool must_be_brief(const Coordination& c, const meta::Catalog& catalog) {
  if ((c.flags & wire::kBrief) != 0) return true;  // an alteration's pass over the rows
  return !c.reader.empty() && c.view < catalog.view && catalog.current_job() != nullptr;
}
}  // namespace

void Coordinator::on_message(const wire::Message& m, NodeId from) {
  const auto type = static_cast<Type>(m.type);
  if (type == Type::branch_reply) {
    on_reply(m);
    return;
  }
  if (m.body.size() < sizeof(BranchMessage)) return;
  const auto b = load<BranchMessage>(m.body.data());
  if (type == Type::branch_prepared) on_prepared(b);
  if (type == Type::branch_done) on_done(b);
  if (type == Type::branch_ask) on_ask(b, from, m.from);
}

// ---- before the decision

bool Coordinator::give_up(const TxnId& t, env::LinkId link) {
  const std::uint32_t n = find(t);
  if (n != 0 && coordinations_[n].link == link) end_waits(n);
  return n != 0;
}

void Coordinator::end_waits(std::uint32_t n) {
  const Coordination& c = coordinations_[n];
  if (c.state != CoordinationState::executing || (c.wait_flags & wire::kPatient) == 0) return;
  for (std::uint32_t i = 0; i < c.branches_used; i++) {
    const RemoteBranch& b = c.branches[i];
    if (b.busy) context_.send(b.node, b.worker, Type::branch_give_up, message_for(n, c, i));
  }
}

// Until now, the range has kept new rows out of each fragment, so all of them have answered for one moment.
void Coordinator::release_gaps(std::uint32_t n) {
  const Coordination& c = coordinations_[n];
  Bytes key, payload;
  const TableId table = operation_at(c, c.operations.front(), &key, &payload).table;
  for (std::uint32_t i = 0; i < c.branches_used; i++) {
    const RemoteBranch& b = c.branches[i];
    BranchMessage m = message_for(n, c, i);
    m.flags = kBranchOnlyRows;
    if (b.ref.table == table && b.branch != 0) context_.send(b.node, b.worker, Type::branch_give_up, m);
  }
}

// No branch may be prepared while another one waits for a lock, because readers wait for prepared rows.
[[gnu::noinline]] void Coordinator::plan_finale(Coordination& c) const {
  if (c.operations.empty() || c.steps.undo_from != 0 || (c.flags & wire::kKeepGoing) != 0) return;
  if (std::ranges::any_of(c.operations, &RequestedOperation::doubled)) return;
  const auto branches = std::span(c.branches).first(c.branches_used);
  const auto is_open = [&](const RemoteBranch& b) { return b.branch != 0 && context_.can_reach(b.node); };
  const auto has_all = [&](const RemoteBranch& b) { return b.sent.size() == c.operations.size(); };
  if ((c.wait_flags & wire::kLocked) != 0 && std::ranges::all_of(branches, is_open)) {
    NDB_PROBE("txn.all_prepare_with_last_writes");
    c.finale = Coordination::Finale::all;
  } else if (std::ranges::any_of(branches, has_all)) {
    c.finale = Coordination::Finale::the_only_one;
  }
}

void Coordinator::begin_commit(std::uint32_t n) {
  Coordination& c = coordinations_[n];
  c.enter(CoordinationState::preparing);
  c.outstanding = 0;
  for (std::uint32_t i = 1; i < c.branches_used; i++) {
    RemoteBranch& b = c.branches[i];
    // A participant that only read under locks must confirm that it still holds them, now that all reads are done. It
    // may have lost them with its link or its view, and other transactions may have written since.
    if (b.wrote ? b.prepared : !b.locked) continue;
    if (!context_.can_reach(b.node)) return abort(n, Error::node_failure, true);
    context_.send(b.node, b.worker, Type::branch_prepare, message_for(n, c, i));
    b.busy = true;
    b.awaited = true;  // also a second place: while the branch was open, readers may have switched to it
    c.outstanding++;
  }
  if (c.outstanding == 0) decide(n);
}

void Coordinator::on_prepared(const BranchMessage& m) {
  if (!coordinations_.used(m.coordinator)) return;
  Coordination& c = coordinations_[m.coordinator];
  if (c.txn != m.txn() || c.state != CoordinationState::preparing || m.slot >= c.branches_used) return;
  RemoteBranch& b = c.branches[m.slot];
  if (!b.busy) return;
  b.busy = false;
  c.outstanding--;
  if (m.error != Error::ok) return abort(m.coordinator, m.error, true);
  b.prepared = true;
  if (c.outstanding == 0) decide(m.coordinator);
}

void Coordinator::decide(std::uint32_t n) {
  Coordination& c = coordinations_[n];
  bool wrote = false;
  participants_.clear();
  for (std::uint32_t i = 0; i < c.branches_used; i++) {
    if (!c.branches[i].wrote) continue;
    wrote = true;
    if (i == 0) continue;
    NDB_CHECK(c.branches[i].prepared);
    participants_.push_back(c.branches[i].ref);
  }
  if (!wrote) {                                                           // nothing but reads
    if (!context_.serving()) return abort(n, Error::node_failure, true);  // our own locks may be lost, too
    reply(c, TxnState::committed);
    c.link = 0;
    return abort(n, Error::ok, false);
  }
  if (!participants_.empty() && context_.catalog->sealed(c.branches[0].ref.table))
    return abort(n, Error::stale_view, true);
  const std::uint32_t anchor = c.branches[0].branch;
  if (const Error e = participant_.may_decide(anchor, c.txn); e != Error::ok) return abort(n, e, true);
  if (participant_.needs_pieces(anchor)) {
    c.branches[0].busy = true;
    c.outstanding = 1;
    return participant_.begin_pieces(anchor);
  }
  c.enter(CoordinationState::deciding);
  c.epoch = context_.epoch;
  participant_.decide(anchor, n, c.epoch, participants_);
  if (!participants_.empty()) relay_decision(n);
}

// If a relay is lost, resend_commits() tells the writers, and decided() the others.
void Coordinator::relay_decision(std::uint32_t n) {
  Coordination& c = coordinations_[n];
  Replica& anchor = *participant_.branches()[c.branches[0].branch].replica;
  for (std::uint32_t i = 1; i < c.branches_used; i++) {
    RemoteBranch& b = c.branches[i];
    if (!replication_.can_relay(anchor, b.node, (c.wait_flags & wire::kPatient) != 0)) continue;
    BranchMessage m = message_for(n, c, i);
    m.flags = kBranchRelayed;
    replication_.relay(anchor, {b.node, b.worker}, b.wrote ? Type::branch_commit : Type::branch_abort,
                       Bytes(reinterpret_cast<const char*>(&m), sizeof m));
    b.relayed = b.wrote;
    participant_.note_relay(c.branches[0].branch);
  }
}

// Another replica may hold the decision and become the anchor's primary. So nobody is told that the transaction is
// aborted: prepared participants ask the new primary, and so does the client. The others have only read.
void Coordinator::decision_withdrawn(std::uint32_t n) {
  NDB_PROBE("txn.cut_a_decision");
  Coordination& c = coordinations_[n];
  NDB_CHECK(c.state == CoordinationState::deciding);
  for (std::uint32_t i = 1; i < c.branches_used; i++) {
    if (!c.branches[i].wrote) abort_branch(n, i, c.is_replayable);
  }
  c.error = Error::outcome_unknown;
  reply(c, TxnState::unknown);
  free(n);
}

// ---- after the decision

void Coordinator::decided(std::uint32_t n) {
  Coordination& c = coordinations_[n];
  c.enter(CoordinationState::committing);
  c.branches[0].done = true;
  c.branches[0].branch = 0;
  c.outstanding = 0;
  c.resent = context_.now;
  for (std::uint32_t i = 1; i < c.branches_used; i++) {
    RemoteBranch& b = c.branches[i];
    if (!b.relayed)
      context_.send(b.node, b.worker, b.wrote ? Type::branch_commit : Type::branch_abort, message_for(n, c, i));
    b.done = b.done || !b.wrote;
    if (b.done) continue;
    c.outstanding++;
    if (b.awaited) c.awaited++;
  }
  if (c.awaited == 0) answer_committed(n);
  if (c.outstanding == 0) finish_commit(n);
}

void Coordinator::on_done(const BranchMessage& m) {
  if (!coordinations_.used(m.coordinator)) return;
  Coordination& c = coordinations_[m.coordinator];
  if (c.txn != m.txn() || m.slot >= c.branches_used) return;
  if (c.state == CoordinationState::releasing) return on_released(m.coordinator, m.slot);
  if (!c.decided()) return;
  RemoteBranch& b = c.branches[m.slot];
  if (b.done) return;
  if (c.state == CoordinationState::deciding) {
    NDB_PROBE("txn.visible_before_anchor");
    b.awaited = false;
    b.done = (m.flags & kBranchVisible) == 0;
  } else if ((m.flags & kBranchVisible) != 0) {
    branch_visible(m.coordinator, b);
  } else {
    branch_done(m.coordinator, b);
  }
}

void Coordinator::branch_visible(std::uint32_t n, RemoteBranch& b) {
  if (!b.awaited) return;
  b.awaited = false;
  if (--coordinations_[n].awaited == 0) answer_committed(n);
}

void Coordinator::branch_done(std::uint32_t n, RemoteBranch& b) {
  b.done = true;
  branch_visible(n, b);
  if (--coordinations_[n].outstanding == 0) finish_commit(n);
}

// Every read from now on sees the changes.
void Coordinator::answer_committed(std::uint32_t n) {
  Coordination& c = coordinations_[n];
  reply(c, TxnState::committed);
  c.link = 0;
  context_.counters.commits++;
}

void Coordinator::finish_commit(std::uint32_t n) {
  const Coordination& c = coordinations_[n];
  Replica* r = replicas_.find(c.branches[0].ref);
  if (r != nullptr && r->role == Role::primary && r->decided.find(c.txn) != nullptr) {
    replication_.append(*r, {.kind = RecordKind::forget, .txn = c.txn});
  }
  free(n);
}

void Coordinator::resend_commits() {
  for (const std::uint32_t n : coordinations_) {
    Coordination& c = coordinations_[n];
    if (c.state != CoordinationState::committing || context_.now - c.resent < 50 * kMillisecond) continue;
    c.resent = context_.now;
    for (std::uint32_t i = 1; i < c.branches_used; i++) {
      RemoteBranch& b = c.branches[i];
      if (b.done) continue;
      const Context::Home home = context_.home(b.ref);
      if (!home.exists) {  // the table, or the fragment, is gone
        branch_done(n, b);
        if (!coordinations_.used(n)) break;
      } else if (home.node != 0) {
        b.node = home.node;
        b.worker = home.worker;
        context_.send(b.node, b.worker, Type::branch_commit, message_for(n, c, i));
      }
    }
  }
}

bool Coordinator::decided_upto(Epoch e) {
  for (const std::uint32_t n : coordinations_) {
    if (coordinations_[n].decided() && coordinations_[n].epoch <= e) return false;
  }
  // Decisions inherited from an earlier primary that no coordination has adopted yet.
  const auto unconfirmed = [&](const Replica& r) {
    return r.role == Role::takeover ||
           (r.role == Role::primary && r.decided.any([&](const Decided& d) { return d.epoch <= e; }));
  };
  bool open = false;
  std::uint32_t settled = 0;  // after a takeover there are thousands
  deciders_.keep_if([&](const Replica& r) {
    open = open || settled == 4 * context_.tables_at_once || unconfirmed(r);
    if (open || (r.role == Role::primary && !r.decided.empty())) return true;
    settled++;
    return false;
  });
  if (settled == 4 * context_.tables_at_once) context_.continue_soon();
  return !open;
}

// ---- the end

void Coordinator::reply(Coordination& c, TxnState state) {
  if (c.link == 0) return;
  if (c.link != kOwnLink) context_.counters.transaction_time.add(context_.now - c.arrived);
  const bool has_ended = state == TxnState::committed || state == TxnState::aborted;
  const ClosedEpochs::End end{state == TxnState::committed ? c.epoch : 0, (c.flags & wire::kDurable) != 0, c.error,
                              c.kind != Coordination::Kind::whole};
  Writer& w = has_ended ? context_.closed->writer_for_end(c.link, end) : context_.writer(c.link);
  const std::size_t at = wire::begin_message(w, Type::execute_reply, 0, context_.worker);
  std::uint16_t count = 0;
  Error first = c.error;
  Bytes key, payload;
  for (const RequestedOperation& o : c.operations) {
    if (!o.executed && (c.flags & wire::kKeepGoing) == 0) break;
    count++;
    const bool failed = first == Error::ok && o.error != Error::ok;
    const bool has_waited = o.error == Error::lock_wait_timeout || o.error == Error::range_yielded;
    if (failed && (has_waited || operation_at(c, o, &key, &payload).kind >= wire::Op::insert)) first = o.error;
  }
  w.put(wire::ExecuteReply{c.request, first, state, participant_.stalled(), count, 0, context_.catalog->view});
  for (std::uint16_t i = 0; i < count; i++) {
    const RequestedOperation& o = c.operations[i];
    const bool read = operation_at(c, o, &key, &payload).kind <= wire::Op::read_exclusive;
    const std::uint32_t bytes = read ? o.result_bytes : 0;
    w.put(wire::OpResult{o.error, 0, bytes});
    w.raw(c.results.view().substr(o.result_at, bytes));
  }
  wire::end_message(w, at);
}

void Coordinator::abort_branch(std::uint32_t n, std::uint32_t slot, bool keeps_locks) {
  const RemoteBranch& b = coordinations_[n].branches[slot];
  if (!b.is_open()) return;
  BranchMessage m = message_for(n, coordinations_[n], slot);
  if (keeps_locks) m.flags = kBranchKept;
  context_.send(b.node, b.worker, Type::branch_abort, m);
}

// A client with a level of isolation may ask for the same locks next, without waiting, and on a shorter path.
void Coordinator::roll_back(std::uint32_t n) {
  Coordination& c = coordinations_[n];
  const bool awaits_branches = c.state == CoordinationState::open && (c.wait_flags & wire::kPatient) != 0;
  if (!awaits_branches) return abort(n, Error::ok, true);
  c.enter(CoordinationState::releasing);
  c.since = context_.now;
  c.is_replayable = false;
  c.outstanding = 0;
  for (std::uint32_t i = 0; i < c.branches_used; i++) {
    RemoteBranch& b = c.branches[i];
    b.busy = b.is_open() && context_.can_reach(b.node);
    if (!b.busy) continue;
    BranchMessage m = message_for(n, c, i);
    m.flags = kBranchAwaited;
    context_.send(b.node, b.worker, Type::branch_abort, m);
    c.outstanding++;
  }
  if (c.outstanding == 0) abort(n, Error::ok, true);
}

void Coordinator::on_released(std::uint32_t n, std::uint32_t slot) {
  Coordination& c = coordinations_[n];
  RemoteBranch& b = c.branches[slot];
  if (!b.busy) return;
  b.busy = b.admitted = false;
  b.branch = 0;
  if (--c.outstanding == 0) abort(n, Error::ok, true);
}

void Coordinator::abort(std::uint32_t n, Error e, bool tell_client) {
  Coordination& c = coordinations_[n];
  NDB_CHECK(!c.decided());
  const bool keeps_locks = c.is_replayable && wire::is_loss(e);
  // An idle client must not take a later failure of this node for the cause, and replay.
  const bool hears_notices = c.link != 0 && (c.is_replayable || clients_.is_claimant(c.txn.session));
  if (!wire::is_loss(e) && !tell_client && hears_notices) clients_.tell(c.link, {c.txn.number, c.lineage.origin, e});
  for (std::uint32_t i = 0; i < c.branches_used; i++) abort_branch(n, i, keeps_locks);
  if (tell_client) {
    c.error = e;
    reply(c, TxnState::aborted);
    context_.counters.aborts++;
  }
  free(n);
}

// A failure may end thousands of transactions. Those that this step has no time for heed no message any more.
void Coordinator::lose(std::uint32_t n, Error e, Slice& slice) {
  Coordination& c = coordinations_[n];
  if (c.state == CoordinationState::lost) return;
  if (!slice.over()) {
    work::add(kAbortUnits);
    return abort(n, e, true);
  }
  NDB_PROBE("txn.aborts_go_on_later");
  c.enter(CoordinationState::lost);
  c.error = e;
  lost_.push_back(n);
}

void Coordinator::abort_lost() {
  for (Slice slice(context_); !lost_.empty() && !slice.over(); lost_.pop_back()) {
    const std::uint32_t n = lost_.back();
    if (!coordinations_.used(n) || coordinations_[n].state != CoordinationState::lost) continue;
    work::add(kAbortUnits);
    abort(n, coordinations_[n].error, true);
  }
}

void Coordinator::free(std::uint32_t n) {
  Coordination& c = coordinations_[n];
  if (const auto adopted = adopted_.find(c.txn); adopted != adopted_.end() && adopted->second == n)
    adopted_.erase(adopted);
  if (c.decided() && c.epoch < context_.epoch) late_decision_in_ = context_.epoch;
  context_.views.end(c.view);
  if (find(c.txn) == n) requested_.erase(c.txn);
  if (!c.reader.empty()) open_by_reader_[c.reader]--;
  c.reset();
  coordinations_.give(n);
  context_.open--;
}

// ---- changes around it

void Coordinator::on_time() {
  if (std::exchange(adopt_again_, false)) {
    for (const Replica& r : replicas_) {
      if (r.role == Role::primary) adopt(r);
    }
  }
  resend_commits();
  for (const std::uint32_t n : coordinations_) {
    const Coordination& c = coordinations_[n];
    const Time patience =
        must_be_brief(c, *context_.catalog) ? std::min(kIdleBeforeJob, context_.inactive) : context_.inactive;
    if (c.state == CoordinationState::releasing && context_.now - c.since > kReleasedWithin) {
      abort(n, Error::ok, true);
      continue;
    }
    if (c.state != CoordinationState::open) continue;
    const Time unreported = (c.wait_flags & wire::kPatient) != 0 ? wire::kDirectReportWithin : 0;
    if (context_.now - c.since - unreported > patience)
      abort(n, Error::inactive_timeout, false);
    else if (context_.stopping && context_.now - c.since > kIdleBeforeStop)
      abort(n, Error::node_failure, false);
  }
}

void Coordinator::client_down(env::LinkId link) {
  for (const std::uint32_t n : coordinations_) {
    if (coordinations_[n].link != link) continue;
    coordinations_[n].link = 0;
    if (!coordinations_[n].decided()) abort(n, Error::node_failure, false);
  }
}

// Branches at a node that is gone (or out of reach) are lost unless they are prepared.
void Coordinator::node_down(NodeId node) {
  Slice slice(context_);
  for (const std::uint32_t n : coordinations_) {
    const Coordination& c = coordinations_[n];
    bool lost = false;
    for (std::uint32_t i = 0; i < c.branches_used; i++) lost = lost || c.branches[i].node == node;
    if (lost && !c.decided()) lose(n, Error::node_failure, slice);
  }
}

void Coordinator::view_changed() {
  Slice slice(context_);
  for (const std::uint32_t n : coordinations_) {
    Coordination& c = coordinations_[n];
    if (c.decided()) {
      if (c.state == CoordinationState::committing) c.resent = 0;
      continue;
    }
    Error e = Error::ok;
    for (std::uint32_t i = 0; i < c.branches_used && e != Error::node_failure; i++) {
      const RemoteBranch& b = c.branches[i];
      if (const Context::Home home = context_.home(b.ref); !home.exists || home.node != b.node) {
        e = why_branch_is_lost(*context_.catalog, b.ref);
      } else if (replicas_.table(b.ref.table)->closed != Error::ok) {
        e = Error::stale_view;
      }
    }
    if (e != Error::ok) lose(n, e, slice);
  }
  resend_commits();
}

void Coordinator::advance_views(const meta::Catalog& before) {
  const auto has_changed = [&](TableId table) { return !is_used_alike(table, before, *context_.catalog); };
  for (const std::uint32_t n : coordinations_) {
    Coordination& c = coordinations_[n];
    if (c.view != before.view || c.decided() || uses_any_table(c, has_changed)) continue;
    context_.views.advance(&c.view, context_.catalog->view);
  }
}

// The participants are told again, and then a "forget" record follows.
void Coordinator::adopt(const Replica& r) {
  if (r.decided.empty()) return;
  r.decided.each([&](const TxnId& t, const Decided& d) {
    if (knows(t)) return;
    const std::uint32_t n = open(t, 0);
    adopt_again_ = adopt_again_ || n == 0;
    if (n == 0) return;
    NDB_PROBE("txn.adopt_a_decision");
    adopted_[t] = n;
    Coordination& c = coordinations_[n];
    c.epoch = d.epoch;
    c.enter(CoordinationState::committing);
    branch_for(c, r.ref);
    c.branches[0].done = true;
    for (const FragmentRef& f : d.participants) {
      branch_for(c, f);
      c.outstanding++;
    }
  });
  resend_commits();
}

// ---- outcomes

void Coordinator::forbid(Replica& r, const TxnId& t) {
  for (const TxnId& f : r.forbidden) {
    if (f == t) return;  // its record is not committed yet
  }
  r.forbidden.push_back(t);
  replication_.append(r, {.kind = RecordKind::decide_abort, .txn = t});
}

// A participant asks for the outcome of a transaction that is anchored here. The question aborts one that waits:
// prepared branches do not wait long for the locks of the others.
void Coordinator::on_ask(const BranchMessage& m, NodeId from, WorkerId from_worker) {
  if ((m.flags & kBranchUnheard) != 0) {
    if (find(m.txn()) == 0) context_.send(from, from_worker, Type::branch_abort, m);
    return;
  }
  Replica* r = replicas_.find(m.anchor.ref());
  if (r == nullptr || !(r->role == Role::primary || (r->role == Role::takeover && r->tail_committed))) return;
  BranchMessage answer = m;
  if ((m.flags & kBranchBound) != 0) {
    const std::uint32_t n = find(m.txn());
    if (n == 0) return;
    answer.epoch = coordinations_[n].decided() ? coordinations_[n].epoch : context_.epoch;
    return context_.send(from, from_worker, Type::branch_answer, answer);
  }
  if (const Decided* d = r->decided.find(m.txn())) {
    answer.error = Error::ok;
    answer.epoch = d->epoch;
    context_.send(from, from_worker, Type::branch_answer, answer);
    return;
  }
  if (const std::uint32_t n = find_or_adopted(m.txn())) {
    if (coordinations_[n].decided() || at_work(coordinations_[n], context_.now)) return;
    abort(n, Error::node_failure, true);
  }
  if (r->outcomes.get(m.txn()) == Outcome::aborted || r->outcomes.superseded(m.txn())) {
    answer.error = Error::node_failure;
    context_.send(from, from_worker, Type::branch_answer, answer);
    return;
  }
  forbid(*r, m.txn());  // answered when the record is committed and the participant asks again
}

}  // namespace ndb::txn
