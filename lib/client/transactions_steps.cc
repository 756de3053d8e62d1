// Requests that can be undone, and that fail without ending their transaction (wire/steps.h).
#include "base/probe.h"
#include "client/transactions.h"
#include "wire/steps.h"

namespace ndb::client {

void Transactions::roll_back(Handle h, std::uint32_t kept) {
  Slot& s = *slots_[h];
  NDB_CHECK(s.state() == SlotState::building);
  if (s.txn.begun && kept < s.txn.step) s.txn.undo_from = wire::earlier_step(s.txn.undo_from, kept + 1);
}

std::string Transactions::take_back(Handle h, std::size_t kept) {
  Slot& s = *slots_[h];
  NDB_CHECK(s.state() == SlotState::building);
  NDB_CHECK(kept <= s.request.operations);
  std::size_t at = kHead;
  for (std::size_t i = 0; i < kept; i++) {
    const auto op = load<wire::Operation>(s.message.data() + at);
    at += sizeof op + op.key_bytes + op.payload_bytes;
  }
  std::string taken(s.message.view().substr(at));
  s.message.truncate(at);
  s.request.operations = static_cast<std::uint16_t>(kept);
  if (kept > 0) return taken;
  s.request.needs_plan = false;
  s.request.judged = s.request.rules_view = 0;
  return taken;
}

// False: the error has to end the transaction.
bool Transactions::fail_alone(Slot& s, Handle h, Error e) {
  if (!s.request.undoable() || s.stage() == RequestStage::ending || !wire::fails_alone(e)) return false;
  NDB_PROBE("client.request_fails_alone");
  if (!s.txn.begun) s.branches.clear();
  s.locked_rows.clear();
  s.txn.begun = s.is_open_at_node();
  if (s.txn.begun) s.txn.undo_from = wire::earlier_step(s.txn.undo_from, s.txn.step);
  finish(s, h, e, wire::TxnState::undone, false);
  return true;
}

}  // namespace ndb::client
