// Data nodes in reserve: in the configuration, and ignored until they are enabled.
#include "base/text.h"
#include "commands.h"
#include "nodes.h"
#include "admin/config.h"
#include "admin/members.h"
#include "cli/progress.h"
#include "config/stock_patch.h"
#include "os/files.h"

namespace ndb::cli {
namespace {

class Reserve : public Command {
 public:
  explicit Reserve(bool enable) : enable_(enable) {}

  void declare(Options& o) override {
    o.number("node", &node_, "a data node", "ID", true);
    if (!enable_) o.flag("--stop", &stop_, "stop the node first if it runs");
    change_.declare(o);
  }

  int run(Tool& tool) override {
    const std::string id = std::to_string(node_);
    if (!enable_) {
      const auto held = give_up_replica(tool);
      if (!held) return tool.fail(held.failure());
      if (*held && change_.dry_run) {
        print_order(tool, "would remove the replica of node " + id + ", stop the node and disable it",
                    {static_cast<NodeId>(node_)}, false, true);
        return kExitDone;
      }
      const auto stops = stop_ && !tool.is_stock() ? stop_if_running(tool) : false;
      if (!stops) return tool.fail(stops.failure());
      if (*stops && change_.dry_run) {
        print_order(tool, "would stop node " + id + " and disable it", {static_cast<NodeId>(node_)}, false, true);
        return kExitDone;
      }
    }
    auto r = tool.change(enable_ ? "ndb enable node" : "ndb disable node", {{"node", id}}, change_);
    const auto result = r                                    ? r->value("changed") == "1"
                        : Tool::unknown_command(r.failure()) ? in_rondb(tool)
                                                             : r.failure();
    if (!result) return tool.fail(result.failure());
    const bool changed = *result;
    std::string text =
        "node " + id + (enable_ ? " is enabled; start it, with --initial if it has no files" : " is in reserve");
    if (change_.dry_run && !(r && r->value("would_change") == "0"))
      text = std::string("would ") + (enable_ ? "enable" : "disable") + " node " + id;
    else if (!changed)
      text = "nothing to do: node " + id + (enable_ ? " is not in reserve" : " is already in reserve");
    print_order(tool, text, {static_cast<NodeId>(node_)}, changed, change_.dry_run);
    return kExitDone;
  }

 private:
  // A node that has a reserved place in a group leaves the group and stops; disabling it reserves the place again.
  // False: it is another node, or has not taken its place.
  Result<bool> give_up_replica(Tool& tool) {
    const auto before = read_status(tool);
    if (!before) return before.failure();
    const NodeStatus* node = node_ <= limits::kNodeIdMax ? before->node(static_cast<NodeId>(node_)) : nullptr;
    if (node == nullptr || !node->reserved_in || node->disabled) return false;
    const MemberChange removal{.group = *node->reserved_in, .node = node->id};
    tool.on_interrupt("the replica may be half removed; repeat the command");
    if (Failure f = change_member(tool, removal, change_).failure()) return f;
    if (change_.dry_run) return true;
    change_.if_version = 0;
    Progress progress("", "", tool.json());
    auto status = await_member_change(tool, removal, kNever, [&](const std::string& line) { progress.show(line); });
    progress.finish();
    if (!status) return status.failure();
    // It holds no rows now, and may still count as starting.
    if (Failure f = stop_and_wait(tool, *status, {.kind = OrderKind::stop, .nodes = {node->id}, .abort = true}))
      return f;
    return true;
  }

  // False: it is no running data node.
  Result<bool> stop_if_running(Tool& tool) {
    const auto status = read_status_for(tool, change_);
    if (!status) return status.failure();
    const NodeStatus* node = node_ <= limits::kNodeIdMax ? status->node(static_cast<NodeId>(node_)) : nullptr;
    if (node == nullptr || !node->data() || !node->linked()) return false;
    OrderTo order{.kind = OrderKind::stop, .nodes = {node->id}, .abort = node->state == "joining"};
    if (change_.dry_run) {
      order.nodes = left_to_do(*status, order);
      if (Failure f = foresee(*status, order)) return f;
      return true;
    }
    tool.on_interrupt("the node may be stopped and not yet in reserve; repeat the command");
    change_.if_version = 0;  // the stop raises it
    if (Failure f = stop_and_wait(tool, *status, order)) return f;
    return true;
  }

  static Failure stop_and_wait(Tool& tool, ClusterStatus status, const OrderTo& order) {
    if (Failure f = order_the_rest(tool, &status, order).failure()) return f;
    const auto down = await_state(tool, order.nodes, "down", os::monotonic_now() + kPatience, &status);
    if (!down || *down) return down.failure();
    return {Error::node_stopping, fmt::format("node {} has not stopped; see 'ndb-mgm why'", order.nodes.front())};
  }

  // First the stored configuration, then the running nodes; a repetition completes the second step.
  Result<bool> in_rondb(Tool& tool) {
    const auto present = read_config(tool);
    const auto status = present ? read_status(tool) : present.failure();
    if (!status) return status.failure();
    const auto id = static_cast<NodeId>(node_);
    const auto active = id == node_ ? config::is_active(present->binary, id) : std::nullopt;
    if (!active || change_.if_version != 0) return stock_failure(enable_ ? "enable" : "disable");
    const NodeStatus* node = status->node(id);
    if (!enable_ && node != nullptr && node->connected) {
      const auto stops = stop_ ? stop_if_running(tool) : false;
      if (!stops) return stops;
      if (!*stops) return Failure{Error::bad_node_state, "the node is running; stop it first"};
    }
    if (change_.dry_run) return false;
    const std::string verb = enable_ ? "activate" : "deactivate";
    if (*active != enable_) {
      if (Failure f = set_stock_config(tool, *present, config::with_active(present->binary, id, enable_), verb,
                                       "node " + std::to_string(id)))
        return f;
    }
    if (const auto r = tool.order(verb, {{"node", std::to_string(id)}}); !r) return r.failure();
    return *active != enable_;
  }

  bool enable_;
  bool stop_ = false;
  std::uint64_t node_ = 0;
  ChangeOptions change_;
};

}  // namespace

std::unique_ptr<Command> make_enable() { return std::make_unique<Reserve>(true); }
std::unique_ptr<Command> make_disable() { return std::make_unique<Reserve>(false); }
}  // namespace ndb::cli
