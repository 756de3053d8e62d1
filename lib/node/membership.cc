// What the node does with a new catalog: its configuration, its own state, joining, its lease, and its heartbeats.
#include <algorithm>

#include "base/probe.h"
#include "base/text.h"
#include "meta/members.h"
#include "node/disk_report.h"
#include "node/node.h"
#include "wire/trouble.h"

namespace ndb::node {

using meta::NodeState;

namespace {

// The group holds fragments, and no member is in sync: its rows are in no memory.
bool is_lost(const meta::Catalog& c, GroupId id) {
  const meta::Group* g = c.group(id);
  if (g == nullptr || !holds_fragments(c, id)) return false;
  return std::none_of(g->members.begin(), g->members.end(), [&](NodeId n) {
    const meta::Node* x = c.node(n);
    return x != nullptr && x->state == NodeState::in_sync;
  });
}

wire::Handover handover_of(const Workers& workers) {
  wire::Handover h;
  for (const WorkerProxy& w : workers) {
    h.owes_checkpoint = h.owes_checkpoint || w.status.owes_checkpoint;
    h.feed_position = std::min(h.feed_position, w.details.feed_position);
  }
  return h;
}

}  // namespace

void Node::on_catalog(std::shared_ptr<const meta::Catalog> catalog) {
  server_desk_.wake();
  if (catalog != context_.catalog) peers_.update(catalog);  // else it is the stored snapshot, and Peers knows more
  const bool upgraded = context_.catalog && context_.catalog->feature_level != catalog->feature_level;
  context_.catalog = std::move(catalog);
  worker_links_.catalog_changed();
  peer_rounds_.on_catalog();
  if (epoch_ <= context_.catalog->durable_epoch) {  // a decision in a durable epoch would be lost with it, undetected
    raise_epoch(context_.catalog->durable_epoch + 1);
  }
  const bool was_joined = start_ == StartStage::joined;
  const meta::Node* self = context_.self();
  const meta::CommandResult* joined =
      start_ == StartStage::asking ? context_.catalog->outcome_of(join_request_) : nullptr;
  if (self != nullptr && joined != nullptr && joined->error == Error::ok && self->raft_id == options_.raft_id &&
      self->port == options_.port && self->state != NodeState::down) {
    apply_memory();  // it keeps what it has from now on, and that must not be the value of an older catalog
    start_ = StartStage::joined;
    admitted_in_ = context_.catalog->version;
    context_.incarnation = self->incarnation;
    peers_.set_incarnation(context_.incarnation);
    log(env::Severity::info, fmt::format("admitted to the cluster, incarnation {}", context_.incarnation));
  }
  member_.log().set_reluctant(!in_sync());
  const bool reconfigured = context_.catalog->generation != config_generation_;
  if (reconfigured || upgraded) apply_config();
  // Not earlier: until a server has said who it is, it could be dialled under two names at once.
  if (start_ == StartStage::joined && (reconfigured || !was_joined) && context_.catalog->config() != nullptr)
    peers_.follow_servers(control::Peers::servers_of(*context_.catalog->config()));
  check_own_state();
  const std::vector<meta::Rollback>& rollbacks = context_.catalog->history.rollbacks;
  if (start_ == StartStage::joined && !was_in_sync_) {
    for (const meta::Rollback& rollback : rollbacks) {
      if (rollback.version > admitted_in_) check_recovery(rollback.epoch);
    }
  }
  if (start_ == StartStage::joined && stop_ != Stop::gone) {
    tell_state();
    if (read_lease_.end() != read_until_) tell_leases();  // before the workers fill a node that has joined
    NDB_CHECK(context_.catalog->feature_level >= meta::kOldestServedLevel);
    workers_.tell_all({.kind = Directive::Kind::catalog, .catalog = context_.catalog});
  }
}

// With an older catalog, the workers might not know of a restart that has come in between.
void Node::on_restart_target(const wire::RestartTarget& target) {
  if (start_ != StartStage::joined || in_sync() || context_.catalog->view != target.view) return;
  check_recovery(target.epoch);
  if (epoch_ <= target.epoch) raise_epoch(target.epoch + 1);
  highest_target_ = std::max(highest_target_, target.epoch);
  workers_.tell_all({.kind = Directive::Kind::target, .a = target.epoch});
  context_.out->wake_at(context_.now);
}

// A worker cannot take back what it has replayed, so another process has to begin again.
void Node::check_recovery(Epoch restart_epoch) {
  if (restart_epoch >= highest_target_) return;
  NDB_PROBE("node.restart_epoch_falls");
  leave_now(env::Severity::warning,
            fmt::format("the cluster restarts at epoch {}, and not at {}; restarting", restart_epoch, highest_target_));
}

// Parameters that this node obeys. Limits of memory only grow while it runs.
void Node::apply_config() {
  config_generation_ = context_.catalog->generation;
  const config::Settings settings = plane_.live().settings(*context_.catalog, options_.node);
  apply_memory();
  workers_.tell_all({.kind = Directive::Kind::lock_wait, .a = static_cast<std::uint64_t>(settings.lock_wait)});
  workers_.tell_all({.kind = Directive::Kind::inactive, .a = static_cast<std::uint64_t>(settings.inactive)});
  workers_.tell_all({.kind = Directive::Kind::old_rows, .a = settings.before_images});
  workers_.tell_all({.kind = Directive::Kind::heartbeats, .a = static_cast<std::uint64_t>(settings.client_interval)});
  client_leases_.set_interval(settings.client_interval);
  disk_watch_.set_timeout(settings.disk_timeout);
}

void Node::apply_memory() {
  if (options_.memory_bytes != 0) return;
  using Stage = MemoryBudget::Stage;
  const Stage stage = start_ != StartStage::joined ? Stage::waiting : was_in_sync_ ? Stage::serving : Stage::loading;
  const std::string before = memory_budget_.warning();
  const std::uint64_t host = options_.host_memory ? options_.host_memory() : 0;
  const std::uint64_t configured = plane_.live().data_memory(*context_.catalog, options_.node, host);
  const std::uint64_t each = memory_budget_.update(configured, host, stage) / workers_.size();
  if (const std::string& warning = memory_budget_.warning(); !warning.empty() && warning != before)
    log(env::Severity::warning, warning);
  if (std::exchange(memory_told_, each) != each || stage == Stage::waiting)
    workers_.tell_all({.kind = Directive::Kind::memory, .a = each});
}

// Declared dead, or removed from the configuration: the rows here belong to no replica any more.
void Node::check_own_state() {
  if (start_ != StartStage::joined) return;
  const meta::Node* self = context_.self();
  const bool mine = self != nullptr && self->incarnation == context_.incarnation && self->state != NodeState::down;
  if (mine && self->state == NodeState::in_sync && self->group != kNoGroup && !options_.disks.empty() &&
      has_lost_group(*context_.catalog)) {
    // Some rows are in no node's memory any more: all nodes restart from their disks, at one epoch.
    NDB_PROBE("node.group_lost");
    return leave_now(env::Severity::critical, "a node group has lost all its members; restarting from disk");
  }
  if (mine && self->state == NodeState::joining && workers_.filled_epoch() != 0 &&
      is_lost(*context_.catalog, self->group)) {
    // Half filled, by peers that are lost: its own files may be the ones from which the cluster restarts.
    NDB_PROBE("node.group_lost_while_filling");
    return leave_now(
        env::Severity::warning,
        fmt::format("node group {} was lost while it filled this node; restarting from disk", self->group));
  }
  if (mine) {
    if (self->state == NodeState::in_sync && !was_in_sync_) {
      was_in_sync_ = true;
      apply_memory();
      std::uint64_t fetched = 0;
      for (const WorkerProxy& w : workers_) fetched += w.status.fetched_rows;
      log(env::Severity::info, fmt::format("in sync, serving; {} rows were fetched from its node group", fetched));
    }
    return;
  }
  if (stop_ == Stop::no) {
    NDB_PROBE("node.declared_dead");
    was_expelled_ = true;
  }
  leave_now(env::Severity::error, "declared dead by the cluster, restarting");
}

// The process restarts, unless it has other orders already.
void Node::leave_now(env::Severity severity, std::string why) {
  if (std::exchange(stop_, Stop::gone) != Stop::no) return;
  log(severity, std::move(why));
  stop_status_ = kExitRestart;
}

void Node::join() {
  if (stop_ != Stop::no) return;
  const meta::Node* self = context_.self();
  // Admitted, and declared dead before it could learn of the admission.
  if (start_ == StartStage::asking && !member_.proposing(join_request_)) {
    NDB_PROBE("node.let_in_and_dead");
    start_ = StartStage::waiting;
  }
  if (start_ == StartStage::waiting) {
    // The connect string may lack the leader. By now, its servers have said who they are.
    if (!options_.configured.empty() && member_.leader_raft_id() == 0 && progress_.age() >= kSecond)
      peers_.follow_servers(std::exchange(options_.configured, {}));
    if (!start_wanted_ || context_.now < next_join_ || context_.catalog->generation == 0 || self == nullptr ||
        self->disabled)
      return;
    if (self->type != meta::NodeType::data || member_.leader_raft_id() == 0) return;
    meta::Command c;
    meta::NodeJoins j;
    j.node = options_.node;
    j.raft_id = options_.raft_id;
    j.address = options_.address;
    j.port = options_.port;
    j.workers = options_.workers;
    // Not the catalog's value, which may still be that of an old snapshot.
    j.generation = options_.generation != 0 ? options_.generation : context_.catalog->generation;
    j.initial = options_.disks.empty();
    j.empty_disk = !options_.disks.empty() && !options_.has_rows;
    j.backup = options_.last_backup;
    if (options_.host_memory) {
      const std::uint64_t memory = plane_.live().data_memory(*context_.catalog, j.node, options_.host_memory());
      if (memory != plane_.live().settings(*context_.catalog, j.node).data_memory) j.host_memory = memory;
    }
    if (context_.catalog->feature_level >= meta::kLevelWithOutages) {
      j.now_s = (context_.now + context_.out->unix_offset) / kSecond;
      j.follows_stop = options_.follows_stop;
    }
    c.body = j;
    start_ = StartStage::asking;
    join_request_ = member_.draw_request_id();
    c.request = join_request_;
    member_.propose(context_.now, std::move(c));
    return;
  }
  if (start_ != StartStage::joined || self == nullptr || self->incarnation != context_.incarnation) return;
  if (self->state == NodeState::joining) ask_for_sync(*self);
}

void Node::ask_for_sync(const meta::Node& self) {
  const meta::Catalog& catalog = *context_.catalog;
  // Beside a disk that does not answer, it would hold up the epochs at once.
  if (disk_watch_.disk_is_late() || disk_speed_.must_be_out() || reason_to_leave() != nullptr) return;
  if (!epoch_orders_.is_applicant() && workers_.any([](const Status& s) { return s.flush_awaited != 0; })) return;
  meta::NodeInSync wish{options_.node, context_.incarnation};
  if (self.group != kNoGroup) {
    const meta::Group* g = catalog.group(self.group);
    if (g == nullptr || context_.out_of_reach() != 0) return;
    wish.group_view = g->content_view();
    // By this same view: another one may require other replicas to be filled.
    const Version needed = std::max(last_change_, catalog.view);
    if (!workers_.every([&](const Status& s) { return s.filled && s.version >= needed; })) return;
    const bool stores_rows = !options_.disks.empty() && holds_fragments(catalog, self.group);
    if (stores_rows) {
      epoch_orders_.apply();
      wish.flushed = epoch_orders_.flushed();
      if (wish.flushed == 0) return;
    }
  } else if (!catalog.started || !workers_.recovered()) {
    return;  // the first start of the cluster will admit it; a group must not take it while it reads old files
  }
  if (!sync_request_.none()) return;
  const meta::NodeInSync drained{wish.node, wish.incarnation, wish.group_view};  // one drain for all epochs
  if (!plane_.drains().admit(context_.now, {{}, 0, drained})) return;
  sync_request_ = member_.draw_request_id();
  member_.propose(context_.now, {sync_request_, 0, wish}, context_.now + kSecond);
}

// StartFailureTimeout, from the moment the node may start.
void Node::give_up_start() {
  if (options_.start_failure == kNever || !start_wanted_ || was_in_sync_ || in_sync() || stop_ != Stop::no) return;
  if (start_until_ == 0) start_until_ = context_.now + options_.start_failure;
  context_.out->wake_at(start_until_);
  if (context_.now < start_until_) return;
  NDB_PROBE("node.start_given_up");
  log(env::Severity::critical, fmt::format("the start was not over in {} ms (StartFailureTimeout): {}",
                                           options_.start_failure / kMillisecond, progress_.stage()));
  begin_stop(kExitError, true);
}

// ---- heartbeats

// The leader gives no lease to a node with a full disk that its group can do without. Such a node is healthy, so it
// uses the rest of its lease for a planned stop.
static bool is_given_up_for_room(const wire::Heartbeat& h, const meta::Catalog& catalog, Time lease_left) {
  if (!wire::lacks_room(h.doing)) return false;
  return lease_left > kSecond && lease_left < catalog.longest_lease() / 3 * 2;
}

// A leaving node serves no client any more: its successors do, from the log entry on, which it may be the last to see.
void Node::extend_lease(std::uint64_t leader_number, Time sent, Time lease) {
  if (lease_returned_ || stop_ == Stop::gone) return;
  serve_until_ = std::max(serve_until_, sent + lease);
  read_lease_.on_leader_answer(leader_number, sent, lease);
  tell_leases();
}

void Node::tell_leases() {
  read_until_ = read_lease_.end();
  workers_.tell_all({.kind = Directive::Kind::lease,
                     .a = static_cast<std::uint64_t>(serve_until_),
                     .b = static_cast<std::uint64_t>(read_until_)});
}

bool Node::on_read_lease_message(const wire::Message& m, env::LinkId link) {
  const auto type = static_cast<wire::Type>(m.type);
  if (type == wire::ReadLeaseRequest::kType) {
    read_lease_.on_request(sender(link), m.body);
    return true;
  }
  if (type != wire::ReadLeaseGrant::kType) return false;
  read_lease_.on_grant(sender(link), m.body);
  tell_leases();
  return true;
}

Epoch Node::durable_wanted() {
  Epoch wanted = peer_rounds_.wanted_of_leader();
  for (const WorkerProxy& w : workers_) wanted = std::max(wanted, w.status.durable_wanted);
  if (stop_ == Stop::flushing) wanted = std::max(wanted, stop_epoch_);
  const bool joins_with_next = epoch_orders_.is_applicant() && !in_sync() && epoch_orders_.flushed() == 0;
  if (disk_watch_.epoch_is_late() || joins_with_next || workers_.awaits_target())
    wanted = std::max(wanted, context_.catalog->durable_epoch + 1);
  return wanted;
}

static work::StepTime longest_step_of(const Workers& workers, work::StepTime longest) {
  for (const WorkerProxy& w : workers) {
    if (w.details.longest_step.took > longest.took) longest = w.details.longest_step;
  }
  return longest;
}

static std::uint64_t memory_used_by(const Workers& workers) {
  std::uint64_t used = 0;
  for (const WorkerProxy& w : workers) used += w.details.memory_used;
  return used;
}

// A server that plans with the sizes in a report takes the free memory from the last heartbeat.
bool Node::must_precede_report() const { return reports_.has_answer() && told_used_ != memory_used_by(workers_); }

static void tell_of_step(const work::StepTime& longest, wire::Heartbeat* h) {
  h->longest_step_us = static_cast<std::uint32_t>(std::min<Time>(longest.took / kMicrosecond, UINT32_MAX));
  h->longest_step = longest.text();
}

void Node::heartbeat() {
  const View open = context_.oldest_open();
  const Version shown = context_.version();
  const Epoch wanted = durable_wanted();
  const bool waits = wanted > told_wanted_ && wanted > context_.catalog->durable_epoch;
  std::vector<TableId> indexing = workers_.indexing();
  const bool news = start_ == StartStage::joined && (told_version_ < std::min(shown, last_change_) ||
                                                     told_open_ != open || waits || told_indexing_ != indexing);
  told_wanted_ = wanted;
  if (context_.now < next_heartbeat_ && !news && !must_precede_report()) return;
  told_used_ = memory_used_by(workers_);
  next_heartbeat_ = limits::next_beat(context_.now);
  disk_watch_.look(epoch_orders_.closing(), context_.now < serve_until_);
  watch_disk_speed();
  told_version_ = shown;
  told_open_ = open;
  told_indexing_ = indexing;
  wire::Heartbeat h;
  h.indexing = std::move(indexing);
  h.node = options_.node;
  h.incarnation = context_.incarnation;
  h.sent = static_cast<std::uint64_t>(context_.now);
  h.version = shown;
  h.oldest_open = open;
  h.durable_wanted = wanted;
  h.restored = workers_.restored();
  h.awaited = peer_watch_.silent_peers(context_.now < serve_until_);
  for (const WorkerProxy& w : workers_) {
    for (const auto& [node, incarnation] : w.status.awaited) {
      const meta::Node* n = context_.catalog->node(node);
      const bool told = std::find(h.awaited.begin(), h.awaited.end(), node) != h.awaited.end();
      if (n != nullptr && n->incarnation == incarnation && n->state == NodeState::joining && !told)
        h.awaited.push_back(node);
    }
    h.memory_total += w.details.memory_total;
    h.rows += w.details.rows;
  }
  h.memory_used = std::min(told_used_, h.memory_total);
  h.clients = reports_.api_nodes();
  h.backup = workers_.backup_progress();
  if (!in_sync()) h.reach = workers_.reach();
  const bool tells_of_feed = handover_of(workers_).feed_position != UINT64_MAX;
  if (has_leaving_member(*context_.catalog) || h.reach || tells_of_feed) h.handover = handover_of(workers_);
  if (!context_.catalog->disk.spaces().empty()) h.disk = disk_report_of(workers_);
  tell_of_step(longest_step_of(workers_, context_.out->longest_step), &h);
  h.phase = start_wanted_ ? 1 : 0;
  if (start_ == StartStage::joined) h.phase = workers_.recovered() || damaged_ ? 5 : 4;
  if (in_sync()) h.phase = 101;
  progress_.describe(start_wanted_, damaged_, &h);
  if (in_sync()) h.doing = trouble();
  if (in_sync() && h.doing.empty() && peer_watch_.missed() != 0)
    h.doing = fmt::format("it does not hear node {}; check the network between them", peer_watch_.missed());
  if (const char* reason = reason_to_leave()) h.doing = reason;
  if (in_sync() && stop_ == Stop::no && is_given_up_for_room(h, *context_.catalog, serve_until_ - context_.now))
    begin_stop(kExitRestart, false);
  if (member_.leading()) {
    progress_.cluster_waits(leader_.waiting().text, leader_.waiting().left_s(context_.now));
    cluster_in_vain_ = leader_.waiting().in_vain;
    if (const auto& target = leader_.restart_target()) on_restart_target(*target);
    const std::uint64_t lease = leader_.heard(context_.now, h, member_);
    if (lease != 0) extend_lease(member_.catalog()->leader_number, context_.now, static_cast<Time>(lease));
  }
  read_lease_.ask_peers(serve_until_);
  if (in_sync() && h.doing.empty()) h.doing = memory_budget_.warning();
  Writer body;
  encode(body, h);
  plane_.tell_servers(wire::Type::heartbeat, body.view());
}

}  // namespace ndb::node
