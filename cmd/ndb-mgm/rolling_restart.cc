// Restarts nodes one after the other, so that no node group is ever without a member and a restarted node has
// fetched its rows back before the next one goes.
//
//   before each    every group but the node's own is untouched; another member of its own is in sync, else wait
//   order          `ndb restart node`, to this node alone
//   after each     the node has come back (another incarnation), is in sync, and has applied the metadata log that
//                  far; and commits take no longer than before the first one (four times as long, or 10 ms)
//
// What is restarted: all data nodes; --nodes: these; --pending: those whose generation of the configuration is
// older and whose changes since then take a restart (with --initial where they ask for it).
#include <time.h>

#include <algorithm>

#include "base/text.h"
#include "admin/config.h"
#include "commands.h"
#include "latency.h"
#include "nodes.h"
#include "os/files.h"
#include "os/waiting.h"
#include "admin/pending.h"
#include "text/json.h"

namespace ndb::cli {
namespace {

constexpr Time kLatencyFloor = 10 * kMillisecond;  // below this, latency is acceptable during a restart
constexpr Time kCanaryTime = 10 * kSecond;         // how long the first node and the cluster are watched

struct Step {
  NodeId node = 0;
  bool initial = false;
  std::string why;
};

class RollingRestart final : public Command {
 public:
  void declare(Options& o) override {
    o.list("--nodes", &nodes_, "only these nodes", "ID,ID...");
    o.flag("--pending", &pending_, "only nodes that must restart to apply the present configuration");
    o.flag("-i,--initial", &initial_, "delete the nodes' files and fetch all rows from their peers");
    o.flag("--canary", &canary_, "watch the cluster for 10 s after the first node before the next one goes");
    o.choice("--on-failure", &on_failure_,
             "when a node does not come back: stop; roll the configuration back and stop; continue",
             {"stop", "rollback", "continue"});
    o.number("--max-latency-us", &max_latency_us_,
             "continue only while commits take no longer; 0 = four times as long as before, or 10 ms", "MICROSECONDS");
    o.number("--timeout", &timeout_s_, "for each node (300); 0 = wait for ever", "SECONDS");
    change_.declare(o);
  }

  int run(Tool& tool) override {
    tool.set_timeout(timeout_s_);
    if (Failure f = change_.dry_run ? Failure{} : await_turn(tool)) return tool.fail(f);
    auto status = pending_ ? read_fresh_status(tool) : read_status(tool);
    if (!status) return tool.fail(status.failure());
    if (auto f = check_version(*status, change_.if_version)) return tool.fail(f);
    if (status->stock && on_failure_ == "rollback") return tool.refuse_stock("rolling-restart --on-failure=rollback");
    auto steps = plan(tool, *status);
    if (!steps) return tool.fail(steps.failure());
    steps_ = std::move(*steps);
    if (auto f = check(*status)) return tool.fail(f);
    if (auto f = check_room(tool, *status)) return tool.fail(f);
    if (change_.dry_run || steps_.empty()) {
      print_plan(tool, *status);
      return kExitDone;
    }
    return restart_all(tool, *status);
  }

 private:
  // Two at once would take each other's restarts for failures. An interrupted playbook leaves its first one running.
  Failure await_turn(Tool& tool) {
    const auto status = read_status(tool);
    if (!status || status->stock) return status.failure();
    const Time began = os::monotonic_now();
    for (bool told = false; !os::lock_name("ndb-mgm rolling-restart " + status->identity, &turn_); told = true) {
      if (timeout_s_ != 0 && os::monotonic_now() - began > static_cast<Time>(timeout_s_) * kSecond)
        return {Error::in_use, "another rolling restart is still running on this host"};
      if (!told) tool.note("waiting for another rolling restart on this host");
      timespec pause{0, 100'000'000};
      ::nanosleep(&pause, nullptr);
    }
    return {};
  }

  // --- what, in which order

