// What a session and its virtual tables share. Included by session.cc and the files of the module only.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <unordered_map>

#include "handler/lookup_cache.h"
#include "handler/seen_commits.h"
#include "handler/table_copy.h"
#include "handler/transaction.h"
#include "sql/comparisons.h"
#include "sql/open_cursors.h"
#include "sql/open_reads.h"
#include "sql/resolve.h"
#include "sql/session.h"
#include "sql/sqlite.h"
#include "sql/statistics.h"
#include "sql/tokens.h"
#include "sql/wide_numbers.h"

namespace ndb::sql {

class LockingQuery;

// The numbers by which SQLite tells rows apart, and which programs see as rowid: the primary key if it is one integer,
// otherwise its hash. A number leads back to its key within one statement.
class RowNumbers {
 public:
  std::int64_t of(const client::Table& table, Bytes image);
  std::string key(std::int64_t number) const;

 private:
  std::size_t integer_bytes_ = 0;                       // of a key that is one integer
  std::unordered_map<std::int64_t, std::string> keys_;  // of other tables
};

// A place in the running statement at which a cursor looks rows up (look_ahead.h).
struct LookupPlace {
  handler::LookupCache cache;
  bool locks = false;
  bool filter_varies = false;
  unsigned misses = 0;
};

// A session asks for a newer catalog if its own is older than this. A statement that gives a name or a default another
// meaning returns only when that time has passed, and the data nodes have had a beat to learn of it.
inline constexpr Time kCatalogTrusted = 25 * kMillisecond;

struct Session::State {
  sqlite3* db = nullptr;
  std::shared_ptr<client::Cluster> cluster;
  std::map<std::string, std::shared_ptr<const meta::Table>> registered;  // virtual tables, by name, as they were made
  std::map<std::string, client::Table> declared;  // the same, as SQLite has connected to them last
  std::set<const VirtualTable*> connected;
  Version synced = 0;              // the catalog that they were made from
  meta::Tables::Map followed;      // the tables with which `registered` was compared last
  std::set<std::string> outdated;  // registered ones that an open cursor has kept from being replaced
  std::set<std::string> shadowed;  // not to be registered: tables of the current database have their names (attached.h)
  std::string database;            // the current one; empty = the default database
  ResolvedStatement resolved;      // the statement that runs, unless embedded
  bool own_statement = false;      // the authorizer lets our own statements pass
  bool reading_only = true;        // the statement that runs changes nothing
  bool changing = false;           // the statement that runs was understood and changes something
  // What SQLite reports about the statement that it prepares, as far as translate.h needs it: "table.column", lower
  // case.
  std::map<std::string, std::set<std::string>> exact;  // the exact columns of each table that has any
  std::set<std::string> exact_reads;
  bool exact_write = false;
  std::set<std::string> triggers, views;  // the names of all that were created; views in lower case
  bool fires_trigger = false;
  std::string exact_in_trigger;  // a column that one uses; its text is not translated
  WriteHead head;                // SQLite gives NULL for the columns that it does not name, whatever their default
  bool returning = false;        // SQLite gives it the values of the statement, not those of the row
  // Set for SELECT count(*) FROM table: the rows that the nodes have counted, and SQLite therefore need not.
  std::optional<std::uint64_t> counted;
  std::map<sqlite3_stmt*, Comparisons> comparisons;  // of statements that have run since one was last prepared
  const Comparisons& comparisons_of(sqlite3_stmt* statement);
  std::map<sqlite3_stmt*, WideNumbers> wide_numbers;  // the same
  bool tolerates_rowid = false;                       // the statement does not name it
  bool may_split_row_value = false;  // a plan was offered an equality that may be a part of a row-value IN on a text
  bool avoids_row_values = false;    // plans leave those to SQLite
  bool durable = true;
  // When this session last committed without waiting for the disk, by client::last_restart() at that time.
  std::map<View, Time> undoable;
  bool interrupted = false;
  Time refreshed = 0;   // the catalog
  std::string opening;  // the last statement, if it has opened a transaction

