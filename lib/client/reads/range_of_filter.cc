#include "client/reads/range_of_filter.h"

#include <algorithm>

#include "client/reads/index_range.h"
#include "store/filter.h"
#include "store/sort_order.h"

namespace ndb::client {

namespace {

using store::Compare;

struct Conjunct {  // a comparison that every row of the filter passes; IS NULL is an equality
  std::uint16_t column = 0;
  Compare op = Compare::eq;
  Value value;
};

Value take_constant(Reader& r) {
  Value v;
  v.kind = r.get<Value::Kind>();
  if (v.kind == Value::Kind::bytes) return Value::of_bytes(r.bytes32());
  v.u = r.u64();
  return v;
}

std::vector<Conjunct> conjuncts_of(Bytes filter) {
  std::vector<Conjunct> all;
  std::vector<std::size_t> begins;  // in `all`, of the operands on the filter's stack
  for (Reader r(filter); r.left() > 0;) {
    const std::uint8_t item = r.u8();
    if (item == store::kAnd || item == store::kOr) begins.pop_back();
    if (item == store::kOr || item == store::kNot) all.resize(begins.back());
    if (item <= store::kNot) continue;
    begins.push_back(all.size());
    if (item == store::kExpression) {
      r.bytes16();
      continue;
    }
    const std::uint16_t column = r.u16();
    if (item == store::kHasWord) r.u8();
    if (item == store::kLikePrefix || item == store::kHasWord)
      r.bytes32();
    else if (item == store::kIsNull)
      all.push_back({column, Compare::eq, Value::null()});
    else
      all.push_back({column, static_cast<Compare>(item), take_constant(r)});
  }
  return all;
}

// Returns how narrow the range is; 0 = it is the whole index. Bounds are included, since the index may round them.
std::size_t narrow(const meta::OrderedIndex& index, const store::SortOrder& order, const std::vector<Conjunct>& all,
                   RangeOptions* range) {
  std::vector<Value> equal;
  std::optional<IndexBound> low, high;
  for (const meta::OrderedIndex::Part& part : index.parts) {
    const auto bound = [&](Compare one, Compare other) -> std::optional<IndexBound> {
      const auto found = std::ranges::find_if(all, [&](const Conjunct& c) {
        std::string place;
        return c.column == part.column && (c.op == one || c.op == other) &&
               order.append(equal.size(), c.value, &place) == Error::ok;
      });
      return found == all.end() ? std::nullopt : std::optional(IndexBound{found->value});
    };
    const auto same = bound(Compare::eq, Compare::eq);
    if (!same) {
      low = bound(Compare::gt, Compare::ge);
      high = bound(Compare::lt, Compare::le);
      break;
    }
    equal.push_back(same->value);
  }
  if (set_range(order, equal, low, high, range) != Error::ok) return 0;
  return 3 * equal.size() + (low ? 1u : 0u) + (high ? 1u : 0u);
}

}  // namespace

std::optional<RangeOptions> range_of_filter(const Table& t, Bytes filter) {
  const std::vector<Conjunct> all = conjuncts_of(filter);
  std::optional<RangeOptions> best;
  std::size_t narrowest = 0;
  for (std::size_t i = 0; i < t.orders().size(); i++) {
    const meta::OrderedIndex& index = t.definition().ordered[i];
    RangeOptions range;
    const std::size_t narrowness = index.ready ? narrow(index, *t.orders()[i], all, &range) : 0;
    if (narrowness <= narrowest) continue;
    narrowest = narrowness;
    best = std::move(range);
  }
  return best;
}

}  // namespace ndb::client
