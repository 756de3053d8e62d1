#include "password_errors.h"

#include <mysql/plugin_auth.h>

#include <map>
#include <mutex>

namespace ndb::mariadb {
namespace {

struct PasswordErrors {
  uint count = 0;
  bool is_forgotten = false;  // by MariaDB
};

std::mutex password_errors_mutex;
std::map<ObjectName, PasswordErrors> password_errors;

// As ignore_max_password_errors() in sql_acl.cc.
bool is_never_blocked(const Security_context& account) {
  const std::string_view host = account.priv_host;
  const bool is_local = same_name(host, "localhost") || host == "127.0.0.1" || host == "::1";
  return is_local && (account.master_access & PRIV_IGNORE_MAX_PASSWORD_ERRORS) != NO_ACL;
}

}  // namespace

bool count_login(THD* thd) {
  const Security_context& client = thd->main_security_ctx;
  const uint error = thd->is_error() ? thd->get_stmt_da()->sql_errno() : 0;
  if (max_password_errors == UINT_MAX || client.user == nullptr || error == ER_USER_IS_BLOCKED) return false;
  Security_context account;
  if (!find_account(&account, client.user, client.host_or_ip, client.ip, "") || is_never_blocked(account)) return false;
  const ObjectName name{"ACCOUNT", account.priv_host, account.priv_user};
  const std::lock_guard lock(password_errors_mutex);
  const auto known = password_errors.find(name);
  if (known != password_errors.end() && known->second.is_forgotten && known->second.count >= max_password_errors)
    return true;
  if (thd->password != PASSWORD_USED_YES) return false;
  if (error == ER_ACCESS_DENIED_ERROR) {
    password_errors[name].count++;
  } else if (client.priv_host[0] != '\0') {
    password_errors.erase(name);
  }
  return false;
}

void note_accounts_reloaded() {
  const std::lock_guard lock(password_errors_mutex);
  for (auto& [name, errors] : password_errors) errors.is_forgotten = true;
}

void forget_password_errors(const std::function<bool(const ObjectName&)>& of_account) {
  const std::lock_guard lock(password_errors_mutex);
  std::erase_if(password_errors, [&](const auto& entry) { return of_account(entry.first); });
}

}  // namespace ndb::mariadb
