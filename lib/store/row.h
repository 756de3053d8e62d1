// The row image: the format of a row in memory, in streams, in redo, in checkpoints and in messages. `RowShape` is a
// table's definition, prepared for this format.
//
//   [null bits, one for each nullable column in definition order; (n + 7) / 8 bytes]
//   [fixed columns: those of the primary key in key order, then the others in definition order; a null is zeros]
//   [u16 end for each variable column: those of the key in key order, then the others; offset from the image's start]
//   [the bytes of the variable columns in that order; a null has none]
//
// An image has one form only: equal rows are equal bytes (checksums compare them). Stored forms: value.h.
//
// Columns that were added to the table later (meta::Table::added) follow in a tail, if the row was written after that:
//
//   [u16 n: the row has the first n of them] [n u16 ends, from the beginning of the tail] [null bits] [stored forms]
//
// So a row keeps the shape that it was written with: adding a column touches no row. In the columns that a row lacks it
// has Column::old_rows. Writers write all columns that they know. A reader may know fewer than the row has: it leaves
// out the others.
//
// Key (on the wire, for locks, for the hash): the primary key's columns in key order; fixed: its bytes; variable:
// u16 length, then its bytes. When all are fixed, the key is a piece of the image and is found without copying.
//
// Identity (for the hash and for equality): the key, with its collation key (collator.h) in place of each column that
// has a collation.
//
// Patch (a partial update): any number of {u16 column, u8 is_null, u32 length, bytes in stored form}.
//
// Promises: once valid_image() or valid_key() has accepted the bytes, nothing here reads outside them; those two never
// do. Without collations, only make() and a growing Writer allocate memory.
#pragma once
#include <optional>
#include <span>
#include <vector>

#include "base/bytes.h"
#include "base/errors.h"
#include "base/hash.h"
#include "env/limits.h"
#include "meta/table.h"
#include "store/value.h"

namespace ndb::store {

class Collator;

struct KeyBuffer {
  char bytes[limits::kKeyBytesMax];
};

struct ColumnShape {
  meta::Column column;
  bool variable = false;
  bool in_key = false;
  std::uint16_t null_bit = 0;  // kNotNull = cannot be null
  std::uint16_t slot = 0;      // fixed: offset in the image; variable: number of its end
  std::uint16_t bytes = 0;     // fixed: exactly; variable: at most
  bool checked = false;        // not every stored form of its length is a value
  bool nullable = false;
  std::uint16_t added = 0;  // its number in the tail, from 1; 0 = an original column, which every row has
  const Collator* collator = nullptr;
  bool dropped = false;  // its values mean nothing (meta/declared.h)
  static constexpr std::uint16_t kNotNull = 0xffff;
};

// A value of a row's tail.
struct AddedValue {
  bool there = false;  // false: the row is older than the column
  bool null = false;
  Bytes stored;
};
// REQUIRES: number > 0; a valid tail, or nothing.
AddedValue added_value(Bytes tail, std::uint16_t number);

// What new rows have in a dropped column: null, zero or an empty text.
Value blank_value(const meta::Column& c);
std::string stored_blank(const meta::Column& c);  // as if it were NOT NULL

class RowShape {
 public:
  RowShape() = default;
  // bad_definition with a sentence when the definition cannot be stored.
  static Result<RowShape> make(const meta::Table& table);

  std::size_t columns() const noexcept { return columns_.size(); }
  const ColumnShape& column(std::uint16_t c) const { return columns_[c]; }
  std::uint32_t image_bytes_min() const noexcept { return heap_; }
  std::uint32_t image_bytes_max() const;                        // about
  std::uint16_t ends_offset() const noexcept { return ends_; }  // of the ends of variable columns
  std::uint16_t heap_offset() const noexcept { return heap_; }  // of their bytes

  // Where the tail of an image begins: behind the last variable column, whose end is at ends_offset() + 2 * (n - 1).
  std::uint16_t variables() const noexcept { return variables_; }
  Bytes tail_of(Bytes image) const { return image.substr(variables_ == 0 ? heap_ : end_of(image, variables_ - 1u)); }

