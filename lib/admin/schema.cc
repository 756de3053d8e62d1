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

Client::Keys with_lock(const Client& tool, Client::Keys keys) {
  if (tool.table_lock() != 0) keys.emplace_back("lock", hex(tool.table_lock()));
  return keys;
}

std::string json_of(const meta::Table& t) {
  text::Json json;
  text::write_definition(json.object().member("name", t.name), t);
  return json.end_object().text();
}

// A server of an earlier release would pass over the details of a definition.
Failure admit_details(Client& tool, bool any, std::uint8_t needed = meta::kLevelWithDetails) {
  const auto level = any ? read_feature_level(tool) : std::uint64_t{needed};
  if (!level || *level >= needed) return level.failure();
  return meta::level_needed({}, needed);
}

Failure admit_details(Client& tool, const meta::Table& t) {
  return admit_details(tool, has_details(t),
                       t.has_global_index() ? meta::kLevelWithGlobalIndexes : meta::kLevelWithDetails);
}

Result<Version> change_database(Client& tool, const std::string& verb, const std::string& name, Client::Keys keys) {
  if (auto wrong = meta::wrong_name(name); !wrong.empty())
    return {Error::bad_definition, "the name of the database " + wrong};
  if (Failure f = admit_details(tool, true)) return f;
  keys.emplace_back("database", name);
  return version_in(tool.change("ndb " + verb + " database", std::move(keys), {}));
}

Client::Keys keys_of_options(const meta::Database& d) {
  return {{"collation", name_of(d.collation)},
          {"server_collation", d.details.server_collation},
          {"comment", d.details.comment}};
}
}  // namespace

Result<Version> create_table(Client& tool, const meta::Table& table, bool if_not_exists) {
  return create_table(tool, table, if_not_exists, {});
}

Result<Version> create_table(Client& tool, const meta::Table& table, bool if_not_exists, const meta::Provenance& from) {
  if (Failure f = admit_details(tool, table)) return f;
  text::Json json;
  json.object().member("name", table.name).member("if_not_exists", if_not_exists);
  text::write_definition(json, table);
  return version_in(
      tool.change("ndb create table", with_lock(tool, text::write_provenance(from)), {}, json.end_object().text()));
}

Result<Version> alter_table(Client& tool, const meta::AlterTable& change, const meta::Table& table) {
  if (Failure f =
          admit_details(tool, !change.database.empty() || has_details(change.column) || has_details(change.index)))
    return f;
  return version_in(
      tool.change("ndb alter table", with_lock(tool, {{"name", table.name}}), {}, text::write_change(change, table)));
}

Result<Client::Reply> redefine_table(Client& tool, const meta::Table& definition, const meta::Table& from,
                                     bool dry_run) {
  if (Failure f = admit_details(tool, definition)) return f;
  meta::Table named = definition;
  take_name(&named, from);
  return tool.change("ndb redefine table", with_lock(tool, {{"based_on", hex(fingerprint(from))}}), {dry_run},
                     json_of(named));
}

Result<Client::Reply> change_table(Client& tool, const meta::TableChange& change, const meta::Table& from,
                                   bool dry_run) {
  const Client::Keys keys{
      {"based_on", hex(fingerprint(from))}, {"from", from.name}, {"origins", text::write_origins(change.origins)}};
  return tool.change("ndb redefine table", with_lock(tool, keys), {dry_run}, json_of(change.table));
}

Result<Version> rename_tables(Client& tool, const meta::RenameTables& renames) {
  return version_in(tool.change("ndb rename tables", with_lock(tool, {}), {}, text::write_renames(renames)));
}

Result<Version> exchange_table(Client& tool, const meta::ExchangeTable& exchange) {
  return version_in(
      tool.change("ndb exchange table", with_lock(tool, {{"from", exchange.table}}), {}, json_of(exchange.result)));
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
  return version_in(
      tool.change("ndb drop table", with_lock(tool, {{"name", name}, {"if_exists", if_exists ? "1" : "0"}}), {}));
}

Result<Version> drop_parent(Client& tool, const std::string& name) {
  return version_in(tool.change("ndb drop table", with_lock(tool, {{"name", name}, {"unchecked", "1"}}), {}));
}

Result<Version> create_database(Client& tool, const meta::CreateDatabase& x) {
  Client::Keys keys = keys_of_options(x.database);
  keys.emplace_back("if_not_exists", x.if_not_exists ? "1" : "0");
  return change_database(tool, "create", x.database.name, std::move(keys));
}

Result<Version> alter_database(Client& tool, const meta::AlterDatabase& x) {
  return change_database(tool, "alter", x.database.name, keys_of_options(x.database));
}

Result<Version> drop_database(Client& tool, const meta::DropDatabase& x) {
  return change_database(tool, "drop", x.name,
                         {{"if_exists", x.if_exists ? "1" : "0"}, {"unchecked", x.unchecked ? "1" : "0"}});
}

}  // namespace ndb::admin
