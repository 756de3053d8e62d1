// What ndb-converge knows of a cluster, the steps that it can take, and what each step does to that knowledge.
// Everything in this folder is pure (docs/decisions/0067-converge.md).
#pragma once
#include <array>
#include <optional>
#include <set>

#include "admin/pending.h"
#include "admin/status.h"
#include "config/config.h"

namespace ndb::admin::converge {

// What limits a move of rows, whatever the groups. 0: not known.
struct Grain {
  std::uint64_t common_bytes = 0;  // that every group holds, such as copies of fully replicated tables
  std::uint64_t bucket_bytes = 0;  // of the largest bucket, which no move splits
  std::uint64_t lot_percent = 0;   // of all rows: so many move at the same time
};

struct State {
  ClusterStatus status;
  config::Config config;
  std::map<NodeId, PendingRestart> pending;
  bool is_spread = true;                   // a reorganisation of all tables would move nothing
  std::map<GroupId, std::uint64_t> bytes;  // of each group's rows, in one member's memory
  Grain grain{};
  std::map<GroupId, std::uint64_t> workers{};  // over which its rows lie, if a restart has changed their number
  std::set<NodeId> unlisted{};                 // of `pending`: `rolling-restart --pending` does not know of them
  std::map<NodeId, config::Values> live{};     // from `ndb-config set --live`
  std::map<std::uint64_t, std::vector<GroupId>> moves{};  // the jobs that move rows or are to, and what they drain
};

enum class Action : std::uint8_t {
  configure,  // `text`; `nodes` are management servers that restart for it
  withdraw,   // the live values of `parameter`
  start,      // `nodes`
  restart,    // `nodes`
  add,        // a node to a group
  create,     // a group of `nodes`
  release,    // a node from a group, because another one needs it
  remove,     // a node from a group
  drain,      // `groups`, and drop them
  spread,     // all tables
  retire,     // stop `nodes`, and apply `text`, which lacks them
  wait,       // for the running job
  cancel,     // `job`, which drains `groups`
};
inline constexpr std::array<std::string_view, 13> kActionNames{"configure", "withdraw", "start",  "restart", "add",
                                                               "create",    "release",  "remove", "drain",   "spread",
                                                               "retire",    "wait",     "cancel"};

struct Step {
  Action action = Action::wait;
  std::string reason{};  // what differs
  std::vector<NodeId> nodes{};
  std::vector<GroupId> groups{};
  std::string text{};   // of a configuration
  NodeId replaces = 0;  // add: the node is a spare, and steps in for this one
  std::string parameter{};
  std::uint64_t job = 0;
  bool replaces_running = false;  // that node need not be down
  friend bool operator==(const Step&, const Step&) = default;
};

// The state after the step has succeeded. REQUIRES: it was planned for this state.
void take_step(State* state, const Step& step);

// After the node's next start. Of a node that its host sizes, and that has not said how: the most that it can have.
std::uint64_t data_memory(const config::Config& config, const ClusterStatus& status, NodeId node);
// The DataMemory of each group's smallest member.
std::map<GroupId, std::uint64_t> capacities(const State& state);
// State::bytes after the rows have been spread over all groups but these.
std::map<GroupId, std::uint64_t> bytes_after_move(const State& state, const std::vector<GroupId>& drained);
// Whether the node, as it is configured, can start with the group's rows.
Failure check_room_of_member(const State& state, NodeId node, GroupId group);
// Whether the other groups can take their share.
Failure check_room_to_serve(const State& state, NodeId node, GroupId group);  // and still to take inserts
Failure check_room_for_move(const State& state, const std::vector<GroupId>& drained);
// After a change of this parameter, a management server would not find its way back from a restart.
bool moves_server(std::string_view parameter);
GroupId lowest_free_group(const ClusterStatus& status);

}  // namespace ndb::admin::converge
