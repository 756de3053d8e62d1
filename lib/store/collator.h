// Compares texts under a collation: by the weights of their characters, and as if blanks followed both without end. So
// 'a' equals 'a ', and 'a\t' comes before both. Any bytes are accepted. A character that the character set lacks, or a
// byte that is not UTF-8, equals only itself and comes behind all others. A NO PAD collation pads with a weight below
// all others instead, so its blanks count.
//
// The *collation key* of a text compares with another one (memcmp) as the texts do. It has a code for each weight:
//
//   the weight of an ASCII character   one byte, its rank
//   any other weight                   the rank of the gap between those that it lies in, then the weight, big-endian:
//                                      two bytes, or three if it needs them
//   a blank                            one of two ranks, by whether the next other weight is lower or higher
//   the end, without blanks before it  the rank between these two
//
// A collation that tells accents or cases apart has further *levels*, each with weights of its own. A level decides
// between texts that are equal on those before it, and the key is that of all levels, one after the other.
//
// Collation keys are frozen, like key_hash: their hash decides where a row is stored. ASCII text takes one table
// look-up a character.
#pragma once
#include <array>
#include <memory>
#include <string>
#include <vector>

#include "meta/table.h"
#include "store/weight_table.h"

namespace ndb::store {

class Collator {
 public:
  // Reads the weights at the first call, from any thread. REQUIRES: not Collation::none.
  static const Collator& of(meta::Collation collation);

  int compare(Bytes a, Bytes b) const;               // negative, zero or positive
  bool begins_with(Bytes text, Bytes prefix) const;  // LIKE 'prefix%': character by character, blanks included
  // Of two characters that begin with these bytes. If it is true, each of them is that one byte.
  bool surely_differ(char a, char b) const {
    const unsigned x = quick_[static_cast<unsigned char>(a)], y = quick_[static_cast<unsigned char>(b)];
    return x != y && (x | y) < kSlow;
  }

  static constexpr std::size_t key_bytes_max(std::size_t text_bytes) { return 16 * text_bytes + 3; }
  // Returns the end of the key. Only the first `weights` count: unlike a number of characters, that keeps equal texts
  // equal where one character stands for two. A key that is cut in this way has only the first level.
  char* write_key(Bytes text, char* to, std::size_t weights = SIZE_MAX) const;
  void append_key(Bytes text, std::string* key) const;
  std::size_t key_bytes(Bytes keys) const;  // of the key that `keys` begins with; npos if it is incomplete
  // Bytes of the shortest beginning that has n characters and n weights; npos if the text has fewer.
  std::size_t bytes_for(Bytes text, std::size_t n) const;
  // Whether each character has one weight, so that equal texts have equal prefixes.
  bool one_weight_each() const noexcept { return one_weight_each_; }
  bool has_levels() const noexcept { return next_level_ != nullptr; }
  bool pads() const noexcept { return blank_ != 0; }

 private:
  class Reader;
  Collator(meta::Collation collation, unsigned level);
  int compare_level(Bytes a, Bytes b) const;
  char* write_level(Bytes text, char* to, std::size_t weights) const;
  bool same_weights(char32_t a, char32_t b) const;  // on all levels
  void rank_weights(unsigned level);
  void find(char32_t c, Weights* weights) const;
  void take(Bytes& text, Weights* weights) const;  // its first character or contraction
  char* write_weight(std::uint32_t weight, char* to) const;
  char* write_any(Bytes text, char* to, std::size_t weights) const;

  static constexpr std::uint16_t kSlow = 0x100;
  meta::Charset charset_;
  bool one_weight_each_;
  WeightTable table_;
  Contractions contractions_;
  std::unique_ptr<const Collator> next_level_;
  std::uint32_t blank_ = 0;                 // its weight; 0 with NO PAD
  std::uint8_t end_ = 0, wide_ = 0;         // ranks: of the end, and of weights beyond 16 bits
  std::vector<std::uint8_t> ranks_;         // by weight
  std::array<bool, 256> is_gap_{};          // by rank
  std::array<std::uint16_t, 256> quick_{};  // by byte: the rank of an ASCII character that is not below the blank
};

// Appends bytes that are equal exactly if the column takes two stored forms for equal.
void append_comparable(const meta::Column& column, Bytes stored, std::string* out);

// A collating function for SQLite, whose context is context_of(collation).
int compare_texts(void* context, int a_bytes, const void* a, int b_bytes, const void* b);
void* context_of(meta::Collation collation);

}  // namespace ndb::store
