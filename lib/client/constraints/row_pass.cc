#include "client/constraints/row_pass.h"

#include <algorithm>

#include "base/check.h"
#include "base/probe.h"
#include "store/long_value.h"

namespace ndb::client {

namespace {
constexpr std::size_t kPassBytes = 128u << 10;  // of a batch's requests and answers, about
constexpr std::size_t kPassOperations = 1024;   // of one request
constexpr std::size_t kPlannedRows = 32;
constexpr std::size_t kCheckedRows = 256;

std::size_t rows_in_any_batch(const meta::Table& t) {
  const meta::Definition& next = t.alteration.target;
  if (!next) return kPassOperations;
  const std::size_t operations = std::max<std::size_t>(t.alteration.tables.size() + next->foreign.size(), 1);
  const std::size_t rows = std::max<std::size_t>(kPassOperations / operations, 1);
  // The checks of all rows of a batch are evaluated in one step.
  return next->checks.empty() ? rows : std::min({rows, kCheckedRows, Checks(*next).rows_in_a_step()});
}

// Until a batch has shown how wide the rows are.
std::size_t rows_in_first_batch(Rules& rules, const meta::Table& t) {
  std::size_t bytes = rules.of(t.id).shape.image_bytes_max();
  for (const TableId id : t.alteration.tables) bytes += rules.of(id).shape.image_bytes_max();
  return std::max<std::size_t>(kPassBytes / bytes, 1);
}
}  // namespace

RowPass::RowPass(const std::shared_ptr<Rules>& rules, const meta::Job& job)
    : table_(job.table),
      phase_(job.phase),
      scanned_(rules->catalog().tables.at(phase_ == meta::Phase::cleaning ? job.retired.front() : table_)),
      shape_(*store::RowShape::make(*scanned_)) {
  const meta::Table& t = *rules->catalog().table(table_);
  rows_max_ = rows_in_any_batch(t);
  fitting_rows_ = std::min(rows_max_, rows_in_first_batch(*rules, t));
  for (std::size_t c = 0; c < scanned_->columns.size(); c++) {
    if (t.column(scanned_->columns[c].name) < 0) dropped_.push_back(static_cast<std::uint16_t>(c));
  }
}

void RowPass::add(Bytes image) {
  store::KeyBuffer buffer;
  if (phase_ != meta::Phase::cleaning) return void(fresh_.emplace_back(shape_.key_of(image, buffer)));
  for (const std::uint16_t c : dropped_) {
    const store::Value v = shape_.get(image, c);
    if (!v.reference) continue;
    const store::LongValue value = *store::LongValue::of(v.bytes);
    for (std::uint64_t part = 1; part <= value.parts(); part++) fresh_.push_back(store::side_key(value.id, part));
  }
}

void RowPass::repeat_scan() {
  fresh_.clear();
  result_.rows = 0;
}

std::unique_ptr<PassBatch> RowPass::begin(const std::shared_ptr<Rules>& rules, std::size_t rows_max) {
  using Method = PassBatch::Method;
  if (!has_keys()) return nullptr;
  std::deque<std::string>& from = !locked_.empty() ? locked_ : !doubtful_.empty() ? doubtful_ : fresh_;
  const Method method = phase_ == meta::Phase::cleaning   ? Method::remove_parts
                        : &from != &fresh_                ? Method::plan
                        : phase_ == meta::Phase::deciding ? Method::compare
                        : meets_copies_                   ? Method::look_first
                                                          : Method::insert;
  const std::size_t planned = std::clamp<std::size_t>(rows_max_ / 8, 1, kPlannedRows);  // it tests a row repeatedly
  const std::size_t most =
      &from == &locked_ ? 1 : batch_rows(&from == &fresh_ ? rows_max : std::min(rows_max, planned));
  const auto last = from.begin() + static_cast<std::ptrdiff_t>(std::min(most, from.size()));
  std::vector<std::string> keys(std::make_move_iterator(from.begin()), std::make_move_iterator(last));
  from.erase(from.begin(), last);
  under_way_++;
  const Intent intent = phase_ == meta::Phase::copying ? Intent::fill : Intent::verify;
  return std::make_unique<PassBatch>(rules, table_, intent, method, std::move(keys));
}

std::unique_ptr<PassBatch> RowPass::begin(const std::shared_ptr<Rules>& rules, std::span<const Bytes> images) {
  NDB_CHECK(!has_keys());
  for (const Bytes image : images) add(image);
  auto batch = begin(rules, images.size());
  if (batch && batch->method() == PassBatch::Method::compare) batch->skip_reading(images);
  return batch;
}

bool RowPass::end(const PassBatch& batch, Error error) {
  NDB_CHECK(under_way_ > 0);
  under_way_--;
  const std::size_t rows = batch.keys().size();
  if (error == Error::memory_full || error == Error::tablespace_full || error == Error::row_damaged ||
      (error == Error::txn_too_large && rows == 1)) {
    result_.obstacle = error;
    return false;
  }
  if (error != Error::ok) {
    repeat(batch, error);
    return error != Error::unique_violation && error != Error::lock_timeout;
  }
  result_.rows += rows - std::min(rows, batch.locked().size() + batch.postponed().size() + batch.doubtful().size());
  fresh_.insert(fresh_.end(), batch.postponed().begin(), batch.postponed().end());
  locked_.insert(locked_.end(), batch.locked().begin(), batch.locked().end());
  doubtful_.insert(doubtful_.end(), batch.doubtful().begin(), batch.doubtful().end());
  for (const Failure& f : batch.misfits()) result_.add(f);
  const std::size_t fitting = kPassBytes * rows / std::max<std::size_t>(batch.bytes(), 1);
  fitting_rows_ = std::clamp<std::size_t>(fitting, 1, std::min(rows_max_, 2 * fitting_rows_));
  return false;
}

// A conflict sends the keys on to the next method. Any other error may be one of size, so the batches get smaller.
void RowPass::repeat(const PassBatch& batch, Error error) {
  using Method = PassBatch::Method;
  const bool conflict = error == Error::unique_violation || error == Error::lock_timeout;
  const Method method = batch.method();
  if (conflict && method == Method::insert) NDB_PROBE("client.pass_meets_copies");
  if (!conflict) NDB_PROBE("client.pass_repeats_batch");
  meets_copies_ = meets_copies_ || conflict;
  if (!conflict) fitting_rows_ = std::min(fitting_rows_, (batch.keys().size() + 1) / 2);
  std::deque<std::string>& to = method == Method::plan                     ? locked_
                                : conflict && method == Method::look_first ? doubtful_
                                                                           : fresh_;
  to.insert(to.end(), batch.keys().begin(), batch.keys().end());
}

bool nodes_make_pass(const meta::Job& job) { return job.phase != meta::Phase::cleaning; }

Placement::Placement(const meta::Table& t) {
  const meta::Distribution& d = t.distribution;
  map_ = past_commit_point(d.phase) && !d.next.empty() ? d.next : d.map;
  Writer all;
  std::vector<bool> has_buckets(map_.fragments());
  for (const FragmentId f : map_) {
    all.u16(f);
    has_buckets[f] = true;
  }
  id_ = block_hash(all.view());
  for (std::size_t f = 0; f < has_buckets.size(); f++) {
    if (has_buckets[f]) fragments_.push_back(static_cast<FragmentId>(f));
  }
}

}  // namespace ndb::client
