#include "control/plane.h"

#include <algorithm>
#include <utility>

#include "base/probe.h"
#include "wire/inspection.h"

namespace ndb::control {

namespace {
constexpr int kRoundsMax = 16;  // of draining and acting in one step

void take_report(EpochClock& clock, Time now, const wire::EpochReport& report) {
  report.round == 0 ? clock.on_application(now, report) : clock.on_report(report);
}
}  // namespace

Plane::Plane(log::Store& store, Peers::Self self, std::uint64_t seed, std::uint32_t snapshot_entries, Owner& owner)
    : owner_(owner),
      member_(store, MemberOptions{self.raft_id, seed, snapshot_entries, snapshot_entries / 4 + 1, true}),
      peers_(std::move(self)),
      drains_(member_, peers_, seed),
      catalog_(member_.catalog()) {
  configure();
}

Failure Plane::start(bool bootstrap) {
  NDB_CHECK(!started_);
  if (bootstrap) {
    if (Failure f = member_.bootstrap()) return f;
  }
  if (Failure f = member_.start(now_)) return f;
  started_ = true;
  return {};
}

void Plane::stored(const env::Event& event) {
  if (started_) member_.stored(now_, event.tag, event.status);
}

void Plane::saw_epoch(env::LinkId link, Epoch epoch) {
  if (peers_.known(link) && peers_.kind_of(link) == wire::PeerKind::data) epochs_.observe(epoch);
}

// Draining and acting alternate until nothing new comes of it: the leader may have waited for an applied entry, and its
// own proposals may be applied at once.
void Plane::run() {
  if (started_ && now_ >= member_.wake()) {
    member_.tick(now_);
    watch_store();
    roll_call_.step(now_, member_, peers_, *out_);
  }
  for (int round = 0; round < kRoundsMax; ++round) {
    drain();
    if (!started_ || member_.failed) return;
    gate_.step(now_, member_, peers_, *out_);
    if (!awaits_level()) run_services();
    if (idle()) return;
  }
}

std::shared_ptr<const meta::Catalog> Plane::served_catalog() const {
  auto applied = member_.catalog();
  if (is_unserved(*applied)) return catalog_;
  return applied;
}

// Until there is a leader, a member without a snapshot has applied nothing.
bool Plane::awaits_level() const {
  if (catalog_->generation != 0) return false;
  const auto applied = member_.catalog();
  if (applied->generation != 0 || member_.leading()) return is_unserved(*applied);
  const meta::Catalog* stored = peers_.newest_catalog();
  return stored != nullptr && is_unserved(*stored);
}

void Plane::run_services() {
  former_members_.step(member_, leader_);
  leader_.hold_placements(former_members_.holds_placements());
  leader_.step(now_, member_, peers_, *out_);
  driver_.step(now_, member_, leader_, drains_, *out_);
  index_watch_.step(now_, member_, leader_);
  storage_watch_.step(now_, member_, leader_);
  backups_.step(now_, member_, leader_);
  alterations_.step(now_, member_, leader_, drains_);
  if (epochs_.is_idle(*member_.catalog())) alterations_.note_idle_clock(member_.catalog()->durable_epoch);
  lost_copies_.step(now_, member_, leader_, *out_);
  member_changes_.step(now_, member_, leader_, drains_, *out_);
  epochs_.want(std::max({driver_.durable_wanted(), backups_.durable_wanted(), alterations_.durable_wanted(),
                         member_changes_.durable_wanted(), former_members_.durable_wanted()}));
  epochs_.observe(out_->epoch);
  epochs_.step(now_, member_, leader_, *out_);
  if (epochs_.present() > out_->epoch) {
    out_->epoch = epochs_.present();
    owner_.on_epoch(epochs_.present());
  }
  send_epoch_orders();
}

// A leader commits nothing that it has not stored itself, so one whose disk hangs hands over.
void Plane::watch_store() {
  log::Log& log = member_.log();
  store_stall_.look(now_, log.store_awaited());
  if (store_stall_.lasted() < settings_.disk_timeout) return;
  const std::uint64_t successor = log.successor();
  if (successor == 0 || !log.transfer(now_, successor)) return;
  NDB_PROBE("control.leader_disk_hangs");
  out_->log(env::Severity::warning, "the disk of the metadata log does not answer: handing its leadership over");
}

void Plane::finish() {
  if (!drains_.is_idle()) send_drain_orders();
  send_to_members();
  feed_.pump(now_, *out_);
  peers_.tick(now_, *out_);
  if (started_) out_->wake_at(member_.wake());
  if (!member_.applied.empty() || !member_.finished.empty()) out_->wake_at(now_);
}

// ---- what the parts leave

void Plane::drain() {
  drain_changes();
  send_to_members();
  for (const Member::Applied& a : std::exchange(member_.applied, {})) {
    feed_.note(*a.catalog);
    owner_.on_applied(a);
  }
  member_.replaced = false;
  if (auto served = served_catalog(); served != catalog_) {
    catalog_ = std::move(served);
    if (catalog_->generation != settings_generation_ || catalog_->feature_level != settings_level_) configure();
    owner_.on_catalog(catalog_);
  }
  for (const Member::Finished& f : std::exchange(member_.finished, {})) owner_.on_result(f);
}

void Plane::drain_changes() {
  while (!peers_.changes.empty()) {
    for (const Peers::Change& c : std::exchange(peers_.changes, {})) {
      gate_.on_change(c);
      leader_.on_change(now_, c);
      if (c.kind == Peers::Change::Kind::down) {
        if (c.raft_id != 0) member_.lost(now_, c.raft_id);
        feed_.forget(c.link);
      }
      owner_.on_peer_change(c);
    }
  }
}

// Data nodes that restart from their disks may know no addresses. When the votes of the management servers are not
// enough, their way to a quorum is through one of these servers.
void Plane::send_to_members() {
  if (member_.sends.empty()) return;
  for (const Member::Send& s : std::exchange(member_.sends, {})) {
    if (const env::LinkId link = peers_.link_of_raft(s.to_raft_id)) {
      send(link, wire::Type::member, s.bytes);
      continue;
    }
    if (peers_.self().kind != wire::PeerKind::data) continue;
    const std::vector<env::LinkId> servers = peers_.links(wire::PeerKind::mgm);
    if (servers.empty()) continue;
    Writer body;
    body.u64(s.to_raft_id);
    body.u64(member_.raft_id());
    body.raw(s.bytes);
    send(servers.front(), wire::Type::relay, body.view());
  }
}

void Plane::send_epoch_orders() {
  for (const EpochClock::Order& o : std::exchange(epochs_.orders, {})) {
    if (o.node == peers_.self().node) {
      owner_.on_epoch_order(o.order);
    } else if (const env::LinkId link = peers_.link_of(o.node)) {
      Writer body;
      wire::encode(body, o.order);
      send(link, wire::Type::epoch_order, body.view());
    }
  }
}

void Plane::send_drain_orders() {
  const std::optional<wire::DrainOrders> orders = drains_.step(now_, *out_);
  if (!orders) return;
  for (const env::LinkId link : peers_.links(wire::PeerKind::data)) wire::write_record(out_->link(link), *orders);
  owner_.on_own_drains(*orders);
}

// ---- messages

bool Plane::on_message(env::LinkId link, const wire::Message& m) {
  if (peers_.on_message(now_, link, m, *out_)) {
    drain_changes();
    return true;
  }
  if (!peers_.known(link)) return true;
  if (const auto type = static_cast<wire::Type>(m.type);
      peers_.kind_of(link) == wire::PeerKind::api && right_for(type) == env::Right::join && type != wire::kInspect.type)
    return true;
  const bool from_node = peers_.kind_of(link) == wire::PeerKind::data;
  switch (static_cast<wire::Type>(m.type)) {
    case wire::Type::member:
      if (started_ && peers_.raft_of(link) != 0) receive(peers_.raft_of(link), m.body);
      return true;
    case wire::Type::relay:
      relay(link, m.body);
      return true;
    case wire::Type::get_catalog: {
      Reader r(m.body);
      const std::uint32_t request = r.u32();
      const Version have = r.u64();
      const bool has_nothing = catalog_->generation == 0;
      if (r.done()) feed_.ask(link, m.from, request, has_nothing ? catalog_->version : have, *catalog_);
      return true;
    }
    case wire::Type::heartbeat:
      leader_.on_heartbeat(now_, link, m.body, member_, peers_, *out_);
      return true;
    case wire::Type::epoch_report: {
      Reader r(m.body);
      wire::EpochReport e;
      if (from_node && wire::decode(r, &e)) take_report(epochs_, now_, e);
      return true;
    }
    case wire::Type::drain_reports:
      if (const auto reports = wire::read_record<wire::DrainReports>(m.body); reports && from_node)
        drains_.on_reports(now_, peers_.node_of(link), *reports);
      return true;
    case wire::Type::job_report:
      if (from_node) driver_.on_report(m.body);
      return true;
    default:
      if (static_cast<wire::Type>(m.type) != wire::DiskSpeed::kType) return false;
      if (from_node) judge_disk(link, m.body);
      return true;
  }
}

void Plane::judge_disk(env::LinkId link, Bytes body) {
  const auto speed = wire::read_record<wire::DiskSpeed>(body);
  if (!speed) return;
  const wire::DiskVerdict verdict = slow_disks_.judge(now_, *member_.catalog(), peers_.node_of(link), *speed);
  if (member_.leading()) wire::write_record(out_->link(link), verdict);
}

void Plane::receive(std::uint64_t from_raft_id, Bytes message) {
  if (RollCall::is_answer(message)) return roll_call_.on_answer(now_, from_raft_id, message);
  member_.receive(now_, from_raft_id, message);
}

// Between data nodes that have no link to each other: a management server passes it on.
void Plane::relay(env::LinkId link, Bytes body) {
  Reader r(body);
  const std::uint64_t to = r.u64(), sender = r.u64();
  if (r.bad()) return;
  const wire::PeerKind from = peers_.kind_of(link);
  if (peers_.self().kind == wire::PeerKind::mgm) {
    const env::LinkId next = peers_.link_of_raft(to);
    const bool between_nodes =
        from == wire::PeerKind::data && next != 0 && peers_.kind_of(next) == wire::PeerKind::data;
    if (between_nodes) send(next, wire::Type::relay, body);
  } else if (started_ && to == member_.raft_id() && sender != 0 && from == wire::PeerKind::mgm) {
    receive(sender, body.substr(16));
  }
}

void Plane::send(env::LinkId link, wire::Type type, Bytes body) {
  Writer& w = out_->link(link);
  const std::size_t at = wire::begin_message(w, type, kControl, kControl);
  w.raw(body);
  wire::end_message(w, at);
}

void Plane::tell_servers(wire::Type type, Bytes body) {
  for (const env::LinkId link : peers_.links(wire::PeerKind::mgm)) send(link, type, body);
  const env::LinkId leader = peers_.link_of_raft(member_.leader_raft_id());
  if (leader != 0 && peers_.kind_of(leader) != wire::PeerKind::mgm) send(leader, type, body);
}

void Plane::report(const wire::EpochReport& report) {
  if (member_.leading()) {
    take_report(epochs_, now_, report);
    out_->wake_at(now_);
  } else if (const env::LinkId link = peers_.link_of_raft(member_.leader_raft_id())) {
    Writer body;
    wire::encode(body, report);
    send(link, wire::Type::epoch_report, body.view());
  }
}

void Plane::report(const reorg::JobReport& report) {
  if (member_.leading()) driver_.on_report(report);
  Writer body;
  encode(body, report);
  tell_servers(wire::Type::job_report, body.view());
}

std::optional<wire::DiskVerdict> Plane::report(const wire::DiskSpeed& speed) {
  Writer body;
  wire::put_field(body, speed);
  tell_servers(wire::DiskSpeed::kType, body.view());
  if (!member_.leading()) return std::nullopt;
  return slow_disks_.judge(now_, *member_.catalog(), peers_.self().node, speed);
}

Plane::Votes Plane::votes() const {
  Votes v;
  if (!started_) return v;
  for (const log::MemberInfo& m : member_.log().members()) {
    if (m.role != log::Role::voter) continue;
    ++v.all;
    if (m.raft_id == member_.raft_id())
      ++v.own;
    else if (peers_.link_of_raft(m.raft_id) != 0)
      ++v.others;
  }
  return v;
}

std::string Plane::set_live(std::string_view order) {
  const std::string name = live_.take(order).first;
  configure();
  return name;
}

void Plane::configure() {
  settings_generation_ = catalog_->generation;
  settings_level_ = catalog_->feature_level;
  settings_ = live_.settings(*catalog_);
  leader_.configure(settings_);
  epochs_.configure(settings_);
  drains_.set_timeout(settings_.drain_timeout);
  slow_disks_.set_timeout(settings_.slow_disk_timeout);
}

}  // namespace ndb::control
