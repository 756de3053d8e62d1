// The pulls that a server has asked its sharer for. It acknowledges a change when the pull is done, or when it refuses
// all that the pull concerns. The first pull is requested and overdue from the start.
#pragma once
#include "base/ids.h"
#include "objects/family.h"

namespace ndb::objects {

class PullQueue {
 public:
  using Ticket = std::uint64_t;
  static constexpr Time kLate = kSecond;

  Ticket request(bool with_stores, Time now);  // without the stores, only tables have changed
  bool is_done(Ticket ticket) const { return pulled_ >= ticket; }
  Time late_at(bool has_triggers) const;
  void stop_waiting(Ticket ticket);
  unsigned awaited() const { return awaited_; }  // the families that the server must refuse

  // ---- for the thread that pulls. One pull serves all tickets that were given before it began.
  Ticket newest() const { return requested_; }
  bool has_work() const { return !is_done(requested_); }
  bool reads_stores() const { return last_of_stores_ > pulled_; }
  void finish(Ticket ticket, Time began);

 private:
  Ticket requested_ = 1, pulled_ = 0, last_of_stores_ = 1, overdue_ = 1;
  Time requested_at_ = 0;  // of the oldest ticket that is not done
  unsigned awaited_ = kAllFamilies;
};

}  // namespace ndb::objects
