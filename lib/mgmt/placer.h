// Chooses the maps of families by the sizes of their buckets and the memory of the node groups. Pure.
//
// Every family would like to follow the groups' weights, because that suits the rows that are yet to come. So it frees
// only as many buckets from this as the balance needs:
//
//   none, if that is even enough
//   the heavy buckets of tied families
//   all their buckets with rows
//   those of large tables with even rows, too, if only that evens the groups out
//
// If no table needs other fragments, a job starts only if its final placement lowers the imbalance of the groups by a
// margin. At no cost to that, it may also restore the weights, or lower the imbalance of a group's workers. A plan
// repeats these steps without the margin until they find nothing, so the next plan finds nothing either.
#pragma once
#include <vector>

#include "mgmt/families.h"

namespace ndb::mgmt {

struct PlacementGoal {
  meta::Weights memory;              // the DataMemory of the groups that are to hold rows
  std::map<GroupId, double> copies;  // what the copies of fully replicated tables will take of it
  bool evens_workers = true;
};

// It keeps its group fuller than the others.
struct LargeBucket {
  std::size_t family = 0;
  std::uint16_t bucket = 0;
  bool is_on_disk = false;
};

// Sets Family::next. REQUIRES: Family::usual is on the goal's groups, unless the family is fixed.
std::vector<LargeBucket> place_families(const meta::Catalog& c, const PlacementGoal& goal,
                                        std::vector<Family>* families);

}  // namespace ndb::mgmt
