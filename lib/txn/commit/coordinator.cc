#include "txn/commit/coordinator.h"

#include "base/probe.h"
#include "txn/commit/operation_input.h"
#include "txn/reads/closed_epochs.h"
#include "wire/range_lock.h"

namespace ndb::txn {

using wire::Op;
using wire::Operation;
using wire::TxnState;
using wire::Type;

Coordinator::Coordinator(Context& context, Replicas& replicas, Replication& replication, Participant& participant,
                         Clients& clients)
    : context_(context),
      replicas_(replicas),
      replication_(replication),
      participant_(participant),
      clients_(clients),
      coordinations_(limits::kOpenTransactionsMax) {}

std::uint32_t Coordinator::find(const TxnId& t) const {
  const Requested* open = requested_.find(t);
  return open == nullptr ? 0 : open->coordination;
}

std::uint32_t Coordinator::open(const TxnId& t, env::LinkId link) {
  const std::uint32_t n = coordinations_.take();
  if (n == 0) return 0;
  context_.open++;
  Coordination& c = coordinations_[n];
  c.reset();
  c.txn = t;
  c.link = link;
  c.began = context_.now;
  c.view = context_.catalog->view;
  context_.views.begin(c.view);
  return n;
}

void Coordinator::abandon(const TxnId& t, env::LinkId link) {
  const std::uint32_t n = find(t);
  if (n != 0 && coordinations_[n].link == link && !coordinations_[n].decided()) abort(n, Error::txn_aborted, false);
}

void Coordinator::kill(std::uint32_t n, Error why) {
  const bool is_idle = coordinations_[n].state == CoordinationState::open;
  if (is_idle) killed_.emplace_back(coordinations_[n].txn, why);
  if (killed_.size() > limits::kClientWritesMax) killed_.pop_front();
  abort(n, why, !is_idle);
}

Error Coordinator::why_it_is_gone(const TxnId& t) const {
  const auto killed = std::ranges::find(killed_, t, &std::pair<TxnId, Error>::first);
  return killed != killed_.end() ? killed->second : Error::no_such_txn;
}

const Coordination* Coordinator::coordination_of(const TxnId& t) const {
  const std::uint32_t n = find(t);
  return n != 0 ? &coordinations_[n] : nullptr;
}

std::uint32_t Coordinator::find_or_adopted(const TxnId& t) const {
  const auto adopted = adopted_.find(t);
  return adopted != adopted_.end() ? adopted->second : find(t);
}

// ---- requests of clients

namespace {
Coordination::Kind kind_of(const wire::Execute& first) {
  if ((first.flags & (wire::kCommit | wire::kBrief)) != 0) return Coordination::Kind::whole;
  return (first.reserved & wire::kRetried) != 0 ? Coordination::Kind::retried : Coordination::Kind::interactive;
}

void note_request(Coordination& c, const wire::Execute& head, Bytes operations, const Context& context) {
  c.request = head.request;
  c.requested += head.operations;
  c.flags = head.flags;
  c.wait_flags = head.reserved;
  c.since = context.now;
  c.arrived = context.arrival();
  c.operations.clear();
  c.results.clear();
  c.body.clear();
  c.body.raw(operations);
  c.is_replayable = (head.request & wire::kReplayable) != 0 && c.kind != Coordination::Kind::whole;
  c.lineage = {(head.flags & wire::kBegin) != 0 ? head.number : c.lineage.origin};
}

// A replay keeps the age of its origin, so that it does not escape DrainTimeout.
void note_replay(Coordination& c, const wire::ReplayHead& replay) {
  c.lineage = replay.lineage;
  if ((c.flags & wire::kBegin) != 0) c.began -= std::clamp<Time>(replay.age, 0, kNever / 4);
}
}  // namespace

void Coordinator::on_request(const wire::Execute& head, Bytes operations, env::LinkId link, std::uint64_t session,
                             const wire::ReplayHead* replay) {
  const TxnId txn{session, head.number};
  const bool begins = (head.flags & wire::kBegin) != 0;
  auto refuse = [&](Error e, TxnState state) { clients_.refuse(link, 0, head.request, e, state); };
  std::uint32_t n = find(txn);
  if (n != 0 && coordinations_[n].state == CoordinationState::lost) {
    abort(n, coordinations_[n].error, true);
    n = 0;
  }
  if (n == 0 && !begins) return refuse(why_it_is_gone(txn), TxnState::aborted);
  if (n != 0 && begins) return refuse(Error::not_ready, TxnState::open);  // the first request is being worked on
  if (n == 0) {
    const env::Identity* who = link == kOwnLink ? nullptr : clients_.find(link)->restricted.get();
    const bool reader = who != nullptr && !who->has(env::Right::write);
    if (!reader || open_by_reader_[who->name] < kOpenOfReaderMax) n = open(txn, link);
    if (n == 0) return refuse(Error::too_many_open, TxnState::aborted);
    if (reader) open_by_reader_[coordinations_[n].reader = who->name]++;
    requested_.make(txn).coordination = n;
    coordinations_[n].kind = link == kOwnLink ? Coordination::Kind::whole : kind_of(head);
  }
  Coordination& c = coordinations_[n];
  // A client that has given up waiting for a lock may not speak again for a long time.
  const bool gives_up = (head.flags & wire::kAbort) != 0 && c.state == CoordinationState::executing;
  if ((c.state != CoordinationState::open && !gives_up) || c.link != link)
    return refuse(Error::bad_message, TxnState::open);
  note_request(c, head, operations, context_);
  if (replay != nullptr) note_replay(c, *replay);
  if ((head.flags & wire::kAbort) != 0) return roll_back(n);
  if (c.lost_request.node != 0 && !may_repeat_lost_request(c)) return abort(n, Error::node_failure, true);
  Error e = read_operations(c, head.operations);
  if (e != Error::ok && (head.reserved & wire::kResends) != 0 && wire::is_about_catalog(e)) {
    c.operations.clear();
    return refuse(e, TxnState::open);
  }
  if (e == Error::ok && ((head.flags & wire::kWithSteps) != 0 || c.last_step != 0)) e = read_steps(c);
  if (e == Error::ok) e = plan_first_round(c);
  if (e == Error::ok && !begins && (head.flags & wire::kCommit) != 0) plan_finale(c);
  c.order.stage = LockOrder::Stage::none;
  if (e == Error::ok && (c.wait_flags & wire::kPatient) != 0) e = plan_lock_order(c);
  if (e == Error::ok && begins && c.branches_used > 0) {
    const Replica* anchor = replicas_.find(c.branches[0].ref);
    const Outcome outcome = anchor == nullptr ? Outcome::unknown : anchor->known_outcome(txn);
    if (outcome == Outcome::committed) {
      abort(n, Error::node_failure, false);
      return refuse(Error::outcome_unknown, TxnState::unknown);
    }
    if (outcome != Outcome::unknown) e = Error::node_failure;
  }
  if (e != Error::ok) return abort(n, e, true);
  c.round = 1;
  c.enter(CoordinationState::executing);
  send_round(n, false);
}

Error Coordinator::read_operations(Coordination& c, std::uint16_t count) const {
  Bytes rest = c.body.view();
  Operation op;
  Bytes key, payload;
  for (std::uint16_t i = 0; i < count; i++) {
    RequestedOperation o;
    o.at = static_cast<std::uint32_t>(c.body.size() - rest.size());
    if (!next_operation(rest, &op, &key, &payload)) return Error::bad_message;
    const TableState* t = replicas_.table(op.table);
    const Error e =
        t == nullptr ? Error::no_such_table : check_operation(*t, op, key, payload, view_of(c.flags, c.body.view()));
    c.operations.push_back(o);
    if (e != Error::ok) return e;
  }
  return Error::ok;
}

// The branches rely on this: steps never decrease, and none is undone after a later request without a step.
Error Coordinator::read_steps(Coordination& c) const {
  wire::Steps asked;
  if ((c.flags & wire::kWithSteps) != 0) {
    const std::size_t tail = sizeof asked + ((c.flags & wire::kWithView) != 0 ? sizeof(View) : 0);
    if (c.body.size() < tail) return Error::bad_message;
    asked = load<wire::Steps>(c.body.view().end() - tail);
  }
  if ((c.flags & wire::kCommit) != 0) asked.step = 0;
  if (asked.step != 0 && (asked.step < c.last_step || asked.step <= c.settled_step)) return Error::bad_message;
  if (asked.undo_from != 0 && asked.undo_from <= c.settled_step) return Error::bad_message;
  c.steps = {asked.step, wire::earlier_step(c.steps.undo_from, asked.undo_from)};
  (asked.step == 0 ? c.settled_step : c.last_step) = std::max(c.last_step, asked.step);
  for (std::uint32_t i = 0; c.steps.undo_from != 0 && i < c.branches_used; i++) {
    if (!context_.can_reach(c.branches[i].node)) return Error::node_failure;
  }
  return Error::ok;
}

// The transaction's branch in this fragment, by its place in Coordination::branches; a new one at the first call.
std::uint16_t Coordinator::branch_for(Coordination& c, FragmentRef ref) const {
  for (std::uint32_t i = 0; i < c.branches_used; i++) {
    if (c.branches[i].ref == ref) return static_cast<std::uint16_t>(i);
  }
  if (c.branches_used == c.branches.size()) c.branches.emplace_back();
  RemoteBranch& b = c.branches[c.branches_used++];
  b.ref = ref;
  b.branch = b.last_write = 0;
  b.busy = b.wrote = b.locked = b.prepared = b.awaited = b.done = b.relayed = b.admitted = false;
  b.sent.clear();
  const Context::Home home = context_.home(ref);
  b.node = home.node;
  b.worker = home.worker;
  return static_cast<std::uint16_t>(c.branches_used - 1);
}

// Finds the first target of every operation. The first one of the transaction is the anchor, whose primary has to be on
// this worker.
Error Coordinator::plan_first_round(Coordination& c) {
  for (std::uint32_t i = 0; i < c.branches_used; i++) c.branches[i].sent.clear();
  for (std::size_t i = 0; i < c.operations.size(); i++) {
    RequestedOperation& o = c.operations[i];
    Bytes key, payload;
    const Operation op = operation_at(c, o, &key, &payload);
    const meta::Distribution& d = replicas_.table(op.table)->table->distribution;
    const meta::Phase phase = d.phase_at(c.view);
    const std::uint16_t bucket = meta::bucket_of(op.hash);
    const meta::Targets t =
        op.kind == Op::read ? meta::Targets{d.read_target(bucket, phase), 0, false} : d.write_targets(bucket, phase);
    // Transactions from before the commit point take their locks in the old fragment only.
    o.doubled = t.two && (op.kind >= Op::insert || meta::past_commit_point(phase));
    o.second = t.second;
    if ((op.flags & wire::kFollows) != 0 && op.kind >= Op::insert && d.next.empty() && c.branches_used > 0) {
      NDB_PROBE("txn.write_follows");
      o.doubled = o.follows = o.executed = true;
      o.second = t.first;
      continue;
    }
    o.range = (op.flags & wire::kRange) != 0;
    if (o.range) o.doubled = true, o.second = first_of_range(c, o, t.first);
    const std::uint16_t slot = branch_for(c, {op.table, o.range ? o.second : t.first});
    RemoteBranch& b = c.branches[slot];
    if (b.node == 0 || !context_.can_reach(b.node)) return Error::not_ready;
    b.awaited = true;
    if (slot == 0 && b.branch == 0) {
      const Replica* r = replicas_.find(b.ref);
      if (r == nullptr || !r->is_primary()) return Error::stale_view;
      if (r->role == Role::takeover) return Error::not_ready;
      if (b.node != context_.node || b.worker != context_.worker) return Error::stale_view;
    }
    b.sent.push_back(static_cast<std::uint16_t>(i));
  }
  return Error::ok;
}

// Finds the second target of every double write. False: one cannot be reached.
bool Coordinator::plan_second_round(Coordination& c) {
  for (std::uint32_t i = 0; i < c.branches_used; i++) c.branches[i].sent.clear();
  for (std::size_t i = 0; i < c.operations.size(); i++) {
    RequestedOperation& o = c.operations[i];
    if (o.error != Error::ok) o.doubled = false;
    if (!o.doubled) continue;
    Bytes key, payload;
    const Operation op = operation_at(c, o, &key, &payload);
    const auto send_to = [&](FragmentId fragment) {
      RemoteBranch& b = c.branches[branch_for(c, {op.table, fragment})];
      b.awaited = b.awaited || o.follows;
      b.sent.push_back(static_cast<std::uint16_t>(i));
      return b.node != 0 && context_.can_reach(b.node);
    };
    const auto send_further = [&](FragmentId fragment) { return fragment == o.second || send_to(fragment); };
    if (!(o.range ? std::ranges::all_of(fragments_of_range(c, o), send_further) : send_to(o.second))) return false;
  }
  return true;
}

namespace {

// An operation of the second round: the result of the first.
Operation double_write(const Coordination& c, const RequestedOperation& o, Operation op, Bytes* payload) {
  if (op.kind < Op::insert || o.follows) return op;  // of a read, only its lock
  const bool gone = op.kind == Op::remove;
  *payload = gone ? Bytes{} : c.results.view().substr(o.result_at, o.result_bytes);
  op.kind = static_cast<Op>(gone ? kDoubleRemove : kDoublePut);
  op.payload_bytes = static_cast<std::uint32_t>(payload->size());
  return op;
}

// The view since which every node group has its present primaries.
View view_of_primaries(const meta::Catalog& c) {
  View view = 0;
  for (const auto& [id, group] : c.groups) view = std::max(view, group.view);
  return view;
}

// Exact for small transactions, and a logarithm for others.
std::uint8_t weight_of(std::uint64_t writes) {
  constexpr std::uint64_t kExact = 190;
  return static_cast<std::uint8_t>(writes <= kExact ? writes
                                                    : kExact + static_cast<std::uint64_t>(std::bit_width(writes)));
}

std::uint16_t replay_flags_of(const Coordination& c) {
  const std::uint16_t flags = c.is_replayable ? kBranchReplayable : 0;
  return c.lineage.origin == c.txn.number ? flags : static_cast<std::uint16_t>(flags | kBranchWithLineage);
}

bool ends_a_wait(Error e) { return e == Error::lock_wait_timeout || e == Error::range_yielded; }

bool has_double_writes(const Coordination& c) {
  for (const RequestedOperation& o : c.operations) {
    if (o.doubled) return true;
  }
  return false;
}

}  // namespace

void Coordinator::send_round(std::uint32_t n, bool second) {
  Coordination& c = coordinations_[n];
  const bool whole = c.prepares_early();
  const bool doubled = has_double_writes(c);
  const bool wants_images = doubled && !second && !std::ranges::all_of(c.operations, &RequestedOperation::range);
  const std::uint8_t weight = weight_of(c.writes);
  const FragmentRef anchor = c.branches_used == 0 ? FragmentRef{} : c.branches[0].ref;
  const wire::Steps steps{c.steps.step, std::exchange(c.steps.undo_from, 0)};
  const bool with_steps = steps.step != 0 || steps.undo_from != 0;
  const std::uint16_t replay_flags = replay_flags_of(c);
  c.outstanding = 0;
  for (std::uint32_t i = 0; i < c.branches_used; i++) {
    RemoteBranch& b = c.branches[i];
    if (steps.undo_from != 0 && b.last_write >= steps.undo_from) {
      b.last_write = steps.undo_from - 1;
    } else if (b.sent.empty()) {
      if (c.finale != Coordination::Finale::all || i == 0 || !b.locked) continue;
      b.awaited = true;
      b.locked = false;  // this message stands for the branch_prepare that would confirm its locks
    }
    BranchExecute h{};
    h.coordinator = n;
    h.branch = b.branch;
    h.session = c.txn.session;
    h.number = c.txn.number;
    h.table = b.ref.table;
    h.fragment = b.ref.fragment;
    h.slot = static_cast<std::uint16_t>(i);
    h.flags = static_cast<std::uint8_t>(((c.flags & wire::kKeepGoing) && !second ? kBranchKeepGoing : 0) |
                                        (wants_images ? kBranchWantImages : 0) | (second ? kBranchNeedsView : 0) |
                                        (whole && doubled == second && i != 0 ? kBranchPrepare : 0));
    if (with_steps) h.flags |= kBranchWithSteps;
    if ((c.wait_flags & wire::kPatient) != 0) h.flags |= kBranchPatient;
    if (c.order.stage == LockOrder::Stage::attempting) h.flags |= kBranchAttempt;
    h.weight = weight;
    h.operations = static_cast<std::uint16_t>(b.sent.size());
    h.anchor = {anchor.table, anchor.fragment, replay_flags};
    h.view = c.view;
    Writer& w = context_.writer_to(b.node);
    const std::size_t at = wire::begin_message(w, Type::branch_execute, b.worker, context_.worker);
    w.put(h);
    if ((replay_flags & kBranchWithLineage) != 0) w.put(c.lineage);
    if (with_steps) w.put(steps);
    for (const std::uint16_t k : b.sent) {
      Bytes key, payload;
      Operation op = operation_at(c, c.operations[k], &key, &payload);
      b.locked = b.locked || op.kind != Op::read;
      if (op.kind >= Op::insert) b.last_write = steps.step, c.writes++;
      if (second) op = double_write(c, c.operations[k], op, &payload);
      w.put(op);
      w.raw(key);
      w.raw(payload);
    }
    if (second) w.u64(view_of_primaries(*context_.catalog));
    wire::end_message(w, at);
    b.busy = true;
    c.outstanding++;
  }
  if (c.outstanding == 0) round_done(n);
}

void Coordinator::on_reply(const wire::Message& m) {
  if (m.body.size() < sizeof(BranchReply)) return;
  const auto r = load<BranchReply>(m.body.data());
  if (!coordinations_.used(r.coordinator)) return;
  Coordination& c = coordinations_[r.coordinator];
  if (c.txn != r.txn() || r.slot >= c.branches_used || !c.branches[r.slot].busy) return;
  if (c.state != CoordinationState::executing) return;
  RemoteBranch& b = c.branches[r.slot];
  b.busy = false;
  b.branch = r.branch;
  b.wrote = (r.wrote & kBranchWrote) != 0;
  b.awaited = b.awaited || (r.wrote & kBranchReadSoon) != 0;
  if ((r.wrote & kBranchShowsOpenEpoch) != 0) context_.closed->note_shown_elsewhere();
  b.prepared = r.prepared != 0;
  c.outstanding--;
  if (r.error != Error::ok && !c.doomed) {
    c.doomed = c.steps.step != 0 && (r.branch == 0 || !wire::fails_alone(r.error));
    const bool is_consequence = r.error == Error::lock_wait_timeout && c.error != Error::ok && !c.doomed;
    if (!is_consequence && (c.doomed || c.error != Error::row_exists)) c.error = r.error;  // that one explains others
  }
  bool is_in_vain = r.error != Error::ok;  // what the other branches wait for
  if (c.results.size() + m.body.size() > limits::kResultBytesMax)
    return abort(r.coordinator, Error::result_too_large, true);
  Reader in(m.body.substr(sizeof r));
  for (std::uint16_t i = 0; i < r.results && i < b.sent.size(); i++) {
    const auto result = in.get<wire::OpResult>();
    const Bytes image = in.raw(result.bytes);
    if (in.bad()) break;
    RequestedOperation& o = c.operations[b.sent[i]];
    is_in_vain = is_in_vain || ends_a_wait(result.error);
    if (o.range) {
      take_range_result(c, o, b.ref.fragment, result.error, image);
      continue;
    }
    if (c.round != 1) {
      if (result.error != Error::lock_timeout && result.error != Error::lock_wait_timeout) continue;
      o.error = result.error;  // wire::kNoWait or kFailsAlone, in the row's second place
      o.result_bytes = 0;
      continue;
    }
    o.executed = true;
    o.error = result.error;
    o.result_at = static_cast<std::uint32_t>(c.results.size());
    o.result_bytes = static_cast<std::uint32_t>(image.size());
    c.results.raw(image);
  }
  if (c.order.stage == LockOrder::Stage::attempting && r.results < b.sent.size())
    c.order.stop = std::min<std::size_t>(c.order.stop, b.sent[r.results]);
  if (c.outstanding == 0) return round_done(r.coordinator);
  if (is_in_vain) end_waits(r.coordinator);
}

void Coordinator::round_done(std::uint32_t n) {
  Coordination& c = coordinations_[n];
  NDB_CHECK(c.outstanding == 0);
  const bool failed = c.error != Error::ok;
  if (failed && (c.steps.step == 0 || c.doomed)) return abort(n, c.error, true);
  if (c.round == 1 && !failed) {
    if (c.order.stage != LockOrder::Stage::none && continue_in_order(n)) return;
    if (c.operations.size() == 1 && follow_index_row(n)) return;
    c.round = 2;
    if (!plan_second_round(c)) return abort(n, Error::not_ready, true);
    if (has_double_writes(c)) return send_round(n, true);
  }
  if ((c.flags & wire::kCommit) != 0) return begin_commit(n);
  if (is_lone_range_with(c, wire::RangeLock::kOnlyRows | wire::RangeLock::kWithRows)) release_gaps(n);
  c.enter(CoordinationState::open);
  c.since = context_.now;
  reply(c, failed ? TxnState::undone : TxnState::open);
  if (failed) c.steps.undo_from = c.steps.step;
  c.error = Error::ok;
  c.operations.clear();
  clear_buffers({&c.body, &c.results}, kIdleBytesMax);
}

}  // namespace ndb::txn
