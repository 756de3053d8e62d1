#include "txn/redo/row_restorer.h"

#include "txn/redo/replica_state.h"

namespace ndb::txn {

namespace {
constexpr std::uint64_t kRestoreUnits = 8;  // of work, to empty a replica, to set its state, or to find it cold

Failure too_little_memory() {
  return {Error::memory_full, "DataMemory is too small for the rows of this node; raise it"};
}
}  // namespace

// Drops its rows and the state of its transactions. logged: the redo log says that it exists.
void RowRestorer::empty(Replica& r, bool logged) {
  replicas_.remove_rows(r);
  r.prepared.clear();
  r.pieces.clear();
  r.decided.clear();
  r.outcomes.clear();
  r.logged = logged;
  r.copies_in = 0;
}

void RowRestorer::reset() {
  for (Replica& r : replicas_) empty(r, false);
}

// The next checkpoint may name the same places in the data files, so the rows of the last one have to be freed first.
bool RowRestorer::continue_reset() {
  if (!remnants_.has_segments()) return true;
  while (replicas_.free_some()) {
    if (context_.step_full()) return false;
  }
  remnants_.reset();
  return true;
}

Failure RowRestorer::created(const FragmentRef& ref) {
  work::add(kRestoreUnits);
  if (Replica* r = replicas_.find(ref)) empty(*r, true);
  return {};
}

Failure RowRestorer::dropped(const FragmentRef& ref) {
  work::add(kRestoreUnits);
  if (Replica* r = replicas_.find(ref)) empty(*r, false);
  return {};
}

Failure RowRestorer::fragment(const store::CheckpointFragment& f, Bytes state) {
  Replica* r = replicas_.find(f.ref);
  if (r == nullptr) return {};
  work::add(kRestoreUnits);
  Reader in(state);
  if (!decode_state(*r, in, context_.now))
    return {Error::bad_message, "the state of a fragment in a checkpoint is damaged"};
  r->logged = true;
  return {};
}

Failure RowRestorer::state(const FragmentRef& ref, Bytes state) {
  Replica* r = replicas_.find(ref);
  work::add(kRestoreUnits);
  Reader in(state);
  if (r == nullptr || decode_state(*r, in, context_.now)) return {};
  return {Error::bad_message, "the state of a fragment in the redo log is damaged"};
}

Failure RowRestorer::row(const FragmentRef& ref, Sequence sequence, Bytes image) {
  Replica* r = replicas_.find(ref);
  if (r == nullptr) return {};
  const store::RowShape& shape = r->table.shape;
  if (!shape.valid_image(image)) return {Error::bad_row_image, "a row in a checkpoint does not fit its table"};
  store::KeyBuffer buffer;
  const Bytes key = shape.key_of(image, buffer);
  return replicas_.put(*r, key, shape.hash(key), image, sequence) == Error::ok ? Failure{} : too_little_memory();
}

Failure RowRestorer::packed_row(const FragmentRef& ref, Sequence sequence, Bytes packed) {
  const Replica* r = replicas_.find(ref);
  if (r == nullptr) return {};
  if (packed.size() < sizeof(std::uint16_t)) return row(ref, sequence, {});
  unpacked_.clear();
  return row(ref, sequence, r->table.packer.unpack(packed, unpacked_.extend(store::RowPacker::image_bytes(packed))));
}

Failure RowRestorer::cold_entry(const FragmentRef& ref, Sequence sequence, Bytes entry) {
  if (entry.starts_with(static_cast<char>(store::ColdRows::Entry::image))) return row(ref, sequence, entry.substr(1));
  if (entry.starts_with(static_cast<char>(store::ColdRows::Entry::packed)))
    return packed_row(ref, sequence, entry.substr(1));
  const Failure f = remnants_.entry(replicas_.find(ref), sequence, entry);
  return f.error == Error::memory_full ? too_little_memory() : f;
}

Failure RowRestorer::apply(const FragmentRef& ref, Sequence sequence, Epoch, Bytes record) {
  unfinished_ = false;
  Replica* r = replicas_.find(ref);
  if (r == nullptr) return {};
  work::add(kRestoreUnits);
  RecordHead head;
  Bytes body;
  if (!next_record(record, &head, &body)) return {Error::bad_message, "a record of the redo log is damaged"};
  // Of a fragment that was dropped before the checkpoint reached it, and whose number is in use again.
  if (head.pieced != 0 && !r->logged && !r->pieces.complete(head, body)) return {};
  if (lacks_copies(head)) r->copies_in = head.number;
  unfinished_ = !effects_.show(*r, sequence, head, body, {}, Slice(context_));
  if (!unfinished_) effects_.committed(*r, head, body, {});
  return context_.out_of_memory ? too_little_memory() : Failure{};
}

}  // namespace ndb::txn
