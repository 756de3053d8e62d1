// A read through a unique index, as a transaction's only operation: Op::read of the index row, with kFollows and
// kSettled. The coordinator goes on to the row that it names, and answers with that one.
//
// Neither read locks or waits. The result is lock_timeout if one of them meets a commit under way, or if the row has
// gone in between. The client tests that the row still has the value.
#include "base/probe.h"
#include "store/index_row.h"
#include "txn/commit/coordinator.h"

namespace ndb::txn {

// After a round. True: the request goes on with the row, or has ended.
bool Coordinator::follow_index_row(std::uint32_t n) {
  Coordination& c = coordinations_[n];
  RequestedOperation& o = c.operations.front();
  Bytes index_key, payload;
  const wire::Operation op = operation_at(c, o, &index_key, &payload);
  if (op.kind != wire::Op::read || (op.flags & wire::kFollows) == 0) return false;
  const TableState* read = replicas_.table(op.table);
  const bool is_index_row = read != nullptr && read->table->owner != 0;
  if (!is_index_row && o.error == Error::no_such_row) o.error = Error::lock_timeout;
  if (read == nullptr) return abort(n, Error::no_such_table, true), true;
  if (!is_index_row || o.error != Error::ok) return false;

  const TableState* owner = replicas_.table(read->table->owner);
  if (owner == nullptr) return abort(n, Error::no_such_table, true), true;
  const auto index = std::ranges::find(owner->table->unique, read->table->id, &meta::UniqueIndex::table);
  const Bytes index_row = c.results.view().substr(o.result_at, o.result_bytes);
  Writer key;
  if (owner->closed != Error::ok || index == owner->table->unique.end() ||
      owner->shape.encode_key(store::primary_key_in(*owner->table, *index, read->shape, index_row), key) != Error::ok) {
    o.error = Error::lock_timeout;
    o.result_bytes = 0;
    return false;
  }
  NDB_PROBE("txn.index_row_followed");
  o = {};
  c.body.clear();
  c.body.put(wire::Operation{op.kind, op.flags, static_cast<std::uint16_t>(key.size()), 0, owner->table->id,
                             owner->shape.hash(key.view())});
  c.body.raw(key.view());
  const Error e = plan_first_round(c);
  e == Error::ok ? send_round(n, false) : abort(n, e, true);
  return true;
}

}  // namespace ndb::txn
