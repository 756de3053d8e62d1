// Walks the operations of a request that this process has written itself.
#pragma once
#include "wire/messages.h"

namespace ndb::wire {

struct ListedOperation {
  Operation head{};
  Bytes key, payload;
};

// Removes the first one. False: there is none.
inline bool take_operation(Bytes* operations, ListedOperation* op) {
  if (operations->empty()) return false;
  op->head = load<Operation>(operations->data());
  op->key = operations->substr(sizeof(Operation), op->head.key_bytes);
  op->payload = operations->substr(sizeof(Operation) + op->key.size(), op->head.payload_bytes);
  operations->remove_prefix(sizeof(Operation) + op->key.size() + op->payload.size());
  return true;
}

inline Bytes first_operations(Bytes operations, std::size_t count) {
  Bytes rest = operations;
  for (ListedOperation op; count > 0 && take_operation(&rest, &op);) count--;
  return operations.substr(0, operations.size() - rest.size());
}

}  // namespace ndb::wire
