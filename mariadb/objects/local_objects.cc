#include "local_objects.h"

#include "database_folders.h"
#include "dictionary.h"
#include "local_tables.h"
#include "meta/names.h"
#include "os/files.h"

namespace ndb::mariadb {

bool LocalObjects::has_place(const ObjectName& name, Bytes, const meta::Catalog& catalog) const {
  return is_shared_database(catalog, name.database);
}

std::vector<std::string> shared_databases(const meta::Catalog& catalog) {
  std::vector<std::string> names{std::string(meta::kDefaultDatabase)};
  for (const meta::Database& d : catalog.databases.all()) {
    if (is_shared_database(catalog, d.name)) names.push_back(lower_case_table_names == 1 ? lowered(d.name) : d.name);
  }
  return names;
}

std::string path_of(const std::string& database, const std::string& name, const char* extension) {
  char path[FN_REFLEN + 1];
  build_table_filename(path, sizeof path - 1, database.c_str(), name.c_str(), extension, 0);
  return path;
}

std::vector<std::string> names_in(const std::string& database, std::string_view extension) {
  std::vector<std::string> names;
  const auto files = os::list_directory(in_data_directory(folder_name(database)));
  for (const std::string& file : files ? *files : std::vector<std::string>()) {
    if (file.ends_with(extension) && !file.starts_with(tmp_file_prefix))
      names.push_back(decoded_name(std::string_view(file).substr(0, file.size() - extension.size())));
  }
  return names;
}

Failure keep_definition_still(THD* thd, const std::string& database, const std::string& name) {
  if (std::max(database.size(), name.size()) > NAME_LEN) return {Error::bad_definition, "a name is too long"};
  MDL_request request;
  MDL_REQUEST_INIT(&request, MDL_key::TABLE, database.c_str(), name.c_str(), MDL_SHARED_HIGH_PRIO, MDL_TRANSACTION);
  return thd->mdl_context.acquire_lock(&request, static_cast<double>(thd->variables.lock_wait_timeout)) ? error_of(thd)
                                                                                                        : Failure{};
}

Failure error_of(THD* thd) {
  Failure failure{Error::os_failed, thd->is_error() ? thd->get_stmt_da()->message() : "MariaDB has failed"};
  thd->clear_error();
  return failure;
}

}  // namespace ndb::mariadb