  Result<std::vector<Step>> plan(Tool& tool, const ClusterStatus& s) {
    std::vector<Step> steps;
    if (pending_) {
      auto found = pending_steps(tool, s);
      if (!found) return found;
      steps = std::move(*found);
    } else {
      for (NodeId id : s.restart_order()) {
        const NodeStatus& n = *s.node(id);
        if (n.connected || !nodes_.empty()) steps.push_back({id, initial_, ""});
      }
    }
    if (nodes_.empty()) return steps;
    auto only = parse_node_ids(nodes_);
    if (!only) return only.failure();
    for (NodeId id : *only) {
      const NodeStatus* n = s.node(id);
      if (n == nullptr) return Failure{Error::no_such_node, fmt::format("no node {} in the configuration", id)};
      if (n->type == "api")
        return Failure{Error::wrong_node_type, fmt::format("node {} is an API node; restart its program instead", id)};
      if (n->disabled && !pending_) return Failure{Error::bad_node_state, fmt::format("node {} is in reserve", id)};
      if (n->type == "mgm" && !pending_ && std::ranges::count(steps, id, &Step::node) == 0)
        steps.insert(steps.begin(), {id, false, ""});
    }
    std::erase_if(steps,
                  [&](const Step& step) { return std::find(only->begin(), only->end(), step.node) == only->end(); });
    return steps;
  }

  Result<std::vector<Step>> pending_steps(Tool& tool, const ClusterStatus& s) const {
    auto pending = pending_restarts(tool, s);
    if (!pending) return pending.failure();
    std::vector<Step> steps;
    for (const auto& [id, restart] : *pending) {
      if (!s.node(id)->data()) steps.push_back({id, false, restart.why});
    }
    for (NodeId id : s.restart_order()) {
      if (auto i = pending->find(id); i != pending->end()) {
        steps.push_back({id, initial_ || i->second.initial, i->second.why});
      }
    }
    return steps;
  }

  Failure check(const ClusterStatus& s) const {
    if (s.job != 0) {
      return {Error::schema_busy,
              fmt::format("job {} (a reorganisation) is running; wait for it with 'ndb-reorg wait'", s.job)};
    }
    for (const Step& step : steps_) {
      const NodeStatus& n = *s.node(step.node);
      const std::string who = fmt::format("node {}", n.id);
      if (!n.connected)
        return {Error::no_contact, "no contact with " + who + "; start it, disable it, or leave it out with --nodes"};
      if (n.state == "joining") return {Error::bad_node_state, who + " is starting; wait for it with 'ndb-mgm wait'"};
      if (n.state == "not_started")
        return {Error::bad_node_state, fmt::format("{} waits to be started; 'ndb-mgm start {}'", who, n.id)};
      if (n.data() && s.single_user != 0)
        return {Error::bad_node_state, who + " cannot restart alone in single user mode; leave that mode first"};
      if (!n.data() || s.group_survives(n.id)) continue;
      return {Error::would_lose_group,
              fmt::format("node group {} would be without a member while {} restarts", *n.group, who)};
    }
    return {};
  }

  // Before the first node goes, so that the cluster is not left half changed.
  Failure check_room(Tool& tool, const ClusterStatus& s) const {
    for (const Step& step : steps_) {
      if (!s.node(step.node)->data()) continue;
      Failure f =
          ask_for_objection(tool, s, {.kind = OrderKind::restart, .nodes = {step.node}, .initial = step.initial});
      if (f.error == Error::not_enough_memory || f.error == Error::not_enough_disk_space) return f;
    }
    return {};
  }

  void print_plan(const Tool& tool, const ClusterStatus& s) const {
    if (tool.json()) {
      text::Json j;
      j.object().member("format_version", 1).member("changed", false).member("dry_run", change_.dry_run);
      j.name("order").array();
      for (const Step& step : steps_) {
        j.object().member("node", step.node).member("initial", step.initial).member("why", step.why).end_object();
      }
      print_line(j.end_array().end_object().text());
      return;
    }
    if (steps_.empty()) {
      print_line(pending_ ? "nothing to do: no node has to restart" : "nothing to do: no data node is up");
      return;
    }
    Table table({"step", "node", "group", "how", "why"});
    int number = 0;
    for (const Step& step : steps_) {
      const NodeStatus& n = *s.node(step.node);
      table.row({std::to_string(++number), std::to_string(step.node), n.group ? std::to_string(*n.group) : "none",
                 step.initial ? "restart --initial" : "restart", step.why});
    }
    table.print(tool.format());
  }

  // --- doing it

