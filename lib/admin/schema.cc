#include "admin/schema.h"

#include <cstdlib>

#include "base/text.h"
#include "admin/job.h"
#include "admin/status.h"
#include "schema/requests.h"
#include "text/table.h"

namespace ndb::admin {

namespace {
Result<Version> version_in(const Result<Client::Reply>& r) {
  if (!r) return r.failure();
  return static_cast<Version>(std::strtoull(r->value("version").c_str(), nullptr, 10));
}

// Of a request about a table, which this client may have locked.
Result<Client::Reply> send(Client& tool, schema::Request request, const Client::Keys& more = {}, bool dry_run = false) {
  request.keys.insert(request.keys.end(), more.begin(), more.end());
  if (tool.table_lock() != 0) request.keys.emplace_back("lock", hex(tool.table_lock()));
  std::ranges::copy(tool.holder(), std::back_inserter(request.keys));
  if (tool.is_member()) request.keys.emplace_back("member", "1");
  return tool.change(request.command, std::move(request.keys), {dry_run}, request.bulk);
}

Client::Keys based_on(const meta::Table& t) { return {{"based_on", hex(fingerprint(t))}}; }

Result<Version> change_database(Client& tool, const std::string& name, const schema::Request& request) {
  if (auto wrong = meta::wrong_name(name); !wrong.empty())
    return {Error::bad_definition, "the name of the database " + wrong};
  Client::Keys keys = request.keys;
  if (tool.is_member()) keys.emplace_back("member", "1");
  return version_in(tool.change(request.command, std::move(keys), {}));
}
}  // namespace

Result<Version> create_table(Client& tool, const meta::Table& table, bool if_not_exists) {
  return create_table(tool, table, if_not_exists, {});
}

Result<Version> create_table(Client& tool, const meta::Table& table, bool if_not_exists, const meta::Provenance& from) {
  return version_in(send(tool, schema::create_request(table, if_not_exists), text::write_provenance(from)));
}

Result<Version> alter_table(Client& tool, const meta::AlterTable& change, const meta::Table& table) {
  return version_in(send(tool, schema::alter_request(change, table)));
}

Result<Client::Reply> redefine_table(Client& tool, const meta::Table& definition, const meta::Table& from,
                                     bool dry_run) {
  meta::Table named = definition;
  take_name(&named, from);
  return send(tool, schema::redefine_request(named), based_on(from), dry_run);
}

Result<Client::Reply> change_table(Client& tool, const meta::TableChange& change, const meta::Table& from,
                                   bool dry_run) {
  return send(tool, schema::change_request(from.name, change), based_on(from), dry_run);
}

Result<Version> rename_tables(Client& tool, const meta::RenameTables& renames) {
  return version_in(send(tool, schema::request_for(renames)));
}

Result<Version> exchange_table(Client& tool, const meta::ExchangeTable& exchange) {
  return version_in(send(tool, schema::request_for(exchange)));
}

Result<Version> release_table(Client& tool, const std::string& name) {
  return version_in(send(tool, {"ndb release table", {{"name", name}}}));
}

Result<Version> await_alteration(Client& tool, std::uint64_t id, const std::function<bool(const Job&)>& is_far_enough,
                                 const std::function<bool()>& gives_up) {
  bool has_given_up = false;
  const auto job = follow_job(tool, id, [&](const Job& now) {
    if (now.state == "running" && is_far_enough(now)) return true;
    has_given_up = gives_up && gives_up();
    return has_given_up;
  });
  if (!job) return job.failure();
  if (has_given_up) return Failure{Error::cancelled, {}};
  const Error why = job->error == 0 ? Error::cancelled : static_cast<Error>(job->error);
  if (job->state != "done" && job->state != "running")
    return {why, fmt::format("{} is as before (job {}): {}", job->what(), id, job->detail)};
  return tool.wait_for_change(0, kMillisecond);
}

Result<Version> await_redefinition(Client& tool, const Client::Reply& started) {
  const std::uint64_t id = std::strtoull(started.value("job").c_str(), nullptr, 10);
  return id == 0 ? version_in(started) : await_alteration(tool, id, [](const Job&) { return false; });
}

Result<Version> drop_table(Client& tool, const std::string& name, bool if_exists) {
  return version_in(send(tool, schema::drop_request(name, if_exists, false)));
}

Result<Version> drop_parent(Client& tool, const std::string& name) {
  return version_in(send(tool, schema::drop_request(name, false, true)));
}

Result<Version> create_database(Client& tool, const meta::CreateDatabase& x) {
  return change_database(tool, x.database.name, schema::request_for(x));
}

Result<Version> alter_database(Client& tool, const meta::AlterDatabase& x) {
  return change_database(tool, x.database.name, schema::request_for(x));
}

Result<Version> drop_database(Client& tool, const meta::DropDatabase& x) {
  return change_database(tool, x.name, schema::request_for(x));
}

}  // namespace ndb::admin
