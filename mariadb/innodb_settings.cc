#include "innodb_settings.h"

#include <set_var.h>
#include <sys_vars_shared.h>

#include <algorithm>

namespace ndb::mariadb {
namespace {

// find_sys_var() would lock the variable's plugin, and without a statement it would never unlock it.
sys_var* variable_named(std::string_view name) {
  mysql_prlock_rdlock(&LOCK_system_variables_hash);
  sys_var* variable = intern_find_sys_var(name.data(), name.size());
  mysql_prlock_unlock(&LOCK_system_variables_hash);
  return variable;
}

bool has_chosen_value(const sys_var* variable) {
  return variable != nullptr && variable->value_origin != sys_var::COMPILE_TIME;
}

const uchar* address_of(const sys_var& variable, THD* scope) {
  if (scope == nullptr || variable.scope() == sys_var::GLOBAL)
    return variable.value_ptr(scope, OPT_GLOBAL, &null_clex_str);
  if (scope->variables.dynamic_variables_version == global_system_variables.dynamic_variables_version)
    return variable.value_ptr(scope, OPT_SESSION, &null_clex_str);
  // A session copies the global values of plugins when it first asks for one.
  mysql_mutex_lock(&LOCK_global_system_variables);
  const uchar* address = variable.value_ptr(scope, OPT_SESSION, &null_clex_str);
  mysql_mutex_unlock(&LOCK_global_system_variables);
  return address;
}

template <class Number>
ulonglong number_at(const uchar* address) {
  return __atomic_load_n(reinterpret_cast<const Number*>(address), __ATOMIC_RELAXED);
}

}  // namespace

// InnoDB is built into the server, so its variables neither come nor go once the server has started.
sys_var* InnodbSetting::variable() const {
  if (is_resolved_) return variable_;
  const bool is_final = mysqld_server_started != 0;
  sys_var* found = variable_named(name_);
  if (is_final) {
    variable_ = found;
    is_resolved_ = true;
  }
  return found;
}

std::optional<ulonglong> InnodbSetting::number(THD* scope) const {
  const sys_var* found = variable();
  if (found == nullptr) return {};
  switch (found->option.var_type & GET_TYPE_MASK) {
    case GET_BOOL:
      return number_at<uchar>(address_of(*found, scope));
    case GET_INT:
    case GET_UINT:
      return number_at<uint>(address_of(*found, scope));
    case GET_LONG:
    case GET_ULONG:
      return number_at<ulong>(address_of(*found, scope));
    case GET_LL:
    case GET_ULL:
      return number_at<ulonglong>(address_of(*found, scope));
    default:
      return {};
  }
}

std::optional<std::string> InnodbSetting::text(THD* scope) const {
  sys_var* found = variable();
  if (found == nullptr) return {};
  String buffer;
  const String* value = found->val_str(&buffer, scope, scope == nullptr ? OPT_GLOBAL : OPT_SESSION, &null_clex_str);
  if (value == nullptr) return {};
  return std::string(value->ptr(), value->length());
}

bool InnodbSetting::is_configured() const { return has_chosen_value(variable()); }

bool InnodbSetting::is_set_for_session(const List<set_var_base>& assignments) const {
  return std::ranges::any_of(items_of(assignments), [&](set_var_base& item) {
    if (!item.is_system()) return false;
    const auto& assignment = static_cast<set_var&>(item);
    return assignment.var == variable() && assignment.type != OPT_GLOBAL;
  });
}

bool is_configured(std::string_view variable) { return has_chosen_value(variable_named(variable)); }

}  // namespace ndb::mariadb
