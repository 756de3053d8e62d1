// Somebody who makes, aborts and removes backups while a workload runs, and what must be true of each of them: it holds
// exactly the transactions of epochs up to its own (I10).
#pragma once
#include <string>

#include "keeper.h"

namespace ndb::simtest {

class BackupOperator {
 public:
  BackupOperator(ClusterRun& run, std::uint64_t seed) : run_(run), prng_(seed) {}
  std::uint64_t begun = 0;

  void begin() { later(); }
  void end() { stopped_ = true; }
  bool busy() const { return busy_; }

 private:
  void later();
  void next();

  ClusterRun& run_;
  Prng prng_;
  bool stopped_ = false, busy_ = false;
};

// Fails the world unless these rows (id -> value) are the result of exactly the transactions up to the epoch.
void check_state(const Rows& rows, const std::map<std::uint64_t, std::uint64_t>& values, Epoch epoch,
                 const std::string& who);

// At the end, in the quiet: compares every backup with what the clients have noted (Rows::notes). Fails the world.
// Returns how many were complete.
std::uint64_t check_backups(ClusterRun& run, const Rows& rows);

}  // namespace ndb::simtest
