// What the server knows of the cluster's tables.
//
// The registrar's rounds bring each change before it returns (membership/duty_thread.h).
#pragma once
#include "meta/catalog.h"
#include "server.h"

#include <atomic>
#include <map>
#include <mutex>

#include "client/cluster.h"
#include "statistics.h"

namespace ndb::mariadb {

// A table's name in MariaDB. The cluster's default database is "main".
struct TableName {
  std::string database, table;
  static TableName of_path(const char* path);  // "./database/table", as handlers get it
  static TableName of(const meta::Table& t);
  std::string cluster_database() const;   // as in meta::Table::database
  std::string in_cluster() const;         // as in meta::Table::name
  bool is(const TableName& other) const;  // by MariaDB's rules
};

bool same_in_mariadb(std::string_view a, std::string_view b);
std::string decoded_name(std::string_view in_path);

// Exactly the object whose rights MariaDB has checked, or null. The catalog's own look-ups would also find others: they
// ignore the case of letters, and where a name with dots divides.
const meta::Database* find_database(const meta::Catalog& catalog, std::string_view name);
const meta::Table* find_table(const meta::Catalog& catalog, const TableName& name);

// One definition of a table; it never changes.
struct KnownTable {
  client::Table table;
  std::string frm;      // MariaDB's own definition, if the catalog has one that is current
  std::string version;  // as TABLE_SHARE::tabledef_version
  std::shared_ptr<Statistics> statistics;
};

class Dictionary {
 public:
  Failure advance(Version version);  // to that of a round
  // Asks the cluster, unless an answer is from `since` or later. False: it does not answer.
  bool refresh(Time since);
  bool refresh_if_in_contact(Time since);
  Failure await(Version version);  // after a change by this server: until it and the data nodes know that
  void forget();
  void restore_folders();  // MariaDB has removed that of a database which the cluster still has

  Result<std::shared_ptr<const meta::Catalog>> catalog() const;
  Result<std::shared_ptr<const KnownTable>> find(const TableName& name);
  bool has_locks() const { return has_locks_; }             // the catalog has table locks
  std::uint64_t generation() const { return generation_; }  // changes with any table or database
  std::uint64_t outdatings() const { return outdatings_; }  // the same, but not with a new table
  Version version() const { return version_; }              // of the catalog, at the last of these changes
  Version catalog_version() const { return catalog_version_; }

 private:
  void adopt(const std::shared_ptr<const meta::Catalog>& catalog);

  std::mutex refreshing_;
  std::atomic<Time> asked_at_{0};
  std::atomic<bool> answered_{false};
  mutable std::mutex mutex_;
  std::shared_ptr<const meta::Catalog> catalog_;
  std::map<TableId, std::shared_ptr<const KnownTable>> known_;
  std::atomic<std::uint64_t> generation_{1}, outdatings_{1};
  std::atomic<Version> version_{0}, catalog_version_{0};
  std::atomic<bool> has_locks_{false};
};

Dictionary& dictionary();

}  // namespace ndb::mariadb
