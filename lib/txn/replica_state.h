// The state of a replica besides its rows: prepared transactions, decisions, outcomes. Checkpoints, the redo log and
// the first batch of a fill contain it (docs/FORMATS.md).
#pragma once
#include "base/bytes.h"
#include "txn/replica.h"

namespace ndb::txn {

// A state is copied in one step. So checkpoints and fills let a large transaction pass, for a while, and ask again.
bool state_is_due(Replica& r, Time now);
void encode_state(const Replica& r, Writer& w);
// Replaces the replica's state. False: the bytes are damaged.
bool decode_state(Replica& r, Reader& in);

}  // namespace ndb::txn
