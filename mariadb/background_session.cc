#include "background_session.h"

THD* create_background_thd();
void destroy_background_thd(THD* thd);
void* thd_attach_thd(THD* thd);
void thd_detach_thd(void* previous);
void reset_thd(THD* thd);

namespace ndb::mariadb {

BackgroundSession::BackgroundSession() {
  my_thread_init();
  thd_ = create_background_thd();
  previous_ = thd_attach_thd(thd_);
  thd_->security_ctx->skip_grants();
  thd_->variables.option_bits &= ~(OPTION_BIN_LOG | OPTION_NOT_AUTOCOMMIT);
  thd_->variables.sql_log_bin = thd_->variables.tx_read_only = 0;
  thd_->tx_read_only = false;
  thd_->variables.sql_mode = 0;
  thd_->variables.time_zone = my_tz_OFFSET0;
}

BackgroundSession::~BackgroundSession() {
  thd_detach_thd(previous_);
  destroy_background_thd(thd_);
  my_thread_end();
}

void BackgroundSession::begin_statement(ulong lock_wait_s) {
  thd_->variables.lock_wait_timeout = lock_wait_s;
  thd_->reset_for_next_command();
  thd_->get_stmt_da()->clear_warning_info(0);
  thd_->set_time();
  thd_->set_query_id(next_query_id());
  lex_start(thd_);
}

void BackgroundSession::end_statement() {
  lex_end(thd_->lex);
  reset_thd(thd_);
}

}  // namespace ndb::mariadb
