// The mover's access to rows. The worker machine implements it (lib/node connects the two), so lib/reorg and lib/txn do
// not depend on each other. One virtual call handles some hundred rows.
#pragma once

#include <span>
#include "base/bytes.h"
#include "base/errors.h"
#include "base/histogram.h"
#include "base/ids.h"
#include "meta/catalog.h"
#include "store/bucket_sums.h"

namespace ndb::reorg {

struct Taken {
  std::uint32_t hold = 0;  // the locks, to be released; 0 = no rows
  std::uint64_t next = 0;  // the next cursor; store::kScanEnd = at the end
  std::uint32_t rows = 0;
  std::uint32_t waiting = 0;  // rows that a transaction holds: each will come with Mover::on_row_locked
  bool again = false;         // nothing was taken: try the same cursor later
};

// What clients ask of a worker. Background work adapts its pace to it.
class ClientLoad {
 public:
  virtual ~ClientLoad() = default;
  virtual std::uint64_t served() const = 0;  // grows while clients are active
  // What requests of clients have taken here so far, those of scans excepted.
  virtual Histogram service_times() const = 0;
};

class RowAccess : public ClientLoad {
 public:
  virtual bool is_primary(FragmentRef f) const = 0;
  // Share-locks committed rows of the next range of `from` whose bucket goes to one of `to` (ascending); appends
  // their change bytes. Examines about `rows_max` rows.
  virtual Taken take(FragmentRef from, std::span<const FragmentId> to, std::uint64_t cursor, std::size_t rows_max,
                     Writer& changes) = 0;
  virtual void release(std::uint32_t hold) = 0;
  virtual bool lock_again(FragmentRef from, Bytes key, std::uint64_t hash) = 0;
  // Appends rows to the stream of `to`; Mover::on_row_moved(to, tag, ok) when every replica holds them.
  virtual Error put(FragmentRef to, Bytes changes, std::uint64_t tag) = 0;
  // Whether so many more bytes leave clients their headroom: ok, memory_full, or not_ready while memory is being freed.
  virtual Error check_headroom(FragmentRef, std::size_t /*bytes*/) { return Error::ok; }
  // Appends some outcomes of transactions that `from` remembers to `w`. Returns the next cursor, UINT64_MAX at the end.
  // put_outcomes() adds them to those of `to`, in the same way as put().
  virtual std::uint64_t outcomes(FragmentRef from, std::uint64_t cursor, Writer& w) const = 0;
  // In the same form: that `to` has all of them now.
  virtual void end_of_outcomes(FragmentRef from, FragmentId to, Writer& w) const = 0;
  virtual Error put_outcomes(FragmentRef to, Bytes outcomes, std::uint64_t tag) = 0;
  // Removes those rows of the next range that now belong to another fragment; *busy = not possible at the moment.
  virtual std::uint64_t drop(FragmentRef from, std::uint64_t cursor, std::size_t rows_max, std::uint32_t* dropped,
                             bool* busy) = 0;
  // Delays writes to the buckets [lo, hi) by transactions that hold no rows here yet, until the next call (lo = hi:
  // delays none). True when no commit is under way there. Open transactions may commit at any time.
  virtual bool freeze(FragmentRef f, std::uint16_t lo, std::uint16_t hi) = 0;
  virtual bool quiet(FragmentRef f, std::uint16_t lo, std::uint16_t hi) = 0;
  virtual store::BucketSum sum(FragmentRef f, std::uint16_t bucket) const = 0;
  // The last record of the stream, and whether everything up to a record is committed and visible.
  virtual Sequence appended(FragmentRef f) const = 0;
  virtual bool visible(FragmentRef f, Sequence upto) const = 0;
  // The epoch of this node: everything written so far by it, and by the nodes that it has heard from, belongs to this
  // epoch or an earlier one.
  virtual Epoch epoch() const = 0;
};

}  // namespace ndb::reorg
