#include "txn/replica_state.h"

namespace ndb::txn {

bool state_is_due(Replica& r, Time now) {
  constexpr std::size_t kLargeBytes = 1u << 20;
  constexpr Time kPatience = 3 * kSecond;
  if (r.large_since == 0) r.large_since = now;
  if (r.prepared_bytes() > kLargeBytes && now - r.large_since < kPatience) return false;
  r.large_since = 0;
  return true;
}

void encode_state(const Replica& r, Writer& w) {
  const Bytes pieces = r.pieces.view();
  w.u32(static_cast<std::uint32_t>(r.prepared.size() + !pieces.empty()));
  if (!pieces.empty()) {
    w.put(TxnId{});
    w.put(Anchor{});
    w.bytes32(pieces);
  }
  r.prepared.each([&](const TxnId& t, const Prepared& q) {
    w.u64(t.session);
    w.u64(t.number);
    w.put(q.anchor);
    w.bytes32(q.changes.view());
  });
  w.u32(static_cast<std::uint32_t>(r.decided.size()));
  r.decided.each([&](const TxnId& t, const Decided& d) {
    w.u64(t.session);
    w.u64(t.number);
    w.u64(d.epoch);
    w.u16(static_cast<std::uint16_t>(d.participants.size()));
    for (const FragmentRef& f : d.participants) {
      w.u32(f.table);
      w.u16(f.fragment);
    }
  });
  r.outcomes.encode(w);
}

bool decode_state(Replica& r, Reader& in) {
  r.prepared.clear();
  r.decided.clear();
  store::read_prepared(in, &r.pieces,
                       [&](const TxnId& t, const Anchor& a, Bytes changes) { r.prepared.make(t).set(a, changes); });
  const std::uint32_t n = in.u32();
  for (std::uint32_t i = 0; i < n && !in.bad(); i++) {
    TxnId t;
    t.session = in.u64();
    t.number = in.u64();
    Decided& d = r.decided.make(t);
    d.reset();
    d.epoch = in.u64();
    const std::uint16_t participants = in.u16();
    for (std::uint16_t k = 0; k < participants && !in.bad(); k++) {
      const TableId table = in.u32();
      d.participants.push_back({table, in.u16()});
    }
  }
  return !in.bad() && r.outcomes.decode(in);
}

}  // namespace ndb::txn