  // ---- checks of input
  bool valid_image(Bytes image) const;
  // A valid image with columns that this definition does not have yet.
  bool is_newer(Bytes image) const;
  bool valid_key(Bytes key) const;

  // ---- keys. REQUIRES everywhere below: valid images and keys
  bool key_in_place() const noexcept { return key_in_place_; }
  // A view of the image, or of the buffer.
  Bytes key_of(Bytes image, KeyBuffer& buffer) const {
    if (key_in_place_) return image.substr(key_offset_, key_bytes_);
    return gather_key(image, buffer);
  }
  bool key_equals(Bytes image, Bytes key) const {
    if (key_in_place_) {
      const char* p = image.data() + key_offset_;
      if (key_bytes_ == 8) return load<std::uint64_t>(p) == load<std::uint64_t>(key.data());
      if (key_bytes_ == 4) return load<std::uint32_t>(p) == load<std::uint32_t>(key.data());
      return std::memcmp(p, key.data(), key_bytes_) == 0;
    }
    return key_equals_slow(image, key);
  }
  // Under a collation, 'Abc' and 'abc ' are one key. Two keys name the same row exactly if their identities are equal
  // bytes, so every map or set of keys holds identities. An identity is no key: keep the key beside it.
  Bytes identity(Bytes key, std::string& scratch) const { return key_is_collated_ ? fold(key, scratch) : key; }
  std::string identity(Bytes key) const {
    std::string scratch;
    return std::string(identity(key, scratch));
  }
  static std::size_t identity_bytes_max(Bytes key);
  char* write_identity(Bytes key, char* to, bool distribution_only = false) const;  // returns its end
  bool same_key(Bytes a, Bytes b) const { return a == b || (key_is_collated_ && identity(a) == identity(b)); }
  bool key_is_collated() const noexcept { return key_is_collated_; }
  // The part of the key that decides where the row is stored; the whole key unless the table says otherwise.
  Bytes distribution_key(Bytes key, KeyBuffer& buffer) const;
  const std::vector<std::uint16_t>& key_columns() const noexcept { return key_; }
  std::vector<std::uint16_t> distribution_columns() const;  // in key order
  // low half: of key_hash(distribution key), gives the bucket (meta::bucket_of); high half: of key_hash(key), for
  // the fragment's index (meta::index_hash). So rows that share a distribution key share a bucket, not a place in
  // the index. Under a collation, both are taken of identities.
  std::uint64_t hash(Bytes key) const {
    if (hash_is_plain_) return key_hash(key);
    return key_is_collated_ ? collated_hash(key) : distributed_hash(key);
  }
  std::uint64_t hash_of_image(Bytes image) const {
    KeyBuffer buffer;
    return hash(key_of(image, buffer));
  }

  // ---- columns
  bool is_null(Bytes image, std::uint16_t column) const {
    if (columns_[column].added != 0) [[unlikely]]
      return added_is_null(image, column);
    const std::uint16_t bit = columns_[column].null_bit;
    return bit != ColumnShape::kNotNull && (image[bit / 8] >> (bit % 8) & 1) != 0;
  }
  // The stored form; empty when null.
  Bytes stored(Bytes image, std::uint16_t column) const;
  Value get(Bytes image, std::uint16_t column) const;
  // Takes the value of this column off the front of a key. REQUIRES: the columns before it in the key were taken.
  Value next_of_key(Bytes& key, std::uint16_t column) const {
    const ColumnShape& c = columns_[column];
    Reader r(key);
    const Bytes value = c.variable ? r.bytes16() : r.raw(c.bytes);
    key = r.raw(r.left());
    return from_stored(c.column, value);
  }

