#include "txn/commit/operation_input.h"

#include "meta/word_table.h"

#include "wire/range_lock.h"

namespace ndb::txn {

using wire::Op;
using wire::Operation;

bool next_operation(Bytes& rest, Operation* op, Bytes* key, Bytes* payload) {
  if (rest.size() < sizeof(Operation)) return false;
  *op = load<Operation>(rest.data());
  const std::size_t n = std::size_t{op->key_bytes} + op->payload_bytes;
  if (rest.size() - sizeof(Operation) < n) return false;
  *key = rest.substr(sizeof(Operation), op->key_bytes);
  *payload = rest.substr(sizeof(Operation) + op->key_bytes, op->payload_bytes);
  rest.remove_prefix(sizeof(Operation) + n);
  return op->kind >= Op::read && op->kind <= Op::remove;
}

View view_of(std::uint8_t flags, Bytes operations) {
  return (flags & wire::kWithView) != 0 && operations.size() >= sizeof(View)
             ? load<View>(operations.end() - sizeof(View))
             : 0;
}

Error check_operation(const TableState& t, const Operation& op, Bytes key, Bytes payload, View client) {
  if (t.closed != Error::ok) return t.closed;
  if (op.kind >= Op::insert && client < t.rules_view) return Error::stale_view;
  if ((op.flags & wire::kRange) != 0) [[unlikely]] {
    const bool locks = op.kind == Op::read_shared || op.kind == Op::read_exclusive;
    return locks && key.empty() && wire::read_range_lock(payload) ? Error::ok : Error::bad_message;
  }
  const store::RowShape& shape = t.shape;
  if (key.size() > limits::kKeyBytesMax || !shape.valid_key(key)) return Error::bad_row_image;
  if (shape.hash(key) != op.hash) return Error::bad_row_image;
  if (t.guarded && op.kind >= Op::insert) {
    if ((op.flags & wire::kPlanned) == 0)
      return client > t.rules_view ? Error::not_ready : Error::indexes_not_kept;  // the rule may have been dropped
    if (t.holds_word_lists && load<std::uint32_t>(key.data()) < meta::kFirstWordList) return Error::indexes_not_kept;
  }
  if (op.kind == Op::insert || op.kind == Op::replace || op.kind == Op::write) {
    if (payload.size() > limits::kRowBytesMax) return Error::row_too_large;
    if (!shape.valid_image(payload) || !shape.key_equals(payload, key)) return Error::bad_row_image;
    if (shape.is_newer(payload)) return Error::not_ready;  // its client knows of a column that this node will hear of
  } else if (op.kind == Op::update) {
    if (payload.size() > limits::kRowBytesMax) return Error::row_too_large;
  } else if (!payload.empty()) {
    return op.kind == Op::read_exclusive && (op.flags & wire::kExpected) != 0 ? Error::ok : Error::bad_row_image;
  }
  return Error::ok;
}

}  // namespace ndb::txn
