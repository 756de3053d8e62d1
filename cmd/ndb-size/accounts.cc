#include "accounts.h"

#include <map>

#include "base/text.h"
#include "connector/quoting.h"

namespace ndb::sizing {
namespace {

using Reasons = std::map<std::string, std::string>;  // by the account as GRANT names it

constexpr std::string_view kAccount = "IF(host = '', QUOTE(user), CONCAT(QUOTE(user), '@', QUOTE(host)))";
constexpr std::string_view kPrivilegesOnData =
    "select_priv, insert_priv, update_priv, delete_priv, execute_priv, create_priv, drop_priv, alter_priv, index_priv, "
    "references_priv, create_view_priv, show_view_priv, create_routine_priv, alter_routine_priv, event_priv, "
    "trigger_priv, lock_tables_priv, create_tmp_table_priv";

Reasons privileged_accounts(connector::Session& session, const std::set<std::string>& databases) {
  Reasons reasons;
  const std::string global = fmt::format("SELECT {} FROM mysql.user WHERE 'Y' IN ({})", kAccount, kPrivilegesOnData);
  for (const connector::Row& row : session.rows(global)) reasons[row[0]] = "has privileges on all databases";
  for (const std::string& database : databases) {
    const std::string local = fmt::format(
        "SELECT {0} FROM mysql.db WHERE {1} LIKE db UNION SELECT {0} FROM mysql.tables_priv WHERE db = {1} "
        "UNION SELECT {0} FROM mysql.procs_priv WHERE db = {1}",
        kAccount, connector::literal(database));
    for (const connector::Row& row : session.rows(local)) reasons[row[0]] = "has privileges on what moves";
  }
  return reasons;
}

// Roles can have roles, so each round adds one level.
void add_members_of_roles(connector::Session& session, Reasons* reasons) {
  const connector::Rows grants = session.rows(fmt::format("SELECT {}, QUOTE(role) FROM mysql.roles_mapping", kAccount));
  for (std::size_t known = 0; known != reasons->size();) {
    known = reasons->size();
    Reasons members;
    for (const connector::Row& grant : grants) {
      if (reasons->contains(grant[1])) members[grant[0]] = "has the role " + grant[1];
    }
    reasons->merge(members);
  }
}

void add_definers(connector::Session& session, const std::vector<StoredObject>& objects, Reasons* reasons) {
  std::map<std::string, std::string> accounts;  // by "user@host"; a role has no host
  const std::string query = fmt::format("SELECT CONCAT(user, '@', host), {} FROM mysql.user", kAccount);
  for (const connector::Row& row : session.rows(query)) accounts[row[0]] = row[1];
  for (const StoredObject& object : objects) {
    const auto account = accounts.find(object.definer.contains('@') ? object.definer : object.definer + "@");
    if (account != accounts.end()) (*reasons)[account->second] = "is the definer of " + object.title();
  }
}

}  // namespace

std::vector<std::string> needed_accounts(connector::Session& session, const std::set<std::string>& databases,
                                         const std::vector<StoredObject>& objects) {
  Reasons reasons = privileged_accounts(session, databases);
  add_members_of_roles(session, &reasons);
  add_definers(session, objects, &reasons);
  std::vector<std::string> roles, accounts;
  for (const auto& [name, reason] : reasons) {
    if (name.contains("'@'")) {
      accounts.push_back(fmt::format("the account {}, which {}", name, reason));
    } else {
      roles.push_back(fmt::format("the role {}, which {}", name == "'PUBLIC'" ? "PUBLIC" : name, reason));
    }
  }
  roles.append_range(accounts);
  return roles;
}

}  // namespace ndb::sizing
