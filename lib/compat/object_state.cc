#include "compat/object_state.h"

namespace ndb::compat {
namespace {

constexpr std::string_view kFileEscaped("\\\n\0\x1a'", 5), kFileEscapes = "\\n0z'";

}  // namespace

void put_row(const NamedValues& row, Writer& w) {
  w.u32(static_cast<std::uint32_t>(row.size()));
  for (const auto& [column, value] : row) {
    w.bytes32(column);
    w.bytes32(value);
  }
}

NamedValues take_row(Reader& r) {
  NamedValues row;
  for (std::uint32_t n = r.u32(); n > 0 && !r.bad(); n--) {
    const Bytes column = r.bytes32();
    row.emplace(column, r.bytes32());
  }
  return row;
}

std::string file_escaped(std::string_view text) {
  std::string result;
  for (const char c : text) {
    const std::size_t special = kFileEscaped.find(c);
    result += special == std::string_view::npos ? std::string{c} : std::string{'\\', kFileEscapes[special]};
  }
  return result;
}

std::string file_unescaped(std::string_view text) {
  std::string result;
  for (std::size_t i = 0; i < text.size(); i++) {
    std::size_t special = std::string_view::npos;
    if (text[i] == '\\' && i + 1 < text.size()) special = kFileEscapes.find(text[++i]);
    result += special == std::string_view::npos ? text[i] : kFileEscaped[special];
  }
  return result;
}

}  // namespace ndb::compat
