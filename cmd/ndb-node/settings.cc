// The node's settings, from the configuration that a management server has.
#include <cstdlib>
#include <utility>

#include "base/text.h"
#include "config/config.h"
#include "config/image.h"
#include "patience.h"
#include "server_memory.h"
#include "program.h"
#include "log/stored.h"
#include "os/daemon.h"
#include "os/files.h"
#include "disk/sqlite_log_read.h"
#include "disk/sqlite_log_store.h"

namespace ndb::node_program {

namespace {

// `disabled`: the nodes in reserve as the server knows them now; empty: the text decides.
bool kept_in_reserve(const config::Config& config, const config::Node& n, const std::string& disabled) {
  if (disabled.empty()) return config::in_reserve(config, n);
  return (" " + disabled + " ").find(fmt::format(" {} ", n.id)) != std::string::npos;
}

HostShare host_share_of(const config::Config& config, const config::Node& self) {
  const std::string host = config::effective(config, self, "HostName");
  HostShare share;
  for (const config::Node& n : config.nodes) {
    const bool other = n.kind == config::Kind::ndbd && n.id != self.id && !config::in_reserve(config, n);
    if (!other || host.empty() || !same_name(config::effective(config, n, "HostName"), host)) continue;
    share.nodes++;
    if (n.id < self.id) share.place++;
  }
  return share;
}

Result<Settings> settings_for(NodeId id, const std::string& text, const std::string& disabled) {
  config::ParseResult parsed = config::parse_running(text);
  if (!parsed.ok()) return Failure{Error::internal, "the management server's configuration cannot be read"};
  const config::Node* n = parsed.config.find(id);
  if (n == nullptr || n->kind != config::Kind::ndbd) {
    return Failure{Error::wrong_node_id, fmt::format("node id {} is not a data node of the configuration", id)};
  }
  if (kept_in_reserve(parsed.config, *n, disabled)) {
    return Failure{Error::bad_node_state,
                   fmt::format("node {} is kept in reserve; take it out with 'ndb-mgm enable' first", id)};
  }
  Settings s{config::settings_of(parsed.config, *n), 0, 0, {}};
  s.host_share = host_share_of(parsed.config, *n);
  for (const config::Node& server : parsed.config.nodes) {
    if (server.kind != config::Kind::ndb_mgmd || config::is_inactive(parsed.config, server)) continue;
    const auto value = [&](const char* name) { return config::effective(parsed.config, server, name); };
    s.configured.push_back(
        {server.id, value("HostName"), static_cast<std::uint16_t>(config::to_number(value("PortNumber")))});
  }
  return s;
}

// `directory`: that of ndb_<id>_fs.
Result<Settings> settings_in_files(const std::string& directory, NodeId id) {
  const std::string path = file_system_of(directory, id) + "/" + os::kMetaFileName;
  const auto state = os::read_log_file(path);
  if (!state) return state.failure();
  const log::Stored stored = log::look_at(*state);
  if (stored.generation.image == nullptr) return Failure{Error::not_ready, "'" + path + "' holds no configuration"};
  auto s = settings_for(id, stored.generation.image->text, "none");
  if (!s) return s;
  s->cluster = stored.cluster;
  s->generation = stored.generation.number;
  s->first_replicas = stored.expected->replicas;
  s->servers = control::Peers::servers_of(*stored.generation.image);
  return s;
}

// The server may have lost its files. If the node's own are of a cluster of the same kind, it goes on with them, and
// the server joins that cluster when the node calls it.
void prefer_own_cluster(NodeId id, const Options& o, Settings* settings) {
  const auto own = settings_in_files(o.data_dir.empty() ? settings->file_system_path : o.data_dir, id);
  if (!own || own->cluster == settings->cluster) return;
  if (own->replicas != settings->replicas && own->first_replicas != settings->replicas) return;
  const Settings served = std::exchange(*settings, *own);
  // The cluster may have moved with its files, and the server's file says where it is now.
  settings->host = served.host;
  settings->port = served.port;
  settings->data_dir = served.data_dir;
  settings->file_system_path = served.file_system_path;
  settings->data_files_path = served.data_files_path;
  settings->backup_dir = served.backup_dir;
}

// How far the metadata in this directory reaches; 0 = it has none of this cluster. Files that are in use count as the
// newest, damaged ones as the oldest: those lose to any readable copy, but not to an empty directory.
Version version_in(const std::string& directory, NodeId id, std::uint64_t cluster) {
  const std::string files = file_system_of(directory, id), metadata = files + "/" + os::kMetaFileName;
  if (!os::exists(metadata)) return os::exists(files + "/w0") ? 1 : 0;
  const auto state = os::read_log_file(metadata);
  if (!state) return state.error() == Error::in_use ? UINT64_MAX : 1;
  const log::Stored stored = log::look_at(*state);
  return stored.cluster == cluster ? stored.last_index : 0;
}

// A new FileSystemPath needs --initial, unless the files were moved there. A stopped cluster would lack its rows.
void keep_last_path(NodeId id, const std::string& path, std::uint64_t generation, Settings* s) {
  if (path.empty() || path == s->file_system_path) return;
  if (version_in(path, id, s->cluster) <= version_in(s->file_system_path, id, s->cluster)) return;
  if (s->data_files_path == s->file_system_path) s->data_files_path = path;
  s->file_system_path = path;
  s->generation = generation;
  s->keeps_layout = true;
}

void call_first(const client::Endpoint& remembered, Settings* s) {
  for (const control::Peers::Server& server : s->configured) {
    if (server.host == remembered.host && server.port == remembered.port) s->servers.push_back(server);
  }
}

}  // namespace

Result<Settings> fetch_settings(const admin::ConnectString& servers, NodeId id, const Options& o) {
  Patience patience(servers, o);
  while (true) {
    const admin::ConnectString in_reach = servers_in_reach(servers, o);
    admin::Management m(in_reach);
    auto reply = m.ask("ndb get config", {{"generation", "0"}, {"effective", "0"}, {"node", std::to_string(id)}});
    if (reply.ok() && !reply->bulk.empty()) {
      auto s = settings_for(id, reply->bulk, reply->value("disabled"));
      const bool unsure = !reply->value("no_leader").empty() || !reply->value("provisional").empty();
      if (s.error() == Error::bad_node_state && unsure) {
        // This server may have missed that it was enabled, and the log may need its vote.
        const auto enabled = settings_for(id, reply->bulk, "none");
        if (enabled && settings_in_files(o.data_dir.empty() ? enabled->file_system_path : o.data_dir, id)) s = enabled;
      }
      if (!s.ok()) return s;
      s->cluster = std::strtoull(reply->value("cluster_id").c_str(), nullptr, 10);
      s->generation = std::strtoull(reply->value("generation").c_str(), nullptr, 10);
      s->committed = std::strtoull(reply->value("committed").c_str(), nullptr, 10);
      s->running_at = reply->value("running_at");
      s->last_copy = !reply->value("last_copy").empty();
      s->no_room = reply->value("no_room");
      s->led = reply->value("no_leader").empty();
      s->provisional = !reply->value("provisional").empty();
      const std::uint64_t last_generation = std::strtoull(reply->value("last_generation").c_str(), nullptr, 10);
      if (!o.initial && o.data_dir.empty()) keep_last_path(id, reply->value("last_path"), last_generation, &*s);
      if (in_reach.text != servers.text) call_first(in_reach.servers.front(), &*s);
      if (s->provisional && !o.initial) prefer_own_cluster(id, o, &*s);
      if (s->cluster != 0 || !s->provisional) return s;
    }
    const Failure why =
        reply.ok() ? Failure{Error::not_ready, "the configuration is not confirmed yet"} : reply.failure();
    if (!is_temporary(why.error) && why.error != Error::no_such_generation) return why;
    if (!patience.pause(why)) return why;
  }
}

Result<Settings> stored_settings(const admin::ConnectString& servers, NodeId id, const Options& o) {
  const auto own = settings_in_files(o.data_dir, id);
  if (!own) return own;
  Options once = o;
  once.connect_retries = 0;
  if (const auto served = fetch_settings(servers, id, once); served && served->led && !served->provisional) {
    return Failure{
        Error::illegal_change,
        served->cluster == own->cluster
            ? "the metadata log has a leader; start the node without --force-quorum"
            : "the management server has begun another cluster; stop it, and start it with --initial after this node"};
  }
  return own;
}

}  // namespace ndb::node_program
