#include "durability.h"

#include "connections.h"
#include "innodb_settings.h"
#include "membership.h"

namespace ndb::mariadb::durability {
namespace {

constexpr Time kFlushPatience = 15 * kSecond;
constexpr char kWasChecked = 2;  // beside a value; MariaDB checks all but DEFAULT

int check_durable(THD* thd, st_mysql_sys_var* variable, void* checked, st_mysql_value* value);
void set_durable(THD* thd, st_mysql_sys_var*, void* target, const void* checked);

char like_innodb = 1;
const InnodbSetting flush_at_commit("innodb_flush_log_at_trx_commit");

// NOLINTBEGIN: MariaDB's macros
MYSQL_SYSVAR_BOOL(durable_like_innodb, like_innodb, PLUGIN_VAR_READONLY | PLUGIN_VAR_OPCMDARG,
                  "Unless it is set, ndb_durable is ON while innodb_flush_log_at_trx_commit is 1 or 3", nullptr,
                  nullptr, TRUE);
MYSQL_THDVAR_BOOL(durable, PLUGIN_VAR_OPCMDARG, "A commit returns only when it is on the disks of the data nodes",
                  check_durable, set_durable, FALSE);
MYSQL_THDVAR_BOOL(has_own_durability, PLUGIN_VAR_NOSYSVAR | PLUGIN_VAR_NOCMDOPT, "", nullptr, nullptr, FALSE);
// NOLINTEND

bool innodb_is_durable() { return flush_at_commit.number(nullptr).value_or(1) % 2 != 0; }

// `scope`: a session, or null for the global value.
bool is_outdated(THD* scope) {
  if (like_innodb == 0 || THDVAR(scope, has_own_durability) != 0) return false;
  return (THDVAR(scope, durable) != 0) != innodb_is_durable();
}

void update(THD* scope) {
  if (is_outdated(scope)) THDVAR(scope, durable) = innodb_is_durable() ? 1 : 0;
}

int check_durable(THD* thd, st_mysql_sys_var* variable, void* checked, st_mysql_value* value) {
  const int status = MYSQL_SYSVAR_NAME(durable_like_innodb).check(thd, variable, checked, value);
  *static_cast<char*>(checked) |= kWasChecked;
  return status;
}

void set_durable(THD* thd, st_mysql_sys_var*, void* target, const void* checked) {
  THD* const scope = target == &THDVAR(nullptr, durable) ? nullptr : thd;
  const char value = *static_cast<const char*>(checked);
  const bool inherits_a_choice = scope != nullptr && THDVAR(nullptr, has_own_durability) != 0;
  THDVAR(scope, has_own_durability) = (value & kWasChecked) != 0 || inherits_a_choice ? 1 : 0;
  THDVAR(scope, durable) = static_cast<char>(value & ~kWasChecked);
  update(scope);
}

}  // namespace

std::vector<st_mysql_sys_var*> variables() {
  return {MYSQL_SYSVAR(durable), MYSQL_SYSVAR(durable_like_innodb), MYSQL_SYSVAR(has_own_durability)};
}

void start() {
  const bool is_chosen = is_configured("ndb_durable");
  mysql_mutex_lock(&LOCK_global_system_variables);
  if (is_chosen) THDVAR(nullptr, has_own_durability) = 1;
  update(nullptr);
  mysql_mutex_unlock(&LOCK_global_system_variables);
}

void follow(THD* thd) {
  update(thd);
  if (!is_outdated(nullptr)) return;
  mysql_mutex_lock(&LOCK_global_system_variables);
  update(nullptr);
  mysql_mutex_unlock(&LOCK_global_system_variables);
}

bool is_wanted(THD* thd) {
  update(thd);
  return THDVAR(thd, durable) != 0;
}

// It does not fail, because the rotation of the server's other logs must not depend on the cluster.
void flush() {
  const auto cluster = connections().get();
  Failure failure{Error::unreachable, connections().trouble()};
  if (cluster && connections().in_contact()) failure = membership().await_current(current_thd);
  if (!failure) failure = (*cluster)->wait_for_disks(kFlushPatience);
  if (failure && current_thd != nullptr)
    warn(current_thd, "the last commits may not be durable: " + failure.sentence());
}

}  // namespace ndb::mariadb::durability
