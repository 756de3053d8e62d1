#include "key_ranges.h"

#include "store/calendar.h"
#include "store/collator.h"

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

// Takes one part off the tuple. *ordered: both systems put its value at the same place among the others.
bool append_part(const Binding& binding, uint key, uint part, Bytes* tuple, std::string* place, bool* ordered) {
  const KEY_PART_INFO& info = binding.form().key_info[key].key_part[part];
  const auto* at = reinterpret_cast<const uchar*>(tuple->data());
  tuple->remove_prefix(std::min<std::size_t>(info.store_length, tuple->size()));
  const FieldCodec& codec = binding.bound(*info.field)->codec;
  store::Value value;
  std::string scratch;
  const bool null = info.null_bit != 0 && *at++ != 0;
  if (!null && (!binding.read_key(key, part, at, &value, &scratch) || codec.is_zero_timestamp(value))) return false;
  *ordered = binding.digest(key, part) == nullptr && (null || codec.orders_alike(value));
  return binding.key(key).order->append(part, value, place) == Error::ok;
}

// MariaDB pads a CHAR in an index with blanks, and the cluster does not. Under NO PAD, they therefore disagree about
// the characters below the blank, with which MariaDB also fills the lower bound of a LIKE. Returns a place that is
// wide enough for both orders, if the part is of that kind.
std::optional<std::string> unpadded_place(const Binding& binding, uint key, uint part, Bytes tuple, bool is_last) {
  const KEY_PART_INFO& info = binding.form().key_info[key].key_part[part];
  if (tuple.empty() || (info.field->charset()->state & MY_CS_NOPAD) == 0) return std::nullopt;
  if (form_of(*info.field) != Form::padded || binding.digest(key, part) != nullptr) return std::nullopt;
  const auto* at = reinterpret_cast<const uchar*>(tuple.data());
  if (info.null_bit != 0 && *at++ != 0) return std::nullopt;
  store::Value value;
  std::string scratch, place;
  if (!binding.read_key(key, part, at, &value, &scratch)) return std::nullopt;
  std::string text(value.bytes);
  while (!text.empty() && static_cast<uchar>(text.back()) <= ' ') text.pop_back();
  const store::SortOrder& order = *binding.key(key).order;
  if (is_last != order.descending(part)) text += '!';
  if (order.append(part, store::Value::of_bytes(text), &place) != Error::ok) return std::nullopt;
  return place;
}

// No index holds a date that does not exist, so the next real one is wide enough for both ends.
std::optional<std::string> place_of_real_day(const Binding& binding, uint key, uint part, Bytes tuple) {
  const KEY_PART_INFO& info = binding.form().key_info[key].key_part[part];
  if (tuple.empty() || binding.digest(key, part) != nullptr) return std::nullopt;
  const auto* at = reinterpret_cast<const uchar*>(tuple.data());
  if (info.null_bit != 0 && *at++ != 0) return std::nullopt;
  const std::optional<store::Value> day = binding.bound(*info.field)->codec.next_real_day(at);
  std::string place;
  if (!day || binding.key(key).order->append(part, *day, &place) != Error::ok) return std::nullopt;
  return place;
}

// A prefix has only the first level of such a collation, so the index does not tell 'a' from 'A'.
bool is_coarse(const Binding& binding, uint key, uint part) {
  const store::SortOrder& order = *binding.key(key).order;
  const store::Collator* collator = binding.table().shape().column(order.column(part)).collator;
  return order.is_prefix(part) && collator != nullptr && collator->has_levels();
}

}  // namespace

bool is_point(const Binding& binding, uint key, const KeyRange& range) {
  if (!range.is_value()) return false;
  Bytes tuple = range.first.key;
  const KEY& info = binding.form().key_info[key];
  if (tuple.size() != info.key_length || (!binding.key(key).primary && binding.key(key).unique < 0)) return false;
  for (uint p = 0; p < info.user_defined_key_parts; p++) {
    if (info.key_part[p].null_bit != 0 && tuple.front() != 0) return false;
    if (begins_with_zero_timestamp(info.key_part[p], tuple)) return false;
    tuple.remove_prefix(info.key_part[p].store_length);
  }
  return true;
}

// A bound ends before the first part that the cluster cannot place. The range is then wider than MariaDB's.
bool set_places(const Binding& binding, uint key, const KeyRange& range, client::RangeOptions* places) {
  places->index = binding.key(key).order->id();
  struct End {
    Bytes rest;
    std::string* place;
    bool* behind;
    bool outer;  // the side of its rows on which a shortened bound stands
  } ends[] = {{range.first.key, &places->first, &places->behind_first, false},
              {range.last.key, &places->last, &places->behind_last, true}};
  places->behind_first = !range.first.key.empty() && range.first.behind;
  places->behind_last = range.last.key.empty() || range.last.behind;
  bool equal = true, is_exact = true;
  for (uint part = 0; !ends[0].rest.empty() || !ends[1].rest.empty(); part++) {
    std::optional<std::string> wider[2];
    std::string more[2];
    bool given[2], valid[2], ordered[2] = {false, false};
    for (int i = 0; i < 2; i++) {
      given[i] = !ends[i].rest.empty();
      if (const KEY_PART_INFO& info = binding.form().key_info[key].key_part[part];
          begins_with_zero_timestamp(info, ends[i].rest))
        binding.key(key).order->append(part, outer_zero_timestamp(info, ends[i].outer), ends[i].place);
      wider[i] = unpadded_place(binding, key, part, ends[i].rest, ends[i].outer);
      if (!wider[i]) wider[i] = place_of_real_day(binding, key, part, ends[i].rest);
      valid[i] = given[i] && append_part(binding, key, part, &ends[i].rest, &more[i], &ordered[i]);
    }
    equal = equal && valid[0] && valid[1] && more[0] == more[1];
    for (int i = 0; i < 2; i++) {
      if (valid[i] && (equal || (ordered[i] && !wider[i]))) {
        *ends[i].place += more[i];
      } else if (given[i]) {
        *ends[i].place += wider[i].value_or("");
        ends[i].rest = {};
        *ends[i].behind = ends[i].outer;
        is_exact = false;
      }
    }
    if (is_coarse(binding, key, part)) {
      for (const End& end : ends) *end.behind = end.outer;
      return false;
    }
  }
  return is_exact;
}

std::string place_of_group(const Binding& binding, uint key, const KeyRange& range) {
  constexpr ulong kGroupRowsMax = 100;
  if (binding.key(key).order == nullptr) return {};
  const KEY& info = binding.form().key_info[key];
  const auto common = std::ranges::mismatch(range.first.key, range.last.key).in1 - range.first.key.begin();
  uint parts = 0, bytes = 0;
  while (parts < info.user_defined_key_parts && bytes + info.key_part[parts].store_length <= common)
    bytes += info.key_part[parts++].store_length;
  if (parts == 0 || info.rec_per_key[parts - 1] > kGroupRowsMax) return {};
  const std::string values = range.first.key.substr(0, bytes);
  client::RangeOptions places;
  if (!set_places(binding, key, {{values, false}, {values, true}}, &places)) return {};
  return std::move(places.first);
}

}  // namespace ndb::mariadb
