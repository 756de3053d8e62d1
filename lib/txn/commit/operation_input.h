// Operations as clients send them: each is a wire::Operation, its key and its payload.
#pragma once
#include "base/bytes.h"
#include "base/errors.h"
#include "txn/replica.h"
#include "wire/messages.h"

namespace ndb::txn {

// The next operation of a request, checked for shape only. False: malformed.
bool next_operation(Bytes& rest, wire::Operation* op, Bytes* key, Bytes* payload);

// Checks a client's operation against the table: a wrong hash or key would store a row where no look-up finds it.
Error check_operation(const TableState& t, const wire::Operation& op, Bytes key, Bytes payload, View client);
// The view of the client that has sent these operations with these wire::ExecuteFlags.
View view_of(std::uint8_t flags, Bytes operations);

}  // namespace ndb::txn
