// stop and restart: an order to nodes, and waiting for what follows from it.
#include "base/text.h"
#include "cli/ndb_names.h"
#include "commands.h"
#include "nodes.h"
#include "os/files.h"

namespace ndb::cli {
namespace {

class NodeOrder : public Command {
 public:
  void declare(Options& o) override {
    o.list("nodes", &ids_, "node ids, or all (data nodes)", "ID", true);
    o.flag("-a,--abort", &order_.abort, "do not wait for open transactions; allows several nodes at the same time");
    o.flag("-f,--force", &order_.force, "like --abort; if a node group loses its last member, all data nodes go down");
    change_.declare(o);
  }

  int run(Tool& tool) override {
    if (wait_) tool.set_timeout(timeout_s_);
    auto status = read_status_for(tool, change_);
    if (!status) return tool.fail(status.failure());
    order_.all = names_all(ids_);
    if (order_.all && order_.kind == OrderKind::stop && !data_nodes_run(*status)) {
      print_order(tool, "nothing to do: no data node is running", {}, false, change_.dry_run);
      return kExitDone;
    }
    auto nodes = named_nodes(*status, ids_);
    if (!nodes) return tool.fail(nodes.failure());
    order_.nodes = std::move(*nodes);
    if (order_.force && !order_.initial && !status->stock) add_what_goes_down_too(*status);
    who_ = node_list(order_.nodes);
    if (int refused = check(tool); refused != kExitDone) return refused;
    return change_.dry_run ? foretell(tool, *status) : carry_out(tool, *status);
  }

 private:
  void add_what_goes_down_too(const ClusterStatus& status) {
    const auto is_last = [&](NodeId id) {
      const NodeStatus& n = *status.node(id);
      return n.data() && n.group && n.serves() && std::ranges::none_of(status.nodes, [&](const NodeStatus& peer) {
               return peer.group == n.group && peer.state == "in_sync" &&
                      std::ranges::count(order_.nodes, peer.id) == 0;
             });
    };
    if (std::ranges::none_of(order_.nodes, is_last)) return;
    for (const NodeStatus& n : status.nodes) {
      if (n.data() && n.connected && !n.stopping && std::ranges::count(order_.nodes, n.id) == 0)
        order_.nodes.push_back(n.id);
    }
  }

  int foretell(Tool& tool, const ClusterStatus& status) const {
    OrderTo rest = order_;
    rest.nodes = left_to_do(status, order_);
    if (auto f = foresee(status, rest)) return tool.fail(f);
    if (auto f = ask_for_objection(tool, status, rest)) return tool.fail(f);
    print_order(tool,
                rest.nodes.empty() ? nothing_to_do(status, order_.nodes)
                                   : std::string("would ") + verb_ + " " + node_list(rest.nodes),
                order_.nodes, false, true);
    return kExitDone;
  }

  int carry_out(Tool& tool, ClusterStatus status) {
    auto told = order_the_rest(tool, &status, order_);
    if (!told) return tool.fail(told.failure());
    const bool changed = !told->empty();
    tool.on_interrupt(who_ + goes_on_);
    if (wait_) {
      const Time deadline = deadline_after(timeout_s_, os::monotonic_now());
      if (int left = await(tool, status, deadline); left != kExitDone) return left;
    }
    const std::string under_way = (told->size() == 1 ? " is being " : " are being ") + done_;
    const std::string text = !changed ? nothing_to_do(status, order_.nodes)
                             : wait_  ? done_ + " " + node_list(*told)
                                      : node_list(*told) + under_way;
    print_order(tool, text, order_.nodes, changed, false);
    if (changed && !wait_ && ndb_name() == nullptr) advise(tool);
    return kExitDone;
  }

 protected:
  NodeOrder(OrderKind kind, const char* verb, std::string done, const char* goes_on, std::uint64_t timeout_s)
      : verb_(verb), done_(std::move(done)), goes_on_(goes_on), timeout_s_(timeout_s) {
    order_.kind = kind;
  }
  // Anything but kExitDone ends the command.
  virtual int check(Tool&) const { return kExitDone; }
  virtual int await(Tool&, const ClusterStatus& before, Time deadline) const = 0;
  virtual void advise(const Tool&) const {}

  const char* verb_;
  std::string done_;
  const char* goes_on_;  // what an interrupt leaves under way
  std::string who_;      // "nodes 1, 2"
  std::vector<std::string> ids_;
  OrderTo order_;
  bool wait_ = false;
  std::uint64_t timeout_s_;
  ChangeOptions change_;
};

struct Stop final : NodeOrder {
  Stop() : NodeOrder(OrderKind::stop, "stop", "stopped", " will still stop", 120) {}

  void declare(Options& o) override {
    NodeOrder::declare(o);
    o.flag("--wait", &wait_, "wait until they are down");
    o.number("--timeout", &timeout_s_, "with --wait: give up waiting (exit 7) after this time (120); 0 = never",
             "SECONDS");
  }

