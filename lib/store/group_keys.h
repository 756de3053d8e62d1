// Numbers the groups of an aggregation by their keys, from 0. A key has, for each column of GROUP BY:
//
//   if the column is nullable   a byte: 1 null, 0 not
//   the stored form (value.h)   zeros for a fixed null; that of a variable column behind its u16 length
//
// Keys are compared as bytes, whatever the collation. If all have the same size of at most eight bytes, they are
// handled as integers, at about 3 ns a row.
#pragma once
#include <optional>
#include <vector>

#include "store/column_reader.h"

namespace ndb::store {

class GroupKeys {
 public:
  GroupKeys(const RowShape& shape, std::span<const std::uint16_t> columns);

  std::size_t size() const { return codes_.size(); }
  std::size_t bytes() const;
  // Both give a new key the next number. REQUIRES: at most Accumulator::kRowsAtOnce rows.
  void number_rows(std::span<const Bytes> images, std::uint32_t* groups);
  std::uint32_t number(Bytes key);  // REQUIRES: take() has given it
  Bytes take(Reader& r) const;      // the next key; fails the reader if there is none

  Bytes key(std::size_t group) const;
  std::optional<Bytes> stored(std::size_t group, std::size_t n) const;  // of the n-th column; nothing = null
  const ColumnShape& column(std::size_t n) const { return columns_[n].shape(); }

 private:
  static std::optional<Bytes> take_part(const ColumnShape& column, Reader& r);
  void number_short_keys(std::span<const Bytes> images, std::uint32_t* groups);
  std::size_t home_of(std::uint64_t code) const;
  std::uint32_t enter(std::size_t slot, std::uint64_t code);

  std::vector<ColumnReader> columns_;
  std::optional<std::size_t> short_bytes_;  // the size of keys that are their own codes
  std::vector<std::uint64_t> codes_;        // by group; of a longer key, its hash
  std::vector<std::size_t> ends_;           // by group, in long_keys_
  Writer long_keys_, scratch_;
  std::vector<std::uint32_t> slots_;  // a hash table with linear probing: 1 + a group, or 0
};

}  // namespace ndb::store
