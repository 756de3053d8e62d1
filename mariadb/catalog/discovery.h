// How MariaDB learns of the cluster's tables. It keeps no file of them.
#pragma once
#include "server.h"

#include "dictionary.h"

namespace ndb::mariadb {

int discover_table(handlerton* engine, THD* thd, TABLE_SHARE* share);
int discover_table_names(handlerton* engine, DatabaseToList* database, MY_DIR*, handlerton::discovered_list* result);
int discover_table_existence(handlerton* engine, const char* database, const char* table);
// `frm`: the image of that definition, or empty.
int define_share(THD* thd, TABLE_SHARE* share, const meta::Table& t, const std::string& frm);

bool is_own_frm(std::string file);  // it exists, and names this engine
// MariaDB writes an .frm file in ALTER TABLE, which would hide later changes by other servers.
void remove_own_frm(const char* path);
void remove_frm_afterwards(THD* thd, const char* path);  // when the statement ends, unless the table is locked then
bool write_own_frm(THD* thd, const TABLE_SHARE& open, const KnownTable& known);
// Before a DROP. Without an .frm file, MariaDB would remove their triggers even if the engine refuses it.
Failure protect_triggers(THD* thd, const std::vector<TableName>& tables);
void forget_share(THD* thd, const TableName& open);  // of a table or a view; the next statement opens it anew
// Makes MariaDB forget the definitions that have changed in the cluster.
void forget_old_definitions(THD* thd);

// The .frm file of a table or sequence under LOCK TABLES. Without one, MariaDB's DROP would wait for its own session.
class LockedTableFile {
 public:
  Failure lock(THD* thd, const TABLE_SHARE& open, const KnownTable& known);  // MariaDB locks it for writing
  void unlock(const TABLE_SHARE& open);
  bool exists() const { return exists_; }

 private:
  bool exists_ = false;
};

// An ALTER TABLE of this server, while it runs. To discover a table again, MariaDB waits for an exclusive lock on its
// name. A transaction that did so now would deadlock with the ALTER TABLE, which might lose after its job was done.
class LocalAlteration {
 public:
  explicit LocalAlteration(const TABLE_SHARE& share);
  ~LocalAlteration();
  LocalAlteration(const LocalAlteration&) = delete;
  LocalAlteration& operator=(const LocalAlteration&) = delete;

  static bool forbids_discovery(THD* thd, const TABLE_SHARE& share);  // the transaction has to fail instead

  static bool has_committed(const TableName& table);  // the cluster has its new definition

 private:
  static std::optional<std::string> old_version_of(const TableName& table);

  const TableName name_;
  const std::string version_;
};

}  // namespace ndb::mariadb
