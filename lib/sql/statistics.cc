#include "sql/statistics.h"

#include <algorithm>
#include <cmath>
#include <unordered_map>

#include "handler/index_sample.h"
#include "store/collator.h"
#include "store/filter.h"

namespace ndb::sql {

namespace {
constexpr Time kSummaryLasts = 10 * kSecond, kSampleLasts = 60 * kSecond;
constexpr double kFewChanges = 50;
constexpr std::size_t kSampleRows = 1024, kSampleBytes = 256u << 10;
}  // namespace

const client::TableSummary& Statistics::summary(client::Cluster& cluster, const client::Table& t) {
  const Time now = cluster.now();
  const bool changed = static_cast<double>(changes_) > std::max(kFewChanges, summary_.rows / 4);
  if (asked_at_ != 0 && now - asked_at_ < kSummaryLasts && !changed) return summary_;
  asked_at_ = now;
  changes_ = 0;
  auto fresh = client::summary_of(cluster, t);
  answered_ = fresh.ok();
  if (fresh) summary_ = std::move(*fresh);
  return summary_;
}

bool Statistics::sample(client::Cluster& cluster, const client::Table& t, const std::vector<std::uint16_t>& columns) {
  if (!answered_ || summary_.rows < kSampleRows) return false;
  const std::size_t had = columns_.size();
  for (const std::uint16_t c : columns) {
    if (std::ranges::count(columns_, c) == 0) columns_.push_back(c);
  }
  const bool alike = std::fabs(summary_.rows - rows_when_sampled_) < rows_when_sampled_ / 4;
  if (columns_.size() == had && alike && cluster.now() - sampled_at_ < kSampleLasts) return !sample_.empty();
  sampled_at_ = cluster.now();
  rows_when_sampled_ = summary_.rows;
  different_.clear();
  auto scan = cluster.scan(t, {.batch_rows = kSampleRows / 2, .stable = false, .columns = columns_});
  auto drawn = handler::draw_sample(std::move(scan), kSampleRows, kSampleBytes);
  sample_.clear();
  if (drawn) sample_ = std::move(drawn->images);
  return !sample_.empty();
}

double Statistics::matches(const client::Table& t, Bytes filter) const {
  const auto parsed = store::Filter::parse(filter, t.shape());
  if (!parsed) return sampled();
  return static_cast<double>(std::ranges::count_if(sample_, [&](Bytes image) { return parsed->matches(image); }));
}

// The estimator "Duj1" of Haas and Stokes: the more values the sample has only once, the more it has missed.
double Statistics::different_values(const client::Table& t, std::uint16_t column) {
  if (const auto known = different_.find(column); known != different_.end()) return known->second;
  std::unordered_map<std::string, unsigned> times;
  for (const std::string& image : sample_) {
    std::string value;
    store::append_comparable(t.shape().column(column).column, t.shape().stored(image, column), &value);
    times[value]++;
  }
  const auto once = static_cast<double>(std::ranges::count_if(times, [](const auto& v) { return v.second == 1; }));
  const double n = sampled(), seen = static_cast<double>(times.size());
  return different_[column] = n * seen / (n - once + once * n / std::max(summary_.rows, n));
}

}  // namespace ndb::sql
