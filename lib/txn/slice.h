// A transaction may hold millions of rows. It is executed, committed and undone in slices, so that steps stay
// short (I11). A loop over its rows asks a Slice before each one, and goes on in a later step if the slice is over.
// Its changes reach the other replicas and the redo log in pieces (participant_pieces.cc).
//
// Between two slices of a commit, plain reads see a part of its rows, as they may when it has several fragments. The
// other rows are still locked, and the client has no answer yet.
#pragma once
#include "txn/context.h"

namespace ndb::txn {

class Slice {
 public:
  explicit Slice(Context& context) : context_(context) {}
  // Never ends, for the rare callers that cannot wait for another step.
  static Slice whole(Context& context) {
    Slice slice(context);
    slice.whole_ = true;
    return slice;
  }

  // True: the worker will be stepped again soon.
  bool over() {
    if (++rows_ <= context_.slice_rows || whole_) [[likely]]
      return false;
    work::add(1);
    const bool simulated = context_.slice_rows < limits::kSliceRowsMin;  // small transactions play large ones
    if (!simulated && !context_.step_full()) return false;
    context_.continue_soon();
    return true;
  }
  // For each of many transactions in turn, which costs these units besides its rows. The first one gets a whole slice.
  Slice share(std::uint64_t units) {
    work::add(units);
    const Slice share = *this;
    rows_++;
    return share;
  }

 private:
  Context& context_;
  std::uint32_t rows_ = 0;
  bool whole_ = false;
};

}  // namespace ndb::txn
