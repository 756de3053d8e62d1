#include "meta/names.h"

#include <algorithm>

#include "base/text.h"
#include "base/utf8.h"
#include "env/limits.h"

namespace ndb::meta {

namespace {

bool fits_mysql(std::string_view name) {
  const auto begins_character = [](char ch) { return (static_cast<unsigned char>(ch) & 0xc0) != 0x80; };
  return name.size() <= kLongNameBytesMax && is_utf8(name) &&
         static_cast<std::size_t>(std::ranges::count_if(name, begins_character)) <= kNameCharactersMax;
}

std::string too_many_bytes() { return fmt::format("is longer than {} bytes", limits::kNameBytesMax); }

std::string wrong_characters(std::string_view name) {
  if (name.empty()) return "is empty";
  for (const char ch : name) {
    const auto u = static_cast<unsigned char>(ch);
    if (u < 0x20 || u == 0x7f) return "contains a control character";
  }
  if (name.front() == ' ' || name.back() == ' ') return "begins or ends with a blank";
  return {};
}

bool begins_with_database(const Table& t) {
  return t.name.size() > t.database.size() && t.name.starts_with(t.database) && t.name[t.database.size()] == '.';
}

}  // namespace

std::string wrong_name(std::string_view name) {
  return name.size() > limits::kNameBytesMax && !fits_mysql(name) ? too_many_bytes() : wrong_characters(name);
}

std::string wrong_table_name(const Table& t) {
  if (t.purpose != Purpose::user)
    return t.name.size() > kFullNameBytesMax + kCopySuffix.size() + 1 + kLongNameBytesMax ? too_many_bytes()
                                                                                          : wrong_characters(t.name);
  if (t.database.empty())
    return t.local_name.empty() ? wrong_name(without_copy_suffix(t.name)) : "has no database to be local to";
  if (auto wrong = wrong_name(t.database); !wrong.empty()) return "has a database whose name " + wrong;
  if (t.local_name.empty() && !begins_with_database(t)) return "does not begin with that of its database";
  if (auto wrong = wrong_name(without_copy_suffix(own_name(t))); !wrong.empty() || t.local_name.empty()) return wrong;
  return same_name(t.name, full_name(t)) ? "is its full name, so it takes no local one" : wrong_name(t.name);
}

std::string wrong_hidden_name(const Table& owner, std::string_view name) {
  const bool any_length = !owner.database.empty() || fits_mysql(without_copy_suffix(owner.name));
  return name.size() > limits::kNameBytesMax && !any_length ? too_many_bytes() : wrong_characters(name);
}

std::string too_long_before_databases(const Table& t) {
  const auto is_long_name = [](const auto& x) { return x.name.size() > limits::kNameBytesMax; };
  if (is_long_name(t)) return "the name of the table " + too_many_bytes();
  if (const auto c = std::ranges::find_if(t.columns, is_long_name); c != t.columns.end())
    return fmt::format("the name of column {} {}", c - t.columns.begin() + 1, too_many_bytes());
  for (const UniqueIndex& u : t.unique) {
    if (is_long_name(u)) return "the name of a unique index " + too_many_bytes();
    if (t.name.size() + 1 + u.name.size() > limits::kNameBytesMax)
      return fmt::format("unique index \"{}\": the name of its table {}", u.name, too_many_bytes());
  }
  if (std::ranges::any_of(t.ordered, is_long_name)) return "the name of an index " + too_many_bytes();
  if (std::ranges::any_of(t.checks, is_long_name) || std::ranges::any_of(t.foreign, is_long_name))
    return "the name of a constraint " + too_many_bytes();
  return {};
}

std::string copy_name(const Table& t) { return full_name(t) + std::string(kCopySuffix); }

std::string_view without_copy_suffix(std::string_view name) {
  const bool has_it = name.size() > kCopySuffix.size() && name.ends_with(kCopySuffix);
  return name.substr(0, name.size() - (has_it ? kCopySuffix.size() : 0));
}

std::string full_name(std::string_view database, std::string_view table) {
  return database.empty() ? std::string(table) : fmt::format("{}.{}", database, table);
}

std::string full_name(const Table& t) { return t.local_name.empty() ? t.name : full_name(t.database, t.local_name); }

std::string_view own_name(const Table& t) {
  if (!t.local_name.empty()) return t.local_name;
  return std::string_view(t.name).substr(!t.database.empty() && begins_with_database(t) ? t.database.size() + 1 : 0);
}

bool is_called(const Table& t, std::string_view name) {
  return same_name(t.name, name) || (!t.local_name.empty() && same_name(full_name(t), name));
}

void place(Table* t, std::string_view database, std::string_view own_name) {
  std::string name = full_name(database, own_name);  // the arguments may point into the table
  t->database = std::string(database);
  t->name = std::move(name);
  t->local_name.clear();
}

void take_name(Table* t, const Table& from) {
  t->name = from.name;
  t->database = from.database;
  t->local_name = from.local_name;
}

bool same_place(const Table& a, const Table& b) {
  return a.name == b.name && a.database == b.database && a.local_name == b.local_name;
}

void rename_generated_keys(std::string_view old_name, Table* t) {
  const std::string prefix = std::string(old_name) + "_ibfk_";
  for (ForeignKey& key : t->foreign) {
    if (!key.name.starts_with(prefix)) continue;
    const std::string name = std::string(own_name(*t)) + key.name.substr(old_name.size());
    const auto has_name = [&](const auto& other) { return same_name(other.name, name); };
    if (std::ranges::any_of(t->foreign, has_name) || std::ranges::any_of(t->checks, has_name)) continue;
    if (name.size() <= kNameCharactersMax) key.name = name;
  }
}

}  // namespace ndb::meta
