// A command line as the parser wants it.
#pragma once
#include <algorithm>
#include <string>
#include <vector>

namespace ndb::cli {

// The last word first. "--to=" becomes "--to" and an empty word: otherwise it would take the next word for its value,
// which may be --dry-run.
inline std::vector<std::string> words_to_parse(const std::vector<std::string>& given) {
  std::vector<std::string> words;
  for (const std::string& word : given) {
    const bool empty_value = word.starts_with("--") && word.find('=') == word.size() - 1;
    words.push_back(word.substr(0, word.size() - empty_value));
    if (empty_value) words.emplace_back();
  }
  std::ranges::reverse(words);
  return words;
}

}  // namespace ndb::cli
