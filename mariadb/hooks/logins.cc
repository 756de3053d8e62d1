#include "logins.h"

#include <mysql/plugin_auth.h>

#include "admission.h"
#include "guard.h"
#include "password_errors.h"
#include "session.h"
#include "standing.h"
#include "statement_hooks.h"

namespace ndb::mariadb {
namespace {

st_mysql_auth* default_authentication = nullptr;
decltype(st_mysql_auth::authenticate_user) own_authentication = nullptr;

int authenticate_when_current(MYSQL_PLUGIN_VIO* connection, MYSQL_SERVER_AUTH_INFO* login) {
  contain([&] { begin_login(login->thd); });
  return own_authentication(connection, login);
}

my_bool find_default_authentication(THD*, plugin_ref plugin, void*) {
  if (view_of(*plugin_name(plugin)) != "mysql_native_password") return FALSE;
  default_authentication = static_cast<st_mysql_auth*>(plugin_decl(plugin)->info);
  return TRUE;
}

}  // namespace

void begin_login(THD* thd) {
  if (std::exchange(Session::of(thd).notes().is_logging_in, true)) return;
  const bool has_account = thd->get_command() == COM_CHANGE_USER;  // MariaDB has looked it up already
  note_statement_begins(thd);
  hold_answers(thd);
  if (has_account) return;
  if (!standing().is_certain_since(statement_began(thd))) standing().await_pull(thd);
  note_statement_begins(thd);
}

bool finish_login(THD* thd) {
  if (!std::exchange(Session::of(thd).notes().is_logging_in, false)) return false;
  if (thd->get_command() != COM_CONNECT && thd->get_command() != COM_CHANGE_USER) return false;
  const bool was_accepted = !thd->is_error();
  if (count_login(thd)) {
    thd->get_stmt_da()->reset_diagnostics_area();
    my_error(ER_USER_IS_BLOCKED, MYF(0));
  } else if (was_accepted) {
    if (const Failure failure = admit_account(thd)) veto_statement(thd, failure);
  }
  if (was_accepted && thd->is_error()) thd->set_killed(KILL_CONNECTION);
  return true;
}

void catch_up_before_logins(bool on) {
  if (on) {
    plugin_foreach_with_mask(nullptr, find_default_authentication, MYSQL_AUTHENTICATION_PLUGIN,
                             PLUGIN_IS_READY | PLUGIN_IS_UNINITIALIZED, nullptr);
    NDB_CHECK(default_authentication != nullptr);
    own_authentication = std::exchange(default_authentication->authenticate_user, authenticate_when_current);
  } else if (default_authentication != nullptr) {
    std::exchange(default_authentication, nullptr)->authenticate_user = own_authentication;
  }
}

}  // namespace ndb::mariadb
