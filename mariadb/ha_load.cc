// How the handler inserts many rows: in batches, and for a load in several transactions.
#include "ha_ndb.h"
#include "settings.h"
#include "shortcuts.h"
#include "statement_hooks.h"
#include "store/long_value.h"

namespace ndb::mariadb {
namespace {

constexpr std::size_t kPartRows = 50'000, kPartBytes = std::size_t{6} << 20;

// Such a statement may write more than one transaction can, and commits in parts.
bool is_load(THD* thd) {
  const enum_sql_command command = thd->lex->sql_command;
  return command == SQLCOM_CREATE_TABLE || command == SQLCOM_ALTER_TABLE || command == SQLCOM_CREATE_INDEX ||
         command == SQLCOM_DROP_INDEX || (command == SQLCOM_LOAD && !thd->in_multi_stmt_transaction_mode());
}

// Of "Records: 7  Deleted: 0  Skipped: 0 ..", in any language.
std::array<ulong, 3> counts_in(const char* text) {
  std::array<ulong, 3> counts{};
  for (ulong& count : counts) {
    char* end = nullptr;
    count = std::strtoul(text + std::strcspn(text, "0123456789"), &end, 10);
    text = end;
  }
  return counts;
}

// MariaDB has taken all these rows for new ones.
void correct_answer(THD* thd, ulong skipped, ulong replaced) {
  Diagnostics_area& answer = *thd->get_stmt_da();
  if (!answer.is_ok()) return;
  const ulonglong affected = answer.affected_rows(), insert_id = answer.last_insert_id();
  const auto [records, deleted, left_out] = counts_in(answer.message());
  char text[MYSQL_ERRMSG_SIZE];
  my_snprintf(text, sizeof text, ER_THD(thd, ER_LOAD_INFO), records, deleted + replaced, left_out + skipped,
              static_cast<long>(answer.current_statement_warn_count()));
  answer.reset_diagnostics_area();
  thd->affected_rows -= affected;  // my_ok() adds to it
  my_ok(thd, affected - skipped + replaced, insert_id, text);
}

}  // namespace

void ha_ndb::start_bulk_insert(ha_rows, uint) {
  in_bulk_ = expects_conflicts_ = true;
  loaded_rows_ = loaded_bytes_ = skipped_rows_ = replaced_rows_ = 0;
}

int ha_ndb::end_bulk_insert() {
  THD* thd = ha_thd();
  int error = 0;
  if (in_bulk_ && session_ != nullptr && !thd->is_error()) {
    error = parts_ ? send_part() : write_waiting_rows();
    if (parts_ && error == 0) error = send_part();  // awaits the last one
    if (const Failure failure = error == 0 ? session_->flush() : Failure{}) error = fail(failure);
  }
  in_bulk_ = false;
  parts_.reset();
  waiting_.clear();
  if (const Failure failure = session_ != nullptr ? raise_counter() : Failure{}) error = fail(failure);
  if (skipped_rows_ + replaced_rows_ != 0)
    after_statement(
        thd, std::bind_front(correct_answer, thd, std::exchange(skipped_rows_, 0), std::exchange(replaced_rows_, 0)));
  return error == 0 ? 0 : my_errno = error;
}

// MariaDB opens the children of a table as it does the tables of a trigger, and then announces no bulk insert.
void ha_ndb::start_own_bulk() {
  THD* thd = ha_thd();
  const LEX& statement = *thd->lex;
  if (thd->locked_tables_mode <= LTM_LOCK_TABLES || statement.sroutines.records != 0 || table->s->long_unique_table ||
      !may_report_later() || !allows(thd, Shortcut::late_verdict))
    return;
  const enum_sql_command command = statement.sql_command;
  in_own_bulk_ = command == SQLCOM_INSERT_SELECT || command == SQLCOM_REPLACE_SELECT || command == SQLCOM_LOAD ||
                 ((command == SQLCOM_INSERT || command == SQLCOM_REPLACE) && statement.many_values.elements > 1);
  if (in_own_bulk_) start_bulk_insert(0, 0);
}

void ha_ndb::end_own_bulk() {
  if (std::exchange(in_own_bulk_, false)) report_late(end_bulk_insert());
}

// LOAD DATA with IGNORE, LOCAL or REPLACE. Only its answer tells of the rows in the way, so they can be found late.
bool ha_ndb::meets_conflicts_later(Bytes image) const {
  THD* thd = ha_thd();
  return in_bulk_ && handles_duplicates_ && thd->lex->sql_command == SQLCOM_LOAD && !mysql_bin_log.is_open() &&
         thd->lex->sroutines.records == 0 && allows(thd, Shortcut::batched_write) && may_report_later() &&
         (!definition().has_long_values() || image.find(store::kReferenceMark) == Bytes::npos);
}

int ha_ndb::insert_step(Step step) {
  step.sure = refills_own_gap(step.image);
  const Result<Fate> fate = handles_duplicates_ && !step.sure ? foresee_fate(step.image, step.number) : Fate::unknown;
  if (!fate) return fail(fate.failure());
  if (*fate == Fate::duplicate) return HA_ERR_FOUND_DUPP_KEY;
  const bool may_collect = allows(ha_thd(), Shortcut::batched_write) && may_collect_insert();
  step.refusable = *fate == Fate::accepted && may_collect && (in_bulk_ || definition().foreign.empty());
  const bool goes_later = step.sure || step.refusable ||
                          (may_collect && !handles_duplicates_ && may_learn_fate_later(step.image, step.number));
  return write(std::move(step), goes_later);
}

int ha_ndb::insert_row(Bytes image, const RowNumber& number) {
  if (parts_) {
    if (!number.generated) note_given(image);
    return parts_->add(image, number.generated) ? send_part() : 0;
  }
  if (const int error = load_row(
          {.kind = Step::Kind::insert, .table = this, .key = {}, .image = std::string(image), .number = number}))
    return error;
  if (!number.generated) note_given(image);
  loaded_bytes_ += image.size();
  THD* thd = ha_thd();
  if ((++loaded_rows_ < kPartRows && loaded_bytes_ < kPartBytes) || !in_bulk_ || !is_load(thd)) return 0;
  loaded_rows_ = loaded_bytes_ = 0;
  if (const int error = write_waiting_rows()) return error;
  if (const Failure failure = raise_counter()) return fail(failure);
  if (const Failure failure = session_->commit_part()) return fail(failure);
  const bool collects = allows(thd, Shortcut::batched_write) && may_report_later() &&
                        may_learn_fate_later(image, number) &&
                        (!handles_duplicates_ || (thd->lex->duplicates == DUP_ERROR && meets_conflicts_later(image)));
  // A function could read the table, and would miss the rows that are on their way.
  if (collects && !refers_to_itself() && !definition().has_long_values() && thd->lex->sroutines.records == 0) {
    const bool checks = (thd->variables.option_bits & OPTION_NO_FOREIGN_KEY_CHECKS) == 0;
    parts_.emplace(session_->transaction().cluster(), cluster_table(),
                   LoadParts::Options{checks, settings::durable(thd)});
  }
  return 0;
}

// The session writes the rows of a part that has failed. It repeats, skips or reports as for any other rows.
int ha_ndb::send_part() {
  if (const Failure failure = raise_counter()) return fail(failure);
  std::vector<LoadParts::Row> rows;
  Failure failure = parts_->await(&rows);
  if (failure && failure.error != Error::outcome_unknown) {
    expects_conflicts_ = true;
    for (LoadParts::Row& row : rows) {
      const RowNumber number{row.generated, ha_thd()->first_successful_insert_id_in_cur_stmt};
      Step step{Step::Kind::insert, this, {}, std::move(row.image), false, handles_duplicates_, number};
      if (const int error = handles_duplicates_ ? load_later(std::move(step)) : write(std::move(step), true))
        return error;
    }
    if (const int error = write_waiting_rows()) return error;
    failure = session_->commit_part();
  }
  if (failure) return fail(failure);
  parts_->send();
  return 0;
}

}  // namespace ndb::mariadb
