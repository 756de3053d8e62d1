// Requests that can be undone, and that fail without ending their transaction (wire/steps.h).
#include "base/probe.h"
#include "client/transactions.h"
#include "wire/steps.h"

namespace ndb::client {

void Transactions::roll_back(Handle h, std::uint32_t kept) {
  Slot& s = *slots_[h];
  NDB_CHECK(s.state == SlotState::building);
  if (s.begun && kept < s.step) s.undo_from = wire::earlier_step(s.undo_from, kept + 1);
}

std::string Transactions::take_back(Handle h, std::size_t kept) {
  Slot& s = *slots_[h];
  NDB_CHECK(s.state == SlotState::building && kept <= s.operations);
  std::size_t at = kHead;
  for (std::size_t i = 0; i < kept; i++) {
    const auto op = load<wire::Operation>(s.request.data() + at);
    at += sizeof op + op.key_bytes + op.payload_bytes;
  }
  std::string taken(s.request.view().substr(at));
  s.request.truncate(at);
  s.operations = static_cast<std::uint16_t>(kept);
  if (kept > 0) return taken;
  s.needs_plan = false;
  s.judged = s.rules_view = 0;
  return taken;
}

// False: the error has to end the transaction.
bool Transactions::fail_alone(Slot& s, Handle h, Error e) {
  if (!s.undoable() || s.stage == Stage::ending || !wire::fails_alone(e)) return false;
  NDB_PROBE("client.request_fails_alone");
  if (!s.begun) s.branches.clear();
  s.locked_rows.clear();
  s.begun = s.begun || s.inside;
  if (s.begun) s.undo_from = wire::earlier_step(s.undo_from, s.step);
  finish(s, h, e, wire::TxnState::undone, false);
  return true;
}

// The node keeps the transaction open.
void Transactions::on_undone(Slot& s, Handle h, Error e) {
  s.inside = !s.begun;
  e = judge_race(s, e);
  if (e == Error::row_changed && s.begun) {  // the next plan finds the row that another client has inserted
    s.undo_from = wire::earlier_step(s.undo_from, s.step);
    start_over(s);
  } else {
    end_with(s, h, e);
    if (s.stage != Stage::ending) return;
  }
  s.state = SlotState::ready;
  ready_.push_back(h);
}

}  // namespace ndb::client
