// Where a sequence stands, as one MariaDB server would hold it in memory.
#pragma once
#include "server.h"

#include <optional>

#include <sql_sequence.h>

namespace ndb::mariadb {

class SequenceState : private sequence_definition {
 public:
  static constexpr std::size_t kNumbers = 9;  // the fields of a sequence's table, and the next value
  using Numbers = std::array<longlong, kNumbers>;

  SequenceState() = default;
  SequenceState(const Numbers& numbers, const Field& first_field);
  static SequenceState of_record(TABLE& table);  // its next value is the first one that is not cached
  static SequenceState of(const SEQUENCE& in_memory);
  Numbers numbers() const;
  friend bool operator==(const SequenceState& a, const SequenceState& b) { return a.numbers() == b.numbers(); }

  // Hands out the next value. The result stands at that value, with nothing cached. Nothing: the sequence has run out.
  std::optional<SequenceState> draw();
  SequenceState without_cache() const;
  bool follows(const SequenceState& drawn) const;  // its next value is the one after that
  bool has_row_of(const SequenceState& other) const;
  void advance_to(const SequenceState& other);      // as SETVAL(), so never backwards
  void take_options(const SequenceState& altered);  // as ALTER SEQUENCE without RESTART
  void install(SEQUENCE& in_memory) const;          // REQUIRES: nothing is cached

 private:
  __int128_t wide(longlong value) const;
  bool is_before(longlong a, longlong b) const { return real_increment > 0 ? wide(a) < wide(b) : wide(a) > wide(b); }
  longlong plus(longlong value, longlong step) const;  // stops just beyond the bounds
};

}  // namespace ndb::mariadb
