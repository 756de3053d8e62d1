#include "sql/settings.h"

#include <algorithm>

#include "sql/session.h"

namespace ndb::sql {

namespace {

constexpr const char* kAggregatePushdown = "ndb_aggregate_pushdown";
constexpr const char* kSettingsWithoutEffect[] = {"character_set_client",
                                                  "character_set_connection",
                                                  "character_set_results",
                                                  "collation_connection",
                                                  "default_storage_engine",
                                                  "sql_log_bin",
                                                  "sql_mode",
                                                  "sql_notes",
                                                  "storage_engine",
                                                  "unique_checks"};

// The name of a system variable, in lower case, or "@name".
std::string take_variable(TokenReader& w) {
  if (!w.take({"@", "@"}) && w.take("@")) return "@" + lowered(w.name());
  if (w.take("SESSION") || w.take("LOCAL")) w.take(".");
  return lowered(unquoted(w.item()));
}

Failure check_character_set(const std::string& charset) {
  constexpr std::string_view kHarmless[] = {"ascii", "binary", "default", "null"};
  if (charset.starts_with("utf8") || std::ranges::count(kHarmless, charset) != 0) return {};
  return {Error::bad_definition, "statements are UTF-8 here, so the character set cannot be " + charset +
                                     "; remove this statement, and give ndb-sql --encoding=" + charset};
}

}  // namespace

std::optional<Failure> Settings::run(const std::string& statement, bool commented, bool* checks, Sink& sink) {
  const auto first = words(statement, 1);
  if (first.empty() || first[0] != "SET") return {};
  TokenReader w(statement);
  w.take("SET");
  bool next = *checks;
  const bool pushed = pushes_aggregates_;
  for (const std::string& assignment : w.list()) {
    if (Failure f = assign(TokenReader(assignment), commented, &next, sink)) {
      pushes_aggregates_ = pushed;
      return f;
    }
  }
  *checks = next;
  return Failure{};
}

Failure Settings::assign(TokenReader w, bool commented, bool* checks, Sink& sink) {
  if (w.take("NAMES") || w.take({"CHARACTER", "SET"})) return check_character_set(lowered(w.name()));
  const std::string name = take_variable(w);
  const bool assigns = w.take("=") || w.take({":", "="});
  if (assigns && name.starts_with('@')) {
    variables_[name] = value_of(w, *checks);
    if (is_utc(w))
      holding_utc_.insert(name);
    else
      holding_utc_.erase(name);
  } else if (assigns && name == "time_zone") {
    if (!is_utc(w))
      return {Error::bad_definition, "times are in UTC here, so time_zone cannot be " + w.rest() +
                                         "; convert them with datetime(), or run the script in MariaDB"};
  } else if (assigns && (name == "foreign_key_checks" || name == kAggregatePushdown)) {
    const auto on = value_of(w, *checks);
    if (!on) return {Error::bad_definition, name + " is 0 or 1, not '" + w.rest() + "'"};
    (name == kAggregatePushdown ? pushes_aggregates_ : *checks) = *on;
  } else if (!commented) {
    if (!assigns || std::ranges::count(kSettingsWithoutEffect, name) == 0)
      return {Error::bad_definition,
              "'" + name + "' cannot be set; the settings are foreign_key_checks and " + kAggregatePushdown};
    const bool names_character_set = name.starts_with("character_set_") && !w.is("@");
    if (Failure f = names_character_set ? check_character_set(lowered(unquoted(w.rest()))) : Failure{}) return f;
    sink.warning("SET " + name + " has no effect");
  }
  return {};
}

bool Settings::is_utc(TokenReader w) const {
  if (w.is("@")) {
    const std::string name = take_variable(w);
    return name == "time_zone" || holding_utc_.contains(name);
  }
  constexpr std::string_view kNames[] = {"+00:00", "-00:00", "+0:00", "utc", "etc/utc", "gmt", "system", "default"};
  return std::ranges::count(kNames, lowered(unquoted(w.rest()))) != 0;
}

std::optional<bool> Settings::value_of(TokenReader w, bool checks) const {
  if (w.take("IFNULL")) {  // of a saved value, which is never null
    const std::string arguments = inside(w.item());
    TokenReader first(arguments);
    return first.is("@") ? value_of(first, checks) : std::nullopt;
  }
  if (w.is("@")) {
    const std::string name = take_variable(w);
    if (name == "foreign_key_checks") return checks;
    if (name == kAggregatePushdown) return pushes_aggregates_;
    return variables_.contains(name) ? variables_.at(name) : std::nullopt;
  }
  const std::string word = lowered(unquoted(w.rest()));
  if (word == "1" || word == "on" || word == "true" || word == "default") return true;
  if (word == "0" || word == "off" || word == "false") return false;
  return {};
}

}  // namespace ndb::sql
