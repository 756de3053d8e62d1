#include "normal_form.h"

#include <algorithm>
#include <cctype>

#include "sides.h"

namespace ndb::compare {

namespace {

// A place in a statement. Each skip function says whether it has found its text there, and stays put otherwise.
class Cursor {
 public:
  explicit Cursor(std::string_view text) : rest_(text) {}

  std::string_view rest() const { return rest_; }
  bool at_end() const { return rest_.empty(); }

  bool skip(std::string_view text) { return rest_.starts_with(text) && !take(text.size()).empty(); }
  bool skip_quoted() { return !take(quoted_length(rest_)).empty(); }
  bool skip_keyword(std::string_view keyword) {
    return same_name(rest_.substr(0, word_length()), keyword) && skip_word();
  }
  bool skip_word() { return !take_word().empty(); }
  void skip_space() { take(rest_.find_first_not_of(kSpace)); }
  void skip_to_space() { take(rest_.find_first_of(kSpace)); }

  std::string_view take_word() { return take(word_length()); }
  // A quoted piece, a word, or else one character.
  std::string_view take_token() { return take(std::max({quoted_length(rest_), word_length(), std::size_t{1}})); }

 private:
  static constexpr std::string_view kSpace = " \t\n\v\f\r";

  std::size_t word_length() const {
    const auto is_in_word = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c >= 0x80; };
    return static_cast<std::size_t>(std::ranges::find_if_not(rest_, is_in_word) - rest_.begin());
  }

  std::string_view take(std::size_t bytes) {
    const std::string_view taken = rest_.substr(0, bytes);
    rest_.remove_prefix(taken.size());
    return taken;
  }

  std::string_view rest_;
};

// Whatever these clauses do not cover counts as a difference. After false, the cursor is of no further use.

// ENGINE=InnoDB
bool skip_storage_option(Cursor& at) {
  static constexpr std::string_view kOptions[] = {"AUTO_INCREMENT", "AVG_ROW_LENGTH", "CHECKSUM",   "DELAY_KEY_WRITE",
                                                  "ENGINE",         "KEY_BLOCK_SIZE", "MAX_ROWS",   "MIN_ROWS",
                                                  "PACK_KEYS",      "PAGE_CHECKSUM",  "ROW_FORMAT", "TRANSACTIONAL"};
  const std::string_view option = at.take_word();
  if (std::ranges::count(kOptions, option) == 0 && !option.starts_with("STATS_")) return false;
  at.skip(" ");
  if (!at.skip("=")) return false;
  at.skip(" ");
  return at.skip_word();
}

bool skip_index_type(Cursor& at) { return at.skip("USING BTREE") || at.skip("USING HASH"); }

// /*!50100 TABLESPACE `name` STORAGE DISK */
bool skip_storage_place(Cursor& at) {
  if (at.skip("/*!")) {
    at.skip_word();
    at.skip_space();
  }
  if (at.skip("TABLESPACE ")) {
    if (!at.skip_quoted()) return false;
  } else if (!at.skip("STORAGE DISK") && !at.skip("STORAGE MEMORY")) {
    return false;
  }
  if (at.skip(" STORAGE ")) at.skip_word();
  at.skip(" */");
  return true;
}

// `PAGE_COMPRESSED`='ON', which is a comment if the table's engine does not know it
bool skip_option_of_engine(Cursor& at) {
  at.skip("/* ");
  if (!at.rest().starts_with('`') || !at.skip_quoted()) return false;
  if (!at.skip("=")) return false;
  if (!at.skip_quoted() && !at.skip_word()) return false;
  at.skip(" */");
  return true;
}

// With the blank before it.
bool skip_storage_clause(Cursor& at, bool is_among_table_options) {
  for (const auto skip_clause : {skip_storage_option, skip_index_type, skip_storage_place, skip_option_of_engine}) {
    if (skip_clause == skip_option_of_engine && !is_among_table_options) continue;
    Cursor behind = at;
    if (behind.skip(" ") && skip_clause(behind)) {
      at = behind;
      return true;
    }
  }
  return false;
}

// A quoted piece may contain line ends.
std::string take_line_without_storage(Cursor& at) {
  const bool has_table_options = at.rest().starts_with(')');
  std::string line;
  while (!at.at_end() && !at.skip("\n")) {
    if (!skip_storage_clause(at, has_table_options)) line += at.take_token();
  }
  if (line.ends_with(',')) line.pop_back();
  return line;
}

// Such partitions only spread the rows.
bool begins_placement(Cursor at) {
  if (!at.skip(" PARTITION BY ")) return false;
  at.skip("LINEAR ");
  return at.skip("KEY") || at.skip("HASH");
}

bool is_key_or_constraint(std::string_view line) {
  return line.size() > 2 && line.starts_with("  ") && std::isupper(static_cast<unsigned char>(line[2])) != 0;
}

bool skip_for_each_row(Cursor& at) {
  Cursor behind = at;
  for (const std::string_view keyword : {"FOR", "EACH", "ROW"}) {
    if (!behind.skip_keyword(keyword)) return false;
    behind.skip_space();
  }
  at = behind;
  return true;
}

}  // namespace

Lines table_lines(std::string_view statement) {
  Lines lines;
  Lines keys;
  for (Cursor at(statement); !at.at_end() && !begins_placement(at);) {
    const std::string line = take_line_without_storage(at);
    if (is_key_or_constraint(line))
      keys.emplace_back(trim(line));
    else if (!line.empty())
      lines.emplace_back(trim(line));
  }
  std::ranges::sort(keys);
  lines.insert(lines.end(), keys.begin(), keys.end());
  return lines;
}

std::string_view trigger_body(std::string_view statement) {
  Cursor at(statement);
  while (!skip_for_each_row(at)) {
    if (at.take_token().empty()) return trim(statement);
  }
  if (at.skip_keyword("FOLLOWS") || at.skip_keyword("PRECEDES")) {
    at.skip_space();
    if (!at.skip_quoted()) at.skip_to_space();
  }
  return trim(at.rest());
}

}  // namespace ndb::compare
