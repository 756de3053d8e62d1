#include "mgmt/report.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "base/text.h"
#include "meta/apply/apply_rules.h"
#include "meta/declared.h"
#include "meta/layout.h"
#include "meta/members.h"
#include "meta/spares.h"
#include "mgmt/room.h"
#include "mgmt/disk_plans.h"
#include "text/json.h"
#include "text/table.h"
#include "view/figures.h"
#include "view/json_records.h"
#include "meta/ties.h"

namespace ndb::mgmt {

using text::Json;

namespace {

const char* state_word(meta::NodeState s) {
  switch (s) {
    case meta::NodeState::down:
      return "down";
    case meta::NodeState::joining:
      return "joining";
    case meta::NodeState::in_sync:
      return "in_sync";
  }
  return "";
}
const char* type_word(meta::NodeType t) {
  switch (t) {
    case meta::NodeType::data:
      return "data";
    case meta::NodeType::api:
      return "api";
    case meta::NodeType::mgm:
      return "mgm";
  }
  return "";
}
const char* job_state_word(const meta::Job& j) {
  if (j.undoing) return "rolling_back";
  switch (j.state) {
    case meta::JobState::running:
      return "running";
    case meta::JobState::done:
      return "done";
    case meta::JobState::rolled_back:
      return "rolled_back";
    case meta::JobState::waiting:
      return "waiting";
  }
  return "";
}

Json& group_member(Json& j, GroupId g) {
  j.name("group");
  return g == kNoGroup ? j.null() : j.value(g);
}

void write_heartbeat(Json& j, const wire::Heartbeat* h, bool waiting) {
  if (h == nullptr) {
    for (const char* n :
         {"version", "memory_used", "memory_total", "rows", "phase", "percent", "seconds_left", "doing"})
      j.name(n).null();
    return;
  }
  j.member("version", h->version).member("memory_used", h->memory_used).member("memory_total", h->memory_total);
  j.member("rows", h->rows).member("phase", h->phase != 0 || waiting ? int{h->phase} : 1).member("percent", h->percent);
  j.name("seconds_left");
  if (h->left_s != 0)
    j.value(h->left_s);
  else
    j.null();
  j.member("doing", h->phase != 0 || waiting ? h->doing : "told to start");
}

template <class T>
void write_list(Json& j, const char* name, const std::vector<T>& values) {
  j.name(name).array();
  for (const T& v : values) j.value(v);
  j.end_array();
}

// In place of the heartbeat's older numbers.
wire::Heartbeat renewed(wire::Heartbeat h, const Fresh::Node& now) {
  h.rows = now.rows;
  h.memory_used = now.memory_used;
  h.memory_total = now.memory_total;
  return h;
}

void write_clients(Json& j, const Fresh& fresh) {
  j.name("clients").array();
  for (const auto& [session, c] : fresh.clients) {
    j.object().member("node", c.node).member("address", c.address);
    write_list(j, "data_nodes", c.data_nodes);
    j.end_object();
  }
  std::uint64_t all = fresh.clients.size();
  for (const auto& [id, n] : fresh.nodes) all = std::max(all, n.clients);
  j.end_array().member("clients_left_out", all - fresh.clients.size());
}

// What an operator must know before a node goes.
void write_departure(Json& j, const meta::Catalog& c, const meta::Node& n, const view::Recovery& recovery) {
  if (const meta::Group* g = reserved_in(c, n.id)) j.member("reserved_in", g->id);
  if (n.removed) j.member("removed", true);
  if (!n.removed && !is_leaving(c, n)) return;
  std::vector<std::uint64_t> backups;
  for (const auto& [id, b] : c.backup_jobs) {
    if (id == recovery.backup && std::ranges::contains(recovery.copied_parts, n.id)) continue;
    if (b.state == meta::BackupState::done && b.options.directory.empty() && b.writers.contains(n.id))
      backups.push_back(id);
  }
  write_list(j, "backups", backups);
}

void write_passages(Json& j, const meta::Group& g) {
  for (const auto& [name, passage] :
       {std::pair{"entering", meta::Passage::entering}, std::pair{"leaving", meta::Passage::leaving}}) {
    std::vector<NodeId> nodes;
    for (const auto& [id, has] : g.passages) {
      if (has == passage) nodes.push_back(id);
    }
    if (!nodes.empty()) write_list(j, name, nodes);
  }
}

// What only the node's link, or its attempts to make one, can tell.
void write_link(Json& j, NodeId id, const Seen& seen) {
  if (const auto silent = seen.silent.find(id); silent != seen.silent.end())
    j.member("silent_s", static_cast<std::uint64_t>(silent->second / kSecond));
  if (const auto raft = seen.raft_ids.find(id); raft != seen.raft_ids.end()) j.member("member_id", hex(raft->second));
  if (const auto free = seen.disk_free.find(id); free != seen.disk_free.end()) j.member("disk_free", free->second);
  if (seen.too_old.contains(id)) j.member("too_old", true);
}

// DROP DATABASE seals all its tables at once, so only the first one is named.
void write_seals(Json& j, const meta::Catalog& c) {
  if (c.seals.empty()) return;
  const auto& [table, seal] = *c.seals.begin();
  j.name("sealed").object().member("tables", c.seals.size()).member("table", c.table(table)->name);
  j.member("truncates", seal.truncates).end_object();
}

void write_node(Json& j, const meta::Catalog& c, const meta::Node& n, const Seen& seen, bool is_spare) {
  const bool data = n.type == meta::NodeType::data;
  auto connected = seen.connected.find(n.id);
  auto address = seen.addresses.find(n.id);
  auto report = seen.reports.find(n.id);
  j.object().member("id", n.id).member("type", type_word(n.type)).member("host", n.host);
  if (const std::uint32_t zone = location_domain(c, n.id)) j.member("zone", zone);
  j.member("state", data ? state_word(n.state) : "");
  j.member("connected", connected != seen.connected.end() && connected->second);
  j.member("stopping", seen.stopping.count(n.id) != 0).member("restarting", seen.restarting.count(n.id) != 0);
  j.member("vote", seen.voters.count(n.id) != 0);
  write_link(j, n.id, seen);
  group_member(j, n.group);
  j.member("disabled", n.disabled).member("no_group_wish", n.no_group_wish);
  if (data) write_departure(j, c, n, seen.recovery);
  if (is_spare) j.member("spare", true);
  if (n.replaces != 0) j.member(n.group == kNoGroup ? "replaced_by" : "replaces", n.replaces);
  if (seen.failed_for_s.contains(n.id)) j.member("failed_for_s", seen.failed_for_s.at(n.id));
  if (seen.health.contains(n.id)) view::write_json(j.name("health"), seen.health.at(n.id));
  j.member("address", address != seen.addresses.end() ? address->second : n.address).member("port", n.port);
  j.member("incarnation", n.incarnation).member("generation", n.generation).member("workers", n.workers);
  const bool waiting = seen.waiting.count(n.id) != 0;
  const bool reported = data && report != seen.reports.end();
  const Fresh::Node* now = nullptr;
  if (reported && seen.fresh != nullptr) {
    if (auto i = seen.fresh->nodes.find(n.id); i != seen.fresh->nodes.end()) now = &i->second;
  }
  const wire::Heartbeat newer = now != nullptr ? renewed(*report->second, *now) : wire::Heartbeat();
  write_heartbeat(j, now != nullptr ? &newer : reported ? report->second : nullptr, waiting);
  if (reported && report->second->handover && report->second->handover->feed_position != UINT64_MAX)
    j.member("feed_position", report->second->handover->feed_position);
  if (const std::uint64_t bytes = data ? memory_in_generation(c, c.generation, n.id) : 0)
    j.member("memory_configured", bytes);
  if (now != nullptr) write_list(j, "kept", now->kept);
  if (now != nullptr && !now->live.empty()) write_list(j, "live", now->live);
  if (const auto values = seen.started_with.find(n.id); values != seen.started_with.end())
    write_list(j, "started_with", values->second);
  const auto ended = seen.ended.find(n.id);
  j.member("ended", ended != seen.ended.end() ? ended->second : "");
  if (auto longest = seen.longest_steps.find(n.id); longest != seen.longest_steps.end())
    j.member("longest_step_us", longest->second.first).member("longest_step", longest->second.second);
  if (auto load = seen.loads.find(n.id); load != seen.loads.end()) {
    j.member("reads_per_s", load->second.reads_per_s).member("writes_per_s", load->second.writes_per_s);
    j.member("read_p99_us", load->second.read_p99_us).member("transaction_p99_us", load->second.transaction_p99_us);
  }
  j.end_object();
}

std::vector<GroupId> groups_of(const meta::Distribution& d) {
  std::set<GroupId> groups(d.groups.begin(), d.groups.end());
  groups.erase(kNoGroup);
  return {groups.begin(), groups.end()};
}

std::size_t fragments_in(const std::vector<FragmentId>& map) {
  return std::set<FragmentId>(map.begin(), map.end()).size();
}

const Replica* find_replica(const Replicas& replicas, FragmentId f, NodeId node) {
  auto i = replicas.find({f, node});
  return i == replicas.end() ? nullptr : &i->second;
}

Json& number_or_null(Json& j, const char* name, bool known, std::uint64_t v) {
  j.name(name);
  return known ? j.value(v) : j.null();
}

void write_job(Json& j, const meta::Job& job, const Progress& progress, const meta::Table* next = nullptr) {
  const auto [moved, share] = figures_of(job, progress);
  j.object()
      .member("format_version", 1)
      .member("id", job.id)
      .member("kind", job.kind == meta::JobKind::alter ? "alter" : "reorganise");
  j.member("state", job_state_word(job)).member("table", job.table_name).member("tables", job.total);
  j.member("tables_moved", job.moved).member("tables_moving", job.tables.size());
  j.member("tables_waiting", job.queue.size()).member("copies", job.copies).name("drain").array();
  for (const GroupId group : job.drain) j.value(group);
  j.end_array();
  j.member("phase", meta::name_of(job.phase)).member("percent", view::share_as_percent(share));
  j.member("resume_on_failure", job.resume_on_failure)
      .member("started_s", job.started_s)
      .member("rows_to_move", job.rows_to_move);
  j.member("rows_moved", moved).member("rows_per_s", progress.rows_per_s).name("seconds_left");
  progress.seconds_left != 0 ? j.value(progress.seconds_left) : j.null();
  j.member("rate", job.pace.rows_per_s).member("max_p99_us", job.pace.max_p99_us).member("paused", job.pace.paused);
  if (is_switching(job)) j.member("verified", true);
  if (!job.directories.empty()) j.member("directories", job.directories.size());
  if (next != nullptr) j.member("next_table", next->name);
  j.member("error", static_cast<unsigned>(job.error)).member("detail", job.detail);
  j.end_object();
}

// For each group that lacks a copy of some fully replicated table, the name of one.
std::map<GroupId, std::string> first_missing_copies(const meta::Catalog& c) {
  std::map<GroupId, std::string> names;
  if (c.groups.size() < 2 || c.current_job() != nullptr) return names;
  for (const auto& [id, outline] : c.tables.outlines()) {
    if (!outline.fully_replicated || c.table(id)->copies.size() == c.groups.size()) continue;
    std::vector<GroupId> groups = groups_for_copies(c, *c.table(id), {});
    for (const TableId copy : c.table(id)->copies) std::erase(groups, c.home({copy, 0}));
    if (!c.table(id)->copies.empty()) std::erase(groups, meta::rules::uncopied_home(c, *c.table(id)));
    for (const GroupId group : groups) names.try_emplace(group, c.table(id)->name);
  }
  return names;
}

}  // namespace

std::string status_json(const meta::Catalog& c, const Seen& seen) {
  const meta::Job* job = c.current_job();
  Json j;
  j.object().member("format_version", 1).member("version", c.version).member("view", c.view);
  j.member("changed_version", c.changed_version);
  j.member("generation", c.generation).member("cluster", c.name).member("cluster_id", hex(c.cluster_id));
  j.member("started", c.started)
      .member("replicas", wanted_replicas(c))
      .member("leader", seen.leader)
      .member("no_quorum", seen.no_quorum);
  j.member("node", seen.answering)
      .member("single_user", c.single_user)
      .member("durable_epoch", c.durable_epoch)
      .member("feature_level", c.feature_level);
  j.member("job", job != nullptr ? job->id : std::uint64_t{0});
  write_seals(j, c);
  if (seen.disk_full) j.member("full_disk", seen.answering);
  if (!seen.tls_trouble.empty()) j.member("tls_trouble", seen.tls_trouble);
  view::write_certificates(j, seen.certificates);
  if (!c.disk.unused()) write_disk_data(j.name("disk"), disk_data_of(c, seen));
  if (seen.fresh != nullptr) write_clients(j, *seen.fresh);
  view::write_json(j.name("sql_servers"), seen.sql_servers);
  if (!seen.server_notes.empty()) view::write_json(j.name("server_notes"), seen.server_notes);
  if (!seen.stranded_sql_servers.empty()) view::write_json(j.name("stranded_sql_servers"), seen.stranded_sql_servers);
  view::write_json(j.name("recovery"), seen.recovery);
  if (!seen.page.empty()) j.member("page", seen.page);
  j.name("nodes").array();
  const std::set<NodeId> spares = spares_of(c);
  for (const auto& [id, node] : c.nodes) write_node(j, c, node, seen, spares.contains(id));
  j.end_array().name("groups").array();
  const std::map<GroupId, std::string> uncopied = first_missing_copies(c);
  for (const auto& [id, group] : c.groups) {
    j.object().member("id", id);
    write_list(j, "members", group.members);
    write_passages(j, group);
    if (group.leaving) j.member("drained", true);
    if (!c.tables.empty() && !holds_rows_that_count(c, id)) j.member("spare", true);
    if (const auto table = uncopied.find(id); table != uncopied.end()) j.member("lacks_copy_of", table->second);
    j.end_object();
  }
  return j.end_array().end_object().text();
}

bool write_some_tables(Json& j, const meta::Catalog& c, TableId* next) {
  std::map<const FragmentId*, std::size_t> fragments;  // tables share their maps
  if (*next == 0) j.object().member("format_version", 1).member("version", c.version).name("tables").array();
  for (const TableId end = *next + limits::kMetaTablesAtOnce; *next < c.next_table; ++*next) {
    if (*next == end) return false;
    const meta::Table* t = c.table(*next);
    if (t == nullptr) continue;
    j.object().member("id", t->id).member("name", t->name).member("columns", declared_columns(*t).size());
    if (!t->database.empty()) j.member("database", t->database);
    if (!t->local_name.empty()) j.member("local_name", t->local_name);
    std::size_t& count = fragments[t->distribution.map.begin()];
    if (count == 0) count = fragments_in(t->distribution.map);
    j.member("fragments", count);
    write_list(j, "groups", groups_of(t->distribution));
    j.member("phase", meta::name_of(t->distribution.phase));
    if (const meta::Table* of = c.table(t->owner)) j.member("index_of", of->name);
    if (needs_conversion(*t)) j.member("unconverted", true);
    j.end_object();
  }
  j.end_array().member("feature_level", unsigned{c.feature_level}).end_object();
  return true;
}

std::string table_json(const meta::Catalog& c, const meta::Table& t, const Replicas& replicas) {
  const meta::Distribution& d = t.distribution;
  Json j;
  j.object().member("format_version", 1).member("version", c.version).member("view", c.view).member("id", t.id);
  j.member("name", t.name).member("created", t.created);
  if (const meta::Table* of = c.table(t.owner)) j.member("index_of", of->name);
  if (needs_conversion(t)) j.member("unconverted", true);
  write_definition(j, t, t.owner == 0 ? c.journal.identity_of(t) : meta::TableIdentity{});
  j.name("distribution").object().member("view", d.view).member("phase", meta::name_of(d.phase));
  j.member("buckets", d.map.size());
  write_list(j, "groups", groups_of(d));
  j.name("fragments").array();
  for (std::size_t i = 0; i < d.groups.size(); ++i) {
    const auto f = static_cast<FragmentId>(i);
    const GroupId g = d.groups[i];
    const NodeId primary = g == kNoGroup ? NodeId{0} : c.primary(g, {t.id, f});
    const meta::Node* node = c.node(primary);
    const auto& next = d.next.empty() ? d.map : d.next;
    const Replica* at_primary = find_replica(replicas, f, primary);
    j.object().member("fragment", f);
    group_member(j, g).member("primary", primary);
    write_list(j, "backups", g == kNoGroup ? std::vector<NodeId>{} : c.backups(g, {t.id, f}));
    j.member("members", c.group(g) == nullptr ? 0 : c.group(g)->members.size());
    j.member("worker", node != nullptr ? c.worker(*node, f) : WorkerId{0});
    j.member("buckets", std::count(d.map.begin(), d.map.end(), f));
    j.member("next_buckets", std::count(next.begin(), next.end(), f));
    const bool known = at_primary != nullptr;
    number_or_null(j, "rows", known, known ? at_primary->rows : 0);
    number_or_null(j, "bytes", known, known ? at_primary->bytes : 0).name("replicas").array();
    for (auto r = replicas.lower_bound({f, 0}); r != replicas.end() && r->first.first == f; ++r) {
      j.object().member("node", r->first.second).member("role", r->second.role).member("rows", r->second.rows);
      j.member("bytes", r->second.bytes).member("checksum", hex(r->second.checksum));
      if (t.disk.any()) j.member("disk_bytes", r->second.disk_bytes);
      j.end_object();
    }
    j.end_array().end_object();
  }
  return j.end_array().end_object().end_object().text();
}

std::string history_json(const meta::Catalog& c, std::size_t limit) {
  Json j;
  j.object().member("format_version", 1).member("generation", c.generation).name("generations").array();
  for (std::uint64_t n = c.generation; n > 0 && (limit == 0 || c.generation - n < limit); --n) {  // none is left out
    if (c.generation_of(n) == nullptr) break;
    const meta::Generation& g = *c.generation_of(n);
    j.object().member("generation", g.number).member("when_s", g.when_s).member("who", g.who);
    j.member("source", g.source).member("message", g.message).member("nodes", g.image ? g.image->nodes.size() : 0);
    j.end_object();
  }
  return j.end_array().end_object().text();
}

JobFigures figures_of(const meta::Job& job, const Progress& progress) {
  const std::uint64_t moved = job.rows_moved + (progress.known ? progress.rows_moved : 0);
  if (job.state != meta::JobState::running) return {moved, job.state == meta::JobState::done ? 1.0 : 0.0};
  return {moved, view::job_share(moved, job.rows_to_move, job.moved, job.total)};
}

std::string jobs_json(const meta::Catalog& c, const Progress& progress) {
  Json j;
  j.object().member("format_version", 1).name("jobs").array();
  for (auto i = c.jobs.rbegin(); i != c.jobs.rend(); ++i) {
    const meta::Job& job = i->second;
    const meta::Table* next = job.alters() && !job.queue.empty() ? c.table(job.queue[0]) : nullptr;
    write_job(j, job, &job == c.current_job() ? progress : Progress{}, next);
  }
  return j.end_array().end_object().text();
}

std::string job_json(const meta::Job& job, const Progress& progress) {
  Json j;
  write_job(j, job, progress);
  return j.text();
}

void read_fresh(std::string_view report, NodeId node, Fresh* fresh) {
  Fresh::Node& n = fresh->nodes[node];
  for (std::string_view line : split_words(report, "\n")) {
    const std::size_t equal = std::min(line.find('='), line.size() - 1);
    const std::string_view name = line.substr(0, equal), value = line.substr(equal + 1);
    for (auto [which, number] : {std::pair<std::string_view, std::uint64_t*>{"rows", &n.rows},
                                 {"clients", &n.clients},
                                 {"disk_free", &n.disk_free},
                                 {"data_disk_free", &n.data_disk_free},
                                 {"memory_used", &n.memory_used},
                                 {"memory_total", &n.memory_total}}) {
      if (name == which) std::from_chars(value.data(), value.data() + value.size(), *number);
    }
    if (name.starts_with("live.") && !value.starts_with('?')) n.live.emplace_back(line.substr(5));
    if (name.starts_with("kept.")) n.kept.emplace_back(line.substr(5));
    if (!name.starts_with("client.")) continue;
    std::uint64_t session = 0;
    std::from_chars(name.data() + 7, name.data() + name.size(), session);
    const std::size_t blank = std::min(value.find(' '), value.size());
    std::int64_t id = 0;
    if (!parse_number(value.substr(0, blank), &id) || id < 0 || id > static_cast<std::int64_t>(limits::kNodeIdMax))
      continue;
    Fresh::Client& c = fresh->clients[session];
    c.node = static_cast<NodeId>(id);
    c.address = value.substr(std::min(blank + 1, value.size()));
    if (c.data_nodes.empty() || c.data_nodes.back() != node) c.data_nodes.push_back(node);
  }
}

static void read_index_use(std::string_view word, Replica* r) {
  IndexUse use;
  const std::array figures{&use.index, &use.lookups, &use.rows, &use.changes, &use.thousandths};
  const std::vector<std::string_view> digits = split_words(word.substr(word.find('=') + 1), ":");
  if (digits.size() < figures.size() || r->index_uses.size() == 2 * limits::kOrderedIndexesMax) return;
  for (std::size_t i = 0; i < figures.size(); i++)
    std::from_chars(digits[i].data(), digits[i].data() + digits[i].size(), *figures[i]);
  r->index_uses.push_back(use);
}

void read_replicas(std::string_view text, NodeId node, std::map<TableId, Replicas>* tables) {
  for (std::string_view line : split_words(text, "\n")) {
    const std::size_t equal = line.find('=');
    const auto name = split_words(line.substr(0, equal), ".");
    std::int64_t table = 0, fragment = 0;
    if (equal == std::string_view::npos || name.size() != 3 || name[0] != "fragment") continue;
    if (!parse_number(name[1], &table) || !parse_number(name[2], &fragment)) continue;
    const auto wanted = tables->find(static_cast<TableId>(table));
    if (wanted == tables->end() || fragment < 0 || fragment > UINT16_MAX) continue;
    Replica& r = wanted->second[{static_cast<FragmentId>(fragment), node}];
    const std::vector<std::string_view> words = split_words(line.substr(equal + 1), " ");
    for (std::size_t i = 0; i < words.size(); ++i) {
      if (i == 0) r = {.role = std::string(words[i])};
      if (words[i].starts_with("index=")) read_index_use(words[i], &r);
      for (auto [key, number] : {std::pair<std::string_view, std::uint64_t*>{"rows=", &r.rows},
                                 {"bytes=", &r.bytes},
                                 {"surplus=", &r.surplus},
                                 {"disk=", &r.disk_bytes},
                                 {"slots=", &r.slot_bytes},
                                 {"charged=", &r.charged_bytes},
                                 {"checksum=", &r.checksum}}) {
        if (!words[i].starts_with(key)) continue;
        const std::string_view digits = words[i].substr(key.size());
        std::from_chars(digits.data(), digits.data() + digits.size(), *number);
      }
    }
  }
}

}  // namespace ndb::mgmt
