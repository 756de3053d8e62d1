#include "text/table.h"

#include <charconv>
#include <nlohmann/json.hpp>

#include "base/text.h"
#include "base/utf8.h"
#include "meta/declared.h"
#include "meta/listed.h"
#include "meta/word_table.h"

namespace ndb::text {

namespace {

using Value = nlohmann::json;

// Copying and printing a value recurse, so a deep one is discarded. (With a callback that counts the depth, the
// library would need quadratic time.)
Value parse_shallow(std::string_view json) {
  constexpr int kDepthMax = 32;
  int depth = 0;
  bool quoted = false;
  for (std::size_t i = 0; i < json.size(); i++) {
    const char c = json[i];
    if (c == '\\') i++;
    if (c == '"') quoted = !quoted;
    if (!quoted) depth += (c == '[' || c == '{') - (c == ']' || c == '}');
    if (depth > kDepthMax) return Value(Value::value_t::discarded);
  }
  return Value::parse(json.begin(), json.end(), nullptr, false);
}

Failure bad(std::string text) { return {Error::bad_definition, std::move(text)}; }

// Members by name and kind; each returns false and sets *why when the member has another kind.
bool get(const Value& o, const char* name, std::string* v, Failure* why) {
  auto i = o.find(name);
  if (i == o.end() || i->is_null()) return true;
  if (!i->is_string()) {
    *why = bad("'" + std::string(name) + "' is not a string");
    return false;
  }
  *v = i->get<std::string>();
  return true;
}
bool get(const Value& o, const char* name, bool* v, Failure* why) {
  auto i = o.find(name);
  if (i == o.end() || i->is_null()) return true;
  if (!i->is_boolean()) {
    *why = bad("'" + std::string(name) + "' is neither true nor false");
    return false;
  }
  *v = i->get<bool>();
  return true;
}
template <class T>
bool get_number(const Value& o, const char* name, T* v, Failure* why) {
  auto i = o.find(name);
  if (i == o.end() || i->is_null()) return true;
  if (!i->is_number_unsigned() || i->get<std::uint64_t>() > std::numeric_limits<T>::max()) {
    *why = bad(fmt::format("'{}' is not a number from 0 to {}", name, std::numeric_limits<T>::max()));
    return false;
  }
  *v = static_cast<T>(i->get<std::uint64_t>());
  return true;
}

// SQL's words, and the short forms "uint", "ubigint" for "int unsigned", "bigint unsigned".
bool find_type(std::string name, meta::Type* type) {
  if (name == "integer") name = "int";
  if (name == "uinteger") name = "uint";
  if (name.starts_with('u')) name = name.substr(1) + " unsigned";
  for (int i = 1; i <= static_cast<int>(meta::Type::blob); ++i) {
    *type = static_cast<meta::Type>(i);
    if (name == meta::name_of(*type)) return true;
  }
  return false;
}

template <class Enum, std::size_t N>
bool get_word(const Value& o, const char* name, const char* const (&words)[N], Enum* v, Failure* why) {
  std::string word = words[0];
  if (!get(o, name, &word, why)) return false;
  for (std::size_t i = 0; i < N; i++) {
    *v = static_cast<Enum>(i);
    if (same_name(word, words[i])) return true;
  }
  *why = bad(fmt::format("'{}' is none of {}", name, meta::listed(words)));
  return false;
}

bool get_collation(const Value& o, meta::Collation* collation, Failure* why) {
  std::string name;
  if (!get(o, "collation", &name, why)) return false;
  if (name.empty()) return true;
  const auto found = meta::collation_named(name);
  if (found) *collation = found->collation;
  return !(*why = found.failure());
}

// Appends the items of a list, which are all of one kind.
template <class T>
bool get_list(const Value& o, const char* name, std::vector<T>* items, Failure* why) {
  const auto list = o.find(name);
  if (list == o.end() || list->is_null()) return true;
  const auto fits = [](const Value& v) {
    return std::is_integral_v<T> ? v.is_number_unsigned() && v.get<std::uint64_t>() <= UINT16_MAX : v.is_string();
  };
  if (!list->is_array() || !std::all_of(list->begin(), list->end(), fits)) {
    *why = bad(fmt::format("'{}' is not a list of {}", name, std::is_integral_v<T> ? "lengths" : "strings"));
    return false;
  }
  for (const Value& v : *list) items->push_back(v.get<T>());
  return true;
}

constexpr const char* kStorages[] = {"default", "memory", "disk"};

bool parse_details(const Value& o, meta::Column* c, Failure* why) {
  return get_collation(o, &c->collation, why) && get_number(o, "characters", &c->characters, why) &&
         get_number(o, "size_limit", &c->size_limit, why) && get_word(o, "domain", meta::kDomains, &c->domain, why) &&
         get_list(o, "members", &c->members, why) && get(o, "now_on_update", &c->now_on_update, why) &&
         get(o, "hidden", &c->hidden, why) && get(o, "comment", &c->comment, why) &&
         get_word(o, "storage", kStorages, &c->storage, why);
}

bool parse_column(const Value& o, meta::Column* c, Failure* why) {
  if (!o.is_object()) {
    *why = bad("a column is not an object");
    return false;
  }
  std::string type;
  if (!get(o, "name", &c->name, why) || !get(o, "type", &type, why) || !get_number(o, "length", &c->length, why) ||
      !get_number(o, "precision", &c->precision, why) || !get_number(o, "scale", &c->scale, why) ||
      !get(o, "nullable", &c->nullable, why) || !get(o, "now_by_default", &c->now_by_default, why) ||
      !get(o, "auto_increment", &c->auto_increment, why) || !parse_details(o, c, why)) {
    why->text = "column '" + c->name + "': " + why->text;
    return false;
  }
  if (!find_type(type, &c->type)) {
    *why = bad("column '" + c->name + "': unknown type '" + type + "'");
    return false;
  }
  if (auto i = o.find("default"); i != o.end() && !i->is_null()) {
    c->default_value = i->is_string() ? i->get<std::string>() : i->dump();
  }
  std::string bytes;
  if (!get(o, "default_bytes", &bytes, why)) return false;
  if (bytes.empty() || base64_decode(bytes, &c->default_value.emplace())) return true;
  *why = bad("column '" + c->name + "': 'default_bytes' is not base64");
  return false;
}

bool parse_key(const Value& o, const char* name, const meta::Table& t, std::vector<std::uint16_t>* key, Failure* why) {
  auto i = o.find(name);
  if (i == o.end() || i->is_null()) return true;
  if (!i->is_array()) {
    *why = bad("'" + std::string(name) + "' is not a list of column names");
    return false;
  }
  for (const Value& v : *i) {
    const std::string column = v.is_string() ? v.get<std::string>() : v.dump();
    std::size_t n = 0;
    while (n < t.columns.size() && t.columns[n].name != column) ++n;
    if (n == t.columns.size()) {
      *why = {Error::no_such_column, "'" + std::string(name) + "': no column '" + column + "'"};
      return false;
    }
    key->push_back(static_cast<std::uint16_t>(n));
  }
  return true;
}

bool parse_unique(const Value& o, meta::Table* t, Failure* why) {
  auto i = o.find("unique");
  if (i == o.end() || i->is_null()) return true;
  if (!i->is_array() || i->size() > limits::kUniqueIndexesMax) {
    *why = bad(fmt::format("'unique' is not a list of at most {} indexes", limits::kUniqueIndexesMax));
    return false;
  }
  for (const Value& v : *i) {
    meta::UniqueIndex& u = t->unique.emplace_back();
    if (!v.is_object()) {
      *why = bad("a unique index is not an object");
      return false;
    }
    if (!get(v, "name", &u.name, why) || !parse_key(v, "columns", *t, &u.columns, why) ||
        !get_list(v, "prefixes", &u.prefixes, why))
      return false;
    if (u.name.empty()) u.name = meta::default_index_name(*t, u.columns);
  }
  return true;
}

bool parse_fulltext(const Value& o, meta::Table* t, Failure* why) {
  auto i = o.find("fulltext");
  if (i == o.end() || i->is_null()) return true;
  const auto is_object = [](const Value& v) { return v.is_object(); };
  if (!i->is_array() || i->size() > meta::kFullTextIndexesMax || !std::all_of(i->begin(), i->end(), is_object)) {
    *why = bad(fmt::format("'fulltext' is not a list of at most {} indexes", meta::kFullTextIndexesMax));
    return false;
  }
  return std::all_of(i->begin(), i->end(), [&](const Value& v) {
    meta::FullTextIndex& f = t->fulltext.emplace_back();
    return get(v, "name", &f.name, why) && parse_key(v, "columns", *t, &f.columns, why) &&
           get_number(v, "shortest", &f.shortest, why) && get_number(v, "longest", &f.longest, why) &&
           get(v, "skips_stop_words", &f.skips_stop_words, why) && get_list(v, "stop_words", &f.stop_words, why);
  });
}

bool parse_index(const Value& v, const meta::Table& t, meta::OrderedIndex* index, Failure* why) {
  const auto columns = v.is_object() ? v.find("columns") : v.end();
  if (!v.is_object() || columns == v.end() || !columns->is_array()) {
    *why = bad("an index is not an object with 'columns'");
    return false;
  }
  if (!get(v, "name", &index->name, why) || !get(v, "global", &index->global, why)) return false;
  for (const Value& c : *columns) {
    std::string name;
    meta::OrderedIndex::Part part;
    if (c.is_string())
      name = c.get<std::string>();
    else if (!c.is_object() || !get(c, "name", &name, why) || !get(c, "descending", &part.descending, why) ||
             !get_number(c, "prefix", &part.prefix, why))
      return *why = bad("index '" + index->name + "': a column is neither a name nor an object with one"), false;
    std::size_t n = 0;
    while (n < t.columns.size() && t.columns[n].name != name) ++n;
    if (n == t.columns.size()) {
      *why = {Error::no_such_column, "index '" + index->name + "': no column '" + name + "'"};
      return false;
    }
    part.column = static_cast<std::uint16_t>(n);
    index->parts.push_back(part);
  }
  if (index->name.empty()) index->name = meta::default_index_name(t, index->parts);
  return true;
}

bool parse_indexes(const Value& o, meta::Table* t, Failure* why) {
  const auto i = o.find("indexes");
  if (i == o.end() || i->is_null()) return true;
  if (!i->is_array() || i->size() > limits::kOrderedIndexesMax) {
    *why = bad(fmt::format("'indexes' is not a list of at most {} indexes", limits::kOrderedIndexesMax));
    return false;
  }
  for (const Value& v : *i) {
    if (!parse_index(v, *t, &t->ordered.emplace_back(), why)) return false;
  }
  return true;
}

bool parse_constraints(const Value& o, meta::Table* t, Failure* why) {
  static const Value none = Value::array();
  const auto list = [](const Value& v, const char* name) -> const Value& { return v.contains(name) ? v[name] : none; };
  for (const Value& v : list(o, "foreign_keys")) {
    meta::ForeignKey& k = t->foreign.emplace_back();
    if (!get(v, "name", &k.name, why) || !parse_key(v, "columns", *t, &k.columns, why) ||
        !get(v, "parent", &k.parent, why) || !get_word(v, "on_delete", meta::kActions, &k.on_delete, why) ||
        !get_word(v, "on_update", meta::kActions, &k.on_update, why) || !get(v, "unchecked", &k.unchecked, why))
      return false;
    for (const Value& c : list(v, "parent_columns"))
      k.parent_columns.push_back(c.is_string() ? c.get<std::string>() : "");
  }
  for (const Value& v : list(o, "checks")) {
    meta::Check& c = t->checks.emplace_back();
    if (!get(v, "name", &c.name, why) || !get(v, "expression", &c.expression, why) ||
        !parse_key(v, "columns", *t, &c.columns, why))
      return false;
  }
  std::string image;
  if (!get(o, "server_image", &image, why) || !get(o, "server_rule", &t->server_rule, why)) return false;
  if (!base64_decode(image, &t->server_image)) {
    *why = bad("'server_image' is not base64");
    return false;
  }
  return get_word(o, "partition_balance", meta::kBalances, &t->balance, why) &&
         get(o, "fully_replicated", &t->fully_replicated, why) && get(o, "comment", &t->comment, why) &&
         get_number(o, "first_number", &t->first_number, why) && get_collation(o, &t->collation, why) &&
         get(o, "on_disk", &t->on_disk, why) && get(o, "tablespace", &t->tablespace, why);
}

Json& write_names(Json& json, const char* member, const std::vector<std::string>& names) {
  json.name(member).array();
  for (const std::string& name : names) json.value(name);
  return json.end_array();
}

void write_constraints(Json& json, const meta::Table& t) {
  if (t.balance != meta::Balance{}) json.member("partition_balance", meta::kBalances[static_cast<int>(t.balance)]);
  if (t.fully_replicated) json.member("fully_replicated", true);
  if (!t.comment.empty()) json.member("comment", t.comment);
  if (!t.server_image.empty()) json.member("server_image", base64_encode(t.server_image));
  if (!t.server_rule.empty()) json.member("server_rule", t.server_rule);
  if (t.first_number != 0) json.member("first_number", t.first_number);
  if (t.collation != meta::Collation::none) json.member("collation", meta::name_of(t.collation));
  if (t.on_disk) json.member("on_disk", true);
  if (!t.tablespace.empty()) json.member("tablespace", t.tablespace);
  if (t.foreign.empty() && t.checks.empty()) return;
  json.name("foreign_keys").array();
  for (const meta::ForeignKey& k : t.foreign) {
    write_names(json.object().member("name", k.name), "columns", t.names(k.columns)).member("parent", k.parent);
    write_names(json, "parent_columns", k.parent_columns)
        .member("on_delete", meta::kActions[static_cast<int>(k.on_delete)]);
    json.member("on_update", meta::kActions[static_cast<int>(k.on_update)]);
    if (k.unchecked) json.member("unchecked", true);
    json.end_object();
  }
  json.end_array().name("checks").array();
  for (const meta::Check& c : t.checks) {
    write_names(json.object().member("name", c.name).member("expression", c.expression), "columns", t.names(c.columns))
        .end_object();
  }
  json.end_array();
}

void write_index(Json& json, const meta::OrderedIndex& index, const meta::Table& t) {
  json.object().member("name", index.name).name("columns").array();
  for (const meta::OrderedIndex::Part& p : index.parts) {
    json.object().member("name", t.columns[p.column].name).member("descending", p.descending);
    if (p.prefix != 0) json.member("prefix", p.prefix);
    json.end_object();
  }
  json.end_array().member("ready", index.ready);
  if (index.global) json.member("global", true);
  json.end_object();
}

void write_details(Json& json, const meta::Column& c) {
  if (c.collation != meta::Collation::none) json.member("collation", meta::name_of(c.collation));
  if (c.characters != 0) json.member("characters", c.characters);
  if (c.size_limit != 0) json.member("size_limit", c.size_limit);
  if (c.domain != meta::Domain::plain) json.member("domain", meta::kDomains[static_cast<int>(c.domain)]);
  if (!c.members.empty()) write_names(json, "members", c.members);
  if (c.now_on_update) json.member("now_on_update", true);
  if (c.hidden) json.member("hidden", true);
  if (is_dropped(c)) json.member("dropped", true);
  if (!c.comment.empty()) json.member("comment", c.comment);
  if (c.storage != meta::Storage::as_table) json.member("storage", kStorages[static_cast<int>(c.storage)]);
}

void write_column(Json& json, const meta::Column& c, const std::uint64_t* identity = nullptr) {
  json.object().member("name", c.name);
  if (identity != nullptr) json.member("identity", hex(*identity));
  json.member("type", meta::name_of(c.type)).member("length", c.length);
  json.member("precision", c.precision).member("scale", c.scale).member("nullable", c.nullable).name("default");
  if (c.default_value) {
    json.value(*c.default_value);
  } else {
    json.null();
  }
  if (c.default_value && !is_utf8(*c.default_value)) json.member("default_bytes", base64_encode(*c.default_value));
  if (c.now_by_default) json.member("now_by_default", true);
  if (c.auto_increment) json.member("auto_increment", true);
  write_details(json, c);
  if (c.old_rows) json.member("old_rows", base64_encode(*c.old_rows));
  json.end_object();
}

bool parse_old_rows(const Value& column, meta::Column* c, Failure* why) {
  std::string text;
  if (!get(column, "old_rows", &text, why)) return false;
  if (column.contains("old_rows") && !base64_decode(text, &c->old_rows.emplace()))
    *why = bad("'old_rows' is not base64");
  return !*why;
}

constexpr const char* kChanges[] = {
    "",         "add index", "drop index", "add column",     "rename column", "rename table",
    "truncate", "revise",    "identify",   "convert indexes"};

bool parse_hex(std::string_view text, std::uint64_t* n) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *n, 16);
  return error == std::errc{} && end == text.data() + text.size();
}

