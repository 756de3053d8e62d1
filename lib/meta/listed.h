// Lists in sentences.
#pragma once
#include <string>

#include "base/text.h"
#include "env/limits.h"

namespace ndb::meta {

// "1, 2, 3" of any range of numbers or strings; after limits::kNamesShown of them "and 7 more".
template <class Range>
std::string listed(const Range& range) {
  std::string s;
  std::size_t n = 0;
  for (const auto& v : range) {
    if (n++ >= limits::kNamesShown) continue;
    if (!s.empty()) s.append(", ");
    s += fmt::format("{}", v);
  }
  if (n > limits::kNamesShown) s += fmt::format(" and {} more", n - limits::kNamesShown);
  return s;
}

}  // namespace ndb::meta
