#include "handler/row_source.h"

#include <algorithm>
#include <utility>

#include "client/constraints/unique_key.h"

namespace ndb::handler {

namespace {
constexpr std::size_t kPieceBytes = 1u << 20;
constexpr std::size_t kFirstInOrder = 1024;  // of rows in the order of an index; most owners want a few
constexpr std::size_t kRowsUninterrupted = 64;
constexpr std::uint32_t kBatchesAhead = 12;
constexpr int kStartsMax = 8;  // of a scan whose first rows change their order before they are locked

// A filter that does not parse lets every row pass. The data nodes refuse a scan that has it.
store::Filter filter_or_none(Bytes code, const store::RowShape& shape) {
  Result<store::Filter> filter = store::Filter::parse(code, shape);
  return filter ? std::move(*filter) : store::Filter();
}

}  // namespace

void RowSource::Queue::push(Bytes image) {
  const auto n = static_cast<std::uint32_t>(image.size());
  rows_.append(reinterpret_cast<const char*>(&n), sizeof n);
  rows_.append(image);
}

Bytes RowSource::Queue::pop() {
  const auto n = load<std::uint32_t>(all().data() + at_);
  at_ += sizeof n + n;
  return all().substr(at_ - n, n);
}

void RowSource::Queue::clear() {
  rows_.clear();
  borrowed_ = {};
  at_ = 0;
}

void RowSource::nothing() {
  committed_ = reads_newest() ? x_.read_view().newest() : x_.read_view().committed();
  pieces_.reset();
  conflicts_.reset();
  own_ = {};
  merge_.reset();
  shadowed_.reset();
  at_end_ = true;
  scan_over_ = true;
  counting_ = false;
  copy_ = nullptr;
  reversed_rows_ = {};
  with_lock_.reset();
  scanned_.clear();
  ready_.clear();
  ahead_.reset();
}

// ---- one row

Failure RowSource::found(const Result<bool>& found) {
  image_ = one_;
  at_end_ = !found || !*found;
  if (x_.read_view().conflicts() != nullptr && !at_end_ && !reads_newest()) note_row_of_snapshot();
  return found.failure();
}

Failure RowSource::by_key(Bytes key, Fetched fetched) {
  nothing();
  if (const auto* mine = x_.writes().own(table_.id(), key)) {
    one_ = mine->value_or("");
    const bool opens_snapshot =
        !reads_newest() && x_.locks_ranges() && !x_.read_view().has_moment() && !x_.read_view().has_snapshot();
    if (opens_snapshot) {
      if (const Result<Epoch> moment = x_.read_view().fix_moment(); !moment) return moment.failure();
    }
    return found(mine->has_value());
  }
  if (fetched || locks()) return found(fetched ? take_one(*fetched) : lock_one(key));
  const auto read = [&] { return committed_.read(table_, key, &one_); };
  return found(locking_.alone ? read_alone([&] { return x_.cluster().read_settled(table_, key, &one_); }, read)
                              : read());
}

Result<bool> RowSource::take_one(Bytes fetched) {
  one_ = fetched.empty() ? fetched : Reader(fetched).bytes32();
  return !one_.empty();
}

// Null: the transaction does not remember a sufficient lock on the key. Empty: it has no row.
const std::string* RowSource::recalled(const client::Table& table, Bytes key) const {
  if (!locking_.recalls) return nullptr;
  const std::string* held = x_.locks().held(table, key, locking_.lock);
  if (held != nullptr || !locking_.shares_absent_keys) return held;
  held = x_.locks().held(table, key, client::Lock::shared);
  return held != nullptr && held->empty() ? held : nullptr;
}

Result<bool> RowSource::lock_one(Bytes key) {
  const std::string* held = recalled(table_, key);
  one_ = held != nullptr ? Bytes(*held) : Bytes();
  const LockSet::Key wanted{&table_, key, locking_.lock};
  if (Failure f = held != nullptr ? Failure{} : x_.locks().lock({&wanted, 1}, locking_, [&](std::size_t, Bytes image) {
        one_ = image;
      }))
    return f;
  if (one_.empty() && locking_.wait == client::Wait::skip) return false;  // it may only be locked
  if (Failure f = check_locked(key, one_)) return f;
  return !one_.empty();
}

// One row is one moment, and needs no snapshot unless it has long values.
Result<bool> RowSource::read_alone(const std::function<Result<bool>()>& settled,
                                   const std::function<Result<bool>()>& in_moment) {
  if (x_.reads_moments() && !x_.read_view().has_moment() && !x_.read_view().has_snapshot()) {
    Result<bool> exists = settled();
    const bool has_references = exists && *exists && table_.definition().has_long_values() &&
                                one_.find(store::kReferenceMark) != std::string::npos;
    if (!has_references && exists.error() != Error::row_changed) return exists;
  }
  committed_ = x_.read_view().committed();
  return in_moment();
}

Failure RowSource::read_value(const store::Value& value, const std::function<void(Bytes)>& take) const {
  store::KeyBuffer buffer;
  const bool is_own =
      x_.writes().has_changes() && x_.writes().own(table_.id(), table_.shape().key_of(image_, buffer)) != nullptr;
  return (is_own ? x_.read_view().newest() : committed_).read_value(table_, value, take);
}

Failure RowSource::by_unique(std::size_t index, client::Values values, Fetched fetched) {
  nothing();
  if (Failure f = locks() && !locking_.recalls ? x_.locks().flush_for_locks() : Failure{})
    return f;  // its cascades may change the row
  if (OwnRows* own = x_.writes().changed(table_.id())) {
    Writer key;
    if (const Error e = encode_unique_key(table_, index, values, key); e != Error::ok) return {e, {}};
    if (const auto keys = own->with(table_, index, key.view()); !keys.empty()) return by_key(*keys.begin());
  }
  return by_unique_unchanged(index, values, fetched);
}

Result<bool> RowSource::lock_unique(std::size_t index, client::Values values) {
  const client::Table& hidden = table_.unique()[index];
  Writer index_key, key;
  if (const Error e = encode_unique_key(table_, index, values, index_key); e != Error::ok) return e;
  const std::string* held = recalled(hidden, index_key.view());
  std::string index_row;
  if (held == nullptr && locking_.wait == client::Wait::wait && x_.locks().shares_absent_keys(locking_)) {
    const LockSet::Key wanted{&hidden, index_key.view(), locking_.lock};
    if (Failure f = x_.locks().lock({&wanted, 1}, locking_, [&](std::size_t, Bytes image) { index_row = image; }))
      return f;
    held = &index_row;
  }
  if (held != nullptr) {
    if (held->empty()) return false;
    if (const Error e = key_in(table_, index, *held, &key); e != Error::ok) return e;
    return x_.writes().own(table_.id(), key.view()) != nullptr ? Result<bool>(false) : lock_one(key.view());
  }
  x_.begin();
  if (Failure f = x_.locks().flush_for_locks()) return f;
  Result<bool> exists = x_.client().read_unique(table_, index, values, &one_, locking_.lock, locking_.wait);
  store::KeyBuffer buffer;
  if (!exists) return exists;
  const bool locks_index = locking_.wait == client::Wait::wait;
  if (!*exists) {
    if (locking_.wait != client::Wait::skip) x_.locks().note_lock(hidden, index_key.view(), {}, locking_);
    return false;
  }
  const Bytes row_key = table_.shape().key_of(one_, buffer);
  x_.locks().note_lock(table_, row_key, one_, locking_);
  ProvisionalLocks* provisional = locking_.provisional ? x_.locks().provisional_locks() : nullptr;
  if (provisional != nullptr && locks_index) provisional->add(table_, row_key, hidden, index_key.view(), locking_.lock);
  if (Failure f = check_locked(row_key, one_)) return f;
  return true;
}

Failure RowSource::by_unique_unchanged(std::size_t index, client::Values values, Fetched fetched) {
  nothing();
  const auto read = [&] { return committed_.read_unique(table_, index, values, &one_); };
  const auto settled = [&] { return x_.cluster().read_unique_settled(table_, index, values, &one_); };
  Failure f = found(fetched          ? take_one(*fetched)
                    : locks()        ? lock_unique(index, values)
                    : locking_.alone ? read_alone(settled, read)
                                     : read());
  store::KeyBuffer buffer;
  at_end_ = at_end_ || x_.writes().own(table_.id(), table_.shape().key_of(image_, buffer)) != nullptr;
  return f;
}

// ---- counts

Failure RowSource::count_only() {
  nothing();
  counting_ = true;
  passed_ = 0;
  auto n = committed_.count(table_);
  if (!n) return n.failure();
  counted_ = *n;
  at_end_ = counted_ == 0;
  image_ = {};
  return {};
}

std::uint64_t RowSource::take_count() {
  at_end_ = true;
  return std::exchange(counted_, 0);
}

Failure RowSource::need_image() {
  if (!counting_) return {};
  Failure f = scan({});
  for (; !f && !at_end_ && passed_ > 0; passed_--) f = next();
  return !f && at_end_ ? Failure{Error::row_changed, {}} : f;
}

// ---- rows in memory

void RowSource::copied(TableCopy& copy, std::vector<std::uint16_t> columns, std::string stored,
                       const std::string& filter) {
  nothing();
  copy_ = &copy;
  copied_row_ = TableCopy::kNone;
  equal_columns_ = std::move(columns);
  equal_ = std::move(stored);
  if (equal_columns_.empty()) filter_ = filter_or_none(filter, table_.shape());
  next_copied();
}

std::uint32_t RowSource::following_copied(std::uint32_t row) const {
  if (!equal_columns_.empty()) return copy_->find(equal_columns_, equal_, row);
  while (++row < copy_->rows()) {  // kNone + 1 is 0
    if (filter_->matches(copy_->image(row))) return row;
  }
  return TableCopy::kNone;
}

void RowSource::next_copied() {
  copied_row_ = following_copied(copied_row_);
  at_end_ = copied_row_ == TableCopy::kNone;
  if (!at_end_) image_ = copy_->image(copied_row_);
}

Failure RowSource::looked_up(Bytes rows) {
  nothing();
  own_keys_ = {};
  ready_.assign(rows);
  return next();
}

bool RowSource::preview(const std::function<bool(Bytes)>& each) const {
  if (copy_ != nullptr && !at_end_) {
    for (std::uint32_t row = following_copied(copied_row_); row != TableCopy::kNone; row = following_copied(row)) {
      if (!each(copy_->image(row))) return false;
    }
  }
  for (const Queue* queue : {&ready_, &scanned_}) {
    for (Reader r(queue->rest()); r.left() > 0;) {
      if (!each(r.bytes32())) return false;
    }
  }
  return true;
}

bool RowSource::preview_locked(const EachImage& each) const {
  NDB_CHECK(locks());
  if (!locks_rows()) return preview(each);
  for (Reader r(ready_.rest()); r.left() > 0;) {
    if (!each(r.bytes32())) return false;
  }
  return scanned_.empty();
}

Failure RowSource::given(const std::vector<std::string>& images, client::ScanOptions options, bool sorted) {
  if (Failure f = set_options(std::move(options), sorted)) return f;
  own_keys_ = {};
  SortedRows rows;
  store::SortBuffer buffer;
  for (const std::string& image : images) {
    if (matches(image)) rows.emplace_back(sorted_ ? order_->sort_key(image, buffer) : Bytes(), image);
  }
  return hand_out(std::move(rows));
}

Failure RowSource::scan_fetched(const client::ScanOptions& options, Bytes fetched) {
  const bool has_own = x_.writes().changed(table_.id()) != nullptr,
             descends = options.range && options.range->descending;
  own_keys_ = {};
  nothing();
  if (Failure f = has_own || descends ? set_options(options, true) : Failure{}) return f;
  if (has_own) open_own_rows();
  if (!has_own && !descends) return ready_.borrow(fetched), next();
  SortedRows rows;
  for (; !own_.at_end(); own_.next()) {
    if (rows.size() == kOwnRowsTogether && !locks()) return scan(options, true);  // that merges only what is read
    const OwnRows::Row& row = own_.row();
    if (row && matches(*row)) rows.emplace_back(own_.sort_key(), *row);
  }
  store::KeyBuffer key;
  store::SortBuffer buffer;
  for (Reader r(fetched); r.left() > 0;) {
    const Bytes image = r.bytes32();
    if (!own_keys_.contains(table_.shape(), table_.shape().key_of(image, key)))
      rows.emplace_back(order_->sort_key(image, buffer), image);
  }
  return hand_out(std::move(rows));
}

Failure RowSource::scan_backwards(const IndexCopy& copy, const client::RangeOptions& range) {
  NDB_CHECK(!locks());
  nothing();
  own_keys_ = {};
  reversed_ = &copy;
  reversed_rows_ = copy.find({range.first, range.behind_first}, {range.last, range.behind_last});
  piece_ = 0;
  return next();
}

void RowSource::take_backwards() {
  piece_ = std::clamp(2 * piece_, kFirstInOrder, kPieceBytes);
  ready_.clear();
  while (reversed_rows_.begin != reversed_rows_.end && ready_.bytes() < piece_)
    ready_.push(reversed_->image(--reversed_rows_.end));
}

Failure RowSource::sort_behind(std::size_t columns) {
  SortedRows rows;
  store::SortBuffer buffer;
  while (!at_end_) {
    const std::size_t skipped = order_->beginning(image_, columns, buffer).size();
    rows.emplace_back(order_->sort_key(image_, buffer).substr(skipped), image_);
    if (Failure f = next()) return f;
  }
  return hand_out(std::move(rows));
}

Failure RowSource::hand_out(SortedRows rows) {
  if (sorted_) std::sort(rows.begin(), rows.end());
  if (sorted_ && options_.range->descending) std::reverse(rows.begin(), rows.end());
  nothing();
  for (const auto& row : rows) ready_.push(row.second);
  return next();
}

// ---- scans

Failure RowSource::set_options(client::ScanOptions options, bool sorted) {
  nothing();
  options_ = std::move(options);
  may_use_directory_ = options_.uses_directory;
  if (locks()) options_.uses_directory = false;
  filter_.reset();
  order_ = nullptr;
  sorted_ = sorted && options_.range;
  if (!options_.range) return {};
  for (const auto& order : table_.orders()) {
    if (order->id() == options_.range->index) order_ = order.get();
  }
  return {order_ == nullptr ? Error::no_such_index : Error::ok, {}};
}

Failure RowSource::scan(client::ScanOptions options, bool sorted) {
  if (Failure f = set_options(std::move(options), sorted)) return f;
  if (locks()) {
    x_.begin();
    if (Failure f = x_.locks().flush_for_locks()) return f;
  }
  locked_first_.clear();
  const bool has_level = has_isolation_level();
  if (locks() && has_level) options_.columns.clear();  // no later read brings the whole row
  if (locks() && x_.locks_ranges() && locking_.wait != client::Wait::skip) {
    Result<client::ScanOptions> rest = skip_shadowed_prefix(true);
    if (!rest) return rest.failure();
    pieces_.emplace(x_, table_, std::move(*rest), locking_.to_end || !sorted_ ? nullptr : order_, may_use_directory_);
    open_own_rows();
    piece_ = 0;
    if (Failure f = scan_next_piece()) return f;
    return next();
  }
  if (locks() && has_level && locking_.to_end) {
    const bool waits = locking_.wait == client::Wait::wait;
    const Result<bool> has_rows = waits ? lock_while_reading() : false;
    if (!has_rows) return has_rows.failure();
    if (*has_rows) return next();
    if (Failure f = x_.locks().awaits_writers(locking_)
                        ? x_.locks().await_writers(table_, options_.range, locking_.wait)
                        : Failure{})
      return f;
    if (Failure f = waits ? lock_all_first() : Failure{}) return f;
  }
  for (int starts = 1;; starts++) {
    if (Failure f = start_scan()) return f;
    seeks_successors_ = locks() && has_level && starts < kStartsMax;
    Failure f = next();
    seeks_successors_ = false;
    if (f.error != Error::row_changed || starts == kStartsMax || !locks() || !x_.open()) return f;
    nothing();
  }
}

Failure RowSource::start_scan() {
  piece_ = locked_ = granted_ = 0;
  if (locks() && locking_.reads_all) options_.parallel = std::max(options_.parallel, kBatchesAhead);
  options_.allows_moved_rows = true;
  const bool is_repeatable = x_.locks_ranges() && !reads_newest();
  Result<client::ScanOptions> rest = skip_shadowed_prefix(is_repeatable);
  if (!rest) return rest.failure();
  unlocked_since_.reset();
  if (locks() && locking_.wait == client::Wait::skip) skip_locked_rows(&*rest);
  const Result<bool> goes_by_pieces = may_meet_writers(rest->range);
  if (!goes_by_pieces) return goes_by_pieces.failure();
  open_own_rows();
  if (*goes_by_pieces) {
    pieces_.emplace(x_, table_, std::move(*rest), order_, may_use_directory_);
    return scan_next_piece();
  }
  auto s = committed_.scan(table_, *rest);
  if (!s) return s.failure();
  scan_.emplace(std::move(*s));
  scan_over_ = false;
  return compare_with_snapshot(*rest);
}

Failure RowSource::next() {
  if (copy_ != nullptr) {
    if (!at_end_) next_copied();
    return {};
  }
  if (counting_) {
    passed_++;
    at_end_ = --counted_ == 0;
    return {};
  }
  while (true) {
    if (!ready_.empty() || (!scanned_.empty() && !locks_rows())) {
      if (ahead_ != nullptr && ready_.empty()) ahead_.reset();
      if (ahead_ != nullptr && scan_ && ++returned_ % kLockedTogether == 0) scan_->keep_going();
      image_ = (ready_.empty() ? scanned_ : ready_).pop();
      if (locks() && x_.read_view().conflicts() != nullptr) {
        if (Failure f = check_scanned_row()) return f;
      }
      if (own_keys_.empty() && !x_.writes().has_changes()) {
        at_end_ = false;
        return {};
      }
      const Result<bool> exists = bring_up_to_date();
      if (exists && !*exists) continue;
      at_end_ = !exists;
      return exists.failure();
    }
    at_end_ = true;
    if (reversed_rows_.begin != reversed_rows_.end) {
      take_backwards();
      continue;
    }
    if (scanned_.empty() && scan_over_ && !merge_) return check_end_of_range();
    if (Failure f = scanned_.empty() ? more() : lock_some()) return f;
  }
}

Failure RowSource::more() {
  scanned_.clear();
  if (merge_) {
    merge_own_rows();
    return {};
  }
  if (Failure f = !scan_ && !with_lock_ ? scan_next_piece() : Failure{}) return f;
  const bool hurries = options_.range && options_.range->wanted != 0;  // it waits only for its first row
  piece_ = !options_.range || hurries ? kPieceBytes : std::clamp(2 * piece_, kFirstInOrder, kPieceBytes);
  Bytes image;
  for (std::size_t rows = 0; scanned_.bytes() < piece_ && (!locks_rows() || rows < lock_batch() || scanned_.empty());
       rows++) {
    if (rows % kRowsUninterrupted == 0 && x_.interrupted()) return {Error::cancelled, "interrupted"};
    const bool would_wait = hurries && !scanned_.empty() && scan_ && !scan_->has_row();
    if (would_wait && !(locks_rows() && rows < next_lock_batch())) break;
    auto more = next_committed(&image);
    if (!more) return more.failure();
    if (!*more) {
      scan_over_ = !pieces_ || pieces_->at_end();
      scan_.reset();
      with_lock_.reset();
      merge_.emplace().until = scan_over_ ? Bytes() : pieces_->reached();
      merge_own_rows();
      break;
    }
    if (own_keys_.empty()) {
      scanned_.push(image);
      continue;
    }
    take_committed(image);
    if (!merge_own_rows()) break;
  }
  return {};
}

// ---- snapshot isolation

void RowSource::note_row_of_snapshot() {
  store::KeyBuffer buffer;
  const Bytes key = table_.shape().key_of(image_, buffer);
  if (x_.writes().own(table_.id(), key) == nullptr) x_.read_view().conflicts()->note_read(table_, key, image_);
}

Failure RowSource::check_locked(Bytes key, Bytes image) {
  return locking_.ignores_snapshot ? Failure{} : x_.read_view().check_locked(table_, key, image);
}

Failure RowSource::compare_with_snapshot(const client::ScanOptions& locked) {
  if (!locks() || !x_.locks_ranges() || x_.read_view().conflicts() == nullptr || locking_.ignores_snapshot) return {};
  auto conflicts = std::make_unique<RangeConflicts>(x_, table_, order_, locking_);
  if (Failure f = conflicts->open(locked)) return f;
  conflicts_ = std::move(conflicts);
  return {};
}

Failure RowSource::check_scanned_row() {
  if (conflicts_ != nullptr) {
    if (Failure f = conflicts_->check_through(image_)) return f;
    if (!locks_rows()) {  // the range was locked before the comparison began
      note_row_of_snapshot();
      return {};
    }
  }
  store::KeyBuffer buffer;
  return check_locked(table_.shape().key_of(image_, buffer), image_);
}

Failure RowSource::check_end_of_range() {
  const std::unique_ptr<RangeConflicts> conflicts = std::move(conflicts_);
  return conflicts != nullptr ? conflicts->check_rest() : Failure{};
}

// Whether the data nodes would return this row.
bool RowSource::matches(Bytes image) {
  if (!filter_) filter_ = filter_or_none(options_.filter, table_.shape());
  if (!filter_->matches(image)) return false;
  if (!options_.range) return true;
  const client::RangeOptions& r = *options_.range;
  store::SortBuffer buffer;
  const Bytes place = order_->sort_key(image, buffer);
  return !store::SortPlace{r.first, r.behind_first}.follows(place) &&
         store::SortPlace{r.last, r.behind_last}.follows(place);
}

}  // namespace ndb::handler