bool get_identity(const Value& o, std::uint64_t* identity) {
  const auto found = o.find("identity");
  return found != o.end() && found->is_string() && parse_hex(found->get<std::string>(), identity);
}

}  // namespace

std::string write_change(const meta::AlterTable& x, const meta::Table& t) {
  Json json;
  json.object().member("change", kChanges[static_cast<std::size_t>(x.change)]).member("if_needed", x.if_needed);
  if (x.unchecked) json.member("unchecked", true);
  if (x.revision != 0) json.member("revision", x.revision);
  if (!x.name.empty()) json.member("name", x.name);
  if (!x.database.empty()) json.member("database", x.database);
  if (!x.new_name.empty()) json.member("new_name", x.new_name);
  if (!x.index.parts.empty()) write_index(json.name("index"), x.index, t);
  if (!x.column.name.empty()) write_column(json.name("column"), x.column);
  return json.end_object().text();
}

Result<meta::AlterTable> parse_change(std::string_view text, const meta::Table& t) {
  const Value o = parse_shallow(text);
  if (o.is_discarded() || !o.is_object()) return bad("the change is not a JSON object");
  meta::AlterTable x;
  x.table = t.name;
  Failure why;
  std::string change;
  if (!get(o, "change", &change, &why) || !get(o, "if_needed", &x.if_needed, &why) || !get(o, "name", &x.name, &why) ||
      !get(o, "new_name", &x.new_name, &why) || !get_number(o, "revision", &x.revision, &why) ||
      !get(o, "unchecked", &x.unchecked, &why) || !get(o, "database", &x.database, &why))
    return why;
  std::size_t n = 1;
  while (n < std::size(kChanges) && change != kChanges[n]) n++;
  if (n == std::size(kChanges)) return bad("'" + change + "' is no change of a table");
  x.change = static_cast<meta::AlterTable::Change>(n);
  if (x.change == meta::AlterTable::Change::rename_table) return x;
  if (const auto index = o.find("index"); index != o.end() && !parse_index(*index, t, &x.index, &why)) return why;
  if (x.index.global) return bad("a global index is built by a job: redefine the table");
  if (const auto column = o.find("column"); column != o.end()) {
    if (!parse_column(*column, &x.column, &why) || !parse_old_rows(*column, &x.column, &why)) return why;
  }
  return x;
}

