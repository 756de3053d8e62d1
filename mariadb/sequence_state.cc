#include "sequence_state.h"

namespace ndb::mariadb {

SequenceState::SequenceState(const Numbers& numbers, const Field& first_field) {
  std::tie(reserved_until, min_value, max_value, start, increment, cache, cycle, round, next_free_value) =
      std::tuple_cat(numbers);
  set_type(this, first_field);
  adjust_values(next_free_value);
}

SequenceState::Numbers SequenceState::numbers() const {
  return {reserved_until, min_value, max_value, start, increment, cache, cycle ? 1 : 0, static_cast<longlong>(round),
          next_free_value};
}

SequenceState SequenceState::of_record(TABLE& table) {
  SequenceState state;
  state.read_fields(&table);
  state.adjust_values(state.reserved_until);
  return state;
}

SequenceState SequenceState::of(const SEQUENCE& in_memory) {
  SequenceState state;
  static_cast<sequence_definition&>(state) = in_memory;
  return state;
}

__int128_t SequenceState::wide(longlong value) const {
  return has_unsigned_type(*this) ? __int128_t{static_cast<ulonglong>(value)} : __int128_t{value};
}

longlong SequenceState::plus(longlong value, longlong step) const {
  const __int128_t sum = wide(value) + step;
  return static_cast<longlong>(step > 0 ? std::min(sum, wide(max_value) + 1) : std::max(sum, wide(min_value) - 1));
}

std::optional<SequenceState> SequenceState::draw() {
  const auto has_run_out = [&] { return is_before(real_increment > 0 ? max_value : min_value, next_free_value); };
  if (has_run_out() && cycle) {
    round++;
    reserved_until = real_increment > 0 ? min_value : max_value;
    adjust_values(reserved_until);
  }
  if (has_run_out()) return std::nullopt;
  const SequenceState drawn = without_cache();
  if (!is_before(next_free_value, reserved_until))
    reserved_until = plus(reserved_until, real_increment * std::max<longlong>(cache, 1));
  next_free_value = plus(next_free_value, real_increment);
  return drawn;
}

SequenceState SequenceState::without_cache() const {
  SequenceState state = *this;
  state.reserved_until = next_free_value;
  return state;
}

bool SequenceState::follows(const SequenceState& drawn) const {
  return round == drawn.round && next_free_value == plus(drawn.next_free_value, real_increment);
}

bool SequenceState::has_row_of(const SequenceState& other) const {
  const Numbers own = numbers(), others = other.numbers();
  return std::equal(own.begin(), own.end() - 1, others.begin());
}

void SequenceState::advance_to(const SequenceState& other) {
  if (other.round < round || (other.round == round && !is_before(next_free_value, other.next_free_value))) return;
  if (other.round != round || is_before(reserved_until, other.next_free_value)) reserved_until = other.next_free_value;
  round = other.round;
  adjust_values(other.next_free_value);
}

void SequenceState::take_options(const SequenceState& altered) {
  const longlong first_uncached = reserved_until;
  *this = altered;
  reserved_until = first_uncached;
  adjust_values(reserved_until);
}

void SequenceState::install(SEQUENCE& in_memory) const {
  sequence_definition copy = *this;
  in_memory.copy(&copy);
}

}  // namespace ndb::mariadb
