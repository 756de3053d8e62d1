#include "temporary_table.h"

namespace ndb::mariadb {
namespace {

handlerton* local_engine() {
  handlerton* innodb = ha_resolve_by_legacy_type(current_thd, DB_TYPE_INNODB);
  return ha_storage_engine_is_enabled(innodb) ? innodb : myisam_hton;
}

}  // namespace

bool is_temporary_path(const char* path) {
  return std::string_view(path + dirname_length(path)).starts_with(tmp_file_prefix "-temptable-");
}

bool is_temporary_table(const TABLE_SHARE* share) {
  return share != nullptr && share->tmp_table != NO_TMP_TABLE && share->path.str != nullptr &&
         is_temporary_path(share->path.str);
}

Failure check_temporary_table(const TABLE_SHARE& share) {
  if (share.next_number_keypart != 0)
    return unsupported("AUTO_INCREMENT in a later part of a key of a temporary table");
  if (has_vector_index(share)) return unsupported("vector indexes");
  return {};
}

::handler* new_temporary_handler(TABLE_SHARE* share, MEM_ROOT* root) {
  if ((local_engine()->flags & HTON_SUPPORTS_EXTENDED_KEYS) == 0) share->set_use_ext_keys_flag(false);
  return local_engine()->create(local_engine(), share, root);
}

int drop_temporary_table(const char* path) { return local_engine()->drop_table(local_engine(), path); }

}  // namespace ndb::mariadb
