#include "txn/monitoring/bucket_census.h"

#include <algorithm>

#include "base/text.h"
#include "base/work.h"
#include "store/text.h"

namespace ndb::txn {

namespace {

constexpr std::uint64_t kCensusUnits = 2048;  // of work, in one step
constexpr std::size_t kCensusRows = 512;      // scanned at once
constexpr std::uint64_t kSampleOfEqualRows = 4096, kSampleMax = 128 << 10;
constexpr std::size_t kCensusKeyBytes = 200;  // of its text

// "shop=3"
std::string partition_key_as_text(const TableState& table, Bytes key) {
  std::string text;
  for (const std::uint16_t number : table.table->primary_key) {
    const meta::Column& column = table.table->columns[number];
    const store::Value value = table.shape.next_of_key(key, number);
    if (std::ranges::count(table.table->distribution_key, number) == 0) continue;
    text += (text.empty() ? "" : ", ") + column.name + "=";
    if (is_binary(column.type)) {
      store::put_hex(value.bytes, &text);
    } else {
      store::value_to_text(column, value, &text);
    }
  }
  return text.substr(0, kCensusKeyBytes);
}

}  // namespace

void BucketCensus::request(TableId table, std::uint64_t report) {
  tables_[table].report = report;
  if (std::ranges::count(queue_, table) != 0) return;
  tables_[table].text.clear();
  queue_.push_back(table);
  is_busy_ = true;
}

void BucketCensus::forget_before(std::uint64_t report) {
  std::erase_if(tables_, [&](const auto& table) { return table.second.report < report; });
}

std::string BucketCensus::text() const {
  std::string all;
  for (const auto& [id, lines] : tables_) all += lines.text;
  return all;
}

void BucketCensus::next_fragment() {
  fragment_++;
  cursor_ = 0;
  buckets_ = std::vector<Sample>();
  all_ = {};
  shortest_ = SIZE_MAX;
  longest_ = 0;
}

void BucketCensus::step(Replicas& replicas) {
  const work::Doing doing("measuring buckets");
  const std::uint64_t until = work::meter.units + kCensusUnits;
  while (!queue_.empty() && work::meter.units < until) {
    work::add(1);
    const TableState* table = replicas.table(queue_.front());
    if (table == nullptr || fragment_ >= table->replicas.size()) {
      next_fragment();
      fragment_ = 0;
      queue_.pop_front();
      continue;
    }
    Replica* r = replicas.find({queue_.front(), fragment_});
    if (r != nullptr && r->role == Role::primary && r->rows.rows() != 0) {
      if (!sample_some(*r)) continue;
      tables_[queue_.front()].text += lines_of(*r);
    }
    next_fragment();
  }
  is_busy_ = !queue_.empty();
}

bool BucketCensus::sample_some(Replica& r) {
  buckets_.resize(limits::kBuckets);
  std::vector<store::RowRef> found;
  cursor_ = r.rows.scan(cursor_, found, kCensusRows);
  const bool is_partitioned = !r.table.table->distribution_key.empty();
  store::KeyBuffer buffer;
  for (const store::RowRef ref : found) {
    const store::Row& row = *r.rows.row(ref);
    const Bytes key = r.rows.key_of(ref, buffer);
    const std::uint64_t hash = r.table.shape.hash(key);
    const std::size_t whole = store::Fragment::bytes_of(row);
    Sample& bucket = buckets_[meta::bucket_of(hash)];
    for (Sample* sample : {&bucket, &all_}) {
      sample->rows++;
      sample->bytes += store::Slab::rounded(sizeof(store::Row) + row.bytes);
      sample->disk_bytes += row.remnant() ? whole : 0;
    }
    shortest_ = std::min(shortest_, whole);
    longest_ = std::max(longest_, whole);
    if (!is_partitioned) continue;
    if (bucket.votes == 0) {
      bucket.candidate = static_cast<std::uint32_t>(hash);
      bucket.key = key;
    }
    bucket.votes = bucket.candidate == static_cast<std::uint32_t>(hash) ? bucket.votes + 1 : bucket.votes - 1;
  }
  if (cursor_ == store::kScanEnd || all_.rows >= kSampleMax) return true;
  if (all_.rows < kSampleOfEqualRows || longest_ - shortest_ > shortest_ / 16) return false;
  // A few long rows that the sample has missed would show in the fragment's total.
  const std::uint64_t expected = (all_.bytes + all_.disk_bytes) * r.rows.rows() / all_.rows;
  return r.rows.row_bytes() + r.rows.disk_bytes() <= expected + expected / 32;
}

std::string BucketCensus::lines_of(const Replica& r) const {
  if (all_.rows == 0) return {};
  std::string text = fmt::format("buckets.{}.{}=", r.ref.table, r.ref.fragment);
  std::uint64_t most = 0;
  std::uint16_t largest = 0;
  for (std::uint16_t b = 0; b < limits::kBuckets; b++) {
    const std::uint64_t rows = r.rows.bucket_sum(b).rows;
    if (rows == 0) continue;
    const Sample& sample = buckets_[b].rows != 0 ? buckets_[b] : all_;
    const std::uint64_t bytes = sample.bytes * rows / sample.rows, disk_bytes = sample.disk_bytes * rows / sample.rows;
    fmt::format_to(std::back_inserter(text), "{}:{}:{}:{} ", b, rows, bytes, disk_bytes);
    if (bytes + disk_bytes <= most) continue;
    most = bytes + disk_bytes;
    largest = b;
  }
  work::add(limits::kBuckets / 16 + text.size() / 16);
  text += '\n';
  const std::string& key = buckets_[largest].key;
  if (key.empty() || !r.table.shape.valid_key(key)) return text;
  text += fmt::format("key.{}.{}={} ", r.ref.table, r.ref.fragment, largest);
  for (const char c : partition_key_as_text(r.table, key)) text += fmt::format("{:02x}", static_cast<std::uint8_t>(c));
  return text + '\n';
}

}  // namespace ndb::txn
