#include "txn/commit/participant.h"

#include "base/probe.h"
#include "meta/disruption.h"
#include "txn/commit/lost_branch.h"

namespace ndb::txn {

using wire::Op;
using wire::Operation;
using wire::OpResult;
using wire::TxnState;
using wire::Type;

namespace {
constexpr std::uint64_t kEndUnits = 4;  // of work, to end a cold branch
}  // namespace

Participant::Participant(Context& context, Replicas& replicas, RedoSpace& space, Replication& replication,
                         Clients& clients)
    : context_(context),
      replicas_(replicas),
      space_(space),
      replication_(replication),
      clients_(clients),
      branches_(limits::kBranchesMax),
      locks_(context, branches_),
      operations_(context, replicas, space, branches_, locks_, ranges_) {}

std::uint32_t Participant::open(Replica& r, const TxnId& t) {
  const std::uint32_t id = branches_.take();
  if (id == 0) return 0;
  context_.open++;
  r.branches++;
  Branch& branch = branches_[id];
  branch.txn = t;
  branch.replica = &r;
  return id;
}

[[gnu::noinline]] void Participant::end(std::uint32_t id, Slice slice) {
  Branch& branch = branches_[id];
  if (branch.state == BranchState::undoing) return;
  end_pieces(id);
  replicas_.retire(branch.changes);
  if (branch.state == BranchState::prepared || branch.state == BranchState::finishing) {
    if (Prepared* q = branch.replica->prepared.find(branch.txn)) q->branch = 0;
  }
  if (branch.direct) context_.views.end(branch.view);
  if (!branch.direct) unlist(id);
  branch.replica->undoing++;
  if (undo_some(id, slice)) return;
  NDB_PROBE("txn.undo_goes_on_later");
  branch.reset();
  branch.enter(BranchState::undoing);
  sliced_.push_back(id);
}

// True: the branch is gone.
bool Participant::undo_some(std::uint32_t id, Slice slice) {
  Branch& branch = branches_[id];
  if (!branch.holds_nothing() && !operations_.undo(id, slice)) return false;
  branch.replica->undoing--;
  branch.reset();
  close(id, branch);
  return true;
}

void Participant::close(std::uint32_t id, Branch& branch) {
  NDB_CHECK(branch.touched.empty());
  branch.replica->branches--;
  branch.replica = nullptr;
  branches_.give(id);
  context_.open--;
}

bool Participant::finish_undoing(Replica& r, Slice slice) {
  return r.undoing == 0 || std::ranges::all_of(sliced_, [&](std::uint32_t id) {
           return branches_[id].state != BranchState::undoing || branches_[id].replica != &r || undo_some(id, slice);
         });
}

// A branch may have ended since it was listed, and another one may have its number.
void Participant::continue_slices() {
  work::Doing doing("working on a large transaction");
  Slice undoing(context_);
  for (std::size_t n = sliced_.size(); n > 0; n--) {
    const std::uint32_t id = sliced_.front();
    sliced_.pop_front();
    if (branches_[id].state == BranchState::running) {
      run(id);
    } else if (branches_[id].state == BranchState::staging) {
      continue_pieces(id);
    } else if (branches_[id].state == BranchState::undoing) {
      if (!undo_some(id, undoing.share(kEndUnits))) sliced_.push_back(id);
    }
  }
}

void Participant::fail(std::uint32_t id, Error e) {
  if (branches_[id].direct) {
    answer_client(id, e, TxnState::aborted);
    return;
  }
  const bool logs_on_request =
      branches_[id].state == BranchState::logging && (branches_[id].flags & kBranchPrepare) == 0;
  if (branches_[id].moves_rows()) {
    tell_row_locked(id, false);
  } else if (logs_on_request || branches_[id].state == BranchState::staging) {
    tell_coordinator(id, Type::branch_prepared, e);
  } else {
    reply(id, e, false);
  }
  wire::is_loss(e) ? abandon(id) : end(id);
}

void Participant::kill(std::uint32_t id, Error why) {
  const Branch& branch = branches_[id];
  NDB_CHECK(branch.direct);
  NDB_CHECK(branch.state == BranchState::running || branch.state == BranchState::waiting);
  fail(id, why);
}

// A coordinator that is declared dead decides nothing more, but its link may last for most of a period of precedence.
bool Participant::knows(const TxnId& t) const {
  for (const std::uint32_t id : branches_) {
    const Branch& branch = branches_[id];
    if (branch.txn != t || branch.state == BranchState::orphaned) continue;
    if (branch.direct || branch.coordinator_node == 0 || context_.in_sync(branch.coordinator_node)) return true;
  }
  return false;
}

std::vector<Bytes> Participant::uncommitted_images(const Replica& r) const {
  std::vector<Bytes> images;
  for (const std::uint32_t id : branches_) {
    Bytes rest = branches_[id].replica == &r ? branches_[id].changes.view() : Bytes();
    for (ChangeView c; next_change(rest, &c);) {
      if (c.head.kind == ChangeKind::put) images.push_back(c.image);
    }
  }
  auto pending = r.pending.begin();
  Bytes records = r.buffer.view(r.buffer.begin()), body;
  RecordHead head;
  for (Sequence s = r.committed + 1; pending != r.pending.end() && next_record(records, &head, &body); s++) {
    if (pending->sequence != s || !(pending++)->straight) continue;
    if (ChangeView c; next_change(body, &c) && c.head.kind == ChangeKind::put) images.push_back(c.image);
  }
  return images;
}

// ---- operations

void Participant::start(const wire::Execute& head, Bytes operations, env::LinkId link, std::uint64_t session,
                        Replica& r) {
  const TxnId txn{session, head.number};
  const Outcome outcome = r.known_outcome(txn);
  if (outcome != Outcome::unknown) {  // committed: the client asks for the outcome, and whether it is durable
    const bool committed = outcome == Outcome::committed;
    clients_.refuse(link, 0, head.request, committed ? Error::outcome_unknown : Error::node_failure,
                    committed ? TxnState::unknown : TxnState::aborted);
    return;
  }
  const std::uint32_t id = open(r, txn);
  if (id == 0) {
    clients_.refuse(link, 0, head.request, Error::too_many_open);
    return;
  }
  Branch& branch = branches_[id];
  answers_client(branch, head, link);
  branch.flags = static_cast<std::uint8_t>((head.flags & wire::kKeepGoing) != 0 ? kBranchKeepGoing : 0);
  if ((head.reserved & wire::kPatient) != 0) branch.flags |= kBranchPatient;
  branch.request_operations(operations, head.operations);
  run(id);
}

void Participant::answers_client(Branch& branch, const wire::Execute& head, env::LinkId link) {
  branch.direct = true;
  branch.link = link;
  branch.request = head.request;
  branch.arrived = context_.arrival();
  branch.durable = (head.flags & wire::kDurable) != 0;
  branch.view = context_.catalog->view;
  context_.views.begin(branch.view);
}

namespace {
// True for a write of a transaction whose view writes this row only here, although this node's view already writes it
// to its new fragment, too. If such a transaction removed a row that another one has written to both, the new fragment
// would keep it, and no copy would correct that.
bool writes_once_too_late(const Branch& branch, const Operation& op) {
  const meta::Distribution& d = branch.replica->table.table->distribution;
  if (d.next.empty() || branch.view == 0 || static_cast<std::uint8_t>(op.kind) >= kDoublePut ||
      op.kind <= Op::read_exclusive) {
    return false;
  }
  if (meta::past_commit_point(d.phase) || d.phase < meta::Phase::doubling ||
      d.phase_at(branch.view) >= meta::Phase::doubling) {
    return false;
  }
  return d.moves(meta::bucket_of(op.hash));
}

// The rows of a large table are in no cache. Those of the next operations are fetched together.
constexpr std::uint16_t kFetchedTogether = 32;
void prefetch(const Branch& branch) {
  std::uint64_t existing[kFetchedTogether];
  std::size_t n = 0;
  const char* at = branch.input.data() + branch.input_at;
  for (auto left = std::min(branch.operations_left, kFetchedTogether); left > 0; left--) {
    const auto op = load<Operation>(at);
    branch.replica->rows.prefetch(op.hash);
    if (op.kind != Op::insert) existing[n++] = op.hash;
    at += sizeof op + op.key_bytes + op.payload_bytes;
  }
  for (const std::uint64_t hash : std::span(existing, n)) branch.replica->rows.prefetch_row(hash);
}
}  // namespace

// Executes the remaining operations; called again when a pending one can continue, and for the next slice.
void Participant::run(std::uint32_t id) {
  Branch& branch = branches_[id];
  branch.since = context_.now;
  if (context_.awaits_lease() && !branch.direct && !branch.moves_rows()) [[unlikely]] {
    context_.continue_at = std::min(context_.continue_at, context_.now + kMillisecond);
    return sliced_.push_back(id);
  }
  Slice slice(context_);
  if (branch.steps.undo_from != 0 && !operations_.roll_back(id, slice)) return sliced_.push_back(id);
  if ((branch.flags & kBranchRetract) != 0 && !operations_.retract(id, slice)) return sliced_.push_back(id);
  for (std::uint32_t done = 0; branch.operations_left > 0; done++) {
    if (slice.over() || swamped(branch)) {
      NDB_PROBE("txn.operations_go_on_later");
      return sliced_.push_back(id);
    }
    if (done % kFetchedTogether == 0 && branch.operations_left > 1) prefetch(branch);
    const char* at = branch.input.data() + branch.input_at;
    const auto op = load<Operation>(at);
    const Bytes key(at + sizeof op, op.key_bytes);
    const Bytes payload(key.data() + key.size(), op.payload_bytes);
    if (writes_once_too_late(branch, op)) {
      fail(id, Error::stale_view);
      return;
    }
    if (branch.results.size() > limits::kResultBytesMax) return fail(id, Error::result_too_large);
    const std::size_t results = branch.results.size();
    Progress progress =
        branch.attempts() ? operations_.attempt(id, op, key, payload) : operations_.execute(id, op, key, payload);
    if (progress == Progress::stopped) {
      branch.operations_left = 0;
      break;
    }
    if (progress == Progress::pending && branch.refusal != Error::ok && branch.waits_for_lock())
      progress = operations_.refuse(id, op);
    context_.step_results += branch.results.size() - results;
    if (progress == Progress::unfinished) return sliced_.push_back(id);
    if (progress == Progress::pending) {
      branch.enter(BranchState::waiting);
      return;
    }
    if (op.kind <= Op::remove) context_.traffic.count(*branch.replica, op.kind, op.hash, key);  // not a double write
    if (progress == Progress::failed && (branch.flags & kBranchKeepGoing) == 0) {
      const Error e = context_.serving() ? branch.first_error : Error::node_failure;  // it tells of the row (I6)
      return branch.steps.step != 0 && wire::fails_alone(e) ? await_request(id, e) : fail(id, e);
    }
    branch.input_at += sizeof op + op.key_bytes + op.payload_bytes;
    branch.operations_left--;
  }
  branch.input.clear();
  branch.input_at = 0;
  requests_done(id);
}

void Participant::requests_done(std::uint32_t id) {
  Branch& branch = branches_[id];
  if (needs_pieces(id)) {
    if (branch.direct) return begin_pieces(id);
    // The coordinator will ask again when no branch waits for a lock any more, and then waits as long as it takes.
    branch.flags = static_cast<std::uint8_t>(branch.flags & ~kBranchPrepare);
  }
  const bool logs = branch.live > 0 && (branch.direct || (branch.flags & kBranchPrepare) != 0);
  if (logs) {
    if (const Error e = admit_record(id); e != Error::ok) {
      fail(id, e);
    } else {
      append(id, branch.direct ? RecordKind::write : RecordKind::prepare);
    }
    return;
  }
  // Without a lease, what it has read may be stale.
  if (!context_.serving() && !branch.moves_rows()) return fail(id, Error::node_failure);
  if (branch.direct) return answer_client(id, branch.first_error, TxnState::committed);
  if ((branch.flags & kBranchPrepare) != 0 && branch.results_count == 0) branch.confirmed = true;  // as in on_prepare()
  if (!branch.moves_rows()) return await_request(id, Error::ok);
  branch.enter(BranchState::idle);
  tell_row_locked(id, true);
}

// Answers the coordinator. After an error, the coordinator has the step undone or aborts the branch.
void Participant::await_request(std::uint32_t id, Error e) {
  Branch& branch = branches_[id];
  branch.enter(BranchState::idle);
  reply(id, e, true);
  clear_buffers({&branch.input, &branch.results}, kIdleBytesMax);
  branch.results_count = 0;
}

void Participant::run_ready() {
  while (const std::uint32_t id = locks_.next_ready()) {
    branches_[id].enter(BranchState::running);
    run(id);
  }
}

void Participant::expire_waits() {
  locks_.wake_punctual();
  while (const std::uint32_t id = locks_.next_expired())
    fail(id, operations_.waits_for_disk(id) ? Error::disk_timeout : Error::lock_timeout);
}

// The operation that waits is tried once more.
void Participant::refuse_waits(std::uint32_t id, Error e) {
  Branch& branch = branches_[id];
  if (branch.state != BranchState::waiting && branch.state != BranchState::running) return;
  if (branch.refusal == Error::ok) branch.refusal = e;
  if (!branch.waits_for_lock()) return;
  locks_.leave(id);
  locks_.wake(id);
}

void Participant::give_up(const TxnId& t, env::LinkId link) {
  work::add(branches_.in_use() / 8);
  for (const std::uint32_t id : branches_) {
    const Branch& branch = branches_[id];
    if (branch.direct && branch.txn == t && branch.link == link) refuse_waits(id, Error::lock_wait_timeout);
  }
}

void Participant::break_wait(const BrokenWait& w) {
  const std::uint32_t id = w.branch;
  if (!branches_.used(id) || branches_[id].wait_ticket != w.ticket || !branches_[id].waits_for_lock()) return;
  if (w.error == Error::range_yielded) return refuse_waits(id, Error::range_yielded);
  NDB_PROBE("txn.victim_of_deadlock");
  locks_.leave(id);
  fail(id, branches_[id].is_patient() ? Error::deadlock : Error::lock_timeout);
}

// ---- records

// Without those that later ones have replaced; of a pieced record, their length.
Bytes Participant::changes_of_record(std::uint32_t id) {
  const Branch& branch = branches_[id];
  changes_.clear();
  if (branch.replica->stager == id) return changes_.u32(branch.staged_bytes), changes_.view();
  if (branch.dead == 0) return branch.changes.view();
  ChangeView c;
  Bytes rest = branch.changes.view();
  while (next_change(rest, &c)) {
    if (c.head.kind == ChangeKind::none) continue;
    changes_.put(c.head);
    changes_.raw(c.key);
    changes_.raw(c.image);
  }
  return changes_.view();
}

// The branch's changes, as `write` or `prepare`.
void Participant::append(std::uint32_t id, RecordKind kind) {
  Branch& branch = branches_[id];
  branch.enter(BranchState::logging);
  const Anchor* anchor = kind == RecordKind::prepare ? &branch.anchor : nullptr;
  replication_.append(*branch.replica,
                      {.kind = kind,
                       .txn = branch.txn,
                       .anchor = anchor,
                       .changes = branch.live,
                       .branch = id,
                       .pieced = branch.replica->stager == id},
                      changes_of_record(id));
  if (anchor != nullptr && replication_.can_relay(*branch.replica, branch.coordinator_node, branch.is_patient()))
    relay_prepared(id);
}

Error Participant::may_decide(std::uint32_t id, const TxnId& t) const {
  const bool here = branches_.used(id) && branches_[id].txn == t && branches_[id].state == BranchState::idle &&
                    branches_[id].replica->role == Role::primary;
  return here ? admit_record(id) : Error::node_failure;
}

void Participant::decide(std::uint32_t id, std::uint32_t coordination, Epoch epoch,
                         const std::vector<FragmentRef>& participants) {
  Branch& branch = branches_[id];
  branch.coordinator = coordination;
  branch.enter(BranchState::logging);
  const Bytes changes = changes_of_record(id);
  held_.clear();
  held_.u16(static_cast<std::uint16_t>(participants.size()));
  for (const FragmentRef& f : participants) {
    held_.u32(f.table);
    held_.u16(f.fragment);
  }
  held_.raw(changes);
  replication_.append(*branch.replica,
                      {.kind = RecordKind::decide,
                       .txn = branch.txn,
                       .changes = branch.live,
                       .branch = id,
                       .epoch = epoch,
                       .pieced = branch.replica->stager == id},
                      held_.view());
}

[[gnu::noinline]] void Participant::write_committed(std::uint32_t id, Epoch epoch) {
  branches_[id].epoch = epoch;
  answer_client(id, branches_[id].first_error, TxnState::committed);
}

void Participant::prepare_committed(std::uint32_t id) {
  end_pieces(id);
  Branch& branch = branches_[id];
  // In a takeover, the node was demoted since the record, and its successor's records about this transaction follow.
  // The coordinator needs an answer, because it may skip the views in which another node is the primary.
  if (branch.replica->role != Role::primary)
    return fail(id, why_branch_is_lost(*context_.catalog, branch.replica->ref));
  branch.enter(BranchState::prepared);
  branch.since = context_.now;
  Prepared& q = *branch.replica->prepared.find(branch.txn);
  q.branch = id;
  q.bound = branch.relayed_in != 0 ? branch.relayed_in : context_.epoch;  // the answer takes it to the coordinator
  if (branch.epoch != 0) {
    NDB_PROBE("txn.commit_when_prepared");
    unwanted_.push_back(id);
  } else if (branch.abort_wanted) {
    NDB_PROBE("txn.abort_when_prepared");
    unwanted_.push_back(id);  // not here: the stream must not grow while it is being read
  } else if ((branch.flags & kBranchPrepare) != 0) {
    reply(id, Error::ok, true);
  } else {
    tell_coordinator(id, Type::branch_prepared);
  }
}

void Participant::abort_unwanted() {
  while (!unwanted_.empty()) {
    const std::uint32_t id = unwanted_.back();
    unwanted_.pop_back();
    const Branch& branch = branches_[id];
    context_.counters.commits += branch.epoch != 0;
    if (!resolve(*branch.replica, branch.txn, branch.epoch != 0, branch.epoch)) continue;
    BranchMessage visible = message_of(id);
    visible.flags = kBranchVisible;
    context_.send(branch.coordinator_node, branch.coordinator_worker, Type::branch_done, visible);
  }
}

void Participant::commit_committed(std::uint32_t id) {
  tell_coordinator(id, Type::branch_done);
  end(id);
}

std::uint32_t Participant::decide_committed(std::uint32_t id) {
  const std::uint32_t coordination = branches_[id].coordinator;
  end(id);
  return coordination;
}

// Another replica may hold the record and become the primary: a client may not be told that it is aborted.
void Participant::withdrawn(std::uint32_t id) {
  if (branches_[id].direct) {
    NDB_PROBE("txn.cut_a_write");
    answer_client(id, Error::outcome_unknown, TxnState::unknown);
  } else if (branches_[id].state == BranchState::finishing) {
    // The branch is committed and visible, but its commit record is dropped here. The new primary will learn of the
    // decision from the anchor and append another; or this node will, if it is the primary again before that.
    NDB_PROBE("txn.cut_a_finishing_branch");
    end(id);
  } else {
    fail(id, why_branch_is_lost(*context_.catalog, branches_[id].replica->ref));
  }
}

std::uint32_t Participant::decide_withdrawn(std::uint32_t id) {
  const std::uint32_t coordination = branches_[id].coordinator;
  end(id);
  return coordination;
}

// Commits or aborts a prepared transaction, whether a branch holds its locks or it was inherited from an earlier
// primary. True: its changes are visible now. Otherwise they are when the record is committed.
bool Participant::resolve(Replica& r, const TxnId& t, bool commit, Epoch epoch) {
  Prepared* q = r.prepared.find(t);
  if (q == nullptr || q->resolved) return false;
  q->resolved = true;  // once; the record erases the entry on every replica when it is committed
  const std::uint32_t id = q->branch;
  const Sequence sequence = replication_.append(
      r,
      {.kind = commit ? RecordKind::commit : RecordKind::abort, .txn = t, .branch = commit ? id : 0, .epoch = epoch});
  if (id == 0) return false;
  if (!commit) {
    abandon(id);
    return false;
  }
  branches_[id].enter(BranchState::finishing);
  replicas_.before_changes(r, epoch);
  return show(id, sequence, Slice(context_));
}

// ---- changes around it

void Participant::advance_views(const meta::Catalog& before) {
  for (const std::uint32_t id : branches_) {
    Branch& branch = branches_[id];
    if (!branch.direct || branch.state != BranchState::waiting || branch.view != before.view) continue;
    if (is_used_alike(branch.replica->ref.table, before, *context_.catalog))
      context_.views.advance(&branch.view, context_.catalog->view);
  }
}

void Participant::client_down(env::LinkId link) {
  for (const std::uint32_t id : branches_) {
    Branch& branch = branches_[id];
    if (!branch.direct || branch.link != link) continue;
    branch.link = 0;
    if (branch.state == BranchState::waiting || branch.state == BranchState::running) fail(id, Error::node_failure);
  }
}

void Participant::node_down(NodeId node) {
  Slice slice(context_);
  for (const std::uint32_t id : branches_) {
    Branch& branch = branches_[id];
    if (branch.direct || branch.coordinator_node != node) continue;
    if (branch.state == BranchState::logging) {
      branch.abort_wanted = false;  // becomes prepared, then asks the anchor
    } else if (branch.confirmed) {
      cut_off_.emplace_back(id, branch.txn);
    } else if (branch.state != BranchState::prepared && branch.state != BranchState::finishing) {
      abandon(id, slice.share(kEndUnits));
    }
  }
}

// Until then, a snapshot could show a later writer of these rows without the transaction that has read them.
void Participant::end_confirmed() {
  std::erase_if(cut_off_, [&](const auto& cut) {
    const auto& [id, txn] = cut;
    if (!branches_.used(id) || branches_[id].txn != txn || !branches_[id].confirmed) return true;
    const NodeId node = branches_[id].coordinator_node;
    if (!context_.can_reach(node) && context_.in_sync(node)) return false;
    return abandon(id), true;
  });
}

void Participant::demote(Replica& r, Role role) {
  NDB_CHECK(role == Role::backup || role == Role::joining);
  r.role = role;  // first: those whose branches fail must not open new ones
  r.frozen_waiters.clear();
  r.frozen_from = r.frozen_to = 0;
  if (r.branches == 0) return;
  work::add(branches_.in_use() / 8);
  for (const std::uint32_t id : branches_) {
    if (branches_[id].replica != &r) continue;
    switch (branches_[id].state) {
      case BranchState::logging:
      case BranchState::finishing:
      case BranchState::undoing:
        break;  // their record is in the stream, or they end anyway
      case BranchState::prepared:
      case BranchState::orphaned:
        end(id);  // as at any backup, only an entry in Replica::prepared is left
        break;
      default:
        fail(id, why_branch_is_lost(*context_.catalog, r.ref));
    }
  }
}

// The locks that a participant holds for a reorganisation, on the rows that it moves.

std::uint32_t Participant::hold_rows(Replica& r) {
  const std::uint32_t id = open(r, {});
  if (id != 0) branches_[id].enter(BranchState::idle);
  return id;
}

LockTable::Grant Participant::share(std::uint32_t id, store::RowRef row) {
  if (locks_.contended(branches_[id].replica->rows.row(row)->lock)) return LockTable::Grant::wait;
  std::size_t touched = 0;
  return locks_.acquire(id, row, LockMode::shared, &touched);
}

bool Participant::request_row(Replica& r, Bytes key, std::uint64_t hash) {
  const std::uint32_t id = open(r, {0, hash});
  if (id == 0) return false;
  held_.clear();
  held_.put(Operation{Op::read_shared, 0, static_cast<std::uint16_t>(key.size()), 0, r.ref.table, hash});
  held_.raw(key);
  branches_[id].wanted_key = key;
  branches_[id].request_operations(held_.view(), 1);
  run(id);
  return true;
}

// The end of request_row: the lock is held, or the row is gone by now (no image), or it must be tried again (!ok).
void Participant::tell_row_locked(std::uint32_t id, bool ok) {
  const Branch& branch = branches_[id];
  Reader in(branch.results.view());
  const auto result = in.get<OpResult>();
  const std::string image(ok && result.error == Error::ok ? in.raw(result.bytes) : Bytes{});
  const std::string key = branch.wanted_key;
  if (row_locked) row_locked(branch.replica->ref, id, ok, image, key, branch.txn.number);
}

void Participant::release_rows(std::uint32_t id) {
  if (branches_.used(id) && branches_[id].moves_rows()) end(id);
}

// Open transactions do not matter, whatever they have locked: their changes enter no checksum before they commit.
bool Participant::commits_in(const Replica& r, std::uint16_t from, std::uint16_t to) const {
  if (r.branches == 0) return false;
  for (const std::uint32_t id : branches_) {
    const Branch& branch = branches_[id];
    if (branch.replica != &r || !branch.commit_under_way()) continue;
    for (const Touched& t : branch.touched) {
      const std::uint16_t b = meta::bucket_of(t.hash);
      if ((t.removed || t.change != Touched::kNone) && b >= from && b < to) return true;
    }
  }
  return false;
}

}  // namespace ndb::txn
