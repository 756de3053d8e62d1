#include "store/like.h"

#include "base/work.h"
#include "store/charset.h"

namespace ndb::store {
namespace {

// Takes one character off a text that is not empty.
inline Bytes take_like_character(Bytes& text, const Collator* collator) {
  const Bytes all = text;
  if (collator == nullptr || static_cast<unsigned char>(text.front()) < 0x80) {
    text.remove_prefix(1);
  } else {
    next_character(text);
  }
  return {all.data(), all.size() - text.size()};
}

inline bool are_alike(Bytes a, Bytes b, const Collator* collator) {
  if (collator == nullptr) return a.front() == b.front();
  if (collator->surely_differ(a.front(), b.front())) return false;
  if (a == b) return true;
  work::add(1);
  return collator->begins_with(a, b);
}

// Passes over the characters at which the pattern cannot begin.
inline void skip_unlike(Bytes& text, char first, const Collator* collator) {
  if (first == '%' || first == '_' || first == '\\') return;
  if (collator == nullptr) return text.remove_prefix(std::min(text.find(first), text.size()));
  while (!text.empty() && collator->surely_differ(text.front(), first)) text.remove_prefix(1);
}

}  // namespace

// After a mismatch, only the last % has to take a further character.
std::optional<bool> is_like(Bytes text, Bytes pattern, const Collator* collator) {
  constexpr std::size_t kStepsPerByte = 3, kStepsOfAny = 64, kStepsOfUnit = 16;
  work::add(text.size() / 32);
  Bytes behind_wildcard, text_there;
  for (std::size_t steps = kStepsPerByte * text.size() + kStepsOfAny; steps > 0; steps--) {
    if (steps % kStepsOfUnit == 0) work::add(1);
    if (text.empty()) return pattern.find_first_not_of('%') == Bytes::npos;
    if (pattern.starts_with('%')) {
      behind_wildcard = pattern.substr(1);
      if (behind_wildcard.empty()) return true;
      text_there = text;
    } else {
      const bool is_any = pattern.starts_with('_');
      if (pattern.size() > 1 && pattern.front() == '\\') pattern.remove_prefix(1);
      if (!pattern.empty()) {
        const Bytes wanted = take_like_character(pattern, collator), found = take_like_character(text, collator);
        if (is_any || are_alike(found, wanted, collator)) continue;
      }
      if (behind_wildcard.empty()) return false;
      take_like_character(text_there, collator);
    }
    skip_unlike(text_there, behind_wildcard.front(), collator);
    text = text_there;
    pattern = behind_wildcard;
  }
  return std::nullopt;
}

}  // namespace ndb::store
