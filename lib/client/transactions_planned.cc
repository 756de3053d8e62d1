// Requests that write to tables with rules, and their stages (write_plan.h).
//
//   owner        machine                                        coordinator
//     | send ---->| execute (begin): read_exclusive old rows ---->|
//     |           |<------------------------- open, their images -|   as often as the plan needs rows
//     |           | execute (commit): the request, and more ----->|
//     |<- result -|<---------------------------------- committed -|
//
// A request that fails with a temporary error before anything is open for its owner starts again with the reads, each
// time as a new transaction at the node.
#include "base/probe.h"
#include "client/constraints/triggers.h"
#include "client/transactions.h"
#include "meta/directory_table.h"
#include "wire/operation_list.h"
#include "wire/range_lock.h"

namespace ndb::client {

namespace {
// An owner may vouch for such a row without having locked it.
bool inserts_hidden_key(Bytes operations, const meta::Catalog& catalog) {
  for (wire::ListedOperation op; wire::take_operation(&operations, &op);) {
    if (op.head.kind != wire::Op::insert && op.head.kind != wire::Op::write) continue;
    const meta::Table* table = catalog.table(op.head.table);
    if (table == nullptr || table->hidden_key() >= 0) return true;
  }
  return false;
}

// A directory may be dropped at any moment. Ranges in it that do not wait then fail as if they had met a conflict, and
// their owner locks the table's own range.
bool only_tries_directory(Bytes operations, const meta::Catalog& catalog) {
  constexpr unsigned kTriedRange = wire::kRange | wire::kNoWait;
  if (operations.empty()) return false;
  for (wire::ListedOperation op; wire::take_operation(&operations, &op);) {
    if (op.head.kind >= wire::Op::insert || (op.head.flags & kTriedRange) != kTriedRange) return false;
    if ((load<wire::RangeLock>(op.payload.data()).flags & wire::RangeLock::kUntilConflict) == 0) return false;
    const meta::Table* table = catalog.table(op.head.table);
    if (table != nullptr && !is_directory(*table)) return false;
  }
  return true;
}
}  // namespace

std::uint8_t Transactions::flags_of(const Slot& s) const {
  unsigned flags = s.request.flags;
  if (s.stage() == RequestStage::reading) flags &= ~unsigned{wire::kCommit | wire::kDurable | wire::kKeepGoing};
  if (!s.portion.last()) flags &= ~unsigned{wire::kCommit | wire::kDurable};
  if (s.stage() == RequestStage::writing) flags &= ~unsigned{wire::kKeepGoing};
  if (s.txn.undo_from != 0) flags |= wire::kWithSteps;
  if (s.stage() == RequestStage::ending) flags = wire::kAbort;
  if (s.attempt.inside) flags &= ~unsigned{wire::kBegin};
  if (s.txn.intent >= Intent::fill) flags |= wire::kBrief;
  if (s.request.rules_view != 0) flags |= wire::kWithView;
  return static_cast<std::uint8_t>(flags);
}

// The first refusal for a table may concern a plan from before the client's view. The second one is final.
std::uint8_t Transactions::flags_of_part(const Slot& s) const {
  if (!s.txn.begun) return s.txn.is_retried || (s.request.flags & wire::kCommit) != 0 ? wire::kRetried : 0;
  std::uint8_t flags = s.portion.first() && s.request.missed_tables < 2 ? wire::kResends : 0;
  const bool is_vouched = s.request.vouched == s.request.operations;  // so a plan has added nothing
  if (is_vouched && !inserts_hidden_key(s.operations(), *context_.catalog)) flags |= wire::kLocked;
  return flags;
}

// The owner usually writes the rows that it has just locked. Their plan then need not read them again.
void Transactions::note_locked_rows(Slot& s) const {
  s.locked_rows.clear();
  if (!s.converted_reads.empty() || s.reply.size() > limits::kReadBytesMax) return;
  Bytes operations = s.operations();
  Reader results(s.reply.view());
  for (wire::ListedOperation op; wire::take_operation(&operations, &op);) {
    const auto result = results.get<wire::OpResult>();
    const Bytes image = results.raw(result.bytes);
    if (op.head.kind >= wire::Op::insert || (op.head.flags & (wire::kUnlock | wire::kRange)) != 0) {
      s.locked_rows.clear();
      continue;
    }
    if (op.head.kind != wire::Op::read_exclusive || result.error != Error::ok || image.empty()) continue;
    if (!context_.routing->knows(op.head.table) || !context_.routing->needs_plan(op.head.table, false, {})) continue;
    op.head.payload_bytes = result.bytes;
    s.locked_rows.put(op.head);
    s.locked_rows.raw(op.key);
    s.locked_rows.raw(image);
  }
}

// The earlier stages of the request have only taken locks.
void Transactions::plan_again(Slot& s, Handle h, Time now, const wire::ExecuteReply& refusal) {
  if (only_tries_directory(s.operations(), *context_.catalog)) {
    NDB_PROBE("client.range_meets_dropped_directory");
    context_.refresh();
    s.reply.clear();
    for (std::uint32_t i = 0; i < s.request.operations; i++) s.reply.put(wire::OpResult{Error::lock_timeout, 0, 0});
    s.result.results = static_cast<std::uint16_t>(s.request.operations);
    return finish(s, h, Error::ok, wire::TxnState::open, true);
  }
  NDB_PROBE("client.request_is_planned_again");
  if (refusal.error == Error::no_such_table && refusal.view == context_.catalog->view) s.request.missed_tables++;
  s.locked_parents.clear();
  context_.refresh();
  const bool is_held_back = refusal.error == Error::not_ready && meta::has_global_lock(context_.catalog->locks);
  request_failed(s, h, now, is_held_back && !context_.for_sql_server ? Error::lock_timeout : refusal.error);
}

// Notes what the catalog says about one operation of the request.
bool Transactions::judge(Slot& s, wire::Op op, TableId table, Bytes payload) const {
  if (op < wire::Op::insert && s.txn.intent < Intent::fill) return true;
  const bool known = context_.routing && context_.routing->knows(table);
  const bool special = s.txn.intent >= Intent::fill || (op == wire::Op::remove && !payload.empty());
  s.request.needs_plan =
      s.request.needs_plan || !known || special || context_.routing->needs_plan(table, op == wire::Op::insert, payload);
  if (!known) return false;
  if (s.request.judged == 0) s.request.judged = context_.catalog->view;
  s.request.rules_view = std::max(s.request.rules_view, context_.routing->rules_view(table));
  return true;
}

// The trigger may have been dropped. As in Cluster::refresh(), the first answer may be to an earlier question.
bool Transactions::refuse_for_trigger(Slot& s, Handle h, Failure refusal) {
  if (s.request.attempts == 0) s.request.trigger_is_sure_at = context_.counts.catalog_answers + 2;
  if (context_.counts.catalog_answers < s.request.trigger_is_sure_at) {
    context_.refresh();
    if (s.request.attempts <= 8) return false;
  }
  const Error error = refusal.error;
  s.plan = std::make_unique<WritePlan>(rules_, s.txn.intent, s.operations());
  s.plan->refuse(std::move(refusal));
  end_with(s, h, error);
  return s.state() == SlotState::ready || s.state() == SlotState::pausing;
}

bool Transactions::make_plan(Slot& s, Handle h) {
  const Bytes operations = s.operations();
  bool known = true;
  s.request.needs_plan = false;
  s.request.judged = 0;
  for (Reader r(operations); r.left() > 0;) {
    const auto op = r.get<wire::Operation>();
    r.raw(op.key_bytes);
    known = judge(s, op.kind, op.table, r.raw(op.payload_bytes)) && known;
  }
  if (!known && (!context_.catalog || s.request.attempts <= 8)) {
    context_.refresh();
    return false;
  }
  if (!known) {  // it is in no catalog of the last tenth of a second
    end_with(s, h, Error::no_such_table);
  } else if (s.request.needs_plan) {
    if (!rules_) rules_ = std::make_shared<Rules>(context_.catalog);
    if (Failure refusal = check_triggers(*context_.routing, s.txn.intent, operations))
      return refuse_for_trigger(s, h, std::move(refusal));
    s.plan = std::make_unique<WritePlan>(rules_, s.txn.intent, operations);
    if (!s.txn.begun) s.locked_parents.clear();
    if (s.txn.begun && s.txn.undo_from == 0) s.plan->offer_locked_rows(s.locked_rows.view());
    s.plan->remember_parents_in(&s.locked_parents);
    follow_plan(s, h);
  }
  return s.state() == SlotState::ready || s.state() == SlotState::pausing;
}

void Transactions::follow_plan(Slot& s, Handle h) {
  const WritePlan::Need need = s.plan->advance();
  if (const Failure& f = s.plan->findings().refusal) {
    // The constraint may have been dropped: the next transaction should know.
    if (f.error != Error::no_such_row && f.error != Error::bad_row_image) context_.refresh();
    return end_with(s, h, f.error);
  }
  if (need == WritePlan::Need::search) {
    s.enter(SlotState::searching);
    return searching_.push_back(h);
  }
  s.enter(need == WritePlan::Need::rows ? RequestStage::reading : RequestStage::writing);
  s.clear_request();
  s.request.operations = s.plan->write_request(s.message);
  s.request.rules_view = std::max(s.request.rules_view, s.plan->view());
  name_anchor(s);
}

// The first operation of a transaction's first request names its anchor.
void Transactions::name_anchor(Slot& s) {
  if (s.is_open_at_node()) return;
  const auto first = load<wire::Operation>(s.message.data() + kHead);
  s.txn.table = first.table;
  s.txn.hash = first.hash;
}

bool Transactions::continue_searches() {
  if (searching_.empty()) return false;
  for (const Handle h : std::exchange(searching_, {})) search(*slots_[h], h);
  return wants_flush() || scans_.wants_flush();
}

void Transactions::search(Slot& s, Handle h) {
  Error error = Error::ok;
  while (error == Error::ok && s.plan->next_search() != nullptr) {
    if (s.searches == nullptr) s.searches = std::make_unique<SearchBatch>(*s.plan, scans_, calls_);
    const std::optional<Error> outcome = s.searches->advance();
    if (!outcome) return searching_.push_back(h);
    error = *outcome;
    s.searches.reset();
  }
  make_ready(s, h);
  if (error == Error::no_such_table || error == Error::no_such_index)
    error = s.plan->avoid_directories() ? Error::ok : Error::stale_view;
  error == Error::ok ? follow_plan(s, h) : end_with(s, h, error);
}

// The request cannot succeed. Unless it fails alone, the transaction is aborted at the node before the owner hears.
void Transactions::end_with(Slot& s, Handle h, Error verdict) {
  if (fail_alone(s, h, verdict)) return;
  s.request.verdict = verdict;
  if (!s.is_open_at_node()) {
    finish(s, h, verdict, wire::TxnState::aborted, false);
    return;
  }
  s.enter(RequestStage::ending);
  s.clear_request();
}

// Nothing has happened; the owner's request will be repeated.
void Transactions::start_over(Slot& s) {
  s.attempt.inside = s.attempt.commit_sent = false;
  s.portion = {};
  if (s.stage() == RequestStage::plain) return;
  NDB_PROBE("client.indexes_again");
  s.request.verdict = Error::ok;
  s.enter(RequestStage::plain);
  s.message.truncate(kHead);
  s.message.raw(s.plan->operations());
  s.request.operations = s.plan->count();
  s.plan.reset();  // the next catalog may ask for none
  name_anchor(s);
}

}  // namespace ndb::client