  // The SQLite connection belongs to a program that has loaded the extension (extension/ndb_sqlite.cc). Its statements
  // are not translated, so exact values are texts with a collation of their own; and nobody says where a statement
  // ends.
  bool embedded = false;
  OpenCursors cursors;
  OpenReads open_reads;
  bool lone_statement =
      true;  // no other one has run since the first of these cursors was opened: copies serve one only
  bool commits_later = false;  // a statement with RETURNING runs or pauses; the commit waits for its last row
  std::string head_text;       // the statement that `head` is of
  struct {
    std::string text, only_table;
  } last_query;                  // locking_reads.h
  std::string time_now() const;  // UTC, as SQLite prints it, with milliseconds
  void watch_statements();       // REQUIRES: embedded. Whenever SQLite begins to read or write a table
  void refresh_catalog();
  bool is_temporary(const std::string& name);  // a table or a view of this session, which hides the cluster's
  Failure check_process() const;
  Failure check_name(const client::Table& table);  // no_such_table: it was renamed, or one of its columns

  // The transaction of the cluster: from the first changing statement or locking read (locking_reads.h) to COMMIT,
  // ROLLBACK or the statement's end.
  handler::Transaction transaction;
  std::optional<client::Isolation> chosen_level;  // nothing: the default (locking_reads.h)
  void apply_level();                             // REQUIRES: no transaction is active
  handler::SeenCommits seen;
  bool joined = false;       // a table takes part in SQLite's transaction, and will hear of its end
  bool only_locks = false;   // it has done so for a locking clause, and no statement has set out to write since
  bool only_reads = false;   // the same for a read without locks, and no statement has locked rows since
  bool locks_alone = false;  // the transaction is that of queries with locking clauses outside BEGIN
  std::optional<handler::Locking> locking_clause;            // of the statement that a session runs
  std::vector<std::weak_ptr<LockingQuery>> locking_queries;  // whose cursors are open
  // The start of SQLite's transaction, then each of its savepoints; also those of statements. 0: there is no mark.
  std::vector<handler::Transaction::Mark> savepoints;
  std::map<TableId, RowNumbers> row_numbers;                               // of the statement that runs
  std::map<std::pair<TableId, std::uint64_t>, handler::TableCopy> copies;  // the same; also by their columns
  std::map<const char*, LookupPlace> lookups;                              // the same; by the texts of their plans
  std::map<TableId, Statistics> statistics;
  // Rows that an UPDATE is about to change, if it leaves long values of theirs unread or needs their old values.
  std::map<std::pair<TableId, std::string>, std::string> unread;
  std::shared_ptr<info::Management> management;  // for ndbinfo; may be null
  std::set<std::string> warnings;                // of its tables, in the present statement
  Failure failure;                               // of the present statement: more precise than SQLite's number

  void connect(std::shared_ptr<client::Cluster> to) {
    cluster = std::move(to);
    cluster->follow_rebuilds(false);  // a statement is prepared again instead
    transaction.attach(*cluster);
    apply_level();
    transaction.interrupted = [this] { return interrupted; };
  }
  void forget_fetched_rows() {
    copies.clear();
    lookups.clear();
  }
  void end() {
    transaction.end();
    seen.forget();
    unread.clear();
    only_locks = only_reads = locks_alone = false;
  }
};

extern const sqlite3_module kModule;

// Makes SQLite's virtual tables those of the catalog. Not inside BEGIN: a ROLLBACK would undo it.
void follow_catalog(Session::State& s);
// The same, but of many tables only those that the statement may use: SQLite needs quadratic time to register all.
void follow_catalog(Session::State& s, std::string_view statement);
// REQUIRES: embedded. PRAGMA temp_store discards the virtual tables; follow_catalog() then makes them again.
void notice_discarded_tables(Session::State& s);
Failure forget_tables(Session::State& s);                                  // REQUIRES: embedded
std::string qualified(const Session::State& s, const std::string& table);  // the name of its virtual table
// Where State::declared has a second virtual table of a table (attached.h).
inline std::string alias_key(const std::string& schema, const std::string& name) { return schema + '\n' + name; }
bool execute_own(Session::State& s, const std::string& sql);  // a statement that the user did not write

}  // namespace ndb::sql
