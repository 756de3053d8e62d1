#include "layout_warning.h"

#include "admin/status.h"
#include "view/layout_findings.h"

namespace ndb::cli {

void warn_of_layout(Tool& tool, const std::vector<GroupId>& changed, const std::map<NodeId, GroupId>& moved) {
  const auto status = read_status(tool);
  if (!status) return;
  for (meta::SinglePoint& point : view::layout_of(*status, moved).single_points()) {
    std::erase_if(point.groups, [&](GroupId id) { return std::ranges::count(changed, id) == 0; });
    if (!point.groups.empty()) tool.note("warning: " + point.sentence());
  }
}

}  // namespace ndb::cli
