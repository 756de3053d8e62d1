#include "errors.h"

#include "repetition.h"

namespace ndb::mariadb {

int report(THD* thd, const Failure& failure) {
  if (thd->is_error()) return kReported;
  const std::string sentence = failure.sentence();
  const auto say = [&](uint code) { my_message(code, sentence.c_str(), MYF(0)); };
  const auto say_with_reason = [&](uint code) {
    my_error(code, MYF(0));
    push_warning(thd, Sql_condition::WARN_LEVEL_NOTE, ER_GET_ERRMSG, ("NDB: " + sentence).c_str());
  };
  switch (failure.error) {
    case Error::not_supported:
      say(ER_NOT_SUPPORTED_YET);
      break;
    case Error::row_exists:
    case Error::unique_violation:
      say(ER_DUP_ENTRY);
      break;
    case Error::no_parent_row:
      say(ER_NO_REFERENCED_ROW_2);
      break;
    case Error::row_referenced:
      say(ER_ROW_IS_REFERENCED_2);
      break;
    case Error::check_violation:
      say(ER_CONSTRAINT_FAILED);
      break;
    case Error::null_in_not_null:
      say(ER_BAD_NULL_ERROR);
      break;
    case Error::value_out_of_range:
      say(ER_WARN_DATA_OUT_OF_RANGE);
      break;
    case Error::invalid_text:
      say(ER_TRUNCATED_WRONG_VALUE_FOR_FIELD);
      break;
    case Error::row_too_large:
      say(ER_TOO_BIG_ROWSIZE);
      break;
    case Error::memory_full:
      say(ER_RECORD_FILE_FULL);
      break;
    case Error::table_exists:
      say(ER_TABLE_EXISTS_ERROR);
      break;
    case Error::bad_definition:
      say(ER_CANT_CREATE_TABLE);
      break;
    case Error::read_only_snapshot:
      say(ER_CANT_EXECUTE_IN_READ_ONLY_TRANSACTION);
      break;
    case Error::row_locked:
      say_with_reason(ER_LOCK_WAIT_TIMEOUT);
      break;
    case Error::cancelled:
      say_with_reason(ER_QUERY_INTERRUPTED);
      break;
    case Error::unreachable:
    case Error::timed_out:
      my_error(ER_GET_ERRMSG, MYF(0), static_cast<int>(failure.error), sentence.c_str(), "NDB");
      break;
    default:
      if (is_temporary(failure.error) || failure.error == Error::txn_aborted) {
        thd->mark_transaction_to_rollback(true);  // as a client expects after this error
        repeat_statement_if_safe(thd);
        say_with_reason(ER_LOCK_DEADLOCK);
      } else {
        my_error(ER_GET_ERRMSG, MYF(0), static_cast<int>(failure.error), sentence.c_str(), "NDB");
      }
  }
  return kReported;
}

int report_change(THD* thd, const Failure& failure) {
  if (!is_temporary(failure.error) || failure.error == Error::unreachable) return report(thd, failure);
  return report(thd, {Error::timed_out, failure.sentence()});
}

}  // namespace ndb::mariadb
