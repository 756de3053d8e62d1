// The course of one reorganisation, in sentences and as a page for browsers.
#pragma once
#include <string>
#include <vector>

#include "view/findings.h"
#include "view/map.h"
#include "view/placement.h"

namespace ndb::view {

// The work of the whole cluster at a moment.
struct LoadSample {
  double at_s = 0;
  std::uint64_t reads_per_s = 0, writes_per_s = 0, read_p99_us = 0, transaction_p99_us = 0;
  std::uint64_t rows_moved = 0;  // of a job, so far
  std::string phase;
};

struct JobRecord {
  Job job;
  double seconds = 0;                                  // so far
  std::vector<std::pair<std::string, double>> phases;  // seconds in each
  LoadSample before;                                   // what was usual before the job; at_s 0: not known
  std::vector<LoadSample> samples;
  std::vector<NodeForecast> nodes{};  // as planned; empty: not known
};
Result<JobRecord> parse_job_record(std::string_view json);  // of `ndb job record`
std::string job_page(const JobRecord& record);
// What became of the job, in a sentence, and what clients noticed.
std::vector<std::string> job_summary(const JobRecord& record);

}  // namespace ndb::view
