// InnoDB's system variables. The engine follows those that change what applications see.
//
//   const InnodbSetting strict_mode("innodb_strict_mode");  // at namespace scope: it is looked up once
//   if (strict_mode.is_on(thd)) ..
//
// `scope` is the calling thread's session, or null for the global value. A variable has no value if InnoDB is disabled,
// or if this release of MariaDB lacks it.
#pragma once
#include "server.h"

#include <atomic>
#include <optional>

namespace ndb::mariadb {

class InnodbSetting {
 public:
  constexpr explicit InnodbSetting(std::string_view name) : name_(name) {}

  std::string_view name() const { return name_; }
  // Of a number or a Boolean. These take no lock, so each statement may ask.
  std::optional<ulonglong> number(THD* scope) const;
  bool is_on(THD* scope) const { return number(scope).value_or(0) != 0; }
  // As SHOW VARIABLES prints it; none for NULL, too. A variable of type SET needs a session.
  std::optional<std::string> text(THD* scope) const;
  bool is_configured() const;  // an option or SET GLOBAL has chosen the global value
  bool is_set_for_session(const List<set_var_base>& assignments) const;

 private:
  sys_var* variable() const;

  std::string_view name_;
  mutable std::atomic<sys_var*> variable_ = nullptr;
  mutable std::atomic<bool> is_resolved_ = false;
};

bool is_configured(std::string_view variable);  // the same, for a variable of any plugin

}  // namespace ndb::mariadb
