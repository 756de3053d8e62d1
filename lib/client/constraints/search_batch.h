// Makes the next scan of many searches of a WritePlan at once: as look-ups if they use an index, and otherwise as one
// scan with all their filters. A search that a look-up leaves unanswered gets a scan of its own later.
#pragma once
#include "client/reads/lookup_round.h"
#include "client/constraints/write_plan.h"

namespace ndb::client {

class SearchBatch {
 public:
  // All have to outlive it. REQUIRES: the plan has a next_search().
  SearchBatch(WritePlan& plan, Scans& scans, Calls& calls);

  std::optional<Error> advance();  // nothing: it is still waiting

 private:
  std::optional<Error> advance_scan();
  std::optional<Error> advance_lookups();
  void distribute(Bytes rows);

  WritePlan& plan_;
  Scans& scans_;
  std::vector<WritePlan::Search*> searches_;
  ScanOptions options_;
  ScanHandle scan_ = kNoScan;
  std::vector<std::string> keys_;
  std::unique_ptr<LookupRound> lookups_;
};

}  // namespace ndb::client
