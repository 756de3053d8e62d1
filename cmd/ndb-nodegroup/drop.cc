#include "base/text.h"
#include "admin/node_groups.h"
#include "cli/tool.h"
#include "commands.h"
#include "text/json.h"

namespace ndb::cli {
namespace {

struct Drop final : Command {
  std::uint64_t group = 0;
  ChangeOptions change;

  void declare(Options& o) override {
    o.number("group", &group, "number of the node group", "N", true);
    change.declare(o);
  }

  int run(Tool& tool) override {
    if (group >= kNoGroup) return tool.usage(fmt::format("'{}' is not the number of a node group", group));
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
