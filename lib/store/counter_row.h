// The row of a side table that bounds the AUTO_INCREMENT counter of its table (docs/internals/FORMATS.md).
#pragma once
#include "store/long_value.h"
#include "store/row.h"

namespace ndb::store {

struct CounterRow {
  std::uint64_t ceiling = 0;  // no number from here on has been given out
  // The grant: only this holder (txn/commit/counters.h) gives out the numbers [from, ceiling). 0 = there is none.
  std::uint64_t holder = 0, from = 0;

  static std::string key() { return side_key(0, 0); }
  static CounterRow of(const RowShape& side, Bytes image) {
    constexpr std::uint16_t kData = 2;
    Reader data(side.stored(image, kData));
    CounterRow row{std::max<std::uint64_t>(data.u64(), 1)};
    if (data.left() < 2 * sizeof(std::uint64_t)) return row;
    row.holder = data.u64();
    row.from = std::clamp<std::uint64_t>(data.u64(), 1, row.ceiling);
    return row;
  }
  std::string image(const RowShape& side) const {
    Writer data;
    data.u64(ceiling);
    if (holder != 0) {
      data.u64(holder);
      data.u64(from);
    }
    Writer row;
    side.encode({{Value::of_uint(0), Value::of_uint(0), Value::of_bytes(data.view())}}, row);
    return std::string(row.view());
  }
};

}  // namespace ndb::store
