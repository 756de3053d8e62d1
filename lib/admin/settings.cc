#include "admin/settings.h"

#include <sys/stat.h>

#include <algorithm>

#include "base/saved_text.h"
#include "base/text.h"
#include "config/config.h"
#include "os/files.h"

namespace ndb::admin {

namespace {

constexpr std::string_view kSettingNames[] = {"connectstring", "reorganize-with", "optimize-with", "list-with"};

Failure bad_settings(std::string_view why) {
  return {Error::bad_definition, fmt::format("'{}': {}", kSettingsFile, why)};
}

// Versions up to 1.0.1 take `connectstring = host:port` without quotes, and comments in any encoding.
std::string as_strict_toml(std::string_view text) {
  std::string strict;
  for (std::size_t at = 0; at < text.size();) {
    const std::string_view line = text.substr(at, text.find('\n', at) - at);
    at += line.size() + 1;
    const std::size_t equals = std::min(line.find('='), line.size());
    const std::string_view rest = line.substr(std::min(equals + 1, line.size()));
    const std::string_view value = trim(rest.substr(0, rest.find('#')));
    const bool bare = trim(line.substr(0, equals)) == kSettingNames[0] && value != "true" && value != "false" &&
                      value.find_first_of("\"'\\{") == Bytes::npos && !value.ends_with(']') &&
                      value.find_first_not_of("0123456789") != Bytes::npos;
    if (bare)
      strict += fmt::format("{} = \"{}\"", kSettingNames[0], value);
    else if (const std::size_t comment = line.rfind('#', find_not_utf8(line)); find_not_utf8(line) != Bytes::npos)
      strict += line.substr(0, comment);
    else
      strict += line;
    strict += '\n';
  }
  return strict;
}

}  // namespace

Result<Settings> parse_settings(std::string_view file) {
  const auto text = decode_saved_text(file);
  if (!text) return bad_settings(text.failure().sentence());
  const auto found = config::toml_settings(as_strict_toml(*text));
  if (!found) return bad_settings(found.failure().sentence());
  Settings settings;
  for (const auto& [line, key, value] : *found) {
    if (std::ranges::count(kSettingNames, key) == 0) {
      return bad_settings(
          fmt::format("line {}: '{}' is no setting; the settings are {}", line, key, fmt::join(kSettingNames, ", ")));
    }
    if (!value) return bad_settings(fmt::format("line {}: {} takes a string in quotes", line, key));
    if (key == kSettingNames[0] && trim(*value).empty())
      return bad_settings(fmt::format("line {}: {} is empty", line, key));
    if (!settings.emplace(key, *value).second) return bad_settings(fmt::format("line {}: {} is set twice", line, key));
  }
  return settings;
}

Result<Settings> read_settings() {
  struct stat s {};
  if (::lstat(kSettingsFile, &s) != 0) return Settings{};
  if (::stat(kSettingsFile, &s) == 0 && static_cast<std::size_t>(s.st_size) > kSettingsBytesMax)
    return bad_settings(fmt::format("it exceeds the limit of {} MiB", kSettingsBytesMax >> 20));
  const auto file = os::read_file(kSettingsFile, kSettingsBytesMax);
  return file ? parse_settings(*file) : file.failure();
}

}  // namespace ndb::admin
