// Requests that get no answer, or a temporary error: their pauses, deadlines and lost links.
#include <algorithm>
#include <utility>

#include "client/replays.h"
#include "client/transactions.h"

namespace ndb::client {

// The request failed without any effect: it is repeated after a pause.
void Transactions::request_failed(Slot& s, Handle h, Time now, Error e) {
  s.txn.last_error = e;
  start_over(s);
  // A wait for a lock that the deadline cuts short would leave the outcome unknown.
  if (now + (e == Error::lock_timeout ? 2 * (now - s.attempt.sent_at) : 0) >= s.request.deadline) return expire(s, h);
  if (e == Error::lock_timeout && context_.for_sql_server) return expire(s, h);
  context_.counts.retries++;
  pause(s, now, SlotState::pausing);
}

// The link died while the request was in flight.
void Transactions::request_lost(Slot& s, Handle h, Time now) {
  s.txn.last_error = Error::node_failure;
  if (s.may_have_committed()) {
    pause(s, now, SlotState::must_ask);
    s.request.next_try = now;
  } else if (!s.txn.begun && !s.request.aborts()) {
    drop_number(s);
    request_failed(s, h, now, Error::node_failure);
  } else if (!replays_->begin(s, h, now, Error::node_failure)) {
    s.txn.finished = true;
    finish(s, h, s.request.aborts() ? Error::ok : s.why_lost(), wire::TxnState::aborted, false);
  }
}

void Transactions::pause(Slot& s, Time now, SlotState next) {
  s.enter(next);
  s.request.next_try = context_.back_off(now, s.request.attempts);
  if (s.request.attempts < 1000) s.request.attempts++;
  earliest_try_ = std::min(earliest_try_, s.request.next_try);
}

void Transactions::expire(Slot& s, Handle h) {
  if (s.txn.is_logged) replays_->close_log(s, h);
  s.txn.finished = true;
  if (s.txn.only_asks || s.may_have_committed()) {
    finish(s, h, Error::outcome_unknown, wire::TxnState::unknown, false);
    return;
  }
  // It has used up its time for the reads of its plan or for its portions, and not for one answer.
  const bool answered = s.is_open_at_node() && s.request.deadline - s.attempt.sent_at < context_.options.deadline / 2;
  // It is over for its owner. But while the link lives, the node may hold it open, with its locks: release() aborts it.
  s.attempt.inside = s.is_open_at_node() || (s.state() == SlotState::sent && !s.attempt.commit_sent);
  if (s.txn.last_error == Error::ok) s.txn.last_error = Error::unreachable;
  if (s.txn.last_error == Error::unreachable && answered) s.txn.last_error = Error::too_slow;
  finish(s, h, s.txn.last_error, wire::TxnState::aborted, false);
}

// A wait for a lock uses up no deadline. The node ends only the waits of the request that it has, so this is repeated.
void Transactions::watch_lock_wait(Slot& s, Time now, env::Outbox& out) {
  if (!s.request.gives_up && now - s.attempt.sent_at - replays_->excused_wait(s.attempt.sent_at) < s.txn.lock_wait) {
    s.request.deadline = std::max(s.request.deadline, deadline_after(now, context_.options.deadline / 2));
  } else if (out.backlog(s.attempt.link) <= limits::kFrameBytesFull) {
    save(wire::add_message(out.link(s.attempt.link), wire::Type::execute, s.attempt.route.worker, 0, kHead),
         wire::Execute{0, 0, wire::kGiveUp, 0, s.attempt.number});
  }
}

void Transactions::tick(Time now, bool paused, env::Outbox& out) {
  earliest_try_ = kNever;
  replays_->tick();
  const bool all = std::exchange(context_.retry_now, false);
  for (Handle h = 0; h < slots_.size(); h++) {
    if (!slots_[h]) continue;
    Slot& s = *slots_[h];
    if (s.state() == SlotState::building && s.txn.begun && !s.txn.finished && s.attempt.link != 0 &&
        s.branches.has_news())
      report_direct_work(s, now, out);
    const bool pauses = s.state() == SlotState::pausing || s.state() == SlotState::must_ask;
    if (!pauses && s.state() != SlotState::sent && s.state() != SlotState::asking) continue;
    const bool late = !pauses && now - s.attempt.sent_at > limits::kClientPatience;
    if (late) context_.late = true;
    if (paused) s.request.deadline = std::max(s.request.deadline, now + kSecond);
    if (s.state() == SlotState::sent && s.txn.writes && s.is_patient() && s.stage() != RequestStage::direct)
      watch_lock_wait(s, now, out);
    if (now >= s.request.deadline) {
      expire(s, h);
    } else if (!pauses) {
      if (late && s.state() == SlotState::asking) pause(s, now, SlotState::must_ask);
    } else if (now < s.request.next_try && !all) {
      earliest_try_ = std::min(earliest_try_, s.request.next_try);
    } else if (s.state() == SlotState::must_ask) {
      ask_outcome(s, h, now, out);
    } else if (!try_send(s, h, now, out) && s.state() == SlotState::pausing) {
      pause(s, now, SlotState::pausing);
    }
  }
}

void Transactions::link_lost(Time now, env::LinkId link, NodeId node, bool lease_expired) {
  if (link < gatherers_.size()) gatherers_[link] = Gatherer();
  for (Handle h = 0; h < slots_.size(); h++) {
    if (!slots_[h] || slots_[h]->txn.is_replaying) continue;
    Slot& s = *slots_[h];
    const bool open_there = ((s.txn.begun && !s.txn.finished) || s.attempt.inside) && s.attempt.route.node == node;
    const bool not_sent = s.state() == SlotState::building || s.state() == SlotState::ready ||
                          s.state() == SlotState::pausing || s.state() == SlotState::searching;
    if (s.attempt.link == link && lease_expired) s.expired = s.attempt.number;
    if (s.attempt.link == link && s.state() == SlotState::sent) {
      request_lost(s, h, now);
    } else if (s.stage() == RequestStage::direct && s.direct.link == link && s.attempt.link != link &&
               !s.txn.finished) {
      if (lease_expired) s.expired = s.attempt.number;
      direct_link_lost(s, h, node);
    } else if (s.attempt.link == link && s.state() == SlotState::asking) {
      pause(s, now, SlotState::must_ask);
    } else if (open_there && s.attempt.link == link && not_sent) {
      s.attempt.link = 0;  // noticed by its next send(), or attempt
      replays_->begin(s, h, now, Error::node_failure);
    }
  }
  replays_->on_link_lost(now, link, lease_expired);
}

}  // namespace ndb::client
