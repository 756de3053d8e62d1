// The retry policy of all blocking code: which failures are retried, for how long, and after which pause.
//
//   Failure failure = Retry(cluster).run([&] { return work(); });
//
// An owner that holds locks releases them before it pauses:
//
//   Retry retry(cluster, lock_wait_timeout, interrupted);
//   while (retry.allows(failure)) {
//     release_locks();
//     retry.pause();
//     failure = replay();
//   }
//   return retry.explain(failure);
//
// The patience counts from the first failure, so work that succeeds at once reads no clock. Pauses double from
// limits::kClientBackOffMin to kClientBackOffMax. Their jitter comes from ClientOptions::seed and their time from the
// connection's Host, so a simulated run is reproducible. One thread at a time may use a Retry.
#pragma once
#include <functional>
#include <optional>

#include "client/remedy.h"
#include "env/limits.h"

namespace ndb::client {

class Cluster;

class Retry {
 public:
  // The cluster must outlive this. Both `interrupted` and the function of Cluster::interrupt_when() end the retries.
  explicit Retry(Cluster& cluster, Time patience = limits::kClientDeadline, std::function<bool()> interrupted = {})
      : cluster_(&cluster), patience_(patience), interrupted_(std::move(interrupted)) {}

  // The default suits an owner that keeps its snapshot and its scans. It retries the errors with the remedies resend,
  // refresh_catalog, wait_for_capacity, wait_for_lock and restart_transaction. REQUIRES: the remedy is not `fail`.
  Retry& also(Remedy remedy);
  Retry& all_temporary();  // retries all errors of is_temporary()
  Retry& start_now();      // the patience includes the first attempt
  // If the connection has a timeout from Cluster::limit_lock_waits(), that replaces the patience after lock_timeout.
  Retry& obey_lock_wait_timeout();

  // Whether the owner should try again. False for a success, for an error that is not retried, after the deadline, and
  // when the owner is interrupted. It does not wait.
  [[nodiscard]] bool allows(const Failure& failure);
  // Backs off. REQUIRES: allows() has returned true since the last pause.
  void pause();
  // Names the cause that has ended the retries: `cancelled` for an interruption, lock_wait_timeout for the timeout of
  // obey_lock_wait_timeout(), and otherwise `failure`.
  Failure explain(Failure failure) const;

  // Calls `work` until it succeeds or allows() refuses. `work` must hold no lock when it returns a failure.
  template <class Work>
  Failure run(const Work& work) {
    for (;;) {
      Failure failure = work();
      if (!failure) return failure;
      if (!allows(failure)) return explain(std::move(failure));
      pause();
    }
  }

  int retries() const { return retries_; }                   // the pauses so far
  bool expired() const { return state_ == State::expired; }  // the last allows() has refused because of the deadline

 private:
  //   working ──allows()──▶ allowed ──pause()──▶ working
  //      └─────allows()──▶ expired, interrupted, or working if the error is not retried
  enum class State : std::uint8_t { working, allowed, expired, interrupted };

  bool covers(Error error) const;
  bool is_interrupted() const;
  std::optional<Time> lock_wait_timeout(Error error) const;
  State decide(Error error);

  Cluster* cluster_;
  Time patience_;
  std::function<bool()> interrupted_;
  std::optional<Time> started_at_;
  std::uint32_t added_remedies_ = 0;  // one bit each
  int retries_ = 0;
  bool obeys_lock_wait_timeout_ = false;
  State state_ = State::working;
};

}  // namespace ndb::client
