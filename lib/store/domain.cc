#include "store/domain.h"

#include <algorithm>
#include <set>

#include "base/text.h"
#include "store/ascii.h"
#include "store/collator.h"
#include "store/long_value.h"

namespace ndb::store {

namespace {

using meta::Domain;

// The number of the member; members.size() if there is none.
std::size_t find_member(const meta::Column& c, Bytes text) {
  auto found = std::ranges::find(c.members, without_blanks(text));
  if (found == c.members.end() && c.collation != meta::Collation::none) {
    const Collator& collator = Collator::of(c.collation);
    found = std::ranges::find_if(c.members, [&](const std::string& m) { return collator.compare(m, text) == 0; });
  }
  return static_cast<std::size_t>(found - c.members.begin());
}

bool order_members(const meta::Column& c, Bytes text, std::string* ordered) {
  std::uint64_t chosen = 0;
  for (std::size_t at = 0; !text.empty() && at <= text.size();) {
    const std::size_t end = std::min(text.find(',', at), text.size());
    const std::size_t member = find_member(c, text.substr(at, end - at));
    if (member >= std::min(c.members.size(), meta::kSetMembersMax)) return false;
    chosen |= std::uint64_t{1} << member;
    at = end + 1;
  }
  std::string all;
  for (std::size_t i = 0; i < meta::kSetMembersMax; i++) {
    if ((chosen >> i & 1) != 0) all.append(all.empty() ? "" : ",").append(c.members[i]);
  }
  *ordered = std::move(all);
  return true;
}

// MySQL counts a character of latin1 or ascii as one byte. Those of a value in parts cannot be counted here.
bool has_room(const meta::Column& c, const Value& v) {
  const bool counts_characters = charset_of(c.collation) == meta::Charset::latin1 || is_ascii(c);
  const auto parts = v.reference ? LongValue::of(v.bytes) : std::nullopt;
  if (parts) return parts->bytes <= std::uint64_t{c.size_limit} * (counts_characters ? 3 : 1);
  return v.bytes.size() <= c.size_limit || (counts_characters && characters_in(v.bytes) <= c.size_limit);
}

}  // namespace

bool in_domain(const meta::Column& c, const Value& v) {
  std::string ordered;
  switch (c.domain) {
    case Domain::enumeration:
      // to_domain() never yields the error value.
      return std::ranges::find(c.members, v.bytes) != c.members.end() || v.bytes == error_member(c.members);
    case Domain::set:
      return order_members(c, v.bytes, &ordered) && ordered == v.bytes;
    case Domain::json:  // MariaDB has its own grammar, and can turn its test off
      return true;
    case Domain::plain:
      break;
  }
  return c.size_limit == 0 || has_room(c, v);
}

bool to_domain(const meta::Column& c, Bytes text, Value* v, std::string* scratch) {
  *v = Value::of_bytes(text);
  if (c.domain == Domain::enumeration) {
    const std::size_t member = find_member(c, text);
    if (member < c.members.size()) v->bytes = c.members[member];
    return member < c.members.size();
  }
  if (c.domain == Domain::json) return is_json(text);
  if (c.domain != Domain::set) return in_domain(c, *v);
  if (!order_members(c, text, scratch)) return false;
  v->bytes = *scratch;
  return true;
}

Bytes error_member(const std::vector<std::string>& members) {
  for (const Bytes text : {"", "?", "!", "#", "%", "&", "*", "~", "^", "|"}) {
    if (std::ranges::find(members, text) == members.end()) return text;
  }
  return "\x7f";
}

std::string what_domain_takes(const meta::Column& c) {
  constexpr std::size_t kNamed = 10;
  if (c.domain == Domain::plain) return fmt::format("it takes at most {} bytes", c.size_limit);
  if (c.domain == Domain::json) return fmt::format("it takes valid JSON of at most {} levels", kJsonDepthMax);
  std::string out = c.domain == Domain::set ? "it takes any of " : "it takes one of ";
  for (std::size_t i = 0; i < std::min(c.members.size(), kNamed); i++)
    out += (i == 0 ? "'" : ", '") + c.members[i] + "'";
  if (c.members.size() > kNamed) out += fmt::format(" and {} more", c.members.size() - kNamed);
  return c.domain == Domain::set ? out + ", with commas between them" : out;
}

std::string repeated_member(const meta::Column& c) {
  std::set<std::string> seen;
  for (const std::string& member : c.members) {
    std::string comparable;
    append_comparable(c, member, &comparable);
    if (!seen.insert(std::move(comparable)).second) return "'" + member + "'";
  }
  return {};
}

}  // namespace ndb::store
