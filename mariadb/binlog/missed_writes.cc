#include "missed_writes.h"

#include <rpl_filter.h>

#include "binlog/copies.h"
#include "connections.h"
#include "dictionary.h"
#include "log_settings.h"
#include "meta/names.h"
#include "rename_pairs.h"
#include "statement.h"

namespace ndb::mariadb {
namespace {

// The tables that a statement of this server may have defined, and the versions of the catalog that arose meanwhile.
struct OwnChange {
  std::vector<TableName> names;  // one without a table stands for its whole database
  Version after = 0;
  Version last = std::numeric_limits<Version>::max();

  bool names_table(const meta::TableState& t) const {
    if (!t) return false;
    const TableName changed = TableName::of(*t.table);
    return std::ranges::any_of(names, [&](const TableName& name) {
      return changed.is({name.database, name.table.empty() ? changed.table : name.table});
    });
  }
  bool explains(const feed::Event& e) const {
    return after < e.version && e.version <= last && (names_table(e.before) || names_table(e.after));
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

}  // namespace

OwnDefinitions::OwnDefinitions(LEX& statement)
    : number_(own_changes().begin({.names = names_defined_by(statement), .after = dictionary().catalog_version()})) {}

OwnDefinitions::~OwnDefinitions() { own_changes().end(number_, dictionary().catalog_version()); }

std::string MissedWrites::find(const feed::Batch& batch) {
  for (const auto& connection : connections().all()) own_sessions_.insert(connection->options().session);
  for (const feed::Event& e : batch.events) {
    const meta::TableState& t = e.after ? e.after : e.before;
    if (e.existing || e.implied || own_changes().explain(e)) continue;
    if (t && belongs_in_log(*t.table)) return t->name;
  }
  for (const feed::Change& change : batch.changes) {
    if (change.operation >= feed::Operation::define || own_sessions_.contains(change.txn.session)) continue;
    if (belongs_in_log(*change.table->definition)) return change.table->definition->name;
  }
  return {};
}

}  // namespace ndb::mariadb
