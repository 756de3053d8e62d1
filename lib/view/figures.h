// The figures that several views show. Tools, pages and metrics all take them from here, so they agree.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "view/job.h"
#include "view/status.h"

namespace ndb::view {

// How far a running job is, from 0 to 0.99: by its rows, or by its tables if it expects no rows.
double job_share(std::uint64_t rows_moved, std::uint64_t rows_to_move, std::uint64_t tables_moved,
                 std::uint64_t tables);
std::uint64_t share_as_percent(double share);
// What the server says. The record of a job on a stock cluster has only the counts.
std::uint64_t percent_done(const Job& job);
std::string job_activity(const Job& job);  // "copying", "paused", "between two tables"
std::string job_speed(const Job& job);     // ", 973 rows/s, 5.0 s left", or as much of it as is known
// "5 tables: copying 22%, 1,346 of 6,117 rows, 973 rows/s, 5.0 s left"
std::string job_progress_line(const Job& job);

std::string node_condition(const NodeStatus& node);  // of a data node: its state, or "no contact"
std::optional<std::uint64_t> memory_percent(const NodeStatus& node);

// Of the data nodes that serve. Rows include the entries of unique indexes.
struct ClusterTotals {
  std::uint64_t rows = 0, reads_per_s = 0, writes_per_s = 0;
};
ClusterTotals cluster_totals(const ClusterStatus& status);

}  // namespace ndb::view
