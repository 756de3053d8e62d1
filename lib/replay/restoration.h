// What the restorers of native backups and of our own have in common.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "load/loader.h"
#include "admin/client.h"
#include "load/tsv.h"
#include "feed/archive.h"
#include "feed/part.h"
#include "replay/kept_values.h"
#include "replay/losses.h"
#include "replay/postponed_indexes.h"
#include "replay/qualifiers.h"
#include "replay/room_watch.h"
#include "replay/table_names.h"
#include "schema/executor.h"

namespace ndb::restore {

struct Restored;

struct Options {
  std::string password;
  std::set<std::string> include, exclude;      // "table" or "database.table"
  std::map<std::string, std::string> renamed;  // the same -> table
  std::set<std::string> include_databases, exclude_databases;
  std::map<std::string, std::string> prefixes;  // database -> its new name (replay/table_names.h)
  std::optional<feed::PointInTime> until;
  std::string archive;                // its directory
  bool one_node = false;              // only a share of the rows is restored
  NodeId node = 0;                    // of a backup of this product: the files may be those of this data node alone
  bool lenient = false;               // the names that choose tables need not occur in the backup
  bool exclude_intermediate = false;  // tables "#sql..", which an ALTER TABLE of MySQL has left behind
  bool exclude_missing_columns = false, exclude_missing_tables = false;
  bool skip_disk_objects = false;  // no tablespaces or log file groups are created
  bool restore_epoch = false;      // for ndb-apply
  bool epoch_alone = false;        // no option names the rows, so one node's share of them is only compared
  bool print = false;              // rows go to print_line, not to a cluster
  std::function<void(std::string_view)> print_line;
  std::function<Failure(const Restored&, const std::vector<loading::TextField>&)> print_fields;  // in its place
  // With dry_run: gets the chosen tables, by their ids in the backup, and no cluster is asked.
  std::function<void(const std::map<std::uint32_t, meta::Table>&)> inspect;
  bool tables_are_new = false;  // one that exists is a failure
  std::string zero_date;        // in place of 0000-00-00: a date, or "null"
  bool schema = true, data = true, dry_run = false;
  bool accept_violations = false;  // of checks and foreign keys
  bool accept_losses = false;      // replay/losses.h
  bool durable = true;             // the restore ends when all that it has written is on disk
  bool check_only = false;         // they are looked for although no rows are restored
  loading::LoadOptions load;

  bool chooses() const {
    return include.size() + exclude.size() + include_databases.size() + exclude_databases.size() > 0 ||
           exclude_missing_tables;
  }
  bool renames() const { return !renamed.empty() || !prefixes.empty(); }
};

std::string sql_database(const std::string& database);  // of a table, as MariaDB calls it
// The new names of databases, for SQL in the backup's database `user`. One that keeps its name goes on using the
// originals that the cluster still has.
Renaming renaming_of(const Options& options, const meta::Catalog& catalog, const std::string& user);

struct Restored {  // a table
  std::string from, name;
  std::uint64_t rows = 0, written = 0, there = 0, rejected = 0;
  std::uint64_t bytes = 0;        // of its rows; known if they were measured beforehand
  std::uint64_t saved_bytes = 0;  // of those, by packing them (store/row_packer.h)
  std::uint64_t word_bytes = 0;   // of its full-text indexes, at least
  bool created = false, verified = false;
  meta::Provenance provenance;
  std::vector<std::uint64_t> checksums;  // of each row that was sent
  std::string unused;                    // the store::LongValue of each reference in a rejected row
};

struct RestoredObject {  // a view, trigger, routine or event
  std::string title;
  bool is_new = false;
  std::string obstacle;  // empty: it is restored
};

struct RestoredAccount {  // a shared one, which the restore brings back or changes
  std::string name;       // "user@host", or a role
  bool exists = false;
};

struct Selection {
  std::map<std::uint32_t, Destination> tables;  // by their ids in the backup
  std::set<std::string> databases;              // those chosen as a whole, by their old names in lower case
};

bool has_column(const meta::Table& t, const std::string& name);

class Restoration {
 public:
  virtual ~Restoration() = default;
  virtual Failure run() = 0;
  const std::map<std::uint32_t, Restored>& tables() const { return restored_; }  // by their ids in the backup
  const std::vector<RestoredObject>& objects() const { return objects_; }  // unless their table was restored whole
  std::uint64_t rows_in_backup() const { return rows_; }
  Epoch epoch() const { return epoch_; }              // that is restored; 0 = unknown
  std::uint64_t time_ms() const { return time_ms_; }  // of that epoch; 0 = unknown
  const std::vector<RestoredAccount>& accounts() const { return accounts_; }
  bool created_databases() const { return created_databases_; }
  std::uint64_t violations() const { return violations_; }
  std::function<void(std::uint64_t done)> progress;
  std::function<void(const std::string& sentence)> reject;  // a row that was not restored, and why

 protected:
  Restoration(admin::Client& tool, Options options)
      : tool_(tool),
        options_(std::move(options)),
        share_(options_.one_node),
        losses_(tool, options_.accept_losses || options_.print || options_.inspect) {}

