// What a session does about its waits for row locks, besides timing out.
//
// The workers of a parallel replica commit in the primary's order, which the data nodes do not know. A worker that
// waits asks them for its blockers and reports these to MariaDB, which rolls the later ones back and retries them.
//
// In a deadlock, the data nodes spare the earliest worker, and a transaction that has written non-transactional rows.
#pragma once
#include "server.h"

#include <atomic>

#include "handler/transaction.h"

namespace ndb::mariadb {

bool is_parallel_worker(const THD& thd);

class RowWaits {
 public:
  RowWaits(THD* thd, handler::Transaction& x);
  ~RowWaits() { end_transaction(); }
  RowWaits(const RowWaits&) = delete;
  RowWaits& operator=(const RowWaits&) = delete;

  void will_lock();  // the statement may wait for locks
  void count_locked_rows(std::uint64_t rows);
  void end_transaction();

 private:
  bool is_earliest_worker() const;
  bool may_wait_for_later_worker() const;
  void report_blockers(Time waited);

  THD* const thd_;
  handler::Transaction& x_;
  client::WaitPolicy policy_;
  std::uint64_t locked_rows_ = 0;
  bool is_listed_ = false;  // among the workers that may hold locks
  std::atomic<bool> can_roll_back_ = true;
};

}  // namespace ndb::mariadb
