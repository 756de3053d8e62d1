#include "base/probe.h"
#include "control/epochs.h"

#include <algorithm>
#include <utility>

namespace ndb::control {

namespace {
constexpr Time kRepeat = 200 * kMillisecond;  // after an order without an answer
constexpr Time kApplicationLasts = 500 * kMillisecond;

// A lost group can come back from its disks only at the durable epoch. Copies hold it until they are dropped.
bool must_wait(const meta::Catalog& c) {
  return has_lost_group(c) || std::ranges::any_of(c.groups, [&](const auto& g) { return has_lost_copies(c, g.first); });
}
}  // namespace

std::map<NodeId, EpochClock::Taker> EpochClock::takers_of(const meta::Catalog& c) const {
  std::map<NodeId, Taker> t;
  for (const auto& [id, n] : c.nodes) {
    if (n.type == meta::NodeType::data && n.state == meta::NodeState::in_sync && n.group != kNoGroup)
      t[id] = {n.incarnation, false};
  }
  for (const auto& [id, applicant] : applicants_) {
    const meta::Node* n = c.node(id);
    if (n != nullptr && n->state == meta::NodeState::joining && n->incarnation == applicant.incarnation)
      t[id] = {n->incarnation, false};
  }
  return t;
}

void EpochClock::on_application(Time now, const wire::EpochReport& r) {
  applicants_[r.node] = {r.incarnation, now + kApplicationLasts};
}

void EpochClock::on_report(const wire::EpochReport& r) {
  highest_ = std::max(highest_, r.now);
  if (!running_ || r.round != round_ || r.step != step_) return;
  if (r.filled > epoch_) {  // close one that this node can, such as one whose end a filled node's files can hold
    NDB_PROBE("meta.epoch_again_for_a_filled_node");
    again_ = std::max(again_, r.filled);
    return;
  }
  all_visible_ = all_visible_ && r.is_visible;
  auto i = takers_.find(r.node);
  if (i != takers_.end() && i->second.incarnation == r.incarnation) i->second.answered = true;
}

bool EpochClock::all_answered() const {
  return std::all_of(takers_.begin(), takers_.end(), [](const auto& t) { return t.second.answered; });
}

bool EpochClock::is_idle(const meta::Catalog& c) const {
  return was_leading_ && !first_round_ && !running_ && epoch_ == c.durable_epoch;
}

void EpochClock::order(wire::EpochStep step) {
  NDB_CHECK(running_);
  NDB_CHECK(step == wire::EpochStep::enter || step > step_);
  step_ = step;
  for (auto& [id, t] : takers_) {
    t.answered = false;
    orders.push_back({id, present_order()});
  }
}

wire::EpochOrder EpochClock::present_order() const {
  const bool must_be_new = step_ == wire::EpochStep::enter;
  return {round_, epoch_, step_, time_ms_, view_, must_be_new, must_be_new && has_joiner_};
}

void EpochClock::begin(Time now, const meta::Catalog& c, Epoch epoch) {
  takers_ = takers_of(c);
  running_ = !takers_.empty();
  again_ = 0;
  all_visible_ = true;
  round_++;
  view_ = c.view;
  epoch_ = epoch;
  const auto joins = [&](const auto& taker) { return c.node(taker.first)->state == meta::NodeState::joining; };
  has_joiner_ = std::ranges::any_of(takers_, joins);
  repeat_ = now + kRepeat;
  if (running_) order(wire::EpochStep::enter);
}

// After a change of its group, a fragment may have another primary. Neither that one nor the old one would vouch for
// the fragment's last records.
bool EpochClock::must_begin_again(const meta::Catalog& c) const {
  const auto is_same = [](const auto& a, const auto& b) {
    return a.first == b.first && a.second.incarnation == b.second.incarnation;
  };
  const auto has_changed = [&](const auto& group) { return group.second.view > view_; };
  return again_ > epoch_ || !std::ranges::equal(takers_of(c), takers_, is_same) ||
         (step_ != wire::EpochStep::flush && std::ranges::any_of(c.groups, has_changed));
}

// 0 ms: an epoch ends when it is closed, not before.
void EpochClock::tick(Time now, const meta::Catalog& c, env::Outbox& out) {
  if (between_epochs_ == 0) return;
  if (now >= next_epoch_ || now + between_epochs_ < next_epoch_) {
    present_ = std::max({present_ + 1, highest_, c.durable_epoch + 1});
    next_epoch_ = now + between_epochs_;
  }
  out.wake_at(next_epoch_);
}

void EpochClock::step(Time now, Member& member, const Leader& leader, env::Outbox& out) {
  if (!member.leading() || !leader.leading()) {
    running_ = was_leading_ = false;
    return;
  }
  const auto c = member.catalog();
  if (!was_leading_) {
    was_leading_ = first_round_ = true;
    running_ = false;
    round_ = c->leader_number << 32;
    request_ = {};
    next_ = now;
  }
  if (c->started) tick(now, *c, out);
  if (!c->started || (!request_.none() && member.proposing(request_))) return;
  if (must_wait(*c)) {
    running_ = false;
    return;
  }
  std::erase_if(applicants_, [&](const auto& a) { return now >= a.second.until; });
  if (running_) {
    if (must_begin_again(*c)) begin(now, *c, std::max(epoch_, again_));
    if (running_ && now >= repeat_) {
      repeat_ = now + kRepeat;
      for (const auto& [id, t] : takers_) {
        if (!t.answered) orders.push_back({id, present_order()});
      }
    }
  }
  if (!running_) {
    Epoch wanted = std::exchange(wanted_, 0);
    for (const auto& [id, n] : c->nodes) {
      const Leader::Report* r = leader.report(id);
      if (r != nullptr && r->last.incarnation == n.incarnation) wanted = std::max(wanted, r->last.durable_wanted);
    }
    next_ = std::min(next_, now + between_durable_);  // it may be shorter by now
    if (now < next_ && wanted <= c->durable_epoch) {
      out.wake_at(next_);
      return;
    }
    next_ = now + between_durable_;
    begin(now, *c, std::max({c->durable_epoch + 1, highest_, observed_, present_, wanted}));
  }
  if (running_ && all_answered()) advance(now, member, out);
  out.wake_at(running_ ? repeat_ : next_);
}

void EpochClock::advance(Time now, Member& member, env::Outbox& out) {
  repeat_ = now + kRepeat;
  if (step_ == wire::EpochStep::enter && !all_visible_) {
    NDB_PROBE("meta.epoch_with_late_decision");
    return order(wire::EpochStep::make_visible);
  }
  if (step_ != wire::EpochStep::flush) {
    time_ms_ = out.unix_ms(now);
    return order(wire::EpochStep::flush);
  }
  running_ = false;
  // A leader's first round tells it how far its predecessor had moved the nodes.
  if (std::exchange(first_round_, false) && highest_ > epoch_ + 1) next_ = now;
  const View view = member.catalog()->view;
  const bool allows_peer_rounds = !has_joiner_ && view_ == view;
  request_ = member.propose(now, {{}, 0, meta::EpochDurable{epoch_, view, allows_peer_rounds}});
}

}  // namespace ndb::control
