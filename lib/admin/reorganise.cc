#include "admin/reorganise.h"

#include <algorithm>

#include "admin/status.h"
#include "base/text.h"
#include "os/files.h"
#include "text/json.h"
#include "view/placement.h"

namespace ndb::admin {

namespace {

constexpr int kMovesMax = 8;  // jobs for one request
constexpr Time kReportsAwaited = 5 * kSecond;

// The job of this answer, and those that make copies of fully replicated tables beside it.
Result<std::vector<std::uint64_t>> jobs_of(Client& tool, const ReorgStart& start) {
  if (start.job == 0) return std::vector<std::uint64_t>();
  std::vector<std::uint64_t> ids{start.job};
  const auto jobs = read_jobs(tool);
  if (!jobs) return jobs.failure();
  for (auto j = jobs->rbegin(); j != jobs->rend(); ++j) {
    if (j->id > start.job && start.changed && !start.behind && j->kind == "alter" && j->copies) ids.push_back(j->id);
  }
  return ids;
}

// A later reorganisation drains other groups. Asking again would undo it.
bool is_overruled(const std::vector<Job>& jobs, const Job& first) {
  return std::ranges::any_of(
      jobs, [&](const Job& j) { return j.id > first.id && j.kind == "reorganise" && j.drain != first.drain; });
}

// The nodes report the memory that a job has freed a moment after its end.
Result<text::Answer> ask_when_memory_is_reported(Client& tool, const std::function<Result<text::Answer>()>& ask) {
  const Time deadline = os::monotonic_now() + kReportsAwaited;
  for (std::uint64_t version = 0;; version = tool.wait_for_change(version, 100 * kMillisecond)) {
    auto answer = ask();
    if (answer.error() != Error::not_enough_memory || os::monotonic_now() >= deadline) return answer;
  }
}

}  // namespace

ReorgStart ReorgStart::of(const text::Answer& answer) {
  return {std::strtoull(answer.value("job").c_str(), nullptr, 10), answer.value("changed") == "1",
          answer.value("behind") == "1"};
}

Result<Job> await_placement(Client& tool, ReorgStart start, const std::function<Result<text::Answer>()>& again,
                            Time timeout, const std::function<bool()>& interrupted) {
  const Time deadline = os::monotonic_now() + timeout;
  Job result, first;
  int moves = 0;
  while (start.job != 0 || start.changed) {
    if (start.job != 0 && first.id == 0) first = read_job(tool, start.job).value_or();
    const auto ids = jobs_of(tool, start);
    if (!ids) return ids.failure();
    for (const std::uint64_t id : *ids) {
      auto job =
          wait_for_job(tool, id, timeout == 0 ? 0 : std::max<Time>(deadline - os::monotonic_now(), 1), interrupted);
      if (!job || job->running() || (job->state != "done" && !start.behind)) return job;
      if (result.id == 0 && !start.behind) result = *job;
      // It had only directories to change. Asking again would repeat those that it had to leave out.
      if (job->kind == "reorganise" && job->tables == 0 && !job->detail.empty()) return result;
      if (job->kind == "reorganise" && ++moves == kMovesMax)
        return {Error::version_moved,
                "the node groups or their workers keep changing; start again when they have settled"};
    }
    const auto jobs = read_jobs(tool);
    if (!jobs) return jobs.failure();
    const auto failed = std::ranges::find_if(*jobs, [&](const Job& j) {
      return first.id != 0 && j.id > first.id && j.copies && !j.running() && j.state != "done";
    });
    if (failed != jobs->end()) return read_job(tool, failed->id);
    if (first.id != 0 && is_overruled(*jobs, first)) break;
    const auto answer = ask_when_memory_is_reported(tool, again);
    if (answer.error() == Error::no_such_table || answer.error() == Error::no_such_group) break;  // dropped meanwhile
    if (!answer) return answer.failure();
    start = ReorgStart::of(*answer);
  }
  return result;
}

static bool is_long_job_of_others(const Job& job, const std::string& table) {
  if (!job.running() || job.kind != "reorganise") return false;
  return job.paused || !job.drain.empty() || (job.tables > 1 && job.table != table);
}

Result<Version> reorganise_table(Client& tool, const std::string& table, const std::function<bool()>& interrupted) {
  text::Json names;
  const std::string bulk = names.object().name("tables").array().value(table).end_array().end_object().text();
  const auto status = read_status(tool);
  if (!status) return status.failure();
  const auto earlier = read_jobs(tool);
  if (!earlier) return earlier.failure();
  const auto request = [&] {
    return tool.change("ndb start reorg", {{"drain", view::drained_groups(*status)}}, {}, bulk);
  };
  const auto answer = request();
  if (!answer) return answer.failure();
  const ReorgStart start = ReorgStart::of(*answer);
  if (start.job == 0 && !start.changed) return Version{0};
  if (std::ranges::any_of(*earlier, [&](const Job& j) { return is_long_job_of_others(j, table); })) return Version{0};
  const auto job = await_placement(tool, start, request, 0, interrupted);
  if (!job) return job.failure();
  if (job->running())
    return {Error::cancelled, fmt::format("interrupted; job {} continues, and 'ndb-reorg cancel' ends it", job->id)};
  if (job->id == 0 || job->state == "done") return tool.wait_for_change(0, kMillisecond);
  const Failure why{job->error == 0 ? Error::cancelled : static_cast<Error>(job->error), job->detail};
  return {why.error, fmt::format("{} is as before (job {}): {}", job->what(), job->id, why.sentence())};
}

}  // namespace ndb::admin
