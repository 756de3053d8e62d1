// How full the redo ring of a worker may get. Some records must be logged however full it is: those that a primary has
// sent, commits of prepared transactions, ends of epochs. Space is reserved for them.
//
// These marks apply to the room of the disk, which its write buffer bounds, too (limits::kRedoBufferBytesMax):
//
//   room     ample   sources write again, a joining replica asks for rows again
//     |      tight   a joining replica asks for no more rows
//     |      low     sources are told: no new writes
//     |      ------- under_way: what they may have sent by then
//     v      ------- reserve: commits, aborts, ends of epochs
//
// `moving` and `roomy` apply to the ring alone. Reorganisations and fills write as fast as they may, and would use up
// any ring while a checkpoint of wide rows is written. They pause when a third of it is left, or more of a small one,
// so that what they have sent by then stays clear of `low`. Without load a checkpoint leaves two of three files free:
// more than `roomy`, which is at most half of the ring.
#pragma once
#include <algorithm>
#include <cstdint>

#include "env/limits.h"
#include "store/disk.h"

namespace ndb::txn {

struct RedoMarks {
  RedoMarks() = default;
  explicit RedoMarks(const store::RedoLayout& l)
      : under_way(std::min(l.capacity() / 8, limits::kRedoUnderWayMax)),
        reserve(std::min(l.capacity() / 8, limits::kRedoReserveMax)),
        low(under_way + reserve),
        ample(std::min(l.capacity() / 2, limits::kRedoAmpleMax)),
        tight((low + ample) / 2),
        fill(tight - low),
        moving(std::max(l.capacity() / 3, (tight + ample) / 2)),
        roomy(std::clamp(moving + fill, ample, l.capacity() / 2)),
        early(l.capacity() / 16) {}
  std::uint64_t under_way = 0;
  std::uint64_t reserve = 0;
  std::uint64_t low = 0;
  std::uint64_t ample = 0;
  std::uint64_t tight = 0;
  std::uint64_t fill = 0;    // bytes of rows that may be in flight to joining replicas
  std::uint64_t moving = 0;  // below it, reorganisations and fills wait, so that clients have the rest
  std::uint64_t roomy = 0;   // below it, a checkpoint begins early; above it, a fill goes on
  std::uint64_t early = 0;   // redo since the last checkpoint that justifies another when the ring is tight
};

}  // namespace ndb::txn
