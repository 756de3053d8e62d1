// What a participant says to coordinators and clients, and hears from them.
#include "base/probe.h"
#include "txn/commit/lost_branch.h"
#include "txn/commit/participant.h"
#include "txn/reads/closed_epochs.h"

namespace ndb::txn {

using wire::TxnState;
using wire::Type;

namespace {
// Not one that merely has the same number.
const Prepared* prepared_for(const Replica& r, const BranchMessage& m) {
  const Prepared* q = r.prepared.find(m.txn());
  return q != nullptr && q->anchor.ref() == m.anchor.ref() ? q : nullptr;
}
}  // namespace

void Participant::on_message(const wire::Message& m, NodeId from) {
  const auto type = static_cast<Type>(m.type);
  if (type == Type::branch_execute) {
    on_execute(m, from);
    return;
  }
  if (m.body.size() < sizeof(BranchMessage)) return;
  const auto b = load<BranchMessage>(m.body.data());
  if (type == Type::branch_prepare) on_prepare(b, from, m.from);
  if (type == Type::branch_commit) on_commit(b, from, m.from);
  if (type == Type::branch_abort) on_abort(b);
  if (type == Type::branch_abort && (b.flags & kBranchAwaited) != 0) context_.send(from, m.from, Type::branch_done, b);
  if (type == Type::branch_answer) on_answer(b);
  const std::uint32_t id = type == Type::branch_give_up ? find(b) : 0;
  if (id == 0) return;
  (b.flags & kBranchOnlyRows) != 0 ? ranges_.keep_only_rows(id) : refuse_waits(id, Error::lock_wait_timeout);
}

void Participant::on_answer(const BranchMessage& m) {
  Replica* r = replicas_.find(m.ref());
  if (r == nullptr || !r->is_primary() || prepared_for(*r, m) == nullptr) return;
  if ((m.flags & kBranchBound) == 0) return void(resolve(*r, m.txn(), m.error == Error::ok, m.epoch));
  NDB_PROBE("txn.bound_raised");
  Prepared& q = *r->prepared.find(m.txn());
  q.bound = std::max(q.bound, Epoch{m.epoch});
}

// Whether a new branch may be opened.
Error Participant::admit_branch(const BranchExecute& h, const Replica* r, NodeId from) const {
  // (A view older than the fragment means another fragment of the same number, from a reorganisation that was rolled
  // back. Barriers do not wait for a node that was declared dead, so the rows it means may have moved on and been
  // removed here.)
  if (r == nullptr || r->role != Role::primary || !context_.serving() || h.view < r->born || !context_.in_sync(from)) {
    return Error::stale_view;
  }
  // A client may give two transactions the same number. Messages and records could not tell their branches apart.
  const TxnId txn{h.session, h.number};
  const Branches* open = open_in_.find(txn);
  const auto here = [&](std::uint32_t id) { return branches_[id].replica == r; };
  if (r->prepared.find(txn) != nullptr || (open != nullptr && std::ranges::any_of(open->all, here)))
    return Error::node_failure;
  // A double write, unlike writes of this node's view: see writes_once_too_late().
  if ((h.flags & kBranchWantImages) != 0 && h.view > context_.catalog->view) return Error::not_ready;
  return Error::ok;
}

inline Error Participant::open_for(const BranchExecute& h, const wire::Lineage& lineage, NodeId from,
                                   std::uint32_t* id) {
  const TxnId txn{h.session, h.number};
  Replica* r = replicas_.find({h.table, h.fragment});
  if (const Error e = admit_branch(h, r, from); e != Error::ok) return e;
  *id = lineage.origin != h.number ? relative_in({h.session, lineage.origin}, r->ref) : 0;
  if (*id != 0) {
    if (branches_[*id].txn.number > h.number || branches_[*id].commit_under_way()) return Error::node_failure;
    inherit(*id, txn);
  } else {
    *id = open(*r, txn);
    if (*id == 0) return Error::too_many_open;
    branches_[*id].base = lineage.base;
  }
  Branch& branch = branches_[*id];
  branch.origin = lineage.origin;
  branch.coordinator_node = from;
  branch.coordinator = h.coordinator;
  branch.slot = h.slot;
  branch.anchor = {h.anchor.table, h.anchor.fragment, 0};
  branch.view = h.view;
  list(*id);
  return Error::ok;
}

void Participant::on_execute(const wire::Message& m, NodeId from) {
  if (m.body.size() < sizeof(BranchExecute)) return;
  const auto h = load<BranchExecute>(m.body.data());
  const TxnId txn{h.session, h.number};
  Reader rest(m.body.substr(sizeof h));
  const wire::Lineage lineage = read_lineage(h, rest);
  std::uint32_t id = h.branch;
  Error e = Error::ok;
  if ((h.flags & kBranchNeedsView) != 0 && load<View>(m.body.end() - sizeof(View)) > context_.catalog->view) {
    e = Error::not_ready;  // the coordinator then aborts a branch that is open here
  } else if (id != 0) {
    if (id == kUnnumberedBranch) id = hand_over(txn, {h.table, h.fragment}, h.coordinator, h.slot);
    const bool here = branches_.used(id) && branches_[id].txn == txn && branches_[id].state == BranchState::idle;
    if (!here) e = why_branch_is_lost(*context_.catalog, {h.table, h.fragment});
  } else {
    e = open_for(h, lineage, from, &id);
    if (e == Error::ok) branches_[id].coordinator_worker = m.from;
  }
  if (e != Error::ok) {
    context_.send(
        from, m.from, Type::branch_reply,
        BranchReply{h.coordinator, e == Error::not_ready ? h.branch : 0, h.session, h.number, h.slot, e, 0, 0, 0});
    return;
  }
  branches_[id].flags = h.flags;
  branches_[id].weight = h.weight;
  branches_[id].is_replayable = (h.anchor.reserved & kBranchReplayable) != 0;
  branches_[id].replays = lineage.base != 0;
  branches_[id].held_in = lineage.base == branches_[id].base ? lineage.held_in : 0;
  branches_[id].steps = (h.flags & kBranchWithSteps) != 0 ? rest.get<wire::Steps>() : wire::Steps{};
  if ((h.flags & kBranchRetract) != 0) {
    if (branches_[id].attempt == nullptr) return fail(id, Error::bad_message);
    Attempt& attempt = *branches_[id].attempt;
    attempt.kept = rest.u16();
    if (attempt.kept >= attempt.savepoints.size())
      return fail(id, Error::bad_message);  // a direct request came between
  }
  branches_[id].request_operations(rest.raw(rest.left()), h.operations);
  if (branches_[id].attempts()) operations_.begin_attempt(id);
  run(id);
}

std::uint32_t Participant::find(const BranchMessage& m) const {
  auto fits = [&](std::uint32_t id) {
    const Branch& b = branches_[id];
    return b.txn == m.txn() && b.replica->ref == m.ref() && !b.direct && b.anchor.ref() == m.anchor.ref();
  };
  if (branches_.used(m.branch) && fits(m.branch)) return m.branch;
  const Branches* open = open_in_.find(m.txn());
  if (open == nullptr) return 0;
  const auto found = std::ranges::find_if(open->all, fits);
  return found == open->all.end() ? 0 : *found;
}

void Participant::on_prepare(const BranchMessage& m, NodeId from, WorkerId from_worker) {
  const std::uint32_t id =
      m.branch == kUnnumberedBranch ? hand_over(m.txn(), m.ref(), m.coordinator, m.slot) : m.branch;
  Error e = Error::node_failure;
  if (branches_.used(id) && branches_[id].txn == m.txn() && branches_[id].state == BranchState::idle) {
    if (needs_pieces(id)) return begin_pieces(id);
    if (branches_[id].live > 0) {
      e = admit_record(id);
    } else if (context_.serving()) {
      e = Error::ok;
    }
  }
  if (e != Error::ok) {
    BranchMessage answer = m;
    answer.error = e == Error::node_failure ? why_branch_is_lost(*context_.catalog, m.ref()) : e;
    context_.send(from, from_worker, Type::branch_prepared, answer);
    return;
  }
  Branch& branch = branches_[id];
  branch.flags = static_cast<std::uint8_t>(branch.flags & ~kBranchPrepare);
  branch.anchor = m.anchor;
  if (branch.live > 0) {
    append(id, RecordKind::prepare);
  } else {
    branch.confirmed = true;
    tell_coordinator(id, Type::branch_prepared);
  }
}

void Participant::on_commit(const BranchMessage& m, NodeId from, WorkerId from_worker) {
  Replica* r = replicas_.find(m.ref());
  if (r == nullptr || !r->is_primary()) return;  // the coordinator retries with the primary of that time
  if ((m.flags & kBranchRelayed) != 0) {
    const std::uint32_t id = find(m);
    if (id == 0) return;
    from = branches_[id].coordinator_node;
    from_worker = branches_[id].coordinator_worker;
  }
  if (const Prepared* q = prepared_for(*r, m)) {
    if (q->resolved) return;  // a duplicate
    context_.counters.commits += q->branch != 0;
    if (!resolve(*r, m.txn(), true, m.epoch)) return;
    BranchMessage answer = m;
    answer.flags = kBranchVisible;
    context_.send(from, from_worker, Type::branch_done, answer);
    return;
  }
  if (const std::uint32_t id = find(m)) {
    if (branches_[id].state == BranchState::logging) branches_[id].epoch = m.epoch;  // a relay has overtaken the ack
    if (branches_[id].state == BranchState::idle && branches_[id].live == 0) commit_committed(id);  // nothing to commit
    return;
  }
  if (r->role == Role::primary) context_.send(from, from_worker, Type::branch_done, m);
}

void Participant::on_abort(const BranchMessage& m) {
  if ((m.flags & kBranchUnheard) != 0) return close_direct(m.txn(), m.ref());  // it may have been prepared meanwhile
  Replica* r = replicas_.find(m.ref());
  const std::uint32_t id = find(m);
  if (id != 0 && (m.flags & kBranchKept) == 0) branches_[id].is_replayable = false;
  if (r != nullptr && r->is_primary() && prepared_for(*r, m) != nullptr) {
    resolve(*r, m.txn(), false, 0);
  } else if (id != 0) {
    if (branches_[id].state == BranchState::logging) {
      branches_[id].abort_wanted = true;  // its prepare record is not committed yet
    } else {
      abandon(id);
    }
  }
}

// Many requests at once each get a slice, and their answers add up. True: this one goes on in a later step.
bool Participant::swamped(const Branch& branch) {
  const env::LinkId link = context_.links[branch.coordinator_node];
  const bool congested = link != 0 && context_.out->backlog(link) > limits::kFrameBytesFull;
  if (!congested && context_.step_results < limits::kReadBytesMax) return false;
  context_.continue_soon();
  return true;
}

void Participant::reply(std::uint32_t id, Error e, bool stays) {
  const Branch& branch = branches_[id];
  if (branch.coordinator_node == 0 || !context_.can_reach(branch.coordinator_node)) return;
  Writer& w = context_.writer_to(branch.coordinator_node);
  const std::size_t at = wire::begin_message(w, Type::branch_reply, branch.coordinator_worker, context_.worker);
  write_reply(w, id, e, stays);
  wire::end_message(w, at);
}

void Participant::write_reply(Writer& w, std::uint32_t id, Error e, bool stays) const {
  const Branch& branch = branches_[id];
  // By this node's view: the comparison asks this node, too.
  const bool compared = branch.replica->table.table->distribution.phase >= meta::Phase::deciding;
  std::uint8_t news = branch.live > 0 ? kBranchWrote : 0;
  if (compared) news |= kBranchReadSoon;
  if (context_.closed->has_shown_open_epoch()) news |= kBranchShowsOpenEpoch;
  w.put(BranchReply{branch.coordinator, stays ? id : 0, branch.txn.session, branch.txn.number, branch.slot, e,
                    branch.results_count, static_cast<std::uint8_t>((branch.flags & kBranchPrepare) != 0 ? 1 : 0),
                    news});
  w.raw(branch.results.view());
}

// The coordinator takes the first of two equal answers: this one, or that of prepare_committed().
[[gnu::noinline]] void Participant::relay_prepared(std::uint32_t id) {
  const Branch& branch = branches_[id];
  if (branch.results.size() > kIdleBytesMax) return;
  const bool has_results = (branch.flags & kBranchPrepare) != 0;
  held_.clear();
  has_results ? write_reply(held_, id, Error::ok, true) : held_.put(message_of(id));
  replication_.relay(*branch.replica, {branch.coordinator_node, branch.coordinator_worker},
                     has_results ? Type::branch_reply : Type::branch_prepared, held_.view());
  note_relay(id);
}

BranchMessage Participant::message_of(std::uint32_t id) const {
  const Branch& branch = branches_[id];
  const FragmentRef ref = branch.replica->ref;
  return {branch.coordinator,
          id,
          branch.txn.session,
          branch.txn.number,
          ref.table,
          ref.fragment,
          branch.slot,
          branch.anchor,
          Error::ok,
          0,
          0};
}

void Participant::tell_coordinator(std::uint32_t id, Type type, Error e) {
  const Branch& branch = branches_[id];
  if (branch.coordinator_node == 0) return;
  BranchMessage m = message_of(id);
  m.error = e;
  context_.send(branch.coordinator_node, branch.coordinator_worker, type, m);
}

void Participant::answer_client(std::uint32_t id, Error e, TxnState state) {
  const Branch& branch = branches_[id];
  const bool committed = state == TxnState::committed;
  if (branch.link != 0) {
    Writer& w = context_.closed->writer_for_end(branch.link, {committed ? branch.epoch : 0, branch.durable, e});
    const std::size_t at = wire::begin_message(w, Type::execute_reply, 0, context_.worker);
    const std::uint16_t results = branch.straight ? 1 : branch.results_count;
    w.put(wire::ExecuteReply{branch.request, e, state, stalled(), results, 0, context_.catalog->view});
    branch.straight ? w.put(wire::OpResult{Error::ok, 0, 0}) : w.raw(branch.results.view());
    wire::end_message(w, at);
  }
  context_.counters.transaction_time.add(context_.now - branch.arrived);
  context_.counters.commits += committed;
  context_.counters.aborts += state == TxnState::aborted;
  end(id);
}

// ---- in doubt

void Participant::ask_anchors() {
  for (const std::uint32_t id : branches_) {
    Branch& branch = branches_[id];
    if (context_.now - branch.since < 200 * kMillisecond) continue;
    if (branch.unheard && context_.now - branch.asked >= kSecond) {  // its abort may have come before it was opened
      branch.asked = context_.now;
      BranchMessage question = message_of(id);
      question.flags = kBranchUnheard;
      context_.send(branch.coordinator_node, branch.coordinator_worker, Type::branch_ask, question);
    }
    if (branch.state != BranchState::prepared) continue;
    if (context_.now - branch.asked < 100 * kMillisecond) continue;
    branch.asked = context_.now;
    ask_anchor(branch.txn, branch.anchor, branch.replica->ref, id);
  }
}

void Participant::ask_anchor(const TxnId& t, const Anchor& anchor, FragmentRef ref, std::uint32_t id) {
  const Context::Home home = context_.home(anchor.ref());
  BranchMessage m{0, id, t.session, t.number, ref.table, ref.fragment, 0, anchor, Error::ok, 0, 0};
  if (home.node != 0) return context_.send(home.node, home.worker, Type::branch_ask, m);
  const meta::Table* table = context_.catalog->table(+anchor.table);
  const bool drained = home.exists && table->distribution.groups[anchor.fragment] == kNoGroup;
  if (!drained && (anchor.table >= context_.catalog->next_table || table != nullptr)) return;
  // The anchor is gone. If its coordinator had decided, it repeats the commit within this time.
  if (context_.now - anchor_missed_.try_emplace(+anchor.table, context_.now).first->second < kSecond) return;
  m.error = Error::no_such_table;
  context_.send(context_.node, context_.worker, Type::branch_answer, m);
}

}  // namespace ndb::txn
