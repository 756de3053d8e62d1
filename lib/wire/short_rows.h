// A client cuts its requests so that their answers stay small even if each row is as long as its table allows. With one
// TEXT column, that leaves 17 rows. kShortRow bounds the rows of single operations instead:
//
// * A locking read takes its lock as usual, but *withholds* a longer row: its result is Error::ok without an image. The
//   client then repeats that read without the flag.
// * For an update, the client knows that the new row is short. Data nodes ignore the flag.
#pragma once
#include "wire/messages.h"

namespace ndb::wire {

inline constexpr std::uint8_t kShortRow = kSettled;  // in Operation::flags; only Op::read can be settled
inline constexpr std::size_t kShortRowBytes = 4096;
inline constexpr std::size_t kLongRowsTogether = 16;  // so many rows of any length fit into one portion

inline bool has_short_row(const Operation& op) { return (op.flags & kShortRow) != 0 && op.kind != Op::read; }
inline bool is_withheld(Error result, Bytes image) { return result == Error::ok && image.empty(); }  // of a read

}  // namespace ndb::wire
