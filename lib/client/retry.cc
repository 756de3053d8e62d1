#include "client/retry.h"

#include "base/check.h"
#include "client/core.h"

namespace ndb::client {
namespace {

constexpr std::uint32_t remedy_bit(Remedy remedy) { return std::uint32_t{1} << static_cast<unsigned>(remedy); }

constexpr std::uint32_t kDefaultRemedies = remedy_bit(Remedy::resend) | remedy_bit(Remedy::refresh_catalog) |
                                           remedy_bit(Remedy::wait_for_capacity) | remedy_bit(Remedy::wait_for_lock) |
                                           remedy_bit(Remedy::restart_transaction);

}  // namespace

Retry& Retry::also(Remedy remedy) {
  NDB_CHECK(remedy != Remedy::fail);
  added_remedies_ |= remedy_bit(remedy);
  return *this;
}

Retry& Retry::all_temporary() {
  added_remedies_ |= ~(remedy_bit(Remedy::fail) | remedy_bit(Remedy::check_outcome));
  return *this;
}

Retry& Retry::start_now() {
  NDB_CHECK(!started_at_);
  started_at_ = cluster_->now();
  return *this;
}

Retry& Retry::obey_lock_wait_timeout() {
  obeys_lock_wait_timeout_ = true;
  return *this;
}

bool Retry::allows(const Failure& failure) {
  state_ = decide(failure.error);
  return state_ == State::allowed;
}

void Retry::pause() {
  NDB_CHECK(state_ == State::allowed);
  Time pause = 0;
  cluster_->core_->with([&](ClientMachine& m) { pause = m.draw_pause(retries_); });
  cluster_->sleep(pause);
  retries_++;
  state_ = State::working;
}

Failure Retry::explain(Failure failure) const {
  if (!failure) return failure;
  if (state_ == State::interrupted) return {Error::cancelled, "interrupted"};
  if (expired() && lock_wait_timeout(failure.error)) return {Error::lock_wait_timeout, {}};
  return failure;
}

Retry::State Retry::decide(Error error) {
  if (!covers(error)) return State::working;
  if (is_interrupted()) return State::interrupted;
  const Time now = cluster_->now();
  if (!started_at_) started_at_ = now;
  if (now - *started_at_ >= lock_wait_timeout(error).value_or(patience_)) return State::expired;
  return State::allowed;
}

bool Retry::covers(Error error) const {
  return ((kDefaultRemedies | added_remedies_) & remedy_bit(remedy_of(error))) != 0;
}

bool Retry::is_interrupted() const {
  if (interrupted_ && interrupted_()) return true;
  bool (*of_connection)() = nullptr;
  cluster_->core_->with([&](ClientMachine&) { of_connection = cluster_->core_->interrupted; });
  return of_connection != nullptr && of_connection();
}

// Nothing: the patience applies to this error.
std::optional<Time> Retry::lock_wait_timeout(Error error) const {
  if (!obeys_lock_wait_timeout_) return std::nullopt;
  if (remedy_of(error) != Remedy::wait_for_lock) return std::nullopt;
  Time (*timeout)() = nullptr;
  cluster_->core_->with([&](ClientMachine&) { timeout = cluster_->core_->lock_wait_timeout; });
  if (timeout == nullptr) return std::nullopt;
  return timeout();
}

}  // namespace ndb::client
