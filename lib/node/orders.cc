// Orders to the node: stop, start, live parameters, and a graceful stop.
#include "base/probe.h"
#include "base/text.h"
#include "node/node.h"

namespace ndb::node {

void Node::on_order(const wire::Message& m, env::LinkId link) {
  if (peers_.kind_of(link) == wire::PeerKind::api) return;
  Reader r(m.body);
  wire::NodeOrder o;
  if (!decode(r, &o)) return;
  const bool forced = o.text.find("force") != std::string::npos;
  const int waits = o.text.find("nostart") != std::string::npos ? kExitThenWait : 0;
  switch (o.kind) {
    case wire::OrderKind::stop:
      begin_stop(kExitStop, forced);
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
  if (stop_ != Stop::no) return;
  stop_status_ = status;
  stop_forced_ = forced;
  stop_ = Stop::draining;
  stop_epoch_ = in_sync() && !options_.disks.empty() ? epoch_ : 0;  // acknowledged rows must not be lost
  stop_deadline_ = context_.now + 4 * kSecond;
  log(env::Severity::info, "stopping");
  stop_mark_ = workers_.tell_all({.kind = Directive::Kind::no_new});
}

// New transactions go to other nodes; those under way get a moment to finish; then the node announces its stop in the
// log, so that its fragments have new primaries before its ports close.
void Node::continue_stop() {
  if (stop_ == Stop::draining) {
    if (!stop_heard_ && stop_epoch_ != 0) stop_epoch_ = epoch_;  // what they were in when they heard it, too
    stop_heard_ = workers_.heard(stop_mark_);
    const bool quiet = workers_.heard(stop_mark_) && workers_.every([](const Status& s) { return s.quiet; });
    const bool durable = context_.catalog->durable_epoch >= stop_epoch_;
    if ((!quiet || !durable) && context_.now < stop_deadline_) return;
    if (start_ != StartStage::joined || member_.leader_raft_id() == 0) {
      stop_ = Stop::gone;
    } else if (!lease_returned_) {
      lease_returned_ = true;
      serve_until_ = 0;
      lease_mark_ = workers_.tell_all({.kind = Directive::Kind::lease, .a = 0});
    }
    if (stop_ == Stop::draining && workers_.heard(lease_mark_)) {
      meta::Command c;
      c.body = meta::NodeDown{options_.node, context_.incarnation, "stopped", stop_forced_};
      stop_request_ = member_.draw_request_id();
      c.request = stop_request_;
      member_.propose(context_.now, std::move(c), context_.now + 2 * kSecond);
      stop_ = Stop::leaving;
      stop_deadline_ = context_.now + 3 * kSecond;
    }
  }
  if (stop_ == Stop::leaving && context_.now > stop_deadline_) stop_ = Stop::gone;
  if (stop_ == Stop::gone) context_.out->exit(stop_status_);
}

}  // namespace ndb::node
