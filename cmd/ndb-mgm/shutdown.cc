#include <algorithm>

#include "base/text.h"
#include "commands.h"
#include "nodes.h"
#include "os/files.h"
#include "wire/trouble.h"

namespace ndb::cli {
namespace {

struct Shutdown final : Command {
  bool data_only = false;
  ChangeOptions change;

  void declare(Options& o) override {
    o.flag("--data-nodes-only", &data_only, "leave the management servers running");
    change.declare(o);
  }

  int run(Tool& tool) override {
    auto status = read_status_for(tool, change);
    if (!status) return tool.fail(status.failure());
    std::vector<NodeId> nodes;
    for (const NodeStatus& n : status->nodes) {
      if (n.linked() && (n.data() || (n.type == "mgm" && !data_only))) nodes.push_back(n.id);
    }
    if (data_only && !data_nodes_run(*status)) return nothing(tool, "no data node is running");
    const auto stays = [](const NodeStatus& n) { return n.data() && n.linked() && !n.stopping; };
    if (data_only && std::none_of(status->nodes.begin(), status->nodes.end(), stays))
      return nothing(tool, "the data nodes are already being stopped");
    const std::string who = node_list(nodes);
    if (!change.dry_run) {
      auto r = tool.order("stop all", {{"abort", "0"}, {"stop", data_only ? "db" : "mgm,db"}},
                          status->stock ? kStockRestartTimeout : kAskTimeout);
      if (!r && r.error() == Error::cluster_stopping) return nothing(tool, "the cluster is already being stopped");
      if (!r) return tool.fail(r.failure());
    }
    const bool awaits = !change.dry_run && !data_only && !status->stock;
    // Afterwards no tool could wait for it, and a server that is started too early finds itself still running.
    constexpr Time kLongest = 300 * kSecond;
    if (awaits) tool.on_interrupt("the shutdown continues");
    if (awaits && !await_no_server(tool, *status, os::monotonic_now() + kLongest))
      return tool.refuse("the cluster is still being stopped; 'ndb-mgm why' says what it waits for", kExitStillRunning);
    const char* what = change.dry_run ? "would stop "
                       : awaits       ? "the cluster has stopped: "
                                      : "the cluster is being stopped: ";
    print_order(tool, what + who, nodes, !change.dry_run, change.dry_run);
    const std::string obstacle = against_durability(*status);
    if (obstacle.empty()) return kExitDone;
    tool.note("warning: " + obstacle + ", so the last commits cannot become durable");
    return change.dry_run ? kExitDone : kExitDegraded;
  }

  static std::string against_durability(const ClusterStatus& s) {
    for (const NodeStatus& n : s.nodes) {
      if (n.silent_s != 0) return fmt::format("node {} does not answer and may still run", n.id);
    }
    if (s.stock || std::ranges::none_of(s.nodes, &NodeStatus::serves)) return {};
    if (s.leader == 0) return s.leaderless();
    for (const NodeStatus& n : s.nodes) {
      if (n.serves() && wire::tells_of_hung_disk(n.doing))
        return fmt::format("the disk of node {} does not answer", n.id);
    }
    return {};
  }

  int nothing(const Tool& tool, const std::string& why) const {
    print_order(tool, "nothing to do: " + why, {}, false, change.dry_run);
    return kExitDone;
  }
};

}  // namespace

std::unique_ptr<Command> make_shutdown() { return make_command<Shutdown>(); }
}  // namespace ndb::cli
