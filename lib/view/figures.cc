#include "view/figures.h"

#include <algorithm>

#include "base/text.h"
#include "view/numbers.h"

namespace ndb::view {

double job_share(std::uint64_t rows_moved, std::uint64_t rows_to_move, std::uint64_t tables_moved,
                 std::uint64_t tables) {
  constexpr double kUnfinished = 0.99;  // the rows to move are an estimate, and more phases follow the copying
  const std::uint64_t done = rows_to_move != 0 ? rows_moved : tables_moved;
  const std::uint64_t all = rows_to_move != 0 ? rows_to_move : tables;
  return all == 0 ? 0 : std::min(kUnfinished, static_cast<double>(done) / static_cast<double>(all));
}

std::uint64_t share_as_percent(double share) {
  constexpr double kRoundingError = 1e-9;  // 0.29 * 100 is less than 29
  return static_cast<std::uint64_t>(share * 100 + kRoundingError);
}

std::uint64_t percent_done(const Job& j) {
  if (j.percent != 0 || j.state != "running") return j.percent;
  return share_as_percent(job_share(j.rows_moved, j.rows_to_move, j.tables_moved, j.tables));
}

std::string job_activity(const Job& j) {
  if (j.state == "waiting") return "waiting for another job";
  if (j.state == "rolling_back") return "rolling back";
  if (j.paused) return "paused";
  if (j.kind == "reorganise" && j.directories != 0 && j.tables_moved == j.tables) return "changing directories";
  return j.phase == "none" ? "between two tables" : j.phase;
}

std::string job_speed(const Job& j) {
  std::string s;
  if (j.paused) return s;
  if (j.rows_per_s != 0) s += ", " + show_count(j.rows_per_s) + " rows/s";
  if (j.seconds_left != 0) s += ", " + show_seconds(static_cast<double>(j.seconds_left)) + " left";
  return s;
}

std::string job_progress_line(const Job& j) {
  std::string s = j.what() + ": " + job_activity(j);
  if (j.state != "running") return s;
  s += fmt::format(" {}%", percent_done(j));
  if (j.rows_to_move != 0)
    s += fmt::format(", {} of {} rows", show_count(j.rows_moved), show_count(std::max(j.rows_moved, j.rows_to_move)));
  else if (j.tables > 1)
    s += fmt::format(", {} of {} tables", show_count(j.tables_moved), show_count(j.tables));
  return s + job_speed(j);
}

std::string node_condition(const NodeStatus& n) {
  return n.state == "in_sync" && !n.connected ? "no contact" : n.state;
}

std::optional<std::uint64_t> memory_percent(const NodeStatus& n) {
  if (!n.memory_used || !n.memory_total || *n.memory_total == 0) return std::nullopt;
  return *n.memory_used * 100 / *n.memory_total;
}

ClusterTotals cluster_totals(const ClusterStatus& status) {
  ClusterTotals sum;
  for (const NodeStatus& n : status.nodes) {
    if (!n.serves()) continue;
    sum.rows += n.rows.value_or(0);
    sum.reads_per_s += n.reads_per_s.value_or(0);
    sum.writes_per_s += n.writes_per_s.value_or(0);
  }
  return sum;
}

}  // namespace ndb::view
