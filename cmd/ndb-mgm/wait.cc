#include "base/text.h"
#include "commands.h"
#include "nodes.h"
#include "os/files.h"
#include "os/waiting.h"

namespace ndb::cli {
namespace {

struct Wait final : Command {
  std::vector<std::string> ids;
  std::string state = "in_sync";
  std::uint64_t timeout_s = 120;

  void declare(Options& o) override {
    o.list("nodes", &ids, "node ids; none: all data nodes that are not in reserve", "ID");
    o.choice("--state", &state, "the state to wait for (in_sync)",
             {"in_sync", "started", "joining", "not_started", "down", "stopped", "connected"});
    o.number("--timeout", &timeout_s, "give up waiting (exit 7) after this time (120); 0 = never", "SECONDS");
  }

  int run(Tool& tool) override {
    tool.on_interrupt("nothing was changed");
    const Time deadline = deadline_after(timeout_s, os::monotonic_now());
    auto status = read_status(tool, 10 * kSecond);
    if (!status) return tool.fail(status.failure());
    tool.set_timeout(timeout_s);
    // A restarted server knows no nodes until the metadata log has a leader.
    for (os::Waiting waiting("for a leader of the metadata log");
         !status->stock && status->generation == 0 && os::monotonic_now() < deadline;) {
      waiting.now_for("for the cluster: " + status->leaderless());
      os::Waiting::sleep(50 * kMillisecond);
      status = read_status(tool, 10 * kSecond);
      if (!status) return tool.fail(status.failure());
    }
    if (!status->stock && status->generation == 0) return tool.refuse(status->leaderless(), kExitStillRunning);
    std::vector<NodeId> nodes;
    const bool awaits_all = ids.empty() || names_all(ids);
    if (awaits_all) {
      for (const NodeStatus& n : status->nodes) {
        if (n.data() && !n.disabled) nodes.push_back(n.id);
      }
    } else {
      auto named = named_nodes(*status, ids);
      if (!named) return tool.fail(named.failure());
      nodes = *named;
    }
    if (nodes.empty()) return tool.refuse("there is no data node to wait for");
    const std::string wanted = state_of_word(state);
    ClusterStatus last = *status;
    const auto is_removed = [&](NodeId id) { return has_left(*status, last, id); };
    auto reached = await_state(tool, nodes, wanted, deadline, &last);
    while (awaits_all && reached.error() == Error::no_such_node && std::erase_if(nodes, is_removed) != 0) {
      if (!nodes.empty()) reached = await_state(tool, nodes, wanted, deadline, &last);
    }
    if (!reached) return tool.fail(reached.failure());
    std::string late;
    for (NodeId id : nodes) {
      if (is_removed(id)) continue;
      const NodeStatus* n = last.node(id);
      const std::string is = other_state(last, id, wanted);
      const std::string why = n == nullptr || n->ended.empty() ? "" : " (it ended: " + n->ended + ")";
      if (!is.empty()) late += fmt::format("{}{} is {}{}", late.empty() ? "node " : ", node ", id, is, why);
    }
    if (!*reached) {
      return tool.refuse(fmt::format("still waiting for '{}' after {} s: {}", wanted, timeout_s, late),
                         kExitStillRunning);
    }
    print_order(tool, node_list(nodes) + (nodes.size() == 1 ? " is " : " are ") + wanted, nodes, false, false);
    return kExitDone;
  }
};

}  // namespace

std::unique_ptr<Command> make_wait() { return make_command<Wait>(); }
}  // namespace ndb::cli
