#include "cursor.h"

#include "settings.h"
#include "store/calendar.h"

namespace ndb::mariadb {
namespace {

// Such a part is a range of two values in the cluster (FieldCodec::is_zero_timestamp).
bool begins_with_zero_timestamp(const KEY_PART_INFO& part, Bytes tuple) {
  return part.field->real_type() == MYSQL_TYPE_TIMESTAMP2 && !tuple.empty() &&
         tuple.substr(0, part.store_length).find_first_not_of('\0') == Bytes::npos;
}

store::Value outer_zero_timestamp(const KEY_PART_INFO& part, bool last) {
  const bool descending = (part.key_part_flag & HA_REVERSE_SORT) != 0;
  return store::Value::of_int(last == descending ? store::kZeroDate * store::kDayUs : 0);
}

}  // namespace

bool Cursor::is_point(const TABLE& form, const Binding& binding, uint key, Bytes tuple) {
  const KEY& info = form.key_info[key];
  if (tuple.size() != info.key_length || (!binding.key(key).primary && binding.key(key).unique < 0)) return false;
  for (uint p = 0; p < info.user_defined_key_parts; p++) {
    if (info.key_part[p].null_bit != 0 && tuple.front() != 0) return false;
    if (begins_with_zero_timestamp(info.key_part[p], tuple)) return false;
    tuple.remove_prefix(info.key_part[p].store_length);
  }
  return true;
}

Failure Cursor::arrive(Failure failure) {
  completed_ = false;
  if (!failure && !at_end() && rows_.locks() && !rows_.locks_range())
    session_.note_lock(owner_, locking_.lock, image());
  return failure;
}

Failure Cursor::by_primary_key(Bytes key, const Options& options) {
  rows_.set_locking(locking_ = options.locking);
  bounded_ = true;
  loose_ = backwards_ = false;
  fetched_.clear();
  return arrive(session_.attempt([&] { return rows_.by_key(key); }));
}

Failure Cursor::point(uint key, Bytes tuple) {
  rows_.nothing();
  fetched_.clear();
  if (!binding_.values_of(key, reinterpret_cast<const uchar*>(tuple.data()), &values_)) return {};
  const Binding::BoundKey& bound = binding_.key(key);
  encoded_.clear();
  if (bound.primary && binding_.table().shape().encode_key(values_, encoded_) != Error::ok) return {};
  const Failure failure = session_.attempt([&] {
    return bound.primary ? rows_.by_key(encoded_.view())
                         : rows_.by_unique(static_cast<std::size_t>(bound.unique), values_);
  });
  return failure.error == Error::value_out_of_range ? Failure{} : arrive(failure);
}

Failure Cursor::start(client::ScanOptions scan, const Options& options) {
  rows_.set_locking(locking_ = options.locking);
  scan.filter = options.filter;
  scan.uses_directory = settings::takes_shortcuts(current_thd);
  if (scan.range) {
    scan.range->descending = backwards_;
    scan.range->wanted = options.wanted;
  }
  fetched_ = binding_.read_fields(options.key);
  if (options.projects) scan.columns = binding_.columns_of(fetched_);
  if (rows_.locks() || scan.columns.empty()) fetched_.clear();  // the read that locks a row brings all of it
  counters.scans++;
  return arrive(session_.attempt([&] { return rows_.scan(scan, true); }));
}

// In the order of the primary key, as with InnoDB. Statements that lock rows in one order do not block each other.
Failure Cursor::scan(const Options& options) {
  backwards_ = bounded_ = loose_ = false;
  client::ScanOptions scan;
  if (const store::SortOrder* order = binding_.primary_order()) scan.range.emplace().index = order->id();
  return start(std::move(scan), options);
}

// Takes one part off the tuple. *ordered: both systems put its value at the same place among the others.
bool Cursor::append_part(uint key, uint part, Bytes* tuple, std::string* place, bool* ordered) {
  const KEY_PART_INFO& info = form_.key_info[key].key_part[part];
  const auto* at = reinterpret_cast<const uchar*>(tuple->data());
  tuple->remove_prefix(std::min<std::size_t>(info.store_length, tuple->size()));
  const FieldCodec& codec = binding_.bound(*info.field)->codec;
  store::Value value;
  std::string scratch;
  const bool null = info.null_bit != 0 && *at++ != 0;
  if (!null && (!codec.read_key(info, at, &value, &scratch) || codec.is_zero_timestamp(value))) return false;
  *ordered = null || codec.orders_alike(value);
  return binding_.key(key).order->append(part, value, place) == Error::ok;
}

bool Cursor::place_of(uint key, Bytes tuple, std::string* place) {
  bool ordered = false;
  for (uint part = 0; !tuple.empty(); part++) {
    if (!append_part(key, part, &tuple, place, &ordered)) return false;
  }
  return true;
}

// A bound ends before the first part that the cluster cannot place. The range is then wider than MariaDB's.
void Cursor::set_places(uint key, client::RangeOptions* range) {
  struct End {
    Bytes rest;
    std::string* place;
    bool* behind;
    bool outer;  // the side of its rows on which a shortened bound stands
  } ends[] = {{first_.key, &range->first, &range->behind_first, false},
              {last_.key, &range->last, &range->behind_last, true}};
  range->behind_first = !first_.key.empty() && first_.behind;
  range->behind_last = last_.key.empty() || last_.behind;
  bool equal = true;
  for (uint part = 0; !ends[0].rest.empty() || !ends[1].rest.empty(); part++) {
    std::string more[2];
    bool given[2], valid[2], ordered[2] = {false, false};
    for (int i = 0; i < 2; i++) {
      given[i] = !ends[i].rest.empty();
      if (const KEY_PART_INFO& info = form_.key_info[key].key_part[part];
          begins_with_zero_timestamp(info, ends[i].rest))
        binding_.key(key).order->append(part, outer_zero_timestamp(info, ends[i].outer), ends[i].place);
      valid[i] = given[i] && append_part(key, part, &ends[i].rest, &more[i], &ordered[i]);
    }
    equal = equal && valid[0] && valid[1] && more[0] == more[1];
    for (int i = 0; i < 2; i++) {
      if (valid[i] && (equal || ordered[i])) {
        *ends[i].place += more[i];
      } else if (given[i]) {
        ends[i].rest = {};
        *ends[i].behind = ends[i].outer;
        loose_ = true;
      }
    }
  }
}

Failure Cursor::range(uint key, KeyBound first, KeyBound last, bool backwards, const Options& options) {
  key_ = key;
  first_ = std::move(first);
  last_ = std::move(last);
  backwards_ = backwards;
  bounded_ = !(backwards ? first_ : last_).key.empty();
  loose_ = false;
  if (!first_.behind && last_.behind && first_.key == last_.key && is_point(form_, binding_, key, first_.key)) {
    rows_.set_locking(locking_ = options.locking);
    return point(key, first_.key);
  }
  client::ScanOptions scan;
  if (const store::SortOrder* order = binding_.key(key).order) {
    scan.range.emplace().index = order->id();
    set_places(key, &*scan.range);
  } else {
    loose_ = true;
  }
  return start(std::move(scan), options);
}

Failure Cursor::go_on(const store::SortOrder* order, Bytes from_image, bool backwards, const Options& options) {
  backwards_ = backwards;
  bounded_ = loose_ = false;
  rows_.nothing();
  if (order == nullptr) return {};
  client::ScanOptions scan;
  client::RangeOptions& range = scan.range.emplace();
  range.index = order->id();
  store::SortBuffer buffer;
  (backwards ? range.last : range.first) = order->sort_key(from_image, buffer);
  range.behind_first = !backwards;
  range.behind_last = !backwards;
  return start(std::move(scan), options);
}

// The scan has lost the rows that it was about to lock, so it cannot be restored from the middle.
Failure Cursor::next() {
  if (at_end()) return {};
  const Failure failure = rows_.next();
  return arrive(rows_.locks() ? session_.settle(failure) : failure);
}

Failure Cursor::complete_row() {
  store::KeyBuffer buffer;
  handler::RowSource row(session_.transaction(), binding_.table());
  Failure failure = row.by_key(binding_.table().shape().key_of(rows_.image(), buffer));
  whole_ = row.at_end() ? Bytes() : row.image();
  completed_ = true;
  return failure;
}

bool Cursor::in_range() const {
  KEY_PART_INFO* parts = form_.key_info[key_].key_part;
  const auto against = [&](const KeyBound& bound) {
    const int order =
        key_cmp(parts, reinterpret_cast<const uchar*>(bound.key.data()), static_cast<uint>(bound.key.size()));
    return order != 0 ? order : bound.behind ? -1 : 1;
  };
  return (first_.key.empty() || against(first_) > 0) && (last_.key.empty() || against(last_) < 0);
}

}  // namespace ndb::mariadb
