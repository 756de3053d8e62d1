#include "statistics.h"

#include "connections.h"
#include "os/files.h"
#include "table_locks.h"

namespace ndb::mariadb {

std::shared_ptr<const Estimates> Statistics::get(const client::Table& table, bool fresh) {
  constexpr Time kTrusted = 10 * kSecond;
  constexpr double kFewChanges = 50, kRowsWorthSampling = 1000;
  const Time now = os::monotonic_now();
  {
    const std::lock_guard lock(mutex_);
    const bool changed = static_cast<double>(changes_) > std::max(kFewChanges, summary_->rows / 4);
    const bool due = fresh || changed || asked_at_ == 0 || now - asked_at_ > kTrusted;
    if (!due || !connections().in_contact() || is_write_locked(table.definition())) return summary_;
    asked_at_ = now;  // others go on with the old figures meanwhile
    if (fresh || changed) sampled_at_ = 0;
    changes_ = 0;
  }
  const auto cluster = connections().get();
  auto summary = cluster ? client::summary_of(**cluster, table) : cluster.failure();
  handler::IndexSample sample;
  if (summary && summary->rows >= kRowsWorthSampling) {
    if (auto drawn = handler::IndexSample::draw(**cluster, table)) sample = std::move(*drawn);
  }
  const std::lock_guard lock(mutex_);
  if (summary) summary_ = std::make_shared<Estimates>(Estimates{std::move(*summary), std::move(sample)});
  return summary_;
}

std::shared_ptr<const handler::Sample> Statistics::sample(const client::Table& table) {
  constexpr Time kTrusted = 60 * kSecond;
  constexpr std::size_t kRows = 1000, kBytesMax = 256u << 10;
  const Time now = os::monotonic_now();
  {
    const std::lock_guard lock(mutex_);
    const bool due = sampled_at_ == 0 || now - sampled_at_ > kTrusted;
    if (!due || !connections().in_contact() || is_write_locked(table.definition())) return sample_;
    sampled_at_ = now;
  }
  const auto cluster = connections().get();
  auto drawn = cluster
                   ? handler::draw_sample((*cluster)->scan(table, handler::sample_scan(table, kRows)), kRows, kBytesMax)
                   : cluster.failure();
  const std::lock_guard lock(mutex_);
  if (drawn) sample_ = std::make_shared<handler::Sample>(std::move(*drawn));
  return sample_;
}

}  // namespace ndb::mariadb
