// What a program that writes rows without MariaDB must know of MariaDB's columns beyond their stored types. The notes
// are an entry of the server image whose signature has bytes of 5. For each column, in MariaDB's order, it has
//
//   text name, u8 type, u8 flags, u8 digits, u8 decimals
#pragma once
#include "meta/table.h"

namespace ndb::schema {

struct FieldNote {
  enum class Type : std::uint8_t { as_stored, uuid, inet6, inet4, geometry };
  enum Flag : std::uint8_t { kVirtual = 1, kInvisible = 2, kComputedDefault = 4, kUnsigned = 8, kCompressed = 64 };
  std::string name;
  Type type = Type::as_stored;
  std::uint8_t flags = 0;
  std::uint8_t digits = 0, decimals = 0;  // of FLOAT(M, D) and DOUBLE(M, D)

  // Two bits of the flags, for a TEXT whose size the cluster does not know: MariaDB's bytes for its length.
  static constexpr int kLengthBytesShift = 4;
  int length_bytes() const { return flags >> kLengthBytesShift & 3; }

  bool has(Flag flag) const { return (flags & flag) != 0; }
  bool is_plain() const { return type == Type::as_stored && flags == 0 && digits == 0; }
};

std::string encode_notes(const std::vector<FieldNote>& notes);  // empty if all are plain
std::vector<FieldNote> decode_notes(Bytes encoded);             // none if they are malformed
std::vector<FieldNote> field_notes(const meta::Table& t);       // none: all are plain, or 1.3 has defined it
Failure check_may_be_negative(const meta::Table& t, const meta::Column& column);  // a DECIMAL, FLOAT or DOUBLE
// For a row that leaves this column out.
Failure check_default_is_known(const meta::Table& t, const meta::Column& column);

}  // namespace ndb::schema
