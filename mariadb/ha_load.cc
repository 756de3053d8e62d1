// How the handler inserts many rows: in batches, and for a load in several transactions.
#include "ha_ndb.h"
#include "settings.h"
#include "shortcuts.h"
#include "statement_hooks.h"

namespace ndb::mariadb {
namespace {

constexpr std::size_t kPartRows = 50'000, kPartBytes = std::size_t{6} << 20;

// Such a statement may write more than one transaction can, and commits in parts.
bool is_load(THD* thd) {
  const enum_sql_command command = thd->lex->sql_command;
  return command == SQLCOM_CREATE_TABLE || command == SQLCOM_ALTER_TABLE || command == SQLCOM_CREATE_INDEX ||
         command == SQLCOM_DROP_INDEX || (command == SQLCOM_LOAD && !thd->in_multi_stmt_transaction_mode());
}

// MariaDB has counted these rows as written.
void subtract_from_answer(THD* thd, std::uint64_t skipped, std::uint64_t records) {
  Diagnostics_area& answer = *thd->get_stmt_da();
  if (!answer.is_ok()) return;
  const ulonglong written = answer.affected_rows() - skipped, insert_id = answer.last_insert_id();
  char text[MYSQL_ERRMSG_SIZE];
  my_snprintf(text, sizeof text, ER_THD(thd, ER_LOAD_INFO), static_cast<ulong>(records), ulong{0},
              static_cast<ulong>(records - written), static_cast<long>(answer.current_statement_warn_count()));
  answer.reset_diagnostics_area();
  thd->affected_rows -= written + skipped;  // my_ok() adds to it
  my_ok(thd, written, insert_id, text);
}

// The first number in "Records: 7  Deleted: 0 ..", in any language.
std::uint64_t records_in_answer(THD* thd) {
  const std::string_view text = thd->get_stmt_da()->is_ok() ? thd->get_stmt_da()->message() : "";
  const std::size_t digits = std::min(text.find_first_of("0123456789"), text.size());
  return std::strtoull(text.data() + digits, nullptr, 10);
}

}  // namespace

void ha_ndb::start_bulk_insert(ha_rows, uint) {
  in_bulk_ = true;
  loaded_rows_ = loaded_bytes_ = skipped_rows_ = 0;
}

int ha_ndb::end_bulk_insert() {
  THD* thd = ha_thd();
  int error = 0;
  if (std::exchange(in_bulk_, false) && session_ != nullptr && !thd->is_error()) {
    if (parts_) error = send_part();
    if (parts_ && error == 0) error = send_part();  // awaits the last one
    if (const Failure failure = error == 0 ? session_->flush() : Failure{}) error = fail(failure);
  }
  parts_.reset();
  if (const Failure failure = session_ != nullptr ? raise_counter() : Failure{}) error = fail(failure);
  if (const std::uint64_t skipped = std::exchange(skipped_rows_, 0); skipped > 0)
    after_statement(thd, [thd, skipped] { subtract_from_answer(thd, skipped, records_in_answer(thd)); });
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
  const int status = std::exchange(in_own_bulk_, false) ? end_bulk_insert() : 0;
  if (status != 0 && !ha_thd()->is_error()) print_error(status, 0);
}

// LOAD DATA with IGNORE or LOCAL. Only its answer tells of the rows that it has skipped, so they can be found late.
bool ha_ndb::skips_rows_later() const {
  THD* thd = ha_thd();
  return in_bulk_ && handles_duplicates_ && thd->lex->sql_command == SQLCOM_LOAD && thd->lex->duplicates == DUP_ERROR &&
         !mysql_bin_log.is_open() && !definition().has_long_values() && thd->lex->sroutines.records == 0;
}

int ha_ndb::insert_row(Bytes image, const RowNumber& number) {
  if (parts_) {
    if (!number.generated) note_given(image);
    return parts_->add(image, number.generated) ? send_part() : 0;
  }
  const bool sure = refills_own_gap(image);
  const Result<Fate> fate = handles_duplicates_ && !sure ? foresee_fate(image, number) : Fate::unknown;
  if (!fate) return fail(fate.failure());
  if (*fate == Fate::duplicate) return HA_ERR_FOUND_DUPP_KEY;
  const bool may_collect = allows(ha_thd(), Shortcut::batched_write) && may_collect_insert();
  const bool collects =
      may_collect && (!handles_duplicates_ || skips_rows_later()) && may_learn_fate_later(image, number);
  Step step{Step::Kind::insert, this, {}, std::string(image), sure, collects && handles_duplicates_, number};
  step.refusable = *fate == Fate::accepted && may_collect && (in_bulk_ || definition().foreign.empty());
  const bool goes_later = sure || collects || step.refusable;
  if (const int error = write(std::move(step), goes_later)) return error;
  if (!number.generated) note_given(image);
  loaded_bytes_ += image.size();
  THD* thd = ha_thd();
  if ((++loaded_rows_ < kPartRows && loaded_bytes_ < kPartBytes) || !in_bulk_ || !is_load(thd)) return 0;
  loaded_rows_ = loaded_bytes_ = 0;
  if (const Failure failure = raise_counter()) return fail(failure);
  if (const Failure failure = session_->commit_part()) return fail(failure);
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
    failure = {};
    for (auto row = rows.begin(); row != rows.end() && !failure; ++row) {
      const RowNumber number{row->generated, ha_thd()->first_successful_insert_id_in_cur_stmt};
      failure = session_->write(
          {Step::Kind::insert, this, {}, std::move(row->image), false, handles_duplicates_, number}, true);
    }
    if (!failure) failure = session_->commit_part();
  }
  if (failure) return fail(failure);
  parts_->send();
  return 0;
}

}  // namespace ndb::mariadb
