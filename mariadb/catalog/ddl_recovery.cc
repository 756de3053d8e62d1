#include "ddl_recovery.h"

#include "backlog.h"
#include "departures.h"
#include "discovery.h"
#include "os/files.h"
#include "meta/server_image.h"

namespace ndb::mariadb {
namespace {

// MariaDB does not encode the file name of a copy, so it decodes as a name of MySQL 5.0.
constexpr std::string_view kCopyPrefix = MYSQL50_TABLE_NAME_PREFIX tmp_file_prefix "-alter-";

std::atomic<bool> recovery_has_ended{false};

// The engine's .frm files last for one statement or lock. One that a crash has left would outlast its table.
void remove_stale_frm_files() {
  const auto folders = os::list_directory(in_data_directory(""));
  if (!folders) return;
  for (const std::string& folder : *folders) {
    const auto files = os::list_directory(in_data_directory(folder));
    if (!files) continue;
    for (const std::string& file : *files) {
      if (!file.ends_with(reg_ext)) continue;
      remove_own_frm(in_data_directory(fmt::format("{}/{}", folder, file.substr(0, file.rfind('.')))).c_str());
    }
  }
}

}  // namespace

bool is_recovering() { return !recovery_has_ended; }

void end_recovery() {
  recovery_has_ended = true;
  forget_departures();
  remove_stale_frm_files();
  dictionary().restore_folders();
}

// The statement may have renamed its table.
bool cluster_has_definition(std::string_view version) {
  const auto catalog = dictionary().catalog();
  if (!catalog) return false;
  for (const auto& [id, t] : (*catalog)->tables) {
    const auto image = t->purpose == meta::Purpose::user ? schema::current_image_entry(*t) : std::nullopt;
    if (image && image->version == version) return true;
  }
  return false;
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
