// Text that must fit a width. A letter is a code point of UTF-8.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace ndb::view {

std::size_t letters(std::string_view text);
// At most `width` letters, the last of which is an ellipsis if some are left out. 0 = any width.
std::string shortened(std::string_view text, std::size_t width);
// Lines of at most `width` letters, broken at blanks where there are any. All but the first are indented.
std::vector<std::string> wrapped(std::string_view text, std::size_t width);

// With '?' for each control character. A user's text could otherwise forge lines, or command the terminal.
std::string printable(std::string text);

}  // namespace ndb::view
