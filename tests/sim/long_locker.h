// A client with long transactions: each locks up to a hundred rows, holds them for up to a second, and aborts.
// Reorganisations, backups, joins and epochs have to get past it.
#pragma once
#include <utility>

#include "cluster_run.h"

namespace ndb::simtest {

class LongLocker : public sim::Actor {
 public:
  LongLocker(ClusterRun& run, std::uint64_t seed, std::uint64_t first_id) : run_(run), prng_(seed), first_(first_id) {}

  Time act(Time now, client::ClientMachine& m) override {
    if (now < next_) return next_;
    if (handle_ != client::kNoHandle) m.release(std::exchange(handle_, client::kNoHandle));
    if (run_.quiet) return kNever;
    if (m.catalog() && m.catalog()->table(run_.table.id()) && (handle_ = m.open()) != client::kNoHandle) {
      for (std::uint64_t n = prng_.between(1, 100); n > 0; n--)
        run_.table.add(m, handle_, wire::Op::read_exclusive, first_ + n);
      m.send(handle_, 0);
    }
    return next_ = now + static_cast<Time>(prng_.between(50, 1000)) * kMillisecond;
  }
  void answered(Time, const client::RequestResult&, client::ClientMachine&) override {}
  void lost() override { handle_ = client::kNoHandle; }

 private:
  ClusterRun& run_;
  Prng prng_;
  const std::uint64_t first_;
  client::Handle handle_ = client::kNoHandle;
  Time next_ = 0;
};

}  // namespace ndb::simtest
