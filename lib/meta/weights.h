// How many of a table's buckets each node group gets: in proportion to its weight, which is usually its memory. This is
// all that apply() can know. What the sizes of rows add to it is in meta/destinations.h.
#pragma once
#include <vector>

#include "meta/catalog.h"

namespace ndb::meta {

// The DataMemory of each group's smallest member. Empty: it is not known, or the feature level has no weights.
Weights memory_weights(const Catalog& c);
// The same, but all alike for a table on disk: every node has the same data files.
Weights weights_for(const Catalog& c, const Table& t);

// Whether the groups that own buckets have their shares, within two points and a tenth. `groups`: of the fragments.
bool follows_weights(const std::vector<GroupId>& groups, const std::vector<FragmentId>& map, const Weights& weights);
// Gives the fragments that own buckets in `usual` their shares, each at least one bucket, and moves few from `old`.
// Returns `usual` if that follows the weights.
std::vector<FragmentId> weighted_map(const std::vector<GroupId>& groups, const std::vector<FragmentId>& old,
                                     const std::vector<FragmentId>& usual, const Weights& weights);
// Leaves each group as many buckets as it has in `usual`, but gives its fragments equal parts of them.
std::vector<FragmentId> evened_within_groups(const std::vector<GroupId>& groups, const std::vector<FragmentId>& old,
                                             const std::vector<FragmentId>& usual);
std::vector<std::uint32_t> buckets_of_fragments(const std::vector<FragmentId>& map, std::size_t fragments);

// Rows that share a part of their key lie together, so its buckets may differ in size without bound.
bool is_partitioned(const Table& t);
bool has_same_partition_key(const Table& a, const Table& b);

// Where add_table() puts a table. The next version of a table lies like the present one, and a partitioned table like
// other such tables, so that what was placed by size stays so. `room` (Command::room, or null) overrules both.
Result<Distribution> first_distribution(const Catalog& c, const Table& t, GroupId only, const Weights* room);

}  // namespace ndb::meta
