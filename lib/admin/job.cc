#include "admin/job.h"

#include "view/json_value.h"
#include "os/files.h"
#include "os/waiting.h"
#include "admin/ledger.h"
#include "admin/config.h"
#include "admin/reorganise.h"

namespace ndb::admin {

namespace {

constexpr Time kLookEvery = 200 * kMillisecond;  // for progress; phases end the waiting at once

// A job whose process is gone has stopped, whatever its last record says.
Result<std::vector<Job>> stock_jobs(Client& tool) {
  const auto config = read_config(tool);
  if (!config) return config.failure();
  const Ledger ledger(config->name);
  const bool was_alive = os::lock_holder(ledger.pid_path()).has_value();
  auto records = ledger.read(Ledger::kJobs);
  if (!records) return records.failure();
  std::vector<Job> jobs;
  for (auto& [id, json] : *records) {
    constexpr std::string_view kRunning = R"("state":"running")";
    const bool alive = jobs.empty() && (was_alive || os::lock_holder(ledger.pid_path()));
    if (const std::size_t at = json.find(kRunning); !alive && at != std::string::npos)
      json.replace(at, kRunning.size(), R"("state":"stopped")");
    jobs.push_back(parse_job(json).value_or());
  }
  return jobs;
}

}  // namespace

Result<Job> read_job(Client& tool, std::uint64_t id, Time patience) {
  auto r = tool.ask("ndb show job", {{"job", std::to_string(id)}}, patience);
  if (r) return parse_job(r->bulk);
  if (Client::unknown_command(r.failure())) {
    const auto jobs = stock_jobs(tool);
    for (const Job& job : jobs.value_or()) {
      if (id == 0 || job.id == id) return job;
    }
    r = jobs ? Failure{Error::no_such_job, fmt::format("this account has no record of job {}", id)} : jobs.failure();
  }
  if (id == 0 && r.error() == Error::no_such_job) return Job{};
  return r.failure();
}

Result<std::vector<Job>> read_jobs(Client& tool) {
  auto r = tool.ask("ndb list jobs");
  if (!r) return Client::unknown_command(r.failure()) ? stock_jobs(tool) : r.failure();
  return view::parse_jobs(r->bulk);
}

Result<Job> wait_for_job(Client& tool, std::uint64_t id, Time timeout) {
  return wait_for_job(tool, id, timeout, [] { return false; });
}

Result<Job> wait_for_job(Client& tool, std::uint64_t id, Time timeout, const std::function<bool()>& interrupted) {
  const Time deadline = timeout == 0 ? kNever : os::monotonic_now() + timeout;
  return follow_job(tool, id, [&](const Job&) { return os::monotonic_now() >= deadline || interrupted(); });
}

Result<Job> follow_job(Client& tool, std::uint64_t id, const std::function<bool(const Job&)>& stops) {
  const Client::JobWatcher watch = tool.job_watcher();
  os::Waiting waiting("for a job");
  std::uint64_t version = 0;
  while (true) {
    auto job = read_job(tool, id, kJobPatience);
    if (!job || !job->running() || stops(*job)) return job;
    waiting.now_for(fmt::format("for job {} ({}) to end", job->id, job->what()));
    version = std::max<std::uint64_t>(version, std::strtoull(tool.last_reply().value("version").c_str(), nullptr, 10));
    if (watch) watch(*job);
    version = tool.wait_for_change(version, kLookEvery);
  }
}

Result<std::vector<TableName>> read_tables(Client& tool) {
  auto r = tool.ask("ndb list tables");
  if (!r) return r.failure();
  auto v = JsonValue::parse(r->bulk);
  if (!v) return v.failure();
  std::vector<TableName> tables;
  for (const JsonValue& t : (*v)["tables"].items) {
    tables.push_back(
        {t["name"].text, t["phase"].text, t["columns"].number(), t["fragments"].number(), t["index_of"].text});
    if (!t["local_name"].is_null()) tables.back().full_name = t["database"].text + "." + t["local_name"].text;
  }
  return tables;
}

}  // namespace ndb::admin
