#include "base/text.h"
#include "commands.h"
#include "os/files.h"

namespace ndb::cli {

int report_end(Tool& tool, const Job& job) {
  const std::string who = fmt::format("job {} on {}", job.id, job.what());
  if (job.running()) {
    tool.note(who +
              (job.state == "waiting" ? " still waits for another job" : " is still running (" + job.phase + ")") +
              "; it continues");
    return kExitStillRunning;
  }
  if (job.state == "done") {
    if (job.kind == "reorganise" && !job.detail.empty()) tool.note("warning: " + job.detail);
    if (!tool.json())
      print_line(who + " is done" + (job.kind == "stock" ? "" : ": " + show_count(job.rows_moved) + " rows moved"));
    return kExitDone;
  }
  if (job.state == "stopped") return tool.refuse(who + " stopped while " + job.detail + "; start it again to continue");
  const std::string why =
      job.detail.empty() ? std::string(error_info(static_cast<Error>(job.error)).sentence) : job.detail;
  const std::string left = job.tables < 2
                               ? "the table is as before, it may be started again"
                               : fmt::format("{} tables were moved, {} are as before; start it again for these",
                                             job.tables_moved, job.tables - job.tables_moved);
  return tool.refuse(fmt::format("error {}: {} was rolled back: {}; {}", job.error, who, why, left));
}

Result<Job> wait_for_jobs(Tool& tool, const std::vector<std::uint64_t>& ids, std::uint64_t main,
                          std::uint64_t timeout_s) {
  const Time deadline = os::monotonic_now() + static_cast<Time>(timeout_s) * kSecond;
  Job result;
  for (const std::uint64_t id : ids) {
    const auto end = wait_for_job(tool, id, timeout_s == 0 ? 0 : std::max<Time>(deadline - os::monotonic_now(), 1));
    if (!end || end->running()) return end;
    if (result.id == 0 || (result.state == "done" && (id == main || end->state != "done"))) result = *end;
  }
  return result;
}

namespace {

// The copies of a fully replicated table may get their job only when another one ends. `last`: the newest job so far.
Result<Job> wait_for_copies(Tool& tool, Result<Job> end, std::uint64_t last, Time deadline) {
  while (end && end->state == "done") {
    const auto jobs = read_jobs(tool);
    if (!jobs) return jobs.failure();
    const auto next = std::find_if(jobs->rbegin(), jobs->rend(), [&](const Job& j) {
      return j.id > last && (j.copies || (j.kind == "alter" && j.tables_waiting != 0));
    });
    if (next == jobs->rend()) break;
    last = next->id;
    auto job = wait_for_job(tool, last, deadline == kNever ? 0 : std::max<Time>(deadline - os::monotonic_now(), 1));
    if (!job || job->state != "done") return job;
  }
  return end;
}

struct Wait final : Command {
  std::uint64_t job = 0, timeout_s = 0;

  void declare(Options& o) override {
    o.number("--job", &job, "the job; 0 = all that have not ended, else the newest", "JOB");
    o.number("--timeout", &timeout_s, "give up waiting (exit 7) after this time; 0 = never", "SECONDS");
  }

  int run(Tool& tool) override {
    tool.on_interrupt("the reorganisation continues");
    auto first = read_job(tool, job);
    if (!first) return tool.fail(first.failure());
    if (first->id == 0) {
      if (tool.json())
        print_line(R"({"format_version":1,"changed":false,"id":0,"state":"none"})");
      else
        tool.note("nothing to wait for: there has been no reorganisation yet");
      return kExitDone;
    }
    std::vector<std::uint64_t> ids;
    if (job == 0 && first->kind != "stock") {
      const auto active = active_jobs(tool);
      if (!active) return tool.fail(active.failure());
      for (const Job& j : *active) ids.push_back(j.id);
    }
    if (ids.empty()) ids.push_back(first->id);
    const Time deadline = timeout_s == 0 ? kNever : os::monotonic_now() + static_cast<Time>(timeout_s) * kSecond;
    auto end = wait_for_jobs(tool, ids, ids.back(), timeout_s);
    if (job == 0 && first->kind != "stock") end = wait_for_copies(tool, std::move(end), ids.back(), deadline);
    if (!end) return tool.fail(end.failure());
    const int status = report_end(tool, *end);
    if (tool.json() && status == kExitDone) print_line(with_changed(end->json, false));
    return status;
  }
};

}  // namespace

std::unique_ptr<Command> make_wait() { return make_command<Wait>(); }
}  // namespace ndb::cli
