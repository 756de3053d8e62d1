#include "config/reserve.h"

#include "base/text.h"

namespace ndb::config {

std::string groupless_reserve_warning(NodeId id) {
  return fmt::format("node {} is in reserve and has no NodeGroup; write NodeGroup=65536 so that it can be enabled", id);
}

void drop_warnings_of_enabled(const Config& present, const Reserve& reserve, std::vector<Problem>& problems) {
  for (const Node& n : present.nodes) {
    if (!reserve || reserve->contains(n.id) || !in_reserve(present, n)) continue;
    std::erase_if(problems, [text = groupless_reserve_warning(n.id)](const Problem& p) { return p.text == text; });
  }
}

}  // namespace ndb::config
