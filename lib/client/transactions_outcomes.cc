// Asks for the outcome of a commit whose answer was lost.
#include "base/check.h"
#include "client/replays.h"
#include "client/transactions.h"

namespace ndb::client {

void Transactions::ask_again(Handle h) {
  Slot& s = *slots_[h];
  NDB_CHECK(s.state() == SlotState::building);
  NDB_CHECK(s.result.state == wire::TxnState::unknown);
  NDB_CHECK(s.attempt.number != 0);
  s.txn.only_asks = true;
  s.request.verdict = Error::ok;
  s.request.attempts = 0;
  s.request.deadline = s.request.unreached_since = 0;
  make_ready(s, h);
}

// Asks the present primary of the fragment that now has the first operation's row: wherever the transaction ran, that
// primary knows its outcome.
void Transactions::ask_outcome(Slot& s, Handle h, Time now, env::Outbox& out) {
  NDB_CHECK(s.attempt.number != 0);
  Route r = context_.routing && context_.routing->knows(s.txn.table) ? context_.routing->row(s.txn.table, s.txn.hash)
                                                                     : Route{};
  Peer* p = links_.up(r, now, out);
  if (p == nullptr) {
    context_.refresh();
    pause(s, now, SlotState::must_ask);
    return;
  }
  s.uses++;
  s.attempt.link = p->link;
  s.attempt.sent_at = now;
  s.enter(SlotState::asking);
  context_.counts.outcomes_asked++;
  Writer& w = out.link(p->link);
  auto at = wire::begin_message(w, wire::Type::outcome, r.worker, 0);
  w.u32(request_of(s, h));
  w.u64(context_.options.session);
  w.u64(s.attempt.number);
  w.u32(s.txn.table);
  w.u16(r.fragment);
  w.u64(s.txn.hash);
  w.u8((s.request.flags & wire::kDurable) != 0 ? 1 : 0);
  w.u64(s.attempt.durable_when);
  w.u32(static_cast<std::uint32_t>((now - s.attempt.executed_at) / kSecond));
  wire::end_message(w, at);
}

void Transactions::on_outcome_reply(Time now, Bytes body) {
  Reader r(body);
  const std::uint32_t request = r.u32();
  const std::uint8_t outcome = r.u8();
  Handle h;
  Slot* slot = slot_of_request(request, &h);
  if (r.bad() || slot == nullptr || slot->state() != SlotState::asking) return;
  Slot& s = *slot;
  if (outcome == 1) {
    s.txn.finished = true;
    finish(s, h, Error::ok, wire::TxnState::committed, false);
    return;
  }
  if (outcome != 2) {  // still under way, not durable, not yet ruled out, or asked of the wrong node: no answer yet
    if (static_cast<Error>(r.u16()) == Error::stale_view) context_.refresh();
    context_.saw_view(r.u64());
    const Epoch epoch = r.u64();
    s.attempt.durable_when = outcome == 3 && !r.bad() ? epoch : 0;
    if (now >= s.request.deadline)
      expire(s, h);
    else
      pause(s, now, SlotState::must_ask);
    return;
  }
  s.attempt.link = 0;  // it leads to the node that was asked
  if (replays_->begin(s, h, now, Error::node_failure)) return;
  if (s.txn.begun || s.txn.only_asks) {  // its earlier requests cannot be repeated here
    s.txn.finished = true;
    finish(s, h, s.why_lost(), wire::TxnState::aborted, false);
    return;
  }
  drop_number(s);  // aborted for good: the repeat is another transaction
  s.attempt.durable_when = 0;
  request_failed(s, h, now, s.txn.last_error == Error::outcome_unknown ? Error::node_failure : s.txn.last_error);
}

}  // namespace ndb::client
