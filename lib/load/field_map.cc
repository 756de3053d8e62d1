#include "load/field_map.h"

#include <algorithm>

#include "base/text.h"
#include "base/utf8.h"
#include "meta/declared.h"
#include "meta/field_notes.h"

namespace ndb::loading {

namespace {

int visible_column(const meta::Table& t, Bytes name) {
  const auto c = std::ranges::find_if(t.columns, [&](const auto& x) { return !x.hidden && same_name(x.name, name); });
  return c == t.columns.end() ? -1 : static_cast<int>(c - t.columns.begin());
}

Bytes without_blanks(Bytes name) {
  for (const Bytes blank : {kByteOrderMark, Bytes("\u00a0")}) {
    name = trim(name);
    if (name.starts_with(blank)) name.remove_prefix(blank.size());
    if (name.ends_with(blank)) name.remove_suffix(blank.size());
  }
  return trim(name);
}

// Adds the next field.
void map_field(const meta::Table& t, const FieldOptions& o, Bytes written, FieldMap* map) {
  const std::string number = std::to_string(map->columns.size() + 1);
  const Bytes name = visible_column(t, written) >= 0 ? written : without_blanks(written);
  const auto is_meant = [&](const std::string& word) { return same_name(word, name) || word == number; };
  const auto ignored = std::ranges::find_if(o.ignored, is_meant);
  const auto renamed = std::ranges::find_if(o.renamed, [&](const auto& pair) { return is_meant(pair.first); });
  map->blanks |= name != written;
  if (ignored != o.ignored.end()) {
    map->named += *ignored != number ? 1u : 0u;
    map->columns.push_back(FieldMap::kIgnored);
    return;
  }
  const bool has_new_name = renamed != o.renamed.end();
  const Bytes wanted = has_new_name ? Bytes(renamed->second) : name;
  const int column = visible_column(t, wanted);
  const bool twice = column >= 0 && std::ranges::count(map->columns, column) > 0;
  if (column >= 0 && !twice && (!has_new_name || renamed->first != number)) map->named++;
  map->columns.push_back(column);
  if (!map->problem.empty() || (column >= 0 && !twice)) return;
  if (twice) {
    map->problem = fmt::format("column '{}' is named twice", wanted);
  } else if (wanted.empty()) {
    map->problem = fmt::format("field {0} has no name; give --ignore-columns={0} or --rename={0}=COLUMN", number);
  } else {
    map->problem = fmt::format("table '{}' has no column '{}'", t.name, shown(wanted));
    if (!has_new_name && o.columns.empty())
      map->problem += fmt::format(" (field {}); see --ignore-columns and --rename", number);
  }
}

}  // namespace

std::vector<std::string> FieldMap::column_names(const meta::Table& t) const {
  std::vector<std::string> names;
  for (const int c : columns) {
    if (c != kIgnored) names.push_back(t.columns[static_cast<std::size_t>(c)].name);
  }
  return names;
}

FieldMap map_names(const meta::Table& t, const FieldOptions& o, const std::vector<Bytes>& names) {
  FieldMap map;
  for (const Bytes name : names) map_field(t, o, name, &map);
  return map;
}

FieldMap map_header(const meta::Table& t, const FieldOptions& o, const Record& header) {
  std::vector<Bytes> names;
  for (const TextField& f : header.fields) names.push_back(f.text);
  FieldMap map = map_names(t, o, names);
  if (map.problem.empty()) return map;
  while (!names.empty() && trim(names.back()).empty()) names.pop_back();
  map = map_names(t, o, names);
  if (!map.problem.empty() && (names[0].empty() || names[0] == "Unnamed: 0")) {
    FieldOptions without_index = o;
    without_index.ignored.emplace_back("1");
    FieldMap rest = map_names(t, without_index, names);
    // If the other fields lack a part of the key, the index may be that part.
    rest.index = std::ranges::all_of(t.primary_key, [&](std::uint16_t c) {
      return t.columns[c].hidden || std::ranges::count(rest.columns, int{c}) > 0;
    });
    if (rest.index) map = std::move(rest);
  }
  map.unnamed = header.fields.size() - names.size();
  return map;
}

FieldMap map_positions(const meta::Table& t, const FieldOptions& o) {
  FieldMap map;
  for (const std::string& name : o.columns) {
    if (name == "-" && visible_column(t, name) < 0)
      map.columns.push_back(FieldMap::kIgnored);
    else
      map_field(t, o, name, &map);
  }
  if (!o.columns.empty()) return map;
  const auto pass_ignored = [&] {
    while (std::ranges::count(o.ignored, std::to_string(map.columns.size() + 1)) > 0)
      map.columns.push_back(FieldMap::kIgnored);
  };
  for (const std::uint16_t number : declared_columns(t)) {
    const meta::Column& c = t.columns[number];
    if (c.hidden || (c.auto_increment && o.without_auto_increment)) continue;
    pass_ignored();
    map_field(t, o, c.name, &map);
  }
  pass_ignored();
  return map;
}

std::optional<FieldMap> map_selected(const meta::Table& t, const FieldOptions& o) {
  using Note = schema::FieldNote;
  const std::vector<Note> notes = schema::field_notes(t);
  const auto differs = [](const Note& note) { return note.has(Note::kVirtual) || note.has(Note::kInvisible); };
  if (!o.columns.empty() || !o.ignored.empty() || std::ranges::none_of(notes, differs)) return std::nullopt;
  FieldOptions selected = o;
  for (const Note& note : notes) {
    if (!note.has(Note::kInvisible)) selected.columns.push_back(note.has(Note::kVirtual) ? "-" : note.name);
  }
  return map_positions(t, selected);
}

bool resembles_header(Bytes record, const meta::Table& t) {
  record = record.substr(0, std::size_t{1} << 16);
  std::string text(record);
  std::ranges::replace_if(
      text, [](unsigned char c) { return c < 0x80 && std::isalnum(c) == 0 && c != '_'; }, ' ');
  const auto words = split_words(text, " ");
  const auto is_number = [](std::string_view word) { return word.find_first_not_of("0123456789") == word.npos; };
  const auto named = std::ranges::count_if(words, [&](std::string_view word) { return t.column(word) >= 0; });
  const auto fields = split_words(record, ",;:|\t\r\n\"");
  return named >= 2 && 2 * named >= std::ssize(words) && std::ranges::none_of(fields, is_number);
}

}  // namespace ndb::loading
