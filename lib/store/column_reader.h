// Reads one column of many rows at a time, in loops that have no decision left to make for each row.
#pragma once
#include <span>

#include "store/row.h"

namespace ndb::store {

class ColumnReader {
 public:
  ColumnReader(const RowShape& shape, std::uint16_t column);  // the shape has to outlive it

  const ColumnShape& shape() const { return row_->column(column_); }
  bool is_null(Bytes image) const { return row_->is_null(image, column_); }
  Bytes stored(Bytes image) const { return row_->stored(image, column_); }

  // A number, date or time of at most eight bytes has a *word*: an int64, a uint64 or the bits of a double. The word of
  // a decimal lacks its point.
  enum class Kind : std::uint8_t { signed_word, unsigned_word, real_word, bytes };
  Kind kind() const { return kind_; }
  // The stored forms, filled up with zeros; a null is 0. REQUIRES: a fixed column of at most eight bytes.
  void read_stored(std::span<const Bytes> images, std::uint64_t* to) const;
  void read_words(std::span<const Bytes> images, std::uint64_t* to) const;
  void store_word(std::uint64_t word, char* stored) const;  // writes shape().bytes

  // An unsigned number that compares as the words do, and the way back.
  std::uint64_t rank_of(std::uint64_t word) const { return word ^ (real_sign(word) | bias_); }
  std::uint64_t word_of(std::uint64_t rank) const { return rank ^ (real_sign(~rank) | bias_); }

 private:
  std::uint64_t real_sign(std::uint64_t word) const {
    return kind_ == Kind::real_word ? static_cast<std::uint64_t>(static_cast<std::int64_t>(word) >> 63) : 0;
  }

  const RowShape* row_;
  std::uint16_t column_;
  Kind kind_ = Kind::bytes;
  std::uint64_t bias_ = 0;
};

}  // namespace ndb::store
