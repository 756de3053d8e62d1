// SQL's LIKE. In a pattern, % stands for any characters and _ for one; a backslash makes the next character an ordinary
// one. Characters are compared one by one, so blanks at the end count.
#pragma once
#include <optional>

#include "store/collator.h"

namespace ndb::store {

// Without a collator, each byte is a character. Nothing: the answer would take more than a few steps for each byte.
std::optional<bool> is_like(Bytes text, Bytes pattern, const Collator* collator);

}  // namespace ndb::store
