#include "mgmt/table_sizes.h"

#include <algorithm>

#include "base/text.h"
#include "meta/names.h"
#include "meta/weights.h"
#include "mgmt/commands.h"

namespace ndb::mgmt {

namespace {

constexpr std::size_t kSizedFragments = 512;  // in one question, or what costs as much
constexpr Time kSizesPatience = kSecond, kSizesPause = 100 * kMillisecond;
constexpr Time kPlanPatience = 2 * kSecond;             // for an answer; and for all buckets together
constexpr std::size_t kMeasuredBucketsMax = 256 << 10;  // of all tables of a survey
constexpr double kEvenRowsMin = 100'000;  // so many rows that are placed by their whole keys fill all buckets alike

std::size_t buckets_with_rows(const TableSize& size) {
  return std::min<std::size_t>(whole_number(size.total().rows), limits::kBuckets);
}

}  // namespace

bool SizeSurvey::step(Context& context) {
  if (request_ != 0 && (missing_.empty() || context.now >= next_)) {
    take_answers();
    if (queue_.empty() && depth_ == Depth::buckets && buckets_until_ == 0) {
      buckets_until_ = context.now + kPlanPatience;
      queue_buckets();
    }
    if (buckets_until_ != 0 && context.now > buckets_until_) queue_.clear();
    if (queue_.empty()) {
      forget_changed(*context.seen);
      return true;
    }
    next_ = context.now + (depth_ == Depth::background ? kSizesPause : 0);
  }
  if (context.now >= next_) ask(context);
  context.out->wake_at(next_);
  return false;
}

// A node passes over all buckets for each fragment that it measures, or of a table that moves.
std::size_t SizeSurvey::cost_of(const meta::Table& t) const {
  constexpr std::size_t kPassCost = 16, kBucketsPerCost = 32;
  const std::size_t fragments = t.distribution.groups.size();
  if (buckets_until_ != 0) return fragments * kPassCost + buckets_with_rows(sizes_.at(t.id)) / kBucketsPerCost;
  return t.distribution.next.empty() ? fragments : fragments * kPassCost;
}

void SizeSurvey::ask(Context& context) {
  std::string order = buckets_until_ != 0 ? "buckets" : "tables";
  for (std::size_t cost = 0; !queue_.empty() && cost < kSizedFragments; queue_.pop_front()) {
    const meta::Table& t = *catalog_->table(queue_.front());
    cost += cost_of(t);
    order += fmt::format(" {}", t.id);
    if (buckets_until_ == 0) answers_[t.id];
  }
  request_ = context.orders.next_request++;
  for (const auto& [id, node] : context.seen->nodes) {
    if (node.group == kNoGroup || node.state != meta::NodeState::in_sync || silent_.contains(id)) continue;
    if (depth_ == Depth::fragments && !in_contact(context, node)) continue;
    if (order_report(context, id, request_, order)) missing_.insert(id);
  }
  next_ = context.now;
  if (!missing_.empty()) next_ += depth_ == Depth::buckets ? kPlanPatience : kSizesPatience;
}

void SizeSurvey::on_report(NodeId node, std::uint32_t request, std::string_view text) {
  if (request != request_ || missing_.erase(node) == 0) return;
  heard_.insert(node);
  if (buckets_until_ != 0) return read_buckets(text, *catalog_, &sizes_);
  read_replicas(text, node, &answers_);
}

void SizeSurvey::take_answers() {
  for (const auto& [id, replicas] : answers_)
    sizes_[id] = size_from_replicas(catalog_->table(id)->distribution, replicas);
  answers_.clear();
  silent_.merge(missing_);
  request_ = 0;
}

// Partitioned tables come first, and of each kind the largest.
void SizeSurvey::queue_buckets() {
  constexpr std::size_t kBucketsPerFragment = 128;  // what asking about one costs
  std::vector<std::tuple<bool, double, TableId>> tables;
  for (const auto& [id, size] : sizes_) {
    if (!size.has_census) continue;
    const meta::Table& t = *catalog_->table(id);
    const Amount total = size.total();
    if (t.purpose == meta::Purpose::copy || (!is_partitioned(t) && total.rows >= kEvenRowsMin)) continue;
    tables.emplace_back(is_partitioned(t), total.bytes + total.disk_bytes, id);
  }
  std::ranges::sort(tables, std::greater());
  std::size_t buckets = 0;
  for (const auto& [partitioned, bytes, id] : tables) {
    if (buckets >= kMeasuredBucketsMax) break;
    const TableSize& size = sizes_.at(id);
    const std::size_t fragments_with_rows = std::min(size.fragments.size(), buckets_with_rows(size));
    buckets +=
        std::min<std::size_t>(buckets_with_rows(size) + fragments_with_rows * kBucketsPerFragment, limits::kBuckets);
    queue_.push_back(id);
  }
}

// The nodes may have answered in different phases, in which a row counts in different fragments.
void SizeSurvey::forget_changed(const meta::Catalog& now) {
  catalog_->tables.map().differences(now.tables.map(), [&](TableId id, const auto* before, const auto* after) {
    if (before == nullptr) return;
    if (after == nullptr || (*before)->distribution.view != (*after)->distribution.view) sizes_.erase(id);
  });
}

void TableSizes::survey(Context& context, Session& s, const Request& r, const std::vector<TableId>& tables,
                        SizeSurvey::Depth depth, Then then) {
  const auto open = std::make_shared<SizeSurvey>(context.seen, tables, depth);
  if (tables.empty()) return then(s, open);
  std::erase_if(surveys_, [](const auto& other) { return other.expired(); });
  surveys_.push_back(open);
  open->step(context);
  Waiting& w = context.wait(s, r, kNever);
  w.kind = Waiting::Kind::polled;
  w.piece = [&context, open, then = std::move(then)](Session& asker) {
    if (!open->step(context)) return false;
    then(asker, open);
    return true;
  };
}

void TableSizes::on_report(NodeId node, std::uint32_t request, std::string_view text) {
  if (round_) round_->on_report(node, request, text);
  for (const auto& weak : surveys_) {
    if (const auto open = weak.lock()) open->on_report(node, request, text);
  }
}

void TableSizes::step(Context& context) {
  const meta::Catalog& c = *context.seen;
  if (!round_ && context.now >= next_round_) {
    next_round_ = context.now + limits::kStatisticsEvery;
    if (!c.tables.empty())
      round_ = std::make_unique<SizeSurvey>(context.seen, all_table_ids(c), SizeSurvey::Depth::background);
  }
  if (round_) {
    if (!round_->step(context)) return;
    for (const auto& [id, size] : round_->sizes()) latest_[id] = size;
    std::erase_if(latest_, [&](const auto& s) { return !s.second.is_complete || c.table(s.first) == nullptr; });
    round_.reset();
    next_round_ = context.now + limits::kStatisticsEvery;
  }
  context.out->wake_at(next_round_);
}

std::vector<view::StatusPage::Table> TableSizes::of_tables(const meta::Catalog& catalog) const {
  std::map<TableId, Amount> with_hidden;
  for (const auto& [id, size] : latest_) {
    if (const meta::Table* t = catalog.table(id)) with_hidden[t->owner != 0 ? t->owner : id].add(size.total());
  }
  std::vector<view::StatusPage::Table> tables;
  for (const auto& [id, t] : catalog.tables) {
    if (t->owner != 0) continue;
    view::StatusPage::Table& table = tables.emplace_back();
    table.name = meta::full_name(*t);
    const auto size = latest_.find(id);
    if (size == latest_.end()) continue;
    table.rows = whole_number(size->second.total().rows);
    table.bytes = whole_number(with_hidden[id].bytes + with_hidden[id].disk_bytes);
  }
  return tables;
}

void TableSizes::keep_forecast(std::uint64_t job, std::vector<view::NodeForecast> nodes) {
  forecasts_[job] = std::move(nodes);
  if (forecasts_.size() > limits::kJobRecordsKept) forecasts_.erase(forecasts_.begin());
}

std::vector<view::NodeForecast> TableSizes::forecast(std::uint64_t job) const {
  const auto found = forecasts_.find(job);
  return found == forecasts_.end() ? std::vector<view::NodeForecast>() : found->second;
}

}  // namespace ndb::mgmt
