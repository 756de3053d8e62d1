#include "admin/schema.h"

#include <cstdlib>

#include "base/text.h"
#include "admin/job.h"
#include "admin/status.h"
#include "text/table.h"

namespace ndb::admin {

namespace {
Result<Version> version_in(const Result<Client::Reply>& r) {
  if (!r) return r.failure();
  return static_cast<Version>(std::strtoull(r->value("version").c_str(), nullptr, 10));
}

// A server of release 1.0 would pass over the details of a definition.
Failure admit_details(Client& tool, bool any) {
  const auto level = any ? read_feature_level(tool) : std::uint64_t{meta::kLevelWithDetails};
  if (!level || *level >= meta::kLevelWithDetails) return level.failure();
  return meta::level_needed({}, meta::kLevelWithDetails);
}
}  // namespace

Result<Version> create_table(Client& tool, const meta::Table& table, bool if_not_exists) {
  if (Failure f = admit_details(tool, has_details(table))) return f;
  text::Json json;
  json.object().member("name", table.name).member("if_not_exists", if_not_exists);
  text::write_definition(json, table);
  return version_in(tool.change("ndb create table", {}, {}, json.end_object().text()));
}

Result<Version> alter_table(Client& tool, const meta::AlterTable& change, const meta::Table& table) {
  if (Failure f = admit_details(tool, has_details(change.column) || has_details(change.index))) return f;
  return version_in(tool.change("ndb alter table", {{"name", table.name}}, {}, text::write_change(change, table)));
}

Result<Client::Reply> redefine_table(Client& tool, const meta::Table& definition, const meta::Table& from,
                                     bool dry_run) {
  if (Failure f = admit_details(tool, has_details(definition))) return f;
  text::Json json;
  text::write_definition(json.object().member("name", from.name), definition);
  return tool.change("ndb redefine table", {{"based_on", hex(fingerprint(from))}}, {dry_run}, json.end_object().text());
}

Result<Version> await_redefinition(Client& tool, const Client::Reply& started) {
  const std::uint64_t id = std::strtoull(started.value("job").c_str(), nullptr, 10);
  if (id == 0) return version_in(started);
  const auto job = wait_for_job(tool, id, 0);
  if (!job) return job.failure();
  if (job->state != "done")
    return {static_cast<Error>(job->error), fmt::format("{} is as before (job {}): {}", job->what(), id, job->detail)};
  return tool.wait_for_change(0, kMillisecond);
}

Result<Version> drop_table(Client& tool, const std::string& name, bool if_exists) {
  return version_in(tool.change("ndb drop table", {{"name", name}, {"if_exists", if_exists ? "1" : "0"}}, {}));
}

Result<Version> drop_parent(Client& tool, const std::string& name) {
  return version_in(tool.change("ndb drop table", {{"name", name}, {"unchecked", "1"}}, {}));
}

}  // namespace ndb::admin
