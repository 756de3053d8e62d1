// Any bytes as the payloads of range locks. A set of their intervals must agree with a list of them.
#include <algorithm>
#include <vector>

#include "base/check.h"
#include "txn/locks/intervals.h"
#include "wire/range_lock.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  ndb::txn::Intervals set;
  std::vector<ndb::txn::Interval> list;
  for (ndb::Bytes rest(reinterpret_cast<const char*>(data), size); !rest.empty();) {
    const ndb::Bytes payload = rest.substr(1, static_cast<std::uint8_t>(rest[0]));
    rest.remove_prefix(1 + payload.size());
    const auto range = ndb::wire::read_range_lock(payload);
    if (!range) continue;
    const ndb::txn::Interval keys{std::string(range->first), std::string(range->last)};
    NDB_CHECK(set.overlaps(keys) == std::ranges::any_of(list, [&](const auto& other) { return other.overlaps(keys); }));
    set.add(keys);
    list.push_back(keys);
  }
  return 0;
}