  int restart_all(Tool& tool, const ClusterStatus& at_start) {
    const Time began = os::monotonic_now();
    std::vector<NodeId> failed;
    began_ = began;
    wanted_generation_ = at_start.generation;
    if (!at_start.stock) measure_before(tool);
    const bool feeds = !at_start.stock && feed_lag(tool) > 0;
    for (std::size_t i = 0; i < steps_.size(); ++i) {
      if (pending_ && !at_start.stock && i > 0 && !still_pending(tool, &steps_[i])) continue;
      const Time node_began = os::monotonic_now();
      tool.on_interrupt(fmt::format("node {} is still restarting; continue with {}", steps_[i].node, rest(i + 1)));
      Failure trouble;
      say(tool, "restarting", i, {});
      const bool is_read = feeds && steps_[i].initial && slowest_feed(tool).has_value();
      int status = restart_one(tool, steps_[i], &trouble);
      if (status == kExitDone) status = await_latency(node_began, &trouble);
      if (status == kExitDone && canary_ && i == 0 && steps_.size() > 1) status = watch(tool, &trouble);
      if (status != kExitDone) {
        failed.push_back(steps_[i].node);
        say(tool, "failed", i, numbered(trouble));
        if (on_failure_ == "continue") {
          tool.note(numbered(trouble) + "; going on");
          continue;
        }
        return give_up(tool, at_start, i, trouble, status);
      }
      done_.push_back(steps_[i].node);
      say_restarted(tool, i, node_began);
      if (feeds && steps_[i].initial && i + 1 < steps_.size()) await_feeds(tool, is_read);
    }
    const double seconds = static_cast<double>(os::monotonic_now() - began) / static_cast<double>(kSecond);
    if (tool.json())
      print_line(final_json(failed, seconds));
    else
      print_line("restarted nodes " + join_ids(done_, ", ") + " in " + show_seconds(seconds));
    if (!failed.empty()) {
      tool.note("nodes " + join_ids(failed, ", ") + " did not come back; the cluster is degraded");
      return kExitDegraded;
    }
    return kExitDone;
  }

  // Another operator may have changed the configuration meanwhile, or have taken the change back.
  bool still_pending(Tool& tool, Step* step) const {
    const auto now = read_fresh_status(tool);
    if (!now || now->generation == wanted_generation_) return true;
    const auto pending = pending_restarts(tool, *now);
    if (!pending) return true;
    const auto restart = pending->find(step->node);
    if (restart != pending->end() && step->initial) step->initial = initial_ || restart->second.initial;
    if (restart == pending->end()) tool.note(fmt::format("node {} no longer has to restart", step->node));
    return restart != pending->end();
  }

  int restart_one(Tool& tool, const Step& step, Failure* trouble) {
    const Time deadline = timeout_s_ == 0 ? kNever : os::monotonic_now() + static_cast<Time>(timeout_s_) * kSecond;
    const std::string who = fmt::format("node {}", step.node);
    const Time began = os::monotonic_now();
    ClusterStatus s;
    while (true) {  // until a peer can take over
      auto now = read_status(tool, kPatience);
      if (!now) return refused(now.failure(), trouble);
      s = std::move(*now);
      if (s.node(step.node) == nullptr) return refused({Error::no_such_node, who + " was removed"}, trouble);
      if (s.group_survives(step.node)) break;
      if (os::monotonic_now() >= deadline) {
        *trouble = {Error::internal, "no other member of the node group of " + who + " is in sync"};
        return kExitStillRunning;
      }
      const os::Waiting waiting("for another member of the node group of " + who, os::monotonic_now() - began);
      tool.wait_for_change(s.version, 100 * kMillisecond);
    }
    const OrderTo order{.kind = OrderKind::restart, .nodes = {step.node}, .initial = step.initial};
    const Time vote_is_back = std::min(deadline, os::monotonic_now() + 30 * kSecond);  // that of the node before
    while (auto f = give_order(tool, s, order)) {
      if (f.error != Error::several_nodes || os::monotonic_now() >= vote_is_back) return refused(f, trouble);
      const os::Waiting waiting("until " + who + " may stop: " + f.sentence(), os::monotonic_now() - began);
      s.version = tool.wait_for_change(s.version, 100 * kMillisecond);
    }
    auto r = await_restart(tool, *s.node(step.node), s.stock, false, deadline);
    if (!r) return refused(r.failure(), trouble);
    if (r->reached && pending_ && !s.stock && r->node.data() && r->node.generation < wanted_generation_) {
      *trouble = {Error::internal, who + " is back, but still has its old configuration; its log says why"};
      return kExitDegraded;
    }
    if (r->reached && step.initial) *trouble = check_files_are_new(*s.node(step.node), r->node);
    if (r->reached) return *trouble ? kExitDegraded : kExitDone;
    if (!r->node.ended.empty()) {
      *trouble = {Error::internal, who + " did not come back; it has ended: " + r->node.ended};
      return kExitDegraded;
    }
    *trouble = {Error::internal,
                fmt::format("{} did not come back in sync within {} s: it is {}", who, timeout_s_, r->node.state)};
    return kExitStillRunning;
  }
  static int refused(const Failure& f, Failure* trouble) {
    *trouble = f;
    return exit_status(f.error);
  }

