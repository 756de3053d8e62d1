// The state of a replica besides its rows: prepared transactions, decisions, outcomes. Checkpoints, the redo log and
// the first batch of a fill contain it (docs/internals/FORMATS.md).
#pragma once
#include "base/bytes.h"
#include "txn/context.h"
#include "txn/replica.h"

namespace ndb::txn {

// Leaves out prepared transactions, and outcomes, that are more than a step should copy.
StateRest encode_state(const Replica& r, const Context& context, Writer& w);
// Replaces the replica's state. False: the bytes are damaged.
bool decode_state(Replica& r, Reader& in, Time now);

}  // namespace ndb::txn
