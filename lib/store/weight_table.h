// The weights of one collation: up to eight for each code point. A character without weights is ignored.
//
// scripts/weights writes the tables into weights.def, as numbers. Each digit is a character from '0' to 'o' with five
// bits of the number, the lowest first, and a sixth bit that says that more digits follow. From code point 0 on, the
// numbers describe runs of characters whose weights differ in the last one only:
//
//   ((characters - 1) * 2 + step) * 16 + n    the last weight grows by `step` from each character to the next
//   n weights of the first character          each as its difference d from the weight before it in the table:
//                                             2d, or -2d - 1 if d is negative
//
// A contraction is a sequence of two or three characters with weights of its own. A list of them has, for each, the
// number characters * 16 + n, the code points, and the n weights.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace ndb::store {

struct Weights {
  static constexpr std::uint32_t kMax = 8;
  std::uint32_t count = 0;
  std::uint32_t at[kMax];
};

class WeightTable {
 public:
  explicit WeightTable(Bytes encoded);
  void find(char32_t code_point, Weights* weights) const;  // REQUIRES: the table reaches that far

 private:
  struct Run {
    char32_t first;
    std::uint32_t weights;  // offset in weights_
    std::uint8_t count, step;
  };
  std::vector<Run> runs_;
  std::vector<std::uint32_t> weights_;
  std::vector<std::uint16_t> run_of_;  // by code point, in the Basic Multilingual Plane
};

class Contractions {
 public:
  Contractions() = default;
  explicit Contractions(Bytes encoded);
  bool may_begin_with(char32_t c) const { return c < begins_.size() && begins_[c]; }
  // Takes the longest one that begins with `first` and continues in `rest`. False: there is none.
  bool take(char32_t first, Bytes& rest, Weights* weights) const;

 private:
  std::map<std::u32string, Weights> weights_;
  std::vector<bool> begins_;  // by code point
};

}  // namespace ndb::store
