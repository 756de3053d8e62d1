#include "txn/redo/replica_state.h"

namespace ndb::txn {

namespace {

void encode_prepared(const Replica& r, Writer& w) {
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
}

void encode_decided(const Replica& r, Writer& w) {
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
}

}  // namespace

StateRest encode_state(const Replica& r, const Context& context, Writer& w) {
  const std::size_t most = context.state_bytes();
  const std::size_t before = w.size();
  StateRest rest(r.ref);
  if (r.prepared_bytes() > most) {
    if (!r.pieces.view().empty()) rest.add_changes({}, {}, r.pieces.changes());
    r.prepared.each([&](const TxnId& t, const Prepared& q) { rest.add_changes(t, q.anchor, q.changes); });
    w.u32(0);
  } else {
    encode_prepared(r, w);
  }
  encode_decided(r, w);
  if (r.outcomes.bytes() > most) {
    rest.add_outcomes(r.outcomes);
    Outcomes().encode(w);
  } else {
    r.outcomes.encode(w);
  }
  work::add_bytes(8 * (w.size() - before));
  return rest;
}

bool decode_state(Replica& r, Reader& in, Time now) {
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
  return !in.bad() && r.outcomes.decode(in, now);
}

}  // namespace ndb::txn
