// The state of an account or a role is its rows in the tables of privileges, each behind the name of its table.
#include <sql_acl.h>

#include <ranges>

#include "local_objects.h"
#include "meta/sql_servers.h"
#include "password_errors.h"
#include "standing.h"
#include "system_table.h"

namespace ndb::mariadb {
namespace {

// The first one makes an account exist, so it is written last.
constexpr std::array<const char*, 7> kGrantTables{"global_priv", "db",           "tables_priv",  "columns_priv",
                                                  "procs_priv",  "proxies_priv", "roles_mapping"};
// Behind this name, a role's state ends with the rows of roles_mapping that name its administrators.
constexpr std::string_view kAdministrators = "administrators";

ObjectName account_in(const SystemRow& row) { return {"ACCOUNT", row.at("Host"), row.at("User")}; }

std::vector<SystemRow> rows_of_account(Bytes state, std::string_view table) {
  std::vector<SystemRow> rows;
  for (Reader r(state); r.left() > 0 && !r.bad();) {
    const bool is_wanted = r.bytes32() == table;
    if (SystemRow row = take_row(r); is_wanted) rows.push_back(std::move(row));
  }
  return rows;
}

std::string account_part(std::string_view table, const SystemRow& row) {
  Writer w;
  w.bytes32(table);
  put_row(row, w);
  return std::string(w.view());
}

// A local account of the same name may be another person's. One with CREATE USER could take over any account anyway.
bool administers_accounts(const ObjectName& name) {
  Security_context account;
  const char* host = name.database.c_str();
  if (!find_account(&account, name.name.c_str(), host, host, "") || name.database != account.priv_host) return false;
  return (account.master_access & CREATE_USER_ACL) != NO_ACL;
}

// Those of the roles that this server does not have yet. A shared account has its roles in its own state.
std::vector<SystemRow> administrators_of_new_roles(const ObjectChanges& changes) {
  std::vector<SystemRow> rows;
  for (const auto& [role, state] : changes) {
    Security_context known;
    if (!state || !role.database.empty() || find_account(&known, role.name.c_str(), "", "", "")) continue;
    for (SystemRow& row : rows_of_account(*state, kAdministrators)) {
      const ObjectName holder{"ACCOUNT", row["Host"], row["User"]};
      if (!standing().is_shared(holder) && administers_accounts(holder)) rows.push_back(std::move(row));
    }
  }
  return rows;
}

class Accounts final : public LocalObjects {
 public:
  explicit Accounts(THD* thd) : thd_(thd) {}

  bool has_place(const ObjectName&, Bytes, const meta::Catalog&) const override { return true; }

  std::vector<ObjectName> needs(Bytes state) const override {
    std::vector<ObjectName> roles;
    for (SystemRow& row : rows_of_account(state, "roles_mapping")) roles.push_back({"ACCOUNT", "", row["Role"]});
    return roles;
  }

  std::string essence(Bytes state) const override {
    std::size_t bytes = 0;
    for (Reader r(state); r.left() > 0 && !r.bad() && r.bytes32() != kAdministrators;) {
      take_row(r);
      bytes = state.size() - r.left();
    }
    return std::string(state.substr(0, bytes));
  }

  Result<ObjectNames> list(const std::vector<std::string>&, const meta::Catalog&) override {
    const auto rows = SystemTable(thd_, kGrantTables.front()).read();
    if (!rows) return rows.failure();
    return *rows | std::views::transform(account_in) | std::ranges::to<ObjectNames>();
  }

  Result<Objects> read(const ObjectNames& names) override {
    Objects accounts, administrators;
    for (const char* table : kGrantTables) {
      auto rows = SystemTable(thd_, table).read();
      if (!rows) return rows.failure();
      std::ranges::sort(*rows);
      for (const SystemRow& row : *rows) {
        if (table != kGrantTables.front() && !accounts.contains(account_in(row))) continue;
        accounts[account_in(row)] += account_part(table, row);
        if (table == kGrantTables.back() && row.at("Admin_option") == "Y")
          administrators[{"ACCOUNT", "", row.at("Role")}] += account_part(kAdministrators, row);
      }
    }
    for (const auto& [role, rows] : administrators) {
      if (accounts.contains(role)) accounts[role] += rows;
    }
    std::erase_if(accounts, [&](const auto& account) { return !names.contains(account.first); });
    return accounts;
  }

  Failure write(const ObjectChanges& changes, const meta::Catalog&) override {
    const auto goes = [&](const SystemRow& row) {
      const auto role = row.contains("Role") ? changes.find({"ACCOUNT", "", row.at("Role")}) : changes.end();
      return changes.contains(account_in(row)) || (role != changes.end() && !role->second);
    };
    for (auto table = kGrantTables.rbegin(); table != kGrantTables.rend(); ++table) {
      std::vector<SystemRow> rows;
      if (*table == kGrantTables.back()) rows = administrators_of_new_roles(changes);
      for (const auto& [name, state] : changes)
        std::ranges::move(rows_of_account(state.value_or(""), *table), std::back_inserter(rows));
      if (Failure f = SystemTable(thd_, *table).replace(goes, rows)) return f;
    }
    forget_password_errors([&](const ObjectName& name) { return changes.contains(name) && !changes.at(name); });
    note_accounts_reloaded();
    const bool checks_privileges = !opt_noacl;
    return checks_privileges && (acl_reload(thd_) || grant_reload(thd_)) ? error_of(thd_) : Failure{};
  }

 private:
  THD* thd_;
};

}  // namespace

std::unique_ptr<LocalObjects> local_accounts(THD* thd) { return std::make_unique<Accounts>(thd); }

}  // namespace ndb::mariadb
