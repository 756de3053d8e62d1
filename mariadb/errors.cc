#include "errors.h"

#include "client/remedy.h"
#include "foreign_key_changes.h"
#include "membership.h"
#include "repetition.h"
#include "statement.h"
#include "statement_timeout.h"

namespace ndb::mariadb {

namespace {

// MariaDB's number for an error that the cluster's own sentence explains. 0: it has none.
uint number_with_own_sentence(Error error) {
  switch (error) {
    case Error::not_supported:
      return ER_NOT_SUPPORTED_YET;
    case Error::row_exists:
    case Error::unique_violation:
      return ER_DUP_ENTRY;
    case Error::no_parent_row:
      return ER_NO_REFERENCED_ROW_2;
    case Error::row_referenced:
      return ER_ROW_IS_REFERENCED_2;
    case Error::check_violation:
      return ER_CONSTRAINT_FAILED;
    case Error::null_in_not_null:
      return ER_BAD_NULL_ERROR;
    case Error::value_out_of_range:
      return ER_WARN_DATA_OUT_OF_RANGE;
    case Error::invalid_text:
      return ER_TRUNCATED_WRONG_VALUE_FOR_FIELD;
    case Error::row_too_large:
      return ER_TOO_BIG_ROWSIZE;
    case Error::memory_full:
    case Error::tablespace_full:
      return ER_RECORD_FILE_FULL;
    case Error::table_exists:
      return ER_TABLE_EXISTS_ERROR;
    case Error::bad_definition:
      return ER_CANT_CREATE_TABLE;
    case Error::read_only_snapshot:
      return ER_CANT_EXECUTE_IN_READ_ONLY_TRANSACTION;
    default:
      return 0;
  }
}

// Whether load has caused the error, and no conflict with another transaction.
bool is_overload(Error error) {
  if (error == Error::scan_too_old) return true;  // its old versions have filled the memory
  const client::Remedy remedy = client::remedy_of(error);
  return remedy == client::Remedy::wait_for_capacity || remedy == client::Remedy::wait_for_slot;
}

void add_reason(THD* thd, const Failure& failure) {
  push_warning(thd, Sql_condition::WARN_LEVEL_NOTE, ER_GET_ERRMSG, ("NDB: " + failure.sentence()).c_str());
}

// The cause is KILL, max_statement_time, a shutdown, or an operator who has cancelled a job.
void report_interruption(THD* thd, const Failure& failure) {
  if (thd->killed_errno() != 0) {
    thd->send_kill_message();
  } else if (has_exceeded_statement_time(*thd)) {
    my_message(ER_STATEMENT_TIMEOUT, ER_THD(thd, ER_STATEMENT_TIMEOUT), MYF(0));
  } else {
    my_error(ER_QUERY_INTERRUPTED, MYF(0));
  }
  add_reason(thd, failure);
}

// Whether a cut has ended the statement's wait. It may have healed since, so that only the lack of another cause tells.
bool is_ended_by_cut(const THD& thd, const Failure& failure) {
  if (thd.killed != NOT_KILLED) return false;
  if (failure.error != Error::cancelled && failure.error != Error::lock_wait_timeout) return false;
  if (membership().ends_waits_of(thd)) return true;
  if (failure.error != Error::cancelled || has_exceeded_statement_time(thd)) return false;
  return failure.text.empty() || failure.text.starts_with("interrupted");  // a cancelled job has its own sentence
}

void report_rollback(THD* thd, const Failure& failure) {
  thd->mark_transaction_to_rollback(true);
  // A client with an open transaction must learn that it is lost, which a statement's timeout would not tell it.
  if (!thd->in_multi_stmt_transaction_mode() && has_exceeded_statement_time(*thd))
    return report_interruption(thd, failure);
  repeat_statement_if_safe(thd);
  // HANDLER .. READ takes error 1213 for a reason to open its table again, and never rolls back.
  if (is_overload(failure.error) || thd->lex->sql_command == SQLCOM_HA_READ) {
    my_error(ER_GET_TEMPORARY_ERRMSG, MYF(0), static_cast<int>(failure.error), failure.sentence().c_str(), "NDB");
    return;
  }
  my_error(ER_LOCK_DEADLOCK, MYF(0));
  add_reason(thd, failure);
}

}  // namespace

bool ends_snapshot(Error e) {
  return e == Error::snapshot_too_old || e == Error::snapshot_interrupted || e == Error::snapshot_table_changed;
}

int report(THD* thd, const Failure& failure) {
  if (thd->is_error()) return kReported;
  if (is_ended_by_cut(*thd, failure)) {
    const std::string trouble = membership().trouble();
    return report(thd, {Error::unreachable, "this server " + (trouble.empty() ? "was cut off for a while" : trouble)});
  }
  const std::string sentence = with_innodb_errno(failure);
  if (const uint code = number_with_own_sentence(failure.error))
    return my_message(code, sentence.c_str(), MYF(0)), kReported;
  const auto say_with_reason = [&](uint code) {
    my_error(code, MYF(0));
    add_reason(thd, failure);
  };
  switch (failure.error) {
    case Error::snapshot_table_changed:
      say_with_reason(ER_TABLE_DEF_CHANGED);
      break;
    case Error::snapshot_too_old:
    case Error::snapshot_interrupted:
      repeat_statement_if_safe(thd);
      my_error(ER_GET_TEMPORARY_ERRMSG, MYF(0), static_cast<int>(failure.error), sentence.c_str(), "NDB");
      break;
    case Error::row_locked:
    case Error::lock_wait_timeout:
      if (has_exceeded_statement_time(*thd)) {
        report_interruption(thd, failure);
      } else {
        say_with_reason(ER_LOCK_WAIT_TIMEOUT);
      }
      break;
    case Error::cancelled:
      report_interruption(thd, failure);
      break;
    case Error::unreachable:
    case Error::timed_out:
      my_error(ER_GET_ERRMSG, MYF(0), static_cast<int>(failure.error), sentence.c_str(), "NDB");
      break;
    default:
      if (is_temporary(failure.error) || failure.error == Error::txn_aborted) {
        report_rollback(thd, failure);
      } else {
        my_error(ER_GET_ERRMSG, MYF(0), static_cast<int>(failure.error), sentence.c_str(), "NDB");
      }
  }
  return kReported;
}

int report_change(THD* thd, const Failure& failure) {
  if (!is_temporary(failure.error) || failure.error == Error::unreachable || failure.error == Error::deadlock)
    return report(thd, failure);
  return report(thd, {Error::timed_out, failure.sentence()});
}

void report_change_at_end(THD* thd, const Failure& failure) {
  const ulonglong logs = thd->variables.option_bits & OPTION_BIN_LOG;
  thd->variables.option_bits &= ~OPTION_BIN_LOG;
  Statement::of(thd).finally([thd, failure, logs] {
    thd->variables.option_bits |= logs;
    if (thd->get_stmt_da()->is_ok()) thd->get_stmt_da()->reset_diagnostics_area();
    report_change(thd, failure);
    if (thd->spcont != nullptr) veto_statement(thd, failure);
  });
}

}  // namespace ndb::mariadb
