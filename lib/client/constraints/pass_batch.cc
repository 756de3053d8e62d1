#include "client/constraints/pass_batch.h"

#include <algorithm>

#include "base/check.h"
#include "base/probe.h"
#include "base/work.h"

namespace ndb::client {

namespace {
constexpr std::uint64_t kCheckUnits = 2048;  // of work, for the rows of one batch
}  // namespace

PassBatch::PassBatch(std::shared_ptr<Rules> rules, TableId table, Intent intent, Method method,
                     std::vector<std::string> keys)
    : rules_(std::move(rules)), table_(table), method_(method), keys_(std::move(keys)) {
  const TableRules& t = rules_->of(table_);
  commits_ = method_ == Method::remove_parts;
  const wire::Op read = method_ == Method::compare ? wire::Op::read : wire::Op::read_shared;
  for (const std::string& key : keys_) {
    if (commits_)
      add(wire::Op::remove, t.table.side, key_hash(key), key, wire::kIfExists);
    else
      add(read, table_, t.shape.hash(key), key, wire::kNoWait);
  }
  if (method_ != Method::plan) return;
  plan_ = std::make_unique<WritePlan>(rules_, intent, request_.view());
  follow_plan();
}

void PassBatch::add(wire::Op op, TableId table, std::uint64_t hash, Bytes key, std::uint8_t flags) {
  request_.put(wire::Operation{op, flags, static_cast<std::uint16_t>(key.size()), 0, table, hash});
  request_.raw(key);
  count_++;
}

void PassBatch::take(Bytes results) {
  request_.clear();
  count_ = 0;
  if (plan_) {
    plan_->take_rows(results);
    follow_plan();
  } else if (sources_.empty()) {
    std::vector<Bytes> images;
    images.reserve(keys_.size());
    Reader r(results);
    for (const std::string& key : keys_) {
      const auto head = r.get<wire::OpResult>();
      images.push_back(r.raw(head.bytes));
      if (head.error != Error::lock_timeout) continue;
      NDB_PROBE("client.pass_meets_lock");
      locked_.push_back(key);
    }
    take_sources(images);
  } else {
    take_derived(results);
  }
  bytes_ = std::max({bytes_, results.size(), request_.size()});
}

void PassBatch::skip_reading(std::span<const Bytes> images) {
  NDB_CHECK(method_ == Method::compare);
  NDB_CHECK(sources_.empty());
  request_.truncate(sizeof(wire::Operation) + keys_.front().size());
  count_ = 1;
  anchored_ = true;
  take_sources(images);
  for (const Bytes image : images.first(keys_.size())) bytes_ += image.size();
  bytes_ = std::max({bytes_, request_.size(), derived_.inserts.size()});
}

void PassBatch::follow_plan() {
  commits_ = plan_->advance() == WritePlan::Need::nothing;
  request_.clear();
  count_ = plan_->write_request(request_);
  if (!commits_) return;
  locked_ = plan_->findings().locked;
  misfits_ = plan_->findings().misfits;
}

// An empty image: the row is gone, or locked.
void PassBatch::take_sources(std::span<const Bytes> images) {
  const TableRules& t = rules_->of(table_);
  LongTexts no_parts([](TableId, std::uint64_t, std::uint64_t, std::uint64_t) { return std::nullopt; });
  // A batch that waited for another one with the same values could close a circle of locks.
  derived_.flags = wire::kPlanned | wire::kNoWait;
  sources_.reserve(keys_.size());
  work::add(keys_.size());
  const std::uint64_t enough = work::meter.units + kCheckUnits;
  for (std::size_t i = 0; i < keys_.size(); i++) {
    if (images[i].empty()) continue;
    const std::size_t begin = derived_.inserts.size(), count = derived_.count;
    if (work::meter.units > enough) {
      postponed_.push_back(keys_[i]);
    } else if (!derive(t, images[i], no_parts)) {
      doubtful_.push_back(keys_[i]);
    } else if (derived_.count > count) {
      sources_.push_back({i, begin, derived_.inserts.size(), derived_.count - count});
    }
  }
  commits_ = method_ == Method::insert || sources_.empty();
  if (method_ == Method::insert) {
    std::swap(request_, derived_.inserts);
    count_ = derived_.count;
    return;
  }
  for (const Source& s : sources_) {
    Reader operations(operations_of(s));
    do {
      const auto op = operations.get<wire::Operation>();
      add(wire::Op::read, op.table, op.hash, operations.raw(op.key_bytes));
      operations.raw(op.payload_bytes);
    } while (method_ == Method::compare && operations.left() > 0);
  }
}

// False: the row needs a plan, and nothing was added.
bool PassBatch::derive(const TableRules& t, Bytes image, LongTexts& texts) {
  std::vector<RowName> parents;
  for (const Reference& ref : t.parents) {
    const bool is_tested = ref.pending && !ref.key->to_index && method_ == Method::compare;
    auto parent = is_tested ? ref.parent_of(t.shape, image) : std::nullopt;
    if (parent && parent->key.empty()) return false;
    if (parent) parents.push_back(std::move(*parent));
  }
  if (!t.derive_next(image, texts, derived_)) return false;
  for (const RowName& parent : parents) derived_.add(wire::Op::read, parent.table, parent.hash, parent.key, {});
  return true;
}

// A row has all its derived rows or none, so the first one tells whether it has been copied.
void PassBatch::take_derived(Bytes results) {
  commits_ = true;
  Reader r(results);
  if (anchored_) r.raw(r.get<wire::OpResult>().bytes);
  for (const Source& s : sources_) {
    Reader operations(operations_of(s));
    bool right = true;
    Bytes there;
    do {
      const auto op = operations.get<wire::Operation>();
      operations.raw(op.key_bytes);
      const Bytes wanted = operations.raw(op.payload_bytes);
      there = r.raw(r.get<wire::OpResult>().bytes);
      right = right && (op.kind == wire::Op::read ? !there.empty() : there == wanted);
    } while (method_ == Method::compare && operations.left() > 0);
    if (right) continue;
    if (method_ == Method::look_first && there.empty()) {
      request_.raw(operations_of(s));
      count_ += s.count;
    } else {
      NDB_PROBE("client.pass_doubts_row");
      doubtful_.push_back(keys_[s.key]);
    }
  }
}

}  // namespace ndb::client