  // ---- encoding. All append to the Writer; an error leaves it unchanged.
  // One value a column, in definition order. null_in_not_null, value_out_of_range, invalid_text, row_too_large.
  Error encode(std::span<const Value> values, Writer& image) const {
    return has_collations_ ? encode_texts(values, image) : encode_stored(values, image);
  }
  // The error of encode() in words, with the column that caused it.
  Failure explain(std::span<const Value> values, Error error) const;
  // One value a key column, in key order. A text need not be one that its column takes: it may equal such a one.
  Error encode_key(std::span<const Value> values, Writer& key) const;
  // One column of a patch.
  Error encode_patch(std::uint16_t column, const Value& value, Writer& patch) const;
  // The old image with the patch applied. bad_row_image: malformed, a column of the key, a wrong length;
  // null_in_not_null; row_too_large. The last of several entries for one column counts. About 10 ns for fixed
  // columns.
  Error apply_update(Bytes old_image, Bytes patch, Writer& new_image) const;

  bool has_dropped() const noexcept { return has_dropped_; }
  // The image with blanks in its dropped columns: a view of it, or of `room`. A reference to a long value stays,
  // so that its parts can still be removed.
  Bytes blanked(Bytes image, Writer& room) const;

 private:
  Error check_columns(const meta::Table& table, std::string* why);
  Error check_added(const meta::Table& table, std::string* why);
  void place_columns(const meta::Table& table);
  void place_distribution(const meta::Table& table);
  Bytes gather_key(Bytes image, KeyBuffer& buffer) const;
  bool key_equals_slow(Bytes image, Bytes key) const;
  static std::uint64_t joined_hash(std::uint64_t of_key, std::uint64_t of_distribution_key) {
    return (of_key & ~std::uint64_t{0xffffffff}) | static_cast<std::uint32_t>(of_distribution_key);
  }
  std::uint64_t distributed_hash(Bytes key) const;
  // --- row_collated.cc
  Bytes fold(Bytes key, std::string& scratch) const;
  std::uint64_t collated_hash(Bytes key) const;
  bool collated_key_equals(Bytes image, Bytes key) const;
  Error encode_texts(std::span<const Value> values, Writer& image) const;
  // ---
  Error encode_stored(std::span<const Value> values, Writer& image) const;  // texts are in their stored forms
  std::uint16_t end_of(Bytes image, unsigned variable) const {
    return load<std::uint16_t>(image.data() + ends_ + 2 * variable);
  }
  std::uint16_t start_of(Bytes image, unsigned variable) const {
    return variable == 0 ? heap_ : end_of(image, variable - 1);
  }
  Error apply_variable(Bytes old_image, Bytes patch, Writer& new_image) const;
  bool added_is_null(Bytes image, std::uint16_t column) const;
  bool valid_tail(Bytes tail) const;
  std::size_t originals() const { return columns_.size() - added_; }
  Error encode_added(std::span<const Value> values, Writer& image) const;
  // The tail of stored forms, one for each added column; nothing = null.
  void write_tail(std::span<const std::optional<Bytes>> stored, Writer& image) const;
  void update_tail(Bytes old_image, Bytes patch, Writer& new_image) const;

  std::vector<ColumnShape> columns_;     // in definition order
  std::vector<std::uint16_t> key_;       // column numbers in key order
  std::vector<std::uint16_t> variable_;  // column numbers in the order of their ends
  std::vector<std::uint16_t> checked_;   // original columns whose stored form has impossible values
  std::vector<std::uint16_t> nullable_fixed_;
  std::vector<bool> distributes_;  // by position in the key
  std::uint16_t null_bits_ = 0;
  std::uint16_t null_bytes_ = 0;
  std::uint16_t key_offset_ = 0;
  std::uint16_t key_bytes_ = 0;  // when in place
  std::uint16_t ends_ = 0;       // where the ends begin
  std::uint16_t heap_ = 0;       // where the bytes of variable columns begin
  std::uint16_t variables_ = 0;
  std::uint16_t added_ = 0;
  std::uint16_t distribution_bytes_ = 0;  // when it is the first bytes of the key
  bool key_in_place_ = false;
  bool has_collations_ = false;
  bool key_is_collated_ = false;
  bool hash_is_plain_ = true;  // of the key as it is
  bool distribution_is_key_ = true;
  bool distribution_is_prefix_ = false;
  bool has_dropped_ = false;
};

}  // namespace ndb::store
