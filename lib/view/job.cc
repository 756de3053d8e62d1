#include "view/job.h"

#include "base/text.h"
#include "view/json_value.h"

namespace ndb::view {

Job read_job(const JsonValue& v) {
  Job j;
  j.id = v["id"].number();
  j.kind = v["kind"].text;
  j.table = v["table"].text;
  j.phase = v["phase"].text;
  j.detail = v["detail"].text;
  j.state = v["state"].text;
  j.tables = v["tables"].number();
  j.tables_moved = v["tables_moved"].number();
  j.tables_moving = v["tables_moving"].number();
  j.tables_waiting = v["tables_waiting"].number();
  j.percent = v["percent"].number();
  j.rows_to_move = v["rows_to_move"].number();
  j.rows_moved = v["rows_moved"].number();
  j.error = v["error"].number();
  j.started_s = static_cast<std::int64_t>(v["started_s"].number());
  j.resume_on_failure = v["resume_on_failure"].boolean();
  j.copies = v["copies"].boolean();
  j.directories = v["directories"].number();
  j.next_table = v["next_table"].text;
  for (const JsonValue& group : v["drain"].items) j.drain.push_back(group.number());
  j.verified = v["verified"].boolean();
  j.paused = v["paused"].boolean();
  j.rows_per_s = v["rows_per_s"].number();
  j.seconds_left = v["seconds_left"].number();
  return j;
}

std::string Job::what() const { return tables < 2 ? "table '" + table + "'" : fmt::format("{} tables", tables); }

Result<Job> parse_job(std::string_view json) {
  auto v = JsonValue::parse(json);
  if (!v) return v.failure();
  Job j = read_job(*v);
  j.json = std::string(json);
  return j;
}

Result<std::vector<Job>> parse_jobs(std::string_view json) {
  auto v = JsonValue::parse(json);
  if (!v) return v.failure();
  std::vector<Job> jobs;
  for (const JsonValue& j : (*v)["jobs"].items) jobs.push_back(read_job(j));
  return jobs;
}

}  // namespace ndb::view
