// Every name or path in a shell command that a program suggests passes through shell_word().
#pragma once
#include "base/text.h"

namespace ndb {

// The text as one word of a shell, on one line. It uses backslashes, because messages put their commands in quotes:
// if the user copied those too, they would cancel quotes around the word.
inline std::string shell_word(std::string_view text) {
  constexpr std::string_view kSpecial = " !\"#$%&'()*;<=>?[\\]^`{|}~";
  if (text.empty()) return "''";
  std::string word;
  for (const char c : text) {
    if (const unsigned byte = static_cast<unsigned char>(c); byte < ' ' || byte == 0x7f) {
      word += fmt::format("$'\\{:03o}'", byte);
      continue;
    }
    if (kSpecial.find(c) != std::string_view::npos) word += '\\';
    word += c;
  }
  return word;
}

}  // namespace ndb
