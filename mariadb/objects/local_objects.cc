#include "local_objects.h"

#include "database_folders.h"
#include "dictionary.h"
#include "local_tables.h"
#include "meta/names.h"
#include "os/files.h"

namespace ndb::mariadb {

bool LocalObjects::has_place(const ObjectName& name, Bytes, const meta::Catalog& catalog) const {
  if (lower_case_table_names == 1 && name.database != lowered(name.database)) return false;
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
  if (thd->mdl_context.try_acquire_lock(&request)) return error_of(thd);
  if (request.ticket != nullptr) return {};
  return {Error::row_locked, fmt::format("a statement of this server is changing '{}.{}'", database, name)};
}

Failure error_of(THD* thd) {
  Failure failure{Error::os_failed, thd->is_error() ? thd->get_stmt_da()->message() : "MariaDB has failed"};
  thd->clear_error();
  return failure;
}

}  // namespace ndb::mariadb
