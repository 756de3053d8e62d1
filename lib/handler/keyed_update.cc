#include "handler/keyed_update.h"

#include "handler/write_effects.h"

namespace ndb::handler {
namespace {

// Returns the row as it was. Deferred writes travel ahead in the same request.
Result<std::string> lock_and_patch(client::Transaction& x, const client::Table& table, Bytes key, Bytes patch) {
  const std::size_t deferred = x.collected();
  if (Failure failure = x.add(wire::Op::read_exclusive, table, key)) return failure;
  if (Failure failure = x.add(wire::Op::update, table, key, patch)) return failure;
  std::string before;
  std::size_t results = 0;
  const auto take = [&](Error, Bytes image) {
    if (results++ == deferred) before = image;
  };
  if (Failure failure = x.execute(take)) return failure;
  return before;
}

// Unless it returns true, the caller must undo the write.
Result<bool> patch_row(Transaction& x, const client::Table& table, Bytes key, Bytes patch) {
  constexpr Error kLeftToCaller[] = {Error::no_such_row, Error::value_out_of_range, Error::row_too_large};
  const Result<std::string> before = lock_and_patch(x.client(), table, key, patch);
  if (!before) {
    const bool is_left_to_caller =
        is_violation(before.error()) || std::ranges::count(kLeftToCaller, before.error()) != 0;
    if (is_left_to_caller && x.open()) return false;
    return before.failure();
  }
  NDB_CHECK(!before->empty());
  Writer after;
  const bool is_known =
      !table.shape().is_newer(*before) && table.shape().apply_update(*before, patch, after) == Error::ok;
  if (is_known && may_move_in_index(table, *before, after.view())) {
    store::KeyBuffer buffer;
    x.writes().remember(table, table.shape().key_of(*before, buffer), std::string(after.view()));
    return true;
  }
  x.locks().note_lock(table, key, *before, {.lock = client::Lock::exclusive, .recalls = true});
  return false;
}

}  // namespace

Result<bool> try_keyed_update(WriteBuffer& buffer, const client::Table& table, Bytes key, Bytes patch) {
  NDB_CHECK(!buffer.has_batch());
  Transaction& x = buffer.transaction();
  if (table.definition().has_long_values()) return false;
  if (x.writes().own(table.id(), key) != nullptr) return false;
  if (x.locks().held(table, key, client::Lock::exclusive) != nullptr) return false;
  Result<bool> is_written = false;
  const Failure failure = buffer.attempt([&] {
    buffer.set_statement_savepoint();
    const Transaction::Mark savepoint = x.mark();
    is_written = patch_row(x, table, key, patch);
    if (!x.open()) return is_written.failure();
    if (!is_written || !*is_written) x.roll_back(savepoint);
    x.release(savepoint);
    return is_written.failure();
  });
  if (failure) return failure;
  if (*is_written) buffer.forbid_replay();
  return is_written;
}

}  // namespace ndb::handler
