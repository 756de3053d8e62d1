#include "admin/management_schema.h"

#include "view/json_value.h"
#include "admin/reorganise.h"
#include "admin/schema.h"
#include "admin/status.h"
#include "admin/tablespaces.h"

namespace ndb::admin {

namespace {

class ManagementSchema : public client::Schema {
 public:
  explicit ManagementSchema(Client& tool) : tool_(tool) {}
  Result<Version> create_table(const meta::Table& t, bool if_not_exists) override {
    if (Failure f = check_admitted()) return f;
    const auto version = admin::create_table(tool_, t, if_not_exists);
    return version && tool_.last_reply().value("changed") != "1" ? Version{0} : version;  // 0: it existed
  }
  Result<Version> alter_table(const meta::AlterTable& change, const meta::Table& t) override {
    if (Failure f = check_admitted()) return f;
    return admin::alter_table(tool_, change, t);
  }
  Result<Version> drop_table(const std::string& name, bool if_exists) override {
    if (Failure f = check_admitted()) return f;
    return admin::drop_table(tool_, name, if_exists);
  }
  Result<Version> drop_parent(const std::string& name) override {
    if (Failure f = check_admitted()) return f;
    return admin::drop_parent(tool_, name);
  }
  Result<Redefined> redefine_table(const meta::Table& definition, const meta::Table& t, Until until) override {
    if (Failure f = check_admitted()) return f;
    return follow(admin::redefine_table(tool_, definition, t, until == Until::planned), until);
  }
  Result<Redefined> change_table(const meta::TableChange& change, const meta::Table& t, Until until) override {
    if (Failure f = check_admitted()) return f;
    return follow(admin::change_table(tool_, change, t, until == Until::planned), until);
  }
  Result<Version> rename_tables(const meta::RenameTables& renames) override {
    if (Failure f = check_admitted()) return f;
    return admin::rename_tables(tool_, renames);
  }
  Result<Version> create_database(const meta::CreateDatabase& x) override {
    if (Failure f = check_admitted()) return f;
    return admin::create_database(tool_, x);
  }
  Result<Version> alter_database(const meta::AlterDatabase& x) override {
    if (Failure f = check_admitted()) return f;
    return admin::alter_database(tool_, x);
  }
  Result<Version> drop_database(const meta::DropDatabase& x) override {
    if (Failure f = check_admitted()) return f;
    return admin::drop_database(tool_, x);
  }
  Result<Version> reorganise_table(const std::string& name, const std::function<bool()>& interrupted) override {
    if (Failure f = check_admitted()) return f;
    return admin::reorganise_table(tool_, name, interrupted);
  }
  Result<Version> change_disk_objects(const meta::ChangeDiskObjects& x, bool waits,
                                      const std::function<bool()>& interrupted) override {
    if (Failure f = check_admitted()) return f;
    return waits ? admin::change_disk_objects(tool_, x, interrupted) : start_disk_change(tool_, x);
  }
  void waits(const Failure& why) override {
    const std::string reason = why.text.substr(0, why.text.find(';'));
    if (std::exchange(told_, reason) != reason) tool_.note("waiting: " + reason);
  }

 private:
  Result<Redefined> follow(const Result<Client::Reply>& reply, Until until) {
    const auto plan = reply ? JsonValue::parse(reply->bulk) : reply.failure();
    const auto version = !plan                   ? plan.failure()
                         : until == Until::ended ? await_redefinition(tool_, *reply)
                                                 : Version{0};
    if (!version) return version.failure();
    Redefined done{*version};
    if (until == Until::started) done.report.emplace_back("job", reply->value("job"));
    for (const char* name : {"method", "rows", "bytes", "seconds"}) done.report.emplace_back(name, (*plan)[name].text);
    if (!(*plan)["disk_bytes"].is_null()) done.report.emplace_back("disk_bytes", (*plan)["disk_bytes"].text);
    return done;
  }

  // A management server cannot tell the single user from others.
  Failure check_admitted() {
    const auto brief = tool_.ask("ndb check connection");  // a whole status costs a millisecond
    if (brief && brief->value("single_user") == "0") return {};
    if (brief.error() == Error::unreachable) return brief.failure();
    const auto status = read_status(tool_);
    const auto own = status ? find_connectstring(tool_.connectstring) : status.failure();
    if (!own) return own.failure();
    return status->single_user == 0 || status->single_user == own->node_id ? Failure{}
                                                                           : Failure{Error::single_user, {}};
  }

  Client& tool_;
  std::string told_;
};

}  // namespace

std::unique_ptr<client::Schema> management_schema(Client& tool) { return std::make_unique<ManagementSchema>(tool); }

}  // namespace ndb::admin
