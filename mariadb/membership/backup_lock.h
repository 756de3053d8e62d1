// BACKUP STAGE lets a transactional table be written, and stops only the commits that MariaDB makes. A statement that
// commits by itself therefore needs the lock of a write to a table without transactions. It keeps that until it ends.
#pragma once
#include "server.h"

namespace ndb::mariadb {

// False: a backup is running on this server.
inline bool try_to_exclude_backups(THD* thd) {
  MDL_request request;
  MDL_REQUEST_INIT(&request, MDL_key::BACKUP, "", "", MDL_BACKUP_DML, MDL_STATEMENT);
  return !thd->mdl_context.try_acquire_lock(&request) && request.ticket != nullptr;
}

// After a failure, the session has MariaDB's error.
inline Failure exclude_backups(THD* thd) {
  MDL_request request;
  MDL_REQUEST_INIT(&request, MDL_key::BACKUP, "", "", MDL_BACKUP_DML, MDL_STATEMENT);
  if (!thd->mdl_context.acquire_lock(&request, static_cast<double>(thd->variables.lock_wait_timeout))) return {};
  return {Error::cancelled, {}};
}

}  // namespace ndb::mariadb
