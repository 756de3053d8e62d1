// What the fragments and buckets of tables hold, from the reports of data nodes (txn/monitoring/bucket_census.h). Pure.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "mgmt/report.h"

namespace ndb::mgmt {

struct Amount {
  double rows = 0;
  double bytes = 0;  // of DataMemory at one replica, with its indexes
  double disk_bytes = 0;

  void add(const Amount& other, double times = 1) {
    rows += other.rows * times;
    bytes += other.bytes * times;
    disk_bytes += other.disk_bytes * times;
  }
};
std::uint64_t whole_number(double figure);  // rounded; 0 for a negative one

struct TableSize {
  struct Fragment {
    Amount amount;
    // Those with rows, ascending. Empty: they were not measured, and count as equal.
    std::vector<std::pair<std::uint16_t, Amount>> buckets;
  };
  std::vector<Fragment> fragments;
  std::map<std::uint16_t, std::string> keys;  // that fill the largest buckets: "shop=3"
  // Of the whole table. A fragment's own figure is too high for a while after rows have left it.
  double index_bytes_per_row = 0;
  // What a fragment takes as soon as it has a row. Its amount includes this, and its buckets do not. 0 if the table has
  // so few rows or keys that this memory goes wherever they go.
  double base_bytes = 0;
  bool is_complete = true;  // every fragment was reported
  bool has_census = false;  // it has rows, and their nodes can measure buckets
  // The same as base_bytes, where that is 0. It is a part of index_bytes_per_row then.
  double sparse_base_bytes = 0;
  struct Traffic {                               // in an ordered index (txn/monitoring/index_uses.h)
    double requests = 0, rows = 0, changes = 0;  // of all fragments together
    double largest_share = 0;                    // of the most common value
  };
  std::map<std::uint64_t, Traffic> traffic{};  // by the index's id, without kByKey

  Amount total() const;
  Amount movable(std::size_t fragment) const;  // without base_bytes
  // What each group holds with this map in place of the present one. `groups`: of its fragments.
  std::map<GroupId, Amount> by_group(const meta::Distribution& d, const std::vector<GroupId>& groups,
                                     const meta::BucketMap& map) const;
  std::map<GroupId, Amount> by_group(const meta::Distribution& d) const;  // now
};
using Sizes = std::map<TableId, TableSize>;

std::vector<TableId> all_table_ids(const meta::Catalog& c);

// A row of a moving table counts where clients read it.
TableSize size_from_replicas(const meta::Distribution& d, const Replicas& replicas);
// Adds the lines "buckets." and "key." about these tables, and passes over others. It keeps at most limits::kBuckets
// entries for each fragment, and keys of 256 bytes.
void read_buckets(std::string_view report, const meta::Catalog& c, Sizes* sizes);

}  // namespace ndb::mgmt
