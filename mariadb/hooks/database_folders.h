// MariaDB knows a database by its folder. Each database of the cluster gets one, and loses it when it is dropped.
#pragma once
#include "server.h"

#include "meta/catalog.h"

namespace ndb::mariadb {

// A folder that holds tables or views of this server's own stays. The file `ndb_databases` in the data directory lists
// the cluster's databases, so that a server finds out which were dropped while it was down.
void match_database_folders(const meta::Catalog& catalog);
bool is_listed_database(const std::string& name);     // in that file
bool is_unsettled_database(const std::string& name);  // see UnsettledFolder

void remove_empty_folder(const std::string& database);     // a dropped one, which has stayed for its views
void remove_unlisted_folder(const std::string& database);  // the same, unless the database has returned meanwhile

std::string folder_name(const std::string& database);

// While it exists, the folder stays: MariaDB is dropping the database here, and removes the folder itself.
class SparedFolder {
 public:
  explicit SparedFolder(const std::string& database);
  ~SparedFolder();
  SparedFolder(const SparedFolder&) = delete;
  SparedFolder& operator=(const SparedFolder&) = delete;

 private:
  std::string folder_;
};

// MariaDB is about to create or alter the database here. If the server dies while this exists, it makes the folder
// match the cluster when it returns.
class UnsettledFolder {
 public:
  explicit UnsettledFolder(const std::string& database);
  ~UnsettledFolder();
  UnsettledFolder(const UnsettledFolder&) = delete;
  UnsettledFolder& operator=(const UnsettledFolder&) = delete;

 private:
  std::string mark_;  // the path of an empty file
};

}  // namespace ndb::mariadb
