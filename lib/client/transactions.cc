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

// Errors after which the same request may succeed and nothing has happened. A cluster in single user mode stays so.
bool worth_repeating(Error e) { return is_temporary(e) && e != Error::single_user; }

// The answer to such a request says nothing about how busy its node is.
bool may_wait_for_disk(const meta::Catalog& catalog, TableId id) {
  const meta::Table* table = catalog.disk.spaces().empty() ? nullptr : catalog.table(id);
  return table != nullptr && table->disk.any();
}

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

}  // namespace

Transactions::Transactions(Context& context, Links& links, Scans& scans, Calls& calls)
    : context_(context), links_(links), scans_(scans), calls_(calls), replays_(std::make_unique<Replays>(*this)) {
  NDB_CHECK(context_.options.slots > 0 && context_.options.slots <= limits::kClientSlotsMax);
  for (std::uint32_t i = context_.options.slots; i-- > 0;) free_.push_back(i);
  slots_.resize(context_.options.slots);
  in_doubt_.resize(limits::kClientWritesMax);
}

Transactions::~Transactions() = default;
Transactions::Slot::Slot() = default;
Transactions::Slot::~Slot() = default;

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
  NDB_CHECK(s.state == SlotState::free);
  s.state = SlotState::building;
  s.begun = s.writes = s.abandoned = s.commit_sent = s.finished = false;
  s.needs_plan = s.inside = s.only_asks = s.is_retried = false;
  s.weight = 0;
  s.stage = Stage::plain;
  s.races = 0;
  s.step = s.undo_from = s.settled = 0;
  s.verdict = Error::ok;
  s.loss = Error::node_failure;
  s.durable_when = 0;
  s.judged = s.rules_view = 0;
  s.intent = in_effect(intent);
  s.lock_wait = kNodesLockWait;
  s.label.user.connection = 0;
  s.attempts = 0;
  s.last_error = Error::ok;
  s.node = 0;
  s.link = 0;
  s.number = 0;
  s.deadline = s.unreached_since = 0;
  s.request.clear();
  s.request.extend(kHead);
  s.clear_request();
  s.result.handle = h;
  s.result.id = {};
  s.result.tag = tag;
  s.result.obstacle = nullptr;
  return h;
}

void Transactions::add(Handle h, wire::Op op, TableId table, std::uint64_t hash, Bytes key, Bytes payload,
                       std::uint8_t flags) {
  Slot& s = *slots_[h];
  NDB_CHECK(s.state == SlotState::building);
  NDB_CHECK(key.size() <= limits::kKeyBytesMax && s.operations < limits::kOperationsPerRequestMax);
  if (s.operations == 0 && !s.begun) {
    s.table = table;
    s.hash = hash;
    if (context_.routing) context_.routing->prefetch(table, hash);
  }
  if (changes_or_locks(op)) s.writes = true;
  judge(s, op, table, payload);
  s.operations++;
  wire::Operation head{op,    flags, static_cast<std::uint16_t>(key.size()), static_cast<std::uint32_t>(payload.size()),
                       table, hash};
  char* p = s.request.extend(sizeof head + key.size() + payload.size());
  save(p, head);
  std::memcpy(p + sizeof head, key.data(), key.size());
  if (!payload.empty()) std::memcpy(p + sizeof head + key.size(), payload.data(), payload.size());
}

void Transactions::send(Handle h, std::uint8_t flags) {
  Slot& s = *slots_[h];
  NDB_CHECK(s.state == SlotState::building);
  s.flags = static_cast<std::uint8_t>(flags & ~wire::kBegin);
  if (!s.begun) s.flags |= wire::kBegin;
  s.result.postponed = {};
  s.step++;
  if ((!s.begun || s.undo_from != 0) && !s.locked_parents.empty()) s.locked_parents.clear();
  s.plan.reset();
  s.verdict = Error::ok;
  s.races = s.missed_tables = 0;
  s.attempts = 0;
  s.deadline = s.unreached_since = 0;
  s.commit_sent = s.gives_up = false;
  if (s.finished || (!s.begun && s.operations == 0)) {  // nothing to do, or over already
    const bool abort = (flags & wire::kAbort) != 0;
    finish(s, h, s.finished && !abort ? Error::txn_aborted : Error::ok,
           abort || s.finished ? wire::TxnState::aborted : wire::TxnState::committed, false);
    return;
  }
  s.state = SlotState::ready;
  ready_.push_back(h);
}

