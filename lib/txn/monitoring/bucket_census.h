// Measures the buckets of the fragments whose primary is on this worker, on request and in bounded steps.
//
// A fragment counts the rows of each bucket anyway. Counting bytes would slow every write, so they are sampled: a scan
// goes in the order of hashes, and its first rows are a random sample. The result is lines of a node's report
// (docs/internals/PROTOCOL.md):
//
//   buckets.<table>.<fragment>=<bucket>:<rows>:<bytes in memory>:<bytes on disk> ..
//   key.<table>.<fragment>=<bucket> <the partition key that fills most of its largest bucket, in hexadecimal>
#pragma once
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "txn/replicas.h"

namespace ndb::txn {

class BucketCensus {
 public:
  void request(TableId table, std::uint64_t report);
  void forget_before(std::uint64_t report);  // the earlier ones are answered
  bool is_busy() const { return is_busy_; }
  void step(Replicas& replicas);
  std::string text() const;

 private:
  struct Sample {
    std::uint64_t rows = 0, bytes = 0, disk_bytes = 0;
    // A majority vote (Boyer and Moore) on the partition key.
    std::uint32_t candidate = 0, votes = 0;
    std::string key;
  };
  struct Lines {
    std::uint64_t report = 0;
    std::string text;
  };

  bool sample_some(Replica& r);  // true: the sample is large enough
  std::string lines_of(const Replica& r) const;
  void next_fragment();

  std::map<TableId, Lines> tables_;
  std::deque<TableId> queue_;
  bool is_busy_ = false;
  // Of the first table in the queue:
  FragmentId fragment_ = 0;
  std::uint64_t cursor_ = 0;
  std::vector<Sample> buckets_;  // empty between fragments
  Sample all_;
  std::size_t shortest_ = SIZE_MAX, longest_ = 0;
};

}  // namespace ndb::txn
