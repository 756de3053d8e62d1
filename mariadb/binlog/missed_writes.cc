#include "missed_writes.h"

#include <rpl_filter.h>

#include "binlog/copies.h"
#include "connections.h"
#include "dictionary.h"
#include "local_tables.h"
#include "log_settings.h"
#include "meta/names.h"
#include "objects/store.h"
#include "rename_pairs.h"
#include "statement.h"

namespace ndb::mariadb {
namespace {

const meta::Database* database_of(const feed::Event& e) {
  if (e.database_after) return &*e.database_after;
  return e.database_before ? &*e.database_before : nullptr;
}

// The tables that a statement of this server may have defined, and the versions of the catalog that arose meanwhile.
struct OwnChange {
  std::vector<TableName> names{};  // one without a table stands for its whole database
  std::string database{};          // without its tables
  Version after = 0;
  Version last = std::numeric_limits<Version>::max();

  bool names_table(const meta::TableState& t) const {
    if (!t) return false;
    const TableName changed = TableName::of(*t.table);
    return std::ranges::any_of(names, [&](const TableName& name) {
      return changed.is({name.database, name.table.empty() ? changed.table : name.table});
    });
  }
  // The first table of a local database brings that into the cluster.
  bool names_database(const meta::Database& changed, bool is_new) const {
    if (same_in_mariadb(changed.name, database)) return true;
    return std::ranges::any_of(names, [&](const TableName& name) {
      return same_in_mariadb(changed.name, name.database) && (is_new || name.table.empty());
    });
  }
  bool explains(const feed::Event& e) const {
    if (e.version <= after || e.version > last) return false;
    if (const meta::Database* changed = database_of(e)) return names_database(*changed, !e.database_before);
    return names_table(e.before) || names_table(e.after);
  }
};

std::vector<TableName> names_defined_by(LEX& lex) {
  std::vector<TableName> names;
  if (has_trait(lex, kMayDropDatabase)) names.push_back({std::string(view_of(lex.name)), {}});
  for (const TABLE_LIST* named = lex.query_tables; named != nullptr; named = named->next_global) {
    names.push_back(name_in(*named));
    if (lex.sql_command == SQLCOM_CREATE_TABLE) break;  // it only reads the others
  }
  if (lex.sql_command == SQLCOM_ALTER_TABLE && lex.name.str != nullptr)
    names.push_back({std::string(view_of(lex.first_select_lex()->db)), std::string(view_of(lex.name))});
  return names;
}

class OwnChanges {
 public:
  std::uint64_t begin(OwnChange change) {
    const std::lock_guard lock(mutex_);
    changes_.emplace(++newest_, std::move(change));
    return newest_;
  }

  void end(std::uint64_t number, Version last) {
    const std::lock_guard lock(mutex_);
    OwnChange& change = changes_.at(number);
    change.last = last;
    if (!logs_own_writes() || last <= change.after) changes_.erase(number);
  }

  // It forgets what has ended before the event.
  bool explain(const feed::Event& e) {
    const std::lock_guard lock(mutex_);
    std::erase_if(changes_, [&](const auto& entry) { return entry.second.last < e.version; });
    return std::ranges::any_of(changes_, [&](const auto& entry) { return entry.second.explains(e); });
  }

 private:
  std::mutex mutex_;
  std::uint64_t newest_ = 0;
  std::map<std::uint64_t, OwnChange> changes_;
};

OwnChanges& own_changes() {
  static OwnChanges instance;
  return instance;
}

bool belongs_in_log(const meta::Table& t) {
  if (!binlog::is_logged(t)) return false;
  return binlog_filter->db_ok(t.database.empty() ? std::string(meta::kDefaultDatabase).c_str() : t.database.c_str());
}

bool belongs_in_log(const meta::Database& database) {
  return !is_system_database(database.name) && binlog_filter->db_ok(database.name.c_str());
}

std::uint64_t number_in(const feed::Change& change, std::string_view column) {
  const auto number = static_cast<std::uint16_t>(change.table->definition->column(column));
  return change.table->shape.get(change.after, number).u;
}

// Any server may be the first to note that an object has gone with its database, or a trigger has followed its table.
bool is_consequence(const feed::Change& change) {
  const auto [name, state] = objects::ObjectStore::object_in(change.table->shape, change.after);
  if (name.is_account() || number_in(change, "statement") != 0 || number_in(change, "server") == 0) return false;
  return state.is_null() || name.kind == "TRIGGER";
}

// A shared object or account. A drop only empties its row.
std::optional<objects::ObjectName> logged_object_in(const feed::Change& change) {
  using objects::ObjectStore;
  const meta::Table& table = *change.table->definition;
  const bool is_account = ObjectStore::is_in(ObjectStore::Of::accounts, table);
  if (!is_account && !ObjectStore::is_in(ObjectStore::Of::objects, table)) return {};
  if (change.after.empty() || is_consequence(change)) return {};
  objects::ObjectName name = ObjectStore::object_in(change.table->shape, change.after).first;
  if (!is_account && !binlog_filter->db_ok(name.database.c_str())) return {};
  return name;
}

}  // namespace

OwnDefinitions::OwnDefinitions(const std::string& database)
    : number_(own_changes().begin({.database = database, .after = dictionary().catalog_version()})) {}

OwnDefinitions::OwnDefinitions(LEX& statement)
    : number_(own_changes().begin({.names = names_defined_by(statement), .after = dictionary().catalog_version()})) {}

OwnDefinitions::~OwnDefinitions() { own_changes().end(number_, dictionary().catalog_version()); }

// Each run of an event writes its row, but keeps its stamp. The first write that is seen counts as a change.
bool MissedWrites::note_stamp(const objects::ObjectName& object, const feed::Change& change) {
  if (!object.is_event()) return true;
  const std::uint64_t stamp = number_in(change, "stamp");
  return std::exchange(event_stamps_[object], stamp) != stamp;
}

std::string MissedWrites::find(const feed::Batch& batch) {
  for (const auto& connection : connections().all()) own_sessions_.insert(connection->options().session);
  for (const feed::Event& e : batch.events) {
    const meta::TableState& t = e.after ? e.after : e.before;
    if (e.existing || e.implied || own_changes().explain(e)) continue;
    if (t && belongs_in_log(*t.table)) return fmt::format("table '{}'", t->name);
    const meta::Database* database = database_of(e);
    if (database != nullptr && belongs_in_log(*database)) return fmt::format("database '{}'", database->name);
  }
  for (const feed::Change& change : batch.changes) {
    if (change.operation >= feed::Operation::define) continue;
    const auto object = logged_object_in(change);
    const bool changes_object = object && note_stamp(*object, change);
    if (own_sessions_.contains(change.txn.session)) continue;
    if (belongs_in_log(*change.table->definition)) return fmt::format("table '{}'", change.table->definition->name);
    if (changes_object) return object->title();
  }
  return {};
}

}  // namespace ndb::mariadb
