#include "store/exact_sum.h"

#include <algorithm>

namespace ndb::store {

namespace {

__extension__ typedef unsigned __int128 TwoWords;

std::uint64_t sign_word(std::uint64_t word) {
  return static_cast<std::uint64_t>(static_cast<std::int64_t>(word) >> 63);
}
bool is_negative(const ExactSum& n) { return sign_word(n.words.back()) != 0; }

ExactSum negated(ExactSum n) {
  for (std::uint64_t& word : n.words) word = ~word;
  n.add({{1}});
  return n;
}

// Returns the remainder. REQUIRES: not negative.
std::uint64_t divide_words(ExactSum* n, std::uint64_t divisor) {
  std::uint64_t rest = 0;
  for (std::size_t i = n->words.size(); i-- > 0;) {
    if (rest == 0 && n->words[i] == 0) continue;
    const TwoWords both = TwoWords{rest} << 64 | n->words[i];
    n->words[i] = static_cast<std::uint64_t>(both / divisor);
    rest = static_cast<std::uint64_t>(both % divisor);
  }
  return rest;
}

}  // namespace

ExactSum ExactSum::of_decimal(Bytes stored) {
  ExactSum n;
  n.words.fill((stored[0] & '\x80') == 0 ? UINT64_MAX : 0);
  auto* bytes = reinterpret_cast<char*>(n.words.data());
  std::ranges::reverse_copy(stored, bytes);
  bytes[stored.size() - 1] ^= '\x80';
  return n;
}

ExactSum ExactSum::of_halves(std::uint64_t low, std::uint64_t high) {
  return {{low, high, sign_word(high), sign_word(high), sign_word(high)}};
}

void ExactSum::add(const ExactSum& other) {
  TwoWords carry = 0;
  for (std::size_t i = 0; i < words.size(); i++) {
    carry += TwoWords{words[i]} + other.words[i];
    words[i] = static_cast<std::uint64_t>(carry);
    carry >>= 64;
  }
}

std::optional<std::int64_t> ExactSum::to_int64() const {
  if (words != of_halves(words[0], sign_word(words[0])).words) return {};
  return static_cast<std::int64_t>(words[0]);
}

std::string ExactSum::text(unsigned scale) const {
  ExactSum rest = is_negative(*this) ? negated(*this) : *this;
  std::string digits;
  for (unsigned i = 0; i <= scale || rest.words != ExactSum{}.words; i++) {
    if (i == scale && scale > 0) digits += '.';
    digits += static_cast<char>('0' + divide_words(&rest, 10));
  }
  if (is_negative(*this)) digits += '-';
  std::ranges::reverse(digits);
  return digits;
}

ExactSum ExactSum::divided(std::uint64_t divisor, unsigned more_digits) const {
  ExactSum n = is_negative(*this) ? negated(*this) : *this;
  for (unsigned digit = 0; digit < more_digits; digit++) {
    TwoWords carry = 0;
    for (std::uint64_t& word : n.words) {
      carry += TwoWords{word} * 10;
      word = static_cast<std::uint64_t>(carry);
      carry >>= 64;
    }
  }
  if (const std::uint64_t rest = divide_words(&n, divisor); rest >= divisor - rest) n.add({{1}});
  return is_negative(*this) ? negated(n) : n;
}

}  // namespace ndb::store
