#include "store/weight_table.h"

#include <algorithm>

#include "base/check.h"
#include "store/charset.h"

namespace ndb::store {
namespace {

constexpr std::size_t kPlaneSize = 0x10000;

// False: the text has ended.
bool next_table_number(Bytes& text, std::uint32_t* number) {
  *number = 0;
  for (unsigned shift = 0; !text.empty();) {
    const char c = text.front();
    text.remove_prefix(1);
    if (c == '\n') continue;
    const auto digit = static_cast<std::uint32_t>(c - '0');
    *number |= (digit & 31) << shift;
    if (digit < 32) return true;
    shift += 5;
  }
  return false;
}

}  // namespace

WeightTable::WeightTable(Bytes encoded) {
  char32_t first = 0;
  std::uint32_t weight = 0;
  for (std::uint32_t head = 0; next_table_number(encoded, &head);) {
    const Run run{first, static_cast<std::uint32_t>(weights_.size()), static_cast<std::uint8_t>(head % 16),
                  static_cast<std::uint8_t>(head / 16 % 2)};
    NDB_CHECK(run.count <= Weights::kMax);
    NDB_CHECK(runs_.size() <= UINT16_MAX);
    for (std::uint32_t i = 0, difference = 0; i < run.count && next_table_number(encoded, &difference); i++) {
      weight += difference % 2 == 0 ? difference / 2 : ~(difference / 2);
      weights_.push_back(weight);
    }
    first += head / 32 + 1;
    run_of_.resize(std::min<std::size_t>(first, kPlaneSize), static_cast<std::uint16_t>(runs_.size()));
    runs_.push_back(run);
  }
}

void WeightTable::find(char32_t code_point, Weights* weights) const {
  const Run& run = code_point < run_of_.size() ? runs_[run_of_[code_point]]
                                               : *(std::ranges::upper_bound(runs_, code_point, {}, &Run::first) - 1);
  weights->count = run.count;
  for (std::uint32_t i = 0; i < run.count; i++) weights->at[i] = weights_[run.weights + i];
  if (run.step != 0) weights->at[run.count - 1] += code_point - run.first;
}

Contractions::Contractions(Bytes encoded) {
  for (std::uint32_t head = 0; next_table_number(encoded, &head);) {
    std::u32string characters;
    for (std::uint32_t c = 0; characters.size() < head / 16 && next_table_number(encoded, &c);)
      characters += char32_t{c};
    Weights& weights = weights_[characters];
    NDB_CHECK(head % 16 <= Weights::kMax);
    while (weights.count < head % 16) next_table_number(encoded, &weights.at[weights.count++]);
    begins_.resize(std::max<std::size_t>(begins_.size(), characters.front() + 1));
    begins_[characters.front()] = true;
  }
}

bool Contractions::take(char32_t first, Bytes& rest, Weights* weights) const {
  constexpr std::size_t kLongest = 3;
  std::u32string characters(1, first);
  bool is_found = false;
  for (Bytes next = rest; !next.empty() && (next.front() & 0x80) != 0 && characters.size() < kLongest;) {
    const auto found = weights_.find(characters += next_character(next));
    if (found == weights_.end()) continue;
    *weights = found->second;
    rest = next;
    is_found = true;
  }
  return is_found;
}

}  // namespace ndb::store
