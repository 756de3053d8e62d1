#include "plan.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "base/text.h"
#include "cli/node_list.h"
#include "config/image.h"
#include "config/plain_text.h"
#include "log/stored.h"
#include "os/files.h"
#include "os/own_directory.h"
#include "os/resolver.h"
#include "os/rotating_log.h"
#include "os/sandbox.h"
#include "os/waiting.h"
#include "disk/sqlite_log_read.h"
#include "disk/sqlite_log_store.h"

namespace ndb::mgmd {

void refuse(Failure failure) { throw Refused{std::move(failure)}; }
void refuse(std::string sentence) { refuse(Failure{Error::ok, std::move(sentence)}); }

namespace {

std::string store_directory(const std::string& base, NodeId id) { return fmt::format("{}/ndb_{}_mgm", base, id); }

std::string log_file(const std::string& base, NodeId id) { return store_directory(base, id) + "/" + os::kMetaFileName; }

struct File {
  config::Config config;
  std::string text;
};

// `running`: as config::parse_running() reads it.
File read_config(const std::string& path, bool running = false) {
  Result<std::string> read = os::read_file(path, limits::kConfigTextBytesMax);
  if (!read) refuse(read.failure());
  read = config::plain_text(*read);
  if (!read) refuse("configuration file '" + path + "' is not valid: " + read.failure().sentence());
  config::ParseResult parsed = running ? config::parse_running(*read) : config::parse_any(*read);
  if (!parsed.ok()) {
    std::size_t errors = 0;
    std::string first;
    for (const config::Problem& p : parsed.problems) {
      if (p.severity == config::Severity::error && errors++ == 0) first = config::problem_line(p);
    }
    refuse("configuration file '" + path + "' is not valid: " + first +
           (errors > 1 ? fmt::format(" (and {} more)", errors - 1) : ""));
  }
  return {std::move(parsed.config), std::move(*read)};
}

std::vector<NodeId> parse_node_list(const std::string& text) {
  auto ids = cli::parse_node_list(text);
  if (!ids) refuse("--nowait-nodes: " + ids.failure().sentence());
  return std::move(*ids);
}

// The ids that have a log in this directory.
std::vector<NodeId> stored_ids(const std::string& base) {
  std::vector<NodeId> found;
  auto names = os::list_directory(base);
  if (!names) return found;
  for (const std::string& name : *names) {
    std::int64_t id = 0;
    if (name.starts_with("ndb_") && name.ends_with("_mgm") &&
        parse_number(std::string_view(name).substr(4, name.size() - 8), &id) && id > 0 &&
        id <= static_cast<std::int64_t>(limits::kNodeIdMax)) {
      found.push_back(static_cast<NodeId>(id));
    }
  }
  return found;
}

// The given id, else the one that has a log in the directory; 0 = not known without the file.
NodeId known_node_id(const Options& o, const admin::ConnectString& servers, const std::string& base) {
  if (o.node_id != 0) return static_cast<NodeId>(o.node_id);
  if (servers.node_id != 0) return servers.node_id;
  if (!o.config_cache) return 0;
  const std::vector<NodeId> found = stored_ids(base);
  return found.size() == 1 ? found.front() : NodeId{0};
}

// The only management server of the file that can run on this computer.
NodeId node_id_of_file(const config::Config& config) {
  std::vector<NodeId> found;
  for (const config::Node& n : config.nodes) {
    if (n.kind != config::Kind::ndb_mgmd) continue;
    const std::string host = config::effective(config, n, "HostName");
    if (host.empty() || os::is_local_host(host)) found.push_back(n.id);
  }
  if (found.size() == 1) return found.front();
  if (found.empty()) refuse("no management server of the configuration runs on this computer");
  refuse("several management servers of the configuration run on this computer; say which with --ndb-nodeid=N");
}

// The newest configuration in a stored log, which stays as it is.
std::optional<config::Config> stored_config(const std::string& log, NodeId id) {
  const char* const advice =
      ": move it away with its -wal and -shm, but not its .key, and start with -f and without "
      "--initial; the others send the metadata (a single data node needs --force-quorum)";
  auto state = os::read_log_file(log);
  if (!state.ok()) {
    const bool of_use = os::is_damage(state.failure()) && ::access(log.c_str(), R_OK) == 0;
    refuse({state.error(), state.failure().sentence() + (of_use ? advice : "")});
  }
  if (state->node != 0 && state->node != id) {
    refuse(fmt::format("metadata file '{}' belongs to management server {}, not to {}: give each its own directory",
                       log, state->node, id));
  }
  const meta::Generation stored = log::look_at(*state).generation;
  if (!stored.image) return std::nullopt;
  return config::from_image(*stored.image).config;
}

// Fetches another management server's configuration; tries until one answers or reports a permanent error. Before the
// first start, that is the other's file, with which either of them may have to begin the cluster.
void fetch_config(Plan* p) {
  const admin::ConnectString& servers = p->servers;
  const std::string what = "for a configuration from '" + servers.text + "'";
  for (os::Waiting waiting(what);; os::Waiting::sleep(kSecond)) {
    admin::Management m(servers);
    auto reply = m.request("ndb get config", {{"node", std::to_string(p->node)}}, {}, 2 * kSecond);
    const bool first_start = reply.ok() && !reply->value("first_start").empty();
    if (reply.ok() && !first_start && reply->value("generation").empty())  // of one that waits to be admitted
      reply = Failure{Error::not_ready, "the configuration is not confirmed yet"};
    if (reply.ok() && !reply->bulk.empty()) {
      config::ParseResult parsed = config::parse_running(reply->bulk);
      if (!parsed.ok()) refuse("the configuration of '" + servers.text + "' cannot be read; is it a newer version?");
      p->config = std::move(parsed.config);
      if (first_start) p->borrowed_text = reply->bulk;
      return;
    }
    const bool may_change = is_temporary(reply.error()) || reply.error() == Error::unreachable ||
                            reply.error() == Error::timed_out || reply.error() == Error::no_such_generation;
    if (!may_change) {
      refuse("no management server of '" + servers.text + "' gave a configuration: " + reply.failure().sentence());
    }
    waiting.now_for(what + ": " + reply.failure().sentence());
  }
}

void check_arguments(const Options& o) {
  if (o.mycnf && !o.config_file.empty()) refuse("--mycnf and --config-file exclude each other");
  if (o.mycnf || !o.suffix.empty())
    refuse("this server does not read my.cnf; write its sections into a file and give that with -f");
  if (Failure f = o.security.begin()) refuse(f);
  if (Failure f = o.security.use_certificate(static_cast<NodeId>(o.node_id), true, false)) refuse(f);
  if (o.connectstring.starts_with('.') || o.connectstring.starts_with('/')) {
    refuse("'" + o.connectstring + "' is not a connect string; a configuration file is given with -f");
  }
  if (!o.node_id_checks && o.node_id == 0) refuse("--no-nodeid-checks needs --ndb-nodeid");
  if (!o.config_cache) return;  // the directory is not used
  if (!o.config_dir.empty() && !o.config_dir.starts_with('/')) {
    refuse("--configdir '" + o.config_dir + "' is not an absolute path");
  }
  if (!o.config_dir.empty() && !os::is_directory(o.config_dir)) {
    refuse("configuration directory '" + o.config_dir + "' does not exist; " +
           os::sandbox_advice(o.config_dir, ENOENT, "create it first"));
  }
}

void check_hosts(const config::Config& config) {
  auto defaults = config.defaults.find(config::Kind::tcp);
  if (defaults != config.defaults.end()) {
    auto allowed = defaults->second.find("AllowUnresolvedHostnames");
    if (allowed != defaults->second.end() && allowed->second == "1") return;
  }
  for (const std::string& host : config::hosts(config)) {
    if (config::is_placeholder_host(config, host) || os::look_up(host, 1)) continue;
    refuse("host name '" + host +
           "' of the configuration cannot be resolved; correct it, or set "
           "AllowUnresolvedHostnames=1 in [tcp default]");
  }
}

// What the configuration says about this server.
void look_at_own_section(const Options& o, const std::string& base, Plan* p) {
  const config::Node* n = p->config.find(p->node);
  const std::string id = std::to_string(p->node);
  if (n == nullptr) refuse("node id " + id + " is not in the configuration");
  if (n->kind != config::Kind::ndb_mgmd) refuse("node id " + id + " is not a management server in the configuration");
  const std::string host = config::effective(p->config, *n, "HostName");
  if (o.node_id_checks && !host.empty() && !os::is_local_host(host)) {
    refuse("node " + id + " is configured for host '" + host + "', which is not this computer");
  }
  p->bind = o.bind_address;
  if (p->bind.size() > 2 && p->bind.front() == '[') p->bind = p->bind.substr(1, p->bind.size() - 2);
  if (p->bind.empty() && config::loopback_host(host)) p->bind = host;
  p->port = static_cast<std::uint16_t>(config::effective_number(p->config, *n, "PortNumber"));
  p->log_destination = config::effective(p->config, *n, "LogDestination");
  p->directory = config::effective(p->config, *n, "DataDir");
  if (p->directory.empty() || p->directory == ".") p->directory = base;
  if (!os::is_directory(p->directory))
    refuse("DataDir '" + p->directory + "' of node " + id + " does not exist; " +
           os::sandbox_advice(p->directory, ENOENT, "create it first"));
}

// "10.0.0.1:9142", "[::1]:9142", ":9142" for all addresses
std::pair<std::string, std::uint16_t> parse_address(const std::string& text) {
  const std::size_t colon = text.rfind(':');
  std::int64_t port = -1;
  if (colon == std::string::npos || !parse_number(text.substr(colon + 1), &port) || port < 0 || port > UINT16_MAX)
    refuse("--metrics-address '" + text + "' is not HOST:PORT");
  std::string host = text.substr(0, colon);
  if (host.size() > 2 && host.front() == '[' && host.back() == ']') host = host.substr(1, host.size() - 2);
  return {host, static_cast<std::uint16_t>(port)};
}

cli::ServerFacts facts_of(const Options& o, const std::string& base) {
  return {{"directory", cli::real_path(base)},
          {"--bind-address", o.bind_address},
          {"--port-file", o.port_file.empty() ? "" : cli::real_path(o.port_file)},
          {"--metrics-address", o.metrics_address},
          {"--log-name", o.log_name},
          {"--ndb-log-timestamps", o.log_times},
          {"--no-nodeid-checks", o.node_id_checks ? "" : "set"},
          {"--verbose", o.verbose ? "set" : ""}};
}

}  // namespace

bool is_of_store(const std::string& name) { return name.starts_with(os::kMetaFileName); }

Plan make_plan(const Options& o) {
  check_arguments(o);
  Plan p;
  p.nowait = parse_node_list(o.nowait_nodes);
  if (!o.metrics_address.empty()) p.web = parse_address(o.metrics_address);
  const bool named_servers = !o.connectstring.empty() || getenv("NDB_CONNECTSTRING") != nullptr;
  if (named_servers) {
    auto servers = admin::find_connectstring(o.connectstring);
    if (!servers.ok()) refuse(servers.failure());
    p.servers = *servers;
  }
  std::string base = o.config_dir.empty() || !o.config_cache ? std::filesystem::current_path().string() : o.config_dir;
  p.node = known_node_id(o, p.servers, base);
  auto stored = [&] { return o.config_cache && !o.initial && p.node != 0 && os::exists(log_file(base, p.node)); };
  std::optional<File> file;
  if (!o.config_file.empty() && (o.reload || !stored())) {
    file = read_config(o.config_file, true);
    if (p.node == 0) p.node = node_id_of_file(file->config);
    const config::Node* n = file->config.find(p.node);
    const std::string data_dir = n != nullptr ? config::effective(file->config, *n, "DataDir") : "";
    if ((o.config_dir.empty() || !o.config_cache) && !data_dir.empty()) base = data_dir;
  }
  if (p.node == 0) refuse("no node id: give --ndb-nodeid=N, or nodeid=N in the connect string");
  if (!os::is_directory(base))
    refuse("directory '" + base + "' does not exist; " +
           os::sandbox_advice(base, ENOENT, "create it, or give --configdir"));
  p.facts = facts_of(o, base);
  if (o.config_cache && !o.print_full_config) {
    p.running = cli::find_running(log_file(base, p.node) + os::kLockSuffix, p.facts);
    if (p.running) return p;
  }
  std::optional<config::Config> config;
  if (stored()) config = stored_config(log_file(base, p.node), p.node);
  // A new cluster needs whole node groups.
  if (file && !config && !o.join && !config::has_whole_groups(file->config)) file = read_config(o.config_file);
  if (o.reload && file) config.reset();
  if (!config && !file && !o.config_file.empty()) file = read_config(o.config_file);  // what is stored is empty
  if (!config && file) {
    check_hosts(file->config);
    config = std::move(file->config);
    p.file_text = std::move(file->text);
  }
  if (!config && !named_servers) refuse("no configuration: give a file with -f, or another management server with -c");
  if (config)
    p.config = std::move(*config);
  else
    fetch_config(&p);
  look_at_own_section(o, base, &p);
  if (o.config_cache) p.store = store_directory(base, p.node);
  return p;
}

void check_files(const Options& o, const Plan& p) {
  auto require = [](const Failure& f) {
    if (f) refuse(f);
  };
  require(os::check_access("data directory", p.directory));
  require(os::check_owner(p.directory, "ndb-mgmd"));
  if (!p.store.empty()) {
    require(os::exists(p.store) ? os::check_access("directory", p.store)
                                : os::check_place("the metadata log", p.store));
    require(os::check_contents({p.store, is_of_store}, "give the server a directory of its own with --configdir"));
    require(os::check_unlocked(p.store + "/" + os::kMetaFileName + os::kLockSuffix));
  }
  auto log = parse_log_destination(p.log_destination, p.directory);
  if (!log.ok()) refuse(log.failure());
  if (!log->path.empty() && !p.file_text.empty()) require(os::check_place("the cluster log", log->path));
  if (!o.port_file.empty()) require(os::check_place("the port file", o.port_file));
}

}  // namespace ndb::mgmd
