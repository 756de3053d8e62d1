// One command makes all its groups in one change of the cluster: all or none.
#include <algorithm>

#include "base/text.h"
#include "admin/node_groups.h"
#include "commands.h"
#include "text/json.h"
#include "admin/status.h"
#include "cli/tool.h"
#include "layout_warning.h"

namespace ndb::cli {
namespace {

// `wanted` may include groups that exist already.
void warn_of_new_groups(Tool& tool, const std::vector<std::vector<NodeId>>& wanted, const GroupChange& done) {
  const auto status = read_status(tool);
  if (!status) return;
  std::map<NodeId, GroupId> moved;
  auto group = done.groups.begin();
  for (const auto& members : wanted) {
    const NodeStatus* first = status->node(members.front());
    if (group == done.groups.end() || first == nullptr || first->group) continue;
    for (const NodeId id : members) moved[id] = *group;
    ++group;
  }
  warn_of_layout(tool, done.groups, moved);
}

struct Create final : Command {
  std::vector<std::string> nodes;
  std::uint64_t lowest_id = 0;
  ChangeOptions change;

  void declare(Options& o) override {
    o.list("--nodes", &nodes, "the members of a new group; repeat it for several groups", "ID,ID...", true);
    o.number("--lowest-id", &lowest_id, "take the lowest free numbers from this one on (0)", "N");
    change.declare(o);
  }

  int run(Tool& tool) override {
    if (lowest_id >= kNoGroup) return tool.usage(fmt::format("'{}' is not the number of a node group", lowest_id));
    std::vector<std::vector<NodeId>> wanted;
    for (const std::string& group : nodes) {
      auto ids = parse_node_ids(group);
      if (!ids) return tool.fail(ids.failure());
      if (ids->empty()) return tool.fail({Error::wrong_number_of_nodes, "no nodes are given for a new node group"});
      wanted.push_back(std::move(*ids));
    }
    auto done = create_groups(tool, wanted, change, static_cast<GroupId>(lowest_id));
    if (!done) return tool.fail(done.failure());
    if (done->changed) warn_of_new_groups(tool, wanted, *done);
    if (tool.json()) {
      print_line(json_of(*done));
      return kExitDone;
    }
    if (!done->changed) {
      print_line("nothing to do: " + there(*done));
      return kExitDone;
    }
    const std::string made = (done->groups.size() == 1 ? "node group " : "node groups ") + join_ids(done->groups, ", ");
    std::string text = (change.dry_run ? "would create " : "created ") + made;
    if (!change.dry_run && done->version != 0) text += fmt::format(" at version {}", done->version);
    if (!done->as_asked.empty()) text += "; " + there(*done);
    print_line(text);
    if (!change.dry_run) tool.note("new tables use every group; move the old ones with 'ndb-reorg start --all'");
    return kExitDone;
  }

  std::string json_of(const GroupChange& done) const {
    text::Json j;
    j.object().member("format_version", 1).member("changed", done.changed && !change.dry_run);
    j.member("dry_run", change.dry_run);
    if (change.dry_run) j.member("would_change", done.changed);
    if (done.version != 0) j.member("version", done.version);
    std::vector<GroupId> all = done.as_asked;
    all.insert(all.end(), done.groups.begin(), done.groups.end());
    std::sort(all.begin(), all.end());
    j.name("groups").array();
    for (GroupId g : all) j.value(g);
    j.end_array();
    if (!done.request.empty()) j.member("request", done.request);
    return j.end_object().text();
  }

  static std::string there(const GroupChange& done) {
    return (done.as_asked.size() == 1 ? "node group " : "node groups ") + join_ids(done.as_asked, ", ") +
           (done.as_asked.size() == 1 ? " has" : " have") + " these members already";
  }
};

}  // namespace

std::unique_ptr<Command> make_create() { return make_command<Create>(); }
}  // namespace ndb::cli