Result<meta::CreateTable> parse_table(std::string_view json, bool with_old_rows) {
  const Value o = parse_shallow(json);
  if (o.is_discarded() || !o.is_object()) return bad("the definition is not a JSON object");
  meta::CreateTable create;
  meta::Table& t = create.table;
  Failure why;
  if (!get(o, "name", &t.name, &why) || !get(o, "if_not_exists", &create.if_not_exists, &why)) return why;
  if (!get(o, "database", &t.database, &why) || !get(o, "local_name", &t.local_name, &why)) return why;
  if (!get_number(o, "revision", &t.revision, &why)) return why;
  auto columns = o.find("columns");
  if (columns == o.end() || !columns->is_array()) return bad("'columns' is not a list");
  if (columns->size() > limits::kColumnsMax) {
    return bad(fmt::format("more than {} columns", limits::kColumnsMax));
  }
  for (const Value& v : *columns) {
    if (!parse_column(v, &t.columns.emplace_back(), &why)) return why;
    if (with_old_rows && !parse_old_rows(v, &t.columns.back(), &why)) return why;
  }
  if (!parse_key(o, "primary_key", t, &t.primary_key, &why)) return why;
  if (!parse_key(o, "distribution_key", t, &t.distribution_key, &why)) return why;
  if (!parse_fulltext(o, &t, &why)) return why;
  if (!parse_unique(o, &t, &why) || !parse_indexes(o, &t, &why) || !parse_constraints(o, &t, &why)) return why;
  if (t.distribution_key == t.primary_key) t.distribution_key.clear();
  return create;
}

