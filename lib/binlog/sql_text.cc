#include "binlog/sql_text.h"

#include <algorithm>
#include <set>

#include "base/check.h"
#include "base/text.h"
#include "schema/mariadb_dialect.h"

namespace ndb::binlog {
namespace {

bool is_in_word(char c) { return (lower(c) >= 'a' && lower(c) <= 'z') || (c >= '0' && c <= '9') || c == '_'; }

bool is_any_of(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words, [&](std::string_view other) { return same_name(word, other); });
}

// Of the quoted name, the string or the other byte with which the text begins.
std::size_t unit_length(std::string_view text) {
  const char quote = text.front();
  if (quote != '\'' && quote != '`') return 1;
  for (std::size_t at = 1; at < text.size(); at++) {
    if (text[at] == quote) {
      if (!text.substr(++at).starts_with(quote)) return at;
    } else if (quote == '\'' && text[at] == '\\') {
      at++;
    }
  }
  return text.size();
}

// `a`.`b`.`c`
struct NamePath {
  std::string_view text_before;  // since the last one
  std::vector<std::string_view> parts{};
};

// The last one has no parts.
std::vector<NamePath> paths_in(std::string_view query) {
  std::vector<NamePath> paths;
  std::size_t end = 0;
  for (std::size_t at = 0, length = 0; at < query.size(); at += length) {
    length = unit_length(query.substr(at));
    if (query[at] != '`') continue;
    const std::string_view between = query.substr(end, at - end);
    if (paths.empty() || between != ".") paths.push_back({between});
    paths.back().parts.push_back(query.substr(at, length));
    end = at + length;
  }
  paths.push_back({query.substr(end)});
  return paths;
}

// An alias, a common table expression or a table of another database may hide a table, or look like the database.
bool needs_database(const std::vector<NamePath>& paths, const std::string& database) {
  std::set<std::string> own{lowered(database)}, others;
  for (const NamePath& path : paths) {
    if (path.text_before.find(" as (") != std::string_view::npos) {  // the name of such an expression may lack quotes
      for (const std::string_view word : split_words(path.text_before, " ,()"))
        others.insert(lowered(schema::quoted_name(word)));
    }
    if (path.parts.size() == 1) {
      if (!path.text_before.ends_with(" AS ")) others.insert(lowered(std::string(path.parts[0])));
      continue;
    }
    if (path.parts.empty()) continue;
    if (path.parts[0] == database) {
      own.insert(lowered(std::string(path.parts[1])));
    } else {
      for (const std::string_view part : {path.parts[0], path.parts[1]}) others.insert(lowered(std::string(part)));
    }
  }
  return std::ranges::any_of(own, [&](const std::string& name) { return others.contains(name); });
}

bool names_position(std::string_view previous, std::string_view word) {
  if (is_any_of(word, {"gtid_binlog_pos", "gtid_binlog_state", "gtid_current_pos", "last_gtid"})) return true;
  return is_any_of(word, {"status", "events", "logs"}) && is_any_of(previous, {"master", "binlog", "binary"});
}

}  // namespace

std::vector<std::string> split_unquoted(std::string_view text, std::string_view separator) {
  NDB_CHECK(!separator.empty());
  std::vector<std::string> pieces(1);
  while (!text.empty()) {
    if (text.starts_with(separator)) {
      pieces.emplace_back();
      text.remove_prefix(separator.size());
    } else {
      const std::size_t length = unit_length(text);
      pieces.back() += text.substr(0, length);
      text.remove_prefix(length);
    }
  }
  return pieces;
}

// Only nextval(), lastval() and setval() name a database there.
std::string column_within(std::string_view database, std::string_view column_clause) {
  return fmt::format("{}",
                     fmt::join(split_unquoted(column_clause, "val(" + schema::quoted_name(database) + "."), "val("));
}

std::string query_within(std::string_view database, std::string_view stored_query_of_view) {
  const std::string quoted = schema::quoted_name(database);
  std::vector<NamePath> paths = paths_in(stored_query_of_view);
  if (needs_database(paths, quoted)) return std::string(stored_query_of_view);
  std::string query;
  for (std::size_t n = 0; n < paths.size(); n++) {
    std::vector<std::string_view>& parts = paths[n].parts;
    if (parts.size() > 1 && parts[0] == quoted) {
      const bool is_function = paths[n + 1].text_before.starts_with('(');  // a native one may have its name
      if (!is_function) parts.erase(parts.begin());
    }
    query += fmt::format("{}{}", paths[n].text_before, fmt::join(parts, "."));
  }
  return query;
}

std::vector<std::vector<std::string_view>> qualified_names_in(std::string_view stored_query_of_view) {
  std::vector<std::vector<std::string_view>> names;
  for (NamePath& path : paths_in(stored_query_of_view)) {
    if (path.parts.size() > 1) names.push_back(std::move(path.parts));
  }
  return names;
}

PositionUse position_use_in(std::string_view query) {
  if (query.starts_with("SET @slave_connect_state")) return PositionUse::of_replica;
  constexpr std::size_t kShortestKeyword = 4;
  bool flushes = false, lists_variables = false;
  std::string_view previous;
  for (auto end = query.begin(); end != query.end();) {
    const auto begin = std::find_if(end, query.end(), is_in_word);
    if (std::find(end, begin, ',') != begin) previous = {};
    end = std::find_if_not(begin, query.end(), is_in_word);
    const std::string_view word(begin, end);
    if (word.size() < kShortestKeyword) continue;
    if (names_position(previous, word)) return PositionUse::direct;
    if (flushes && same_name(word, "logs")) return PositionUse::direct;
    if (same_name(word, "flush")) flushes = true;
    if (same_name(word, "variables") && is_any_of(previous, {"show", "global", "session"})) lists_variables = true;
    if (is_any_of(word, {"global_variables", "session_variables", "system_variables"})) lists_variables = true;
    if (same_name(word.substr(0, 15), "binlog_snapshot")) return PositionUse::direct;
    if (same_name(previous, "like") && same_name(word.substr(0, 6), "binlog")) lists_variables = true;
    previous = word;
  }
  return lists_variables ? PositionUse::among_others : PositionUse::none;
}

}  // namespace ndb::binlog
