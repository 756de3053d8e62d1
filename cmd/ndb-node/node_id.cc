#include "node_id.h"

#include <algorithm>
#include <memory>
#include <set>

#include "base/text.h"
#include "config/config.h"
#include "disk/sqlite_log_store.h"
#include "earlier_files.h"
#include "os/files.h"
#include "patience.h"
#include "server_memory.h"

namespace ndb::node_program {

namespace {

// An id, and the session that keeps it reserved.
struct Reservation {
  std::unique_ptr<admin::Management> session;
  NodeId id = 0;
};

// `wanted` 0: any.
Result<Reservation> reserve(const admin::ConnectString& servers, NodeId wanted) {
  constexpr std::uint32_t kVersion = 8 << 16 | 4 << 8 | 8;
  auto session = std::make_unique<admin::Management>(servers);
  const auto reply = session->ask("get nodeid", {{"version", std::to_string(kVersion)},
                                                 {"nodetype", "0"},
                                                 {"nodeid", std::to_string(wanted)},
                                                 {"user", "mysqld"},
                                                 {"password", "mysqld"},
                                                 {"public key", "a public key"},
                                                 {"timeout", "0"},
                                                 {"log_event", "0"}});
  if (reply) return Reservation{std::move(session), static_cast<NodeId>(config::to_number(reply->value("nodeid")))};
  const auto code = static_cast<Error>(config::to_number(session->last_reply().value("error_code")));
  return code == Error::ok ? reply.failure() : Failure{code, reply.failure().text};
}

// The data nodes whose files are where this process would look for them.
struct LocalFiles {
  std::set<NodeId> idle, in_use;
};

Result<LocalFiles> find_files(const Reservation& r, const Options& o) {
  const auto reply = r.session->ask("ndb get config", {{"node", std::to_string(r.id)}});
  if (!reply) return reply.failure();
  const config::Config config = config::parse_any(reply->bulk).config;
  LocalFiles found;
  for (const config::Node& n : config.nodes) {
    if (n.kind != config::Kind::ndbd) continue;
    const std::string directory =
        file_system_of(o.data_dir.empty() ? config::settings_of(config, n).file_system_path : o.data_dir, n.id);
    if (os::lock_holder(directory + "/" + kLock)) {
      found.in_use.insert(n.id);
    } else if (os::exists(directory + "/" + os::kMetaFileName) || os::exists(directory + "/w0")) {
      if (!o.data_dir.empty() || config::effective(config, n, "Dedicated") != "1") found.idle.insert(n.id);
    }
  }
  return found;
}

// Exchanges `any` for an id whose files are here.
Result<Reservation> prefer_own(const admin::ConnectString& servers, Reservation any, const LocalFiles& files,
                               const Options& o) {
  // Without --datadir every id has its own place, and a node that is to be empty has no files to find.
  if (files.idle.contains(any.id) || (o.initial && o.data_dir.empty())) return any;
  Failure taken;
  for (const NodeId id : files.idle) {
    auto own = reserve(servers, id);
    if (own) return own;
    if (is_temporary(own.error())) taken = own.failure();
  }
  if (!taken || o.data_dir.empty()) return any;
  return Failure{taken.error, "'" + o.data_dir + "' holds the files of a node whose " + taken.sentence()};
}

Result<Reservation> reserve_best(const admin::ConnectString& servers, const Options& o) {
  std::vector<Reservation> passed_over;  // kept, so that the server offers another one
  while (passed_over.size() < limits::kDataNodeIdMax) {
    auto any = reserve(servers, 0);
    if (!any) return any;
    const auto files = find_files(*any, o);
    if (!files) return files.failure();
    if (!files->in_use.contains(any->id)) return prefer_own(servers, std::move(*any), *files, o);
    passed_over.push_back(std::move(*any));
  }
  return Failure{Error::no_free_node_id, {}};
}

}  // namespace

Result<NodeId> obtain_node_id(const admin::ConnectString& servers, const Options& o) {
  Patience patience(servers, o);
  while (true) {
    auto r = reserve_best(servers_in_reach(servers, o), o);
    if (r) {
      // Never closed: the process forks before the node connects, and its copy of the session must not be ended.
      static admin::Management* kept = nullptr;
      kept = r->session.release();
      NDB_CHECK(kept != nullptr);
      return r->id;
    }
    const bool may_change = is_temporary(r.error()) || r.error() == Error::no_such_generation;
    if (may_change && patience.pause(r.failure())) continue;
    if (r.error() != Error::no_free_node_id) return r.failure();
    return Failure{r.error(), r.failure().sentence() + "; 'ndb-mgm show' lists the nodes and their hosts"};
  }
}

}  // namespace ndb::node_program
