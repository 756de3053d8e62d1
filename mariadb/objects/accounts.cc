// The state of an account or a role is its rows in the tables of privileges, each behind the name of its table.
#include <sql_acl.h>

#include "local_objects.h"
#include "system_table.h"

namespace ndb::mariadb {
namespace {

// The first one makes an account exist, so it is written last.
constexpr std::array<const char*, 7> kGrantTables{"global_priv", "db",           "tables_priv",  "columns_priv",
                                                  "procs_priv",  "proxies_priv", "roles_mapping"};

ObjectName account_in(const SystemRow& row) { return {"ACCOUNT", row.at("Host"), row.at("User")}; }

std::vector<SystemRow> rows_of_account(Bytes state, std::string_view table) {
  std::vector<SystemRow> rows;
  for (Reader r(state); r.left() > 0 && !r.bad();) {
    const bool is_wanted = r.bytes32() == table;
    if (SystemRow row = take_row(r); is_wanted) rows.push_back(std::move(row));
  }
  return rows;
}

class Accounts final : public LocalObjects {
 public:
  explicit Accounts(THD* thd) : thd_(thd) {}

  bool has_kind(const ObjectName& name) const override { return name.is_account(); }
  bool has_place(const ObjectName&, Bytes, const meta::Catalog&) const override { return true; }

  std::vector<ObjectName> needs(Bytes state) const override {
    std::vector<ObjectName> roles;
    for (SystemRow& row : rows_of_account(state, "roles_mapping")) roles.push_back({"ACCOUNT", "", row["Role"]});
    return roles;
  }

  Result<Objects> read(const meta::Catalog&) override {
    Objects accounts;
    for (const char* table : kGrantTables) {
      auto rows = SystemTable(thd_, table).read();
      if (!rows) return rows.failure();
      std::ranges::sort(*rows);
      for (const SystemRow& row : *rows) {
        if (table != kGrantTables.front() && !accounts.contains(account_in(row))) continue;
        Writer w;
        w.bytes32(table);
        put_row(row, w);
        accounts[account_in(row)] += w.view();
      }
    }
    return accounts;
  }

  Failure write(const ObjectChanges& changes, const meta::Catalog&) override {
    const auto goes = [&](const SystemRow& row) {
      const auto role = row.contains("Role") ? changes.find({"ACCOUNT", "", row.at("Role")}) : changes.end();
      return changes.contains(account_in(row)) || (role != changes.end() && !role->second);
    };
    for (auto table = kGrantTables.rbegin(); table != kGrantTables.rend(); ++table) {
      std::vector<SystemRow> rows;
      for (const auto& [name, state] : changes)
        std::ranges::move(rows_of_account(state.value_or(""), *table), std::back_inserter(rows));
      if (Failure f = SystemTable(thd_, *table).replace(goes, rows)) return f;
    }
    const bool checks_privileges = !opt_noacl;
    return checks_privileges && (acl_reload(thd_) || grant_reload(thd_)) ? error_of(thd_) : Failure{};
  }

 private:
  THD* thd_;
};

}  // namespace

std::unique_ptr<LocalObjects> local_accounts(THD* thd) { return std::make_unique<Accounts>(thd); }

}  // namespace ndb::mariadb
