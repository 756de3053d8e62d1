#include "logins.h"

#include <mysql/plugin_auth.h>

#include "dictionary.h"
#include "guard.h"
#include "object_thread.h"

namespace ndb::mariadb {
namespace {

st_mysql_auth* default_authentication = nullptr;
decltype(st_mysql_auth::authenticate_user) own_authentication = nullptr;

int authenticate_when_current(MYSQL_PLUGIN_VIO* connection, MYSQL_SERVER_AUTH_INFO* login) {
  contain([&] {
    dictionary().renew(login->thd);
    object_thread().catch_up();
  });
  return own_authentication(connection, login);
}

my_bool find_default_authentication(THD*, plugin_ref plugin, void*) {
  if (view_of(*plugin_name(plugin)) != "mysql_native_password") return FALSE;
  default_authentication = static_cast<st_mysql_auth*>(plugin_decl(plugin)->info);
  return TRUE;
}

}  // namespace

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