  // Of the slowest change feed; 0: there is none.
  static Time feed_lag(Tool& tool) {
    const auto metrics = tool.ask("ndb metrics", {}, kPatience);
    if (!metrics) return 0;
    double seconds = 0;
    for (const std::string_view line : split_words(metrics->bulk, "\n")) {
      if (line.starts_with("ndb_node_feed_lag_seconds{"))
        seconds = std::max(seconds, std::strtod(line.data() + line.rfind(' '), nullptr));
    }
    return static_cast<Time>(seconds * static_cast<double>(kSecond));
  }

  // A feed tells its position to one node. If it has lost that one, no other knows it until it asks again.
  static std::optional<Epoch> slowest_feed(Tool& tool) {
    const auto status = read_status(tool);
    std::optional<Epoch> slowest;
    if (!status) return slowest;
    for (const NodeStatus& n : status->nodes) {
      if (n.feed_position && (!slowest || *n.feed_position < *slowest)) slowest = n.feed_position;
    }
    return slowest;
  }

  // The changes from before an initial restart are only in the redo logs of the other members, which go next.
  static void await_feeds(Tool& tool, bool is_read) {
    const Time in_sync = os::monotonic_now();
    const os::Waiting waiting("for the change feeds to catch up");
    const auto at_first = read_status(tool);
    const auto is_behind = [&] {
      if (os::monotonic_now() - in_sync < feed_lag(tool) + 2 * limits::kStatisticsEvery) return true;
      return is_read && at_first && slowest_feed(tool).value_or(0) < at_first->durable_epoch;
    };
    for (std::uint64_t version = 0; is_behind();) {
      if (os::monotonic_now() - in_sync > kPatience)
        return tool.note("warning: a change feed is far behind, and may get a gap");
      version = tool.wait_for_change(version, 200 * kMillisecond);
    }
  }

  void measure_before(Tool& tool) {
    probe_ = std::make_unique<LatencyProbe>(tool.connectstring);
    const auto before = probe_->median();
    if (!before) {
      if (probe_->measures()) {
        tool.note("warning: commits fail even before the first restart, so their latency is not checked");
      } else if (max_latency_us_ != 0) {
        tool.note("there is no table to measure commits with: their latency is not checked");
      }
      probe_.reset();
      return;
    }
    latency_before_ = *before;
    latency_max_ =
        max_latency_us_ != 0 ? static_cast<Time>(max_latency_us_) * kMicrosecond : std::max(kLatencyFloor, 4 * *before);
  }

  int await_latency(Time node_began, Failure* trouble) {
    if (!probe_) return kExitDone;
    const Time deadline = timeout_s_ == 0 ? kNever : node_began + static_cast<Time>(timeout_s_) * kSecond;
    const os::Waiting waiting("for commits to be as fast as before");
    while (true) {
      const auto now = probe_->median();
      if (!probe_->measures() || (now && *now <= latency_max_)) return kExitDone;
      if (os::monotonic_now() >= deadline) {
        *trouble = {Error::internal,
                    now ? fmt::format("a commit takes {} us, more than {} (before: {})", *now / kMicrosecond,
                                      latency_max_ / kMicrosecond, latency_before_ / kMicrosecond)
                        : "no commit succeeds"};
        return kExitDegraded;
      }
      os::Waiting::sleep(100 * kMillisecond);
    }
  }

  // An event for programs; people are told what has been done and what went wrong.
  void say(const Tool& tool, const char* event, std::size_t at, const std::string& text) const {
    if (!tool.json()) return;
    text::Json j;
    j.object().member("format_version", 1).member("event", event).member("node", steps_[at].node);
    j.member("step", at + 1).member("steps", steps_.size());
    if (!text.empty()) j.member("text", text);
    print_line(j.end_object().text());
  }

  // The canary: no node may fail, and the restarted node may not restart again by itself.
  int watch(Tool& tool, Failure* trouble) {
    auto before = read_status(tool, kPatience);
    if (!before) return refused(before.failure(), trouble);
    const Time until = os::monotonic_now() + kCanaryTime;
    const os::Waiting waiting("to see whether the first restarted node stays up");
    while (os::monotonic_now() < until) {
      auto now = read_status(tool, kPatience);
      if (!now) return refused(now.failure(), trouble);
      for (const NodeStatus& n : before->nodes) {
        if (!n.data() || n.state != "in_sync") continue;
        const NodeStatus* m = now->node(n.id);
        if (m != nullptr && m->state == "in_sync" && m->incarnation == n.incarnation) continue;
        *trouble = {Error::internal, fmt::format("node {} failed while the first restarted node was watched", n.id)};
        return kExitDegraded;
      }
      os::Waiting::sleep(250 * kMillisecond);
    }
    return kExitDone;
  }

