// InnoDB's table options. A definition keeps them, but they have no effect. ENCRYPTED=YES would promise what the
// cluster does not do, so MariaDB refuses that value.
#pragma once
#include "server.h"

struct ha_table_option_struct {
  bool page_compressed;
  ulonglong page_compression_level;
  uint encrypted;
  ulonglong encryption_key_id;
};

namespace ndb::mariadb {

inline constexpr uint kNotEncrypted = 1;  // ENCRYPTED=NO

inline ha_create_table_option innodb_table_options[] = {
    HA_TOPTION_BOOL("PAGE_COMPRESSED", page_compressed, 0),
    HA_TOPTION_NUMBER("PAGE_COMPRESSION_LEVEL", page_compression_level, 0, 1, 9, 1),
    HA_TOPTION_ENUM("ENCRYPTED", encrypted, "DEFAULT,NO", 0),
    HA_TOPTION_NUMBER("ENCRYPTION_KEY_ID", encryption_key_id, 1, 1, UINT32_MAX, 1), HA_TOPTION_END};

// For a definition that InnoDB would refuse, as innodb_strict_mode and innodb_force_primary_key say.
void warn_of_invalid_options(THD* thd, const TABLE_SHARE& share);
void warn_of_missing_key(THD* thd, const TABLE_SHARE& share);

}  // namespace ndb::mariadb