  int await(Tool& tool, const ClusterStatus& before, Time deadline) const override {
    const bool server_stays = before.stock || std::ranges::any_of(before.nodes, [&](const NodeStatus& n) {
                                return n.type == "mgm" && n.connected && std::ranges::count(order_.nodes, n.id) == 0;
                              });
    // The last data nodes may take the majority with them; then nobody can record that they are down.
    const bool data_stays = before.stock || std::ranges::any_of(before.nodes, [&](const NodeStatus& n) {
                              return n.data() && n.connected && std::ranges::count(order_.nodes, n.id) == 0;
                            });
    // The connect string may name no server but those that stop.
    const bool server_stops = std::ranges::any_of(
        order_.nodes, [&](NodeId id) { return before.node(id) != nullptr && before.node(id)->type == "mgm"; });
    const Time patience = server_stops ? 3 * kSecond : kPatience;
    const Result<bool> down = server_stays ? await_end(tool, before, data_stays ? "down" : "gone", deadline, patience)
                                           : await_no_server(tool, before, deadline);
    if (server_stops && down.error() == Error::unreachable) return kExitDone;
    if (!down) return tool.fail(down.failure());
    if (*down) return kExitDone;
    return tool.refuse(fmt::format("{} did not end within {} s", who_, timeout_s_), kExitStillRunning);
  }

 private:
  // A node gives up its stop if its last peer fails meanwhile.
  Result<bool> await_end(Tool& tool, const ClusterStatus& before, const char* state, Time deadline,
                         Time patience) const {
    constexpr Time kBetweenLooks = 5 * kSecond;
    for (bool was_last = false;;) {
      ClusterStatus now = before;
      Result<bool> down = await_state(tool, order_.nodes, state,
                                      std::min(deadline, os::monotonic_now() + kBetweenLooks), &now, patience);
      if (!down || *down || os::monotonic_now() >= deadline) return down;
      if (std::exchange(was_last, is_last_member(now)) && was_last)
        return {Error::would_lose_group, who_ + " goes on: its node group would lose its last member"};
    }
  }

  bool is_last_member(const ClusterStatus& status) const {
    const NodeStatus* node = order_.nodes.size() == 1 ? status.node(order_.nodes.front()) : nullptr;
    if (order_.force || order_.abort || status.stock || node == nullptr || !node->group || !node->serves())
      return false;
    const auto is_peer = [&](const NodeStatus& n) {
      return n.id != node->id && n.group == node->group && n.state == "in_sync";
    };
    return std::ranges::none_of(status.nodes, is_peer);
  }
};

struct Restart final : NodeOrder {
  Restart()
      : NodeOrder(OrderKind::restart, "restart", "restarted", " will still restart; 'ndb-mgm wait' waits for it", 300) {
  }

  void declare(Options& o) override {
    NodeOrder::declare(o);
    o.flag("-i,--initial", &order_.initial, "delete the nodes' files and fetch all rows from their peers");
    o.flag("-n,--nostart", &order_.nostart, "the restarted nodes wait for 'ndb-mgm start'");
    o.flag("--wait", &wait_, "wait until they serve again (with --nostart: wait to be started)");
    o.number("--timeout", &timeout_s_, "with --wait: give up waiting (exit 7) after this time (300); 0 = never",
             "SECONDS");
  }

  int check(Tool& tool) const override {
    if (!order_.all || !order_.initial) return kExitDone;
    return tool.refuse(
        "restarting all data nodes with --initial would destroy all rows; give single nodes, one "
        "after the other");
  }

  int await(Tool& tool, const ClusterStatus& before, Time deadline) const override {
    for (NodeId id : order_.nodes) {
      auto r = await_restart(tool, *before.node(id), before.stock, order_.nostart, deadline);
      if (!r) return tool.fail(r.failure());
      if (!r->reached) return not_back(tool, r->node);
      if (Failure f = order_.initial ? check_files_are_new(*before.node(id), r->node) : Failure{})
        return tool.fail(f, kExitDegraded);
    }
    return kExitDone;
  }

  // A process that has ended does not come back by itself.
  int not_back(const Tool& tool, const NodeStatus& n) const {
    const std::string who = fmt::format("node {}", n.id), after = fmt::format(" after {} s", timeout_s_);
    if (!n.ended.empty()) return tool.refuse(who + " has ended: " + n.ended, kExitDegraded);
    if (n.silent_s != 0) return tool.refuse(who + " is silent" + after + "; see 'ndb-mgm why'", kExitDegraded);
    if (!n.connected) return tool.refuse(who + " is down" + after + "; start it again", kExitDegraded);
    return tool.refuse(who + " is still " + n.state + after + "; it continues, 'ndb-mgm wait' waits for it",
                       kExitStillRunning);
  }

  void advise(const Tool& tool) const override {
    const std::string nodes = join_ids(order_.nodes, " ");
    if (tool.json()) return;
    tool.note(order_.nostart ? "'ndb-mgm start " + nodes + "' starts them once they wait for it"
                             : "'ndb-mgm wait " + nodes + "' waits until they serve again");
  }
};

}  // namespace

std::unique_ptr<Command> make_stop() { return make_command<Stop>(); }
std::unique_ptr<Command> make_restart() { return make_command<Restart>(); }
}  // namespace ndb::cli
