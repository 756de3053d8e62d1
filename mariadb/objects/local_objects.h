// The families of objects in MariaDB's own files and tables.
#pragma once
#include "object_name.h"
#include "objects/local.h"

namespace ndb::mariadb {

class LocalObjects : public LocalFamily {
 public:
  bool has_place(const ObjectName& name, Bytes state, const meta::Catalog& catalog) const override;
};

bool is_view_file(const std::string& path);
std::unique_ptr<LocalObjects> local_views(THD* thd);
std::unique_ptr<LocalObjects> local_routines(THD* thd);
std::unique_ptr<LocalObjects> local_events(THD* thd);
std::unique_ptr<LocalObjects> local_accounts(THD* thd);

std::vector<std::string> shared_databases(const meta::Catalog& catalog);
std::string path_of(const std::string& database, const std::string& name, const char* extension);
// Of the files with this extension in the database's folder, decoded.
std::vector<std::string> names_in(const std::string& database, std::string_view extension);
// Fails while a statement of this server is changing that table or view. It lasts until the session's work ends.
Failure keep_definition_still(THD* thd, const std::string& database, const std::string& name);
Failure error_of(THD* thd);

}  // namespace ndb::mariadb