Result<std::vector<std::string>> parse_names(std::string_view json) {
  const Value o = parse_shallow(json);
  const auto tables = o.is_object() ? o.find("tables") : o.end();
  if (o.is_discarded() || tables == o.end() || !tables->is_array() || tables->empty())
    return bad("no list of 'tables'");
  std::vector<std::string> names;
  for (const Value& v : *tables) {
    if (!v.is_string()) return bad("'tables' contains an entry that is not a name");
    names.push_back(v.get<std::string>());
  }
  return names;
}

std::string write_origins(const std::vector<std::uint16_t>& origins) {
  std::string text;
  for (const std::uint16_t origin : origins)
    text += (text.empty() ? "" : ",") + (origin == meta::kNewColumn ? "-" : fmt::format("{:x}", origin));
  return text;
}

Result<std::vector<std::uint16_t>> parse_origins(std::string_view text) {
  std::vector<std::uint16_t> origins;
  for (const std::string_view word : split_words(text, ",")) {
    std::uint64_t origin = meta::kNewColumn;
    if (word != "-" && (!parse_hex(word, &origin) || origin >= limits::kColumnsMax))
      return bad("'origins' names a column that cannot exist");
    origins.push_back(static_cast<std::uint16_t>(origin));
  }
  return origins;
}

