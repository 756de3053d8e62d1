// A write may find its values in place, and then change nothing. Those values may come from a commit that is not
// durable yet. A durable transaction that logs no change of its own therefore waits for the commits that it has seen.
#pragma once
#include <optional>

#include "handler/transaction.h"

namespace ndb::handler {

class SeenCommits {
 public:
  void note_match(const Transaction& x);   // an UPDATE or a DELETE has read a row of its target
  void note_insert(const Transaction& x);  // it may meet a duplicate

  Failure await(const Transaction& x) const;  // REQUIRES: x has committed durably, and has not ended
  void forget() { *this = {}; }

 private:
  std::optional<View> since_;  // no restart after this view may have undone them
  bool has_inserts_ = false;
};

}  // namespace ndb::handler
