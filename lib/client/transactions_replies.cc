// The replies to requests. reply.h decides what each of them means.
#include "base/probe.h"
#include "client/replays.h"
#include "client/transactions.h"
#include "wire/steps.h"

namespace ndb::client {
namespace {

constexpr int kRacesMax = 3;  // after that an existing row is reported to the owner

// Whether the first write that found no row was to remove one of a unique index or of a copy. Clients that know that
// such a table is dropped no longer keep it, while some nodes may still accept requests that rely on it. `results`
// begin behind `done` operations.
bool misses_derived_row(const meta::Catalog& c, Bytes operations, std::size_t done, Bytes results) {
  Reader answers(results);
  for (Reader r(operations); r.left() > 0 && answers.left() > 0;) {
    const auto op = r.get<wire::Operation>();
    r.raw(std::size_t{op.key_bytes} + op.payload_bytes);
    if (done > 0) {
      done--;
      continue;
    }
    const auto result = answers.get<wire::OpResult>();
    answers.raw(result.bytes);
    if (op.kind < wire::Op::insert || result.error != Error::no_such_row) continue;
    const meta::Table* t = c.table(TableId{op.table});
    return t == nullptr || (t->owner != 0 && t->purpose != meta::Purpose::side);
  }
  return false;
}

RequestFacts facts_of(const TransactionSlot& s, View view) {
  return {.is_first = !s.txn.begun,
          .aborts = s.request.aborts(),
          .has_more_portions = !s.portion.last(),
          .stage = s.stage(),
          .verdict = s.request.verdict,
          .has_rules = s.plan != nullptr && s.plan->has_rules(),
          .may_race = s.plan != nullptr && s.plan->raced() && s.request.races < kRacesMax,
          .view = view};
}

}  // namespace

// Whether the error only shows that a definition has changed.
bool Transactions::follows_old_catalog(const Slot& s, const wire::ExecuteReply& head, Bytes results) {
  const bool is_undone = head.state == wire::TxnState::undone;
  if (head.error == Error::no_such_table) {
    if (s.txn.is_logged && s.replay->losses != 0) return true;  // it existed when the request was first sent
    return !is_undone && head.state != wire::TxnState::unknown && may_be_rebuilt(s, head);
  }
  if (head.error != Error::no_such_row || s.stage() != RequestStage::writing) return false;
  if (head.state != wire::TxnState::aborted && !is_undone) return false;
  return misses_derived_row(*context_.catalog, s.operations(), s.portion.done(), results);
}

[[gnu::noinline]] Decision Transactions::decide(Slot& s, wire::ExecuteReply& head, Bytes results) {
  if (follows_old_catalog(s, head, results)) head.error = Error::stale_view;
  if (head.error == Error::lock_wait_timeout) s.request.gives_up = true;
  const bool wants_catalog = head.error == Error::stale_view || head.error == Error::not_ready;
  if (wants_catalog && head.state == wire::TxnState::aborted) context_.refresh();
  const Decision decision = classify(head, facts_of(s, context_.catalog->view));
  if (head.error == Error::row_exists && decision.error == Error::row_changed) {
    NDB_PROBE("client.row_made_meanwhile");
    s.request.races++;
  }
  const bool has_run = head.state == wire::TxnState::open && decision.reaction != Reaction::replan;
  if (has_run && head.results == s.portion.operations()) s.txn.undo_from = 0;
  return decision;
}

[[gnu::always_inline]] inline void Transactions::finish_answered(Slot& s, Handle h, const wire::ExecuteReply& head,
                                                                 Error error) {
  const bool is_aborted = head.state == wire::TxnState::aborted;
  if (is_aborted && !s.txn.begun && s.request.undoable()) {  // the next request begins another transaction
    drop_number(s);
    s.attempt.inside = false;
    if (fail_alone(s, h, error)) return;
  }
  if (head.state == wire::TxnState::open) stays_open(s);
  s.txn.begun = true;
  const std::uint32_t owners = s.stage() == RequestStage::writing ? s.plan->count() : UINT16_MAX;
  s.result.results = static_cast<std::uint16_t>(std::min(s.portion.done() + head.results, owners));
  const bool failed_before = !is_aborted && s.portion.error() != Error::ok;
  finish(s, h, failed_before ? s.portion.error() : error, head.state, true);
}

void Transactions::on_execute_reply(Time now, Bytes body) {
  if (body.size() < sizeof(wire::ExecuteReply)) return;
  auto head = load<wire::ExecuteReply>(body.data());
  const Bytes results = body.substr(sizeof head);
  context_.saw_view(head.view);
  Handle h;
  Slot* slot = slot_of_request(head.request, &h);
  if (slot == nullptr) return;
  Slot& s = *slot;
  if (s.state() != SlotState::sent) {
    if (s.txn.is_replaying) replays_->on_attempt_reply(s, h, now, head, results);
    return;
  }
  context_.counts.answered++;
  if (s.stage() == RequestStage::direct) return on_direct_reply(s, h, head, results);
  gatherers_[s.attempt.link].answered(now, head.request);
  if (s.txn.is_logged && replays_->on_reply(s, h, now, head, results)) return;
  const bool has_succeeded = head.state == wire::TxnState::committed && head.error == Error::ok;
  const Decision decision = has_succeeded ? Decision{} : decide(s, head, results);
  switch (decision.reaction) {
    case Reaction::finish:
    case Reaction::go_on:
      if (s.portion.first()) s.reply.clear();
      s.reply.raw(results);
      if (decision.reaction == Reaction::go_on) return continue_request(s, h, head.results, decision.error);
      return finish_answered(s, h, head, decision.error);
    case Reaction::retry:
      drop_number(s);  // that transaction is over for good: the repeat is another one
      return request_failed(s, h, now, decision.error);
    case Reaction::replan:
      return plan_again(s, h, now, head);
    case Reaction::undo_and_replan:
    case Reaction::undo:
      return undo(s, h, decision);
    case Reaction::ask:
      s.txn.last_error = decision.error;
      return pause(s, now, SlotState::must_ask);
  }
}

// The node keeps the transaction open.
void Transactions::undo(Slot& s, Handle h, Decision decision) {
  s.attempt.inside = !s.txn.begun;
  if (decision.reaction == Reaction::undo_and_replan) {
    s.txn.undo_from = wire::earlier_step(s.txn.undo_from, s.txn.step);
    start_over(s);
  } else {
    end_with(s, h, decision.error);
    if (s.stage() != RequestStage::ending) return;
  }
  make_ready(s, h);
}

void Transactions::continue_request(Slot& s, Handle h, std::uint32_t results, Error error) {
  const bool refused = results != s.portion.operations();
  s.attempt.inside = !s.txn.begun || refused;
  if (refused) return finish(s, h, Error::bad_message, wire::TxnState::aborted, false);
  make_ready(s, h);
  if (!s.portion.last()) return s.portion.advance(error);
  s.plan->take_rows(s.reply.view());
  follow_plan(s, h);
}

[[gnu::noinline]] void Transactions::stays_open(Slot& s) const {
  if (!s.txn.begun) s.branches.clear();
  if (s.is_patient()) s.branches.note_opened(s.operations(), *context_.routing);
  note_locked_rows(s);
}

}  // namespace ndb::client
