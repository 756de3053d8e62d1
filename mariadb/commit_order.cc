#include "commit_order.h"

#include "row_waits.h"

namespace ndb::mariadb {

bool CommitOrder::await_turn() {
  if (!is_parallel_worker(*thd_) || suspended_ != nullptr) return true;
  if ((thd_->variables.option_bits & OPTION_GTID_BEGIN) != 0) return true;  // the primary's transaction goes on
  if (thd_->wait_for_prior_commit() != 0) return false;
  suspended_ = thd_->suspend_subsequent_commits();
  return true;
}

// MariaDB wakes the later workers when this one has finished its group of events.
void CommitOrder::end_transaction() {
  if (suspended_ != nullptr) thd_->resume_subsequent_commits(std::exchange(suspended_, nullptr));
}

}  // namespace ndb::mariadb
