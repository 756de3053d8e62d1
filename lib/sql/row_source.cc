#include "sql/row_source.h"

#include <algorithm>
#include <utility>

namespace ndb::sql {

namespace {
constexpr std::size_t kPieceBytes = 1u << 20;
constexpr std::size_t kFirstInOrder = 1024;  // of rows in the order of an index; most owners want a few
constexpr std::size_t kLockedRows = 256;     // locked in one step
constexpr int kStartsMax = 8;                // of a scan whose first rows change their order before they are locked

void put_row(std::string* out, Bytes image) {
  const auto n = static_cast<std::uint32_t>(image.size());
  out->append(reinterpret_cast<const char*>(&n), sizeof n);
  out->append(image);
}
}  // namespace

void RowSource::nothing() {
  at_end_ = true;
  scan_over_ = true;
  counting_ = false;
  copy_ = nullptr;
  pending_.clear();
  at_ = 0;
}

Failure RowSource::by_key(Bytes key) {
  nothing();
  if (const auto* mine = state_.own(table_.id(), key)) {
    if (*mine) {
      one_ = **mine;
      image_ = one_;
      at_end_ = false;
    }
    return {};
  }
  Result<bool> found(false);
  if (!locks()) {
    found = state_.cluster->read(table_, key, &one_);
  } else {
    state_.begin();
    if (Failure f = state_.flush()) return f;
    found = state_.transaction->read_key(table_, key, &one_, client::Lock::exclusive);
    if (found && holds_ && !*found && state_.reading_only) state_.absent.emplace(table_.id(), key);
    if (found && holds_ && *found && state_.absent.contains({table_.id(), std::string(key)}))
      return {Error::row_changed, {}};
  }
  if (!found) return found.failure();
  image_ = one_;
  at_end_ = !*found;
  return {};
}

Failure RowSource::by_unique(std::size_t index, client::Values values) {
  nothing();
  Result<bool> found(false);
  if (!locks()) {
    found = state_.cluster->read_unique(table_, index, values, &one_);
  } else {
    state_.begin();
    if (Failure f = state_.flush()) return f;
    found = state_.transaction->read_unique(table_, index, values, &one_, client::Lock::exclusive);
  }
  if (!found) return found.failure();
  image_ = one_;
  store::KeyBuffer buffer;
  at_end_ = !*found || state_.own(table_.id(), table_.shape().key_of(image_, buffer)) != nullptr;
  return {};
}

Failure RowSource::need_image() {
  if (!counting_) return {};
  Failure f = scan({});
  for (; !f && !at_end_ && passed_ > 0; passed_--) f = next();
  return !f && at_end_ ? Failure{Error::row_changed, {}} : f;
}

Failure RowSource::sort_behind(std::size_t columns) {
  std::vector<std::pair<std::string, std::string>> rows;
  store::SortBuffer buffer;
  while (!at_end_) {
    const std::size_t skipped = order_->beginning(image_, columns, buffer).size();
    rows.emplace_back(order_->sort_key(image_, buffer).substr(skipped), image_);
    if (Failure f = next()) return f;
  }
  std::sort(rows.begin(), rows.end());
  if (options_.range->descending) std::reverse(rows.begin(), rows.end());
  nothing();
  for (const auto& row : rows) put_row(&pending_, row.second);
  return next();
}

Failure RowSource::count_only() {
  nothing();
  counting_ = true;
  passed_ = 0;
  auto n = state_.cluster->count(table_);
  if (!n) return n.failure();
  counted_ = *n;
  if (state_.counted) state_.counted = std::exchange(counted_, 0);
  at_end_ = counted_ == 0;
  image_ = {};
  return {};
}

void RowSource::copied(TableCopy& copy, std::vector<std::uint16_t> columns, std::string stored,
                       const std::string& filter) {
  nothing();
  copy_ = &copy;
  copied_row_ = TableCopy::kNone;
  equal_columns_ = std::move(columns);
  equal_ = std::move(stored);
  if (equal_columns_.empty()) copy_filter_ = *store::Filter::parse(filter, table_.shape());
  next_copied();
}

void RowSource::next_copied() {
  at_end_ = true;
  if (!equal_columns_.empty()) {
    copied_row_ = copy_->find(equal_columns_, equal_, copied_row_);
    if (copied_row_ == TableCopy::kNone) return;
    image_ = copy_->image(copied_row_);
    at_end_ = false;
    return;
  }
  while (++copied_row_ < copy_->rows()) {  // kNone + 1 is 0
    image_ = copy_->image(copied_row_);
    at_end_ = !copy_filter_.matches(image_);
    if (!at_end_) return;
  }
}

Failure RowSource::scan(client::ScanOptions options, const store::SortOrder* order, bool sorted) {
  nothing();
  order_ = sorted ? order : nullptr;
  options_ = std::move(options);
  if (locks()) {
    state_.begin();
    if (Failure f = state_.flush()) return f;
  }
  for (int starts = 1;; starts++) {
    scan_over_ = false;
    set_own_aside(order);
    if (Failure f = start_scan()) return f;
    Failure f = next();
    if (f.error != Error::row_changed || starts == kStartsMax || !locks() || !state_.transaction->open()) return f;
    nothing();
  }
}

Failure RowSource::start_scan() {
  piece_ = 0;
  auto s = state_.cluster->scan(table_, options_);
  if (!s) return s.failure();
  scan_.emplace(std::move(*s));
  return {};
}

Failure RowSource::next() {
  if (copy_ != nullptr) {
    next_copied();
    return {};
  }
  if (counting_) {
    passed_++;
    at_end_ = --counted_ == 0;
    return {};
  }
  while (true) {
    if (pending_.size() - at_ >= sizeof(std::uint32_t)) {
      const auto n = load<std::uint32_t>(pending_.data() + at_);
      image_ = Bytes(pending_).substr(at_ + sizeof n, n);
      at_ += sizeof n + n;
      const Result<bool> exists = bring_up_to_date();
      if (exists && !*exists) continue;
      at_end_ = !exists;
      return exists.failure();
    }
    if (scan_over_) {
      at_end_ = true;
      return {};
    }
    pending_.clear();
    at_ = 0;
    if (Failure f = more()) return f;
  }
}

// The transaction may have changed the row since it was put into pending_, or have ended. False: the row is gone.
Result<bool> RowSource::bring_up_to_date() {
  if (own_keys_.empty() && !state_.changed.contains(table_.id())) return true;
  store::KeyBuffer buffer;
  const std::string key(table_.shape().key_of(image_, buffer));
  const auto* mine = state_.own(table_.id(), key);
  if (mine == nullptr && !own_keys_.contains(key)) return true;
  const Result<bool> exists = mine != nullptr ? mine->has_value() : state_.cluster->read(table_, key, &one_);
  if (mine != nullptr && *exists) one_ = **mine;
  image_ = one_;
  return exists;
}

Failure RowSource::more() {
  piece_ = !options_.range ? kPieceBytes : std::clamp(2 * piece_, kFirstInOrder, kPieceBytes);
  std::size_t rows = 0;
  Bytes image;
  store::KeyBuffer buffer;
  while (pending_.size() < piece_ && (!locks() || rows < kLockedRows)) {
    if (state_.interrupted) return {Error::cancelled, "interrupted"};
    auto more = scan_->next(&image);
    if (!more) return more.failure();
    if (!*more) {
      scan_over_ = true;
      scan_.reset();
      break;
    }
    if (!own_keys_.empty() && own_keys_.contains(table_.shape().key_of(image, buffer))) continue;
    if (order_ != nullptr && !own_.empty()) {
      store::SortBuffer sort_buffer;
      add_own_before(order_->sort_key(image, sort_buffer));
    }
    put_row(&pending_, image);
    rows++;
  }
  if (Failure f = locks() ? lock_pending() : Failure{}) return f;
  if (scan_over_) add_own_before({});
  return {};
}

Failure RowSource::lock_pending() {
  state_.begin();
  if (Failure f = state_.flush()) return f;
  std::string locked;
  store::KeyBuffer buffer;
  for (std::size_t at = 0; at < pending_.size();) {
    const auto n = load<std::uint32_t>(pending_.data() + at);
    const Bytes key = table_.shape().key_of(Bytes(pending_).substr(at + sizeof n, n), buffer);
    if (Failure f = state_.transaction->add(wire::Op::read_exclusive, table_, key)) return f;
    at += sizeof n + n;
  }
  if (pending_.empty()) return {};
  Reader seen(pending_);
  bool moved = false;
  Failure f = state_.transaction->execute([&](Error e, Bytes image) {
    const Bytes before = seen.bytes32();
    if (e != Error::ok) return;  // gone meanwhile: no row
    moved = moved || (order_ != nullptr && !order_->same(before, image));
    put_row(&locked, image);
  });
  pending_ = std::move(locked);
  return !f && moved ? Failure{Error::row_changed, {}} : f;
}

void RowSource::set_own_aside(const store::SortOrder* order) {
  own_.clear();
  own_keys_ = {};
  const auto changed = state_.changed.find(table_.id());
  if (changed == state_.changed.end()) return;
  own_keys_ = changed->second.keys();
  if (const auto& r = options_.range) {
    own_ = changed->second.between(*order, {r->first, r->behind_first}, {r->last, r->behind_last});
  } else {
    const Result<store::Filter> filter = store::Filter::parse(options_.filter, table_.shape());
    for (const auto& [key, entry] : changed->second.all()) {
      if (entry.row && (!filter || filter->matches(*entry.row))) own_.emplace_back(Bytes(), *entry.row);
    }
  }
  if (order_ == nullptr || !options_.range->descending) std::reverse(own_.begin(), own_.end());
}

void RowSource::add_own_before(Bytes sort_key) {
  while (!own_.empty() && (sort_key.empty() || (Bytes(own_.back().first) < sort_key) != options_.range->descending)) {
    put_row(&pending_, own_.back().second);
    own_.pop_back();
  }
}

}  // namespace ndb::sql
