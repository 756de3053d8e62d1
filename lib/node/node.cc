#include "node/node.h"

#include <algorithm>

#include "base/probe.h"

namespace ndb::node {

using env::EventKind;

namespace {

control::Peers::Self self_of(const NodeOptions& o) {
  control::Peers::Self s;
  s.kind = wire::PeerKind::data;
  s.node = o.node;
  s.raft_id = o.raft_id;
  s.port = o.port;
  s.workers = o.workers;
  return s;
}

// Its files may restore the rows of the group, and the leader then admits this node without any.
bool has_joining_peer(const meta::Catalog& c, NodeId self) {
  const meta::Group* group = c.node(self) != nullptr ? c.group(c.node(self)->group) : nullptr;
  return group != nullptr && std::ranges::any_of(group->members, [&](NodeId id) {
           return id != self && c.node(id)->state == meta::NodeState::joining;
         });
}
}  // namespace

Node::Node(log::Store& store, NodeOptions options)
    : options_(std::move(options)),
      store_(store),
      plane_(store, self_of(options_), options_.seed, options_.snapshot_entries, *this),
      member_(plane_.member()),
      peers_(plane_.peers()),
      leader_(plane_.leader()),
      workers_(options_, peers_),
      context_{options_, plane_, workers_, member_.catalog()},
      memory_told_(options_.memory_each()),
      start_wanted_(!options_.nostart) {
  member_.log().set_reluctant(true);
  member_.log().know_committed(options_.committed);
  expected_ = member_.load().expected;
}

Node::~Node() = default;

bool Node::begin() {
  progress_.begin();
  if (const Failure f = plane_.start(false)) {
    log(env::Severity::critical, f.sentence());
    context_.out->exit(kExitError);
    return false;
  }
  context_.catalog = plane_.served_catalog();
  // The voters have to find each other before anything is committed: their last known addresses are tried.
  peers_.expect(expected_);
  peers_.update(std::exchange(expected_, {}), options_.servers);
  return true;
}

void Node::on_stop_signal() {
  stop_status_ = kExitStop;                                             // even if it was about to start again
  if (stop_ == Stop::draining && stop_forced_) stop_is_urgent_ = true;  // the second signal
  begin_stop(kExitStop, true);
}

void Node::die_of_full_memory() {
  die("DataMemory is too small for the rows of this node; raise it (a stopped cluster needs its nodes for that: "
      "start them with --nostart), or, while a peer has the rows, pack them with --initial");
}

void Node::step(Time now, const env::Event& event, env::Outbox& out) {
  context_.now = now;
  context_.out = &out;
  if (event.kind == EventKind::frame && event.epoch > epoch_) {
    // However far clients have driven a server, the others must follow: epochs order its decisions before theirs.
    const bool server = peers_.known(event.link) && peers_.kind_of(event.link) != wire::PeerKind::api;
    if (server || event.epoch - epoch_ < limits::kEpochLeapMax) epoch_ = event.epoch;
  }
  out.epoch = epoch_;
  plane_.begin(now, out);
  workers_.begin(now, epoch_, out);
  if (!on_event(event)) return;
  if (now >= control_due_ || !step_briefly()) step_fully();
  out.wake_at(workers_.wake());
}

bool Node::on_event(const env::Event& event) {
  if (event.kind == EventKind::frame) [[likely]] {
    client_leases_.on_frame(event.link);
    dispatch(event.data, event.link, sender(event.link));
    return true;
  }
  const bool is_of_worker = event.kind == EventKind::stored && (event.tag & txn::kDiskTag) != 0;
  if (!is_of_worker) control_due_ = 0;
  switch (event.kind) {
    case EventKind::start:
      return begin();
    case EventKind::stored:
      if (is_of_worker) {
        workers_.tell(txn::worker_of_tag(event.tag),
                      {.kind = Directive::Kind::stored, .status = event.status, .a = event.tag});
      } else {
        plane_.stored(event);
      }
      break;
    case EventKind::parcel:
      if (const Epoch e = workers_.on_parcel(event); e > epoch_) raise_epoch(e);
      break;
    case EventKind::crowded:
      peers_.make_room(event.tag, *context_.out);
      break;
    case EventKind::stop:
      on_stop_signal();
      break;
    default:
      if (!peers_.on_event(context_.now, event, *context_.out)) worker_links_.on_event(event);
  }
  return true;
}

bool Node::step_briefly() {
  env::Outbox& out = *context_.out;
  bool is_enough = workers_.run_briefly();
  while (peer_rounds_.is_busy() && peer_rounds_.step()) is_enough = workers_.run_briefly();
  if (out.epoch > epoch_) raise_epoch(out.epoch);
  out.wake_at(control_due_);
  return is_enough && (peer_rounds_.wanted() == 0 || peer_rounds_.is_allowed());
}

// Nobody waits for what the worker reports, apart from what WorkerPart::tell_briefly() compares.
bool Node::is_steady() const {
  if (!workers_.alone() || stop_ != Stop::no || !in_sync()) return false;
  return drain_desk_.is_idle() && !epoch_orders_.is_open() && context_.catalog->current_job() == nullptr;
}

void Node::step_fully() {
  env::Outbox& out = *context_.out;
  plane_.run();
  if (member_.failed) die(member_.failure);
  if (!plane_.refusal().empty()) die(plane_.refusal());
  epoch_orders_.pass_on();
  workers_.look();
  join();
  tell_state();
  if (!drain_desk_.is_idle()) drain_desk_.tell_workers();
  workers_.run();
  peer_rounds_.set_retired(stop_whole_ && lease_returned_);  // as in on_epoch_order()
  while (peer_rounds_.is_busy() && peer_rounds_.step()) workers_.run();
  if (out.epoch > epoch_) raise_epoch(out.epoch);  // by its only worker, for a snapshot
  on_workers();
  if (!drain_desk_.is_idle()) drain_desk_.report();
  disk_progress();
  epoch_orders_.report_if_done(epoch_);
  give_up_start();
  continue_stop();
  health_.tick(server_desk_);
  heartbeat();
  reports_.send_due(server_desk_);
  activity_.tick(server_desk_);
  worker_links_.tick();
  if (context_.catalog) lock_keeper_.tick();
  if (!held_reports_.empty()) release_reports();
  server_desk_.tick(serve_until_);
  plane_.finish();
  if (workers_.any([](const Status& s) { return s.out_of_memory; })) die_of_full_memory();
  out.wake_at(next_heartbeat_);
  if (stop_ != Stop::no && stop_ != Stop::gone) out.wake_at(context_.now + kMillisecond);
  out.hold_input = workers_.behind();
  client_leases_.expire(context_.now, out, [this](env::LinkId link) { log_expired_lease(link); });
  control_due_ = is_steady() ? out.wake : 0;
}

// ---- messages

NodeId Node::sender(env::LinkId link) const {
  return peers_.known(link) && peers_.kind_of(link) == wire::PeerKind::data ? peers_.node_of(link) : NodeId{0};
}

void Node::dispatch(Bytes payload, env::LinkId link, NodeId from) {
  wire::Message run[WorkerPart::kRun];
  std::size_t n = 0;
  bool damaged = false;
  auto take_run = [&] {
    if (n != 0 && peers_.known(link)) workers_[0].part->take(run, n, link, from);
    n = 0;
  };
  while (wire::next_message(payload, &run[n], &damaged)) {
    const wire::Message& m = run[n];
    const bool ours = m.to < workers_.size() && m.type >= static_cast<std::uint16_t>(wire::Type::execute);
    if (ours && workers_.alone()) {
      if (++n == WorkerPart::kRun) take_run();
    } else if (ours) {
      if (peers_.known(link)) workers_.pass_on(m, link, from);
    } else {
      take_run();
      on_control(m, link);
      from = sender(link);  // after a Hello more may follow in the same frame
    }
  }
  take_run();
  if (damaged) {
    log(env::Severity::warning, "malformed frame from " + peers_.address_of(link) + ", link closed");
    context_.out->close(link);
  }
}

void Node::on_control(const wire::Message& m, env::LinkId link) {
  if (static_cast<wire::Type>(m.type) == wire::Type::peer_progress)
    return peer_rounds_.on_progress(sender(link), m.body);
  control_due_ = 0;
  if (disk_speed_.on_message(link, m)) return;
  if (worker_links_.on_message(link, m) || plane_.on_message(link, m) || on_read_lease_message(m, link)) return;
  switch (static_cast<wire::Type>(m.type)) {
    case wire::Type::heartbeat_ok: {
      Reader r(m.body);
      wire::HeartbeatOk ok;
      if (!wire::decode(r, &ok) || ok.sent > static_cast<std::uint64_t>(context_.now) ||
          ok.lease_ns > static_cast<std::uint64_t>(meta::kLeaseMax)) {
        return;
      }
      progress_.cluster_waits(std::move(ok.waiting), ok.left_s);
      cluster_in_vain_ = ok.in_vain;
      if (ok.target && peers_.kind_of(link) != wire::PeerKind::api) on_restart_target(*ok.target);
      extend_lease(ok.leader_number, static_cast<Time>(ok.sent), static_cast<Time>(ok.lease_ns));
      return;
    }
    case wire::Type::client_heartbeat:
      return on_client_heartbeat(m, link);
    case wire::Type::table_lock:
      return lock_keeper_.on_call(m, link, server_desk_);
    case wire::Type::note_triggers:
      return lock_keeper_.on_triggers(m, link);
    case wire::Type::server_report:
      return on_server_report(m, link);
    case wire::Type::server_probe:
    case wire::Type::guest_claims:
      return server_desk_.on_message(m, link);
    case wire::Type::client_name:
    case wire::Type::survey:
    case wire::Type::kill:
      server_desk_.on_activity(m, link);
      return activity_.on_message(m, link);
    case wire::Type::drain_orders:
      if (const auto orders = wire::read_record<wire::DrainOrders>(m.body);
          orders && peers_.kind_of(link) != wire::PeerKind::api)
        drain_desk_.on_orders(peers_.node_of(link), *orders);
      return;
    case wire::Type::alive:
      return peer_watch_.heard(sender(link));
    case wire::Type::worker_link_state:
      if (const NodeId from = sender(link); from != 0 && !workers_.alone() && m.to < workers_.size())
        workers_.pass_on(m, link, from);
      return;
    case wire::Type::node_order:
      on_order(m, link);
      return;
    case wire::Type::epoch_order: {
      Reader r(m.body);
      wire::EpochOrder o;
      if (peers_.kind_of(link) != wire::PeerKind::api && wire::decode(r, &o)) on_epoch_order(o);
      return;
    }
    default:
      return;
  }
}

// A registrar that has been replaced must not renew the leases of SQL servers.
void Node::on_server_report(const wire::Message& m, env::LinkId link) {
  held_reports_.set_leases(serve_until_, read_until_);
  if (!held_reports_.must_hold(context_.now)) return server_desk_.on_message(m, link);
  if (held_reports_.is_full()) return context_.out->close(link);
  held_reports_.hold(context_.now, {&m, 1}, link);
}

void Node::release_reports() {
  held_reports_.set_leases(serve_until_, read_until_);
  held_reports_.release(context_.now, [this](const wire::Message& m, env::LinkId link) {
    if (peers_.known(link)) server_desk_.on_message(m, link);
  });
}

// The node may read the first heartbeat of a link that is on its way to a worker.
void Node::on_client_heartbeat(const wire::Message& m, env::LinkId link) {
  const wire::Hello& hello = *peers_.hello_of(link);
  if (hello.kind != wire::PeerKind::api) return;
  if (hello.worker_links == 0) return client_leases_.on_heartbeat(link, m.body, *context_.out);
  if (m.to + 1 == hello.worker_links) workers_.pass_on(m, link, 0);
}

void Node::log_expired_lease(env::LinkId link) {
  log(env::Severity::warning,
      fmt::format("the lease of the client at {} has expired (HeartbeatIntervalDbApi), link closed",
                  peers_.address_of(link)));
}

// ---- the workers

void Node::on_workers() {
  const Workers::News news = workers_.take_news();
  if (news.recovered || news.backup) next_heartbeat_ = context_.now;
  if (news.fills) check_own_state();
}

void Node::raise_epoch(Epoch e) {
  epoch_ = context_.out->epoch = std::max(e, context_.out->epoch);  // its only worker may be further
  workers_.set_epoch(epoch_);
}

void Node::tell_state() {
  std::uint64_t s = 0;
  if (start_ == StartStage::joined) s |= kJoined;
  if (in_sync()) s |= kInSync;
  if (damaged_) s |= kDamaged;
  if (disk_watch_.refuses_writes()) s |= kStalled;
  if (disk_speed_.is_doubted()) s |= kTimesDisk;
  if (s == state_told_) return;
  state_told_ = s;
  workers_.tell_all({.kind = Directive::Kind::state, .a = s});
}

// ---- the control plane

void Node::on_peer_change(const control::Peers::Change& c) {
  using Kind = control::Peers::Change::Kind;
  if (c.kind == Kind::turned_away) log(env::Severity::warning, "turned away: " + c.text);
  if (c.kind == Kind::turned_away && c.error == Error::wrong_cluster && c.peer == wire::PeerKind::mgm) follow_servers();
  if (c.peer == wire::PeerKind::data && c.node != 0) {
    if (c.kind == Kind::up) context_.out->send_first(c.link);
    if (c.kind == Kind::up) peer_rounds_.on_link_up(c.node);
    if (c.kind == Kind::up) workers_.tell_all({.kind = Directive::Kind::node_up, .node = c.node, .link = c.link});
    if (c.kind == Kind::down) workers_.tell_all({.kind = Directive::Kind::node_down, .node = c.node});
  }
  worker_links_.on_peer_change(c);
  activity_.on_peer_change(c);
  if (c.kind == Kind::down) held_reports_.forget(c.link);
  if (c.peer == wire::PeerKind::api) {
    if (c.kind == Kind::down) client_leases_.forget(c.link);
    workers_.client_changed(c);
    reports_.clients_changed();
  }
  if (c.kind != Kind::up) return;
  workers_.peer_up(c.link);
  if (c.peer != wire::PeerKind::api) next_heartbeat_ = context_.now;
}

// The management servers have given up a cluster that has never started. This node has no rows of it, and starts anew.
void Node::follow_servers() {
  if (stop_ != Stop::no || options_.has_rows || !peers_.before_first_start()) return;
  if (member_.leader_raft_id() != 0 || !peers_.links(wire::PeerKind::mgm).empty()) return;
  NDB_PROBE("node.follows_servers");
  leave_now(env::Severity::warning, "its cluster was given up before its first start; joining that of the servers");
  stop_status_ = kExitRestartInitial | (start_wanted_ ? 0 : kExitThenWait);
}

void Node::on_applied(const control::Member::Applied& entry) {
  if (!std::holds_alternative<meta::EpochDurable>(entry.command.body)) last_change_ = entry.catalog->version;
}

void Node::on_own_drains(const wire::DrainOrders& orders) {
  drain_desk_.on_orders(options_.node, orders);
  context_.out->wake_at(context_.now);
}

void Node::on_epoch_order(const wire::EpochOrder& o) {
  const bool is_member = start_ == StartStage::joined && stop_ != Stop::gone && workers_.recovered();
  const bool joins = is_member && context_.self()->state == meta::NodeState::joining;
  if ((!in_sync() && !joins) || !epoch_orders_.is_news(o)) return;
  if (stop_whole_ && lease_returned_) return;  // the others may have left already, and would lack this epoch
  if (o.epoch >= epoch_) raise_epoch(o.epoch + 1);
  epoch_orders_.begin(o);
}

void Node::on_result(const control::Member::Finished& f) {
  const meta::CommandResult& result = f.outcome;
  lock_keeper_.on_result(f);
  if (f.request == join_request_ && start_ == StartStage::asking && result.error != Error::ok) {
    start_ = StartStage::waiting;
    next_join_ = context_.now + 500 * kMillisecond;
    const bool again =
        (result.error == Error::would_lose_group && has_joining_peer(*context_.catalog, options_.node)) ||
        is_temporary(result.error) || result.error == Error::timed_out || result.error == Error::bad_node_state;
    if (again)
      log(env::Severity::warning, "not admitted: " + Failure{result.error, result.text}.sentence());
    else
      die("not admitted: " + result.text);
  }
  if (f.request == sync_request_) sync_request_ = {};
  if (f.request == stop_request_ && result.error != Error::ok && stop_ == Stop::leaving) {
    if (result.error == Error::would_lose_group && !stop_forced_) return cancel_stop(result.text);
    log(env::Severity::warning, "leaving the cluster: " + result.text);
    stop_ = Stop::gone;
  }
}

}  // namespace ndb::node
