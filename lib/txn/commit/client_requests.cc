#include "txn/commit/client_requests.h"

#include <algorithm>
#include <utility>

#include "base/probe.h"
#include "txn/reads/deferred_reads.h"
#include "txn/commit/held_messages.h"
#include "txn/commit/operation_input.h"
#include "txn/locks/fences.h"
#include "txn/locks/table_gate.h"
#include "txn/reads/closed_epochs.h"
#include "txn/reads/sent_rows.h"
#include "wire/short_rows.h"

namespace ndb::txn {

using wire::Execute;
using wire::ExecuteReply;
using wire::Op;
using wire::Operation;
using wire::OpResult;
using wire::TxnState;

namespace {
constexpr std::uint16_t kReadsAtOnce = 4096;  // more take a branch, which works in slices
}  // namespace

// Whether a new transaction may begin.
inline Error ClientRequests::admit(const Clients::Client& client, env::LinkId link) const {
  if (!context_.serving() || context_.stopping || !context_.roles_settled) return Error::not_ready;
  const NodeId single = context_.catalog->single_user;
  if (single != 0 && client.api_node != single) return Error::single_user;
  return context_.out->backlog(link) > limits::kFrameBytesFull ? Error::too_many_open : Error::ok;
}

Error ClientRequests::authorise(const Clients::Client& client, const Execute& head, Bytes operations) const {
  Operation op, last{};
  Bytes key, payload;
  const bool reader = !client.restricted->has(env::Right::write);
  std::size_t row_bytes = 0, bytes = 0;  // that a reader could get
  for (std::uint16_t i = 0; i < head.operations && next_operation(operations, &op, &key, &payload); last = op, i++) {
    if (const TableState* t = reader && op.table != last.table ? replicas_.table(op.table) : nullptr)
      row_bytes = t->shape.image_bytes_max();
    bytes += wire::has_short_row(op) ? std::min(row_bytes, wire::kShortRowBytes) : row_bytes;
    if (bytes > limits::kReadBytesMax) return Error::result_too_large;
    if (op.table == last.table && op.kind == last.kind) continue;
    if (op.kind >= Op::read_exclusive ? !clients_.allows(client, env::Right::write, op.table)
                                      : op.kind == Op::read_shared && !clients_.may_share_lock(client, op.table))
      return Error::no_write_right;
    if (!clients_.allows(client, right_for(wire::Type::execute), op.table)) return Error::no_read_right;
  }
  return client.restricted->has(env::Right::read) ? Error::ok : Error::no_read_right;
}

void ClientRequests::on_replay(wire::Message m, env::LinkId link) {
  if (m.body.size() < sizeof(wire::ReplayHead) + sizeof(Execute) || clients_.find(link) == nullptr) return;
  const auto replay = load<wire::ReplayHead>(m.body.data());
  m.body.remove_prefix(sizeof replay);
  const auto head = load<Execute>(m.body.data());
  const wire::Lineage& lineage = replay.lineage;
  const bool is_ordered = lineage.origin <= lineage.base && lineage.base < head.number;
  if (!is_ordered || lineage.origin == 0 || lineage.held_in == 0 || head.reserved != 0 ||
      (head.flags & (wire::kCommit | wire::kBrief)) != 0)
    return clients_.refuse(link, m.from, head.request, Error::bad_message);
  if (context_.catalog->view < replay.view) return clients_.refuse(link, m.from, head.request, Error::not_ready);
  on_execute(m, link, &replay);
}

void ClientRequests::on_execute(const wire::Message& m, env::LinkId link, const wire::ReplayHead* replay) {
  const Clients::Client* client = clients_.find(link);
  if (m.body.size() < sizeof(Execute) || client == nullptr) return;
  const auto head = load<Execute>(m.body.data());
  const Bytes operations = m.body.substr(sizeof head);
  if ((head.reserved & (wire::kGiveUp | wire::kDirect | wire::kReport)) != 0) [[unlikely]]
    return on_aside(head, operations, link, *client);
  const bool whole = (head.flags & (wire::kBegin | wire::kCommit)) == (wire::kBegin | wire::kCommit);
  if (!whole && replay == nullptr && context_.held->keep(m, link, 0)) return;
  auto refuse = [&](Error e) { clients_.refuse(link, m.from, head.request, e); };
  if (const Error e = client->restricted ? authorise(*client, head, operations) : Error::ok; e != Error::ok) {
    const bool alone = (head.flags & (wire::kWithSteps | wire::kBegin | wire::kCommit)) == wire::kWithSteps;
    if (alone && wire::fails_alone(e)) return clients_.refuse(link, m.from, head.request, e, TxnState::undone);
    coordinator_.abandon({client->session, head.number}, link);
    return refuse(e);
  }
  if ((head.flags & wire::kBegin) != 0) {
    if (const Error e = admit(*client, link); e != Error::ok) return refuse(e);
  }
  if (client->names_users && (head.flags & wire::kCommit) != 0) [[unlikely]] {
    if (const TxnId txn{client->session, head.number}; !context_.fences->admits_commit(txn, link)) {
      coordinator_.abandon(txn, link);
      return refuse(Error::fenced);
    }
  }
  if (!context_.catalog->locks.empty()) [[unlikely]] {
    if (refuse_for_table_lock(m, link, client->session)) return;
  }
  if (const View view = view_of(head.flags, operations); view > dropped_.settled_view()) [[unlikely]] {
    if (dropped_.holds_back(head, operations, view)) {
      if ((head.reserved & wire::kResends) != 0)
        return clients_.refuse(link, m.from, head.request, Error::stale_view, TxnState::open);
      coordinator_.abandon({client->session, head.number}, link);
      return refuse(Error::stale_view);
    }
    const bool writer = !client->restricted || client->restricted->has(env::Right::write);
    if (writer && view > context_.catalog->view) context_.writer_is_ahead(view);
  }
  if (!whole) return coordinator_.on_request(head, operations, link, client->session, replay);
  if (head.operations == 0) {
    clients_.refuse(link, m.from, head.request, Error::ok, TxnState::committed);
    return;
  }
  if (head.number == 0) return refuse(Error::bad_message);
  const bool reads = operations.size() >= sizeof(Operation) && load<Operation>(operations.data()).kind == Op::read;
  if (reads && (load<Operation>(operations.data()).flags & wire::kFollows) != 0) [[unlikely]]
    return coordinator_.on_request(head, operations, link, client->session);
  if (reads && head.operations <= kReadsAtOnce && read_now(head, operations, link, m)) return;
  if (context_.replayed_view != Context::kAllReplayed) [[unlikely]]  // only a coordinator's message can be held
    return coordinator_.on_request(head, operations, link, client->session);
  if (head.operations == 1 && write_now(head, operations, link, client->session)) return;
  Replica* only = nullptr;
  if (const Error e = find_only(head, operations, &only); e != Error::ok) return refuse(e);
  if (only != nullptr) {
    participant_.start(head, operations, link, client->session, *only);
  } else {
    coordinator_.on_request(head, operations, link, client->session);
  }
}

// False: no lock is in the way. A commit that the global read lock holds back leaves its transaction open, if it can.
[[gnu::noinline]] bool ClientRequests::refuse_for_table_lock(const wire::Message& m, env::LinkId link,
                                                             std::uint64_t session) {
  const auto head = load<Execute>(m.body.data());
  const Bytes operations = m.body.substr(sizeof head);
  const TxnId txn{session, head.number};
  if (context_.gate->admit(txn, head.operations, operations) == Error::ok) {
    if (!context_.gate->holds_back_commit(txn, link, head, operations)) return false;
    if ((head.reserved & wire::kResends) != 0) {
      clients_.refuse(link, m.from, head.request, Error::not_ready, TxnState::open);
      return true;
    }
  }
  coordinator_.abandon(txn, link);
  clients_.refuse(link, m.from, head.request, Error::lock_timeout);
  return true;
}

// A message about an open transaction that is no request to its coordinator.
[[gnu::noinline]] void ClientRequests::on_aside(const Execute& head, Bytes body, env::LinkId link,
                                                const Clients::Client& client) {
  const TxnId txn{client.session, head.number};
  if ((head.reserved & wire::kGiveUp) != 0) {
    if (!coordinator_.give_up(txn, link)) participant_.give_up(txn, link);
    return;
  }
  const bool reports = (head.reserved & wire::kReport) != 0;
  if (reports && (head.flags & wire::kAbort) != 0) return coordinator_.on_lost_request(txn, link, body);
  if (reports && (head.flags & wire::kBegin) == 0) return coordinator_.on_report(txn, link, body);
  Reader in(body);
  const auto target = in.get<wire::DirectTarget>();
  if (in.bad()) return;
  ExecuteReply reply{head.request, Error::ok, TxnState::open, 0, 0, 0, context_.catalog->view};
  if ((head.flags & wire::kAbort) != 0) {
    participant_.close_direct(txn, {target.table, target.fragment});
  } else if (reports) {
    if (allows_direct(target, link) && context_.held->is_calm() && coordinator_.admit_branch(txn, link, target))
      reply.reserved2 = wire::kBranchAdmitted;
  } else if (allows_direct(target, link) && run_direct(head, target, in.raw(in.left()), link)) {
    return;
  }
  save(wire::add_message(context_.writer(link), wire::Type::execute_reply, 0, context_.worker, sizeof reply), reply);
}

bool ClientRequests::allows_direct(const wire::DirectTarget& target, env::LinkId link) const {
  const meta::Catalog& catalog = *context_.catalog;
  const Clients::Client& client = *clients_.find(link);
  if (catalog.view != target.view) return false;
  for (const auto& [id, lock] : catalog.locks) {
    if (!lock.is_named()) return false;
  }
  if (context_.step_overfull()) return false;
  if (context_.replayed_view != Context::kAllReplayed) return false;
  return admit(client, link) == Error::ok && clients_.allows(client, env::Right::write, target.table);
}

// False: it is declined, because something needs the coordinator's judgement.
bool ClientRequests::run_direct(const Execute& head, const wire::DirectTarget& target, Bytes operations,
                                env::LinkId link) {
  if (head.operations == 0 || head.operations > wire::kDirectOperationsMax) return false;
  if (dropped_.holds_back(head, operations, target.view)) return false;
  Replica* r = nullptr;
  Bytes rest = operations, key, payload;
  for (std::uint16_t i = 0; i < head.operations; i++) {
    Operation op;
    meta::Targets targets;
    if (!next_operation(rest, &op, &key, &payload) || (op.flags & wire::kRange) != 0) return false;
    if (route(op, true, &r, &targets) != Error::ok || r->ref != FragmentRef{target.table, target.fragment})
      return false;
    if (check_operation(r->table, op, key, payload, target.view) != Error::ok) return false;
  }
  const Clients::Client& client = *clients_.find(link);
  if (client.restricted && authorise(client, head, operations) != Error::ok) return false;
  const bool moves = !r->table.table->distribution.next.empty() || r->frozen_from != r->frozen_to;
  const bool may_park = moves || r->rows.cold() != nullptr || context_.now < r->row_lease.until;
  return !may_park && participant_.run_direct(head, operations, target, link, *r);
}

// Finds the local replica that an operation goes to first. `locks`: it is a write or a locking read.
Error ClientRequests::route(const Operation& op, bool locks, Replica** replica, meta::Targets* targets) const {
  const TableState* t = replicas_.table(op.table);
  if (t == nullptr) return Error::no_such_table;
  const meta::Distribution& d = t->table->distribution;
  const std::uint16_t bucket = meta::bucket_of(op.hash);
  if (locks) {
    *targets = d.write_targets(bucket, d.phase);
  } else {
    *targets = {d.read_target(bucket, d.phase), 0, false};
  }
  Replica* r = targets->first < t->replicas.size() ? t->replicas[targets->first].get() : nullptr;
  if (r == nullptr) return Error::stale_view;
  *replica = r;
  if (r->role == Role::takeover) return Error::not_ready;
  return r->role == Role::primary ? Error::ok : Error::stale_view;
}

// When all operations go to one fragment here, *only is its replica; otherwise the transaction needs a coordinator.
Error ClientRequests::find_only(const Execute& head, Bytes operations, Replica** only) const {
  const View view = view_of(head.flags, operations);
  Replica* first = nullptr;
  Operation op;
  Bytes key, payload;
  for (std::uint16_t i = 0; i < head.operations; i++) {
    if (!next_operation(operations, &op, &key, &payload)) return Error::bad_message;
    Replica* r = nullptr;
    meta::Targets targets;
    const Error routed = route(op, op.kind != Op::read, &r, &targets);
    if (i == 0) {
      if (routed != Error::ok) return routed;
      first = r;
    } else if (routed != Error::ok || r != first || targets.two) {
      return Error::ok;
    }
    if (const Error e = check_operation(r->table, op, key, payload, view); e != Error::ok) return e;
    if (targets.two) return Error::ok;
  }
  *only = first;
  return Error::ok;
}

// False: the operation is no write that can take the straight path.
[[gnu::flatten]] bool ClientRequests::write_now(const wire::Execute& head, Bytes operation, env::LinkId link,
                                                std::uint64_t session) {
  const View view = view_of(head.flags, operation);
  RequestedWrite w;
  Replica* r = nullptr;
  meta::Targets targets;
  return next_operation(operation, &w.op, &w.key, &w.payload) && w.op.kind >= Op::insert &&
         route(w.op, true, &r, &targets) == Error::ok &&
         check_operation(r->table, w.op, w.key, w.payload, view) == Error::ok &&
         participant_.write_straight(head, w, link, session, *r);
}

[[gnu::noinline]] Bytes ClientRequests::read_whole(const Replica& r, store::RowRef row, std::uint64_t hash,
                                                   ColdReads* reads) {
  if (!r.rows.row(row)->remnant()) return r.rows.image(row);
  if (!std::exchange(reads->any, true)) context_.deferred->begin();
  if (reads->missing_bytes > limits::kResultBytesMax) return {};  // the next attempt will be refused
  const Bytes image = r.rows.whole(row, hash, r.rows.cold()->log().pins(), store::Demand::by_key);
  if (image.empty()) reads->missing_bytes += store::Fragment::bytes_of(*r.rows.row(row));
  return image;
}

// The first reads of the request were counted, but they will be executed again.
[[gnu::noinline]] void ClientRequests::uncount_reads(const wire::Message& m, std::uint16_t count) {
  Bytes operations = m.body.substr(sizeof(Execute)), key, payload;
  Replica* r = nullptr;
  meta::Targets targets;
  for (Operation op; count-- > 0 && next_operation(operations, &op, &key, &payload);) {
    if (route(op, false, &r, &targets) == Error::ok) TrafficMeter::uncount(*r, Op::read);
  }
}

// Answers plain reads, which need no transaction. False: the request has other operations, or rows of other workers.
[[gnu::flatten]] bool ClientRequests::read_now(const Execute& head, Bytes operations, env::LinkId link,
                                               const wire::Message& m) {
  const WorkerId client = m.from;
  ColdReads cold;
  bool shows_open_epoch = false;
  Writer& w = context_.writer(link);
  const std::size_t before = w.size();
  const std::size_t at = wire::begin_message(w, wire::Type::execute_reply, client, context_.worker);
  w.put(ExecuteReply{head.request, Error::ok, TxnState::committed, 0, head.operations, 0, context_.catalog->view});
  Operation op;
  Bytes key, payload;
  for (std::uint16_t i = 0; i < head.operations; i++) {
    if (operations.size() >= sizeof(Operation) && load<Operation>(operations.data()).kind != Op::read) {
      w.truncate(before);
      uncount_reads(m, i);
      return false;
    }
    Error e = Error::bad_message;
    Replica* r = nullptr;
    meta::Targets targets;
    if (next_operation(operations, &op, &key, &payload)) {
      e = route(op, false, &r, &targets);
      if (e == Error::ok) e = check_operation(r->table, op, key, payload, 0);
    }
    if (w.size() - before > limits::kResultBytesMax) e = Error::result_too_large;
    if (e == Error::ok && (op.flags & wire::kSettled) != 0 && participant_.shows_in_part(*r, key, op.hash)) {
      w.truncate(before);
      context_.deferred->await_commits(*r);
      if (e = context_.deferred->defer(m, {link}); e == Error::ok) return true;
    }
    if (e != Error::ok) {
      w.truncate(before);
      uncount_reads(m, i);
      if (i > 0 && e == Error::stale_view) return false;
      clients_.refuse(link, client, head.request, e);
      return true;
    }
    if (context_.guards_epochs) [[unlikely]]
      shows_open_epoch = context_.closed->note_shown(*r, key, op.hash) || shows_open_epoch;
    const store::RowRef ref = r->rows.find_committed(key, op.hash);
    const store::Row* row = ref == 0 ? nullptr : r->rows.row(ref);
    const Bytes image = row == nullptr ? Bytes{} : row->plain() ? row->view() : read_whole(*r, ref, op.hash, &cold);
    if (r->table.shape.has_dropped() && ref != 0) [[unlikely]] {
      send_blanked_result(r->table.shape, image, w);
    } else {
      w.put(OpResult{ref == 0 ? Error::no_such_row : Error::ok, 0, static_cast<std::uint32_t>(image.size())});
      w.raw(image);
    }
    context_.traffic.count(*r, Op::read, op.hash, key);
  }
  if (cold.missing_bytes != 0) [[unlikely]] {
    w.truncate(before);
    uncount_reads(m, head.operations);
    if (const Error e = context_.deferred->defer(m, {link}); e != Error::ok)
      clients_.refuse(link, client, head.request, e);
    return true;
  }
  context_.counters.reads += head.operations;
  wire::end_message(w, at);
  if (shows_open_epoch) [[unlikely]]
    context_.closed->hold_back(link, before);
  context_.counters.read_time.add(context_.now - context_.arrival());
  return true;
}

// ---- outcomes

// What became of a transaction whose first operation had a key with this hash. not_ready: the client asks again.
Error ClientRequests::find_outcome(const TxnId& t, FragmentRef anchor, std::uint64_t hash, Time age, Outcome* outcome) {
  Replica* r = replicas_.find(anchor);
  if (r == nullptr || r->role != Role::primary || !context_.serving()) return Error::stale_view;
  const std::uint16_t bucket = meta::bucket_of(hash);
  const meta::Distribution& d = r->table.table->distribution;
  if (d.write_targets(bucket, d.phase).first != anchor.fragment) return Error::stale_view;
  // It is committed, but some participant may not show its changes yet (I5).
  if (r->decided.find(t) != nullptr) return Error::not_ready;
  *outcome = r->outcomes.get(t);
  // Until the old fragment has sent its outcomes, this one cannot know that a transaction was never seen.
  if (d.moves(bucket) && meta::past_commit_point(d.phase)) {
    if (r->outcomes.get(Outcomes::end_of_move(d.map[bucket], anchor.fragment, d.view)) != Outcome::committed)
      return Error::not_ready;
    NDB_PROBE("txn.outcome_while_cleaning");
  }
  // Still under way here? Then there is no outcome yet.
  if (r->prepared.find(t) != nullptr) return Error::not_ready;
  if (*outcome != Outcome::unknown) return Error::ok;
  if (participant_.knows(t) || coordinator_.knows(t)) return Error::not_ready;
  if (r->outcomes.may_have_forgotten(t, context_.now - age)) return Error::outcome_unknown;
  if (r->forbidden.size() >= limits::kClientWritesMax || !participant_.may_log(*r)) return Error::not_ready;
  NDB_PROBE("txn.forbid_by_outcome");
  // The transaction was never seen. It is forbidden now, so that the answer stays true.
  coordinator_.forbid(*r, t);
  return Error::not_ready;  // the client retries, and the record answers
}

void ClientRequests::on_outcome(const wire::Message& m, env::LinkId link) {
  Reader in(m.body);
  const std::uint32_t request = in.u32();
  TxnId txn;
  txn.session = in.u64();
  txn.number = in.u64();
  FragmentRef anchor;
  anchor.table = in.u32();
  anchor.fragment = in.u16();
  const std::uint64_t hash = in.u64();
  const bool durable = in.u8() != 0;
  Epoch epoch = in.u64();
  const Time age = Time{in.u32()} * kSecond;  // of the transaction
  const Clients::Client* client = clients_.find(link);
  if (in.bad() || client == nullptr) return;
  // A reader's transactions have no effect, so nothing has to be logged to rule one out.
  const bool reader = client->restricted && !client->restricted->has(env::Right::write);
  if (client->restricted && !reader && txn.session != client->session) return;
  Outcome outcome = reader ? Outcome::aborted : Outcome::unknown;
  Error e = clients_.allows(*client, right_for(wire::Type::outcome), anchor.table) ? Error::ok : Error::no_read_right;
  if (e == Error::ok && !reader) e = find_outcome(txn, anchor, hash, age, &outcome);
  // The epoch of the decision is not remembered; it is not later than the current one.
  if (epoch == 0) epoch = context_.epoch;
  const bool later = (durable || context_.stopping) && outcome == Outcome::committed && epoch > clients_.stored();
  if (later) clients_.want_durable(std::min(epoch, context_.epoch));
  const bool is_answered_early = outcome == Outcome::committed && !durable && !later;
  Writer& w = is_answered_early ? context_.closed->writer_for_commit(link, context_.epoch) : context_.writer(link);
  const std::size_t at = wire::begin_message(w, wire::Type::outcome_reply, m.from, context_.worker);
  w.u32(request);
  w.u8(later ? kCommittedNotDurable : static_cast<std::uint8_t>(outcome));
  w.put(e);
  w.u64(context_.catalog->view);
  w.u64(epoch);
  wire::end_message(w, at);
}

}  // namespace ndb::txn
