// `add` and `remove`.
#include "admin/members.h"
#include "base/text.h"
#include "cli/progress.h"
#include "cli/tool.h"
#include "commands.h"
#include "layout_warning.h"
#include "os/files.h"
#include "text/json.h"
#include "view/replicas.h"

namespace ndb::cli {
namespace {

class ChangeMember final : public Command {
 public:
  explicit ChangeMember(bool adds) { member_.adds = adds; }

  void declare(Options& o) override {
    o.number("group", &group_, "number of the node group", "N", true);
    o.number("--node", &node_, member_.adds ? "a running data node that is in no group" : "a member of the group", "ID",
             true);
    if (member_.adds) {
      o.number("--replacing", &replaced_, "the failed member for which this spare steps in", "ID");
      o.flag("--even-if-running", &member_.replaces_running, "with --replacing: that member need not be down");
    }
    o.flag("--wait", &wait_,
           member_.adds ? "wait until the node is in sync" : "wait until the node's machine can be switched off");
    o.number("--timeout", &timeout_s_, "with --wait: give up waiting (exit 7) after this time; 0 = never (0)",
             "SECONDS");
    o.flag("--force", &member_.force, member_.adds ? "skip the checks of memory and disk" : "has no effect");
    change_.declare(o);
  }

  int run(Tool& tool) override {
    if (group_ >= kNoGroup) return tool.usage(fmt::format("'{}' is not the number of a node group", group_));
    if (node_ == 0 || node_ > limits::kNodeIdMax) return tool.usage(fmt::format("'{}' is not a node id", node_));
    if (replaced_ > limits::kNodeIdMax) return tool.usage(fmt::format("'{}' is not a node id", replaced_));
    if (member_.replaces_running && replaced_ == 0) return tool.usage("--even-if-running needs --replacing");
    member_.replaces = static_cast<NodeId>(replaced_);
    member_.group = static_cast<GroupId>(group_);
    member_.node = static_cast<NodeId>(node_);
    tool.on_interrupt("the change goes on; repeat the command to follow it");
    if (wait_) tool.set_timeout(timeout_s_);
    const Time until = deadline(os::monotonic_now());
    const auto changed = change_member(tool, member_, change_);
    if (!changed) return tool.fail(changed.failure());
    if (*changed) warn_of_layout(tool, {member_.group}, {{member_.node, member_.adds ? member_.group : kNoGroup}});
    if (change_.dry_run) return report_trial(tool, *changed);
    Progress progress("", "", tool.json());
    const auto status =
        await_member_change(tool, member_, until, [&](const std::string& line) { progress.show(line); });
    progress.finish();
    if (!status) return tool.fail(status.failure());
    const std::string awaits = member_change_awaits(*status, member_).value_or();
    if (wait_ && !awaits.empty())
      return tool.refuse(fmt::format("the change goes on after {} s: {}", timeout_s_, awaits), kExitStillRunning);
    tool.json() ? print_json(*status, *changed, awaits.empty()) : print_text(tool, *status, *changed, awaits.empty());
    return kExitDone;
  }

 private:
  Time deadline(Time now) const {
    if (!wait_) return now;
    return timeout_s_ == 0 || timeout_s_ > UINT32_MAX ? kNever : now + static_cast<Time>(timeout_s_) * kSecond;
  }

  text::Json json_head(bool changed) const {
    text::Json j;
    j.object().member("format_version", 1).member("changed", changed).member("dry_run", change_.dry_run);
    j.member("group", group_).member("node", node_);
    return j;
  }

  int report_trial(const Tool& tool, bool would_change) const {
    if (tool.json()) {
      print_line(json_head(false).member("would_change", would_change).end_object().text());
    } else if (!would_change) {
      print_line("nothing to do: " + tool.last_reply().value("text"));
    } else {
      print_line(fmt::format("would {} node {} {} node group {}", member_.adds ? "add" : "remove", node_,
                             member_.adds ? "to" : "from", group_));
    }
    return kExitDone;
  }

  void print_json(const ClusterStatus& s, bool changed, bool complete) const {
    text::Json j = json_head(changed);
    j.member("version", s.version).member("complete", complete).name("members").array();
    if (const ClusterStatus::Group* g = s.group(member_.group)) {
      for (const NodeId id : g->members) j.value(id);
    }
    j.end_array();
    if (const NodeStatus* n = s.node(member_.node); n != nullptr && !member_.adds) {
      j.member("can_switch_off", complete && !n->group && !n->vote).name("backups").array();
      for (const std::uint64_t backup : n->backups) j.value(backup);
      j.end_array();
    }
    print_line(j.end_object().text());
  }

  void print_text(const Tool& tool, const ClusterStatus& s, bool changed, bool complete) const {
    const char* is = member_.adds ? (complete ? "is in sync in" : "is joining")
                     : !complete  ? "is leaving"
                     : changed    ? "has left"
                                  : "is no member of";
    print_line(
        fmt::format("{}node {} {} node group {}", changed || !complete ? "" : "nothing to do: ", node_, is, group_));
    const NodeStatus* n = s.node(member_.node);
    const ClusterStatus::Group* g = s.group(member_.group);
    if (n == nullptr || g == nullptr) return;
    if (!complete) {
      tool.note(member_.adds ? "it fetches the rows now; repeat the command with --wait to follow it"
                             : "keep it running; repeat the command with --wait to learn when it can be switched off");
      return;
    }
    if (!member_.adds && !n->group) print_line(view::departure_sentence(*n));
    if (const std::string differs = view::replica_difference(s, *g); !differs.empty()) tool.note(differs);
  }

  std::uint64_t group_ = 0, node_ = 0, replaced_ = 0, timeout_s_ = 0;
  bool wait_ = false;
  MemberChange member_;
  ChangeOptions change_;
};

}  // namespace

std::unique_ptr<Command> make_add() { return std::make_unique<ChangeMember>(true); }
std::unique_ptr<Command> make_remove() { return std::make_unique<ChangeMember>(false); }
}  // namespace ndb::cli
