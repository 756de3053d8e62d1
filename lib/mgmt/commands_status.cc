// Read-only requests: NDB's, and our own about the state of the cluster.
#include <algorithm>
#include <deque>

#include "base/text.h"
#include "config/image.h"
#include "mgmt/commands.h"
#include "mgmt/report.h"

namespace ndb::mgmt {

namespace {

constexpr Time kWaitMax = 60 * kSecond;                            // of `ndb wait`
constexpr Time kSilenceMax = 3 * kSecond;                          // of a data node that counts as connected
constexpr std::uint32_t kKnowsSingleUser = 8 << 16 | 0 << 8 | 22;  // clients from here on read .is_single_user

const char* stock_type(meta::NodeType t) {
  switch (t) {
    case meta::NodeType::data:
      return "NDB";
    case meta::NodeType::api:
      return "API";
    case meta::NodeType::mgm:
      return "MGM";
  }
  return "";
}

// The one that is listed under this API node, whether or not it has asked for the id.
std::optional<wire::ClientInfo> sql_server_in(const Context& context, const meta::Node& slot) {
  if (slot.type != meta::NodeType::api) return std::nullopt;
  const std::vector<wire::ClientInfo> all = context.load.sql_servers(*context.seen);
  const auto found = std::ranges::find(all, slot.id, &wire::ClientInfo::node);
  return found == all.end() ? std::nullopt : std::optional(*found);
}

std::string address_of(const Context& context, const meta::Node& node) {
  if (node.id == context.options.node) return node.host.empty() ? "127.0.0.1" : node.host;
  if (env::LinkId link = context.peers.link_of(node.id))
    return std::string(without_port(context.peers.address_of(link)));
  if (const auto server = sql_server_in(context, node)) return std::string(without_port(server->address));
  const NodeIds::Reserved* r = context.node_ids.find(node.id, context.now);
  return r != nullptr ? std::string(without_port(r->address)) : std::string();
}

NodeId node_of_raft(const Context& context, std::uint64_t raft) {
  if (raft == 0) return 0;
  if (raft == context.options.raft_id) return context.options.node;
  if (env::LinkId link = context.peers.link_of_raft(raft)) return context.peers.node_of(link);
  for (const auto& [id, node] : context.seen->nodes) {
    if (node.raft_id == raft) return id;
  }
  return 0;
}

// Since its last heartbeat, as far as this server was listening.
Time silence_of(const Context& context, NodeId id) {
  const control::Leader::Report* report = context.leader.report(id);
  return context.now - std::max(report != nullptr ? report->received : 0, context.monitor.listening_since(context.now));
}

// Told to stop, or the catalog still describes the process before the one that reports.
bool ends(const Context& context, const meta::Node& node) {
  if (context.orders.ordered.count(node.id) != 0 || (node.id == context.options.node && context.core.leaving()))
    return true;
  const control::Leader::Report* report = context.leader.report(node.id);
  return node.state == meta::NodeState::in_sync && report != nullptr && report->last.incarnation != node.incarnation;
}

// A node that has just been told to start reports it with its next heartbeat but one, at the latest.
bool waits_for_order(const Context& context, const meta::Node& node) {
  constexpr Time kHeard = 2 * kSecond;
  const control::Leader::Report* report = context.leader.report(node.id);
  const auto told = context.orders.told_to_start.find(node.id);
  const bool just_told = told != context.orders.told_to_start.end() && context.now - told->second < kHeard;
  return report != nullptr && report->last.phase == 0 && !just_told;
}

// A refused server calls again and again.
bool is_too_old(const Context& context, NodeId id) {
  const auto refused = context.orders.too_old.find(id);
  return refused != context.orders.too_old.end() && context.now - refused->second < 5 * limits::kRefusedRetry;
}

const char* status_word(const Context& context, const meta::Node& node) {
  if (!in_contact(context, node)) return "NO_CONTACT";
  if (node.type != meta::NodeType::data) return "CONNECTED";
  if (context.orders.ordered.count(node.id) != 0) return "SHUTTING_DOWN";
  switch (node.state) {
    case meta::NodeState::in_sync:
      return context.seen->single_user != 0 ? "SINGLE USER MODE" : "STARTED";
    case meta::NodeState::joining:
      return "STARTING";
    case meta::NodeState::down:
      break;
  }
  return waits_for_order(context, node) ? "NOT_STARTED" : "STARTING";
}

// Before the first configuration: the nodes of the file.
std::map<NodeId, meta::Node> nodes_of_file(const Context& context) {
  std::map<NodeId, meta::Node> nodes;
  if (!context.file) return nodes;
  for (const config::Node& n : context.file->nodes) {
    meta::Node& node = nodes[n.id];
    node.id = n.id;
    node.type = config::node_type(n.kind);
    node.host = config::effective(*context.file, n, "HostName");
  }
  return nodes;
}

// A restarted server may have no catalog until the log has a leader, but probes must see which nodes are missing.
std::map<NodeId, meta::Node> listed_nodes(const Context& context) {
  std::map<NodeId, meta::Node> nodes = context.seen->nodes;
  if (!context.core.has_old_catalog()) return nodes;
  std::erase_if(nodes, [&](const auto& old) {  // they have left since the last snapshot
    const meta::Node* stored = newest_catalog(context).node(old.first);
    return stored == nullptr || stored->type != old.second.type;
  });
  for (const auto& [id, stored] : newest_catalog(context).nodes) {
    meta::Node& node = nodes[id];
    node.id = id;
    node.type = stored.type;
    node.host = stored.host;
    node.disabled = stored.disabled;
  }
  if (!context.core.file_is_pending()) return nodes;
  for (const auto& [id, written] : nodes_of_file(context)) {
    if (nodes.contains(id)) nodes[id].host = written.host;
  }
  return nodes;
}

}  // namespace

NodeId leader_node(const Context& context) { return node_of_raft(context, context.member.leader_raft_id()); }

bool connected(const Context& context, const meta::Node& node) {
  if (node.id == context.options.node || context.peers.link_of(node.id) != 0) return true;
  if (node.type != meta::NodeType::api) return false;
  for (const auto& [id, data] : context.seen->nodes) {  // clients work with data nodes, which tell
    const control::Leader::Report* report = context.peers.link_of(id) != 0 ? context.leader.report(id) : nullptr;
    if (report == nullptr) continue;
    const auto& clients = report->last.clients;
    if (std::find(clients.begin(), clients.end(), node.id) != clients.end()) return true;
  }
  return context.peers.has_client(node.id) || context.node_ids.find(node.id, context.now) != nullptr;
}

// A process that hangs keeps its links. It stays "in sync" if it is its group's last member, or if there is no leader.
bool in_contact(const Context& context, const meta::Node& node) {
  if (sql_server_in(context, node)) return true;
  const bool beats = node.type == meta::NodeType::data && node.state == meta::NodeState::in_sync;
  return connected(context, node) && (!beats || silence_of(context, node.id) < kSilenceMax);
}

void get_status(Context& context, Session& s, const Request& r) {
  std::vector<meta::NodeType> order;
  for (std::string_view word : split_words(r.text("types", "NDB MGM API"))) {
    for (meta::NodeType t : {meta::NodeType::data, meta::NodeType::mgm, meta::NodeType::api}) {
      if (word == stock_type(t)) order.push_back(t);
    }
  }
  Reply body("");
  std::size_t count = 0;
  int dynamic_id = 0;
  std::map<NodeId, meta::Node> nodes = listed_nodes(context);
  if (nodes.empty()) nodes = nodes_of_file(context);
  for (meta::NodeType type : order) {
    for (const auto& [id, node] : nodes) {
      if (node.type != type) continue;
      ++count;
      const bool up = in_contact(context, node);
      const bool data = type == meta::NodeType::data;
      const std::string prefix = fmt::format("node.{}.", id);
      const control::Leader::Report* report = context.leader.report(id);
      const bool starting = data && up && node.state != meta::NodeState::in_sync;
      body.key(prefix + "type", stock_type(type)).key(prefix + "status", status_word(context, node));
      body.key(prefix + "version", up ? text::kTextVersion : 0u)
          .key(prefix + "mysql_version", up ? text::kTextVersion : 0u);
      body.key(prefix + "startphase", starting && report != nullptr ? int{report->last.phase} : 0);
      body.key(prefix + "dynamic_id", data && up ? ++dynamic_id : 0);
      body.key(prefix + "node_group", !data ? 0 : node.group == kNoGroup ? -256 : static_cast<int>(node.group));
      body.key(prefix + "connect_count", 0)
          .key(prefix + "address", up     ? address_of(context, node)
                                   : data ? ""
                                          : "0.0.0.0");
      if (s.client_version >= kKnowsSingleUser) {
        body.key(prefix + "is_single_user", context.seen->single_user != 0 && context.seen->single_user == id ? 1 : 0);
      }
    }
  }
  context.answer(s, Reply("node status").key("nodes", count).done_with(body));
}

void show_variables(Context& context, Session& s, const Request& r) {
  Reply reply(reply_header(r));
  reply.key("nodeid", context.options.node)
      .key("port", context.options.port)
      .key("config_file", context.options.config_source);
  reply.key("generation", context.seen->generation)
      .key("version", context.seen->version)
      .key("leader", leader_node(context));
  context.answer(s, reply.key("sessions", context.sessions.all().size()).done());
}

void show_config(Context& context, Session& s, const Request& r) {
  Reply reply(reply_header(r));
  const meta::StoredConfig* image = context.seen->config();
  const auto wanted = r.number("NodeId");
  const std::string_view name = r.text("Name");
  if (image != nullptr) {
    for (const meta::ConfigNode& n : image->nodes) {
      if (wanted != 0 && wanted != n.id) continue;
      reply.line(fmt::format("[{} {}]", meta::name_of(n.type), n.id));
      for (const auto& [key, value] : n.values) {
        if (name.empty() || name == key) reply.line(key + "=" + value);
      }
    }
  }
  context.answer(s, reply.done());
}

void ndb_status(Context& context, Session& s, const Request& r) {
  constexpr Time kPatience = 300 * kMillisecond;  // after that the last heartbeats are used
  if (r.number("fresh") == 0) return answer_status(context, s, r, nullptr);
  Waiting& w = ask_nodes(context, s, r, all_nodes(context, meta::NodeType::data), "now");
  w.gather->status = true;
  w.deadline = context.now + kPatience;
}

Seen what_is_seen(const Context& context) {
  Seen seen;
  seen.now_s = context.now_s();
  seen.ended = context.orders.ended;
  seen.started_with = context.orders.started_with;
  seen.started_with[context.options.node] = context.options.started_with;
  seen.leader = leader_node(context);
  seen.answering = context.options.node;
  seen.disk_full = context.log.has_disk_trouble(seen.answering);
  if (context.now - context.out->tls_trouble_at < 600 * kSecond) seen.tls_trouble = context.out->tls_trouble;
  seen.certificates = context.access.certificates().known();
  if (seen.leader == 0) seen.no_quorum = context.core.no_quorum();
  for (const auto& [id, node] : listed_nodes(context)) {
    seen.connected[id] = in_contact(context, node);
    if (!seen.connected[id] && connected(context, node)) seen.silent[id] = silence_of(context, id);
    if (const std::uint64_t raft = context.peers.raft_of(context.peers.link_of(id))) seen.raft_ids[id] = raft;
    if (is_too_old(context, id)) seen.too_old.insert(id);
    if (ends(context, node)) seen.stopping.insert(id);
    if (waits_for_order(context, node)) seen.waiting.insert(id);
    if (auto told = context.orders.ordered.find(id); told != context.orders.ordered.end() && told->second.restarts)
      seen.restarting.insert(id);
    if (node.type != meta::NodeType::data) seen.addresses[id] = address_of(context, node);
    if (const control::Leader::Report* report = context.leader.report(id)) {
      seen.reports[id] = &report->last;
      seen.silence[id] = context.now - report->received;
      const Monitor::Node* told = context.monitor.node(id);
      const bool present = told != nullptr && told->total.incarnation == report->last.incarnation;
      if (present && told->total.has_disk != 0) seen.disk_free[id] = told->total.disk_free;
      if (present && told->lately.seconds != 0) seen.loads[id] = told->load(context.now);
      seen.longest_steps[id] = {report->last.longest_step_us, report->last.longest_step};
    }
  }
  context.health.describe(context.now, *context.seen, &seen);
  seen.recovery = recovery_of(context);
  seen.sql_servers = context.load.sql_servers(*context.seen);
  seen.server_notes = context.load.server_notes(*context.seen);
  for (std::string& note : context.drain_board.sentences(context.now))
    seen.server_notes.push_back({false, std::move(note)});
  if (const std::string& address = context.options.page_address; !address.empty())
    seen.page = fmt::format("http{}://{}/", context.out->certificate_expires_s != 0 ? "s" : "", address);
  const work::StepTime& own = context.out->longest_step;
  seen.longest_steps[context.options.node] = {static_cast<std::uint32_t>(own.took / kMicrosecond), own.text()};
  if (context.plane.started()) {
    for (const log::MemberInfo& m : context.member.log().members()) {
      if (m.role == log::Role::voter) seen.voters.insert(node_of_raft(context, m.raft_id));
    }
  }
  return seen;
}

void answer_status(Context& context, Session& s, const Request& r, const Fresh* fresh) {
  Seen seen = what_is_seen(context);
  seen.fresh = fresh;
  Reply reply(reply_header(r));
  reply.ok()
      .key("version", context.seen->version)
      .key("view", context.seen->view)
      .key("generation", context.seen->generation);
  reply.key("leader", seen.leader).key("node", context.options.node).key("cluster", context.seen->name);
  reply.key("started", context.seen->started ? 1 : 0);
  if (!context.core.has_old_catalog()) return context.answer(s, reply.done_json(status_json(*context.seen, seen)));
  meta::Catalog listed = *context.seen;
  listed.nodes = listed_nodes(context);
  const auto has_left = [&](NodeId id) { return listed.node(id) == nullptr || listed.node(id)->group == kNoGroup; };
  for (auto& [id, group] : listed.groups) std::erase_if(group.members, has_left);
  std::erase_if(listed.groups, [](const auto& group) { return group.second.members.empty(); });
  context.answer(s, reply.done_json(status_json(listed, seen)));
}

void answer_in_pieces(Context& context, Session& s, const Request& r, std::function<bool(Session&)> piece) {
  if (piece(s)) return;
  Waiting& w = context.wait(s, r, context.now);
  w.kind = Waiting::Kind::pieces;
  w.piece = std::move(piece);
}

void ndb_get_catalog(Context& context, Session& s, const Request& r) {
  Reply reply(reply_header(r));
  reply.ok().key("version", context.seen->version);
  if (context.seen->generation == 0 || static_cast<std::int64_t>(context.seen->version) <= r.number("have")) {
    context.answer(s, reply.done());
    return;
  }
  constexpr std::size_t kPieceBytes = 1024 * kBase64LineBytes;
  const auto catalog = context.plane.encoded_catalog();
  answer_in_pieces(context, s, r, [&context, reply, catalog, at = std::size_t{0}](Session& to) mutable {
    if (!catalog->prepare_some()) return false;
    Writer& link = context.out->link(to.link);
    if (at == 0) link.raw(reply.before_bulk("application/octet-stream", "base64", base64_size(catalog->size())));
    Writer piece;
    at += catalog->copy(at, kPieceBytes, piece);
    link.raw(base64_encode(piece.view()));
    if (at < catalog->size()) return false;
    context.answer(to, "\n");
    return true;
  });
}

void ndb_list_tables(Context& context, Session& s, const Request& r) {
  const Reply reply = Reply(reply_header(r)).ok().key("version", context.seen->version);
  struct Listing {
    Json json;
    TableId next = 0;
    std::deque<std::string> pieces;  // none leaves until their size is known
    std::size_t bytes = 0;
    bool written = false;
  };
  answer_in_pieces(context, s, r, [&context, reply, c = context.seen, l = Listing()](Session& to) mutable {
    Writer& link = context.out->link(to.link);
    if (!l.written) {
      l.written = write_some_tables(l.json, *c, &l.next);
      l.bytes += l.pieces.emplace_back(l.json.take()).size();
      if (!l.written) return false;
      link.raw(reply.before_bulk("application/json", "", l.bytes));
    }
    link.raw(l.pieces.front());
    l.pieces.pop_front();
    if (l.pieces.empty()) context.answer(to, "\n");
    return l.pieces.empty();
  });
}

void ndb_describe_table(Context& context, Session& s, const Request& r) {
  const meta::Table* t = context.seen->table(r.text("name"));
  if (t == nullptr) {
    context.complain(s, r, {Error::no_such_table, "no table '" + std::string(r.text("name")) + "'"});
    return;
  }
  gather(context, s, r, {t->id});
}

Progress progress_of(const Context& context, const meta::Job& job) {
  if (job.kind == meta::JobKind::alter) {
    const auto rows = context.passes.rows(job);
    return rows ? Progress{job.rows_moved == 0, *rows} : Progress{};
  }
  return context.monitor.progress(job, context.plane.driver(), *context.seen);
}

void ndb_list_jobs(Context& context, Session& s, const Request& r) {
  const meta::Job* running = context.seen->current_job();
  const Progress progress = running != nullptr ? progress_of(context, *running) : Progress{};
  context.answer(s, Reply(reply_header(r)).ok().done_json(jobs_json(*context.seen, progress)));
}

Result<const meta::Job*> find_job(const meta::Catalog& c, std::uint64_t id) {
  if (id != 0 && !c.jobs.contains(id)) return {Error::no_such_job, fmt::format("no job {}", id)};
  if (id != 0) return &c.jobs.at(id);
  if (c.jobs.empty()) return {Error::no_such_job, "there was no job yet"};
  const meta::Job* newest = &c.jobs.rbegin()->second;
  if (newest->state == meta::JobState::waiting) return c.next_job_to_run();
  // A reorganisation is followed by one job for each fully replicated table.
  for (auto i = c.jobs.rbegin(); i != c.jobs.rend() && i->second.started_s == newest->started_s; ++i) {
    if (i->second.kind == meta::JobKind::reorganise) return &i->second;
    if (const meta::Table* t = c.table(i->second.table); t == nullptr || !t->fully_replicated) break;
  }
  return newest;
}

void ndb_show_job(Context& context, Session& s, const Request& r) {
  const auto job = find_job(*context.seen, static_cast<std::uint64_t>(r.number("job")));
  if (!job) return context.complain(s, r, job.failure());
  const std::string json = job_json(**job, progress_of(context, **job));
  Reply reply(reply_header(r));
  context.answer(s, reply.ok().key("job", (*job)->id).key("version", context.seen->version).done_json(json));
}

void finish_version(Context& context, Waiting& w, bool over) {
  const bool newer = context.seen->version > w.above;
  Session* s = newer || over ? context.sessions.find(w.link, w.session) : nullptr;
  if (s == nullptr) return;
  Reply reply(reply_header(w.request));
  reply.ok()
      .key("version", context.seen->version)
      .key("view", context.seen->view)
      .key("generation", context.seen->generation);
  context.answer(*s, reply.key("changed", newer ? 1 : 0).done());
  w.done = true;
}

void ndb_wait(Context& context, Session& s, const Request& r) {
  const std::int64_t ms = std::clamp<std::int64_t>(r.number("timeout", 30000), 0, kWaitMax / kMillisecond);
  Waiting& w = context.wait(s, r, context.now + ms * kMillisecond);
  w.above = static_cast<Version>(std::max<std::int64_t>(r.number("version"), 0));
}

}  // namespace ndb::mgmt
