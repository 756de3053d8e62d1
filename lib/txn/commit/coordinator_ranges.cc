// Range locks at the coordinator. A range goes to one fragment first and to the others in the second round, so two
// transactions that want overlapping ranges meet before either holds anything.
#include "txn/commit/coordinator.h"
#include "wire/range_lock.h"

namespace ndb::txn {

// While rows move, it needs both of their places: its scan may come after the commit point, and read the new one.
std::vector<FragmentId> Coordinator::fragments_of_range(const Coordination& c, const RequestedOperation& o) const {
  Bytes key, payload;
  const wire::Operation op = operation_at(c, o, &key, &payload);
  const meta::Distribution& d = replicas_.table(op.table)->table->distribution;
  const meta::Phase phase = d.phase_at(c.view);
  const bool has_home = (load<wire::RangeLock>(payload.data()).flags & wire::RangeLock::kHome) != 0;
  std::vector<bool> wanted(d.groups.size());
  const auto add = [&](std::uint16_t bucket) {
    const meta::Targets t = d.write_targets(bucket, phase);
    wanted[t.first] = true;
    if (t.two) wanted[t.second] = true;
  };
  if (has_home) {
    add(meta::bucket_of(op.hash));
  } else if (d.next.empty()) {
    for (std::size_t f = 0; f < wanted.size(); f++) wanted[f] = d.groups[f] != kNoGroup;
  } else {
    work::add(limits::kBuckets / 32);
    for (std::uint16_t bucket = 0; bucket < limits::kBuckets; bucket++) add(bucket);
  }
  std::vector<FragmentId> fragments;
  for (std::size_t f = 0; f < wanted.size(); f++) {
    if (wanted[f]) fragments.push_back(static_cast<FragmentId>(f));
  }
  return fragments;
}

FragmentId Coordinator::first_of_range(const Coordination& c, const RequestedOperation& o, FragmentId usual) const {
  Bytes key, payload;
  operation_at(c, o, &key, &payload);
  const FragmentId asked = load<wire::RangeLock>(payload.data()).begin_at;
  if (asked == wire::RangeLock::kAnyFragment || c.branches_used == 0) return usual;
  return std::ranges::count(fragments_of_range(c, o), asked) != 0 ? asked : usual;
}

bool Coordinator::is_lone_range_with(const Coordination& c, std::uint8_t flags) const {
  if (c.operations.size() != 1 || !c.operations.front().range) return false;
  Bytes key, payload;
  operation_at(c, c.operations.front(), &key, &payload);
  return (load<wire::RangeLock>(payload.data()).flags & flags) == flags;
}

void Coordinator::take_range_result(Coordination& c, RequestedOperation& o, FragmentId fragment, Error error,
                                    Bytes result) {
  const bool wants_rows = is_lone_range_with(c, wire::RangeLock::kWithRows);
  if (!std::exchange(o.executed, true)) {
    o.result_at = static_cast<std::uint32_t>(c.results.size());
    o.result_bytes = sizeof(std::uint64_t);
    c.results.u64(0);
    if (wants_rows) c.results.u8(1);
  }
  if (o.error != Error::ok) return;
  o.error = error;
  o.doubled = o.doubled && error == Error::ok;
  Reader in(result);
  const std::uint64_t total = load<std::uint64_t>(c.results.data() + o.result_at) + in.u64();
  c.results.patch(o.result_at, error == Error::ok ? total : std::uint64_t{fragment});
  if (!wants_rows) return;
  if (in.u8() == 0) c.results.patch(o.result_at + sizeof total, std::uint8_t{0});
  if (c.results.view()[o.result_at + sizeof total] != 0) c.results.raw(in.raw(in.left()));
  o.result_bytes = static_cast<std::uint32_t>(c.results.size() - o.result_at);
}

}  // namespace ndb::txn
