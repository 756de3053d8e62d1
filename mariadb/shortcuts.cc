#include "shortcuts.h"

#include <sql_select.h>

#include "log_settings.h"
#include "settings.h"
#include "statement.h"
#include "used_tables.h"
#include <sql_trigger.h>

namespace ndb::mariadb {
namespace {

// An expression of a stored program has no command of its own. Neither has the server's own work on its tables, and
// most of its LEX is then uninitialised, or left from an earlier statement.
bool is_query(const THD& thd) {
  return has_trait(*thd.lex, kQueries) || (thd.lex->sql_command == SQLCOM_END && thd.spcont != nullptr);
}

// Events of rows pass for statements, but have none.
bool applies_binary_log(const THD& thd) { return thd.slave_thread || thd.rgi_fake != nullptr; }

// Its result can depend on how many rows MariaDB meets, and in which order.
bool observes_its_reads(LEX& statement) {
  return statement.limit_rows_examined != nullptr || statement.with_rownum || !statement.set_var_list.is_empty();
}

// FOUND_ROWS() counts the rows before an OFFSET, but not if MariaDB has the count without reading a table.
bool skips_rows(LEX& statement) { return statement.first_select_lex()->limit_params.offset_limit != nullptr; }

// MariaDB turns "> ALL (..)" into a subquery with a MIN or MAX that has no name, and later asks that function whether
// it has seen a row.
bool is_scalar_subquery(JOIN& join) {
  return typeid(*join.result) == typeid(select_singlerow_subselect) && join.fields_list.head()->name.str != nullptr;
}

// An aggregate is fetched while MariaDB plans, so that of a subquery would precede the wait for those locks.
bool locks_beside_subqueries(LEX& statement) {
  if (statement.is_single_level_stmt()) return false;
  const bool inserts = has_trait(statement, kInsertsValues) || has_trait(statement, kInsertsSelected);
  for (const TABLE_LIST* t = statement.query_tables; t != nullptr; t = t->next_global) {
    if (t->prelocking_placeholder != TABLE_LIST::PRELOCK_NONE || (inserts && t == statement.query_tables)) continue;
    if (t->lock_type == TL_READ_WITH_SHARED_LOCKS || t->lock_type == TL_READ_SKIP_LOCKED) return true;
    if (t->lock_type >= TL_FIRST_WRITE) return true;
  }
  return false;
}

bool returns_rows(LEX& statement) { return !has_trait(statement, kLacksReturning) && statement.has_returning(); }

bool has_many_new_rows(const LEX& statement) {
  if (has_trait(statement, kInsertsValues)) return statement.many_values.elements > 1;
  return has_trait(statement, kInsertsSelected) || statement.sql_command == SQLCOM_LOAD;
}

// Its own commit follows, and nothing else has to succeed before that.
bool commits_at_once(THD& thd, const StatementTraits& traits) {
  if (traits.is_logged || traits.calls_routines) return false;
  return !thd.in_multi_stmt_transaction_mode() && thd.in_sub_stmt == 0;
}

bool is_plain_insert(const THD& thd) {
  if (thd.lex->sql_command != SQLCOM_INSERT) return false;
  if (thd.lex->query_tables == nullptr) return false;
  for (const TABLE_LIST* other = thd.lex->query_tables->next_global; other != nullptr; other = other->next_global) {
    const TABLE_SHARE* share = other->table != nullptr ? other->table->s : nullptr;
    if (share != nullptr && share->sequence != nullptr && is_ours(share->db_type())) continue;
    if (other->prelocking_placeholder != TABLE_LIST::PRELOCK_FK) return false;  // the statement does not read those
  }
  return true;
}

// They do more with a table than insert into it.
bool routines_may_lock_rows(const LEX& statement) {
  for (const TABLE_LIST* t = statement.query_tables; t != nullptr; t = t->next_global) {
    if (t->prelocking_placeholder != TABLE_LIST::PRELOCK_ROUTINE) continue;
    if (t->trg_event_map != trg2bit(TRG_EVENT_INSERT)) return true;
  }
  return false;
}

// It may say yes in vain. The second word is that of sql_mode = ORACLE.
bool may_handle_errors(const Trigger& trigger) {
  std::string text(view_of(trigger.definition));
  for (char& c : text) c = static_cast<char>(c | ('a' - 'A'));
  return text.find("handler") != std::string::npos || text.find("exception") != std::string::npos;
}

bool permits(THD* thd, const StatementTraits& traits, Shortcut shortcut) {
  LEX& statement = *thd->lex;
  const enum_sql_command command = statement.sql_command;
  const bool changes_rows = has_trait(statement, kChangesRows);
  const bool reads = is_query(*thd) || changes_rows;
  switch (shortcut) {
    case Shortcut::pushed_condition:
      return reads && settings::pushes_conditions(thd) && statement.limit_rows_examined == nullptr;
    case Shortcut::pushed_aggregate:
      return (is_query(*thd) || command == SQLCOM_INSERT_SELECT) && settings::pushes_aggregates(thd) &&
             !observes_its_reads(statement) && !traits.calls_routines && !locks_beside_subqueries(statement);
    case Shortcut::pushed_count:
      return reads && !observes_its_reads(statement) && !skips_rows(statement) && !locks_beside_subqueries(statement);
    case Shortcut::projection:
    case Shortcut::batched_read:
      return reads;
    case Shortcut::batched_write:
      return changes_rows || command == SQLCOM_LOAD || command == SQLCOM_ALTER_TABLE || thd->slave_thread;
    case Shortcut::late_verdict:
    case Shortcut::foreseen_conflict:
      return ((changes_rows && command != SQLCOM_CREATE_TABLE) || command == SQLCOM_LOAD) && !applies_binary_log(*thd);
    case Shortcut::top_rows:
      return permits(thd, traits, Shortcut::pushed_condition) && !observes_its_reads(statement);
    case Shortcut::direct_update:
      if (traits.is_logged || traits.calls_routines) return false;
      return command == SQLCOM_UPDATE && thd->in_sub_stmt == 0 && !thd->is_bulk_op();
  }
  return false;
}

}  // namespace

StatementTraits StatementTraits::compute(THD* thd) {
  LEX& statement = *thd->lex;
  StatementTraits traits;
  traits.lex_ = &statement;
  traits.command_ = statement.sql_command;
  traits.calls_routines = statement.uses_stored_routines();
  traits.is_logged = logs_own_writes();
  traits.is_load = has_trait(statement, kLoads);
  if (!settings::takes_shortcuts(thd)) return traits;
  for (unsigned shortcut = 0; shortcut <= static_cast<unsigned>(Shortcut::direct_update); shortcut++) {
    if (permits(thd, traits, static_cast<Shortcut>(shortcut))) traits.shortcuts_ |= 1U << shortcut;
  }

  if (!traits.allows(Shortcut::batched_write) || thd->in_sub_stmt != 0) return traits;
  if (!traits.is_load)
    traits.sure_inserts =
        traits.allows(Shortcut::foreseen_conflict) && !thd->is_bulk_op() && has_many_new_rows(statement);
  traits.routines_lock_rows = traits.sure_inserts && routines_may_lock_rows(statement);
  if (statement.sql_command == SQLCOM_END || returns_rows(statement)) return traits;
  traits.late_inserts = true;
  traits.commits_one_row = is_plain_insert(*thd) && commits_at_once(*thd, traits);

  if (!traits.allows(Shortcut::late_verdict) || traits.calls_routines) return traits;
  traits.late_changes = !statement.ignore && !thd->is_bulk_op();
  traits.inserts_many = has_many_new_rows(statement);
  // A subquery could read what REPLACE cascades to.
  traits.late_conflicts = statement.sql_command == SQLCOM_LOAD && !traits.is_logged && statement.is_single_level_stmt();
  return traits;
}

StatementTraits StatementTraits::of(THD* thd) {
  std::optional<StatementTraits>& known = notes_of(thd).traits;
  const bool is_current = known && known->lex_ == thd->lex && known->command_ == thd->lex->sql_command;
  return is_current ? *known : known.emplace(compute(thd));
}

// The statement's lists include the tables and routines of its triggers.
bool has_only_plain_triggers(THD* thd) {
  if (thd->in_sub_stmt != 0 || thd->is_bulk_op() || !has_trait(*thd->lex, kChangesRows)) return false;
  const StatementTraits traits = StatementTraits::of(thd);
  if (!traits.calls_routines || !traits.allows(Shortcut::late_verdict)) return false;
  if (!routines_in(thd->lex->sroutines).empty()) return false;
  for (const TABLE_LIST* t = thd->lex->query_tables; t != nullptr; t = t->next_global) {
    if (t->table == nullptr) continue;
    if (t->lock_type >= TL_FIRST_WRITE && !is_ours(t->table->file->ht)) return false;
    Table_triggers_list* triggers = t->table->triggers;
    for (uint kind = 0; triggers != nullptr && kind < uint{TRG_EVENT_MAX} * uint{TRG_ACTION_MAX}; kind++) {
      const Trigger* trigger = triggers->get_trigger(kind / uint{TRG_ACTION_MAX}, kind % uint{TRG_ACTION_MAX});
      for (; trigger != nullptr; trigger = trigger->next) {
        if (may_handle_errors(*trigger)) return false;
      }
    }
  }
  return true;
}

bool takes_pushed_groups(JOIN& join) {
  SELECT_LEX_UNIT& unit = *join.unit;
  if (join.result == nullptr || unit.is_unit_op() || unit.fake_select_lex != nullptr) return false;
  const std::type_info& receiver = typeid(*join.result);
  if (unit.item != nullptr) return is_scalar_subquery(join);
  if (unit.derived != nullptr) return receiver == typeid(select_unit);
  if (receiver == typeid(select_insert)) return join.thd->lex->duplicates == DUP_ERROR;
  return receiver == typeid(select_dumpvar) || dynamic_cast<select_send*>(join.result) != nullptr;
}

}  // namespace ndb::mariadb
