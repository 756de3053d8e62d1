#include "client/constraints/key_values.h"

#include <algorithm>
#include <bit>

#include "base/text.h"
#include "store/domain.h"

namespace ndb::client {
namespace {

std::optional<std::string> member_text(const meta::Column& column, std::uint64_t number) {
  const std::vector<std::string>& members = column.members;
  if (column.domain == meta::Domain::enumeration) {
    if (number > members.size()) return std::nullopt;
    return number == 0 ? std::string(store::error_member(members)) : members[number - 1];
  }
  if (static_cast<std::size_t>(std::bit_width(number)) > members.size()) return std::nullopt;
  std::string text;
  for (std::size_t i = 0; i < members.size(); i++) {
    if ((number >> i & 1) != 0) text.append(text.empty() ? "" : ",").append(members[i]);
  }
  return text;
}

}  // namespace

std::uint64_t member_number(const meta::Column& column, Bytes text) {
  const auto position = [&](Bytes member) -> std::uint64_t {
    const auto found = std::find(column.members.begin(), column.members.end(), member);
    return found == column.members.end() ? 0 : static_cast<std::uint64_t>(found - column.members.begin()) + 1;
  };
  if (column.domain == meta::Domain::enumeration) return position(text);
  std::uint64_t bits = 0;
  for (const Bytes member : split_words(text, ",")) {
    if (const std::uint64_t n = position(member); n != 0) bits |= std::uint64_t{1} << (n - 1);
  }
  return bits;
}

KeyValues::KeyValues(const Reference& ref, Of side, const store::RowShape& shape, Bytes image) {
  for (const std::uint16_t column : side == Of::child ? ref.key->columns : ref.parent_columns)
    values_.push_back(shape.get(image, column));
  for (const Reference::NumberedPart& part : ref.numbered) {
    store::Value& value = values_[part.place];
    if (value.is_null()) continue;
    const meta::Column& own = side == Of::child ? *part.child : *part.parent;
    const meta::Column& other = side == Of::child ? *part.parent : *part.child;
    if (std::optional<std::string> text = member_text(other, member_number(own, value.bytes))) {
      value = store::Value::of_bytes(texts_.emplace_front(std::move(*text)));
    } else {
      exist_ = false;
    }
  }
}

}  // namespace ndb::client
