// LOCK=NONE and ALGORITHM=INPLACE in an ALTER TABLE that needs MariaDB's copy. Migrations that were written for release
// 1.1 have these clauses, so the kinds of changes that it accepted run as a copy, with a warning. Others are refused.
#pragma once
#include "server.h"

#include "alteration.h"

namespace ndb::mariadb {

bool reorganises(const Alter_inplace_info& info);   // FORCE by itself is the plain spelling of REORGANIZE PARTITION
void warn_of_untested_columns(const TABLE& table);  // a reorganisation computes no virtual column
bool insists_on_online(const THD* thd, const Alter_info& statement);
// The answer to check_if_supported_inplace_alter(). `reason`: why the cluster cannot make the change.
enum_alter_inplace_result ask_for_copy(THD* thd, Alter_inplace_info& info, const Alteration& alteration,
                                       const std::string& reason);

}  // namespace ndb::mariadb
