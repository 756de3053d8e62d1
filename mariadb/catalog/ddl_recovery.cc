#include "ddl_recovery.h"

#include "backlog.h"
#include "departures.h"

namespace ndb::mariadb {
namespace {

// MariaDB does not encode the file name of a copy, so it decodes as a name of MySQL 5.0.
constexpr std::string_view kCopyPrefix = MYSQL50_TABLE_NAME_PREFIX tmp_file_prefix "-alter-";

std::atomic<bool> recovery_has_ended{false};

}  // namespace

bool is_recovering() { return !recovery_has_ended; }

void end_recovery() {
  recovery_has_ended = true;
  forget_departures();
  dictionary().restore_folders();
}

void recover_table(const TableName& name, const std::string& new_name) {
  NDB_CHECK(is_recovering());
  if (!name.table.starts_with(kCopyPrefix)) return;
  const Failure failure = backlog().settle_copy(name, new_name);
  if (!is_temporary(failure.error)) return;
  sql_print_warning("NDB: an interrupted ALTER TABLE in database '%s' ends when the cluster is back: %s",
                    name.database.c_str(), failure.sentence().c_str());
}

}  // namespace ndb::mariadb
