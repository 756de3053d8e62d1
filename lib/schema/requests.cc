#include "schema/requests.h"

#include "text/table.h"

namespace ndb::schema {
namespace {

std::string json_of(const meta::Table& t, bool if_not_exists = false) {
  text::Json json;
  json.object().member("name", t.name);
  if (if_not_exists) json.member("if_not_exists", true);
  text::write_definition(json, t);
  return json.end_object().text();
}

const char* flag(bool is_set) { return is_set ? "1" : ""; }

// An empty option is left out.
text::Keys with_options(text::Keys keys, const text::Keys& options) {
  std::ranges::copy_if(options, std::back_inserter(keys), [](const auto& option) { return !option.second.empty(); });
  return keys;
}

text::Keys keys_of(const meta::Database& d) {
  return with_options({{"database", d.name}, {"collation", name_of(d.collation)}},
                      {{"server_collation", d.details.server_collation}, {"comment", d.details.comment}});
}

}  // namespace

Request create_request(const meta::Table& t, bool if_not_exists) {
  return {"ndb create table", {}, json_of(t, if_not_exists)};
}

Request alter_request(const meta::AlterTable& change, const meta::Table& t) {
  return {"ndb alter table", {{"name", t.name}}, text::write_change(change, t)};
}

Request redefine_request(const meta::Table& definition) { return {"ndb redefine table", {}, json_of(definition)}; }

Request drop_request(const std::string& table, bool if_exists, bool unchecked) {
  return {"ndb drop table",
          with_options({{"name", table}}, {{"if_exists", flag(if_exists)}, {"unchecked", flag(unchecked)}})};
}

Request change_request(const std::string& table, const meta::TableChange& change) {
  Request request = redefine_request(change.table);
  request.keys = {{"from", table}, {"origins", text::write_origins(change.origins)}};
  return request;
}

Request request_for(const meta::RenameTables& renames) {
  return {"ndb rename tables", {}, text::write_renames(renames)};
}

Request request_for(const meta::ExchangeTable& exchange) {
  return {"ndb exchange table", {{"from", exchange.table}}, json_of(exchange.result)};
}

Request request_for(const meta::CreateDatabase& x) {
  return {"ndb create database", with_options(keys_of(x.database), {{"if_not_exists", flag(x.if_not_exists)}})};
}

Request request_for(const meta::AlterDatabase& x) { return {"ndb alter database", keys_of(x.database)}; }

Request request_for(const meta::DropDatabase& x) {
  return {"ndb drop database",
          with_options({{"database", x.name}}, {{"if_exists", flag(x.if_exists)}, {"unchecked", flag(x.unchecked)}})};
}

}  // namespace ndb::schema
