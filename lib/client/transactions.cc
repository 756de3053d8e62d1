#include "client/transactions.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "client/replays.h"
#include "wire/steps.h"

namespace ndb::client {

namespace {

constexpr std::uint32_t kSlotBits = 16;
static_assert(limits::kClientSlotsMax <= 1u << kSlotBits);

bool changes_or_locks(wire::Op op) { return op != wire::Op::read; }

// The answer to such a request says nothing about how busy its node is.
bool may_wait_for_disk(const meta::Catalog& catalog, TableId id) {
  const meta::Table* table = catalog.disk.spaces().empty() ? nullptr : catalog.table(id);
  return table != nullptr && table->disk.any();
}

}  // namespace

Transactions::Transactions(Context& context, Links& links, Scans& scans, Calls& calls)
    : context_(context), links_(links), scans_(scans), calls_(calls), replays_(std::make_unique<Replays>(*this)) {
  NDB_CHECK(context_.options.slots > 0);
  NDB_CHECK(context_.options.slots <= limits::kClientSlotsMax);
  for (std::uint32_t i = context_.options.slots; i-- > 0;) free_.push_back(i);
  slots_.resize(context_.options.slots);
  in_doubt_.resize(limits::kClientWritesMax);
}

Transactions::~Transactions() = default;
TransactionSlot::TransactionSlot() = default;
TransactionSlot::~TransactionSlot() = default;

void Transactions::catalog_changed() {
  rules_.reset();
  rebuilt_.clear();
  replays_->catalog_changed();
}

Handle Transactions::open(std::uint64_t tag, Intent intent) {
  if (free_.empty()) return kNoHandle;
  const Handle h = free_.back();
  free_.pop_back();
  in_use_++;
  if (!slots_[h]) slots_[h] = std::make_unique<Slot>();
  Slot& s = *slots_[h];
  NDB_CHECK(s.state() == SlotState::free);
  s.enter(SlotState::building);
  s.enter(RequestStage::plain);
  s.txn = {.intent = in_effect(intent)};
  s.request = {};
  s.attempt = {};
  s.label.user.connection = 0;
  s.message.clear();
  s.message.extend(kHead);
  s.portion = {};
  s.result.handle = h;
  s.result.id = {};
  s.result.tag = tag;
  s.result.obstacle = nullptr;
  return h;
}

void Transactions::add(Handle h, wire::Op op, TableId table, std::uint64_t hash, Bytes key, Bytes payload,
                       std::uint8_t flags) {
  Slot& s = *slots_[h];
  NDB_CHECK(s.state() == SlotState::building);
  NDB_CHECK(key.size() <= limits::kKeyBytesMax);
  NDB_CHECK(s.request.operations < limits::kOperationsPerRequestMax);
  if (s.request.operations == 0 && !s.txn.begun) {
    s.txn.table = table;
    s.txn.hash = hash;
    if (context_.routing) context_.routing->prefetch(table, hash);
  }
  if (changes_or_locks(op)) s.txn.writes = true;
  judge(s, op, table, payload);
  s.request.operations++;
  wire::Operation head{op,    flags, static_cast<std::uint16_t>(key.size()), static_cast<std::uint32_t>(payload.size()),
                       table, hash};
  char* p = s.message.extend(sizeof head + key.size() + payload.size());
  save(p, head);
  std::memcpy(p + sizeof head, key.data(), key.size());
  if (!payload.empty()) std::memcpy(p + sizeof head + key.size(), payload.data(), payload.size());
}

void Transactions::send(Handle h, std::uint8_t flags) {
  Slot& s = *slots_[h];
  NDB_CHECK(s.state() == SlotState::building);
  s.request.flags = static_cast<std::uint8_t>(flags & ~wire::kBegin);
  if (!s.txn.begun) s.request.flags |= wire::kBegin;
  s.result.postponed = {};
  s.txn.step++;
  if ((!s.txn.begun || s.txn.undo_from != 0) && !s.locked_parents.empty()) s.locked_parents.clear();
  s.plan.reset();
  s.request.verdict = Error::ok;
  s.request.races = s.request.missed_tables = 0;
  s.request.attempts = 0;
  s.request.deadline = s.request.unreached_since = 0;
  s.attempt.commit_sent = s.request.gives_up = false;
  if (s.txn.finished || (!s.txn.begun && s.request.operations == 0)) {  // nothing to do, or over already
    const bool abort = (flags & wire::kAbort) != 0;
    finish(s, h, s.txn.finished && !abort ? Error::txn_aborted : Error::ok,
           abort || s.txn.finished ? wire::TxnState::aborted : wire::TxnState::committed, false);
    return;
  }
  make_ready(s, h);
}

std::vector<std::pair<TxnId, std::uint64_t>> Transactions::users() const {
  std::vector<std::pair<TxnId, std::uint64_t>> all;
  for (const auto& s : slots_) {
    if (s == nullptr || s->attempt.number == 0 || s->txn.abandoned) continue;
    if (const std::uint64_t user = s->label.user.connection)
      all.push_back({{context_.options.session, s->attempt.number}, user});
  }
  return all;
}

std::uint32_t Transactions::request_of(const Slot& s, Handle h) const {
  return static_cast<std::uint32_t>(s.uses & 0x7fff) << kSlotBits | h;
}

Transactions::Slot* Transactions::slot_of_request(std::uint32_t request, Handle* h) {
  *h = request & ((1u << kSlotBits) - 1);
  if (*h >= slots_.size() || !slots_[*h]) return nullptr;
  Slot* s = slots_[*h].get();
  return request_of(*s, *h) == (request & ~wire::kReplayable) ? s : nullptr;
}

bool Transactions::draw_number(Slot& s) {
  if (!s.txn.writes && (s.request.flags & wire::kCommit) != 0) {
    s.attempt.number = next_read_number_++;
    return true;
  }
  return draw_write_number(s);
}

bool Transactions::draw_write_number(Slot& s) {
  for (std::uint32_t i = 0; i < limits::kClientWritesMax; i++) {
    const std::uint64_t n = next_number_++;
    if (in_doubt_[n % limits::kClientWritesMax]) continue;
    in_doubt_[n % limits::kClientWritesMax] = true;
    s.attempt.number = n;
    return true;
  }
  s.txn.last_error = Error::too_many_open;
  return false;
}

void Transactions::drop_number(Slot& s) {
  if (s.attempt.number != 0 && s.attempt.number < kFirstReadNumber)
    in_doubt_[s.attempt.number % limits::kClientWritesMax] = false;
  s.attempt.number = 0;
}

constexpr std::uint8_t kGathered = wire::kBegin | wire::kCommit | wire::kDurable;
constexpr std::size_t kRequestBytesMax = limits::kFrameBytesMax - 1024;  // a larger frame would close the link

[[gnu::noinline]] void Transactions::write_label(Slot& s, Writer& w) {
  if (s.attempt.number >= kFirstReadNumber) return;
  if (std::exchange(s.label.number, s.attempt.number) != s.attempt.number)
    wire::write_record(w, s.label, s.attempt.route.worker, 0);
}

[[gnu::always_inline]] inline void Transactions::write_request(Slot& s, Handle h, Time now, Writer& w) {
  if (s.label.user.connection != 0) write_label(s, w);
  const Bytes operations =
      s.portion.cut(s.operations(), s.request.operations, *context_.routing, context_.options.portion_bytes);
  s.uses++;
  const std::uint8_t flags = flags_of(s);
  wire::Execute head{request_of(s, h), flags, 0, s.portion.operations(), s.attempt.number};
  if (s.is_patient()) head.reserved = s.request.attempts == 0 ? wire::kPatient : wire::kPatient | wire::kPrepareLate;
  if ((~flags & (wire::kBegin | wire::kCommit)) != 0) {
    head.reserved |= flags_of_part(s);
    head.request |= replays_->note_message(s, flags, operations, now);
  }
  const std::size_t steps = (flags & wire::kWithSteps) != 0 ? sizeof(wire::Steps) : 0;
  const auto n =
      static_cast<std::uint32_t>(kHead + operations.size() + steps + (s.request.rules_view != 0 ? sizeof(View) : 0));
  char* p = wire::add_message(w, wire::Type::execute, s.attempt.route.worker, 0, n);
  save(p, head);
  operations.copy(p + kHead, operations.size());
  p += kHead + operations.size();
  if (steps != 0) save(p, wire::Steps{s.request.undoable() ? s.txn.step : 0, s.txn.undo_from});
  if (s.request.rules_view != 0) save(p + steps, s.request.rules_view);
  if ((flags & wire::kCommit) != 0) s.attempt.commit_sent = true;
}

// Requests leave in their order. Only short one-shot transactions may wait for others: they hold no locks yet.
inline void Transactions::transmit(Slot& s, Handle h, Time now, env::Outbox& out) {
  constexpr std::size_t kShortBytes = 1024;
  if (s.attempt.link >= gatherers_.size()) gatherers_.resize(s.attempt.link + 1);
  Gatherer& gatherer = gatherers_[s.attempt.link];
  const bool gathers = in_use_ >= Gatherer::kDeepPipeline && s.message.size() <= kShortBytes && !s.attempt.inside &&
                       s.stage() == RequestStage::plain &&
                       (s.request.flags & kGathered) == (wire::kBegin | wire::kCommit) &&
                       !may_wait_for_disk(*context_.catalog, s.txn.table);
  if (!gathers && !gatherer.empty()) gatherer.release(now, out.link(s.attempt.link));
  write_request(s, h, now, gathers ? gatherer.buffer() : out.link(s.attempt.link));
  if (!gathers) return;
  if (gatherer.empty()) gathering_.push_back(s.attempt.link);
  gatherer.added(request_of(s, h), s.txn.writes);
}

// The link with the fewest requests comes last, because it also waits for the frames that leave now.
void Transactions::release_gathered(Time now, env::Outbox& out) {
  if (gathering_.empty()) return;
  Time awaited = 0;
  for (const Gatherer& gatherer : gatherers_) awaited = std::max(awaited, gatherer.awaited_until());
  Time awaited_now = awaited;
  std::iter_swap(std::ranges::min_element(gathering_, {}, [&](env::LinkId link) { return gatherers_[link].count(); }),
                 gathering_.end() - 1);
  const env::LinkId emptiest = gathering_.back();
  std::erase_if(gathering_, [&](env::LinkId link) {
    Gatherer& gatherer = gatherers_[link];
    if (gatherer.empty()) return true;
    const bool frame_leaves = !out.slot(link).bytes.empty();
    if (const Time due = gatherer.due(in_use_, link == emptiest ? awaited_now : awaited); now < due && !frame_leaves) {
      out.wake_at(due);
      return false;
    }
    gatherer.release(now, out.link(link));
    awaited_now = gatherer.awaited_until();
    return true;
  });
}

// Encodes the slot's request into its node's link. False: it cannot be sent now (the slot pauses), or it was finished.
bool Transactions::try_send(Slot& s, Handle h, Time now, env::Outbox& out) {
  if (s.txn.is_replaying) [[unlikely]] {
    if (!s.request.aborts() && s.stage() != RequestStage::ending) {
      s.enter(SlotState::replaying);
      return true;
    }
    replays_->close_log(s, h);
  }
  if (s.is_open_at_node() && s.attempt.link == 0) {  // its link has died, and the transaction with it
    request_lost(s, h, now);
    return true;
  }
  if ((s.request.attempts != 0 || !rebuilt_.empty()) && !follow_rebuilds(s, h)) return true;
  if (s.txn.begun && s.is_patient() && send_direct(s, h, now, out)) return true;
  const bool unplanned = s.request.needs_plan || (s.request.judged != 0 && s.request.judged != context_.catalog->view);
  if (unplanned && s.stage() == RequestStage::plain && s.portion.first() && !s.request.aborts() && !make_plan(s, h)) {
    return s.state() != SlotState::ready && s.state() != SlotState::pausing;
  }
  if (s.plan != nullptr && s.plan->has_large_cascade()) {
    // Only memory bounds it, so each step of its first attempt gets new time.
    if (s.txn.last_error == Error::ok) s.request.deadline = deadline_after(now, context_.options.deadline);
  } else if (s.message.size() > kRequestBytesMax) {
    end_with(s, h, Error::txn_too_large);
    if (s.stage() != RequestStage::ending) return true;
  }
  if (!s.is_open_at_node()) {
    if (!context_.catalog || !context_.routing->knows(s.txn.table)) {
      if (context_.catalog && s.request.attempts > 8) {  // it is in no catalog of the last tenth of a second
        finish(s, h, Error::no_such_table, wire::TxnState::aborted, false);
        return true;
      }
      context_.refresh();
      return false;
    }
    s.attempt.route = context_.routing->row(s.txn.table, s.txn.hash);
    Peer* p = links_.up(s.attempt.route, now, out);
    if (p == nullptr) {
      if (s.txn.last_error == Error::ok) s.txn.last_error = Error::unreachable;
      if (s.attempt.route.node == 0) context_.refresh();
      if (s.request.unreached_since == 0) s.request.unreached_since = now;
      if (now - s.request.unreached_since < links_.patience(s.attempt.route, now, out)) return false;
      finish(s, h, Error::unreachable, wire::TxnState::aborted, false);
      return true;
    }
    s.request.unreached_since = 0;
    s.attempt.link = p->link;
    if (s.attempt.number == 0 && !draw_number(s)) return false;
  }
  if (out.backlog(s.attempt.link) > limits::kFrameBytesFull) return false;
  if (s.txn.begun) {
    if (s.branches.has_news()) report_direct_work(s, now, out);
    s.locked_rows.clear();
  }
  if (s.txn.weight != 0) report_weight(s, out);
  transmit(s, h, now, out);
  s.enter(SlotState::sent);
  s.attempt.sent_at = s.attempt.executed_at = now;
  s.request.attempts++;
  context_.counts.sent++;
  return true;
}

void Transactions::finish(Slot& s, Handle h, Error e, wire::TxnState state, bool answered) {
  if (!s.converted_reads.empty()) return finish_converted(s, h, e, state, answered);
  s.result.undone = state == wire::TxnState::undone;
  if (s.result.undone) state = wire::TxnState::open;
  s.result.error = state == wire::TxnState::aborted && s.request.verdict != Error::ok ? s.request.verdict : e;
  if (s.txn.is_logged && state != wire::TxnState::open) replays_->close_log(s, h);
  // While it is open, its owner knows it by its first number.
  if (s.attempt.number != 0)
    s.result.id = {context_.options.session, state == wire::TxnState::open ? s.txn.origin : s.attempt.number};
  // Otherwise its node may still have it, and release() aborts it.
  if (answered || state != wire::TxnState::aborted) s.attempt.inside = false;
  if (state != wire::TxnState::open) {
    s.txn.finished = true;
    if (!s.attempt.inside && state != wire::TxnState::unknown) drop_number(s);  // unknown: ask_again() needs it
  }
  s.result.state = state;
  s.result.answered = answered;
  s.result.findings = s.plan ? &s.plan->findings() : nullptr;
  s.request.judged = s.request.rules_view = 0;
  s.request.vouched = 0;
  s.result.bytes = answered ? s.reply.view() : Bytes();
  if (!answered) s.result.results = 0;
  if (s.txn.abandoned) {
    s.enter(SlotState::complete);
    if (state != wire::TxnState::open && !s.attempt.inside)
      recycle(s, h);
    else
      release(h);
    return;
  }
  // The owner may add the next request at once.
  s.enter(SlotState::building);
  s.request.needs_plan = false;
  s.enter(RequestStage::plain);
  s.txn.writes = s.txn.writes && state == wire::TxnState::open;
  s.clear_request();
  s.reported = true;
  done_.push_back(h);
}

const RequestResult* Transactions::take() {
  while (done_head_ < done_.size()) {
    const Handle h = done_[done_head_++];
    Slot& s = *slots_[h];
    if (!s.reported) continue;  // released before it was taken
    s.reported = false;
    return &s.result;
  }
  done_.clear();
  done_head_ = 0;
  return nullptr;
}

void Transactions::release(Handle h) {
  Slot& s = *slots_[h];
  NDB_CHECK(s.state() != SlotState::free);
  const bool on_its_way = s.state() != SlotState::building && s.state() != SlotState::complete;
  if (on_its_way) {
    s.txn.abandoned = s.request.gives_up = true;
    return;
  }
  if (((s.txn.begun && !s.txn.finished) || s.attempt.inside) && s.attempt.link != 0) {
    s.txn.begun = true;
    s.txn.finished = s.attempt.inside = s.request.needs_plan = false;
    s.enter(RequestStage::plain);
    s.request.verdict = Error::ok;
    s.txn.abandoned = true;
    s.enter(SlotState::building);
    s.clear_request();
    send(h, wire::kAbort);
    return;
  }
  recycle(s, h);
}

void Transactions::recycle(Slot& s, Handle h) {
  if (s.txn.is_logged) replays_->close_log(s, h);
  drop_number(s);
  s.enter(SlotState::free);
  s.reported = false;
  s.uses++;
  in_use_--;
  free_.push_back(h);
}

void Transactions::flush(Time now, env::Outbox& out) {
  if (replays_have_work_) [[unlikely]]
    replays_->flush(now, out);
  ready_now_.swap(ready_);
  for (Handle h : ready_now_) {
    Slot& s = *slots_[h];
    if (s.state() != SlotState::ready) continue;
    if (s.request.deadline == 0) s.request.deadline = deadline_after(now, context_.options.deadline);
    if (s.txn.only_asks) {
      ask_outcome(s, h, now, out);
    } else if (!try_send(s, h, now, out) && s.state() == SlotState::ready) {
      pause(s, now, SlotState::pausing);
    }
  }
  ready_now_.clear();
  release_gathered(now, out);
  if (replays_have_work_) [[unlikely]]
    out.wake_at(now);
}

}  // namespace ndb::client
