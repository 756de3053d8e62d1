// SQL over the cluster's tables: SQLite's engine, in which every table of the cluster is a virtual table.
//
// A primary-key lookup is one read at one fragment; everything else is a scan, and the store tests the comparisons that
// it can. Statements that change rows lock the rows they touch and run in one transaction of the cluster; between BEGIN
// and COMMIT all statements share one. A transaction sees its own changes before it commits.
//
// Promises
//  * A statement outside BEGIN that fails with a temporary error before its first row is repeated, until
//    kClientDeadline.
//  * A failing statement between BEGIN and COMMIT undoes only itself. A temporary error of a change or of a lock rolls
//    the whole transaction back, and the sentence says so.
//  * Readers see committed rows (read committed). A statement that changes rows locks those that it reads.
//    So does every statement of a write transaction (locking_reads.h), and one with a locking clause.
//
// Refused: views and triggers (unless temporary), ATTACH. Temporary tables live in this session, in memory.
// One thread.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/cluster.h"
#include "client/schema.h"
#include "meta/command.h"
#include "sql/ddl/definition_context.h"
#include "sql/settings.h"

namespace ndb::info {
class Management;
}

namespace ndb::sql {

using client::Schema;

struct Cell {
  enum class Kind : std::uint8_t { null, integer, real, decimal, text, blob } kind = Kind::null;
  std::int64_t integer = 0;
  double real = 0;
  Bytes bytes;  // text: as SQLite prints the value, for every kind but null and blob
};

// Receives the results of a statement.
class Sink {
 public:
  virtual ~Sink() = default;
  virtual void columns(const std::vector<std::string>&) {}  // once, before the first row, if the statement has rows
  virtual void row(const std::vector<Cell>&) {}
  virtual void done() {}                       // after the last row
  virtual void warning(const std::string&) {}  // the statement has succeeded, but not quite as it was written
  virtual void repeats(const Failure&) {}      // it has failed for a temporary reason, and runs again
};

class Session {
 public:
  Session(std::shared_ptr<client::Cluster> cluster, std::unique_ptr<Schema> schema);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Runs every statement of the text; stops at the first failure.
  Failure execute(const std::string& sql, Sink& sink);
  // Does the text typed so far end with a whole statement, ready for execute()?
  static bool complete(const std::string& sql);
  bool in_transaction() const;
  std::map<View, Time>& undoable();  // its commits that a restart may undo (state.h)
  bool durable() const;              // PRAGMA durable
  std::int64_t changes() const;      // rows changed by the last statement
  void interrupt();                  // thread- and signal-safe: the statement that runs fails soon
  std::vector<std::shared_ptr<const meta::Table>> tables() const;  // as the client knows them now
  void set_durable(bool on);                                       // commits wait until their epoch is on disk
  bool foreign_key_checks() const;                                 // SET foreign_key_checks
  Failure use(const std::string& database);                        // as USE
  const std::string& database() const;                             // the current one; empty = the default database
  void set_database(std::string database);                         // one that database() of a session has given
  std::shared_ptr<const meta::Catalog> catalog() const;
  void set_management(std::shared_ptr<info::Management> source);  // which ndbinfo needs
  void set_dry_run(bool on) { dry_run_ = on; }  // changes of tables give their plans; nothing else runs

  struct State;

 private:
  Failure in_database(const std::string& statement, Sink& sink);  // session_databases.cc; one() takes resolved names
  Failure about_databases(const struct DatabaseStatement& x, Sink& sink);
  Failure about_disk_objects(const std::string& statement, Sink& sink);  // session_disk.cc
  Failure one(const std::string& statement, Sink& sink);
  Failure run(std::string statement, Sink& sink, bool* gave_rows);
  Failure secure_commits();
  Failure start_transaction(const std::string& statement, Sink& sink);
  Failure pragma_durable(const std::string& statement, Sink& sink);
  Failure statement(const std::string& text, Sink& sink);
  DefinitionContext definition_context(const meta::Catalog& catalog) const;
  Result<Version> create(struct CreateTable create, Sink& sink);
  Failure create_table(const std::string& statement, Sink& sink);
  Failure drop_table(const std::string& statement);
  Failure alter_table(const std::string& statement, Sink& sink);
  Failure maintain(const struct Maintenance& m, Sink& sink);  // maintenance.cc
  Failure store_as_declared(const std::string& table, Sink& sink);
  Failure carry_out(const struct Alter& alter, Sink& sink);
  Failure in_turn(const std::function<Failure()>& change);
  Failure create_table_as(const struct CreateAs& create, Sink& sink);
  Failure wait_for(Result<Version> done);
  std::unique_ptr<State> state_;
  std::unique_ptr<Schema> schema_;
  bool dry_run_ = false;
  Settings settings_;
  std::vector<std::string> warnings_;  // of the last statement
};

}  // namespace ndb::sql