  // Chooses tables by their names, with or without a database, and names them.
  struct Candidate {
    std::uint32_t id = 0;
    std::string name, full_name;          // of a native backup: without its database, and with it
    const meta::Table* stored = nullptr;  // in a backup of this product; `name` is its name
    feed::Rewrite rewrite = feed::Rewrite::none;
    std::string database() const;
    Destination destination(const std::string* new_database, const std::string* new_name) const;
  };
  // `partial`: the backup is of chosen tables, so its databases matter only as their homes.
  Failure choose(const std::vector<Candidate>& tables, const meta::Databases& databases = {}, bool partial = false);
  // Checks that all of them fit into the cluster and that nothing is lost, then creates those that are missing.
  // `derived`: from those of NDB, so they may exceed this cluster's limits.
  Failure create_tables(std::map<std::uint32_t, meta::Table> definitions, bool derived = false);
  // For create_tables(): the losses that only one kind of backup has. `missing`: the tables that are to be created.
  virtual Failure find_losses(client::Cluster& cluster, const std::set<std::uint32_t>& missing) = 0;
  // The same: the values of a column.
  using TakeValue = std::function<void(const BackupValue&)>;
  virtual Failure each_value(std::uint32_t table, std::uint16_t column, const TakeValue& take) = 0;
  // Even if every row of the backup were as long as these tables allow. Then they need not be measured.
  bool surely_fits(const std::map<std::uint32_t, meta::Table>& definitions);
  void leave_out(std::uint32_t table);  // REQUIRES: before create_tables()
  enum class Loading : std::uint8_t {
    values,      // the loader stores long values itself
    images,      // client::ClientOptions::replays
    comparison,  // of such images with the table, which stays as it is
  };
  // Begins to write rows into this table.
  Failure open_loader(Restored& r, Loading how = Loading::values);
  // `long_values`: the store::LongValue of each of its references; they end up in Restored::unused if it is rejected.
  Failure load_row(Restored& r, Bytes image, Bytes long_values = {});
  Failure close_loader();
  Failure print_row(const Restored& table, const std::vector<loading::TextField>& fields) const;  // --print-data
  Failure await_durable(client::Cluster& cluster) const;  // all that was written; nothing before waits for a disk
  Failure verify();  // compares row counts and checksums of the tables with what was sent
  // Rows arrive in any order, so the cluster does not test them. This does, and fails unless violations are accepted.
  Failure check_constraints();

  admin::Client& tool_;
  const Options options_;
  bool share_;  // the rows of other data nodes come with other runs
  Losses losses_;
  std::map<std::uint32_t, Restored> restored_;
  Selection selection_;  // complete after create_tables()
  std::vector<RestoredObject> objects_;
  std::uint64_t rows_ = 0, done_ = 0;
  Epoch epoch_ = 0;
  std::uint64_t time_ms_ = 0;
  std::vector<RestoredAccount> accounts_;
  std::unique_ptr<loading::Loader> loader_;
  meta::DiskObjects disk_objects_;  // of the backup
  std::string place_;               // of the rows, for messages

 private:
  Failure check_existing(std::uint32_t id, const meta::Table& then, const meta::Table& now);
  Failure check_columns(const meta::Table& then, const meta::Table& now);
  Failure find_changed_values(std::uint32_t id, const meta::Table& then, const meta::Table& now);
  void find_missing_constraints(const meta::Table& then, const meta::Table& now);
  // The keys of missing tables get the names of their parents here. One whose parent is missing waits for it.
  void plan_foreign_keys(const meta::Catalog& catalog, std::map<std::uint32_t, meta::Table>* definitions,
                         const std::deque<std::uint32_t>& missing, bool derived);
  Failure aim_foreign_key(const meta::Catalog& catalog, const std::map<std::uint32_t, meta::Table>& definitions,
                          std::uint32_t child, bool derived, meta::ForeignKey* key) const;
  std::string name_of_outside_parent(const meta::Catalog& catalog, const Restored& child,
                                     const std::string& parent) const;
  void lose_foreign_key(const meta::Table& t, const meta::ForeignKey& key, const Failure& why);
  Failure create_missing(schema::Executor& executor, const std::map<std::uint32_t, meta::Table>& definitions,
                         std::deque<std::uint32_t> missing);
  Failure create_table(schema::Executor& executor, meta::Table t, Restored* r);
  Failure check_memory(const std::map<std::uint32_t, meta::Table>& definitions,
                       const std::deque<std::uint32_t>& missing);
  Failure name_tables(const meta::Catalog& catalog, std::map<std::uint32_t, meta::Table>* definitions);
  // Those of the missing tables and the whole ones, unless they exist.
  std::vector<meta::Database> plan_databases(const meta::Catalog& catalog, std::set<std::string> names);
  Failure create_databases(schema::Executor& executor, const std::vector<meta::Database>& databases);
  // A missing table whose tablespace is not there afterwards gets the default one.
  Failure create_tablespaces(schema::Executor& executor, const meta::Catalog& catalog,
                             std::map<std::uint32_t, meta::Table>* definitions,
                             const std::deque<std::uint32_t>& missing);

  std::map<std::uint32_t, Destination> destinations_;
  meta::Databases databases_;              // of the backup, under their new names
  std::set<std::string> whole_databases_;  // those of them that are restored even if they are empty
  bool whole_backup_ = false;              // of all tables, and no option chooses some
  bool created_databases_ = false;
  std::uint64_t violations_ = 0;
  RoomWatch room_{tool_};
  PostponedIndexes indexes_{tool_};
  bool only_compares_ = false;  // the loader
  View restart_ = 0;            // client::last_restart() before the first row
};

}  // namespace ndb::restore
