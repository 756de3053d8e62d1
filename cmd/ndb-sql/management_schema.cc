#include "management_schema.h"

#include "cli/schema.h"

namespace ndb::tool {

namespace {

class ManagementSchema : public sql::Schema {
 public:
  explicit ManagementSchema(cli::Tool& tool) : tool_(tool) {}
  Result<Version> create_table(const meta::Table& t, bool if_not_exists) override {
    const auto version = cli::create_table(tool_, t, if_not_exists);
    return version && tool_.last_reply().value("changed") != "1" ? Version{0} : version;  // 0: it existed
  }
  Result<Version> alter_table(const meta::AlterTable& change, const meta::Table& t) override {
    return cli::alter_table(tool_, change, t);
  }
  Result<Version> drop_table(const std::string& name, bool if_exists) override {
    return cli::drop_table(tool_, name, if_exists);
  }

 private:
  cli::Tool& tool_;
};

}  // namespace

std::unique_ptr<sql::Schema> management_schema(cli::Tool& tool) { return std::make_unique<ManagementSchema>(tool); }

}  // namespace ndb::tool
