#include "repetition.h"

#include <sql_parse.h>
#include <sql_prepare.h>

#include "os/files.h"
#include "log_settings.h"
#include "settings.h"
#include "statement.h"
#include "statistics.h"

namespace ndb::mariadb {
namespace {

constexpr ulong kPauseMicroseconds =
    20'000;  // at most; two statements that have blocked each other draw different ones

// Such as GET_LOCK(). It may say yes in vain.
bool calls_with_effects(LEX& lex) {
  if (lex.is_stmt_unsafe(LEX::BINLOG_STMT_UNSAFE_UDF)) return true;
  if (!lex.is_stmt_unsafe(LEX::BINLOG_STMT_UNSAFE_SYSTEM_FUNCTION)) return false;
  for (SELECT_LEX* select = lex.all_selects_list; select != nullptr; select = select->next_select_in_list()) {
    if ((select->uncacheable & UNCACHEABLE_SIDEEFFECT) != 0) return true;
  }
  return false;
}

bool only_uses_rows(LEX& lex) {
  if (!has_trait(lex, kRepeatable) || lex.uses_stored_routines() || calls_with_effects(lex) ||
      (lex.sql_command == SQLCOM_SELECT && lex.result != nullptr && lex.result->result_interceptor() != nullptr) ||
      !lex.set_var_list.is_empty() || !lex.old_var_list.is_empty())  // INTO, @v := and SET STATEMENT
    return false;
  for (const TABLE_LIST* t = lex.query_tables; t != nullptr; t = t->next_global) {
    if (t->sequence && t->lock_type < TL_FIRST_WRITE) return false;  // LASTVAL() would show a value of the first run
    if (t->table == nullptr || t->derived != nullptr || t->lock_type < TL_FIRST_WRITE) continue;
    if (!is_ours(t->table->s->db_type()) || t->table->s->tmp_table != NO_TMP_TABLE || t->table->triggers != nullptr)
      return false;
  }
  return true;
}

bool is_safe_to_repeat(THD* thd) {
  const Time age = static_cast<Time>(microsecond_interval_timer() - thd->start_utime) * kMicrosecond;
  const bool logged = thd->get_stmt_da()->is_set() && logs_own_writes();  // the log is written before the commit
  return age < settings::lock_wait_timeout(thd) && thd->killed == NOT_KILLED && !logged &&
         (thd->get_command() == COM_QUERY || thd->get_command() == COM_STMT_EXECUTE) && thd->net.vio != nullptr &&
         !thd->slave_thread && thd->spcont == nullptr && thd->in_sub_stmt == 0 &&
         !thd->in_multi_stmt_transaction_mode() && thd->locked_tables_mode == LTM_NONE &&
         !thd->arg_of_last_insert_id_function && only_uses_rows(*thd->lex);
}

bool is_temporary_error(uint code) { return code == ER_LOCK_DEADLOCK || code == ER_GET_TEMPORARY_ERRMSG; }

// The description of a result, and its first rows, wait in the connection's buffer. False: the client has some.
bool take_back_result(THD* thd) {
  constexpr std::size_t kSequenceNumber = 3;  // its place in a packet
  if (thd->status_var.bytes_sent != thd->bytes_sent_old) return false;
  NET& net = thd->net;
  if (net.write_pos != net.buff) net.pkt_nr = net.buff[kSequenceNumber];
  net.write_pos = net.buff;
  if (thd->cur_stmt != nullptr) thd->cur_stmt->column_info_state.reset();
  return true;
}

// It copies the text, since the query cache writes behind its end, where the next statement may be.
void parse_again(THD* thd) {
  const uint more_results = thd->server_status & SERVER_MORE_RESULTS_EXISTS;
  Parser_state parser;
  if (alloc_query(thd, thd->query(), thd->query_length()) || parser.init(thd, thd->query(), thd->query_length()))
    return;
  delete_explain_query(thd->lex);
  thd->get_stmt_da()->clear_warning_info(thd->query_id);
  if (thd->m_digest != nullptr) thd->m_digest->reset(thd->m_token_array, max_digest_length);
  mysql_parse(thd, thd->query(), thd->query_length(), &parser);
  thd->server_status |= more_results;
}

}  // namespace

void Repetition::save_state(const THD& thd) {
  if (std::exchange(query_, thd.query_id) == thd.query_id) return;
  row_count_ = thd.get_row_count_func();
  found_rows_ = thd.limit_found_rows;
  random_ = thd.rand;
  isolation_ = thd.tx_isolation;
  read_only_ = thd.tx_read_only;
  null_is_insert_id_ = thd.substitute_null_with_insert_id;
  const Discrete_interval* forced = thd.auto_inc_intervals_forced.get_current();
  insert_id_.reset();
  if (forced != nullptr) insert_id_ = forced->minimum();
}

void Repetition::restore_state(THD* thd) const {
  NDB_CHECK(query_ == thd->query_id);
  thd->set_row_count_func(row_count_);
  thd->limit_found_rows = found_rows_;
  thd->rand = random_;
  thd->tx_isolation = isolation_;
  thd->tx_read_only = read_only_;
  thd->substitute_null_with_insert_id = null_is_insert_id_;
  if (insert_id_) thd->force_one_auto_inc_interval(*insert_id_);
}

void Repetition::request(Reprepare_observer* observer) {
  is_requested_ = true;
  observer_ = observer;
}

void Repetition::run_if_requested(THD* thd) {
  if (is_running_) return;  // the loop below takes the request
  SCOPE_VALUE(is_running_, true);
  while (std::exchange(is_requested_, false)) {
    const bool repeats = thd->is_error() && is_temporary_error(thd->get_stmt_da()->sql_errno()) &&
                         !thd->is_fatal_error && thd->killed == NOT_KILLED && take_back_result(thd);
    if (repeats) {
      counters.repeated_statements++;
      my_sleep(os::random_seed() % kPauseMicroseconds);
      restore_state(thd);
    }
    if (repeats && observer_ == nullptr) parse_again(thd);
    if (!repeats && observer_ != nullptr) observer_->reset_reprepare_observer();
  }
}

void repeat_statement_if_safe(THD* thd) {
  const bool prepared = !thd->stmt_arena->is_conventional();
  // While the statement's own arena is active, new items outlast the execution.
  if (prepared && (thd->m_reprepare_observer == nullptr || thd->mem_root == thd->stmt_arena->mem_root)) return;
  if (!is_safe_to_repeat(thd)) return;
  Statement& statement = Statement::of(thd);
  statement.end_promptly();
  statement.repetition().save_state(*thd);          // it may have failed while it opened its tables
  thd->first_successful_insert_id_in_cur_stmt = 0;  // LAST_INSERT_ID() stays as it was
  statement.repetition().request(prepared ? thd->m_reprepare_observer : nullptr);
  if (!prepared) return;
  thd->m_reprepare_observer->report_error(thd);
  thd->clear_error();  // if MariaDB has tried often enough, the client gets the engine's error
}

}  // namespace ndb::mariadb
