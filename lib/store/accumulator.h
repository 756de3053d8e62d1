// One aggregate, for all groups. The state of a group is a few 64-bit words, all zero at first:
//
//   count_rows, count                     the count
//   sum, avg of words (column_reader.h)   the count, and an integer of 128 bits or a double
//   .. of longer decimals                 the count, and an ExactSum
//   min, max of words                     the count, and the rank of the value; for min, with all bits turned over
//   .. of other values                    the count, and 1 if an equal value has other bytes; then u16 length, bytes
#pragma once
#include <string>
#include <vector>

#include "store/aggregation.h"
#include "store/column_reader.h"
#include "store/exact_sum.h"

namespace ndb::store {

class Accumulator {
 public:
  static constexpr std::size_t kRowsAtOnce = 256;

  Accumulator(const RowShape& shape, Aggregate aggregate);

  void resize(std::size_t groups);
  // At most kRowsAtOnce rows, and the group of each; null: all are in group 0.
  void add(std::span<const Bytes> images, const std::uint32_t* groups);
  void write(std::size_t group, Writer& w) const;
  void merge(std::size_t group, Reader& r);  // what write() has written; fails the reader if that is malformed
  std::size_t bytes() const {
    return words_.size() * sizeof(words_[0]) + texts_.size() * sizeof(decltype(texts_)::value_type) + text_bytes_;
  }
  bool keeps_texts() const { return kind_ == Kind::best_text; }

  // ---- results. REQUIRES: the aggregate is of that kind, and count() is not 0
  std::uint64_t count(std::size_t group) const { return state(group)[0]; }
  bool sums_reals() const { return kind_ == Kind::real_sum; }
  double real_sum(std::size_t group) const;
  ExactSum exact_sum(std::size_t group) const;
  Value extreme(std::size_t group, std::string* scratch) const;
  bool has_other_spelling(std::size_t group) const { return keeps_texts() && state(group)[1] != 0; }

 private:
  enum class Kind : std::uint8_t { count, word_sum, real_sum, wide_sum, best_word, best_text };
  std::uint64_t* state(std::size_t group) { return words_.data() + group * width_; }
  const std::uint64_t* state(std::size_t group) const { return words_.data() + group * width_; }
  void add_values(std::span<const Bytes> images, const std::uint32_t* groups);
  void add_words(std::span<const Bytes> images, const std::uint32_t* groups);
  void offer(std::size_t group, Bytes stored, bool other_spelling);

  ColumnReader column_;
  Kind kind_ = Kind::count;
  bool skips_nulls_;
  std::uint64_t turn_;  // all bits for min, so that the best rank is the highest
  std::size_t width_ = 1;
  std::vector<std::uint64_t> words_;
  std::vector<std::string> texts_;
  std::size_t text_bytes_ = 0;
};

}  // namespace ndb::store