std::vector<std::pair<TxnId, std::uint64_t>> Transactions::users() const {
  std::vector<std::pair<TxnId, std::uint64_t>> all;
  for (const auto& s : slots_) {
    if (s == nullptr || s->number == 0 || s->abandoned) continue;
    if (const std::uint64_t user = s->label.user.connection)
      all.push_back({{context_.options.session, s->number}, user});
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
  if (!s.writes && (s.flags & wire::kCommit) != 0) {
    s.number = next_read_number_++;
    return true;
  }
  return draw_write_number(s);
}

bool Transactions::draw_write_number(Slot& s) {
  for (std::uint32_t i = 0; i < limits::kClientWritesMax; i++) {
    const std::uint64_t n = next_number_++;
    if (in_doubt_[n % limits::kClientWritesMax]) continue;
    in_doubt_[n % limits::kClientWritesMax] = true;
    s.number = n;
    return true;
  }
  s.last_error = Error::too_many_open;
  return false;
}

void Transactions::drop_number(Slot& s) {
  if (s.number != 0 && s.number < kFirstReadNumber) in_doubt_[s.number % limits::kClientWritesMax] = false;
  s.number = 0;
}

constexpr std::uint8_t kGathered = wire::kBegin | wire::kCommit | wire::kDurable;
constexpr std::size_t kRequestBytesMax = limits::kFrameBytesMax - 1024;  // a larger frame would close the link

[[gnu::noinline]] void Transactions::write_label(Slot& s, Writer& w) {
  if (s.number >= kFirstReadNumber) return;
  if (std::exchange(s.label.number, s.number) != s.number) wire::write_record(w, s.label, s.route.worker, 0);
}

[[gnu::always_inline]] inline void Transactions::write_request(Slot& s, Handle h, Time now, Writer& w) {
  if (s.label.user.connection != 0) write_label(s, w);
  const Bytes operations =
      s.portion.cut(s.request.view().substr(kHead), s.operations, *context_.routing, context_.options.portion_bytes);
  s.uses++;
  const std::uint8_t flags = flags_of(s);
  wire::Execute head{request_of(s, h), flags, 0, s.portion.operations(), s.number};
  if (is_patient(s)) head.reserved = s.attempts == 0 ? wire::kPatient : wire::kPatient | wire::kPrepareLate;
  if ((~flags & (wire::kBegin | wire::kCommit)) != 0) {
    head.reserved |= flags_of_part(s);
    head.request |= replays_->note_message(s, flags, operations, now);
  }
  const std::size_t steps = (flags & wire::kWithSteps) != 0 ? sizeof(wire::Steps) : 0;
  const auto n = static_cast<std::uint32_t>(kHead + operations.size() + steps + (s.rules_view != 0 ? sizeof(View) : 0));
  char* p = wire::add_message(w, wire::Type::execute, s.route.worker, 0, n);
  save(p, head);
  operations.copy(p + kHead, operations.size());
  p += kHead + operations.size();
  if (steps != 0) save(p, wire::Steps{s.undoable() ? s.step : 0, s.undo_from});
  if (s.rules_view != 0) save(p + steps, s.rules_view);
  if ((flags & wire::kCommit) != 0) s.commit_sent = true;
}

// Requests leave in their order. Only short one-shot transactions may wait for others: they hold no locks yet.
inline void Transactions::transmit(Slot& s, Handle h, Time now, env::Outbox& out) {
  constexpr std::size_t kShortBytes = 1024;
  if (s.link >= gatherers_.size()) gatherers_.resize(s.link + 1);
  Gatherer& gatherer = gatherers_[s.link];
  const bool gathers = in_use_ >= Gatherer::kDeepPipeline && s.request.size() <= kShortBytes && !s.inside &&
                       s.stage == Stage::plain && (s.flags & kGathered) == (wire::kBegin | wire::kCommit) &&
                       !may_wait_for_disk(*context_.catalog, s.table);
  if (!gathers && !gatherer.empty()) gatherer.release(now, out.link(s.link));
  write_request(s, h, now, gathers ? gatherer.buffer() : out.link(s.link));
  if (!gathers) return;
  if (gatherer.empty()) gathering_.push_back(s.link);
  gatherer.added(request_of(s, h), s.writes);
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
  if (s.is_replaying) [[unlikely]] {
    if ((s.flags & wire::kAbort) == 0 && s.stage != Stage::ending) {
      s.state = SlotState::replaying;
      return true;
    }
    replays_->close_log(s, h);
  }
  if ((s.begun || s.inside) && s.link == 0) {  // the link of an open transaction has died, and the transaction with it
    request_lost(s, h, now);
    return true;
  }
  if ((s.attempts != 0 || !rebuilt_.empty()) && !follow_rebuilds(s, h)) return true;
  if (s.begun && is_patient(s) && send_direct(s, h, now, out)) return true;
  const bool unplanned = s.needs_plan || (s.judged != 0 && s.judged != context_.catalog->view);
  if (unplanned && s.stage == Stage::plain && s.portion.first() && (s.flags & wire::kAbort) == 0 && !make_plan(s, h)) {
    return s.state != SlotState::ready && s.state != SlotState::pausing;
  }
  if (s.plan != nullptr && s.plan->has_large_cascade()) {
    // Only memory bounds it, so each step of its first attempt gets new time.
    if (s.last_error == Error::ok) s.deadline = deadline_after(now, context_.options.deadline);
  } else if (s.request.size() > kRequestBytesMax) {
    end_with(s, h, Error::txn_too_large);
    if (s.stage != Stage::ending) return true;
  }
  if (!s.begun && !s.inside) {
    if (!context_.catalog || !context_.routing->knows(s.table)) {
      if (context_.catalog && s.attempts > 8) {  // it is in no catalog of the last tenth of a second
        finish(s, h, Error::no_such_table, wire::TxnState::aborted, false);
        return true;
      }
      context_.refresh();
      return false;
    }
    s.route = context_.routing->row(s.table, s.hash);
    Peer* p = links_.up(s.route, now, out);
    if (p == nullptr) {
      if (s.last_error == Error::ok) s.last_error = Error::unreachable;
      if (s.route.node == 0) context_.refresh();
      if (s.unreached_since == 0) s.unreached_since = now;
      if (now - s.unreached_since < links_.patience(s.route, now, out)) return false;
      finish(s, h, Error::unreachable, wire::TxnState::aborted, false);
      return true;
    }
    s.unreached_since = 0;
    s.link = p->link;
    s.node = p->node;
    if (s.number == 0 && !draw_number(s)) return false;
  }
  if (out.backlog(s.link) > limits::kFrameBytesFull) return false;
  if (s.begun) {
    if (s.branches.has_news()) report_direct_work(s, now, out);
    s.locked_rows.clear();
  }
  if (s.weight != 0) report_weight(s, out);
  transmit(s, h, now, out);
  s.state = SlotState::sent;
  s.sent_at = s.executed_at = now;
  s.attempts++;
  context_.counts.sent++;
  return true;
}

void Transactions::on_execute_reply(Time now, Bytes body) {
  if (body.size() < sizeof(wire::ExecuteReply)) return;
  auto head = load<wire::ExecuteReply>(body.data());
  context_.saw_view(head.view);
  Handle h;
  Slot* slot = slot_of_request(head.request, &h);
  if (slot == nullptr) return;
  Slot& s = *slot;
  if (s.state != SlotState::sent) {
    if (s.is_replaying) replays_->on_attempt_reply(s, h, now, head, body.substr(sizeof head));
    return;
  }
  context_.counts.answered++;
  if (s.stage == Stage::direct) return on_direct_reply(s, h, head, body.substr(sizeof head));
  gatherers_[s.link].answered(now, head.request);
  if (s.is_logged && replays_->on_reply(s, h, now, head, body.substr(sizeof head))) return;
  // The table existed when the request was first sent, before a replay.
  if (head.error == Error::no_such_table && s.is_logged && s.replay->losses != 0) head.error = Error::stale_view;
  const bool undone = head.state == wire::TxnState::undone;
  if (head.error == Error::lock_wait_timeout) s.gives_up = true;
  if (head.error == Error::no_such_row && s.stage == Stage::writing &&
      (head.state == wire::TxnState::aborted || undone) &&
      misses_derived_row(*context_.catalog, s.request.view().substr(kHead), s.portion.done(), body.substr(sizeof head)))
    head.error = Error::stale_view;
  if (undone) return on_undone(s, h, head.error);
  if (head.state == wire::TxnState::open && head.results == 0 && s.begun && wire::is_about_catalog(head.error))
    return plan_again(s, h, now, head);
  if (head.state == wire::TxnState::open && head.results == s.portion.operations()) s.undo_from = 0;
  if (head.state == wire::TxnState::unknown) {
    s.last_error = Error::outcome_unknown;
    pause(s, now, SlotState::must_ask);
    return;
  }
  if (head.error == Error::no_such_table && may_be_rebuilt(s, head)) head.error = Error::stale_view;
  // The node may not know a new table or column yet.
  const bool behind = head.state == wire::TxnState::aborted && context_.catalog && head.view < context_.catalog->view &&
                      (head.error == Error::no_such_table || head.error == Error::bad_row_image);
  // Or this client does not know one, and has cut its portions for narrower rows.
  const bool ahead = head.error == Error::result_too_large && context_.catalog && head.view > context_.catalog->view;
  const Error told = head.error == Error::redo_full && head.stalled != 0 ? Error::disk_stalled : head.error;
  const Error error = ahead || (behind && !repeatable(s)) ? Error::stale_view : judge_race(s, told);
  if (s.portion.first()) s.reply.clear();
  s.reply.raw(body.substr(sizeof head));
  if (head.state == wire::TxnState::open && (s.stage == Stage::reading || !s.portion.last()))
    return continue_request(s, h, head.results, error);
  if (head.state == wire::TxnState::aborted) {
    if (head.error == Error::stale_view || head.error == Error::not_ready) context_.refresh();
    if (repeatable(s) && (s.flags & wire::kAbort) == 0 &&
        (worth_repeating(error) || behind || (s.stage == Stage::ending && worth_repeating(s.verdict)))) {
      drop_number(s);  // that transaction is over for good: the repeat is another one
      request_failed(s, h, now, error);
      return;
    }
    if (repeatable(s) && s.undoable()) {  // nothing else is lost: the next request begins another transaction
      drop_number(s);
      s.inside = false;
      if (fail_alone(s, h, error)) return;
    }
    s.finished = true;
  }
  if (head.state == wire::TxnState::committed) s.finished = true;
  if (head.state == wire::TxnState::open) stays_open(s);
  s.begun = true;
  const std::uint32_t owners = s.stage == Stage::writing ? s.plan->count() : UINT16_MAX;
  s.result.results = static_cast<std::uint16_t>(std::min(s.portion.done() + head.results, owners));
  const bool failed_before = head.state != wire::TxnState::aborted && s.portion.error() != Error::ok;
  finish(s, h, failed_before ? s.portion.error() : error, head.state, true);
}

// With its next portion, or with the writes that its reads have prepared.
inline void Transactions::continue_request(Slot& s, Handle h, std::uint32_t results, Error error) {
  const bool refused = results != s.portion.operations();
  s.inside = !s.begun || refused;
  if (refused) return finish(s, h, Error::bad_message, wire::TxnState::aborted, false);
  s.state = SlotState::ready;
  ready_.push_back(h);
  if (!s.portion.last()) return s.portion.advance(error);
  s.plan->take_rows(s.reply.view());
  follow_plan(s, h);
}

[[gnu::noinline]] void Transactions::stays_open(Slot& s) const {
  if (!s.begun) s.branches.clear();
  if (is_patient(s)) s.branches.note_opened(s.request.view().substr(kHead), *context_.routing);
  note_locked_rows(s);
}

void Transactions::finish(Slot& s, Handle h, Error e, wire::TxnState state, bool answered) {
  if (!s.converted_reads.empty()) return finish_converted(s, h, e, state, answered);
  s.result.undone = state == wire::TxnState::undone;
  if (s.result.undone) state = wire::TxnState::open;
  s.result.error = state == wire::TxnState::aborted && s.verdict != Error::ok ? s.verdict : e;
  if (s.is_logged && state != wire::TxnState::open) replays_->close_log(s, h);
  // While it is open, its owner knows it by its first number.
  if (s.number != 0) s.result.id = {context_.options.session, state == wire::TxnState::open ? s.origin : s.number};
  if (answered || state != wire::TxnState::aborted) s.inside = false;  // else its node may still have it: release()
  if (state != wire::TxnState::open) {
    s.finished = true;
    if (!s.inside && state != wire::TxnState::unknown) drop_number(s);  // unknown: ask_again() needs it
  }
  s.result.state = state;
  s.result.answered = answered;
  s.result.findings = s.plan ? &s.plan->findings() : nullptr;
  s.judged = s.rules_view = 0;
  s.vouched = 0;
  s.result.bytes = answered ? s.reply.view() : Bytes();
  if (!answered) s.result.results = 0;
  if (s.abandoned) {
    s.state = SlotState::complete;
    if (state != wire::TxnState::open && !s.inside)
      recycle(s, h);
    else
      release(h);
    return;
  }
  // The owner may add the next request at once.
  s.state = SlotState::building;
  s.needs_plan = false;
  s.stage = Stage::plain;
  s.writes = s.writes && state == wire::TxnState::open;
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
  NDB_CHECK(s.state != SlotState::free);
  const bool on_its_way = s.state != SlotState::building && s.state != SlotState::complete;
  if (on_its_way) {
    s.abandoned = s.gives_up = true;
    return;
  }
  if (((s.begun && !s.finished) || s.inside) && s.link != 0) {
    s.begun = true;
    s.finished = s.inside = s.needs_plan = false;
    s.stage = Stage::plain;
    s.verdict = Error::ok;
    s.abandoned = true;
    s.state = SlotState::building;
    s.clear_request();
    send(h, wire::kAbort);
    return;
  }
  recycle(s, h);
}

void Transactions::recycle(Slot& s, Handle h) {
  if (s.is_logged) replays_->close_log(s, h);
  drop_number(s);
  s.state = SlotState::free;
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
    if (s.state != SlotState::ready) continue;
    if (s.deadline == 0) s.deadline = deadline_after(now, context_.options.deadline);
    if (s.only_asks) {
      ask_outcome(s, h, now, out);
    } else if (!try_send(s, h, now, out) && s.state == SlotState::ready) {
      pause(s, now, SlotState::pausing);
    }
  }
  ready_now_.clear();
  release_gathered(now, out);
  if (replays_have_work_) [[unlikely]]
    out.wake_at(now);
}

}  // namespace ndb::client
