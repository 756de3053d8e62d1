// ALTER TABLE. The planner chooses the route (schema/alter_plan.h), and these calls steer MariaDB onto it.
#include "alter_facts.h"
#include "departures.h"
#include "errors.h"
#include "guard.h"
#include "ha_ndb.h"
#include "lock_wait.h"
#include "online_change.h"
#include "os/files.h"
#include "partition_move.h"
#include "partitions.h"
#include "schema_client.h"
#include "settings.h"
#include "statement.h"
#include "stop_points.h"
#include "table_copy.h"

namespace ndb::mariadb {
namespace {

using schema::AlterFacts;
using schema::AlterPlan;

bool fails(THD* thd, const Failure& failure) {
  if (failure) report_change(thd, failure);
  return static_cast<bool>(failure);
}

bool is_on_route(THD* thd, AlterPlan::Route route) {
  return notes_of(thd).alter_plan != nullptr && notes_of(thd).alter_plan->route == route;
}

// The plan is shown as an error, so that no binary log and no migration tool takes the statement for done.
Failure adopt_plan(THD* thd, const AlterFacts& facts) {
  const AlterPlan plan = plan_alter(facts);
  notes_of(thd).alter_facts = std::make_shared<AlterFacts>(facts);
  notes_of(thd).alter_plan = std::make_shared<AlterPlan>(plan);
  if (!settings::explains_alter(thd)) return {};
  my_message(ER_UNKNOWN_ERROR, ("NDB has only planned this. " + describe(plan)).c_str(), MYF(0));
  return {Error::cancelled, {}};
}

// It should come before MariaDB makes the table's own writers wait. A failure lasts for the rest of the statement.
Failure close_gate_for_copy(THD* thd, const AlterPlan& plan, const meta::Table& t) {
  if (plan.route != AlterPlan::Route::copy || plan.gate != AlterPlan::Gate::throughout) return {};
  if (plan.refusal != AlterPlan::Refusal::none || thd->locked_tables_mode != LTM_NONE) return {};
  if (settings::explains_alter(thd)) return {};
  return lock_for_change(thd, {servers::Resource::gate_of(t.name)});
}

void allow_copy(Alter_info& statement) {
  statement.set_requested_algorithm(Alter_info::ALTER_TABLE_ALGORITHM_COPY);
  if (statement.requested_lock == Alter_info::ALTER_TABLE_LOCK_NONE)
    statement.requested_lock = Alter_info::ALTER_TABLE_LOCK_SHARED;
}

void warn_of_waiting_writers(THD* thd, const AlterPlan& plan) {
  if (!plan.overrides_clauses || plan.waits < AlterPlan::Waits::writers) return;
  const Abort_on_warning_instant_set goes_on(thd, false);
  push_warning(thd, Sql_condition::WARN_LEVEL_WARN, ER_ALTER_OPERATION_NOT_SUPPORTED_REASON,
               ("NDB copies the table while writers wait: " + plan.reason).c_str());
}

Failure check_copy_is_allowed(THD* thd) {
  if (notes_of(thd).alter_plan->refusal != AlterPlan::Refusal::implicit_copy) return {};
  return server_error(ER_ALTER_OPERATION_NOT_SUPPORTED_REASON, "An implicit copy",
                      "ndb_allow_copying_alter_table is OFF", "ALGORITHM=COPY");
}

// Only now does it turn out that the plan's copy cannot be online.
Failure plan_blocking_copy(THD* thd) {
  AlterFacts facts = *notes_of(thd).alter_facts;
  facts.can_follow_writers = false;
  if (Failure f = adopt_plan(thd, facts)) return f;
  if (notes_of(thd).alter_plan->refusal != AlterPlan::Refusal::lock) return check_copy_is_allowed(thd);
  return server_error(ER_ALTER_OPERATION_NOT_SUPPORTED_REASON, "LOCK=NONE", "this copy cannot follow the writers",
                      "LOCK=SHARED");
}

Result<TableCopy*> begin_planned_copy(TABLE& source, const client::Table& old, const Alteration& alteration) {
  THD* thd = source.in_use;
  std::vector<std::string> parents;
  for (const meta::ForeignKey& key : std::span(alteration.target().foreign).subspan(alteration.kept_keys()))
    parents.push_back(key.parent);
  if (notes_of(thd).alter_plan->waits == AlterPlan::Waits::all_briefly) {
    Result<TableCopy*> copy = static_cast<TableCopy*>(nullptr);
    if (!alteration.redirects_key()) copy = TableCopy::begin_online(source, old, parents);
    if (!copy || *copy != nullptr) return copy;
    if (Failure f = plan_blocking_copy(thd)) return f;
  }
  if (Failure f = close_gate_for_copy(thd, *notes_of(thd).alter_plan, old.definition())) return f;
  return TableCopy::begin(source, old.definition(), parents);
}

// As InnoDB does, whatever MariaDB has copied.
void report_no_rows(THD* thd) {
  Statement::of(thd).finally([thd] {
    if (!thd->get_stmt_da()->is_ok()) return;
    thd->get_stmt_da()->reset_diagnostics_area();
    my_ok(thd);
  });
}

// MariaDB itself compares the answer with ALGORITHM and LOCK, which it copies for each execution of the statement.
enum_alter_inplace_result answer_for(THD* thd, const AlterPlan& plan, Alter_inplace_info& info) {
  if (plan.route == AlterPlan::Route::instant) return HA_ALTER_INPLACE_INSTANT;
  if (plan.route == AlterPlan::Route::online) return HA_ALTER_INPLACE_NOCOPY_NO_LOCK;
  if (plan.route == AlterPlan::Route::scan) return HA_ALTER_INPLACE_SHARED_LOCK;
  if (plan.route != AlterPlan::Route::copy) return HA_ALTER_INPLACE_COPY_NO_LOCK;
  info.unsupported_reason = thd->strdup(plan.reason.c_str());
  if (plan.overrides_clauses) allow_copy(*info.alter_info);
  if (plan.refusal != AlterPlan::Refusal::lock) return HA_ALTER_INPLACE_NOT_SUPPORTED;
  info.report_unsupported_error("LOCK=NONE", "LOCK=SHARED");  // the server's own error may lack the reason
  return HA_ALTER_ERROR;
}

void warn_of_ignored_order(const TABLE& old, const TABLE& altered) {
  if (!orders_rows(*old.in_use->lex) || altered.s->primary_key == MAX_KEY) return;
  push_warning_printf(old.in_use, Sql_condition::WARN_LEVEL_WARN, ER_UNKNOWN_ERROR,
                      "ORDER BY ignored as the rows of table '%s' come in the order of its primary key",
                      old.s->table_name.str);
}

// MariaDB would ask for the table's exclusive lock, which fails each transaction that has read and then writes. So the
// engine does the work first, and leaves it a statement without clauses. MariaDB expects no error at this point.
void reorganise_unlocked(const TABLE& table, const meta::Table& t, Alter_info& statement) {
  THD* thd = table.in_use;
  statement.flags = 0;
  const auto is_untested = [](const Field* f) { return !f->stored_in_db() && f->invisible < INVISIBLE_SYSTEM; };
  if (std::ranges::any_of(std::span(table.field, table.s->fields), is_untested))
    warn_as_unportable(thd, "the statement would keep a row whose virtual column is invalid");
  thd_proc_info(thd, "altering table");
  thd_progress_init(thd, 1);
  const Failure failure = SchemaClient(thd).reorganise(t);
  thd_progress_end(thd);
  if (failure) report_change_at_end(thd, failure);
}

// Only a request that waits in the queue can fail a transaction. A table that is never idle leaves no other way.
void lock_when_idle(const TABLE& table) {
  constexpr Time kPatience = 60 * kSecond;
  constexpr ulong kPauseMicroseconds = 1000;
  THD* thd = table.in_use;
  const LockWait shown(thd, kMetadataLockStage);
  MDL_request request;
  MDL_REQUEST_INIT_BY_KEY(&request, table.mdl_ticket->get_key(), MDL_EXCLUSIVE, MDL_STATEMENT);
  const Time deadline = os::monotonic_now() + std::min(kPatience, metadata_lock_timeout(*thd));
  while (!shown.is_killed() && os::monotonic_now() < deadline) {
    if (thd->mdl_context.try_acquire_lock(&request) || request.ticket != nullptr) return;
    my_sleep(kPauseMicroseconds);
  }
}

// MariaDB asks if the plan is refused, and also takes the hidden column of a long unique key for a change. Only a
// failure then keeps it from locking the table. It sends the answer that it finds, but a program would stop.
enum_alter_inplace_result end_reorganisation(const TABLE& table) {
  THD* thd = table.in_use;
  if (notes_of(thd).alter_plan->refusal != AlterPlan::Refusal::none) return HA_ALTER_INPLACE_COPY_NO_LOCK;
  if (thd->spcont != nullptr || thd->slave_thread) {
    lock_when_idle(table);
    return HA_ALTER_INPLACE_INSTANT;
  }
  if (write_bin_log(thd, false, thd->query(), thd->query_length()) == 0) my_ok(thd);
  return HA_ALTER_ERROR;
}

}  // namespace

// ---- planning

Failure ha_ndb::explain_if_decided() {
  THD* thd = ha_thd();
  const TABLE_LIST* first = thd->lex->query_tables;
  if (!settings::explains_alter(thd) || first == nullptr || first->table != table) return {};
  const AlterFacts facts = facts_of_statement(*table, thd->lex->alter_info);
  return depends_on_definition(facts) ? Failure{} : adopt_plan(thd, facts);
}

void ha_ndb::steer_alteration(HA_CREATE_INFO& options) {
  THD* thd = ha_thd();
  if (!has_trait(*thd->lex, kAltersTable) || options.alter_info == nullptr) return;
  Alter_info& statement = *options.alter_info;
  if (thd->slave_thread) {  // the primary has accepted its clauses, and a refusal would stop the replica
    if (statement.algorithm(thd) != Alter_info::ALTER_TABLE_ALGORITHM_COPY)
      statement.set_requested_algorithm(Alter_info::ALTER_TABLE_ALGORITHM_DEFAULT);
    if (statement.requested_lock == Alter_info::ALTER_TABLE_LOCK_NONE)
      statement.requested_lock = Alter_info::ALTER_TABLE_LOCK_DEFAULT;
  }
  const AlterFacts facts = facts_of_statement(*table, statement);
  if (depends_on_definition(facts)) return prevent_unasked_copy(*table, options);
  const AlterPlan plan = plan_alter(facts);
  if (plan.overrides_clauses) allow_copy(statement);
  if (close_gate_for_copy(thd, plan, definition()) || facts.subject != AlterFacts::Subject::placement) return;
  if (adopt_plan(thd, facts) || plan.route != AlterPlan::Route::reorganise) return;
  if (plan.refusal == AlterPlan::Refusal::none) reorganise_unlocked(*table, definition(), statement);
}

enum_alter_inplace_result ha_ndb::check_if_supported_inplace_alter(TABLE* altered, Alter_inplace_info* info) {
  THD* thd = ha_thd();
  if (is_on_route(thd, AlterPlan::Route::reorganise)) return end_reorganisation(*table);
  Alteration alteration(thd, definition());
  if (const Failure failure = alteration.plan(*altered, *info->alter_info, *info->create_info)) {
    report(thd, failure);
    return HA_ALTER_ERROR;
  }
  const bool renames = (info->handler_flags & ALTER_RENAME) != 0;
  alteration.plan_online(
      *altered, renames ? TableName{altered->s->db.str, altered->s->table_name.str} : TableName::of(definition()));
  if (adopt_plan(thd, facts_of_change(*table, *altered, *info, alteration))) return HA_ALTER_ERROR;
  const AlterPlan plan = *notes_of(thd).alter_plan;
  if (fails(thd, close_gate_for_copy(thd, plan, definition()))) return HA_ALTER_ERROR;
  if (plan.route != AlterPlan::Route::copy && plan.refusal == AlterPlan::Refusal::none) {
    warn_of_ignored_order(*table, *altered);
    auto* change = new (thd->mem_root) OnlineChange(*table, *altered, *info->alter_info, std::move(alteration), plan);
    info->handler_ctx = change;
    if (fails(thd, change->close_gate(AlterPlan::Gate::throughout))) return HA_ALTER_ERROR;
  }
  return answer_for(thd, plan, *info);
}

// For some statements, MariaDB copies without asking the engine. It has then compared the clauses by its own rules.
Failure plan_copy(const TABLE& source) {
  THD* thd = source.in_use;
  if (!is_on_route(thd, AlterPlan::Route::copy)) {
    AlterFacts facts = facts_of_statement(source, thd->lex->alter_info);
    if (facts.subject < AlterFacts::Subject::dropped_partition) facts.subject = AlterFacts::Subject::definition;
    if (facts.algorithm != AlterFacts::Algorithm::copy) facts.algorithm = AlterFacts::Algorithm::any;
    const bool has_asked_for_copy = facts.algorithm == AlterFacts::Algorithm::copy && !thd->slave_thread;
    if (facts.lock == AlterFacts::Lock::none && !has_asked_for_copy) facts.lock = AlterFacts::Lock::any;
    facts.doubts = {{schema::Doubt::Kind::obstacle, "MariaDB always copies the table for such a statement"}};
    if (Failure f = adopt_plan(thd, facts)) return f;
  }
  return check_copy_is_allowed(thd);
}

// ---- in place

bool ha_ndb::inplace_alter_table(TABLE*, Alter_inplace_info* info) {
  auto* change = static_cast<OnlineChange*>(info->handler_ctx);
  NDB_CHECK(change != nullptr || is_on_route(ha_thd(), AlterPlan::Route::reorganise));
  return change != nullptr && fails(ha_thd(), change->prepare());
}

// A rollback has nothing to do: the cluster undoes a held job when its statement ends.
bool ha_ndb::commit_inplace_alter_table(TABLE*, Alter_inplace_info* info, bool commit) {
  THD* thd = ha_thd();
  auto* change = static_cast<OnlineChange*>(info->handler_ctx);
  info->group_commit_ctx = nullptr;
  if (!commit) return false;
  if (change != nullptr && fails(thd, change->commit())) return true;
  notes_of(thd).are_tables_final = true;
  remove_frm_afterwards(thd, table_share->normalized_path.str);
  if (thd->locked_tables_mode != LTM_NONE) return false;
  // MariaDB's .frm file says nothing of indexes that are being built, so it must go while the table is locked.
  info->inplace_alter_table_committed_argument = thd->strdup(table_share->normalized_path.str);
  info->inplace_alter_table_committed = [](void* path) { contain([&] { remove_own_frm(static_cast<char*>(path)); }); };
  return false;
}

// ---- copies

Failure ha_ndb::create_second_table(const char* path, TABLE& altered, const HA_CREATE_INFO& options) {
  THD* thd = ha_thd();
  NDB_CHECK(options.alter_info != nullptr);
  const Alter_info& statement = *options.alter_info;
  Alteration alteration(thd, definition());
  if (Failure f = alteration.plan(altered, statement, options)) return f;
  if ((statement.partition_flags & ALTER_PARTITION_CONVERT_OUT) != 0)
    return PartitionMove(*table, definition()).convert_to_table(path, alteration.target(), statement);
  if ((statement.partition_flags & ALTER_PARTITION_CONVERT_IN) != 0)
    return PartitionMove(*table, definition()).convert_to_partition(path, alteration.target(), statement, altered);
  if (Failure f = plan_copy(*table)) return f;
  const auto copy = begin_planned_copy(*table, cluster_table(), alteration);
  if (!copy) return copy.failure();
  warn_of_waiting_writers(thd, *notes_of(thd).alter_plan);
  const bool drops_partition = (statement.partition_flags & ALTER_PARTITION_DROP) != 0;
  if (drops_partition || notes_of(thd).alter_plan->keeps_values) report_no_rows(thd);
  warn_of_ignored_order(*table, altered);
  meta::Table result = alteration.target();
  if (Failure f = check_default_keeps_rows(statement, *table, altered)) return f;
  result.first_number = 0;
  if (altered.found_next_number_field != nullptr) {
    info(HA_STATUS_AUTO);  // others may have taken numbers since MariaDB asked
    const bool is_given = (options.used_fields & HA_CREATE_USED_AUTO) != 0 || options.auto_increment_value == 0;
    const ulonglong next = is_given ? options.auto_increment_value : stats.auto_increment_value;
    result.first_number = next > 1 ? next : 0;
    if (!is_given) (*copy)->keep_counter();
  }
  return (*copy)->create(path, std::move(result), alteration.kept_keys(), statement);
}

bool ha_ndb::leaves_cluster() const {
  const LEX& statement = *ha_thd()->lex;
  const handlerton* engine = engine_after_alteration(ha_thd());
  if (engine == nullptr || is_ours(engine)) return false;
  return statement.query_tables != nullptr && statement.query_tables->table == table;
}

// As InnoDB does, the engine keeps a table that foreign keys connect with others.
bool ha_ndb::can_switch_engines() {
  if (const LEX& lex = *ha_thd()->lex; exchanges_partition(lex))
    return dynamic_cast<ha_ndb&>(*lex.query_tables->table->file).exchange_partition();
  return !leaves_cluster() || (definition().foreign.empty() && definition().children.empty());
}

// MariaDB renames the table's .frm file away before it drops the table.
Failure ha_ndb::begin_to_leave() {
  THD* thd = ha_thd();
  if (TableCopy::of(thd) != nullptr) return {};
  if (!keep_writers_out(*table)) return {Error::cancelled, {}};
  // MariaDB takes the move for done even if the engine cannot drop the table in the end.
  if (Failure f = lock_for_change(thd, {servers::Resource::of(definition(), servers::Mode::exclusive)})) return f;
  if (Failure f = TableCopy::begin(*table, definition()).failure()) return f;
  if (Failure f = note_departure(thd, *table_share, definition().id)) return f;
  if (Failure f = stop_point(thd, "copy.begun")) return f;
  locked_file_ = {};
  remove_frm_afterwards(thd, table_share->normalized_path.str);
  return write_own_frm(thd, *table_share, binding_->known())
             ? Failure{}
             : Failure{Error::os_failed, "the server cannot write the table's definition"};
}

}  // namespace ndb::mariadb
