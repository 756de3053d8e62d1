// How a management server becomes a running member of the metadata log, with or without stored files.
#include <algorithm>

#include "base/text.h"
#include "config/diff.h"
#include "config/image.h"
#include "config/intervals.h"
#include "config/roles.h"
#include "log/stored.h"
#include "mgmt/commands.h"
#include "mgmt/reload.h"
#include "mgmt/server.h"

namespace ndb::mgmt {

namespace {

constexpr Time kNowaitGrace = 1 * kSecond;        // how long an optional server is awaited
constexpr Time kNodesGrace = 300 * kMillisecond;  // data nodes of an existing cluster have said Hello by then
constexpr Time kCatchUp = 10 * kSecond;           // a restarted server catches up with the log in this time
constexpr Time kFirstReports = 1 * kSecond;       // and waits this long for the first reports of the data nodes

bool contains(const std::vector<NodeId>& ids, NodeId id) { return std::find(ids.begin(), ids.end(), id) != ids.end(); }

// Those that a first start waits for, and `self`.
std::vector<NodeId> management_nodes(const config::Config& c, NodeId self) {
  std::vector<NodeId> ids;
  for (const config::Node& n : c.nodes) {
    if (n.kind == config::Kind::ndb_mgmd && (n.id == self || !config::is_inactive(c, n))) ids.push_back(n.id);
  }
  return ids;
}

}  // namespace

void Server::fail(std::string text) {
  if (leave_status_ >= 0) return;
  out_->log(env::Severity::critical, std::move(text));
  leave_status_ = 1;
  gives_vote_back_ = plane_.started();  // it may be about to get a vote from the servers that have just admitted it
  hand_over();
}

void Server::load() {
  log::Stored stored = member_.load();
  was_empty_ = stored.empty;
  told_until_ = stored.last_index;
  stored_cluster_ = stored.cluster;
  stored_catalog_ = std::move(stored.expected);
  peers_.expect(stored_catalog_);
  stored_config_ = std::move(stored.generation);  // data nodes need it before they can take part in an election
}

void Server::begin() {
  current_at_latest_ = now_ + kCatchUp;
  if (!options_.config_text.empty()) {
    config::ParseResult parsed = config::parse_running(options_.config_text);
    if (!parsed.ok()) {
      fail("the configuration file is not valid");  // main has looked at it before, with all its problems
      return;
    }
    file_ = std::move(parsed.config);
    file_checked_ = options_.borrows_file;  // its owner compares it with a cluster that exists
  }
  peers_.set_cluster(stored_cluster_ != 0 ? stored_cluster_ : options_.cluster);
  peers_.update(member_.catalog(), servers());
  must_bootstrap_ = false;
  if (was_empty_ && file_) {
    must_bootstrap_ = may_begin();
    first_start_from_ = now_ + (options_.alone || options_.nowait.empty() ? kNodesGrace : kNowaitGrace);
    const std::string waiting = not_confirmed();
    if (must_bootstrap_ && waiting.find("; ") != std::string::npos) out_->log(env::Severity::info, waiting);
  }
  if (!must_bootstrap_) start_member(false);
}

// The server with the lowest id makes the first start, or one whose lower ids are all optional.
bool Server::may_begin() const {
  if (options_.join || !config::has_whole_groups(*file_)) return false;
  if (options_.alone) return true;
  for (NodeId id : management_nodes(*file_, options_.node)) {
    if (id == options_.node) return true;
    if (!contains(options_.nowait, id)) return false;
  }
  return false;
}

// The first start is made when all other servers are present and no process, data nodes included, knows of a cluster:
// so a server that has lost its files does not begin a second one.
void Server::try_first_start() {
  bool missing = false;
  bool taken_in = !options_.alone && known_to_others();
  for (NodeId id : management_nodes(*file_, options_.node)) {
    if (id == options_.node || options_.alone) continue;
    const bool there = peers_.hello_of(peers_.link_of(id)) != nullptr;
    taken_in |= there && id < options_.node;
    missing |= !there && (now_ < first_start_from_ || !contains(options_.nowait, id));
  }
  if (taken_in) {
    must_bootstrap_ = false;
    start_member(false);
    return;
  }
  if (now_ < first_start_from_) out_->wake_at(first_start_from_);
  if (missing || now_ < first_start_from_) return;
  must_bootstrap_ = false;
  start_member(true);
}

bool Server::known_to_others() const {
  for (wire::PeerKind kind : {wire::PeerKind::mgm, wire::PeerKind::data}) {
    for (env::LinkId link : peers_.links(kind)) {
      const wire::Hello* hello = peers_.hello_of(link);
      // A data node whose cluster has never started follows the servers into a new one.
      if (hello != nullptr && (kind == wire::PeerKind::mgm ? hello->cluster_id != 0 : hello->of_started_cluster()))
        return true;
    }
  }
  return false;
}

// A restarted member has the catalog of its last snapshot. Only a leader can tell which later entries are committed,
// and only it has the newer ones.
bool Server::caught_up() const {
  if (plane_.awaits_level()) return false;
  if (member_.leading()) return true;
  if (cluster_known() && catalog()->generation == 0) return false;  // the log of a server that lost its files is empty
  const log::Log& log = member_.log();
  const bool heard = led_since_ != kNever && now_ >= led_since_ + 2 * limits::kMetaHeartbeat;
  return heard && !member_.late() && log.last_applied() >= told_until_ && log.last_applied() == log.commit_index();
}

// Right after a snapshot, a server may seem to have caught up.
bool Server::knows_newest_config() const {
  if (plane_.awaits_level()) return false;
  if (member_.leading()) return true;
  const wire::Hello* leader = peers_.hello_of(peers_.link_of_raft(member_.leader_raft_id()));
  return leader != nullptr && catalog()->view >= leader->view && caught_up();
}

bool Server::is_current() const {
  if (is_current_) return true;
  if (must_bootstrap_) return now_ >= first_start_from_;  // others are asked whether there is a cluster
  return !plane_.started() || !cluster_known();
}

bool Server::cluster_known() const { return !was_empty_ || catalog()->generation != 0 || known_to_others(); }

void Server::check_current() {
  if (!plane_.started()) return;
  if (member_.leader_raft_id() != 0) led_since_ = std::min(led_since_, now_);
  has_caught_up_ = has_caught_up_ || caught_up();
  if (is_current_) return;
  if (member_.leader_raft_id() == 0) led_since_ = kNever;
  out_->wake_at(current_at_latest_);
  is_current_ = now_ >= current_at_latest_;
  if (is_current_ || !caught_up()) return;
  const bool heard_of_all = std::all_of(seen_->nodes.begin(), seen_->nodes.end(), [&](const auto& n) {
    if (n.second.type != meta::NodeType::data || n.second.state != meta::NodeState::in_sync) return true;
    const control::Leader::Report* report = leader_.report(n.first);
    return report != nullptr && report->last.version <= seen_->version;
  });
  is_current_ = heard_of_all || now_ >= led_since_ + kFirstReports;
}

std::string Server::not_confirmed() const {
  if (stored_config_.number > 1) return "the stored configuration is not confirmed yet: the metadata log has no leader";
  std::string text = "the cluster has no committed configuration yet";
  std::string missing;
  if (file_) {
    for (NodeId id : management_nodes(*file_, options_.node)) {
      const bool there = id == options_.node || peers_.link_of(id) != 0 || contains(options_.nowait, id);
      if (!there) missing += fmt::format("{}{}", missing.empty() ? "" : ", ", id);
    }
  }
  return missing.empty() ? text : text + "; waiting for the management servers " + missing;
}

std::string Server::standing() const {
  constexpr Time kElection = 2 * kSecond;    // the voters have a leader by then, if they can have one
  constexpr Time kAdmission = 10 * kSecond;  // a leader admits a server without files by then, on a busy machine, too
  const std::string who = fmt::format("management server {}", options_.node);
  if (leave_status_ >= 0) return {};
  if (!plane_.started()) {
    const std::string why = not_confirmed();
    const std::size_t others = why.find("; ");
    return now_ < first_start_from_ || others == std::string::npos ? std::string()
                                                                   : who + " is " + why.substr(others + 2);
  }
  const bool file_judged = !file_ || (file_checked_ && file_request_.none());
  if (seen_->generation != 0 && is_current() && file_judged) return who + " serves";
  const bool is_member = plane_.votes().all != 0;
  const Time patience = is_member || !known_to_others() ? kElection : kAdmission;
  if (now_ < current_at_latest_ - kCatchUp + patience || member_.leader_raft_id() != 0) return {};
  const std::string missing = no_quorum();
  return who + " is waiting for a leader of the metadata log" + (missing.empty() ? "" : ": " + missing);
}

void Server::start_member(bool bootstrap) {
  if (Failure f = plane_.start(bootstrap)) fail("cannot open the metadata log: " + f.sentence());
}

// A server that has merely lost its files may have an outdated one, which would undo later changes.
bool Server::applies_file() const {
  return options_.reload || (options_.initial && was_empty_ && !options_.join && catalog()->started);
}

bool Server::file_is_pending() const { return file_ && options_.reload && (!file_checked_ || !file_request_.none()); }

// The cluster may need this server. It ends only if that tells whoever has started it.
void Server::refuse_file(const std::string& why) {
  if (options_.insists) return fail(why);
  const std::string text = fmt::format("{}; generation {} stays in force", why, catalog()->generation);
  out_->log(env::Severity::error, text);
  log_.add(env::Severity::error, kStartup, options_.node, text);
}

// Generation 1 of a new cluster, or a later one.
void Server::propose_file() {
  if (!file_ || !file_request_.none() || leave_status_ >= 0) return;
  const auto now_is = catalog();
  if (now_is->generation == 0 ? !member_.leading() : file_checked_ || !applies_file() || !knows_newest_config()) return;
  if (now_is->generation != 0 && !config::has_whole_groups(*file_)) {
    options_.config_text = config::with_exchanged_roles(options_.config_text, now_is->nodes);
    file_ = config::parse_running(options_.config_text).config;
  }
  meta::ChangeConfig change;
  change.expect_generation = now_is->generation;
  change.cluster_id = now_is->generation == 0 ? (prng_.next() | 1) : 0;
  if (now_is->generation == 0)
    change.feature_level = options_.first_level != 0 ? options_.first_level : meta::kNewestLevel;
  std::string name = now_is->name;
  if (now_is->generation == 0 && options_.default_logic) name = config::default_cluster_name(now_s());
  auto image = std::make_shared<meta::StoredConfig>(config::to_image(*file_, options_.config_text, name));
  if (now_is->generation != 0) {
    const config::Config present = config::config_in(*now_is, *now_is->config());
    const std::vector<config::Change> changes = config::diff_in_cluster(present, *file_, now_is->nodes);
    if (!is_current() && std::ranges::any_of(changes, lowers_memory)) return;  // the nodes have yet to report
    file_checked_ = true;
    if (changes.empty()) return;
    for (const config::Problem& problem : check_config_change(context_, present, *file_)) {
      if (problem.severity != config::Severity::error) continue;
      refuse_file(fmt::format("the configuration file '{}' is not an allowed change of generation {}: {}",
                              options_.config_source, now_is->generation, problem.text));
      return;
    }
    const std::string text = reloaded_text(context_, options_.config_text);
    const config::Config next = config::parse_running(text).config;
    if (config::diff(present, next).empty()) return;
    *image = config::to_image(next, text, name);
  }
  change.generation = {0, now_s(), options_.who, options_.config_source, {}, std::move(image)};
  meta::Command command;
  command.body = std::move(change);
  file_request_ = member_.propose(now_, std::move(command));
}

// A server that was started with a file but without a log must agree with the cluster that admitted it.
void Server::check_file_against_catalog() {
  const auto now_is = catalog();
  if (!file_ || file_checked_ || options_.reload || now_is->generation == 0) return;
  if (was_empty_ && !knows_newest_config()) return;
  if (applies_file()) return;  // propose_file() judges it
  file_checked_ = true;
  if (!was_empty_) return;
  config::ParseResult present = config::from_image(*now_is->config());
  const std::vector<config::Change> changes = config::diff_in_cluster(present.config, *file_, now_is->nodes);
  if (changes.empty()) return;
  const bool is_goal_of_shrinking = std::ranges::all_of(
      changes, [](const config::Change& c) { return c.kind == config::ChangeKind::removed && c.parameter.empty(); });
  if (options_.join || is_goal_of_shrinking) {
    return out_->log(env::Severity::warning, fmt::format("the cluster's configuration holds, not the file '{}':\n{}",
                                                         options_.config_source, config::diff_text(changes)));
  }
  fail(
      fmt::format("the configuration file '{}' differs from generation {} of the cluster:\n{}to take over the "
                  "cluster's configuration start without --config-file, or with its present text ('ndb-config show'); "
                  "to change it to the file start with --reload",
                  options_.config_source, now_is->generation, config::diff_text(changes)));
}

// Addresses of the management servers: from the catalog; before that is known from the stored configuration, else from
// the file, else from the connect string.
std::vector<control::Peers::Server> Server::servers() const {
  if (options_.alone) return {};
  std::vector<control::Peers::Server> found;
  const auto now_is = catalog();
  const meta::StoredConfig* image = now_is->config() != nullptr ? now_is->config() : stored_config_.image.get();
  if (image != nullptr) {
    found = control::Peers::servers_of(*image);
    std::erase_if(found, [&](const control::Peers::Server& s) { return s.node == options_.node; });
    if (!file_is_pending()) return found;  // else they may have moved while the cluster was down
  }
  if (!file_) return options_.connect;
  for (const config::Node& n : file_->nodes) {
    if (n.kind != config::Kind::ndb_mgmd || n.id == options_.node || config::is_inactive(*file_, n)) continue;
    const control::Peers::Server server{n.id, config::effective(*file_, n, "HostName"),
                                        static_cast<std::uint16_t>(config::effective_number(*file_, n, "PortNumber"))};
    if (std::ranges::count(found, server) == 0) found.push_back(server);
  }
  return found;
}

}  // namespace ndb::mgmt
