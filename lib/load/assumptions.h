// What the readers of a file have found out by themselves, for one line of output.
#pragma once
#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace ndb::loading {

class Assumptions {
 public:
  void add(std::string_view phrase) {
    if (std::ranges::find(phrases_, phrase) == phrases_.end()) phrases_.emplace_back(phrase);
  }
  std::string text() const {  // empty: nothing was assumed
    std::string all;
    for (const std::string& phrase : phrases_) all += (all.empty() ? "" : ", ") + phrase;
    return all;
  }

 private:
  std::vector<std::string> phrases_;
};

}  // namespace ndb::loading
