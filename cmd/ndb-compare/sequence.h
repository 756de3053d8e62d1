// How far a sequence has come.
#pragma once
#include "definition.h"
#include "sides.h"
#include "wide_integer.h"

namespace ndb::compare {

// A later state of one sequence is greater.
class SequenceState {
 public:
  static SequenceState read(Session& session, const ObjectName& name) {
    return SequenceState(session.row("SELECT cycle_count, next_not_cached_value, increment FROM " + name.sql()));
  }

  WideInteger next_value() const { return next_value_; }  // the first that is not cached
  auto operator<=>(const SequenceState&) const = default;

 private:
  explicit SequenceState(const Row& row) : cycles_(wide_integer(row, 0)), next_value_(wide_integer(row, 1)) {
    progress_ = row.integer(2) < 0 ? -next_value_ : next_value_;
  }

  WideInteger cycles_;
  WideInteger progress_;
  WideInteger next_value_;
};

}  // namespace ndb::compare