std::string write_renames(const meta::RenameTables& renames) {
  Json json;
  json.object().name("tables").array();
  for (const meta::RenameTables::Pair& pair : renames.pairs)
    json.value(pair.table).value(pair.new_name).value(pair.database);
  return json.end_array().end_object().text();
}

Result<meta::RenameTables> parse_renames(std::string_view json) {
  const auto names = parse_names(json);
  if (!names) return names.failure();
  if (names->size() % 3 != 0 || names->size() / 3 > meta::RenameTables::kPairsMax)
    return bad(fmt::format("'tables' needs three names for each of at most {} pairs", meta::RenameTables::kPairsMax));
  meta::RenameTables renames;
  for (auto name = names->begin(); name != names->end(); name += 3)
    renames.pairs.push_back({name[0], name[1], name[2]});
  return renames;
}

Result<meta::TableState> parse_state(std::string_view json) {
  auto parsed = parse_table(json, true);
  if (!parsed) return parsed.failure();
  const Value o = parse_shallow(json);
  meta::Table& t = parsed->table;
  meta::TableIdentity identity;
  Failure why;
  bool whole = get_number(o, "id", &t.id, &why) && t.id != 0 && get_identity(o, &identity.table);
  for (const Value& c : o["columns"]) whole = whole && get_identity(c, &identity.columns.emplace_back());
  if (!whole) return bad("the definition lacks its id or an identity");
  return meta::TableState{meta::Definition(std::move(t)), std::move(identity)};
}

