#include "txn/redo/state_rest.h"

#include "base/probe.h"
#include "txn/replicas.h"

namespace ndb::txn {

namespace {
template <class WriteBody>
void put_record(Writer& w, RecordKind kind, const TxnId& t, bool pieced, WriteBody write_body) {
  const std::size_t at = w.size();
  w.put(RecordHead{0, kind, pieced, 0xffff, t.session, t.number, 0});
  write_body();
  w.patch(at, static_cast<std::uint32_t>(w.size() - at));
}
}  // namespace

// Appends one record. True: it was the last.
bool StateRest::write_changes(Changes& c, std::size_t bytes, Writer& w) {
  const bool prepared = c.anchor.table != 0;
  const bool pieced = !prepared || c.written != 0 || c.bytes.size() > bytes;
  if (const Bytes piece = c.bytes.view().substr(c.written, bytes); pieced && !piece.empty()) {
    NDB_PROBE("txn.state_in_pieces");
    put_record(w, RecordKind::piece, c.txn, false, [&] {
      w.u32(c.written);
      w.raw(piece);
    });
    c.written += static_cast<std::uint32_t>(piece.size());
    return !prepared && c.written == c.bytes.size();
  }
  put_record(w, RecordKind::prepare, c.txn, pieced, [&] {
    w.put(c.anchor);
    pieced ? w.u32(c.written) : w.raw(c.bytes.view());
  });
  return true;
}

void StateRest::write_some(Replicas& replicas, std::size_t bytes, Writer& w) {
  NDB_CHECK(!empty());
  const std::size_t before = w.size();
  if (!has_changes()) {
    const Replica* r = replicas.find(ref_);
    if (r == nullptr) return sessions_.clear();
    put_record(w, RecordKind::outcomes, {}, false, [&] { r->outcomes.encode_some(&sessions_, bytes, w); });
  }
  while (has_changes() && w.size() - before < bytes) {
    if (!write_changes(changes_.back(), bytes, w)) continue;
    replicas.retire(changes_.back().bytes);
    changes_.pop_back();
  }
  work::add_bytes(8 * (w.size() - before));  // with the receiver's work
}

}  // namespace ndb::txn
