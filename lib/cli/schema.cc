#include "cli/schema.h"

#include <cstdlib>

#include "text/table.h"

namespace ndb::cli {

namespace {
Result<Version> version_in(const Result<Tool::Reply>& r) {
  if (!r) return r.failure();
  return static_cast<Version>(std::strtoull(r->value("version").c_str(), nullptr, 10));
}
}  // namespace

Result<Version> create_table(Tool& tool, const meta::Table& table, bool if_not_exists) {
  text::Json json;
  json.object().member("name", table.name).member("if_not_exists", if_not_exists);
  text::write_definition(json, table);
  return version_in(tool.change("ndb create table", {}, {}, json.end_object().text()));
}

Result<Version> alter_table(Tool& tool, const meta::AlterTable& change, const meta::Table& table) {
  return version_in(tool.change("ndb alter table", {{"name", table.name}}, {}, text::write_change(change, table)));
}

Result<Version> drop_table(Tool& tool, const std::string& name, bool if_exists) {
  return version_in(tool.change("ndb drop table", {{"name", name}, {"if_exists", if_exists ? "1" : "0"}}, {}));
}

}  // namespace ndb::cli
