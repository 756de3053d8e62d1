#include "row_waits.h"

#include <rpl_mi.h>

#include "client/lock_waits.h"
#include "connections.h"
#include "settings.h"

// MariaDB exports these for engines, but declares them in no header.
extern "C" int thd_rpl_deadlock_check(THD* waiter, THD* blocker);
extern "C" int thd_deadlock_victim_preference(const THD* first, const THD* second);

namespace ndb::mariadb {
namespace {

// If the data nodes cannot name a worker's blockers, it suspects all other workers after this time.
constexpr Time kSuspectsAllAfter = 100 * kMillisecond;

std::mutex replica_workers_mutex;  // while it is held, no listed worker can leave its transaction
std::map<my_thread_id, RowWaits*> replica_workers;

bool commits_before(const THD* first, const THD* second) {
  return first != second && thd_deadlock_victim_preference(first, second) > 0;
}

}  // namespace

bool is_parallel_worker(const THD& thd) { return thd.rgi_slave != nullptr && thd.rgi_slave->is_parallel_exec; }

RowWaits::RowWaits(THD* thd, handler::Transaction& x) : thd_(thd), x_(x) { x_.set_wait_policy(&policy_); }

void RowWaits::will_lock() {
  if (x_.options().lock_wait) x_.set_lock_wait(settings::lock_wait_timeout(thd_));
  const bool has_lasting_writes = thd_->transaction->all.modified_non_trans_table;
  policy_.is_spared = has_lasting_writes;
  if (!is_parallel_worker(*thd_)) return;
  can_roll_back_ = !has_lasting_writes && thd_->in_multi_stmt_transaction_mode();
  policy_.keeps_waiting = [this](Time waited) {
    if (x_.interrupted()) return false;
    if (may_wait_for_later_worker()) report_blockers(waited);
    return true;
  };
  const std::lock_guard lock(replica_workers_mutex);
  replica_workers[thd_->thread_id] = this;
  is_listed_ = true;
  if (is_earliest_worker()) policy_.is_spared = true;
}

// InnoDB counts the locks on one page like one change when it chooses the victim of a deadlock.
void RowWaits::count_locked_rows(std::uint64_t rows) {
  constexpr std::uint64_t kRowsInPage = 128;
  locked_rows_ += rows;
  policy_.lock_weight = static_cast<std::uint16_t>(std::min<std::uint64_t>(locked_rows_ / kRowsInPage, UINT16_MAX));
}

void RowWaits::end_transaction() {
  locked_rows_ = 0;
  policy_ = {};
  if (!std::exchange(is_listed_, false)) return;
  const std::lock_guard lock(replica_workers_mutex);
  replica_workers.erase(thd_->thread_id);
}

// REQUIRES: the mutex is held.
bool RowWaits::is_earliest_worker() const {
  bool has_successor = false;
  for (const auto& [id, other] : replica_workers) {
    if (commits_before(other->thd_, thd_)) return false;
    if (commits_before(thd_, other->thd_)) has_successor = true;
  }
  return has_successor;
}

bool RowWaits::may_wait_for_later_worker() const {
  const std::lock_guard lock(replica_workers_mutex);
  return std::ranges::any_of(replica_workers, [&](const auto& worker) {
    return worker.second != this && !commits_before(worker.second->thd_, thd_);
  });
}

void RowWaits::report_blockers(Time waited) {
  const client::LockWaits waits(x_.cluster());
  const bool suspects_all = !waits.is_complete() && waited >= kSuspectsAllAfter;
  // The users are listed under the mutex, so that no worker is blamed for its previous transaction.
  const std::lock_guard lock(replica_workers_mutex);
  const std::map<wire::PublicId, std::uint64_t> users = connections().transaction_users();
  std::set<std::uint64_t> blockers;
  for (const auto& [transaction, user] : users) {
    if (user != thd_->thread_id) continue;
    for (const wire::PublicId blocker : waits.blockers_of(transaction)) {
      if (users.contains(blocker)) blockers.insert(users.at(blocker));
    }
  }
  for (const auto& [id, other] : replica_workers) {
    if (other == this) continue;
    const bool is_suspect = suspects_all && other->can_roll_back_;
    if (is_suspect || blockers.contains(id)) thd_rpl_deadlock_check(thd_, other->thd_);
  }
}

}  // namespace ndb::mariadb
