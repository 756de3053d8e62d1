// Who is at the other end of a link, as its certificate says, and what that allows (I12, docs/SECURITY.md).
#pragma once
#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "base/text.h"

namespace ndb::env {

// Each role has the rights of the one before it.
enum class Role : std::uint8_t { none, monitor, reader, application, operator_, node };
inline constexpr const char* kRoles[] = {"none", "monitor", "reader", "application", "operator", "node"};

// The first three are granted by table.
enum class Right : std::uint8_t { read, write, schema, observe, operate, join };
inline constexpr const char* kRights[] = {"read", "write", "schema", "observe", "operate", "join"};
inline constexpr Role kLeastRole[] = {Role::reader,  Role::application, Role::application,
                                      Role::monitor, Role::operator_,   Role::node};

inline constexpr std::int64_t kDay_s = 86'400, kExpiryNotice_s = 30 * kDay_s;

inline constexpr std::string_view kQualifiedNames = "names=qualified";  // in a certificate: Identity::qualified
inline constexpr std::string_view kNoPasswords = "passwords=no";        // the same for Identity::lacks_passwords

// The table with the shared accounts of the SQL servers, and so with the hashes of their passwords.
inline constexpr std::string_view kAccountsDatabase = "mysql", kAccountsTable = "ndb_accounts";
inline bool is_accounts_table(std::string_view database, std::string_view table) {
  return same_name(database, kAccountsDatabase) && same_name(table, kAccountsTable);
}

struct Identity {
  std::string name, serial;
  Role role = Role::none;
  NodeId node = 0;                                 // the only id that a node may use; 0: any
  std::array<std::vector<std::string>, 3> tables;  // by right: names, or beginnings followed by *
  std::int64_t expires_s = 0;
  // A dot in `tables` may follow the name of a database. In certificates from before there were any, it never does.
  bool qualified = false;
  bool lacks_passwords = false;  // no pattern in `tables` stands for the table of accounts
  std::int64_t lifetime_s = 0;   // from its issue to its expiry
  std::string certificate{};     // of a link's peer: what it has shown, in DER

  bool restricted() const { return role < Role::operator_; }
  bool has(Right right) const { return role >= kLeastRole[static_cast<int>(right)]; }
  // On a table of the default database. An empty name stands for all tables of the cluster.
  bool has(Right right, std::string_view table) const { return has(right, {}, table); }
  // An empty table stands for all of the database. Whoever may write a table may read it.
  bool has(Right right, std::string_view database, std::string_view table) const {
    if (!has(right) || !restricted() || right > Right::schema) return has(right);
    if (lacks_passwords && is_accounts_table(database, table)) return false;
    const auto means_it = [&](std::string_view pattern) { return means(pattern, database, table); };
    return std::ranges::any_of(tables[static_cast<std::size_t>(right)], means_it) ||
           (right == Right::read && has(Right::write, database, table));
  }
  std::string lacks(Right right) const {
    return fmt::format("certificate '{}' (role {}) lacks the right '{}'", name, kRoles[static_cast<int>(role)],
                       kRights[static_cast<int>(right)]);
  }

 private:
  static bool matches(std::string_view pattern, std::string_view table) {
    if (!pattern.ends_with('*')) return !pattern.empty() && same_name(pattern, table);
    return same_name(pattern.substr(0, pattern.size() - 1), table.substr(0, pattern.size() - 1));
  }
  // Only `*` reaches into a database that it does not name: shop.orders, shop.* or `shop`.*
  bool means(std::string_view pattern, std::string_view database, std::string_view table) const {
    if (pattern == "*" || (database.empty() && matches(pattern, table))) return true;
    if (!qualified || (database.empty() && table.empty())) return false;
    if (database.empty()) database = "main";
    const std::size_t quotes = pattern.starts_with('`') ? 1 : 0;
    const std::string_view end = quotes != 0 ? "`." : ".";
    if (!same_name(pattern.substr(quotes, database.size()), database)) return false;
    pattern.remove_prefix(quotes + database.size());
    return pattern.starts_with(end) && matches(pattern.substr(end.size()), table);
  }
};

}  // namespace ndb::env
