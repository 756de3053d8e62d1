// Requests that go around their coordinator (wire/direct.h). Writes that the owner has vouched for stay behind, and
// return to it as RequestResult::postponed.
#include "base/check.h"
#include "client/replays.h"
#include "client/transactions.h"
#include "wire/operation_list.h"

namespace ndb::client {
namespace {

void write_direct(Writer& w, WorkerId to, const wire::Execute& head, const wire::DirectTarget& target,
                  Bytes operations = {}) {
  const std::size_t at = wire::begin_message(w, wire::Type::execute, to, 0);
  w.put(head);
  w.put(target);
  w.raw(operations);
  wire::end_message(w, at);
}

}  // namespace

void Transactions::report_direct_work(Slot& s, Time now, env::Outbox& out) {
  s.branches.write_report(out.link(s.attempt.link), s.attempt.route.worker, s.attempt.number);
  s.attempt.executed_at = now;
}

// A deadlock's victim is the transaction with the fewest writes, so this one reports its weight as writes.
[[gnu::noinline]] void Transactions::report_weight(Slot& s, env::Outbox& out) const {
  if (!s.is_open_at_node()) return;
  const std::uint32_t known = s.reported_weight.first == s.attempt.number ? s.reported_weight.second : 0;
  if (s.txn.weight <= known) return;
  s.reported_weight = {s.attempt.number, s.txn.weight};
  Writer& link = out.link(s.attempt.link);
  const std::size_t at = wire::begin_message(link, wire::Type::execute, s.attempt.route.worker, 0);
  link.put(wire::Execute{0, 0, wire::kReport, 1, s.attempt.number});
  link.put(wire::DirectWork{.writes = s.txn.weight - known});
  wire::end_message(link, at);
}

// False: the request needs its coordinator. REQUIRES: the transaction is open there.
bool Transactions::send_direct(Slot& s, Handle h, Time now, env::Outbox& out) {
  NDB_CHECK(s.txn.begun);
  constexpr std::size_t kPostponedMax = 32, kPostponedBytesMax = std::size_t{16} << 10;
  if (s.stage() == RequestStage::direct) return close_direct(s, h, out);
  if (s.request.attempts != 0 || s.stage() != RequestStage::plain || s.txn.undo_from != 0 ||
      (s.request.flags & ~wire::kWithSteps) != 0)
    return false;
  if (s.request.operations <= s.request.vouched ||
      s.request.operations > s.request.vouched + wire::kDirectOperationsMax)
    return false;
  if (s.request.vouched > kPostponedMax || !s.converted_reads.empty()) return false;
  for (const auto& [id, lock] : context_.catalog->locks) {
    if (!lock.is_named()) return false;
  }
  const Bytes earlier = wire::first_operations(collected(h), s.request.vouched);
  const Bytes operations = collected(h).substr(earlier.size());
  const Route route = s.branches.route_of(operations, earlier, *context_.routing);
  const Peer* peer = route.node == 0 || earlier.size() > kPostponedBytesMax ? nullptr : links_.up(route, now, out);
  if (peer == nullptr || peer->silent || out.backlog(peer->link) > limits::kFrameBytesFull) return false;
  if (!Replays::admits_direct(s, operations.size())) return false;

  s.uses++;
  const TableId table = load<wire::Operation>(operations.data()).table;
  const wire::DirectTarget target{table,
                                  route.fragment,
                                  s.txn.table,
                                  s.attempt.route.fragment,
                                  context_.catalog->view,
                                  s.request.undoable() ? s.txn.step : 0};
  const bool opens = !s.branches.has(table, route.fragment);
  wire::Execute head{request_of(s, h), 0, wire::kDirect,
                     static_cast<std::uint16_t>(s.request.operations - s.request.vouched), s.attempt.number};
  if (opens) head.flags = wire::kBegin;
  if (s.txn.is_logged) head.request |= wire::kReplayable;
  write_direct(out.link(peer->link), route.worker, head, target, operations);
  if (opens)
    write_direct(out.link(s.attempt.link), s.attempt.route.worker,
                 {head.request, wire::kBegin, wire::kReport, 0, s.attempt.number}, target);
  s.direct = {peer->link, route.worker, target, opens ? 2 : 1};
  s.reply.clear();
  if (now - s.attempt.executed_at >= wire::kDirectReportWithin) report_direct_work(s, now, out);
  s.enter(RequestStage::direct);
  s.enter(SlotState::sent);
  s.attempt.sent_at = now;
  s.request.attempts++;
  context_.counts.sent++;
  return true;
}

// The coordinator has not admitted the new branch. The answer to this declines the request.
bool Transactions::close_direct(Slot& s, Handle h, env::Outbox& out) {
  s.uses++;
  write_direct(out.link(s.direct.link), s.direct.worker,
               {request_of(s, h), wire::kAbort, wire::kDirect, 0, s.attempt.number}, s.direct.target);
  s.direct.answers_due = 1;
  s.direct.news = 0;
  s.reply.clear();
  s.enter(SlotState::sent);
  return true;
}

void Transactions::on_direct_reply(Slot& s, Handle h, const wire::ExecuteReply& head, Bytes results) {
  Slot::DirectRequest& direct = s.direct;
  direct.news |= head.reserved2;
  for (std::uint32_t i = 0; i < s.request.vouched && !results.empty(); i++)
    s.reply.put(wire::OpResult{Error::ok, 0, 0});
  s.reply.raw(results);
  if (--direct.answers_due != 0) return;
  const bool must_close = (direct.news & (wire::kBranchIsNew | wire::kBranchAdmitted)) == wire::kBranchIsNew;
  if (!must_close) s.enter(RequestStage::plain);
  if (must_close || s.reply.empty()) {
    return make_ready(s, h);
  }
  s.postponed = wire::first_operations(collected(h), s.request.vouched);
  s.branches.note_work(direct.target.fragment, collected(h).substr(s.postponed.size()), direct.target.step,
                       (direct.news & wire::kBranchHasChanges) != 0);
  if (s.txn.is_logged) {
    const Bytes executed = s.reply.view().substr(s.request.vouched * sizeof(wire::OpResult));
    replays_->note_answer(s, collected(h).substr(s.postponed.size()), executed, {direct.target.step, 0});
  }
  s.result.results = static_cast<std::uint16_t>(s.request.operations);
  s.result.postponed = s.postponed;
  note_locked_rows(s);
  finish(s, h, Error::ok, wire::TxnState::open, true);
}

void Transactions::direct_link_lost(Slot& s, Handle h, NodeId node) {
  if (s.why_lost() == Error::lease_expired) {
    s.request.verdict = Error::lease_expired;
    s.enter(RequestStage::ending);
    s.clear_request();
  } else {
    s.branches.note_lost({node, s.direct.target.view});
    s.enter(RequestStage::plain);
    s.reply.clear();
  }
  make_ready(s, h);
}

}  // namespace ndb::client
