#include "replay/sql_object.h"

#include <algorithm>

#include "base/text.h"
#include "compat/object_state.h"
#include "os/md5.h"
#include "schema/mariadb_dialect.h"
#include "view/letters.h"

namespace ndb::restore {
namespace {

using compat::NamedValues;

NamedValues values_in(Bytes state) {
  Reader r(state);
  return compat::take_row(r);
}

std::string state_with(const NamedValues& values) {
  Writer w;
  compat::put_row(values, w);
  return std::string(w.view());
}

std::string value_in(const NamedValues& values, const std::string& name) {
  const auto found = values.find(name);
  return found != values.end() ? found->second : "";
}

// Triggers and routines have different names for these settings.
std::string charset_in(const NamedValues& values) {
  return value_in(values, "client_cs_names") + value_in(values, "character_set_client");
}

compat::Lexis lexis_in(const NamedValues& values) {
  constexpr std::int64_t kAnsiQuotes = 1 << 2, kNoBackslashEscapes = 1 << 20;
  constexpr std::string_view kWithAsciiInside[] = {"big5", "cp932", "gbk", "sjis"};
  std::int64_t bits = 0;
  (void)parse_number(value_in(values, "sql_modes"), &bits);
  const std::string words = value_in(values, "sql_mode");
  const auto has = [&](std::int64_t bit, const char* word) {
    return (bits & bit) != 0 || words.find(word) != std::string::npos;
  };
  return {!has(kNoBackslashEscapes, "NO_BACKSLASH_ESCAPES"), has(kAnsiQuotes, "ANSI_QUOTES"),
          std::ranges::count(kWithAsciiInside, charset_in(values)) > 0};
}

// The names are in UTF-8, and the SQL is in the character set of the client that wrote it.
Failure check_charset(const std::string& charset, const Renaming& renaming) {
  if (charset.starts_with("utf8")) return {};
  for (const auto& [from, to] : renaming.databases) {
    if (std::ranges::any_of(from + to, [](unsigned char c) { return c >= 0x80; }))
      return {Error::bad_definition, "its SQL is not in UTF-8, and the name of the database is not in ASCII"};
  }
  return {};
}

Failure rename_in(NamedValues* values, std::initializer_list<const char*> names, const Renaming& renaming) {
  if (Failure failure = check_charset(charset_in(*values), renaming)) return failure;
  for (const char* name : names) {
    if (!values->contains(name)) continue;
    auto renamed = rename_qualifiers(values->at(name), renaming, lexis_in(*values));
    if (!renamed) return renamed.failure();
    values->at(name) = std::move(*renamed);
  }
  return {};
}

// MariaDB only shows this form of the SQL. Its literals have lost their escapes, so it may not be readable.
std::string renamed_for_display(const std::string& sql, const Renaming& renaming) {
  const auto renamed = rename_qualifiers(sql, renaming, {});
  return renamed ? *renamed : sql;
}

std::string line_of_view(std::string_view file, std::string_view key) {
  for (const std::string_view line : split_words(file, "\n")) {
    if (line.starts_with(key)) return std::string(line.substr(key.size()));
  }
  return {};
}

Result<std::string> renamed_view(const std::string& file, const Renaming& renaming) {
  const std::string charset = line_of_view(file, "client_cs_name=");
  const std::string query = compat::file_unescaped(line_of_view(file, "query="));
  NamedValues values{{"character_set_client", charset}, {"query", query}};
  if (Failure failure = rename_in(&values, {"query"}, renaming)) return failure;
  if (values["query"] == query) return file;
  std::string result;
  for (const std::string_view line : split_words(file, "\n")) {
    const std::string_view key = line.substr(0, line.find('=') + 1);
    std::string value(line.substr(key.size()));
    if (key == "md5=") value = os::md5_hex(values["query"]);
    if (key == "query=") value = compat::file_escaped(values["query"]);
    if (key == "source=" || key == "view_body_utf8=")
      value = compat::file_escaped(renamed_for_display(compat::file_unescaped(value), renaming));
    result += fmt::format("{}{}\n", key, value);
  }
  return result;
}

}  // namespace

std::string SqlObject::title() const {
  return view::printable(fmt::format("{} '{}.{}'", lowered(kind), database, name));
}
std::string SqlObject::table() const { return value_in(values_in(state), "table"); }

std::string SqlObject::definer() const {
  if (kind == "VIEW") return line_of_view(state, "definer_user=") + "@" + line_of_view(state, "definer_host=");
  return value_in(values_in(state), is_trigger() ? "definers" : "definer");
}

Failure SqlObject::rename_databases(const Renaming& renaming) {
  if (renaming.databases.empty()) return {};
  const auto own = renaming.databases.find(lowered(database));
  if (own != renaming.databases.end()) database = own->second;
  if (kind == "VIEW") {
    auto file = renamed_view(state, renaming);
    if (file) state = std::move(*file);
    return file.failure();
  }
  NamedValues values = values_in(state);
  if (Failure failure = rename_in(&values, {"head", "tail", "body", "param_list"}, renaming)) return failure;
  if (values.contains("body_utf8")) values["body_utf8"] = renamed_for_display(values["body_utf8"], renaming);
  if (values.contains("db")) values["db"] = database;
  state = state_with(values);
  return {};
}

Failure SqlObject::move_trigger(const std::string& new_database, const std::string& new_table) {
  NamedValues values = values_in(state);
  if (new_database != database) {
    const Renaming renaming{{{lowered(database), new_database}}, {{lowered(database), lowered(name)}}};
    if (Failure failure = rename_in(&values, {"head"}, renaming)) return failure;
  }
  database = new_database;
  values["table"] = new_table;
  values["written"] = "ON " + schema::quoted_name(new_table) + " ";
  state = state_with(values);
  return {};
}

bool SqlObject::disable_event() {
  if (kind != "EVENT") return false;
  NamedValues values = values_in(state);
  if (values["status"] != "ENABLED") return false;
  values["status"] = "DISABLED";
  state = state_with(values);
  return true;
}

}  // namespace ndb::restore
