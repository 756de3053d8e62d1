#include "ineffective_settings.h"

#include <set_var.h>

#include <algorithm>
#include <array>

#include "innodb_settings.h"

namespace ndb::mariadb {
namespace {

struct IneffectiveSetting {
  std::string_view name;
  std::array<std::string_view, 3> harmless;  // values whose promises the engine keeps
};

constexpr IneffectiveSetting kIneffectiveSettings[] = {
    {"innodb_autoinc_lock_mode", {"1", "2"}},
    {"innodb_compression_default", {"OFF"}},
    {"innodb_deadlock_detect", {"ON"}},
    {"innodb_default_encryption_key_id", {"1"}},
    {"innodb_default_row_format", {"dynamic"}},
    {"innodb_encrypt_log", {"OFF"}},
    {"innodb_encrypt_tables", {"OFF"}},
    {"innodb_force_recovery", {"0"}},
    {"innodb_immediate_scrub_data_uncompressed", {"OFF"}},
    {"innodb_instant_alter_column_allowed", {"add_drop_reorder"}},
    {"innodb_page_size", {"16384", "32768", "65536"}},
    {"innodb_print_all_deadlocks", {"OFF"}},
    {"innodb_read_only_compressed", {"OFF"}},
    {"innodb_table_locks", {"ON"}},
};

std::optional<std::string> warning_about(const IneffectiveSetting& setting, THD* scope) {
  const std::optional<std::string> value = InnodbSetting(setting.name).text(scope);
  if (!value || std::ranges::count(setting.harmless, *value) != 0) return {};
  return fmt::format("{} = {} has no effect on the cluster's tables", setting.name, *value);
}

}  // namespace

void log_ineffective_settings() {
  for (const IneffectiveSetting& setting : kIneffectiveSettings) {
    if (const auto warning = warning_about(setting, nullptr)) sql_print_warning("NDB: %s", warning->c_str());
  }
}

void warn_of_ineffective_settings(THD* thd) {
  if (thd->lex->sql_command != SQLCOM_SET_OPTION || thd->is_error() || thd->slave_thread) return;
  for (set_var_base& item : items_of(thd->lex->var_list)) {
    if (!item.is_system()) continue;
    const auto& assignment = static_cast<set_var&>(item);
    const auto* setting =
        std::ranges::find(kIneffectiveSettings, view_of(assignment.var->name), &IneffectiveSetting::name);
    if (setting == std::end(kIneffectiveSettings)) continue;
    if (const auto warning = warning_about(*setting, assignment.type == OPT_GLOBAL ? nullptr : thd))
      warn(thd, *warning);
  }
}

}  // namespace ndb::mariadb
