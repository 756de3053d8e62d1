// ndb_waiter: waits until the data nodes are in one state.
#include <algorithm>
#include <map>

#include "base/text.h"
#include "admin/status.h"
#include "cli/node_list.h"
#include "os/files.h"
#include "os/waiting.h"
#include "programs.h"

namespace ndb::cli {
namespace {

constexpr int kExitNoServer = 3;
using States = std::map<NodeId, std::string_view>;

std::string_view ndb_state(const ClusterStatus& s, const NodeStatus& n) {
  constexpr std::uint64_t kServes = 101;  // its phase, by its own word
  if (!n.connected) return "NO_CONTACT";
  if (n.stopping || n.state == "down") return "SHUTTING_DOWN";
  if (n.state == "not_started") return "NOT_STARTED";
  if (n.state != "in_sync" || (!s.stock && n.phase < kServes)) return "STARTING";
  if (!s.grants_leases()) return "UNKNOWN";
  return s.single_user != 0 || n.doing == "single user mode" ? "SINGLEUSER" : "STARTED";
}

class Waiter {
 public:
  Waiter(Tool& tool, std::vector<NodeId> only, std::vector<NodeId> except)
      : tool_(tool), only_(std::move(only)), except_(std::move(except)) {}

  int run() {
    // Nodes that are all starting will get there, so the timeout begins again for them, as in NDB.
    constexpr int kExtensions = 10;
    const Time timeout = std::clamp<std::int64_t>(arguments_.number("timeout", 120), 0, INT32_MAX) * kSecond;
    const Time began = os::monotonic_now();
    Time deadline = timeout == 0 ? kNever : began + timeout;
    os::Waiting waiting("for the data nodes");
    for (int extensions = 0;; os::Waiting::sleep(100 * kMillisecond)) {
      const Failure failure = look();
      if (failure.error == Error::not_authorised) return no_server(failure);
      if (failure && !answered_) return no_server(failure);
      const std::vector<NodeId> late = late_nodes();
      if (!failure && !states_.empty() && late.empty()) return report(kExitDone);
      if (have_all_left_) return report(wanted_ == "NO_CONTACT" ? kExitDone : kExitRefused);
      const Time now = os::monotonic_now();
      if (!late.empty()) waiting.now_for(fmt::format("for {} to be {}", node_list(late), wanted_));
      if (now < deadline) continue;
      if (failure) return no_server(failure);
      const bool starting = std::ranges::all_of(late, [&](NodeId id) { return states_[id] == "STARTING"; });
      if (wanted_ != "STARTED" || late.empty() || !starting || extensions++ == kExtensions) return report(kExitRefused);
      deadline = now + timeout;
    }
  }

 private:
  Failure look() {
    const auto status = read_status(tool_);
    answered_ = answered_ || exit_status(status.error()) != kExitUnreachable;
    if (!status) return status.failure();
    States now;
    for (const NodeStatus& n : status->nodes) {
      const bool named = only_.empty() ? !n.disabled : std::ranges::count(only_, n.id) != 0;
      if (n.data() && named && std::ranges::count(except_, n.id) == 0) now[n.id] = ndb_state(*status, n);
    }
    for (const auto& [id, state] : now) {
      if (verbose_ > 1 && states_[id] != state) print_line(fmt::format("Node {}: {}", id, state));
    }
    if (!now.empty()) has_seen_nodes_ = true;
    // A restarted server knows no generation, and no nodes, until the metadata log has a leader.
    have_all_left_ = has_seen_nodes_ && now.empty() && (status->stock || status->generation != 0);
    states_ = std::move(now);
    return {};
  }

  std::vector<NodeId> late_nodes() const {
    std::vector<NodeId> late;
    for (const auto& [id, state] : states_) {
      if (state != wanted_) late.push_back(id);
    }
    return late;
  }

  int report(int status) const {
    if (states_.empty()) tool_.note("there is no data node to wait for");
    for (const auto& [id, state] : verbose_ > 0 ? states_ : States()) {
      print_line(fmt::format("Node {}: {}{}", id, state, state == wanted_ ? "" : " (waited for " + wanted_ + ")"));
    }
    return status;
  }

  int no_server(const Failure& failure) const {
    const auto servers = find_connectstring(tool_.connectstring);
    if (servers && failure.error == Error::unreachable)
      std::fprintf(stderr, "Connection to nodeid=%u,%s failed\n", unsigned{servers->node_id}, servers->text.c_str());
    else
      tool_.fail(failure);
    return kExitNoServer;
  }

  Tool& tool_;
  const compat::Arguments& arguments_ = ndb_arguments();
  const std::vector<NodeId> only_, except_;
  const std::int64_t verbose_ = arguments_.number("verbose", 1);
  const std::string wanted_ = arguments_.flag("no-contact")    ? "NO_CONTACT"
                              : arguments_.flag("not-started") ? "NOT_STARTED"
                              : arguments_.flag("single-user") ? "SINGLEUSER"
                                                               : "STARTED";
  States states_;
  bool has_seen_nodes_ = false, have_all_left_ = false;
  bool answered_ = false;  // a management server has, at some time
};

}  // namespace

int run_waiter(Tool& tool) {
  auto only = parse_node_list(ndb_arguments().text("wait-nodes"));
  auto except = parse_node_list(ndb_arguments().text("nowait-nodes"));
  if (!only || !except) return tool.usage((only ? except : only).failure().sentence());
  if (!only->empty() && !except->empty()) return tool.usage("--wait-nodes and --nowait-nodes exclude each other");
  return Waiter(tool, std::move(*only), std::move(*except)).run();
}

}  // namespace ndb::cli
