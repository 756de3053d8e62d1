// The order of an ordered index, as bytes: a row's *sort key* compares with another (memcmp) as the index orders the
// two.
//
//   for each column of the index   if it is nullable, a byte: 0 null, 1 not; then the value:
//     integers, dates, times       big-endian, the sign bit turned over
//     float, double                the same; of negative numbers all bits are turned over
//     decimal, binary              the stored form (value.h)
//     char, varchar, varbinary     the bytes, char without the blanks at its end; 00 as 00 ff; then 00 01
//     .. with a collation          the collation key (collator.h)
//     a prefix of n                the same of the first n bytes, or of the first n weights
//     DESC                         every bit of all that is turned over
//   then, in an index that ends with the key (meta/ties.h), the remaining columns of the primary key in the same way,
//     but a BIGINT has a byte for its sign and length, and only its significant bytes, so that it shows in the head
//   or else the hash of the row's primary key, 8 bytes, big-endian, and the identity of that key (row.h)
//
// So nulls come first, or last with DESC, and no two rows have the same sort key. A prefix gives no order to the values
// that share it, and a range over it holds all of them: its reader has to test the rows again.
//
// Nodes keep their indexes by it (tree.h), clients merge the rows of several fragments by it, and the place of a scan
// is a sort key, which means the same at every replica. 20 ns for an integer column.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "store/row.h"

namespace ndb::store {

struct SortBuffer {
  char bytes[2 * limits::kIndexBytesMax + 3 * limits::kKeyColumnsMax + 8 + limits::kShortKeyBytesMax];
  std::unique_ptr<char[]> more;  // for a longer key
};

// A place in the order: before, or behind, all rows whose sort keys begin with `key`. {"", false} is the beginning,
// {"", true} the end.
struct SortPlace {
  Bytes key;
  bool behind = false;
  // Whether a row with this sort key comes before the place.
  bool follows(Bytes row) const {
    const int c = row.substr(0, key.size()).compare(key);
    return c < 0 || (c == 0 && behind);
  }
};

class SortOrder {
 public:
  // The shape has to outlive it.
  SortOrder(const meta::OrderedIndex& index, const RowShape& shape);

  std::uint64_t id() const noexcept { return id_; }
  std::size_t columns() const noexcept { return columns_; }
  // With those of the primary key that end the index. Each `n` below may name one of them.
  std::size_t all_columns() const noexcept { return parts_.size(); }
  std::uint16_t column(std::size_t n) const { return parts_[n].column; }
  bool descending(std::size_t n) const { return parts_[n].descending; }
  bool nullable(std::size_t n) const { return parts_[n].nullable; }
  bool is_prefix(std::size_t n) const { return parts_[n].prefix != 0; }

  // `hash` = RowShape::hash of its key. The result is a view of the buffer.
  Bytes sort_key(Bytes image, std::uint64_t hash, SortBuffer& buffer) const;
  Bytes sort_key(Bytes image, SortBuffer& buffer) const {
    return sort_key(image, ends_with_key() ? 0 : shape_.hash_of_image(image), buffer);
  }
  // As much of the sort key as its first columns take.
  Bytes beginning(Bytes image, std::size_t columns, SortBuffer& buffer) const;
  // Appends what sort keys have for this value in the n-th column of the index: the places of a range are made of such
  // pieces. value_out_of_range, null_in_not_null: no row has it. Under a collation and for a prefix, only a text that
  // makes the place longer than limits::kSortKeyBytesMax is out of range.
  Error append(std::size_t n, const Value& v, std::string* key) const;
  // How many columns of the index, from the first on, have the same value in both rows.
  std::size_t equal_columns(Bytes a, Bytes b) const;
  bool same(Bytes a, Bytes b) const { return equal_columns(a, b) == columns_; }
  // If all rows between two places have one distribution key: a hash with their bucket (meta::bucket_of).
  std::optional<std::uint64_t> home(Bytes first, Bytes last) const;
  // The first columns in which all rows between two places are equal, each as its piece of `first`.
  std::vector<Bytes> shared_values(Bytes first, Bytes last) const;

  // The first bytes of a sort key, or of a place, as a number: smaller for the one that comes first, or equal. The byte
  // that tells a null takes a single bit of it, so that 8 bytes of a value lose only one.
  std::uint64_t head(const SortPlace& p) const noexcept {
    if (p.key.size() > sizeof(std::uint64_t)) return head(p.key.data());
    char padded[sizeof(std::uint64_t) + 1];
    std::memset(padded, p.behind ? 0xff : 0, sizeof padded);
    if (!p.key.empty()) std::memcpy(padded, p.key.data(), p.key.size());
    return head(padded);
  }

 private:
  enum class Form : std::uint8_t { unsigned_integer, signed_integer, real, fixed, text, collated };
  struct Part {
    std::uint16_t column = 0;
    Form form = Form::fixed;
    std::uint8_t bytes = 0;  // of a number
    bool nullable = false, descending = false, blanks = false, compact = false;
    std::uint16_t prefix = 0;
    const Collator* collator = nullptr;
  };
  std::uint64_t head(const char* key) const noexcept {
    const auto first = [](const char* p) { return __builtin_bswap64(load<std::uint64_t>(p)); };
    if (!parts_[0].nullable) return first(key);
    return std::uint64_t{static_cast<unsigned char>(*key) & 1u} << 63 | first(key + 1) >> 1;
  }
  bool ends_with_key() const noexcept { return parts_.size() > columns_; }
  static char* write(const Part& p, bool null, Bytes stored, char* to);
  static std::size_t bytes_max(const Part& p, std::size_t stored_bytes);
  Bytes indexed(const Part& p, Bytes image) const;
  Bytes any_key(Bytes image, std::size_t columns, const std::uint64_t* hash, SortBuffer& buffer) const;
  bool take(const Part& p, Bytes* place, std::string* identity) const;
  bool same_otherwise(const Part& p, Bytes a, Bytes b) const;

  const RowShape& shape_;
  std::uint64_t id_;
  std::size_t columns_;
  std::vector<Part> parts_;
  bool plain_ = true;  // no collation, no prefix, and every sort key fits into SortBuffer::bytes
};

}  // namespace ndb::store
