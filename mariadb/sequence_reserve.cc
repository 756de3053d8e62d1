#include "sequence_reserve.h"

#include "settings.h"

namespace ndb::mariadb {
namespace {

constexpr std::size_t kDrawnTogetherMax = 1024;

std::size_t values_for(SequenceReserve::Demand demand) { return demand.values + (demand.is_open ? 1 : 0); }

}  // namespace

// ---- statements

SequenceReserve::Demand SequenceReserve::total_demand() {
  const std::lock_guard guard(users_mutex_);
  Demand total;
  for (const auto& [session, user] : users_) {
    total.values += user.demand.values;
    total.is_open = total.is_open || user.demand.is_open || has_unforeseen_draws_;
  }
  return total;
}

// The values of other statements may be older than one that another server has handed out, so it draws all anew.
Failure SequenceReserve::enter(const SequenceRow& row, const THD& session, const std::function<Demand()>& demand) {
  {
    const std::lock_guard guard(users_mutex_);
    if (users_.empty()) is_durable_ = false;
    User& user = users_[&session];
    if (user.handlers++ != 0) return {};
    user.demand = demand();
  }
  Failure failure = renew(row, values_for(total_demand()));
  if (failure) leave(session);
  return failure;
}

bool SequenceReserve::leave(const THD& session) {
  const std::lock_guard guard(users_mutex_);
  const auto user = users_.find(&session);
  NDB_CHECK(user != users_.end());
  if (--user->second.handlers == 0) users_.erase(user);
  return users_.empty();
}

Failure SequenceReserve::give_back(const SequenceRow& row) {
  if (const std::lock_guard guard(users_mutex_); !users_.empty()) return {};
  return values_.empty() ? Failure{} : renew(row, 0);
}

// Some functions, such as NULLIF(), evaluate an argument twice.
void SequenceReserve::count_draw(const THD& session) {
  const std::lock_guard guard(users_mutex_);
  const auto user = users_.find(&session);
  if (user == users_.end()) return;
  Demand& demand = user->second.demand;
  if (demand.values > 0) {
    demand.values--;
  } else if (!demand.is_open) {
    has_unforeseen_draws_ = true;
  }
}

// ---- values

// Gives back what is unused, lets `change` act on the cluster's state, and draws anew.
Failure SequenceReserve::renew(const SequenceRow& row, std::size_t wanted, const SequenceRow::Change& change) {
  const std::optional<Unused> unused = values_.empty() ? std::nullopt : std::optional(values_.front());
  const std::optional<SequenceState> known = left_;
  const auto draw_from = [&](SequenceState& state) {
    for (values_.clear(); values_.size() < wanted;) {
      const SequenceState before = state;
      const std::optional<SequenceState> drawn = state.draw();
      if (!drawn) break;
      values_.push_back({before, *drawn});
    }
    left_ = state;
  };
  const auto apply = [&](SequenceState& state) {
    if (unused && state == known) state = unused->before;
    if (change) change(state);
    draw_from(state);
  };
  const auto store = [&]() -> Failure {
    if (known && (unused || change)) {
      SequenceState state = *known;
      apply(state);
      const Result<bool> is_stored = row.exchange(is_durable_, *known, state);
      if (!is_stored || *is_stored) return is_stored.failure();
    }
    if (known && !change && wanted > 0) {
      Result<std::optional<SequenceState>> before = row.draw(is_durable_, *known, wanted);
      if (!before) return before.failure();
      if (*before) return draw_from(**before), Failure{};
    }
    return row.update(is_durable_, apply);
  };
  is_durable_ = (wanted > 0 || change) && (is_durable_ || settings::durable(current_thd));
  drawn_together_ = wanted;
  Failure failure = store();
  if (!failure) return note_installed(), Failure{};
  values_.clear();
  left_ = known;
  if (unused && wanted > 0 && !change) keep_only(*unused);  // it stays drawn, whether or not the row has changed
  return failure;
}

// After a failure, which leaves the cluster's state unknown.
void SequenceReserve::keep_only(const Unused& installed) {
  values_ = {installed};
  left_.reset();
}

void SequenceReserve::note_installed() {
  installed_ = values_.empty() ? SequenceState(left_.value()).draw() : values_.front().drawn;
}

Failure SequenceReserve::follow(const SequenceRow& row, const THD& session, const SequenceState& moved) {
  count_draw(session);
  if (installed_ && moved.follows(*installed_)) return values_.empty() ? claim(row, moved) : use_first(row);
  return redefine(row, [&](SequenceState& state) { state.advance_to(moved); });
}

Failure SequenceReserve::redefine(const SequenceRow& row, const SequenceRow::Change& change) {
  return renew(row, values_for(total_demand()), change);
}

Failure SequenceReserve::use_first(const SequenceRow& row) {
  const Unused in_use = values_.front();
  values_.pop_front();
  const Demand demand = total_demand();
  if (!values_.empty() || (values_for(demand) == 0 && left_)) return note_installed(), Failure{};
  const std::size_t ahead = demand.is_open ? std::min(2 * drawn_together_, kDrawnTogetherMax) : 0;
  Failure failure = renew(row, std::max(values_for(demand), ahead));
  if (failure) keep_only(in_use);  // MariaDB goes back to that value
  return failure;
}

// MariaDB is about to hand out a value that this server has not drawn. That is right only if it is still the next one.
Failure SequenceReserve::claim(const SequenceRow& row, const SequenceState& moved) {
  const std::optional<SequenceState> installed = installed_;
  bool is_next = false;
  Failure failure = renew(row, 0, [&](SequenceState& state) {
    SequenceState after = state;
    const std::optional<SequenceState> drawn = after.draw();
    is_next = drawn && moved.follows(*drawn);
    if (is_next) state = after;
  });
  if (!failure && !is_next) failure = {Error::row_changed, "another server has drawn that value of the sequence"};
  if (!failure) failure = renew(row, values_for(total_demand()));
  if (failure) installed_ = installed;  // MariaDB goes back to that value
  return failure;
}

void SequenceReserve::install(SEQUENCE& in_memory) const {
  (installed_ ? *installed_ : left_.value().without_cache()).install(in_memory);
}

}  // namespace ndb::mariadb
