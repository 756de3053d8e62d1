#include "objects/pull_queue.h"

#include <algorithm>

#include "base/check.h"

namespace ndb::objects {

PullQueue::Ticket PullQueue::request(bool with_stores, Time now) {
  if (!has_work()) requested_at_ = now;
  requested_++;
  if (with_stores) last_of_stores_ = requested_;
  return requested_;
}

Time PullQueue::late_at(bool has_triggers) const {
  constexpr Time kLateIfIdle = 20 * kMillisecond;
  return requested_at_ + (reads_stores() || has_triggers ? kLate : kLateIfIdle);
}

void PullQueue::stop_waiting(Ticket ticket) {
  NDB_CHECK(!is_done(ticket));
  overdue_ = std::max(overdue_, ticket);
  awaited_ = reads_stores() ? kAllFamilies : kTriggers;
}

void PullQueue::finish(Ticket ticket, Time began) {
  NDB_CHECK(pulled_ <= ticket && ticket <= requested_);
  pulled_ = ticket;
  requested_at_ = began;
  if (is_done(overdue_)) awaited_ = 0;
}

}  // namespace ndb::objects
