// How clients use the ordered indexes of one replica. The plan of a reorganisation decides from it which indexes get a
// directory (mgmt/directory_plan.h).
//
// The counts of an index begin with its first look-up, and are halved every hour. They begin anew when the table moves.
#pragma once
#include <string>
#include <vector>

#include "base/ids.h"
#include "env/limits.h"

namespace ndb::store {
class Tree;
}

namespace ndb::txn {

struct Replica;

class IndexUses {
 public:
  // So many look-ups of one value have met so many rows. With none, it only begins to count the changes of the index.
  void count(const Replica& r, const store::Tree& tree, std::uint64_t lookups, std::uint64_t rows, Time now);
  // For the replica's line in a report: " index=<id>:<look-ups>:<rows>:<changes>:<thousandths>" for each index. The
  // last figure is the share of the most common value.
  std::string words(const Replica& r, Time now) const;

 private:
  struct Use {
    std::uint64_t index = 0;
    Time halved_at = 0;
    std::uint64_t changes_before = 0;  // of Tree::changes(), those that do not count
    std::uint64_t lookups = 0, rows = 0;
    double largest_share = 0;
    void age(const store::Tree& tree, Time now);
  };

  View distribution_ = 0;
  std::vector<Use> all_;
};

}  // namespace ndb::txn
