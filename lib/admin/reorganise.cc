#include "admin/reorganise.h"

#include "base/text.h"
#include "text/json.h"

namespace ndb::admin {

Result<Version> reorganise_table(Client& tool, const std::string& table, const std::function<bool()>& interrupted) {
  text::Json names;
  names.object().name("tables").array().value(table);
  const auto reply = tool.change("ndb start reorg", {}, {}, names.end_array().end_object().text());
  if (!reply) return reply.failure();
  const std::uint64_t first = std::strtoull(reply->value("job").c_str(), nullptr, 10);
  if (first == 0 && reply->value("changed") != "1") return Version{0};
  const auto jobs = read_jobs(tool);
  if (!jobs) return jobs.failure();
  std::vector<std::uint64_t> ids;
  if (first != 0) ids.push_back(first);
  for (const Job& j : *jobs) {  // a fully replicated table gets its new copies from a job of its own
    if (j.id > first && j.kind == "alter" && j.running() && same_name(j.table, table)) ids.push_back(j.id);
  }
  for (const std::uint64_t id : ids) {
    const auto job = wait_for_job(tool, id, 0, interrupted);
    if (!job) return job.failure();
    if (job->running())
      return {Error::cancelled, fmt::format("interrupted; job {} continues, and 'ndb-reorg cancel' ends it", id)};
    if (job->state == "done") continue;
    const Failure why{job->error == 0 ? Error::cancelled : static_cast<Error>(job->error), job->detail};
    return {why.error, fmt::format("{} is as before (job {}): {}", job->what(), id, why.sentence())};
  }
  return tool.wait_for_change(0, kMillisecond);
}

}  // namespace ndb::admin
