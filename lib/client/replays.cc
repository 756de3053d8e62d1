#include "client/replays.h"

#include "base/check.h"
#include "base/probe.h"

namespace ndb::client {
namespace {

// A node that has the client's own view and still refuses will hardly change its mind.
constexpr int kRefusalsInOwnViewMax = 32;

constexpr const char* kOutgrewLog = "it was too large to be replayed";
constexpr const char* kRowsWereUsed = "it was not replayed in time, so others may have used its rows";
constexpr const char* kNobodyTookOver = "no other data node has taken over";
constexpr const char* kReplayWasRefused = "a data node has refused its replay";

bool has_same_results(Bytes results, std::span<const std::optional<std::uint64_t>> digests) {
  Reader in(results);
  return std::ranges::all_of(digests, [&](const std::optional<std::uint64_t>& digest) {
    const auto result = in.get<wire::OpResult>();
    const Bytes image = in.raw(result.bytes);
    if (in.bad()) return false;
    if (digest) return *digest == TransactionLog::digest_of(result.error, image);
    return result.error == Error::ok || result.error == Error::no_such_row;
  });
}

const char* obstacle_of(Error refusal) {
  constexpr Error kOfOtherTransactions[] = {Error::ok,          Error::verify_failed, Error::lock_timeout,
                                            Error::no_such_row, Error::row_exists,    Error::unique_violation};
  return std::ranges::count(kOfOtherTransactions, refusal) != 0 ? kRowsWereUsed : kReplayWasRefused;
}

}  // namespace

// ---- logging

// A first request that commits needs no log, because Transactions repeats it anyway.
std::uint32_t Replays::note_message(Slot& s, std::uint8_t flags, Bytes operations, Time now) {
  if ((flags & wire::kBegin) != 0) {
    s.txn.origin = s.attempt.number;
    s.txn.is_logged = false;
  }
  if (!context_.options.outlives_nodes) return 0;
  if ((flags & (wire::kAbort | wire::kBrief)) != 0) return 0;
  if (!s.txn.begun && (s.request.flags & wire::kCommit) != 0) return wire::kReplayable;
  if ((flags & wire::kBegin) != 0) {
    if (s.replay == nullptr) s.replay = std::make_unique<SlotReplay>();
    s.replay->log.begin(context_.routing, operations);
    s.replay->began = now;
    s.replay->deadline = kNever;
    s.replay->losses = s.replay->refusals_in_own_view = 0;
    s.txn.is_logged = true;
    if (!std::exchange(is_claimant_, true)) ask_for_review();
  }
  if (!s.txn.is_logged) return 0;
  s.replay->message_fits = (flags & wire::kCommit) != 0 || s.replay->log.has_room(operations.size());
  return s.replay->message_fits ? wire::kReplayable : 0;
}

// Only the coordinator knows a transaction's origin, and only there can a drain hold it before it outgrows its log.
// A drain also has to know of many open savepoints, since they make a replay slow.
bool Replays::admits_direct(Slot& s, std::size_t bytes) {
  constexpr std::uint32_t kUnseenStepsMax = 64;
  if (s.txn.origin != s.attempt.number) return false;
  if (!s.txn.is_logged) return true;
  if (s.request.undoable() && s.txn.step > s.txn.settled + kUnseenStepsMax) return false;
  s.replay->message_fits = s.replay->log.has_room(bytes);
  return s.replay->message_fits;
}

void Replays::note_answer(Slot& s, Bytes operations, Bytes results, wire::Steps steps) {
  NDB_CHECK(s.txn.is_logged);
  SlotReplay& r = *s.replay;
  r.deadline = kNever;
  r.losses = r.refusals_in_own_view = 0;
  if (!r.message_fits) {
    NDB_PROBE("client.transaction_outgrows_its_log");
    s.result.obstacle = kOutgrewLog;
    return close_log(s, s.result.handle);
  }
  r.log.add(operations, results, steps, s.request.rules_view, *context_.catalog);
  if (r.log.held_in() != context_.catalog->view) ask_for_review();
}

bool Replays::on_reply(Slot& s, Handle h, Time now, const wire::ExecuteReply& head, Bytes results) {
  NDB_CHECK(s.txn.is_logged);
  if (head.state == wire::TxnState::aborted) {
    if (!wire::is_loss(head.error) || !s.txn.begun) return false;
    context_.refresh();
    if (head.error == Error::stale_view && head.view == context_.catalog->view) s.replay->refusals_in_own_view++;
    return begin(s, h, now, head.error);
  }
  const bool has_run = head.results != 0 || (s.portion.operations() == 0 && head.error != Error::not_ready);
  if (head.state == wire::TxnState::undone || (head.state == wire::TxnState::open && has_run))
    note_answer(s, s.portion.of(transactions_.collected(h)), results,
                {s.request.undoable() ? s.txn.step : 0, s.txn.undo_from});
  return false;
}

void Replays::close_log(Slot& s, Handle h) {
  NDB_CHECK(s.txn.is_logged);
  if (s.txn.is_replaying) {
    supersede(s);
    stop(s, h);
  }
  s.txn.is_logged = false;
  s.replay->log.clear();
  if (awaits_commit_) ask_for_review();
}

// ---- finding lost transactions

// A commit under way may succeed, so it is left alone.
void Replays::review(Time now) {
  needs_review_ = awaits_commit_ = false;
  for (Handle h = 0; h < transactions_.slots_.size(); h++) {
    Slot* s = transactions_.slots_[h].get();
    if (s == nullptr || !s->txn.is_logged || !s->txn.begun) continue;
    SlotReplay& r = *s->replay;
    if (r.log.held_in() == context_.catalog->view || s->txn.is_replaying) continue;
    const TransactionLog::Damage damage = r.log.damage_by(*context_.routing);
    if (s->attempt.commit_sent) {
      awaits_commit_ = awaits_commit_ || damage == TransactionLog::Damage::certain;
    } else if (damage != TransactionLog::Damage::none) {
      const auto has_changed = [&](const auto& group) { return group.second.view > r.log.held_in(); };
      const bool is_for_node = std::ranges::any_of(context_.catalog->groups, has_changed);
      if (!begin(*s, h, now, is_for_node ? Error::node_failure : Error::stale_view)) close_log(*s, h);
    } else if (s->state() != SlotState::sent) {
      r.log.confirm(context_.routing);
    }
  }
}

void Replays::on_view_news(Time now, View view) {
  if (view <= news_view_) return;
  news_view_ = view;
  excused_until_ = now + wire::kReplayPrecedence;
  for (const Handle h : replaying_) transactions_.slots_[h]->replay->next_try = now;
  ask_for_review();
}

// The new fragment of its anchor row learns the outcome only after the job's barriers, which wait for orphans.
bool Replays::outcome_awaits_barrier(const Slot& s) const {
  if (s.state() != SlotState::must_ask && s.state() != SlotState::asking) return false;
  const meta::Table* anchor = context_.catalog ? context_.catalog->table(s.txn.table) : nullptr;
  if (anchor == nullptr) return false;
  const meta::Distribution& d = anchor->distribution;
  return d.moves(meta::bucket_of(s.txn.hash)) && (d.phase == meta::Phase::switched || d.phase == meta::Phase::settling);
}

void Replays::on_lost_notice(Time now, const Peer& peer, const wire::Message& m, env::Outbox& out) {
  if (m.body.size() < sizeof(wire::LostTransaction)) return;
  const auto lost = load<wire::LostTransaction>(m.body.data());
  const auto& slots = transactions_.slots_;
  const bool has_ended = !wire::is_loss(lost.why);
  const auto found = std::ranges::find_if(
      slots, [&](const auto& s) { return s && (s->txn.is_logged || has_ended) && s->txn.origin == lost.origin; });
  Slot* s = found == slots.end() ? nullptr : found->get();
  const auto h = static_cast<Handle>(found - slots.begin());
  if (has_ended) {
    if (s == nullptr || lost.number != (s->txn.is_replaying ? s->replay->base : s->attempt.number)) return;
    s->txn.loss = lost.why;
    if (s->txn.is_replaying) return give_up(*s, h, nullptr);
    if (s->txn.is_logged) close_log(*s, h);
    return;
  }
  if (s != nullptr && s->txn.is_replaying) return;
  if (s != nullptr && s->attempt.number == lost.number && !outcome_awaits_barrier(*s)) {
    if (!s->txn.begun || s->attempt.commit_sent) return;  // its answer decides, and the notice will come again
    if (begin(*s, h, now, lost.why)) return;
  }
  save(wire::add_message(out.link(peer.link), wire::Type::lost_release, m.from, 0, sizeof lost), lost);
}

void Replays::on_link_lost(Time now, env::LinkId link, bool lease_expired) {
  std::erase_if(aborts_, [&](const Abort& abort) { return abort.transaction.link == link; });
  for (const Handle h : std::vector(replaying_)) {
    Slot& s = *transactions_.slots_[h];
    std::erase_if(s.replay->superseded, [&](const SlotReplay::Number& old) { return old.link == link; });
    if (s.attempt.link != link) continue;
    s.attempt.link = 0;
    if (lease_expired) s.txn.loss = Error::lease_expired;
    lease_expired ? give_up(s, h, nullptr) : try_again(s, now);
  }
}

// ---- replaying

bool Replays::begin(Slot& s, Handle h, Time now, Error cause) {
  if (!s.txn.is_logged || !s.txn.begun || s.txn.abandoned || s.txn.only_asks || s.why_lost() == Error::lease_expired)
    return false;
  const bool is_ending = s.request.aborts() || s.stage() == RequestStage::ending;
  SlotReplay& r = *s.replay;
  if (is_ending || now >= r.deadline || r.refusals_in_own_view > kRefusalsInOwnViewMax) return false;
  if (const char* obstacle = r.log.obstacle_in(*context_.catalog)) {
    s.result.obstacle = obstacle;
    return false;
  }
  NDB_CHECK(!s.txn.is_replaying);
  NDB_PROBE("client.replay_begins");
  r.deadline = std::min(r.deadline, deadline_after(now, context_.options.deadline));
  r.losses++;
  r.base = s.attempt.number;
  r.attempts = 0;
  r.next_try = now;
  supersede(s);
  s.txn.is_replaying = true;
  s.txn.loss = cause == Error::no_such_txn ? Error::node_failure : cause;
  s.attempt.commit_sent = false;
  s.attempt.durable_when = 0;
  s.branches.clear();
  if (s.stage() == RequestStage::direct) s.enter(RequestStage::plain);
  if (s.state() != SlotState::building && s.state() != SlotState::searching) s.enter(SlotState::replaying);
  replaying_.push_back(h);
  transactions_.replays_have_work_ = true;
  return true;
}

// The slot's present number will never commit, and answers for it no longer count.
void Replays::supersede(Slot& s) {
  if (s.attempt.link != 0 && s.attempt.number != 0)
    s.replay->superseded.push_back({s.attempt.link, s.attempt.route.worker, s.attempt.number});
  transactions_.drop_number(s);
  s.attempt.link = 0;
  s.uses++;
  s.replay->sent_at.reset();
}

void Replays::try_again(Slot& s, Time now) {
  supersede(s);
  s.replay->next_try = context_.back_off(now, s.replay->attempts++);
}

void Replays::advance(Slot& s, Handle h, Time now, env::Outbox& out) {
  NDB_CHECK(s.txn.is_replaying);
  const SlotReplay& r = *s.replay;
  if (s.txn.abandoned || now >= r.deadline) return give_up(s, h, kNobodyTookOver);
  if (r.sent_at) {
    if (now - *r.sent_at > limits::kClientPatience) context_.late = true;
    return;
  }
  if (s.attempt.link == 0 && now < r.next_try && r.routing == context_.routing) return;
  if (s.attempt.link != 0 || begin_attempt(s, h, now, out)) send_portion(s, h, now, out);
}

// False: it has to wait, or has given up.
bool Replays::begin_attempt(Slot& s, Handle h, Time now, env::Outbox& out) {
  SlotReplay& r = *s.replay;
  const meta::Catalog& catalog = *context_.catalog;
  // A large log takes longer to plan than the pause between two attempts.
  const bool is_planned = std::exchange(r.routing, context_.routing) == context_.routing;
  const auto is_missed = [&](GroupId id) { return catalog.group(id) != nullptr && links_.misses(*catalog.group(id)); };
  const char* obstacle = r.log.obstacle_in(catalog);
  const bool knows_members = catalog.view >= news_view_;  // otherwise another one may have come into sync
  if (obstacle == nullptr && knows_members && std::ranges::any_of(r.log.groups_in(catalog), is_missed))
    obstacle = kNobodyTookOver;
  // The owner's next message may still have to undo a step whose savepoint is released by now.
  if (obstacle == nullptr && !is_planned)
    r.batches = r.log.batches(catalog, wire::earlier_step(s.txn.settled + 1, s.txn.undo_from));
  if (obstacle != nullptr || r.batches.empty()) return give_up(s, h, obstacle), false;
  const auto anchor = load<wire::Operation>(r.batches.front().operations.data());
  s.attempt.route = r.routing->row(anchor.table, anchor.hash);
  const Peer* peer = links_.up(s.attempt.route, now, out);
  if (peer == nullptr || !transactions_.draw_write_number(s)) {
    context_.late = true;
    try_again(s, now);
    return false;
  }
  s.txn.table = anchor.table;
  s.txn.hash = anchor.hash;
  s.attempt.link = peer->link;
  r.batch = 0;
  r.portion = {};
  return true;
}

void Replays::send_portion(Slot& s, Handle h, Time now, env::Outbox& out) {
  NDB_CHECK(s.attempt.number != 0);
  SlotReplay& r = *s.replay;
  if (out.backlog(s.attempt.link) > limits::kFrameBytesFull) return;
  const TransactionLog::Batch& batch = r.batches[r.batch];
  const auto count = static_cast<std::uint32_t>(batch.digests.size());
  const Bytes operations = r.portion.cut(batch.operations, count, *r.routing, context_.options.portion_bytes);
  std::uint8_t flags = wire::kWithView;
  if (r.batch == 0 && r.portion.first()) flags |= wire::kBegin;
  if (batch.step != 0) flags |= wire::kWithSteps;
  s.uses++;
  Writer& w = out.link(s.attempt.link);
  if (s.label.user.connection != 0) transactions_.write_label(s, w);
  const std::size_t at = wire::begin_message(w, wire::Type::replay, s.attempt.route.worker, 0);
  w.put(wire::ReplayHead{{s.txn.origin, r.base, r.log.held_in()}, r.routing->catalog().view, now - r.began});
  w.put(wire::Execute{transactions_.request_of(s, h) | wire::kReplayable, flags, 0, r.portion.operations(),
                      s.attempt.number});
  w.raw(operations);
  if (batch.step != 0) w.put(wire::Steps{batch.step, 0});
  w.u64(batch.rules_view);
  wire::end_message(w, at);
  r.sent_at = s.attempt.executed_at = now;
}

void Replays::on_attempt_reply(Slot& s, Handle h, Time now, const wire::ExecuteReply& head, Bytes results) {
  SlotReplay& r = *s.replay;
  if (!std::exchange(r.sent_at, std::nullopt)) return;
  transactions_.replays_have_work_ = true;
  // A table may be missing because the node or the client is behind.
  const bool may_pass =
      wire::is_loss(head.error) || head.error == Error::too_many_open || head.error == Error::no_such_table;
  if (head.state == wire::TxnState::aborted && may_pass) {
    NDB_PROBE("client.replay_is_tried_again");
    const bool is_transient = head.error == Error::not_ready || head.error == Error::node_failure;
    if (!is_transient && head.view == context_.catalog->view && ++r.refusals_in_own_view > kRefusalsInOwnViewMax)
      return give_up(s, h, kReplayWasRefused);
    context_.refresh();
    s.attempt.link = 0;  // nothing is left to abort
    return try_again(s, now);
  }
  const auto digests = std::span(r.batches[r.batch].digests).subspan(r.portion.done(), r.portion.operations());
  if (head.state != wire::TxnState::open || !has_same_results(results, digests))
    return give_up(s, h, obstacle_of(head.error));
  if (!r.portion.last()) return r.portion.advance(Error::ok);
  r.portion = {};
  if (++r.batch == r.batches.size()) succeed(s, h, now);
}

// The request may be lost again at once, if it needs a node that is dead but not yet given up.
void Replays::succeed(Slot& s, Handle h, Time now) {
  NDB_PROBE("client.replay_succeeds");
  SlotReplay& r = *s.replay;
  context_.counts.replays++;
  r.log.confirm(r.routing);
  s.txn.loss = Error::node_failure;
  const bool has_request = s.state() == SlotState::replaying;
  if (has_request || s.request.deadline != 0) s.request.deadline = std::max(s.request.deadline, r.deadline);
  if (!has_request) {
    r.deadline = kNever;
    r.losses = 0;
  } else if (r.losses > 1) {
    transactions_.pause(s, now, SlotState::pausing);
  }
  stop(s, h);
  ask_for_review();
}

void Replays::give_up(Slot& s, Handle h, const char* obstacle) {
  NDB_PROBE("client.replay_fails");
  context_.counts.failed_replays++;
  s.result.obstacle = obstacle;
  close_log(s, h);
}

// Aborts the numbers that are superseded, and lets the owner's request go on.
void Replays::stop(Slot& s, Handle h) {
  NDB_CHECK(s.txn.is_replaying);
  SlotReplay& r = *s.replay;
  for (const SlotReplay::Number& old : std::exchange(r.superseded, {}))
    aborts_.push_back({old, transactions_.request_of(s, h)});
  s.uses++;
  s.txn.is_replaying = false;
  r.batches.clear();
  r.routing.reset();
  std::erase(replaying_, h);
  transactions_.replays_have_work_ = true;
  if (s.state() != SlotState::replaying) return;
  transactions_.make_ready(s, h);
}

// ---- for the machine

void Replays::flush(Time now, env::Outbox& out) {
  if (needs_review_ && context_.catalog) review(now);
  for (const Handle h : std::vector(replaying_)) advance(*transactions_.slots_[h], h, now, out);
  for (const Abort& abort : std::exchange(aborts_, {})) {
    const auto& [link, worker, number] = abort.transaction;
    save(wire::add_message(out.link(link), wire::Type::execute, worker, 0, sizeof(wire::Execute)),
         wire::Execute{abort.request, wire::kAbort, 0, 0, number});
  }
  if (is_claimant_) tell_workers(now, out);
  transactions_.replays_have_work_ = needs_review_;
}

// It speaks only on new links and after view_news, since most views cost no transaction anything.
void Replays::tell_workers(Time now, env::Outbox& out) {
  const meta::Catalog& catalog = *context_.catalog;
  const bool is_wanted = caught_up_ == 0 || (caught_up_ < news_view_ && news_view_ <= catalog.view);
  if (is_wanted && replaying_.empty() && !awaits_commit_) caught_up_ = catalog.view;
  const View told = std::max<View>(caught_up_, 1);
  for (const auto& [id, node] : catalog.nodes) {
    if (node.type != meta::NodeType::data || node.state == meta::NodeState::down) continue;
    Peer* peer = links_.up(id, now, out);
    if (peer == nullptr || peer->caught_up == told) continue;
    // The view_news of a running period has not reached a new link.
    if (std::exchange(peer->caught_up, told) == 0) news_view_ = std::max(news_view_, peer->view);
    for (WorkerId worker = 0; worker < std::max<WorkerId>(node.workers, 1); worker++)
      save(wire::add_message(out.link(peer->link), wire::Type::caught_up, worker, 0, sizeof told), told);
  }
}

}  // namespace ndb::client
