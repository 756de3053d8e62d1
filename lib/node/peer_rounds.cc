#include "node/peer_rounds.h"

#include "base/probe.h"

namespace ndb::node {
namespace {

constexpr std::size_t kNodesWithoutHub = 4;
constexpr Time kPeersAwaited = 100 * kMillisecond;  // then the leader is asked as well, who notices what is wrong
constexpr Time kRecordedAfter = 100 * kMillisecond;

}  // namespace

void PeerRounds::on_progress(NodeId from, Bytes body) {
  if (from == 0 || body.size() < sizeof(Progress)) return;
  heard_.at(from) = load<Progress>(body.data());
  has_news_ = true;
}

void PeerRounds::on_link_up(NodeId node) {
  for (Peer& peer : peers_) {
    if (peer.node == node) peer.told = {};
  }
  has_news_ = true;
}

Epoch PeerRounds::wanted() const {
  Epoch wanted = 0;
  for (const WorkerProxy& w : context_.workers) wanted = std::max(wanted, w.status.peer.wanted);
  return wanted;
}

bool PeerRounds::is_allowed() const {
  const meta::Catalog& c = *context_.catalog;
  return c.peer_view == c.view && entered_.allows_peer_rounds(c.view) && !is_retired_ && context_.in_sync() &&
         context_.self()->group != kNoGroup;
}

Epoch PeerRounds::wanted_of_leader() {
  const Epoch durable = context_.catalog->durable_epoch, waiting = wanted();
  if (std::exchange(stored_seen_, stored_) != stored_ || waiting <= stored_) waits_since_ = context_.now;
  if (std::exchange(durable_seen_, durable) != durable || stored_ <= durable) unrecorded_since_ = context_.now;
  if (waiting > stored_ && (!is_allowed() || context_.now - waits_since_ >= kPeersAwaited)) return waiting;
  return context_.now - unrecorded_since_ >= kRecordedAfter ? durable + 1 : 0;
}

bool PeerRounds::step() {
  if (!is_allowed()) return false;  // the news may be of a view that is yet to come
  if (own_.view != context_.catalog->view) begin_view();
  if (step_) take_report();
  bool has_ordered = false;
  if (const Epoch flushed = sum().flushed; flushed > stored_) {
    NDB_PROBE("node.peers_store_epoch");
    stored_ = flushed;
    context_.workers.tell_all({.kind = Directive::Kind::peer_stored, .a = stored_});
    has_ordered = true;
  }
  if (!step_) has_ordered = order_next_step() || has_ordered;
  // The only worker runs at once, and may have more to say in the same message.
  if (!has_ordered || !context_.workers.alone()) tell_peers(is_hub_ ? sum() : own_);
  return has_news_ = has_ordered;
}

void PeerRounds::begin_view() {
  own_ = {.view = context_.catalog->view};
  step_.reset();
  peers_.clear();
  for (const auto& [id, node] : context_.catalog->nodes) {
    const bool takes_part = node.state == meta::NodeState::in_sync && node.group != kNoGroup;
    if (takes_part && node.type == meta::NodeType::data && id != context_.options.node) peers_.push_back({id});
  }
  const bool needs_hub = peers_.size() >= kNodesWithoutHub;
  is_hub_ = needs_hub && context_.options.node < peers_.front().node;
  if (is_hub_) NDB_PROBE("node.hub_of_peers");
  if (needs_hub && !is_hub_) peers_.resize(1);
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

// What holds for all nodes, as far as this one knows.
wire::PeerProgress PeerRounds::sum() const {
  Progress all = own_;
  for (const Peer& peer : peers_) {
    const Progress other = heard_[peer.node].view == own_.view ? heard_[peer.node] : Progress{};
    all.flushed = std::min(Epoch{all.flushed}, Epoch{other.flushed});
    all.flags &= other.closing == own_.closing ? other.flags : std::uint8_t{0};
    all.time_ms = std::max(std::uint64_t{all.time_ms}, std::uint64_t{other.time_ms});
  }
  all.flags |= Progress::kWaits;
  return all;
}

// A node whose commits are in the present round lets that end first, so the next one has more to share it.
Epoch PeerRounds::next_epoch() const {
  Epoch next = own_.closing;
  for (const Peer& peer : peers_) {
    if (heard_[peer.node].view == own_.view) next = std::max(next, Epoch{heard_[peer.node].closing});
  }
  const bool is_over = own_.flushed == own_.closing && (stored_ >= own_.closing || !own_.has(Progress::kWaits));
  if (next > own_.closing || !is_over || wanted() <= stored_) return next;
  return std::max({next + 1, wanted(), context_.out->epoch});
}

bool PeerRounds::order_next_step() {
  if (const Epoch next = next_epoch(); next > own_.closing) {
    own_.closing = next;
    own_.flags = 0;
    entered_.note_peer_round(own_.view, next);
    enter_(next + 1);
    order(wire::EpochStep::enter, 0);
    return true;
  }
  const Progress all = sum();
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

void PeerRounds::tell_peers(const Progress& progress) {
  for (Peer& peer : peers_) {
    const bool has_advanced = progress.closing != peer.told.closing || progress.flags != peer.told.flags;
    const bool is_awaited = progress.flushed != peer.told.flushed && heard_[peer.node].has(Progress::kWaits);
    const env::LinkId link = context_.plane.peers().link_of(peer.node);
    if (progress.closing == 0 || (!has_advanced && !is_awaited) || link == 0) continue;
    peer.told = progress;
    Writer& w = context_.out->link(link);
    save(wire::add_message(w, wire::Type::peer_progress, kControl, kControl, sizeof progress), progress);
  }
}

}  // namespace ndb::node
