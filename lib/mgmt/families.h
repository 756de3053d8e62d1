// Tables that lie alike and are placed as one, with the sums of their buckets (docs/internals/REORG.md). Pure.
#pragma once
#include <set>
#include <vector>

#include "meta/command.h"
#include "mgmt/sizes.h"

namespace ndb::mgmt {

struct Family {
  enum class Kind : std::uint8_t {
    tied,   // partitioned tables and their parents: one customer's rows stay together
    large,  // tables with even rows, which may make up for what the tied ones leave uneven
    small,  // those that always follow the weights
    fixed,  // fully replicated or moving: sizes do not decide where they go
  };
  Kind kind = Kind::small;
  std::vector<TableId> tables, requested;  // ascending; only the latter move
  Amount total, total_requested;
  std::vector<Amount> buckets;
  double base_bytes = 0;              // of DataMemory, which each fragment with rows takes beside its buckets
  meta::TablespaceId tablespace = 0;  // of one of its tables
  bool is_on_disk = true;             // all of them are
  // Tables with few rows or keys: which buckets have rows, and what each fragment with one of these takes for them.
  // `buckets` have this memory, too, in the shares that the present map gives them.
  std::map<std::vector<std::uint16_t>, double> sparse_bases;
  std::vector<double> sparse_shares;

  meta::BucketMap map;
  std::vector<GroupId> groups;  // of its fragments, with the new ones
  meta::BucketMap usual;        // what apply() would make of `map` by itself
  std::vector<FragmentId> next;

  bool changes_fragments() const { return usual != map; }
  std::vector<double> fragment_bytes(const std::vector<FragmentId>& with_map) const;  // of DataMemory
};

// A table without a size counts as empty. `next` is `usual`.
std::vector<Family> families_of(const meta::Catalog& c, const meta::StartReorg& x, const std::vector<TableId>& tables,
                                const std::set<TableId>& requested, const Sizes& sizes);

}  // namespace ndb::mgmt
