#include "base/text.h"
#include "admin/node_groups.h"
#include "admin/status.h"
#include "cli/tool.h"
#include "commands.h"
#include "os/files.h"
#include "os/waiting.h"
#include "text/json.h"

namespace ndb::cli {
namespace {

// The nodes forget a reader that has stalled or is restarting, but the catalog remembers an archiver.
bool awaits_absent_archiver(const ClusterStatus& status, std::uint64_t waited_s) {
  constexpr std::uint64_t kPatience_s = 60;
  const bool has_reader =
      std::ranges::any_of(status.nodes, [](const NodeStatus& n) { return n.feed_position.has_value(); });
  return std::ranges::any_of(status.recovery.archivers, [&](const view::ArchiverState& archiver) {
    if (has_reader && !archiver.is_dead()) return false;
    return std::max(archiver.silent_s, waited_s) < kPatience_s && archiver.behind_s >= waited_s;
  });
}

struct Drop final : Command {
  std::uint64_t group = 0, timeout_s = 0;
  bool wait = false;
  ChangeOptions change;

  void declare(Options& o) override {
    o.number("group", &group, "number of the node group", "N", true);
    o.flag("--wait", &wait, "first wait until the connected change feeds have read the group's last changes");
    o.number("--timeout", &timeout_s, "with --wait: give up (exit 7) after this time; 0 = never (0)", "SECONDS");
    change.declare(o);
  }

  // False: the time is over.
  Result<bool> await_feeds(Tool& tool) const {
    const bool is_bounded = timeout_s != 0 && timeout_s <= UINT32_MAX;
    const Time deadline = is_bounded ? os::monotonic_now() + static_cast<Time>(timeout_s) * kSecond : kNever;
    const Time began = os::monotonic_now();
    for (std::optional<Epoch> last; os::monotonic_now() < deadline; os::Waiting::sleep(100 * kMillisecond)) {
      const auto status = read_status(tool, 10 * kSecond);
      if (!status) return status.failure();
      const bool is_first = !last;
      if (is_first) last = status->durable_epoch;
      // A feed tells its position to a node of any group.
      const auto is_awaited = [&](const NodeStatus& n) {
        return n.serves() && n.feed_position.value_or(*last) < *last;
      };
      const auto waited_s = static_cast<std::uint64_t>((os::monotonic_now() - began) / kSecond);
      if (std::ranges::none_of(status->nodes, is_awaited) && !awaits_absent_archiver(*status, waited_s)) return true;
      if (is_first) tool.note("waiting for a change feed that still reads the group");
    }
    return false;
  }

  int run(Tool& tool) override {
    if (group >= kNoGroup) return tool.usage(fmt::format("'{}' is not the number of a node group", group));
    const Result<bool> is_read = wait && !change.dry_run ? await_feeds(tool) : true;
    if (!is_read) return tool.fail(is_read.failure());
    if (!*is_read) return tool.refuse("a change feed still reads the group, so it is not dropped", kExitStillRunning);
    auto done = drop_group(tool, static_cast<GroupId>(group), change);
    if (!done) return tool.fail(done.failure());
    if (const std::string& remark = tool.last_reply().value("text"); done->changed && !remark.empty())
      tool.note("warning: " + remark);
    if (tool.json()) {
      text::Json j;
      j.object().member("format_version", 1).member("changed", done->changed && !change.dry_run);
      j.member("dry_run", change.dry_run);
      if (change.dry_run) j.member("would_change", done->changed);
      if (done->version != 0) j.member("version", done->version);
      print_line(j.member("group", group).end_object().text());
      return kExitDone;
    }
    const std::string name = fmt::format("node group {}", group);
    if (!done->changed) {
      print_line("nothing to do: there is no " + name);
    } else {
      print_line((change.dry_run ? "would drop " : "dropped ") + name);
      if (!change.dry_run) tool.note("its nodes belong to no group now; stop them, or create another group with them");
    }
    return kExitDone;
  }
};

}  // namespace

std::unique_ptr<Command> make_drop() { return make_command<Drop>(); }
}  // namespace ndb::cli
