// The state of a cluster as people and tools see it: read from the JSON of `ndb status`. A stock management server
// tells less (admin/status.h).
#pragma once
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "base/errors.h"
#include "base/ids.h"
#include "view/activity.h"
#include "view/certificates.h"
#include "view/disk_data.h"
#include "view/recovery.h"
#include "wire/node_health.h"

namespace ndb::view {

struct NodeStatus {
  NodeId id = 0;
  std::string type;  // data, api, mgm
  std::string host, address;
  // down        no contact, or gone           not_started  waits after --nostart
  // joining     starts, or fetches its rows   in_sync      serves
  // connected   of API nodes and management servers; disabled: kept in reserve
  // free        of API nodes: no client uses this id
  std::string state;
  std::optional<GroupId> group;
  bool connected = false, disabled = false;
  std::uint64_t silent_s = 0;  // not `connected`: its link is open, but it has not answered for this long
  bool too_old = false;        // refused, because its program does not know the cluster's feature level
  std::string member_id;       // in the metadata log, while it is linked; a new one shows that its files are new
  bool vote = false;           // in the metadata log
  bool removed = false;        // it was taken out of its node group, and has been in none since
  std::optional<GroupId> reserved_in;  // the configuration keeps a place for it in this group
  std::vector<std::uint64_t> backups;  // leaving or removed: those of which it holds a part
  bool stopping = false;               // told to stop or to restart, and still there
  bool restarting = false;             // of these: told to restart; a stock server does not tell
  std::uint64_t incarnation = 0, generation = 0, version = 0, port = 0, workers = 0;
  std::optional<std::uint64_t> memory_used, memory_total, rows;
  std::optional<std::uint64_t> memory_configured;  // for its next start
  std::optional<Epoch> feed_position;              // of the slowest change feed that reads it
  std::uint64_t phase = 0, percent = 0;
  std::optional<std::uint64_t> seconds_left;  // of what it is doing, as far as it can tell
  std::string doing;
  std::string ended;              // the last message of its process, when that has ended; empty: not known
  std::vector<std::string> kept;  // "name=value": what it keeps until its next start (`fresh`)
  bool keeps(const std::string& parameter) const {
    return std::ranges::any_of(kept, [&](const std::string& k) { return k.starts_with(parameter + "="); });
  }
  std::optional<std::uint64_t> longest_step_us;  // of the last minute or two
  std::string longest_step;                      // the same in words
  // Of the last second; nothing: not known.
  std::optional<std::uint64_t> reads_per_s, writes_per_s, read_p99_us, transaction_p99_us;
  std::int64_t dynamic_id = 0;             // of a stock server's data nodes: the lowest one's is their master
  std::uint64_t ndb_version = 0;           // as a stock server packs it
  std::uint32_t zone = 0;                  // LocationDomainId
  std::optional<std::uint64_t> disk_free;  // bytes, where its checkpoints are

  bool spare = false;                         // meta::spares_of()
  NodeId replaces = 0;                        // meta::Node::replaces
  std::optional<std::uint64_t> failed_for_s;  // nothing: it runs, or may have been stopped

  struct Outage {  // meta::Outage
    std::uint64_t age_s = 0;
    bool is_crash = false;
    NDB_FIELDS(age_s, is_crash)
  };
  struct Health {
    std::vector<Outage> outages;  // oldest first
    std::uint64_t stalls = 0, longest_stall_ms = 0;
    std::string stranded;  // why it could not find the cluster after a restart; empty: it could
    NDB_FIELDS(outages, stalls, longest_stall_ms, stranded)
  };
  Health health;

  bool data() const { return type == "data"; }
  bool serves() const { return state == "in_sync" && connected; }  // without a leader, the dead stay "in_sync"
  bool linked() const { return connected || silent_s != 0; }       // its process exists, as far as is known
  bool up() const { return state == "in_sync" || state == "connected"; }
};

struct ClusterStatus {
  bool stock = false;
  std::string name, identity, json;  // the server's own words; empty for a stock one
  std::uint64_t feature_level = 0;
  Epoch durable_epoch = 0;
  std::uint64_t version = 0, view = 0, changed_version = 0, generation = 0, job = 0, replicas = 0;
  bool started = false;
  std::vector<Expiry> expiries;  // of certificates
  NodeId full_disk = 0;          // the management server that answered, if its disk is full
  std::string tls_trouble;       // the last failed handshake of the last ten minutes
  std::string no_quorum;         // why the leader is unknown; may be empty
  NodeId leader = 0, answering = 0, single_user = 0;
  std::vector<NodeStatus> nodes;  // by id
  struct Group {
    GroupId id = 0;
    std::vector<NodeId> members;
    bool spare = false;                         // other groups hold all rows: the cluster serves without it
    std::string lacks_copy_of{};                // a fully replicated table
    std::vector<NodeId> entering{}, leaving{};  // of the members
    bool drained = false;                       // it gets no new fragment
  };
  std::vector<Group> groups;
  struct Client {
    NodeId node = 0;  // 0: it has no node id
    std::string address;
    std::vector<NodeId> data_nodes;
  };
  std::vector<Client> clients;  // only with `fresh`
  std::uint64_t clients_left_out = 0;
  std::vector<wire::ClientInfo> sql_servers;
  std::string page;   // the address of the answering server's status page; empty: it has none
  Activity activity;  // empty unless it was added (admin/activity.h)
  std::vector<wire::ServerNote> server_notes;
  std::vector<wire::Stranded> stranded_sql_servers;
  struct Imbalance {  // why a group is fuller than others
    GroupId group = 0;
    std::string sentence, advice;
  };
  std::vector<Imbalance> imbalances;  // empty unless they were added (admin/placement.h)
  DiskData disk;
  Recovery recovery;
  struct Sealed {  // tables that are about to be dropped or truncated
    std::uint64_t tables = 0;
    std::string first;
    bool truncates = false;  // of the first
  } sealed;

  const NodeStatus* node(NodeId id) const;
  const Group* group(GroupId id) const;
  bool has_jobs() const { return !stock && leader != 0; }      // they can be listed, and are not stale
  std::string leaderless() const;                              // "no leader of the metadata log is known", and why
  bool grants_leases() const { return stock || leader != 0; }  // else no data node can serve, whatever its state
  bool refuses_writes(const Group& g) const;                   // a member that serves has nearly no redo log left
  // A member that serves besides `but` and `others`. True for nodes outside groups.
  bool group_survives(NodeId but, const std::vector<NodeId>& others = {}) const;
  // "node group 0 has no running member: nodes 1, 2 are down"; empty when every group has one. It is about the
  // spare groups, or about the others.
  std::string missing_groups(bool spare = false) const;
  // Data nodes in the order in which they are restarted: first members of all groups, second members, .., those
  // without a group. Nodes in reserve are left out.
  std::vector<NodeId> restart_order() const;
};

// The members that serve and are not leaving.
std::vector<NodeId> sound_members(const ClusterStatus& status, const ClusterStatus::Group& group);

Result<ClusterStatus> parse_status(std::string_view json);  // of `ndb status`

}  // namespace ndb::view
