// What the orders to nodes share: naming nodes, giving the order, waiting for what follows.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "admin/status.h"
#include "cli/tool.h"

namespace ndb::cli {

inline constexpr Time kStockRestartTimeout = 600 * kSecond;  // a stock server answers when the order is carried out

inline constexpr Time kPatience = 60 * kSecond;  // with a management server that restarts meanwhile

// "3 4" or "3,4" or "all" (all data nodes that are connected); fails for unknown nodes and for none.
Result<std::vector<NodeId>> named_nodes(const ClusterStatus& status, const std::vector<std::string>& words);
bool names_all(const std::vector<std::string>& words);
// Some data node is up, or is not known to be down.
bool data_nodes_run(const ClusterStatus& status);

// The cluster's status before an order; fails when --if-version does not hold.
Result<ClusterStatus> read_status_for(Tool& tool, const ChangeOptions& change);

enum class OrderKind { start, stop, restart };
struct OrderTo {
  OrderKind kind = OrderKind::restart;
  std::vector<NodeId> nodes;
  bool all = false, initial = false, nostart = false, abort = false, force = false;
};
// To our server or a stock one.
Failure give_order(Tool& tool, const ClusterStatus& status, const OrderTo& order);
// The nodes that are not yet in the ordered state. For a restart: all of them.
std::vector<NodeId> left_to_do(const ClusterStatus& status, const OrderTo& order);
// Sends the order, and returns the nodes it was sent to. A refusal is checked against a fresh status: `status`.
Result<std::vector<NodeId>> order_the_rest(Tool& tool, ClusterStatus* status, OrderTo order);
// "nothing to do: nodes 2, 3 are down, node 4 is stopping"
std::string nothing_to_do(const ClusterStatus& status, const std::vector<NodeId>& nodes);
// Predicts the server's refusal without sending the order, for --dry-run.
Failure foresee(const ClusterStatus& status, const OrderTo& order);
// The same for what only the server knows: the votes, and the orders that it has given.
Failure ask_for_objection(Tool& tool, const ClusterStatus& status, const OrderTo& order);

// Waits until the node has ended since `before` was read and is in_sync again and has applied the metadata log that
// far; with nostart until it waits to be started.
struct Restarted {
  NodeStatus node;
  bool reached = false;  // false: the deadline has passed, or its process has ended for good; node is as last seen
};
Result<Restarted> await_restart(Tool& tool, const NodeStatus& before, bool stock, bool nostart, Time deadline);
// After a restart with --initial. A node keeps its files if it finds at its stop that they may be the last copy.
Failure check_files_are_new(const NodeStatus& before, const NodeStatus& after);

// A line for people, or an object for programs: {"format_version":1,"changed":..,"dry_run":..,"nodes":[..]}.
void print_order(const Tool& tool, const std::string& text, const std::vector<NodeId>& nodes, bool changed,
                 bool dry_run);

// States for `wait`: in_sync, started, down, stopped, not_started, connected, joining. Empty: no such word.
std::string state_of_word(const std::string& word);
// What keeps a node from counting as in this state, to follow "is": "down", "silent". Empty: it is in that state.
std::string other_state(const ClusterStatus& status, NodeId id, const std::string& state);
// Whether the configuration has lost the node since `before`. Another kind of node may have its id by now.
bool has_left(const ClusterStatus& before, const ClusterStatus& now, NodeId id);
// The state "gone" is "down", or without contact while no leader could record it.
// Waits until all nodes are in the state; false when the deadline passed first. A node that leaves the configuration is
// down, and fails any other wait with no_such_node. `last`: a status that has the nodes; afterwards, the newest one.
Result<bool> await_state(Tool& tool, const std::vector<NodeId>& nodes, const std::string& state, Time deadline,
                         ClusterStatus* last, Time patience = kPatience);
// Waits until no management server answers any more; false when the deadline passed first.
bool await_no_server(Tool& tool, const ClusterStatus& status, Time deadline);

inline Time deadline_after(std::uint64_t seconds, Time now) {
  return seconds == 0 ? kNever : now + static_cast<Time>(seconds) * kSecond;
}

}  // namespace ndb::cli
