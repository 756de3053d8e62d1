// Orders to the node: stop, start, live parameters, and a graceful stop.
#include "base/probe.h"
#include "base/text.h"
#include "node/node.h"
#include "wire/trouble.h"

namespace ndb::node {

void Node::on_order(const wire::Message& m, env::LinkId link) {
  if (peers_.kind_of(link) == wire::PeerKind::api) return;
  Reader r(m.body);
  wire::NodeOrder o;
  if (!decode(r, &o)) return;
  const bool forced = o.text.find("force") != std::string::npos;
  const int waits = o.text.find("nostart") != std::string::npos ? kExitThenWait : 0;
  const bool ends = o.kind == wire::OrderKind::stop || o.kind == wire::OrderKind::restart;
  stop_whole_ = stop_whole_ || (ends && o.text.find("whole") != std::string::npos);
  if (stop_whole_ || (forced && (ends || o.kind == wire::OrderKind::restart_initial))) stop_is_urgent_ = true;
  switch (o.kind) {
    case wire::OrderKind::stop:
      begin_stop(kExitStop, forced);
      stop_status_ = kExitStop;  // also if a restart is under way
      break;
    case wire::OrderKind::restart:
      begin_stop(kExitRestart + waits, forced);
      break;
    case wire::OrderKind::restart_initial:
      begin_stop(kExitRestartInitial + waits, forced);
      break;
    case wire::OrderKind::start:
      start_wanted_ = true;
      break;
    case wire::OrderKind::leaving:
      if (const NodeId peer = sender(link))
        leaving_[peer] = link;
      else
        leader_.leaves(peers_.raft_of(link));
      break;
    case wire::OrderKind::set_parameter:
      plane_.set_live(o.text);
      apply_config();
      break;
    case wire::OrderKind::complaint:
      break;  // for management servers
    case wire::OrderKind::report:
      reports_.on_order(o, link, m.from);
      break;
  }
}

void Node::die(const std::string& why) {
  log(env::Severity::critical, why);
  Writer body;
  encode(body, wire::NodeOrder{wire::OrderKind::complaint, 0, why});
  for (env::LinkId link : peers_.links(wire::PeerKind::mgm)) plane_.send(link, wire::Type::node_order, body.view());
  context_.out->exit(kExitError);
}

void Node::begin_stop(int status, bool forced) {
  stop_forced_ = stop_forced_ || forced;
  if (std::exchange(stops_for_speed_, false)) stop_status_ = status;  // an order takes that stop over
  if (stop_ != Stop::no) return;
  stop_status_ = status;
  stop_ = Stop::draining;
  log(env::Severity::info, "stopping");
  if (!in_sync()) begin_to_flush();
}

// Each call also keeps the gate of the drain sealed.
bool Node::transactions_have_ended() {
  if (stop_is_urgent_ || !in_sync()) return true;
  return plane_.drains().admit(context_.now, {{}, 0, meta::NodeDown{options_.node, context_.incarnation, "", false}});
}

void Node::begin_to_flush() {
  stop_ = Stop::flushing;
  stop_epochs_left_ = !in_sync() || options_.disks.empty() ? 0 : stop_forced_ ? 2 : 1;
  stop_deadline_ = context_.now + 4 * kSecond;
  stop_mark_ = workers_.tell_all({.kind = Directive::Kind::no_new, .a = 1, .b = stop_is_urgent_ && !stop_whole_});
}

// Its last peer has left since the order was checked.
void Node::cancel_stop(const std::string& why) {
  log(env::Severity::warning, "not stopping after all: " + why);
  stop_ = Stop::no;
  stops_for_speed_ = false;
  lease_returned_ = false;
  next_heartbeat_ = context_.now;
  workers_.tell_all({.kind = Directive::Kind::no_new, .a = 0});
}

// Once the workers have heard of the stop, they acknowledge only durable commits. What they acknowledged before must
// become durable, too. When all nodes stop, others may have heard of it an epoch later, and need this node for that
// one.
bool Node::drained() {
  if (!workers_.heard(stop_mark_)) return false;
  const Epoch durable = context_.catalog->durable_epoch;
  if (stop_epochs_left_ > 0 && durable >= stop_epoch_) {
    stop_epochs_left_--;
    stop_epoch_ = epoch_;
  }
  return durable >= stop_epoch_ && (!in_sync() || peer_rounds_.wanted() == 0) &&
         workers_.every([&](const Status& s) { return s.quiet && (!in_sync() || s.durable_wanted <= durable); });
}

// When the whole cluster stops, a drained node stays until all are drained. Otherwise the last ones would end an epoch
// alone, and only their files could start the cluster again.
void Node::announce_drained() {
  leaving_[options_.node] = 0;
  Writer body;
  encode(body, wire::NodeOrder{wire::OrderKind::leaving, 0, {}});
  for (env::LinkId link : peers_.links(wire::PeerKind::data)) plane_.send(link, wire::Type::node_order, body.view());
}

bool Node::all_are_drained() const {
  return std::ranges::all_of(context_.catalog->nodes, [&](const auto& n) {
    if (n.second.type != meta::NodeType::data || n.second.state != meta::NodeState::in_sync) return true;
    const auto said = leaving_.find(n.first);
    const env::LinkId link = peers_.link_of(n.first);
    return said != leaving_.end() && (link == 0 || link == said->second);  // else its earlier process said so
  });
}

// Other voters may have left a moment ago. The leader needs this node's vote to take theirs away; with three voters or
// fewer, that would not help.
bool Node::vote_is_spare() const {
  const auto v = plane_.votes();
  return v.own == 0 || v.all <= 3 || 2 * v.others > v.all || member_.leader_raft_id() == 0 ||
         may_hold_last_copy(*context_.catalog, options_.node);
}

meta::NodeDown Node::own_stop() const {
  meta::NodeDown stop{options_.node, context_.incarnation, "stopped", stop_forced_};
  const char* fault = stops_for_speed_ ? wire::kLeftForSlowDisk : reason_to_leave();
  if (fault != nullptr && stop_status_ == kExitRestart) stop.reason = wire::disk_fault_in(fault);
  if (stops_for_speed_) stop.failed_s = (context_.now + context_.out->unix_offset) / kSecond;  // a spare may replace it
  return stop;
}

// New transactions go to other nodes; those under way get a moment to finish; then the node announces its stop in the
// log, so that its fragments have new primaries before its ports close.
void Node::continue_stop() {
  if (stop_ == Stop::no) return;
  const bool is_drained = stop_ != Stop::gone && transactions_have_ended();
  if (stop_ == Stop::draining && is_drained) begin_to_flush();
  if (stop_ == Stop::flushing) {
    const bool hopeful = stop_forced_ && in_sync() && !lease_returned_ && member_.leader_raft_id() != 0;
    if (stop_whole_ && in_sync() && !leaving_.contains(options_.node) && drained()) announce_drained();
    const bool ready = lease_returned_ || (stop_whole_ && in_sync() ? all_are_drained() : drained() && vote_is_spare());
    // The log refuses the stop once it knows that the peer is gone.
    const bool may_be_last = !stop_forced_ && in_sync() && !lease_returned_ && peer_watch_.missed() != 0;
    if (!ready && context_.now < stop_deadline_ + (hopeful || may_be_last ? context_.catalog->longest_silence() : 0))
      return;
    if (stop_forced_ && !lease_returned_ && in_sync() && !drained())
      log(env::Severity::warning, "stopping although the last commits may not be durable");
    if (start_ != StartStage::joined || member_.leader_raft_id() == 0) {
      stop_ = Stop::gone;
    } else if (!lease_returned_) {
      lease_returned_ = true;
      serve_until_ = 0;
      lease_mark_ = workers_.tell_all({.kind = Directive::Kind::lease, .a = 0});
    }
    if (stop_ == Stop::flushing && workers_.heard(lease_mark_)) {
      meta::Command c;
      c.body = own_stop();
      stop_request_ = member_.draw_request_id();
      c.request = stop_request_;
      member_.propose(context_.now, std::move(c), context_.now + 2 * kSecond);
      stop_ = Stop::leaving;
      stop_deadline_ = context_.now + 3 * kSecond;
    }
  }
  if (stop_ == Stop::leaving && context_.now > stop_deadline_) stop_ = Stop::gone;
  if (stop_ != Stop::gone || awaits_disk()) return;
  // If the log has not recorded this stop, it may have missed the end of the other members, too.
  const bool unrecorded = in_sync() && !context_.catalog->tables.empty();
  if ((stop_status_ & kExitRestartInitial) != 0 &&
      (unrecorded || may_hold_last_copy(*context_.catalog, options_.node))) {
    log(env::Severity::warning, "no other member of its node group is known to be in sync: restarting with its files");
    stop_status_ += kExitRestart - kExitRestartInitial;
  }
  context_.out->exit(stop_status_);
}

}  // namespace ndb::node
