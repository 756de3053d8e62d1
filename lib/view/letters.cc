#include "view/letters.h"

#include <algorithm>

namespace ndb::view {

namespace {

constexpr bool begins_letter(char c) { return (static_cast<unsigned char>(c) & 0xc0) != 0x80; }

std::string_view first_letters(std::string_view text, std::size_t count) {
  std::size_t at = 0;
  for (std::size_t n = 0; at < text.size(); at++) {
    if (begins_letter(text[at]) && n++ == count) break;
  }
  return text.substr(0, at);
}

}  // namespace

std::size_t letters(std::string_view text) {
  return static_cast<std::size_t>(std::count_if(text.begin(), text.end(), begins_letter));
}

std::string shortened(std::string_view text, std::size_t width) {
  if (width == 0 || letters(text) <= width) return std::string(text);
  return std::string(first_letters(text, width - 1)) + "…";
}

std::vector<std::string> wrapped(std::string_view text, std::size_t width) {
  constexpr std::size_t kIndent = 2;
  if (width <= kIndent) return {shortened(text, width)};
  std::vector<std::string> lines;
  std::string indent;
  while (letters(text) > width - indent.size()) {
    const std::size_t fits = first_letters(text, width - indent.size()).size();
    const std::size_t blank = text.rfind(' ', fits);
    const bool at_blank = blank != std::string_view::npos && blank != 0;
    lines.push_back(indent + std::string(text.substr(0, at_blank ? blank : fits)));
    text.remove_prefix(at_blank ? blank + 1 : fits);
    indent.assign(kIndent, ' ');
  }
  lines.push_back(indent + std::string(text));
  return lines;
}

std::string printable(std::string text) {
  for (std::size_t i = 0; i < text.size(); i++) {
    const bool c1 = text[i] == '\xc2' && i + 1 < text.size() && (text[i + 1] & 0xe0) == 0x80;
    if (c1 || std::iscntrl(static_cast<unsigned char>(text[i])) != 0) text.replace(i, c1 ? 2 : 1, "?");
  }
  return text;
}

}  // namespace ndb::view
