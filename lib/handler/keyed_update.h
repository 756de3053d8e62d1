// An update by primary key that locks, reads and changes its row in one request of an open transaction.
//
// A change of an indexed column can wait for a range lock, so it cannot travel with the next statement. Reading the row
// first would take a second round trip.
#pragma once
#include "handler/write_buffer.h"

namespace ndb::handler {

// False: nothing is written, and the caller must read and update the row as usual. That is so if the row is absent, at
// hand, or keeps its place in all indexes, and if the data node cannot apply the patch.
// REQUIRES: it is the only write of its statement, and the patch touches no constraint.
Result<bool> try_keyed_update(WriteBuffer& buffer, const client::Table& table, Bytes key, Bytes patch);

}  // namespace ndb::handler
