// What the data nodes have reported about the passes of one alteration. A fragment's pass stays complete when its
// primary dies, because every replica has the rows that it has committed.
#pragma once
#include <map>
#include <optional>

#include "client/constraints/row_pass.h"

namespace ndb::mgmt {

class PassTally {
 public:
  void take(wire::PassReport report);

  struct Sum {
    bool ended = false;
    wire::PassResult result;
  };
  const Sum& sum(const meta::Catalog& c, const meta::Job& job);  // of the job's present pass
  std::uint64_t rows(const meta::Job& job) const { return job_view_ == job.view ? sum_.result.rows : 0; }

 private:
  std::map<FragmentId, wire::PassReport> reports_;
  std::optional<client::Placement> placement_;
  View view_ = 0, job_view_ = 0;  // of the last sum()
  bool changed_ = false;
  Sum sum_;
};

}  // namespace ndb::mgmt
