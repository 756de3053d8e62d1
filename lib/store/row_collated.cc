// What RowShape does differently for columns with a collation.
#include <algorithm>
#include <memory>

#include "store/charset.h"
#include "store/key_collator.h"
#include "store/row.h"

namespace ndb::store {
namespace {

// Room for the identity of a key; on the stack unless the key is long.
class IdentityBuffer {
 public:
  explicit IdentityBuffer(Bytes key) {
    const std::size_t room = RowShape::identity_bytes_max(key);
    if (room > sizeof small_) large_ = std::make_unique_for_overwrite<char[]>(room);
  }
  Bytes write(const RowShape& shape, Bytes key, bool distribution_only = false) {
    char* const begin = large_ ? large_.get() : small_;
    return {begin, static_cast<std::size_t>(shape.write_identity(key, begin, distribution_only) - begin)};
  }

 private:
  char small_[2048];
  std::unique_ptr<char[]> large_;
};

}  // namespace

// The two bytes of a column's length pay for the end of its collation key.
std::size_t RowShape::identity_bytes_max(Bytes key) { return Collator::key_bytes_max(key.size()); }

char* RowShape::write_identity(Bytes key, char* to, bool distribution_only) const {
  const char* from = key.data();
  for (std::size_t i = 0; i < key_.size(); i++) {
    const ColumnShape& s = columns_[key_[i]];
    const std::size_t n = s.variable ? 2u + load<std::uint16_t>(from) : s.bytes;
    if (!distribution_only || distributes_[i])
      to = s.collator != nullptr ? key_collator(s)->write_key({from + 2, n - 2}, to) : std::copy_n(from, n, to);
    from += n;
  }
  return to;
}

Bytes RowShape::fold(Bytes key, std::string& scratch) const {
  return scratch.assign(IdentityBuffer(key).write(*this, key));
}

std::uint64_t RowShape::collated_hash(Bytes key) const {
  IdentityBuffer buffer(key);
  const std::uint64_t whole = key_hash(buffer.write(*this, key));
  return distribution_is_key_ ? whole : joined_hash(whole, key_hash(buffer.write(*this, key, true)));
}

bool RowShape::collated_key_equals(Bytes image, Bytes key) const {
  Reader r(key);
  for (const std::uint16_t c : key_) {
    const ColumnShape& s = columns_[c];
    const Bytes a = stored(image, c), b = s.variable ? r.bytes16() : r.raw(s.bytes);
    if (s.collator != nullptr ? key_collator(s)->compare(a, b) != 0 : a != b) return false;
  }
  return true;
}

Error RowShape::encode_texts(std::span<const Value> values, Writer& image) const {
  std::vector<Value> trimmed;
  for (std::size_t c = 0; c < std::min(values.size(), columns_.size()); c++) {
    if (columns_[c].collator == nullptr || values[c].kind != Value::Kind::bytes || values[c].reference) continue;
    Bytes text = values[c].bytes;
    if (const Error e = stored_text(columns_[c].column, &text); e != Error::ok) return e;
    if (text.size() == values[c].bytes.size()) continue;
    if (trimmed.empty()) trimmed.assign(values.begin(), values.end());
    trimmed[c].bytes = text;
  }
  return encode_stored(trimmed.empty() ? values : trimmed, image);
}

}  // namespace ndb::store
