#include "binlog/gate.h"

#include <algorithm>

namespace ndb::binlog {

Gate::Ticket Gate::hold() {
  limits_[++holds_] = 0;
  return holds_;
}

void Gate::allow(Ticket hold, Epoch epoch) { limits_.at(hold) = epoch; }

void Gate::release(Ticket hold) {
  const Epoch limit = limits_.at(hold);
  limits_.erase(hold);
  if (freezes_ == 0 || hold <= holds_before_freeze_) return;
  if (limit != 0 && reached_ >= limit) stands_still_ = true;
}

void Gate::freeze() {
  if (freezes_++ == 0) holds_before_freeze_ = holds_;
}

void Gate::thaw() {
  NDB_CHECK(freezes_ > 0);
  if (--freezes_ == 0) stands_still_ = false;
}

// No SQL session commits while the log is frozen.
bool Gate::has_answered(Ticket question) const { return stands_still_ || answered_ >= question; }

bool Gate::is_open_for(Epoch epoch) const {
  if (limits_.empty()) return freezes_ == 0;
  return std::ranges::all_of(limits_, [&](const auto& limit) { return limit.second >= epoch; });
}

Epoch Gate::awaited() const {
  Epoch last = 0;
  for (const auto& [ticket, limit] : limits_) last = std::max(last, limit);
  return last;
}

void Gate::answer(Ticket question) {
  NDB_CHECK(question <= asked_);
  answered_ = question;
}

void Gate::reach(Epoch epoch, const meta::Tables& tables) {
  reached_ = epoch;
  tables_ = tables;
}

}  // namespace ndb::binlog
