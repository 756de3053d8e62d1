#include "mgmt/server.h"

#include <algorithm>

#include "base/text.h"
#include "mgmt/commands.h"

namespace ndb::mgmt {

namespace {

constexpr Time kLeadershipHandOver = 1 * kSecond;  // a server that is told to stop waits this long for its successor
constexpr Time kVoteHandOver = 10 * kSecond;       // ... and this long until its vote is gone, if the others need that

control::Peers::Self self_of(const ServerOptions& o) {
  control::Peers::Self self;
  self.kind = wire::PeerKind::mgm;
  self.node = o.node;
  self.raft_id = o.raft_id;
  self.port = o.port;
  return self;
}

}  // namespace

Server::Server(log::Store& store, ConfigFiles& files, ServerOptions options)
    : options_(std::move(options)),
      store_(store),
      files_(files),
      prng_(options_.seed),
      plane_(store, self_of(options_), options_.seed ^ 0x6d67, options_.snapshot_entries, *this),
      member_(plane_.member()),
      peers_(plane_.peers()),
      leader_(plane_.leader()),
      seen_(member_.catalog()),
      context_{now_,       out_,      seen_,  options_,        files_,         plane_,          member_,
               peers_,     leader_,   file_,  stored_catalog_, stored_config_, stored_cluster_, current_at_latest_,
               *this,      sessions_, log_,   node_ids_,       orders_,        ports_,          monitor_,
               passes_,    access_,   sizes_, load_,           surveys_,       claims_,         drain_board_,
               archivers_, backups_,  health_} {
  load();
}

Server::~Server() = default;

void Server::step(Time now, const env::Event& event, env::Outbox& out) {
  now_ = now;
  out_ = &out;
  plane_.begin(now, out);
  if (event.kind == env::EventKind::frame) plane_.saw_epoch(event.link, event.epoch);
  if (!passes_.on_event(now, event, out)) on_event(event);
  if (!plane_.started() && must_bootstrap_ && leave_status_ < 0) try_first_start();
  leader_.keep_votes(orders_.system_stop != 0 || orders_.leave_behind_nodes != kNever);
  plane_.run();
  act();
  if (orders_.leave_behind_nodes != kNever &&
      (now >= orders_.leave_behind_nodes || peers_.links(wire::PeerKind::data).empty())) {
    orders_.leave_behind_nodes = kNever;
    leave(0, false);
  }
  if (orders_.leave_behind_ordered != kNever && (now >= orders_.leave_behind_ordered || orders_.ordered.empty())) {
    orders_.leave_behind_ordered = kNever;
    leave(0, true);
  }
  if (leave_status_ >= 0 && (now >= leave_at_ || !waits_to_leave())) out.exit(leave_status_);
  plane_.finish();
  if (leave_status_ >= 0) out.wake_at(leave_at_);
  out.wake_at(std::min(orders_.leave_behind_nodes, orders_.leave_behind_ordered));
  out_ = nullptr;
}

void Server::on_event(const env::Event& event) {
  const bool ours = web_.on_event(event) || peers_.on_event(now_, event, *out_);
  switch (event.kind) {
    case env::EventKind::start:
      begin();
      break;
    case env::EventKind::link_up:
      if (!ours && event.text) {
        sessions_.open(event.link, std::string(event.data));
      }
      break;
    case env::EventKind::link_down:
      if (!ours) sessions_.close(event.link);
      break;
    case env::EventKind::frame:
      on_frame(event);
      break;
    case env::EventKind::text:
      sessions_.on_text(event);
      break;
    case env::EventKind::stored:
      plane_.stored(event);
      break;
    case env::EventKind::stop:
      leave(0, true);
      break;
    case env::EventKind::crowded:
      sessions_.make_room(event.tag);
      break;
    case env::EventKind::no_link:
    case env::EventKind::parcel:
    case env::EventKind::timer:
      break;
  }
}

// A data node that leads may keep the leadership until its reorganisation ends. The first server steps in meanwhile.
bool Server::runs_passes() const {
  if (plane_.awaits_level()) return false;
  if (member_.leading()) return true;
  const meta::Node* leader = seen_->running_job() != nullptr ? seen_->node(leader_node(context_)) : nullptr;
  if (leader == nullptr || leader->type != meta::NodeType::data) return false;
  const std::vector<NodeId> servers = all_nodes(context_, meta::NodeType::mgm);
  return !servers.empty() && servers.front() == options_.node;
}

void Server::act() {
  if (!plane_.refusal().empty()) fail(plane_.refusal());
  if (plane_.started() && !member_.failed) propose_file();
  check_file_against_catalog();
  check_current();
  end_live_values();
  watch_quorum();
  log_.disk_trouble(options_.node, store_.disk_full() ? "its disk is full" : "");
  monitor_.step(now_, context_.now_s(), *seen_, plane_.driver(), *out_);
  const std::uint64_t p99_us = monitor_.samples().empty() ? 0 : monitor_.samples().back().transaction_p99_us;
  if (plane_.started() && !member_.failed) passes_.step(now_, member_, runs_passes(), p99_us, *out_);
  if (plane_.started() && runs_passes()) passes_.watch_jobs(now_, *member_.catalog(), plane_.drains());
  health_.step(now_, context_.now_s(), *seen_, has_caught_up_ && caught_up());
  surveys_.step(context_);
  archivers_.load(now_, seen_->cluster_id);
  for (const meta::Archiver& archiver : protection_of(*seen_).archivers) (void)archivers_.forget(archiver.directory);
  backups_.step(context_);
  sessions_.check_waiting();
  claims_.step(now_, plane_, *out_);
  if (options_.has_pages) sizes_.step(context_);
  web_.step();
  access_.certificates().step();
  log_.ping();
  if (member_.failed && leave_status_ < 0 && !replaces_failed_log()) {
    die(context_, "the metadata log failed: " + member_.failure);
    leave_status_ = 1;
    leave_at_ = now_;
  }
}

// `alone`: the other servers stay, and must be able to continue without this one.
void Server::leave(int status, bool alone) {
  leave_status_ = status;
  gives_vote_back_ = alone && vote_is_needed();
  hand_over();
}

// An operator's stop: hands leadership to another voter first, so that no lease expires because of it.
void Server::hand_over() {
  leave_at_ = gives_vote_back_ ? now_ + kVoteHandOver : now_;
  if (!member_.leading()) return;
  for (const log::MemberInfo& m : member_.log().members()) {
    if (m.role != log::Role::voter || peers_.link_of_raft(m.raft_id) == 0) continue;
    if (member_.log().transfer(now_, m.raft_id)) leave_at_ = std::max(leave_at_, now_ + kLeadershipHandOver);
    return;
  }
}

// Until another server leads and, where the others need it, has taken this server's vote away.
bool Server::waits_to_leave() {
  if (member_.leading()) return plane_.votes().others > 0;  // servers that stop together leave one without a successor
  if (!gives_vote_back_ || !no_quorum().empty()) return false;
  const std::uint64_t leader = member_.leader_raft_id();
  if (const env::LinkId link = peers_.link_of_raft(leader); leader != told_leader_ && link != 0) {
    told_leader_ = leader;
    promotion_over_ = now_ + limits::kMetaPromotion;
    Writer body;
    wire::encode(body, wire::NodeOrder{wire::OrderKind::leaving, 0, {}});
    plane_.send(link, wire::Type::node_order, body.view());
  }
  for (const log::MemberInfo& m : member_.log().members()) {
    if (m.raft_id != options_.raft_id) continue;
    if (m.role == log::Role::standby) return now_ < promotion_over_;
    return m.role == log::Role::voter;
  }
  return true;  // not known yet
}

void Server::set_live(const std::string& text) {
  const std::string name = plane_.set_live(text);
  log_.forget_level(name);
  if (text.ends_with('=')) {  // withdrawn
    told_live_.erase(name);
    return;
  }
  auto& told = told_live_[name];
  for (const auto& [id, n] : seen_->nodes) {
    if (n.type == meta::NodeType::data && n.state != meta::NodeState::down) told[id] = n.incarnation;
  }
}

// A live value lasts as long as one of the data nodes that were told it.
void Server::end_live_values() {
  std::erase_if(told_live_, [&](const auto& value) {
    const bool lasts = std::ranges::any_of(value.second, [&](const auto& told) {
      const meta::Node* n = seen_->node(told.first);
      return n != nullptr && n->incarnation == told.second && n->state != meta::NodeState::down;
    });
    if (!lasts) log_.forget_level(plane_.set_live(value.first + "="));
    return !lasts;
  });
}

void Server::on_frame(const env::Event& event) {
  Bytes payload = event.data;
  wire::Message m;
  bool damaged = false;
  while (wire::next_message(payload, &m, &damaged)) {
    on_message(event.link, m);
  }
  if (damaged) {
    out_->log(env::Severity::warning, "closing the link of " + peers_.address_of(event.link) + ": malformed message");
    out_->close(event.link);
  }
}

void Server::on_message(env::LinkId link, const wire::Message& m) {
  const bool ours = !plane_.on_message(link, m);
  if (ours && static_cast<wire::Type>(m.type) == servers::NamedLocks::kType &&
      peers_.kind_of(link) == wire::PeerKind::data)
    return surveys_.on_message(peers_.node_of(link), m);
  switch (static_cast<wire::Type>(m.type)) {
    case wire::Type::heartbeat:
      if (const auto* r = leader_.report(peers_.node_of(link)); r != nullptr && r->last.phase == 101) {
        log_.disk_trouble(r->last.node, r->last.doing);
      }
      break;
    case wire::Type::statistics:
      if (ours && peers_.kind_of(link) == wire::PeerKind::data)
        monitor_.on_statistics(now_, peers_.node_of(link), m.body);
      break;
    case wire::Type::load_report:
    case wire::Type::sql_servers:
      if (ours && peers_.kind_of(link) == wire::PeerKind::data) load_.on_message(now_, *seen_, peers_.node_of(link), m);
      break;
    case wire::Type::node_health:
      if (ours && peers_.kind_of(link) == wire::PeerKind::data) health_.on_report(peers_.node_of(link), m.body);
      break;
    case wire::Type::worker_survey:
    case wire::Type::node_survey:
    case wire::Type::killed:
      if (ours && peers_.kind_of(link) == wire::PeerKind::data) surveys_.on_message(peers_.node_of(link), m);
      break;
    case wire::Type::guest_verdicts:
      if (ours && peers_.kind_of(link) == wire::PeerKind::data) claims_.on_verdicts(m.body);
      break;
    case wire::Type::drain_notes:
      if (!ours || peers_.kind_of(link) != wire::PeerKind::data) break;
      for (const wire::DrainNote& note :
           wire::read_record<wire::DrainNotes>(m.body).value_or(wire::DrainNotes{}).items) {
        if (drain_board_.post(now_, note) && note.is_final)
          log_.add(env::Severity::warning, kConnection, peers_.node_of(link), note.sentence);
      }
      break;
    case wire::Type::pass_report:
      if (ours && peers_.kind_of(link) == wire::PeerKind::data) passes_.on_report(m.body);
      break;
    case wire::Type::certificate:
      if (ours) access_.certificates().on_message(peers_.node_of(link), m.body);
      break;
    case wire::Type::node_report:
      if (ours && peers_.kind_of(link) == wire::PeerKind::mgm) return on_started_with(context_, link, m.body);
      if (ours) on_node_report(context_, link, m.body);
      break;
    case wire::Type::node_order:
      if (ours && peers_.kind_of(link) != wire::PeerKind::api) on_node_order(context_, link, m.body);
      break;
    default:
      break;  // of no concern to a management server
  }
}

// --- the control plane

void Server::on_peer_change(const control::Peers::Change& c) {
  using What = control::Peers::Change::Kind;
  if (c.kind == What::turned_away) on_turned_away(c);
  if (c.kind == What::stranger) on_stranger(c);
  if (c.kind == What::up && c.peer != wire::PeerKind::api && peers_.known(c.link)) on_hello(*peers_.hello_of(c.link));
  if (c.kind == What::down) forget_orders(context_, c.node);
  if (c.kind == What::down) load_.forget(c.node);
  if (c.kind == What::down) health_.forget(c.node);
  if (c.kind == What::down) orders_.started_with.erase(c.node);
  if (c.kind == What::up && c.peer == wire::PeerKind::mgm) tell_started_with(context_, c.link);
  if (c.kind == What::up) node_ids_.release(c.node);  // it is used
  if (c.kind == What::up) orders_.ended.erase(c.node);
  if (c.kind == What::up) orders_.too_old.erase(c.node);
  if (c.kind == What::too_old && orders_.too_old.insert_or_assign(c.node, now_).second)
    log_.add(env::Severity::warning, kConnection, c.node, c.text);
  if (c.node == 0 || (c.kind != What::up && c.kind != What::down)) return;
  const bool up = c.kind == What::up;
  log_.add(up ? env::Severity::info : env::Severity::alert, kConnection, c.node,
           fmt::format("node {}{}", c.node, up ? " connected" : " disconnected"), stock::connected(c.node, up));
}

void Server::on_applied(const control::Member::Applied& entry) {
  if (entry.index > told_until_) log_.applied(entry);
  const auto* down = std::get_if<meta::NodeDown>(&entry.command.body);
  if (down != nullptr && entry.outcome.error == Error::would_lose_group) orders_.ordered.erase(down->node);  // it stays
}

void Server::on_catalog(std::shared_ptr<const meta::Catalog> catalog) {
  seen_ = std::move(catalog);
  peers_.update(seen_, servers());
  forget_orders(context_, 0);
}

void Server::on_result(const control::Member::Finished& result) {
  if (result.request == file_request_) {
    file_request_ = {};
    file_checked_ = result.outcome.error != Error::generation_moved && result.outcome.error != Error::timed_out;
    if (result.outcome.error != Error::ok && file_checked_) {
      refuse_file("the configuration file was refused: " + result.outcome.text);
    }
    return;
  }
  for (auto& w : sessions_.waiting()) {
    if (!w->done && w->id == result.request) finish_waiting(context_, *w, result.outcome);
  }
}

}  // namespace ndb::mgmt
