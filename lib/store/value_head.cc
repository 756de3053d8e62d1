#include "store/value_head.h"

#include "base/text.h"
#include "store/charset.h"
#include "store/collator.h"
#include "store/long_value.h"

namespace ndb::store {
namespace {

constexpr std::size_t kHeadBytesMax = limits::kValuePartBytes / 2;
static_assert(kHeadBytesMax > limits::kKeyBytesMax);

// npos: the text is too short.
std::size_t head_bytes(const meta::Column& column, Bytes text, std::uint32_t length) {
  if (column.collation != meta::Collation::none) return Collator::of(column.collation).bytes_for(text, length);
  return text.size() >= length ? length : Bytes::npos;
}

}  // namespace

bool lacks_head(const meta::Column& column, Bytes reference, std::uint32_t length) {
  const Bytes head = head_of(reference);
  if (length == 0) return false;
  if (!valid_text(charset_of(column.collation), head)) return true;  // it was cut for another character set
  return head.size() < LongValue::of(reference)->bytes && head_bytes(column, head, length) == Bytes::npos;
}

Result<std::string> headed(const meta::Column& column, Bytes reference, Bytes beginning, std::uint32_t length) {
  if (length == 0) return std::string(reference);
  const Bytes head = beginning.substr(0, head_bytes(column, beginning, length));
  if (head.size() > kHeadBytesMax) {
    return {
        Error::row_too_large,
        fmt::format("column '{}' is indexed, and the text begins with too many characters that its collation ignores",
                    column.name)};
  }
  if (!valid_text(charset_of(column.collation), head)) return invalid_text(column);
  return with_head(reference, head);
}

}  // namespace ndb::store
