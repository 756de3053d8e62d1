#include "compat/option_file.h"

#include <algorithm>

#include "base/saved_text.h"
#include "base/text.h"

namespace ndb::compat {
namespace {

// A comment begins with # anywhere outside quotes.
std::string_view without_comment(std::string_view line) {
  char quote = 0;
  for (std::size_t i = 0; i < line.size(); i++) {
    const char c = line[i];
    if (quote == 0 && c == '#') return line.substr(0, i);
    if (quote != 0 && c == '\\')
      i++;
    else if (c == quote)
      quote = 0;
    else if (quote == 0 && (c == '"' || c == '\''))
      quote = c;
  }
  return line;
}

std::string option_value(std::string_view text) {
  const bool quoted = text.size() >= 2 && (text[0] == '"' || text[0] == '\'') && text.back() == text[0];
  return unescape_option(quoted ? text.substr(1, text.size() - 2) : text);
}

}  // namespace

std::string unescape_option(std::string_view text) {
  constexpr std::string_view kLetters = "ntrbs\\\"'", kMeanings = "\n\t\r\b \\\"'";
  std::string value;
  for (std::size_t i = 0; i < text.size(); i++) {
    const std::size_t escape = text[i] == '\\' && i + 1 < text.size() ? kLetters.find(text[i + 1]) : kLetters.npos;
    value += escape == kLetters.npos ? text[i] : kMeanings[escape];
    if (escape != kLetters.npos) i++;
  }
  return value;
}

Failure OptionFiles::read(const std::string& path, bool must_exist) { return read_file(path, must_exist, 0); }

Failure OptionFiles::read_file(const std::string& path, bool must_exist, std::size_t depth) {
  const auto refuse = [&](const std::string& why) { return Failure{Error::bad_definition, "'" + path + "': " + why}; };
  if (++files_ > kOptionFilesMax) return refuse(fmt::format("there are more than {} option files", kOptionFilesMax));
  const auto file = source_.read(path);
  if (!file) return file.failure();
  if (!*file) return must_exist ? refuse("this option file cannot be read") : Failure{};
  bytes_ += (*file)->size();
  if (bytes_ > kOptionBytesMax) return refuse(fmt::format("the option files have more than {} bytes", kOptionBytesMax));
  const auto text = decode_saved_text(**file);
  if (!text) return refuse(text.failure().sentence());
  Place place = Place::before_groups;
  std::size_t number = 0;
  for (std::size_t at = 0; at < text->size();) {
    const std::size_t end = std::min(text->find('\n', at), text->size());
    const std::string_view line = trim(std::string_view(*text).substr(at, end - at));
    at = end + 1;
    number++;
    if (line.starts_with('!') || line.starts_with('?')) {
      if (Failure f = include(line, fmt::format("'{}': line {}", path, number), depth + 1)) return f;
    } else if (Failure f = read_line(line, &place)) {
      return refuse(fmt::format("line {}: {}", number, f.text));
    }
  }
  return {};
}

Failure OptionFiles::read_line(std::string_view line, Place* place) {
  if (line.empty() || line[0] == '#' || line[0] == ';') return {};
  if (line[0] == '[') {
    const std::size_t end = line.find(']');
    if (end == line.npos) return {Error::bad_definition, "the name of the group lacks its ']'"};
    const std::string_view group = trim(line.substr(1, end - 1));
    const bool own = std::ranges::any_of(groups_, [&](const std::string& g) { return same_name(g, group); });
    *place = own ? Place::own_group : Place::other_group;
    return {};
  }
  if (*place == Place::before_groups)
    return {Error::bad_definition, "an option needs a group before it, such as [mysql_cluster]"};
  if (*place == Place::other_group) return {};
  line = without_comment(line);
  const std::size_t equals = line.find('=');
  std::string word = "--" + std::string(trim(line.substr(0, equals)));
  if (word == "--") return {Error::bad_definition, "the option has no name"};
  if (equals != line.npos) word += "=" + option_value(trim(line.substr(equals + 1)));
  if (word.find('\0') != word.npos) return {Error::bad_definition, "the option contains a zero byte"};
  words_.push_back(std::move(word));
  return {};
}

Failure OptionFiles::include(std::string_view directive, const std::string& where, std::size_t depth) {
  const auto refuse = [&](const std::string& why) { return Failure{Error::bad_definition, where + ": " + why}; };
  const std::size_t blank = std::min(directive.find_first_of(" \t"), directive.size());
  const std::string_view verb = directive.substr(0, blank);
  const std::string path(trim(directive.substr(blank)));
  const bool is_optional = verb == "?includedir";
  const bool is_known = verb == "!include" || verb == "!includedir" || is_optional;
  if (!is_known || path.empty())
    return refuse("write '!include FILE', '!includedir DIRECTORY' or '?includedir DIRECTORY'");
  if (depth > kIncludeDepthMax) return refuse(fmt::format("includes are nested more than {} deep", kIncludeDepthMax));
  if (verb == "!include") return read_file(path, false, depth);
  const auto names = source_.list(path);
  if (!names) return is_optional ? Failure{} : refuse(names.failure().sentence());
  for (const std::string& name : *names) {
    if (Failure f = name.ends_with(".cnf") ? read_file(fmt::format("{}/{}", path, name), false, depth) : Failure{})
      return f;
  }
  return {};
}

}  // namespace ndb::compat
