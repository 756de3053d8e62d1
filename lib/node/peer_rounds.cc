#include "node/peer_rounds.h"

#include "base/probe.h"

namespace ndb::node {
namespace {

constexpr Time kPeersAwaited = 100 * kMillisecond;  // then the leader is asked as well, who notices what is wrong
constexpr Time kRecordedAfter = 100 * kMillisecond;
constexpr Time kRoundAwaited = kMillisecond;  // by readers, before they ask for a closure of their own

}  // namespace

void PeerRounds::on_progress(NodeId from, Bytes body) {
  if (from == 0) return;
  exchange_.hear(from, body);
  has_news_ = true;
}

void PeerRounds::on_link_up(NodeId node) {
  exchange_.on_link_up(node);
  has_news_ = true;
}

bool PeerRounds::is_busy() const {
  if (has_news_ || step_ || closed_.wanted > closed_.left) return true;
  return context_.workers.any(
      [&](const Status& s) { return s.peer.wanted != 0 || s.peer.closure.wanted > closed_.left; });
}

Epoch PeerRounds::wanted() const {
  Epoch wanted = 0;
  for (const WorkerProxy& w : context_.workers) wanted = std::max(wanted, w.status.peer.wanted);
  return wanted;
}

bool PeerRounds::is_allowed() const {
  const meta::Catalog& c = *context_.catalog;
  return c.peer_view == c.view && entered_.allows_peer_rounds(c.view) && !is_retired_ && takes_part();
}

Epoch PeerRounds::wanted_of_leader() {
  const Epoch durable = context_.catalog->durable_epoch, waiting = wanted();
  if (std::exchange(stored_seen_, stored_) != stored_ || waiting <= stored_) waits_since_ = context_.now;
  if (std::exchange(durable_seen_, durable) != durable || stored_ <= durable) unrecorded_since_ = context_.now;
  if (waiting > stored_ && (!is_allowed() || context_.now - waits_since_ >= kPeersAwaited)) return waiting;
  return context_.now - unrecorded_since_ >= kRecordedAfter ? durable + 1 : 0;
}

bool PeerRounds::step() {
  if (!takes_part()) return false;  // the news may be of a view that is yet to come
  if (own_.view != context_.catalog->view) begin_view();
  bool has_ordered = is_allowed() && step_storing();
  if (context_.catalog->feature_level >= wire::kLevelWithClosures) has_ordered = step_closure() || has_ordered;
  // The only worker runs at once, and may have more to say in the same message.
  if (!has_ordered || !context_.workers.alone()) exchange_.tell(own_);
  return has_news_ = has_ordered;
}

void PeerRounds::begin_view() {
  own_ = {.view = context_.catalog->view};
  closed_ = {};
  step_.reset();
  exchange_.begin_view();
}

// ---- closing

bool PeerRounds::step_closure() {
  Epoch wanted = std::max(Epoch{own_.closure.wanted}, exchange_.wanted());
  own_.closure = closure_of_workers();
  wire::Closure all = exchange_.sum(own_).closure;
  // One closure at a time, or ever later ones could keep each other from ending.
  const bool is_over = wanted <= std::max(Epoch{all.left}, Epoch{closed_.left});
  if (is_over && own_.closure.wanted > all.left && may_ask_for_closure(own_.closure.wanted))
    wanted = std::max(wanted, Epoch{own_.closure.wanted});
  own_.closure.wanted = all.wanted = wanted;
  if (all.left <= closed_.left && wanted <= closed_.wanted) return false;
  if (all.left > closed_.left) {
    closed_ = all;
    asks_at_ = kNever;
  }
  closed_.wanted = wanted;
  closed_.is_used = all.is_used;
  enter_(wanted + 1);
  context_.workers.tell_all({.kind = Directive::Kind::peer_closure, .a = own_.view, .closure = closed_});
  return true;
}

// Nothing, until all of them have reached this view.
wire::Closure PeerRounds::closure_of_workers() const {
  wire::Closure all{.left = UINT64_MAX, .oldest = UINT64_MAX};
  for (const WorkerProxy& w : context_.workers) {
    if (w.status.peer.view != own_.view) return {};
    all.add(w.status.peer.closure);
  }
  return all;
}

// A round for commits closes its epoch, too. With a hub, it pays to wait a moment for that.
bool PeerRounds::may_ask_for_closure(Epoch wanted) {
  const Epoch closing = std::max(Epoch{own_.closing}, exchange_.closing());
  if (!exchange_.has_hub() || wanted > closing) return true;
  asks_at_ = std::min(asks_at_, context_.now + kRoundAwaited);
  if (context_.now >= asks_at_) return true;
  context_.out->wake_at(asks_at_);
  return false;
}

// ---- storing

bool PeerRounds::step_storing() {
  if (step_) take_report();
  bool has_ordered = false;
  if (const Epoch flushed = exchange_.sum(own_).flushed; flushed > stored_) {
    NDB_PROBE("node.peers_store_epoch");
    stored_ = flushed;
    context_.workers.tell_all({.kind = Directive::Kind::peer_stored, .a = stored_});
    has_ordered = true;
  }
  return (!step_ && order_next_step()) || has_ordered;
}

void PeerRounds::take_report() {
  const Workers& workers = context_.workers;
  if (!workers.every([&](const Status& s) { return s.peer.done == number_; })) return;
  const std::optional<wire::EpochStep> done = std::exchange(step_, std::nullopt);
  if (done == wire::EpochStep::flush) own_.flushed = own_.closing;
  if (done == wire::EpochStep::make_visible) own_.flags |= Progress::kShown;
  if (done != wire::EpochStep::enter) return;
  own_.flags = Progress::kEntered;
  if (workers.every([](const Status& s) { return s.peer.is_visible; })) own_.flags |= Progress::kVisible;
  if (wanted() > stored_) own_.flags |= Progress::kWaits;
  own_.time_ms = context_.out->unix_ms(context_.now);
}

// A node whose commits are in the present round lets that end first, so the next one has more to share it.
bool PeerRounds::may_begin_round() const {
  const bool is_over = own_.flushed == own_.closing && (stored_ >= own_.closing || !own_.has(Progress::kWaits));
  return is_over && wanted() > stored_;
}

bool PeerRounds::order_next_step() {
  Epoch next = exchange_.closing();
  if (next <= own_.closing && may_begin_round()) {
    next = std::max({own_.closing + 1, wanted(), context_.out->epoch});
    exchange_.take_turn();
  }
  if (next > own_.closing) {
    own_.closing = next;
    own_.flags = 0;
    entered_.note_peer_round(own_.view, next);
    enter_(next + 1);
    order(wire::EpochStep::enter, 0);
    return true;
  }
  const Progress all = exchange_.sum(own_);
  if (own_.flushed == own_.closing || !all.has(Progress::kEntered)) return false;
  if (all.has(Progress::kVisible) || all.has(Progress::kShown)) {
    order(wire::EpochStep::flush, all.time_ms);
  } else if (!own_.has(Progress::kShown)) {
    NDB_PROBE("node.peer_round_with_late_decision");
    order(wire::EpochStep::make_visible, 0);
  }
  return step_.has_value();
}

void PeerRounds::order(wire::EpochStep step, std::uint64_t time_ms) {
  step_ = step;
  context_.workers.tell_all({.kind = Directive::Kind::peer_step,
                             .a = static_cast<std::uint64_t>(step),
                             .b = own_.closing,
                             .number = ++number_,
                             .time_ms = time_ms});
}

}  // namespace ndb::node
