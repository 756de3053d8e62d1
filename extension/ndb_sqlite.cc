// ndb_sqlite.so: the cluster's tables in any program that uses SQLite.
//
//   SELECT ndb_connect('host:1186');   every table of the cluster becomes a table of this connection. Again, without an
//                                      argument: also those that were created since.
//   SELECT ndb_sql('CREATE TABLE ..'); runs statements as ndb-sql does, in a transaction of their own, and returns the
//                                      first value of the result, else the number of changed rows
//   SELECT ndb_snapshot();             the transaction, which it begins if need be, reads one moment of the cluster
//
// The tables are virtual ones in the schema `temp`, so a database file never refers to them; sql/attached.h adds
// database.table and the effect of USE. BEGIN, COMMIT and ROLLBACK are those of the program. Values of types that
// SQLite lacks (wide DECIMALs, dates, times, BIGINT UNSIGNED beyond 2^63) are texts that compare and sort as what they
// mean.
#include <memory>
#include <string>

#include "base/text.h"
#include "admin/connect.h"
#include "cli/tool.h"
#include "admin/info_source.h"
#include "admin/management_schema.h"
#include "sql/attached.h"
#include "sql/convert.h"
#include "sql/databases.h"
#include "sql/functions.h"
#include "sql/info_tables.h"
#include "sql/snapshots.h"
#include "sql/sqlite.h"
#include "sql/state.h"

namespace {

using namespace ndb;

constexpr Time kConnectPatience = 10 * kSecond;
constexpr Time kFailover = 2500 * kMillisecond;  // another member of a node group has taken over long before

struct Extension {
  sql::Session::State state;
  sql::AttachedDatabases databases;
  std::unique_ptr<cli::Tool> tool;        // to the management servers of state.cluster
  std::unique_ptr<sql::Session> session;  // of ndb_sql()

  void disconnect() {
    session.reset();
    state.management.reset();
    state.transaction.check_foreign_keys(true);                             // a setting of the session
    if (state.cluster && state.cluster->inherited()) (void)tool.release();  // its socket is the parent's
  }
};

void fail(sqlite3_context* context, const std::string& sentence) {
  sqlite3_result_error(context, sentence.c_str(), static_cast<int>(sentence.size()));
}

Bytes text_of(sqlite3_value* v) {
  const auto* text = reinterpret_cast<const char*>(sqlite3_value_text(v));
  return text == nullptr ? Bytes() : Bytes(text, static_cast<std::size_t>(sqlite3_value_bytes(v)));
}

// The data nodes compare texts in UTF-8, which sorts differently.
bool is_utf16(sqlite3* db) {
  const auto differs = [](void*, int, char** row, char**) { return Bytes(row[0]) != "UTF-8" ? 1 : 0; };
  return sqlite3_exec(db, "PRAGMA encoding", differs, nullptr, nullptr) == SQLITE_ABORT;
}

// Fetches the catalog. True: another cluster has taken the place of this one.
bool is_replaced(Extension& x) {
  x.state.cluster->refresh();
  if (!x.state.cluster->misses_a_node()) return false;
  const auto now = admin::connect_cluster(x.tool->connectstring, kSecond, kFailover);
  return now && (*now)->catalog()->cluster_id != x.state.cluster->catalog()->cluster_id;
}

void ndb_connect(sqlite3_context* context, int arguments, sqlite3_value** argument) {
  auto& x = *static_cast<Extension*>(sqlite3_user_data(context));
  if (sqlite3_get_autocommit(x.state.db) == 0)
    return fail(context, "ndb_connect() is not possible between BEGIN and COMMIT");
  if (is_utf16(x.state.db)) return fail(context, "ndb_connect() needs a database whose encoding is UTF-8");
  sql::notice_discarded_tables(x.state);
  if (arguments > 0 || !x.state.cluster || x.state.cluster->inherited() || is_replaced(x)) {
    if (!x.state.cursors.empty() || (x.state.transaction.active() && !x.state.cluster->inherited()))
      return fail(context, "close the cursors on the cluster's tables before connecting again");
    auto tool = std::make_unique<cli::Tool>("ndb_sqlite");
    tool->connectstring = arguments > 0 ? text_of(argument[0]) : x.tool ? Bytes(x.tool->connectstring) : Bytes();
    auto cluster = admin::connect_cluster(tool->connectstring, kConnectPatience, kFailover);
    if (!cluster) return fail(context, cluster.failure().sentence());
    if (Failure f = x.databases.forget(x.state)) return fail(context, f.sentence());
    if (Failure f = sql::forget_tables(x.state)) return fail(context, f.sentence());
    if (x.state.cluster &&
        (x.state.cluster->inherited() || x.state.cluster->catalog()->cluster_id != (*cluster)->catalog()->cluster_id))
      x.state.undoable.clear();
    x.disconnect();
    x.tool = std::move(tool);
    x.state.management = admin::info_source(*x.tool);
    x.state.connect(std::move(*cluster));
  }
  sql::attach_info_tables(x.state);
  x.databases.follow(x.state);
  const std::string answer = fmt::format("{}: {} tables", x.state.cluster->catalog()->name,
                                         x.state.registered.size() + x.state.shadowed.size());
  sqlite3_result_text(context, answer.c_str(), static_cast<int>(answer.size()), SQLITE_TRANSIENT);
}

// Keeps the first value.
struct FirstValue : sql::Sink {
  bool any = false;
  sql::Cell cell;
  std::string bytes;
  void row(const std::vector<sql::Cell>& cells) override {
    if (any || cells.empty()) return;
    any = true;
    cell = cells[0];
    bytes = std::string(cell.bytes);
  }
  void warning(const std::string& text) override { sqlite3_log(SQLITE_WARNING, "%s", text.c_str()); }
};

void ndb_sql(sqlite3_context* context, int, sqlite3_value** argument) {
  auto& x = *static_cast<Extension*>(sqlite3_user_data(context));
  if (Failure f = x.state.check_process()) return fail(context, f.sentence());
  if (sqlite3_get_autocommit(x.state.db) == 0)
    return fail(context, "ndb_sql() is not possible between BEGIN and COMMIT");
  if (!x.session) x.session = std::make_unique<sql::Session>(x.state.cluster, admin::management_schema(*x.tool));
  // For the program, its own statements and these are one session.
  x.session->set_management(x.state.management);
  x.session->set_database(x.state.database);
  x.session->set_durable(x.state.durable);
  x.session->undoable() = x.state.undoable;
  FirstValue first;
  const Failure f = x.session->execute(std::string(text_of(argument[0])), first);
  x.state.database = x.session->database();
  x.state.durable = x.session->durable();
  x.state.undoable = x.session->undoable();
  x.state.transaction.read_view().end_snapshot();  // of an open cursor; the program's next query must see these changes
  x.state.open_reads.end_transaction();
  x.state.transaction.check_foreign_keys(x.session->foreign_key_checks());
  if (x.session->in_transaction()) {
    FirstValue nothing;
    x.session->execute("ROLLBACK", nothing);
    if (!f) return fail(context, "the statements leave a transaction open; it was rolled back");
  }
  sql::notice_discarded_tables(x.state);
  x.databases.follow(x.state);
  if (f) return fail(context, f.sentence());
  using Kind = sql::Cell::Kind;
  if (!first.any) return sqlite3_result_int64(context, x.session->changes());
  switch (first.cell.kind) {
    case Kind::null:
      return sqlite3_result_null(context);
    case Kind::integer:
      return sqlite3_result_int64(context, first.cell.integer);
    case Kind::real:
      return sqlite3_result_double(context, first.cell.real);
    case Kind::blob:
      return sqlite3_result_blob(context, first.bytes.data(), static_cast<int>(first.bytes.size()), SQLITE_TRANSIENT);
    default:
      return sqlite3_result_text(context, first.bytes.data(), static_cast<int>(first.bytes.size()), SQLITE_TRANSIENT);
  }
}

void ndb_snapshot(sqlite3_context* context, int, sqlite3_value**) {
  const Result<Epoch> epoch = sql::begin_snapshot(static_cast<Extension*>(sqlite3_user_data(context))->state);
  if (epoch) return sqlite3_result_int64(context, static_cast<sqlite3_int64>(*epoch));
  fail(context, epoch.failure().sentence());
  if (is_temporary(epoch.error())) sqlite3_result_error_code(context, SQLITE_LOCKED);
}

void ndb_isolation(sqlite3_context* context, int, sqlite3_value** values) {
  auto& state = static_cast<Extension*>(sqlite3_user_data(context))->state;
  if (state.cluster == nullptr) return fail(context, "there is no cluster yet; SELECT ndb_connect()");
  const auto* level = reinterpret_cast<const char*>(sqlite3_value_text(values[0]));
  const Failure failure = sql::choose_isolation(state, level == nullptr ? "" : level);
  failure ? fail(context, failure.sentence()) : sqlite3_result_int(context, 1);
}

void end(void* extension) {
  auto* x = static_cast<Extension*>(extension);
  x->state.end();
  x->disconnect();
  delete x;
}

}  // namespace