void write_state(Json& json, const meta::TableState& state) {
  write_definition(json.object().member("name", state->name).member("id", state->id), *state.table, state.identity);
  json.end_object();
}

Keys write_provenance(const meta::Provenance& p) {
  Keys keys;
  if (p.origin.cluster != 0) keys.emplace_back("origin", fmt::format("{:x},{:x}", p.origin.cluster, p.origin.event));
  if (p.identity.table != 0)
    keys.emplace_back("identity", fmt::format("{:x},{:x}", p.identity.table, fmt::join(p.identity.columns, ",")));
  return keys;
}

Result<meta::Provenance> parse_provenance(std::string_view origin, std::string_view identity) {
  const auto from = split_words(origin, ","), ids = split_words(identity, ",");
  meta::Provenance p;
  bool good = from.empty() ||
              (from.size() == 2 && parse_hex(from[0], &p.origin.cluster) && parse_hex(from[1], &p.origin.event));
  good = good && ids.size() <= limits::kColumnsMax + 1;
  for (std::size_t i = 0; good && i < ids.size(); i++)
    good = parse_hex(ids[i], i == 0 ? &p.identity.table : &p.identity.columns.emplace_back());
  if (good) return p;
  return {Error::bad_message, "'origin' or 'identity' is not a list of hexadecimal numbers"};
}

