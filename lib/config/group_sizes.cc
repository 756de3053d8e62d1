// Configurations of running clusters, whose node groups may differ from NoOfReplicas.
#include <algorithm>
#include <map>

#include "config/config.h"

namespace ndb::config {

void forgive_group_sizes(std::vector<Problem>& problems) {
  std::erase_if(problems, [](const Problem& p) { return p.of_group_size; });
}

ParseResult parse_running(std::string_view text) {
  ParseResult result = parse_any(text);
  forgive_group_sizes(result.problems);
  return result;
}

bool has_whole_groups(const Config& c) {
  std::map<GroupId, std::uint32_t> sizes;
  for (const Node& n : c.nodes) {
    if (n.kind == Kind::ndbd && n.group != kNoGroup) sizes[n.group]++;
  }
  return std::ranges::all_of(sizes, [wanted = replicas(c)](const auto& g) { return g.second == wanted; });
}

bool changes_replicas(const Config& from, const Config& to) {
  if (from.stock) return false;
  const auto is_gone = [&](const Node& n) { return n.kind == Kind::ndbd && to.find(n.id) == nullptr; };
  const auto is_reserved = [&](const Node& n) {
    return n.kind == Kind::ndbd && n.group != kNoGroup && from.find(n.id) == nullptr && is_inactive(to, n);
  };
  return std::ranges::any_of(to.nodes, is_reserved) || replicas(from) != replicas(to) || !has_whole_groups(from) ||
         std::ranges::any_of(from.nodes, is_gone);
}

}  // namespace ndb::config
