#include "sim/cluster.h"

#include <algorithm>
#include <iterator>

#include "base/text.h"
#include "meta/members.h"
#include "sim/index_checks.h"
#include "wire/read_lease.h"

namespace ndb::sim {
namespace {
constexpr std::uint16_t kManagementPort = 1186;
constexpr std::uint16_t kDataPort = 2202;
constexpr NodeId kFirstManagement = 145;
constexpr std::uint32_t kDurableRounds = 3;  // a node in sync has its vote back after so many durable epochs
constexpr Time kAngel = 100 * kMillisecond;  // until a process that wants to be restarted is
std::string host(const char* kind, std::size_t i) { return fmt::format("{}{}", kind, i); }
}  // namespace

Cluster::Cluster(World& world, std::uint64_t seed, ClusterSettings settings)
    : world_(world), prng_(seed ^ 0x636c7573746572u), settings_(settings), checks_(world) {
  for (std::uint32_t i = 0; i < settings_.management; i++) add_management(i);
  for (std::uint32_t i = 0; i < data_nodes(); i++) add_data(static_cast<NodeId>(i + 1));
  std::vector<std::string> hosts;
  for (std::uint32_t i = 0; i < settings_.management; i++) hosts.push_back(host("m", i + 1));
  ProcessSpec s = spec_for("operator", "op", 0, false);
  s.make = [this, hosts](const StartInfo& info) {
    auto o = std::make_unique<Operator>(info.seed, hosts, kManagementPort);
    operator_ = o.get();
    return o;
  };
  operator_process_ = world_.add(std::move(s));
  processes_.emplace_back();
  // Nodes recover from this with a new link, so no workload would notice it.
  world_.on_log = [this](ProcessId, env::Severity, const std::string& text) {
    if (text.find("are out of sequence") != std::string::npos) world_.fail(text);
  };
}

std::string Cluster::config_text() const {
  std::string s = fmt::format(
      "[ndbd default]\nNoOfReplicas={}\nDataMemory={}M\nTransactionDeadlockDetectionTimeout={}\n"
      "Diskless={:d}\nTimeBetweenGlobalCheckpoints={}\nFeedBeforeImages={:d}\n",
      settings_.replicas, settings_.data_memory_mib, settings_.lock_wait_ms, settings_.diskless, settings_.epoch_ms,
      settings_.before_images);
  if (settings_.disk_timeout_ms != 0)
    s += fmt::format("TimeBetweenGlobalCheckpointsTimeout={}\n", settings_.disk_timeout_ms);
  if (settings_.client_interval_ms != 0) s += fmt::format("HeartbeatIntervalDbApi={}\n", settings_.client_interval_ms);
  if (!settings_.default_leases && !std::string_view(settings_.parameters).contains("HeartbeatIntervalDbDb"))
    s += fmt::format("HeartbeatIntervalDbDb={}\n", limits::kLease / 4 / kMillisecond);  // faults soon have effects
  s += settings_.parameters;
  const auto zone_of = [&](ProcessId p) {
    return settings_.zones.empty() ? ""
                                   : fmt::format("LocationDomainId={}\n", settings_.zones[p % settings_.zones.size()]);
  };
  for (std::uint32_t i = 0; i < settings_.management; i++) {
    s += fmt::format("[ndb_mgmd]\nNodeId={}\nHostName={}\n", kFirstManagement + i, host("m", i + 1));
    s += zone_of(i);
  }
  for (std::uint32_t i = 0; i < data_nodes(); i++) {
    s += fmt::format("[ndbd]\nNodeId={}\nHostName={}\nServerPort={}\n", i + 1, host("n", i + 1), kDataPort);
    s += zone_of(settings_.management + i);
    if (i >= settings_.groups * settings_.replicas) s += "NodeGroup=65536\n";
  }
  return s + "[mysqld]\n[mysqld]\n";
}

ProcessSpec Cluster::spec_for(std::string name, std::string where, std::uint16_t port, bool text) {
  ProcessSpec s;
  s.name = std::move(name);
  s.host = std::move(where);
  if (port != 0) s.ports = {{port, text}};
  s.clock_offset = static_cast<Time>(prng_.below(100000)) * kMillisecond;
  s.clock_drift_ppm = static_cast<std::int64_t>(prng_.below(401)) - 200;
  return s;
}

std::uint64_t Cluster::raft_id(ProcessId p) {
  std::uint64_t stored = processes_[p].disk->store().durable().raft_id;
  return stored != 0 ? stored : processes_[p].raft_id = (prng_.next() >> 1) | 1;
}

void Cluster::add_management(std::uint32_t i) {
  auto p = static_cast<ProcessId>(world_.processes());
  ProcessSpec s = spec_for(fmt::format("mgmd {}", kFirstManagement + i), host("m", i + 1), kManagementPort, true);
  s.make = [this, p, i](const StartInfo& info) {
    mgmt::ServerOptions o;
    o.node = static_cast<NodeId>(kFirstManagement + i);
    o.raft_id = raft_id(p);
    o.seed = info.seed;
    o.port = kManagementPort;
    o.config_text = config_text();
    o.config_source = "config.ini";
    o.who = "sim@sim";
    o.first_level = settings_.first_level;
    o.snapshot_entries = settings_.snapshot_entries;
    o.gives_way = processes_[p].forgotten != 0;
    o.initial = o.gives_way;
    if (processes_[p].set_aside) o.cluster_set_aside = processes_[p].forgotten;
    o.rejoining = processes_[p].rejoining.get();
    if (*o.rejoining) o.follow(**o.rejoining);
    return std::make_unique<mgmt::Server>(processes_[p].disk->store(), files_, std::move(o));
  };
  s.lost = [this, p](bool) { processes_[p].disk->crashed(); };
  s.exited = [this, p](int status) { exited(p, status); };
  s.stepped = [this, p] { stepped(p); };
  management_.push_back(world_.add(std::move(s)));
  processes_.emplace_back();
  processes_[p].disk = std::make_unique<LogDisk>(world_, prng_.next());
  processes_[p].disk->attach(p);
}

void Cluster::add_data(NodeId id) {
  auto p = static_cast<ProcessId>(world_.processes());
  ProcessSpec s = spec_for(fmt::format("node {}", id), host("n", id), kDataPort, false);
  s.make = [this, p, id](const StartInfo& info) {
    node::NodeOptions o;
    o.node = id;
    o.raft_id = raft_id(p);
    o.seed = info.seed;
    for (std::uint32_t i = 0; i < settings_.management; i++)
      o.servers.push_back({0, host("m", i + 1), kManagementPort});
    o.address = host("n", id);
    o.port = kDataPort;
    o.workers = workers_of(id);
    o.worker_links = settings_.worker_links_of(id);
    o.generation = newest()->generation;  // which its program would have read
    o.tables_at_once = settings_.tables_at_once;
    o.slice_rows = settings_.slice_rows;
    o.snapshot_entries = settings_.snapshot_entries;
    if (processes_[p].rows) {
      o.has_rows = processes_[p].rows->hold_rows();
      o.disks = processes_[p].rows->disks();
      o.data_files = processes_[p].rows->data_files();
      o.value_log = settings_.value_log;
      o.disk_cluster = 1;
    }
    for (WorkerId w = 0; w < o.workers; w++) o.backup_files.push_back(processes_[p].backups[w].get());
    return std::make_unique<node::Node>(processes_[p].disk->store(), std::move(o));
  };
  s.lost = [this, p](bool power) { lost(p, power); };
  s.exited = [this, p](int status) { exited(p, status); };
  s.stepped = [this, p] { stepped(p); };
  data_.push_back(world_.add(std::move(s)));
  processes_.emplace_back();
  processes_[p].disk = std::make_unique<LogDisk>(world_, prng_.next());
  processes_[p].disk->attach(p);
  set_workers(id, settings_.workers_of(id));
  if (settings_.diskless) return;
  const store::RedoLayout layout{store::RedoLayout::kHeaderBytes + (std::uint64_t{settings_.redo_file_kib} << 10),
                                 settings_.redo_files};
  processes_[p].rows = std::make_unique<RowDisks>(world_, prng_.next(), settings_.workers_of(id), layout);
  if (settings_.full_disks) processes_[p].rows->may_fill_up();
  for (WorkerId w = 0; w < settings_.workers_of(id); w++) data_files(id, w).set_read_faults(settings_.read_faults);
  processes_[p].rows->attach(p);
}

void Cluster::set_workers(NodeId id, std::uint8_t workers) {
  Process& process = processes_[data_[id - 1u]];
  process.workers = workers;
  for (auto w = static_cast<WorkerId>(process.backups.size()); w < workers; w++) {
    process.backups.push_back(std::make_unique<MemoryBackups>(world_, backup_parts_, id, w));
    process.backups.back()->attach(data_[id - 1u]);
  }
  if (process.rows) process.rows->set_workers(workers);
}

bool Cluster::change_workers(NodeId id, std::uint8_t workers) {
  if (!lose_files(id)) return false;
  world_.remark(fmt::format("node {} gets {} workers", id, workers));
  set_workers(id, workers);
  return true;
}

ProcessId Cluster::add_client(Actor& actor, Time deadline, bool outlives_nodes) {
  std::size_t n = clients_.size() + 1;
  ProcessSpec s = spec_for(fmt::format("client {}", n), host("c", n), 0, false);
  s.make = [this, &actor, deadline, outlives_nodes](const StartInfo& info) {
    client::ClientOptions o;
    o.session = info.seed | 1;
    o.seed = info.seed;
    o.slots = 64;
    o.deadline = deadline;
    o.outlives_nodes = outlives_nodes;
    if (info.seed % 3 == 0) o.is_local = [](const std::string& address) { return address.ends_with('1'); };
    if (settings_.slice_rows < limits::kSliceRowsMin && info.seed % 4 != 0) o.portion_bytes = 64u << info.seed % 4;
    for (std::uint32_t i = 0; i < settings_.management; i++)
      o.management.push_back({host("m", i + 1), kManagementPort});
    return std::make_unique<ClientProcess>(std::move(o), actor);
  };
  s.lost = [&actor](bool) { actor.lost(); };
  clients_.push_back(world_.add(std::move(s)));
  processes_.emplace_back();
  return clients_.back();
}

// --- looking at it

const control::Member* Cluster::member_of(ProcessId p) const {
  env::Machine* m = world_.machine(p);
  if (!m) return nullptr;
  if (p < management_.size()) return &static_cast<mgmt::Server*>(m)->member();
  return &static_cast<node::Node*>(m)->member();
}

node::Node* Cluster::data_node(NodeId id) const { return static_cast<node::Node*>(world_.machine(data_[id - 1u])); }
mgmt::Server* Cluster::server(std::uint32_t i) const {
  return static_cast<mgmt::Server*>(world_.machine(management_[i]));
}

std::shared_ptr<const meta::Catalog> Cluster::newest() const {
  std::shared_ptr<const meta::Catalog> best;
  for (ProcessId p = 0; p < management_.size() + data_.size(); p++) {
    const control::Member* m = member_of(p);
    if (m && (!best || m->catalog()->version > best->version)) best = m->catalog();
  }
  return best ? best : std::make_shared<const meta::Catalog>();
}

bool Cluster::serves(NodeId id, const meta::Catalog& newest) const {
  const node::Node* n = data_node(id);
  if (!n || !n->in_sync() || n->stopping()) return false;
  const meta::Node* now = newest.node(id);
  const meta::Node* own = n->member().catalog()->node(id);
  return now && own && now->state == meta::NodeState::in_sync && now->incarnation == own->incarnation;
}

bool Cluster::healthy() const {
  auto c = newest();
  if (!c->started) return false;
  for (ProcessId p = 0; p < management_.size() + data_.size(); p++) {
    const control::Member* own = member_of(p);
    if (!own || own->catalog()->version != c->version) return false;
  }
  for (NodeId id = 1; id <= data_nodes(); id++) {
    if (!serves(id, *c) || is_leaving(*c, *c->node(id))) return false;
  }
  return true;
}

bool Cluster::all_applied() const {
  for (ProcessId p = 0; p < management_.size() + data_.size(); p++) {
    const control::Member* m = member_of(p);
    if (m != nullptr && m->log().last_applied() != m->log().last_index()) return false;
  }
  return true;
}

// "101 term 3 leader 100 of 100v 101v 102": raft ids by their last digits; v = voter, s = spare.
std::string Cluster::members_of(const log::Log& log) {
  std::string s = fmt::format("{} term {} leader {} of", log.raft_id() % 1000, log.term(), log.leader_raft_id() % 1000);
  for (const auto& i : log.members()) {
    s += fmt::format(" {}{}", i.raft_id % 1000,
                     i.role == log::Role::voter   ? "v"
                     : i.role == log::Role::spare ? "s"
                                                  : "");
  }
  return s;
}

std::string Cluster::describe() const {
  auto c = newest();
  std::string s = fmt::format("version {}", c->version);
  for (ProcessId p = 0; p < management_.size() + data_.size(); p++) {
    const control::Member* own = member_of(p);
    s += "; " + world_.name(p) + (own ? fmt::format(" at {}", own->catalog()->version) : std::string(" dead"));
    if (p < management_.size()) {
      if (own && static_cast<mgmt::Server*>(world_.machine(p))->leading()) s += " leading";
      const auto& d = processes_[p].disk->store().durable();
      s += fmt::format(" ({} term {}, stored from {} {} entries)", d.raft_id % 1000, d.term, d.snapshot.index,
                       d.entries.size());
    }
    if (own) s += " (" + members_of(own->log()) + ")";
    if (p >= management_.size()) {
      const meta::Node* n = c->node(static_cast<NodeId>(p - management_.size() + 1));
      if (n) s += std::string(" ") + meta::name_of(n->state);
    }
  }
  return s;
}

void Cluster::stepped(ProcessId p) {
  processes_[p].disk->stepped();
  if (processes_[p].rows) processes_[p].rows->stepped();
  auto c = member_of(p)->catalog();
  if (processes_[p].forgotten != 0 && c->cluster_id != processes_[p].forgotten) return;  // another log, of no rows
  if (c.get() == processes_[p].seen) return;
  if (c->version != 0) checks_.replaced(p, *c);
  look_for_restarts(*c);
  processes_[p].seen = c.get();
  processes_[p].keep = std::move(c);
}

void Cluster::look_for_restarts(const meta::Catalog& c) {
  if (c.durable_epoch > durable_seen_) {
    durable_seen_ = c.durable_epoch;
    for (NodeId id = 1; id <= data_nodes(); id++) {
      Process& p = processes_[data_[id - 1u]];
      if (!serves(id)) continue;
      if (p.incomplete != 0) p.incomplete--;
    }
  }
  for (const auto& [id, g] : c.groups) {
    if (g.restarted <= restart_seen_) continue;
    restart_seen_ = g.restarted;
    restored_epoch_ = c.durable_epoch;
    restarts_++;
    world_.remark(fmt::format("the cluster came back at epoch {}", c.durable_epoch));
  }
}

void Cluster::lost(ProcessId p, bool power) {
  processes_[p].disk->crashed();
  if (processes_[p].rows) processes_[p].rows->crashed(power);
  for (const auto& b : processes_[p].backups) b->drop();
}

void Cluster::exited(ProcessId p, int status) {
  lost(p, false);
  if (p < management_.size() && status == mgmt::kExitJoin) {
    processes_[p].rejoining->value().with_set_aside ? processes_[p].disk->put_back() : processes_[p].disk->wipe();
    processes_[p].set_aside = false;
    world_.after(kMillisecond, [this, p] { world_.start(p); });
  } else if (status == node::kExitRestart || status == node::kExitRestartInitial) {
    if (status == node::kExitRestartInitial) {
      processes_[p].disk->wipe();
      if (processes_[p].rows) processes_[p].rows->wipe();
    }
    world_.after(kAngel, [this, p] { world_.start(p); });
  } else if (status != 0 && processes_[p].incomplete != 0) {
    // Without its files it is not admitted while no other node has its rows in memory: it is started again.
    world_.after(kSecond, [this, p] { world_.start(p); });
  } else if (status != 0) {
    world_.fail(fmt::format("{} ended with status {}", world_.name(p), status));
  }
}

bool Cluster::start(Time limit) {
  for (ProcessId p = 0; p < management_.size() + data_.size(); p++) {
    world_.after(static_cast<Time>(prng_.below(300)) * kMillisecond, [this, p] { world_.start(p); });
  }
  world_.start(operator_process_);
  if (world_.run_until([this] { return world_.now() > kSecond / 3 && healthy(); }, limit)) return true;
  world_.fail("the cluster does not start: " + describe());
  return false;
}

// --- faults

std::vector<ProcessId> Cluster::successors(ProcessId p, bool* lonely) const {
  *lonely = false;
  std::vector<ProcessId> found;
  if (p < management_.size() || p >= management_.size() + data_.size()) return found;
  auto id = static_cast<NodeId>(p - management_.size() + 1);
  auto c = newest();
  const meta::Node* n = c->node(id);
  const meta::Group* g = n ? c->group(n->group) : nullptr;
  if (!g) {
    *lonely = !c->started || (settings_.diskless && settings_.replicas == 1);  // it may become a group while it dies
    return found;
  }
  for (NodeId other : staying_members(*c, *g, id)) {
    if (serves(other) && !world_.paused(data_[other - 1u])) found.push_back(data_[other - 1u]);
  }
  *lonely = found.empty() && n->state == meta::NodeState::in_sync;
  return found;
}

bool Cluster::may(Fault f, ProcessId p) const {
  bool lonely = false;
  if (f == Fault::kill || f == Fault::power) successors(p, &lonely);
  return !lonely;
}

void Cluster::hang_disks(ProcessId p, std::uint32_t disks) {
  world_.remark(fmt::format("{}: the disks {:#x} hang", world_.name(p), disks));
  for (WorkerId w = 0; processes_[p].rows && w < processes_[p].workers; w++)
    processes_[p].rows->set_hung(w, (disks >> w & 1u) != 0);
  processes_[p].disk->set_hung((disks & kLogDisk) != 0);
}

void Cluster::slow_disks(ProcessId p, std::uint32_t disks, Time more) {
  for (WorkerId w = 0; processes_[p].rows && w < processes_[p].workers; w++)
    processes_[p].rows->set_slowness(w, (disks >> w & 1u) != 0 ? more : 0);
  processes_[p].disk->set_slowness((disks & kLogDisk) != 0 ? more : 0);
}

// All other servers, or only the management servers. A leader behind a firewall would declare all others dead.
std::vector<ProcessId> Cluster::beyond_firewall(ProcessId p, Prng& prng) const {
  bool lonely = false;
  if (successors(p, &lonely).empty() || newest()->feature_level < wire::kLevelWithReadLeases) return {};
  const control::Member* member = member_of(p);
  if (member == nullptr || member->log().leader()) return {};
  std::vector<ProcessId> others = management_;
  if (prng.chance(0.5)) std::ranges::remove_copy(data_, std::back_inserter(others), p);
  return others;
}

NemesisOptions Cluster::nemesis_options() {
  NemesisOptions o;
  o.worker_links = settings_.worker_links && settings_.workers > 1;
  o.victims = management_;
  o.victims.insert(o.victims.end(), data_.begin(), data_.end());
  o.bystanders = clients_;
  o.firewall = [this](ProcessId p, Prng& prng) { return beyond_firewall(p, prng); };
  o.may = [this](Fault f, ProcessId p) { return may(f, p); };
  o.successors = [this](ProcessId p) {
    bool lonely = false;
    return successors(p, &lonely);
  };
  if (settings_.disk_timeout_ms != 0) o.hang_disks = [this](ProcessId p, std::uint32_t disks) { hang_disks(p, disks); };
  return o;
}

NemesisOptions Cluster::ruthless_options() {
  NemesisOptions o = nemesis_options();
  if (settings_.diskless) return o;
  o.may = nullptr;
  o.successors = nullptr;
  o.lose_files = [this](ProcessId p) {
    return p >= management_.size() && p < management_.size() + data_.size() &&
           lose_files(static_cast<NodeId>(p - management_.size() + 1));
  };
  o.crowd = [this](Prng& prng) {
    std::vector<ProcessId> all;
    if (prng.chance(0.5)) {  // one group
      const auto c = newest();
      if (c->groups.empty()) return all;
      auto g = c->groups.begin();
      std::advance(g, prng.below(c->groups.size()));
      for (NodeId id : g->second.members) all.push_back(data_[id - 1u]);
      return all;
    }
    all = data_;
    if (prng.chance(0.3)) all.insert(all.end(), management_.begin(), management_.end());
    return all;
  };
  return o;
}

// Without its files a node is no longer a voter. Of two voters the remaining one could decide nothing, not even that.
bool Cluster::log_survives_loss(NodeId id) {
  const control::Member* newest = nullptr;
  for (ProcessId p : data_) {
    const control::Member* m = member_of(p);
    if (m && (!newest || m->catalog()->version >= newest->catalog()->version)) newest = m;
  }
  if (!newest) return false;
  const std::uint64_t raft_id = processes_[data_[id - 1u]].disk->store().durable().raft_id;
  std::size_t voters = 0;
  bool votes = false;
  for (const log::MemberInfo& m : newest->log().members()) {
    if (m.role != log::Role::voter) continue;
    voters++;
    votes |= m.raft_id == raft_id;
  }
  return !votes || voters >= 3;
}

bool Cluster::lose_files(NodeId id) {
  const auto c = newest();
  const meta::Node* n = c->node(id);
  const meta::Group* g = n ? c->group(n->group) : nullptr;
  if (!g || settings_.diskless) return false;
  // The files include a voter of the metadata log: one node at a time.
  for (NodeId other = 1; other <= data_nodes(); other++) {
    if (other != id && processes_[data_[other - 1u]].incomplete != 0) return false;
  }
  bool safe = false;
  for (NodeId other : staying_members(*c, *g, id)) safe = safe || serves(other);
  const ProcessId p = data_[id - 1u];
  safe = safe && c->version >= checks_.newest();  // else the other member may not know that it was declared dead
  if (!safe || !log_survives_loss(id)) return false;
  world_.kill(p, true);
  world_.remark(world_.name(p) + " has lost its files; " + describe());
  processes_[p].disk->wipe();
  processes_[p].rows->wipe();
  lost_files_ = true;
  processes_[p].incomplete = kDurableRounds;
  return true;
}

void Cluster::make_server_forget(std::uint32_t i, Forgets how, const char* parameters) {
  const ProcessId p = management_[i];
  processes_[p].forgotten = log::look_at(processes_[p].disk->store().durable()).cluster;
  world_.kill(p, false);
  settings_.parameters = parameters;
  processes_[p].rejoining->reset();
  processes_[p].set_aside = how == Forgets::by_initial;
  processes_[p].set_aside ? processes_[p].disk->set_aside() : processes_[p].disk->wipe();
}

bool Cluster::await_health(Time limit) {
  if (world_.run_until([this] { return healthy() && all_applied(); }, limit)) return true;
  world_.fail("the cluster is not whole again within " + time_text(limit) + " s of calm: " + describe());
  return false;
}

bool Cluster::give_old_indexes(const std::string& table, Time limit) {
  NDB_CHECK(!settings_.diskless);
  std::vector<ProcessId> servers = management_;
  servers.insert(servers.end(), data_.begin(), data_.end());
  const auto has_stored_all = [this](ProcessId p) { return processes_[p].disk->store().pending() == 0; };
  if (!world_.run_until([&] { return healthy() && all_applied() && std::ranges::all_of(servers, has_stored_all); },
                        limit))
    world_.fail("the metadata log does not come to rest: " + describe());
  if (world_.failed()) return false;
  meta::Catalog catalog = *newest();
  meta::Table old = *catalog.table(table);
  old.ties = meta::Ties::by_hash;
  catalog.tables.put(std::move(old));
  Writer encoded;
  encode(encoded, catalog);
  for (const ProcessId p : servers) world_.kill(p, false);
  for (const ProcessId p : servers) processes_[p].disk->store().rewrite(std::string(encoded.view()));
  checks_.rewritten(catalog.version);
  const std::uint64_t restarts = restarts_;
  for (const ProcessId p : servers) world_.start(p);
  if (!world_.run_until([&] { return restarts_ > restarts; }, limit))
    world_.fail("the cluster does not come back with old indexes: " + describe());
  return !world_.failed() && await_health(limit);
}

// --- the rows

bool Cluster::check_fragment(const meta::Catalog& c, const meta::Table& t, FragmentId f, std::uint64_t* rows) {
  const FragmentRef ref{t.id, f};
  const std::string where = fmt::format("table {} fragment {}", t.name, f);
  const meta::Group* g = t.distribution.groups[f] == kNoGroup ? nullptr : c.group(t.distribution.groups[f]);
  std::uint64_t checksum = 0, count = 0;
  bool first = true;
  for (NodeId id = 1; id <= data_nodes(); id++) {
    bool member = g && std::find(g->members.begin(), g->members.end(), id) != g->members.end();
    node::Node* n = data_node(id);
    for (std::size_t w = 0; n && w < n->workers(); w++) {
      txn::Replica* r = n->worker(w).replica(ref);
      if (!r) continue;
      const std::string at = fmt::format("{} at node {}", where, id);
      if (!member) {
        if (r->rows.rows() != 0) world_.fail(at + ": rows where none should be");
        continue;
      }
      if (r->rows.rows_uncommitted() != 0) world_.fail(at + ": uncommitted rows in the quiet");
      std::vector<store::RowRef> found;
      for (std::uint64_t cursor = 0; cursor != store::kScanEnd;) cursor = r->rows.scan(cursor, found);
      for (store::RowRef row : found) {
        std::uint64_t hash = r->rows.hash_of(row);
        if (t.distribution.map[meta::bucket_of(hash)] != f) world_.fail(at + ": a row that lives elsewhere");
      }
      if (found.size() != r->rows.rows()) world_.fail(at + ": a scan finds another number of rows");
      if (const std::string wrong = broken_index(r->rows); !wrong.empty()) world_.fail(at + ": " + wrong);
      world_.remark(fmt::format("{}: {}, appended {}, committed {}, prepared {}, rows {}, checksum {}", at,
                                r->is_primary() ? "primary" : "backup", r->appended, r->committed, r->prepared.size(),
                                r->rows.rows(), r->rows.checksum()));
      if (!first && (checksum != r->rows.checksum() || count != r->rows.rows())) {
        world_.fail(fmt::format("{}: differs from the other replica: {} rows, not {}", at, r->rows.rows(), count));
      }
      first = false;
      checksum = r->rows.checksum();
      count = r->rows.rows();
    }
  }
  *rows += count;
  return !world_.failed();
}

std::string Cluster::whereabouts(TableId table, Bytes key, std::uint64_t hash) const {
  const char* const roles[] = {"joining", "backup", "takeover", "primary"};
  const auto c = newest();
  const meta::Table* t = c->table(table);
  if (t == nullptr) return "the table is gone";
  const meta::Distribution& d = t->distribution;
  const std::uint16_t b = meta::bucket_of(hash);
  std::string s = fmt::format("bucket {} of fragment {}", b, d.map[b]);
  if (d.moves(b)) s += fmt::format(" -> {}", d.next[b]);
  s += std::string(", phase ") + meta::name_of(d.phase);
  for (NodeId id = 1; id <= data_nodes(); id++) {
    node::Node* n = data_node(id);
    for (std::size_t w = 0; n && w < n->workers(); w++) {
      for (FragmentId f = 0; f < d.groups.size(); f++) {
        txn::Replica* r = n->worker(w).replica({table, f});
        const store::RowRef ref = r == nullptr ? 0 : r->rows.find(key, hash);
        if (ref == 0) continue;
        const store::Row* row = r->rows.row(ref);
        s += fmt::format("; node {} fragment {} ({}, committed {} of {}): sequence {}{}", id, f,
                         roles[static_cast<std::size_t>(r->role)], r->committed, r->appended, row->sequence,
                         row->committed() ? "" : ", uncommitted");
      }
    }
  }
  return s;
}

std::uint64_t Cluster::check_rows(const std::string& table) {
  auto c = newest();
  const meta::Table* t = c->table(table);
  if (!t) return world_.fail("table " + table + " is gone"), 0;
  std::uint64_t rows = 0;
  for (std::size_t f = 0; f < t->distribution.groups.size(); f++) {
    if (!check_fragment(*c, *t, static_cast<FragmentId>(f), &rows)) return 0;
  }
  return rows;
}

}  // namespace ndb::sim
