#include "cursor.h"

#include "client/constraints/unique_key.h"
#include "read_ahead.h"
#include "top_rows.h"

namespace ndb::mariadb {

using Fetched = handler::RowSource::Fetched;

Failure Cursor::arrive(Failure failure) {
  completed_ = false;
  if (prefetcher_ != nullptr)
    prefetcher_->note_rows(at_end() && key_ == MAX_KEY ? prefetcher_->options().table_rows : 1);
  return failure;
}

Failure Cursor::use_prefetcher(bool is_point, const Options& options) {
  rows_.set_locking(options.locking);
  rows_.nothing();
  prefetcher_ = options.ahead != nullptr ? options.ahead->prefetcher(key_, is_point, options) : nullptr;
  if (prefetcher_ == nullptr) return {};
  fetched_ = options.ahead->fields();
  return buffer_.attempt([&] { return prefetcher_->copy_if_cheaper(); });
}

// ---- one row

Failure Cursor::by_primary_key(Bytes key, const Options& options, Fetched fetched) {
  rows_.set_locking(options.locking);
  prefetcher_ = nullptr;
  bounded_ = true;
  loose_ = backwards_ = false;
  fetched_.clear();
  return arrive(buffer_.attempt([&] { return rows_.by_key(key, fetched); }));
}

Failure Cursor::point(const Options& options) {
  fetched_.clear();
  if (!binding_.values_of(key_, reinterpret_cast<const uchar*>(range_.first.key.data()), &values_)) return {};
  const Binding::BoundKey& bound = binding_.key(key_);
  const auto unique = static_cast<std::size_t>(bound.unique);
  encoded_.clear();
  if ((bound.primary ? binding_.table().shape().encode_key(values_, encoded_)
                     : encode_unique_key(binding_.table(), unique, values_, encoded_)) != Error::ok)
    return {};
  return arrive(buffer_.attempt([&] {
    const Result<Fetched> fetched = prefetcher_ != nullptr ? options.ahead->rows_of(encoded_.view()) : Fetched();
    if (!fetched) return fetched.failure();
    if (prefetcher_ != nullptr && !*fetched) prefetcher_->note_request();
    return bound.primary ? rows_.by_key(encoded_.view(), *fetched) : rows_.by_unique(unique, values_, *fetched);
  }));
}

// ---- scans

client::ScanOptions Cursor::scan_of(std::optional<client::RangeOptions> range, const Options& options) {
  client::ScanOptions scan{.filter = options.filter, .range = std::move(range)};
  scan.uses_directory = options.ahead != nullptr;
  if (scan.range) scan.range->wanted = options.wanted;
  fetched_ = binding_.read_fields(options.key);
  if (options.projects) scan.columns = binding_.columns_of(fetched_);
  if (rows_.locks() || scan.columns.empty()) fetched_.clear();  // the read that locks a row brings all of it
  return scan;
}

Failure Cursor::ask(const client::ScanOptions& scan) {
  counters.scans++;
  if (prefetcher_ != nullptr) prefetcher_->note_request();
  return arrive(buffer_.attempt([&] { return rows_.scan(scan, true); }));
}

Fetched Cursor::part_of_group(const client::RangeOptions& range) const {
  if (key_ == MAX_KEY || rows_.locks()) return {};
  const std::string place = place_of_group(binding_, key_, range_);
  const Fetched group = place.empty() ? Fetched() : prefetcher_->known(place);
  if (!group) return {};
  std::size_t begin = 0, end = 0;
  store::SortBuffer buffer;
  for (Reader r(*group); r.left() > 0;) {
    const Bytes sort_key = binding_.key(key_).order->sort_key(r.bytes32(), buffer);
    if (!store::SortPlace{range.last, range.behind_last}.follows(sort_key)) break;
    end = group->size() - r.left();
    if (store::SortPlace{range.first, range.behind_first}.follows(sort_key)) begin = end;
  }
  return group->substr(begin, end - begin);
}

Result<Fetched> Cursor::prefetched(const client::RangeOptions& range, const Options& options) {
  constexpr std::size_t kSortedBytesMax = 32u << 10;  // more take longer than a round trip
  if (const handler::IndexCopy* copy = prefetcher_->copy()) {
    const Bytes rows = copy->between({range.first, range.behind_first}, {range.last, range.behind_last});
    const bool needs_sort = buffer_.transaction().writes().changed(binding_.table().id()) != nullptr;
    return needs_sort && rows.size() > kSortedBytesMax ? Fetched() : Fetched(rows);
  }
  Result<Fetched> rows = Fetched();
  if (loose_) return rows;
  if (!range_.is_value()) return part_of_group(range);
  if (Failure f = buffer_.attempt([&] { return (rows = options.ahead->rows_of(range.first)).failure(); })) return f;
  return rows;
}

Failure Cursor::start(client::RangeOptions range, const Options& options) {
  range.descending = backwards_;
  const handler::IndexCopy* copy = prefetcher_ != nullptr ? prefetcher_->copy() : nullptr;
  if (copy != nullptr && backwards_ && buffer_.transaction().writes().changed(binding_.table().id()) == nullptr)
    return arrive(rows_.scan_backwards(*copy, range));
  const Result<Fetched> rows = prefetcher_ != nullptr ? prefetched(range, options) : Fetched();
  if (!rows) return rows.failure();
  if (!*rows) return ask(scan_of(std::move(range), options));
  return arrive(rows_.scan_fetched({.filter = options.filter, .range = std::move(range)}, **rows));
}

// In the order of the primary key, as with InnoDB. Statements that lock rows in one order do not block each other.
Failure Cursor::scan(const Options& options) {
  key_ = MAX_KEY;
  range_ = {};
  backwards_ = bounded_ = loose_ = false;
  if (Failure f = use_prefetcher(false, options)) return f;
  std::optional<client::RangeOptions> all;
  if (const store::SortOrder* order = binding_.primary_order()) all.emplace().index = order->id();
  if (all && prefetcher_ != nullptr) return start(*all, options);
  client::ScanOptions scan = scan_of(all, options);
  TopRows top(binding_, buffer_.transaction());
  if (rows_.locks() || !top.applies()) return ask(scan);
  if (Failure f = buffer_.attempt([&] { return top.narrow(&scan); })) return f;
  return top.has_all() ? arrive(rows_.given(top.rows(), scan, true)) : ask(scan);
}

Failure Cursor::range(uint key, KeyRange range, bool backwards, const Options& options) {
  key_ = key;
  range_ = std::move(range);
  backwards_ = backwards;
  bounded_ = !(backwards ? range_.first : range_.last).key.empty();
  loose_ = false;
  const bool is_one_row = is_point(binding_, key, range_);
  if (Failure f = use_prefetcher(is_one_row, options)) return f;
  if (is_one_row && (prefetcher_ == nullptr || prefetcher_->copy() == nullptr)) return point(options);
  client::RangeOptions places;
  const bool has_order = binding_.key(key).order != nullptr;
  loose_ = !has_order || !set_places(binding_, key, range_, &places);
  return has_order ? start(std::move(places), options) : ask(scan_of({}, options));
}

Failure Cursor::go_on(const store::SortOrder* order, Bytes from_image, bool backwards, const Options& options) {
  backwards_ = backwards;
  bounded_ = loose_ = false;
  prefetcher_ = nullptr;
  rows_.set_locking(options.locking);
  rows_.nothing();
  if (order == nullptr) return {};
  client::RangeOptions range;
  range.index = order->id();
  store::SortBuffer buffer;
  (backwards ? range.last : range.first) = order->sort_key(from_image, buffer);
  range.behind_first = !backwards;
  range.behind_last = !backwards;
  return start(std::move(range), options);
}

// The scan has lost the rows that it was about to lock, so it cannot be restored from the middle.
Failure Cursor::next() {
  if (at_end()) return {};
  return arrive(rows_.next());
}

Failure Cursor::complete_row() {
  store::KeyBuffer buffer;
  handler::RowSource row(buffer_.transaction(), binding_.table());
  Failure failure = row.by_key(binding_.table().shape().key_of(rows_.image(), buffer));
  whole_ = row.at_end() ? Bytes() : row.image();
  completed_ = true;
  return failure;
}

bool Cursor::in_range() const {
  KEY_PART_INFO* parts = binding_.form().key_info[key_].key_part;
  const auto against = [&](const KeyBound& bound) {
    const int order =
        key_cmp(parts, reinterpret_cast<const uchar*>(bound.key.data()), static_cast<uint>(bound.key.size()));
    return order != 0 ? order : bound.behind ? -1 : 1;
  };
  return (range_.first.key.empty() || against(range_.first) > 0) &&
         (range_.last.key.empty() || against(range_.last) < 0);
}

}  // namespace ndb::mariadb
