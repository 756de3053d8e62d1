// Where the rows of tables are: a line for each distribution, a column for each node group; and where they will be
// after a planned reorganisation, or the one that runs.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/errors.h"
#include "base/ids.h"

namespace ndb::view {

struct ClusterMap {
  struct Group {
    GroupId id = 0;
    std::vector<NodeId> members;
  };
  struct Row {
    std::vector<std::string> tables;              // with the same shares
    std::map<GroupId, std::uint64_t> now, after;  // of limits::kBuckets
    bool moves() const { return now != after; }
  };
  std::vector<Group> groups;
  std::vector<Row> rows;
  std::uint64_t left_out = 0;  // tables, because there are so many
  bool moves() const;
};

Result<ClusterMap> parse_map(std::string_view json);  // of `ndb map`
std::string map_text(const ClusterMap& map);
std::string map_svg(const ClusterMap& map, bool alone);

}  // namespace ndb::view