extern "C" __attribute__((visibility("default"))) int sqlite3_extension_init(sqlite3* db, char** message,
                                                                             const sqlite3_api_routines* api) {
  sql::SqliteApi::use(api);
  if (sqlite3_libversion_number() < 3039000) {
    *message = sqlite3_mprintf("ndb_sqlite needs SQLite 3.39 or later");
    return SQLITE_ERROR;
  }
  sqlite3_stmt* probe = nullptr;
  const bool loaded = sqlite3_prepare_v2(db, "SELECT ndb_sql('')", -1, &probe, nullptr) == SQLITE_OK;
  sqlite3_finalize(probe);
  if (loaded) return SQLITE_OK;  // its tables refer to the first Extension
  auto* x = new Extension;
  x->state.db = db;
  x->state.embedded = true;
  int rc = sqlite3_create_module_v2(db, "ndb", &sql::kModule, &x->state, nullptr);
  const int flags = SQLITE_UTF8 | SQLITE_DIRECTONLY;
  if (rc == SQLITE_OK)
    rc = sqlite3_create_function_v2(db, "ndb_connect", 0, flags, x, ndb_connect, nullptr, nullptr, nullptr);
  if (rc == SQLITE_OK)
    rc = sqlite3_create_function_v2(db, "ndb_connect", 1, flags, x, ndb_connect, nullptr, nullptr, nullptr);
  if (rc == SQLITE_OK) rc = sqlite3_create_function_v2(db, "ndb_sql", 1, flags, x, ndb_sql, nullptr, nullptr, nullptr);
  if (rc == SQLITE_OK)
    rc = sqlite3_create_function_v2(db, "ndb_isolation", 1, flags, x, ndb_isolation, nullptr, nullptr, nullptr);
  sql::add_collations(db);
  sql::add_database_functions(x->state);
  sql::add_info_tables(x->state);
  if (rc == SQLITE_OK)
    rc = sqlite3_create_function_v2(db, "ndb_snapshot", 0, flags, x, ndb_snapshot, nullptr, nullptr, nullptr);
  // The collation is the last to go when the connection is closed, behind the virtual tables.
  if (rc == SQLITE_OK)
    rc = sqlite3_create_collation_v2(db, sql::kExactCollation, SQLITE_UTF8, x, sql::compare_exact, end);
  return rc;
}
