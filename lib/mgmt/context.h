// What the commands of the text protocol see of their server: the cluster as this server knows it, the ways to answer,
// and the state that commands change. Server owns all of it.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "config/config.h"
#include "control/plane.h"
#include "mgmt/access.h"
#include "mgmt/archiver_board.h"
#include "mgmt/backup_watch.h"
#include "mgmt/cluster_log.h"
#include "mgmt/drain_board.h"
#include "mgmt/guest_claims.h"
#include "mgmt/health_board.h"
#include "mgmt/monitor.h"
#include "mgmt/node_ids.h"
#include "mgmt/options.h"
#include "mgmt/orders.h"
#include "mgmt/row_passes.h"
#include "mgmt/sessions.h"
#include "mgmt/surveys.h"
#include "mgmt/table_sizes.h"

namespace ndb::mgmt {

// What depends on how the server has started, and how it ends.
class ServerCore {
 public:
  virtual bool is_current() const = 0;            // what is asked about the catalog can be answered
  virtual bool has_old_catalog() const = 0;       // it has not caught up since its start
  virtual bool caught_up() const = 0;             // with the metadata log
  virtual std::string not_confirmed() const = 0;  // why there is no configuration yet, and which servers are awaited
  virtual std::string no_quorum() const = 0;      // why the log can have no leader; empty: enough voters are reachable
  virtual bool file_is_pending() const = 0;       // the configuration file is yet to be proposed
  virtual bool leaving() const = 0;
  // Ends this server. `alone`: the other servers stay, and must be able to continue without this one.
  virtual void leave(int status, bool alone) = 0;
  virtual void set_live(const std::string& text) = 0;  // `ndb set live`, for what the leader and this server use

 protected:
  ~ServerCore() = default;
};

struct Context {
  // This step.
  const Time& now;
  env::Outbox* const& out;
  const std::shared_ptr<const meta::Catalog>& seen;  // the last one that the control plane told

  const ServerOptions& options;
  ConfigFiles& files;
  control::Plane& plane;
  control::Member& member;  // of the plane, like the next two
  control::Peers& peers;
  control::Leader& leader;
  const std::optional<config::Config>& file;                   // the configuration file, parsed
  const std::shared_ptr<const meta::Catalog>& stored_catalog;  // after all stored entries; may be null
  const meta::Generation& stored_config;                       // as the stored log says, until the catalog is known
  const std::uint64_t& stored_cluster;
  const Time& current_at_latest;  // questions about the catalog wait so long for it

  ServerCore& core;
  Sessions& sessions;
  ClusterLog& log;
  NodeIds& node_ids;
  Orders& orders;
  std::map<std::pair<NodeId, NodeId>, int>& ports;  // told with `set ports`; negative: chosen by the system
  const Monitor& monitor;
  const RowPasses& passes;
  Access& access;
  TableSizes& sizes;
  LoadMonitor& load;
  Surveys& surveys;
  GuestClaims& claims;
  const DrainBoard& drain_board;
  ArchiverBoard& archivers;
  BackupWatch& backups;
  const HealthBoard& health;

  std::shared_ptr<const meta::Catalog> catalog() const { return plane.served_catalog(); }
  std::int64_t now_s() const { return (now + out->unix_offset) / kSecond; }
  void answer(Session& session, std::string_view bytes) const {
    session.busy = false;
    drain_board.write_reply(now, session, bytes, out->link(session.link));
    access.finish(session, bytes);
  }
  void complain(Session& session, const Request& request, const Failure& failure) const {  // the usual reply
    answer(session, Reply(reply_header(request)).failed(failure).done());
  }
  Waiting& wait(Session& session, const Request& request, Time deadline) const {
    return sessions.wait(session, request, deadline);
  }
  void send(env::LinkId link, wire::Type type, Bytes body) const { plane.send(link, type, body); }
};

}  // namespace ndb::mgmt
