// What the classes of a client share: its options, the catalog, the next tick, and the reasons to fetch a newer
// catalog.
#pragma once
#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/prng.h"
#include "client/reads/moment.h"
#include "client/types.h"
#include "env/identity.h"
#include "env/limits.h"
#include "meta/catalog.h"
#include "wire/client_names.h"

namespace ndb::client {

// An owner that has not stepped the machine for so long has paused. That uses up no deadline.
inline constexpr Time kOwnerPause = 100 * kMillisecond;

struct ClientOptions {
  std::uint64_t session = 0;                     // 64 random bits, not 0: TxnId::session of all its transactions
  std::uint64_t seed = 0;                        // of pauses
  NodeId node = 0;                               // API node id, or 0
  std::vector<Endpoint> management;              // servers that are asked for the catalog, by the text protocol
  std::vector<Endpoint> data_nodes;              // asked for the first catalog when no management server answers
  std::shared_ptr<const meta::Catalog> catalog;  // when it is known already
  std::uint32_t slots = 1024;                    // at most limits::kClientSlotsMax
  Time deadline = limits::kClientDeadline;
  std::size_t portion_bytes = limits::kReadBytesMax / 2;   // of a large request (portion.h)
  bool replays = false;                                    // it restores or replicates: Intent::replay (write_plan.h)
  bool (*is_local)(const std::string& address) = nullptr;  // fully replicated tables are read from such a node's group
  // Fail earlier when the primary of a row cannot be reached for so long; for two fifths of it when all members of its
  // node group are down. Not while another member answers and might take over.
  Time node_patience = kNever;
  // For each host, the name or address of this one from which it is called; the key "" stands for all other hosts.
  std::map<std::string, std::string> bind_addresses{};
  wire::ClientName name{};     // for operators
  bool outlives_nodes = true;  // false: a transaction fails with its data node, and planned work waits for it
};

// Counted since the start.
struct ClientCounts {
  std::uint64_t sent = 0, answered = 0, retries = 0, outcomes_asked = 0, catalogs = 0, catalog_answers = 0,
                links_lost = 0;
  std::uint64_t scan_waits = 0;                   // for the rows of a scan or of look-ups, which `sent` does not count
  std::uint64_t replays = 0, failed_replays = 0;  // of transactions
  std::uint64_t leased_reads = 0;                 // that needed no request
};

struct Context {
  explicit Context(ClientOptions o) : options(std::move(o)), prng(options.seed) {}

  const ClientOptions options;
  Prng prng;
  ClientCounts counts;
  Epoch epoch = 0;      // the newest one of any answer
  std::string trouble;  // why the last attempt to reach a node failed

  std::shared_ptr<const env::Identity> rights;  // from the newest link; null until a data node has sent them

  // ---- the catalog; null until one is known
  std::shared_ptr<const meta::Catalog> catalog;
  std::shared_ptr<const Routing> routing;  // a scan keeps the one that it began with
  void set_catalog(std::shared_ptr<const meta::Catalog> c) {
    routing = std::make_shared<Routing>(c, !for_sql_server && !options.replays);
    catalog = std::move(c);
  }

  std::map<std::uint64_t, std::shared_ptr<const Moment>> moments;       // of the open snapshots, by number
  std::shared_ptr<const Moment> moment(std::uint64_t snapshot) const {  // null: it has ended
    const auto found = moments.find(snapshot);
    return found == moments.end() ? nullptr : found->second;
  }

  // ---- reasons to look for a newer one (CatalogFetcher)
  bool refresh_now = false;
  bool late = false;     // a node is slow to answer; a newer catalog may say that it is gone
  View wanted_view = 0;  // the newest view that any node has mentioned
  void refresh() { refresh_now = true; }
  void saw_view(View v) {
    if (!catalog || v <= catalog->view || v <= wanted_view) return;
    wanted_view = v;
    refresh();
  }

  bool follows_rebuilds = false;  // rebuilt_table.h

  // ---- retries
  Time next_tick = 0;
  bool for_sql_server = false;  // Cluster::act_for_sql_server()
  bool retry_now = false;       // the next tick repeats all requests that pause
  void retry_all(Time now) {
    retry_now = true;
    next_tick = std::min(next_tick, now);
  }
  // A randomised pause that doubles with each attempt.
  Time draw_pause(int attempts) {
    const Time most = std::min<Time>(limits::kClientBackOffMin << std::min(attempts, 6), limits::kClientBackOffMax);
    return most / 2 + static_cast<Time>(prng.below(static_cast<std::uint64_t>(most / 2) + 1));
  }
  // Schedules a tick after such a pause, and returns its time.
  Time back_off(Time now, int attempts) {
    const Time at = now + draw_pause(attempts);
    next_tick = std::min(next_tick, at);
    return at;
  }
};

}  // namespace ndb::client
