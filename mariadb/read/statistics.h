// Estimates of a table's rows for the optimiser. All sessions share them.
#pragma once
#include "server.h"

#include <atomic>
#include <memory>
#include <mutex>

#include "client/reads/index_range.h"
#include "handler/index_sample.h"

namespace ndb::mariadb {

struct Estimates : client::TableSummary {
  handler::IndexSample sample{};  // empty for a small table
};

class Statistics {
 public:
  // Asks the data nodes if the figures are old, or if this server has changed many rows since. Never null.
  std::shared_ptr<const Estimates> get(const client::Table& table, bool fresh = false);
  std::shared_ptr<const Estimates> known() {  // without asking
    const std::lock_guard lock(mutex_);
    return summary_;
  }
  // Whole rows. It draws them when they are first needed, and again when they are old. Never null.
  std::shared_ptr<const handler::Sample> sample(const client::Table& table);
  void count_change() { changes_.fetch_add(1, std::memory_order_relaxed); }

 private:
  std::mutex mutex_;
  std::shared_ptr<const Estimates> summary_ = std::make_shared<Estimates>();
  std::shared_ptr<const handler::Sample> sample_ = std::make_shared<handler::Sample>();
  Time asked_at_ = 0, sampled_at_ = 0;
  std::atomic<std::uint64_t> changes_{0};  // inserts and deletes
};

// What SHOW STATUS counts beside the connections' own figures.
struct Counters {
  std::atomic<std::uint64_t> scans{0}, pushed_conditions{0}, batched_reads{0}, repeated_statements{0};
  std::atomic<std::uint64_t> pushed_aggregates{0};
};
inline Counters counters;

}  // namespace ndb::mariadb
