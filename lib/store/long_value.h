// A TEXT or BLOB value that does not fit into its row. The row holds a reference, and the table's side table the parts:
//
//   value  part   data
//   id     1..n   limits::kValuePartBytes of the value each, the last one what is left. They never change
//   id     0      a claim {u64 parts at most, u64 time}: no row refers to the value yet
//   0      0      the ceiling of AUTO_INCREMENT (counter_row.h)
//
// A reference is a mark of 16 bytes and three u64. A short value that looks like one is stored in parts, too.
//
// In a column with an index on a prefix, a second mark and the *head* of the value follow: as much of its beginning as
// the indexes need. So a row alone says where it belongs in them.
#pragma once
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/hash.h"
#include "env/limits.h"

namespace ndb::store {

inline constexpr Bytes kReferenceMark{"\xff\x00ndb\x9c\x51long\xe7\x0b\xc4\x86\xfe", 16};
inline constexpr Bytes kHeadMark{"\xfd\x8ehead\xc1\x00", 8};

struct LongValue {
  static constexpr std::size_t kReferenceBytes = kReferenceMark.size() + 3 * sizeof(std::uint64_t);  // without a head
  std::uint64_t id = 0, bytes = 0, checksum = 0;

  std::uint64_t parts() const { return (bytes + limits::kValuePartBytes - 1) / limits::kValuePartBytes; }
  void count(Bytes next_parts) {
    for (std::size_t at = 0; at < next_parts.size(); at += limits::kValuePartBytes)
      checksum = checksum * 31 + block_hash(next_parts.substr(at, limits::kValuePartBytes));
    bytes += next_parts.size();
  }
  std::string reference() const {
    return std::string(kReferenceMark).append(reinterpret_cast<const char*>(this), sizeof *this);
  }
  static std::optional<LongValue> of(Bytes stored) {
    if (stored.size() < kReferenceBytes || !stored.starts_with(kReferenceMark)) return {};
    if (stored.size() > kReferenceBytes && !stored.substr(kReferenceBytes).starts_with(kHeadMark)) return {};
    const auto value = load<LongValue>(stored.data() + kReferenceMark.size());
    return value.bytes <= limits::kLongValueBytesMax ? std::optional(value) : std::nullopt;
  }
};

inline Bytes without_head(Bytes reference) { return reference.substr(0, LongValue::kReferenceBytes); }
inline std::string with_head(Bytes reference, Bytes head) {
  return std::string(without_head(reference)).append(kHeadMark).append(head);
}
// The beginning of a TEXT or BLOB value as far as its row holds it: all of it, or the head behind a reference.
inline Bytes head_of(Bytes stored) {
  constexpr std::size_t kBegin = LongValue::kReferenceBytes + kHeadMark.size();
  return !LongValue::of(stored) ? stored : stored.size() < kBegin ? Bytes() : stored.substr(kBegin);
}

inline std::string side_key(std::uint64_t value, std::uint64_t part) {
  Writer key;
  key.u64(value);
  key.u32(static_cast<std::uint32_t>(part));
  return std::string(key.view());
}

}  // namespace ndb::store
