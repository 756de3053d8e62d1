#include "handler/index_sample.h"

#include <algorithm>

#include "store/sort_order.h"

namespace ndb::handler {
namespace {

constexpr std::size_t kSampledRows = 400, kSampledKeyBytes = 48;

}  // namespace

Result<Sample> draw_sample(Result<client::Scan> scan, std::size_t rows, std::size_t bytes_max) {
  Sample sample;
  Bytes image;
  for (std::size_t bytes = 0; !sample.is_whole && sample.images.size() < rows && bytes < bytes_max;
       bytes += image.size()) {
    const Result<bool> more = scan ? scan->next(&image) : scan.failure();
    if (!more) return more.failure();
    if (*more) sample.images.emplace_back(image);
    sample.is_whole = !*more;
  }
  return sample;
}

client::ScanOptions sample_scan(const client::Table& table, std::size_t rows) {
  const std::size_t fragments = table.definition().distribution.groups.size();
  return {.batch_rows = static_cast<std::uint16_t>(rows / fragments + 1),
          .parallel = static_cast<std::uint32_t>(fragments),
          .stable = false};
}

Result<IndexSample> IndexSample::draw(client::Cluster& cluster, const client::Table& table) {
  client::ScanOptions options = sample_scan(table, kSampledRows);
  for (const meta::OrderedIndex& index : table.definition().ordered) {
    for (const meta::OrderedIndex::Part& part : index.parts) options.columns.push_back(part.column);
  }
  IndexSample sample;
  if (options.columns.empty()) return sample;
  const Result<Sample> rows = draw_sample(cluster.scan(table, options), kSampledRows, limits::kScanBatchBytes);
  if (!rows) return rows.failure();
  store::SortBuffer buffer;
  for (const std::string& image : rows->images) {
    for (const auto& order : table.orders())
      sample.keys_[order->id()].emplace_back(
          order->beginning(image, order->all_columns(), buffer).substr(0, kSampledKeyBytes));
  }
  for (auto& [index, keys] : sample.keys_) std::ranges::sort(keys);
  return sample;
}

double IndexSample::share_of(const client::RangeOptions& range, double guess) const {
  constexpr double kTelling = 3;  // rows of the sample
  const auto keys = keys_.find(range.index);
  if (keys == keys_.end() || std::max(range.first.size(), range.last.size()) > kSampledKeyBytes) return guess;
  const auto at = [&](store::SortPlace place) {
    return std::ranges::partition_point(keys->second, [&](const std::string& key) { return place.follows(key); });
  };
  const double hits =
      std::max(static_cast<double>(at({range.last, range.behind_last}) - at({range.first, range.behind_first})), 0.0);
  const auto all = static_cast<double>(keys->second.size());
  return hits >= kTelling ? hits / all : std::min(guess, (hits + 1) / all);
}

}  // namespace ndb::handler
