#include "config/plain_text.h"

#include <algorithm>
#include <array>

#include "base/saved_text.h"
#include "base/text.h"

namespace ndb::config {
namespace {

struct Spelling {
  std::string_view saved, plain;
};
constexpr std::array<Spelling, 11> kSpellings{{{"\u00a0", " "},
                                               {"\u2002", " "},
                                               {"\u2003", " "},
                                               {"\u2007", " "},
                                               {"\u2009", " "},
                                               {"\u202f", " "},
                                               {"\u3000", " "},
                                               {"\u200b", ""},
                                               {"\u2060", ""},
                                               {"\ufeff", ""},
                                               {"\x1a", ""}}};
constexpr std::string_view kOpeningQuote = "\u201c", kClosingQuote = "\u201d";

bool takes_semicolons(std::string_view line) {
  const std::string_view name = trim(line.substr(0, line.find_first_of("=:")));
  return same_name(name, "LogDestination") || same_name(name, "InitialLogfileGroup") ||
         same_name(name, "InitialTablespace");
}

bool begins_value(std::string_view before) {
  const std::string_view text = trim(before);
  return !text.empty() && text.find_first_of("=:") == text.size() - 1;
}

bool begins_comment(char c, std::string_view before) {
  if (c != ';') return c == '#';
  if (trim(before).empty() || trim(before).ends_with(']')) return true;
  return (before.back() == ' ' || before.back() == '\t') && !takes_semicolons(before);
}

// Moves a quoted value from the front of *rest to *line. False: there is none.
bool take_quoted(std::string_view* rest, std::string* line) {
  const bool typographic = rest->starts_with(kOpeningQuote);
  if ((!typographic && rest->front() != '"' && rest->front() != '\'') || !begins_value(*line)) return false;
  const std::string_view closing = typographic ? kClosingQuote : rest->substr(0, 1);
  const std::size_t end = rest->find(closing, closing.size());
  if (end == std::string_view::npos) return false;
  const char quote = typographic ? '"' : rest->front();
  line->append(1, quote).append(rest->substr(closing.size(), end - closing.size())).append(1, quote);
  rest->remove_prefix(end + closing.size());
  return true;
}

std::string plain_line(std::string_view rest) {
  constexpr std::size_t kLookedAt = 4096;  // the parsers refuse longer lines, or read them as they are
  std::string line;
  while (!rest.empty() && line.size() < kLookedAt) {
    if (begins_comment(rest.front(), line)) return line.append("#").append(rest.substr(1));
    if (take_quoted(&rest, &line)) continue;
    const auto* odd = std::ranges::find_if(kSpellings, [&](const Spelling& s) { return rest.starts_with(s.saved); });
    line += odd != kSpellings.end() ? odd->plain : rest.substr(0, 1);
    rest.remove_prefix(odd != kSpellings.end() ? odd->saved.size() : 1);
  }
  return line.append(rest);
}

}  // namespace

Result<std::string> plain_text(Bytes file) {
  const Result<std::string> decoded = decode_saved_text(file);
  if (!decoded) return decoded.failure();
  std::string text;
  std::string_view rest = *decoded;
  for (int number = 1; !rest.empty(); ++number) {
    const std::size_t end = std::min(rest.find('\n'), rest.size());
    const std::string line = plain_line(rest.substr(0, end));
    if (line.find('\0') < line.find('#'))
      return Failure{Error::bad_definition,
                     fmt::format("line {} holds a zero byte; save the file as plain text", number)};
    text.append(line).append(rest.substr(end, 1));
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return text;
}

}  // namespace ndb::config