  int give_up(Tool& tool, const ClusterStatus& at_start, std::size_t at, const Failure& trouble, int status) {
    std::string text = trouble.sentence();
    if (!done_.empty()) text += "; restarted: " + join_ids(done_, ", ");
    // The generation with which the node last started is the only one that is known to work.
    const std::uint64_t good = at_start.node(steps_[at].node)->generation;
    const bool changed = pending_ && good != 0 && good < at_start.generation;
    if (on_failure_ == "rollback" && changed && good + 1 == at_start.generation) {
      const std::string number = std::to_string(good);
      auto r = tool.change("ndb rollback config",
                           {{"generation", number},
                            {"expect_generation", std::to_string(at_start.generation)},
                            {"who", who_am_i()},
                            {"message", "a rolling restart failed: " + trouble.sentence()}},
                           {});
      text += r ? "; the configuration is generation " + number + "'s again, as generation " + r->value("generation") +
                      ": bring the node up, then 'ndb-mgm rolling-restart --pending'"
                : "; the configuration could not be rolled back: " + r.failure().sentence();
      return tool.fail({trouble.error, text}, kExitDegraded);
    }
    text += "; when it is back, continue with " + rest(at);
    if (changed && good + 1 == at_start.generation)
      text += fmt::format(", or go back with 'ndb-config rollback {}' and then the same", good);
    return tool.fail({trouble.error, text}, status);
  }

  // The command for what is left, from step `at` on.
  std::string rest(std::size_t at) const {
    if (pending_ && nodes_.empty() && !initial_) return "'ndb-mgm rolling-restart --pending'";
    std::vector<NodeId> left;
    for (std::size_t i = at; i < steps_.size(); ++i) left.push_back(steps_[i].node);
    if (left.empty()) return "nothing: it was the last one";
    return fmt::format("'ndb-mgm rolling-restart {}--nodes={}{}'", pending_ ? "--pending " : "", join_ids(left),
                       initial_ ? " --initial" : "");
  }

  void say_restarted(const Tool& tool, std::size_t at, Time began) const {
    const double seconds = static_cast<double>(os::monotonic_now() - began) / static_cast<double>(kSecond);
    const std::string id = std::to_string(steps_[at].node);
    const std::size_t rest = steps_.size() - at - 1;
    const double left = static_cast<double>(os::monotonic_now() - began_) / static_cast<double>(kSecond) /
                        static_cast<double>(at + 1) * static_cast<double>(rest);
    if (!tool.json()) {
      print_line(fmt::format("node {} is back in sync after {} ({} of {}){}", id, show_seconds(seconds), at + 1,
                             steps_.size(), rest == 0 ? "" : ", about " + show_seconds(left) + " left"));
      return;
    }
    text::Json j;
    j.object().member("format_version", 1).member("event", "restarted").member("node", steps_[at].node);
    j.member("ms", static_cast<std::uint64_t>(seconds * 1000));
    j.member("step", at + 1).member("steps", steps_.size());
    print_line(j.member("left_ms", static_cast<std::uint64_t>(left * 1000)).end_object().text());
  }

  std::string final_json(const std::vector<NodeId>& failed, double seconds) const {
    text::Json j;
    j.object()
        .member("format_version", 1)
        .member("event", "done")
        .member("changed", !done_.empty())
        .name("restarted")
        .array();
    for (NodeId id : done_) j.value(id);
    j.end_array().name("failed").array();
    for (NodeId id : failed) j.value(id);
    return j.end_array().member("ms", static_cast<std::uint64_t>(seconds * 1000)).end_object().text();
  }

  std::vector<std::string> nodes_;
  bool pending_ = false, initial_ = false, canary_ = false;
  std::string on_failure_ = "stop";
  std::uint64_t timeout_s_ = 300, max_latency_us_ = 0, wanted_generation_ = 0;
  std::unique_ptr<LatencyProbe> probe_;  // none: nothing to measure
  Time began_ = 0, latency_before_ = 0, latency_max_ = 0;
  ChangeOptions change_;
  os::Fd turn_;
  std::vector<Step> steps_;
  std::vector<NodeId> done_;
};

}  // namespace

std::unique_ptr<Command> make_rolling_restart() { return make_command<RollingRestart>(); }
}  // namespace ndb::cli
