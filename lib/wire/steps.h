// Undoing a part of a transaction.
//
// A client numbers the requests of a transaction: its *steps*. A mark is the number of the next one, so only the client
// knows of it. While there is a mark, requests carry their step, and branches remember how to undo their changes. The
// wish to undo travels with the next request, and is carried out before its operations. Locks stay.
//
// If an operation of such a request fails with an error that fails_alone(), the answer is TxnState::undone: the
// transaction is open, and its next request begins by undoing the whole step.
#pragma once
#include <algorithm>

#include "wire/messages.h"

namespace ndb::wire {

// With kWithSteps it follows the operations of an Execute, before the view.
struct Steps {
  std::uint32_t step = 0;       // of this request, in all its messages; 0: neither it nor an earlier one can be undone
  std::uint32_t undo_from = 0;  // this step and all later ones; 0: none
};
static_assert(sizeof(Steps) == 8);

// The earlier of two steps to undo from.
inline std::uint32_t earlier_step(std::uint32_t a, std::uint32_t b) {
  return a == 0 || b == 0 ? a + b : std::min(a, b);
}

// Whether the transaction can go on without the request that has this error. A temporary error ends it: a lock timeout
// has to release the locks of a deadlock, and the others mean that locks are lost or the client's catalog is old.
inline bool fails_alone(Error e) {
  using enum Error;
  constexpr Error kFatal[] = {ok,          no_such_table,    bad_row_image, indexes_not_kept, outcome_unknown,
                              txn_aborted, result_too_large, bad_message};
  return !is_temporary(e) && std::ranges::find(kFatal, e) == std::end(kFatal);
}

}  // namespace ndb::wire