Keys write_disk_change(const meta::ChangeDiskObjects& x) {
  Keys keys{{"change", meta::kDiskChanges[static_cast<std::size_t>(x.change)]}, {"object", x.name}};
  if (!x.file.empty()) keys.emplace_back("file", x.file);
  if (!x.logfile_group.empty()) keys.emplace_back("logfile_group", x.logfile_group);
  for (const auto& [key, member] : meta::kDiskSizes) {
    if (x.*member != 0) keys.emplace_back(key, std::to_string(x.*member));
  }
  if (x.if_needed) keys.emplace_back("if_needed", "1");
  return keys;
}

void write_definition(Json& json, const meta::Table& t) { write_definition(json, t, {}); }

void write_definition(Json& json, const meta::Table& t, const meta::TableIdentity& identity) {
  if (identity.table != 0) json.member("identity", hex(identity.table));
  if (!t.database.empty()) json.member("database", t.database);
  if (!t.local_name.empty()) json.member("local_name", t.local_name);
  json.name("columns").array();
  for (std::size_t i = 0; i < t.columns.size(); i++)
    write_column(json, t.columns[i], i < identity.columns.size() ? &identity.columns[i] : nullptr);
  write_names(json.end_array(), "primary_key", t.names(t.primary_key));
  write_names(json, "distribution_key", t.names(t.distribution_key.empty() ? t.primary_key : t.distribution_key));
  if (t.revision != 0) json.member("revision", t.revision);
  write_constraints(json, t);
  if (!t.ordered.empty()) {
    json.name("indexes").array();
    for (const meta::OrderedIndex& i : t.ordered) write_index(json, i, t);
    json.end_array();
  }
  if (!t.fulltext.empty()) {
    json.name("fulltext").array();
    for (const meta::FullTextIndex& f : t.fulltext) {
      write_names(json.object().member("name", f.name), "columns", t.names(f.columns));
      json.member("shortest", unsigned{f.shortest}).member("longest", unsigned{f.longest});
      if (!f.stop_words.empty()) write_names(json, "stop_words", f.stop_words);
      json.member("skips_stop_words", f.skips_stop_words).end_object();
    }
    json.end_array();
  }
  if (t.unique.empty()) return;
  json.name("unique").array();
  for (const meta::UniqueIndex& u : t.unique) {
    write_names(json.object().member("name", u.name), "columns", t.names(u.columns));
    if (!u.prefixes.empty()) {
      json.name("prefixes").array();
      for (const std::uint16_t prefix : u.prefixes) json.value(prefix);
      json.end_array();
    }
    json.end_object();
  }
  json.end_array();
}

}  // namespace ndb::text
