// Random samples of a table, for optimisers.
#pragma once
#include <map>

#include "client/cluster.h"

namespace ndb::handler {

struct Sample {
  std::vector<std::string> images;
  bool is_whole = false;  // the scan has no other rows
};
// The first rows of a scan without a range. It goes by the hashes of the keys, so they are a random choice.
Result<Sample> draw_sample(Result<client::Scan> scan, std::size_t rows, std::size_t bytes_max);
client::ScanOptions sample_scan(const client::Table& table, std::size_t rows);  // each fragment gives its share

// The sort keys of a few hundred rows. They tell how large a range is, even if some values are far more common than
// others.
class IndexSample {
 public:
  static Result<IndexSample> draw(client::Cluster& cluster, const client::Table& table);

  bool empty() const { return keys_.empty(); }
  // The share of the table's rows in a range. `guess` counts where the sample is too coarse.
  double share_of(const client::RangeOptions& range, double guess) const;

 private:
  std::map<std::uint64_t, std::vector<std::string>> keys_;  // by index; their beginnings, in ascending order
};

}  // namespace ndb::handler
