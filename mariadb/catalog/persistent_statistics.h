// Makes the rows of mysql.table_stats, column_stats and index_stats follow the cluster's tables. Each server has its
// own rows, by name, and MariaDB renames or removes them only on the server that runs the statement.
//
// The file `ndb_statistics` in the data directory says which table owns the rows of each name, so a server also catches
// up after it was away. Rows whose table is in doubt are removed: the optimiser then uses the engine's estimates.
#pragma once
#include "server.h"

#include <map>
#include <mutex>
#include <set>

#include "dictionary.h"
#include "journal_pages.h"

namespace ndb::mariadb {

class PersistentStatistics {
 public:
  void note_owner(const meta::Table& t);  // before ANALYZE TABLE writes its rows
  // MariaDB moves the rows of these names itself. Their owners are the tables of those names at the statement's end.
  void leave_to_statement(THD* thd, const std::vector<TableName>& names);
  void follow_catalog(THD* thd);  // often, from one background session

 private:
  using Name = std::pair<std::string, std::string>;  // database and table
  using Owners = std::map<Name, TableId>;            // 0: none, so the rows must go
  using Moves = std::map<Name, const meta::Table*>;  // null: the rows go

  void load(const meta::Catalog& catalog);
  void save(Owners owners);
  void end_statement(const Name& name);
  Failure follow(THD* thd);
  Failure move_rows(THD* thd, const meta::Catalog& catalog, std::set<Name>* touched);
  Result<Moves> plan(const std::set<Name>& stored, const meta::Catalog& catalog);
  Result<const meta::Table*> successor_of(TableId table, const meta::Catalog& catalog);

  std::mutex mutex_;
  std::uint64_t cluster_ = 0;  // of the owners; 0: the file has not been read
  Owners owners_;
  std::multiset<Name> in_statements_;
  std::atomic<bool> is_due_{true};  // even without a change of the catalog
  std::shared_ptr<const meta::Catalog> followed_;
  Time retry_at_ = 0;
  JournalLineage lineage_;
};

PersistentStatistics& persistent_statistics();

}  // namespace ndb::mariadb
