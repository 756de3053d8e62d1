#include "replay/native_definitions.h"

#include <algorithm>

#include "base/text.h"
#include "meta/features.h"
#include "meta/names.h"
#include "schema/key_order.h"
#include "store/charset.h"
#include "store/value.h"

namespace ndb::restore {

namespace {

using native::ObjectKind;
using native::Type;

// Without a collation. A text that becomes longer as UTF-8 gets the room for it.
std::string set_type(const native::Column& from, meta::Column* to) {
  const bool latin1 = native::charset_of(from) == native::Charset::latin1;
  const std::uint32_t bytes = latin1 ? 3 * from.length : from.length;
  auto text = [&](meta::Type type) {
    if (native::charset_of(from) == native::Charset::none)
      return fmt::format("its collation {} is not known", from.collation());
    to->type = latin1 && type == meta::Type::character ? meta::Type::varchar : type;
    to->length = type == meta::Type::text ? 0 : bytes;
    return std::string();
  };
  auto plain = [&](meta::Type type, std::uint32_t length = 0) {
    to->type = type;
    to->length = length;
    return std::string();
  };
  auto fraction = [&](meta::Type type) {
    to->scale = static_cast<std::uint8_t>(from.digits());
    return plain(type);
  };
  static constexpr std::pair<Type, meta::Type> kPlain[] = {{Type::tinyint, meta::Type::tinyint},
                                                           {Type::utinyint, meta::Type::utinyint},
                                                           {Type::smallint, meta::Type::smallint},
                                                           {Type::usmallint, meta::Type::usmallint},
                                                           {Type::mediumint, meta::Type::mediumint},
                                                           {Type::umediumint, meta::Type::umediumint},
                                                           {Type::integer, meta::Type::integer},
                                                           {Type::uinteger, meta::Type::uinteger},
                                                           {Type::bigint, meta::Type::bigint},
                                                           {Type::ubigint, meta::Type::ubigint},
                                                           {Type::float32, meta::Type::float32},
                                                           {Type::float64, meta::Type::float64},
                                                           {Type::date, meta::Type::date},
                                                           {Type::year, meta::Type::year},
                                                           {Type::blob, meta::Type::blob}};
  for (const auto& [ndb, ours] : kPlain) {
    if (from.type == ndb) return plain(ours);
  }
  switch (from.type) {
    case Type::time:
      return fraction(meta::Type::time);
    case Type::datetime:
      return fraction(meta::Type::datetime);
    case Type::timestamp:
      return fraction(meta::Type::timestamp);
    case Type::bit:
      return plain(meta::Type::bit, from.length);
    case Type::binary:
      return plain(meta::Type::binary, from.length);
    case Type::varbinary:
    case Type::long_varbinary:
      return plain(meta::Type::varbinary, from.length);
    case Type::text:
      return text(meta::Type::text);
    case Type::character:
      return text(meta::Type::character);
    case Type::varchar:
    case Type::long_varchar:
      return text(meta::Type::varchar);
    case Type::decimal:
    case Type::udecimal:
      to->precision = static_cast<std::uint8_t>(from.digits());
      to->scale = static_cast<std::uint8_t>(from.scale);
      return plain(meta::Type::decimal);
    default:
      break;
  }
  return fmt::format("its type {} is not known", static_cast<std::uint32_t>(from.type));
}

void add_index(const native::Table& index, meta::Table* t) {
  std::vector<std::uint16_t> columns;  // without NDB's own last one
  for (const native::Column& c : index.columns) {
    const auto own =
        std::find_if(t->columns.begin(), t->columns.end(), [&](const auto& x) { return x.name == c.name; });
    if (own != t->columns.end()) columns.push_back(static_cast<std::uint16_t>(own - t->columns.begin()));
  }
  if (index.kind == ObjectKind::unique_index) {
    meta::UniqueIndex& u = t->unique.emplace_back();
    u.name = index.name.substr(0, index.name.find('$'));  // "code$unique"
    u.columns = std::move(columns);
  } else if (index.kind == ObjectKind::ordered_index) {
    meta::OrderedIndex& o = t->ordered.emplace_back();
    o.name = index.name;
    for (const std::uint16_t c : columns) o.parts.push_back({c});
  }
}

// As ndb-sql defines DECIMAL UNSIGNED. False: the table has no room for the check, or its name would be too long.
bool add_unsigned_check(std::uint16_t column, meta::Table* t) {
  const std::string& name = t->columns[column].name;
  if (t->checks.size() >= limits::kConstraintsMax || !meta::wrong_name(name + "_unsigned").empty()) return false;
  std::string escaped;
  for (const char c : name) escaped.append(c == '"' ? 2U : 1U, c);
  t->checks.push_back({name + "_unsigned", fmt::format(R"("{}" >= 0)", escaped), {column}});
  return true;
}

bool is_short_text(const native::Column& c) {
  return c.type == Type::character || c.type == Type::varchar || c.type == Type::long_varchar;
}

meta::Charset charset_here(const native::Column& c) {
  const auto charset = meta::charset_named(native::charset_name(c));
  return charset ? *charset : meta::Charset::binary;
}

// MySQL's collations of Unicode 9.0 get those that MariaDB takes for them. These count trailing blanks, too.
Result<meta::FoundCollation> collation_here(std::uint32_t number) {
  static constexpr std::pair<std::uint32_t, meta::Collation> kEquivalents[] = {
      {255, meta::Collation::utf8mb4_uca1400_nopad_ai_ci},
      {305, meta::Collation::utf8mb4_uca1400_nopad_as_ci},
      {278, meta::Collation::utf8mb4_uca1400_nopad_as_cs},
      {309, meta::Collation::utf8mb4_nopad_bin}};
  for (const auto& [mysql, ours] : kEquivalents) {
    if (number == mysql) return meta::FoundCollation{ours};
  }
  return meta::collation_numbered(number);
}

bool may_be_malformed(const native::Column& c) {
  const meta::Charset charset = charset_here(c);
  return is_short_text(c) && charset != meta::Charset::binary && charset != meta::Charset::latin1;
}

}  // namespace

bool NativeDefinitions::depends_on_rows(const native::Table& t) {
  return std::ranges::any_of(t.columns, may_be_malformed);
}

void NativeDefinitions::see(const native::Table& t, const native::StoredRow& row) {
  std::vector<Texts>& all = texts_[t.id];
  all.resize(t.columns.size());
  for (std::size_t i = 0; i < all.size(); i++) {
    if (!row[i] || !may_be_malformed(t.columns[i])) continue;
    const Bytes text = t.columns[i].type == Type::character ? store::without_blanks(*row[i]) : Bytes(*row[i]);
    const auto characters = std::ranges::count_if(text, [](char b) { return (b & 0xc0) != 0x80; });
    all[i].characters = std::max(all[i].characters, static_cast<std::uint32_t>(characters));
    all[i].valid = all[i].valid && store::valid_text(charset_here(t.columns[i]), text);
  }
}

// A _bin collation takes no two keys for equal that the backup's has told apart, except for blanks at their ends.
void NativeDefinitions::set_collation_of(const native::Table& t, std::size_t number, meta::Column* to) {
  const native::Column& c = t.columns[number];
  const meta::Charset charset = charset_here(c);
  const Texts seen = texts_.contains(t.id) ? texts_.at(t.id)[number] : Texts{};
  if (charset == meta::Charset::binary) return;
  if (!seen.valid)
    return lose(
        t, fmt::format("column '{}' holds bytes that are no {}, so it has no collation", c.name, name_of(charset)));
  const auto found = collation_here(c.collation());
  const meta::Collation collation = found ? found->collation : bin_collation(charset);
  if (!found) lose(t, fmt::format("collation number {} is replaced by {}", c.collation(), name_of(collation)));
  if (found && !found->warning.empty()) lose(t, found->warning);
  const std::uint32_t declared = std::max(1u, c.length / bytes_per_character(charset));
  const std::uint32_t characters = std::max(declared, seen.characters);
  if (characters > declared)
    differ(t, fmt::format("column '{}' grows from {} to {} characters, which a row has", c.name, declared, characters));
  if (c.type == Type::character) to->type = characters <= UINT8_MAX ? meta::Type::character : meta::Type::varchar;
  set_collation(to, collation, characters);
}

Result<meta::Column> NativeDefinitions::define_column(const native::Table& t, std::size_t number) {
  constexpr std::uint32_t kJsonPartBytes = 8100;  // MySQL gives no other BLOB such parts
  const native::Column& c = t.columns[number];
  meta::Column column{.name = c.name, .nullable = c.nullable};
  if (const std::string why = set_type(c, &column); !why.empty())
    return Failure{Error::bad_definition, "column '" + c.name + "' of table '" + full_name(t) + "': " + why};
  const bool collated = (is_short_text(c) || c.type == Type::text) && charset_here(c) != meta::Charset::binary;
  const bool hidden = c.name == meta::kHiddenKey && c.key && c.type == Type::ubigint && t.columns.size() > 1 &&
                      std::ranges::count_if(t.columns, &native::Column::key) == 1;
  if (collated) set_collation_of(t, number, &column);
  column.hidden = hidden;
  column.auto_increment = (c.auto_increment && meta::is_integer(column.type)) || column.hidden;
  if (c.auto_increment && !column.auto_increment) lose(t, "column '" + c.name + "' loses AUTO_INCREMENT");
  if (c.on_disk) column.storage = meta::Storage::disk;
  if (c.has_members) lose(t, "ENUM and SET columns become BINARY, and hold the numbers of their members");
  if (c.type == Type::blob && c.scale == kJsonPartBytes) lose(t, "JSON columns become BLOB, in MySQL's binary form");
  if (c.default_value.empty() || column.auto_increment) return column;
  native::StoredValue v;
  if (std::string text; native::stored_of_log(c, c.default_value, &v) && v && native::text_of(c, *v, &text))
    column.default_value = text;
  else
    lose(t, "column '" + c.name + "' loses its default");
  return column;
}

void NativeDefinitions::set_placement(const native::Table& t, meta::Table* to) {
  for (std::size_t i = 0; i < t.columns.size(); i++) {
    if (t.columns[i].key) to->primary_key.push_back(static_cast<std::uint16_t>(i));
    if (t.columns[i].key && t.columns[i].distributes) to->distribution_key.push_back(static_cast<std::uint16_t>(i));
  }
  if (to->distribution_key.size() == to->primary_key.size()) to->distribution_key.clear();
  to->fully_replicated = t.fully_replicated;
  if (t.balance >= 1 && t.balance <= std::size(meta::kBalances))
    to->balance = static_cast<meta::Balance>(t.balance - 1);
  else
    differ(t, "the number of partitions is the cluster's default");
  if (!t.logged) differ(t, "tables with NOLOGGING are written to disk");
}

void NativeDefinitions::add_foreign_keys(const native::Table& t, meta::Table* to) {
  for (const native::ForeignKey& from : backup_.foreign_keys) {
    if (from.child != t.id) continue;
    const auto parent = backup_.tables.find(from.parent);
    const auto within = [](const std::vector<std::uint32_t>& numbers, const native::Table& of) {
      return !numbers.empty() && std::ranges::max(numbers) < of.columns.size();
    };
    if (parent == backup_.tables.end() || !within(from.parent_columns, parent->second) || !within(from.columns, t)) {
      lose(t, "foreign key '" + from.name + "' is left out, because the backup lacks what it names");
      continue;
    }
    const auto action = [&](std::uint32_t number) {
      if (number < std::size(meta::kActions)) return static_cast<meta::Action>(number);
      lose(t, "foreign key '" + from.name + "' has NO ACTION instead of SET DEFAULT");
      return meta::Action::no_action;
    };
    meta::ForeignKey key{from.name, {}, full_name(parent->second), {}, action(from.on_delete), action(from.on_update)};
    for (const std::uint32_t c : from.columns) key.columns.push_back(static_cast<std::uint16_t>(c));
    for (const std::uint32_t c : from.parent_columns) key.parent_columns.push_back(parent->second.columns[c].name);
    to->foreign.push_back(std::move(key));
  }
}

Result<meta::Table> NativeDefinitions::define(const native::Table& t) {
  meta::Table out;
  for (std::size_t i = 0; i < t.columns.size(); i++) {
    auto column = define_column(t, i);
    if (!column) return column.failure();
    out.columns.push_back(std::move(*column));
    if (t.columns[i].type == Type::udecimal && !add_unsigned_check(static_cast<std::uint16_t>(i), &out))
      lose(t, "DECIMAL columns lose UNSIGNED");
  }
  set_placement(t, &out);
  const auto space = t.tablespace ? backup_.disk_objects.find(*t.tablespace) : backup_.disk_objects.end();
  if (space != backup_.disk_objects.end() && wants_disk(out)) out.tablespace = space->second.name;
  for (const auto& [id, index] : backup_.tables) {
    if (index.index_of == t.database + "/def/" + t.name) add_index(index, &out);
  }
  // MySQL makes a unique and an ordered index of each UNIQUE key, with one name.
  for (meta::OrderedIndex& o : out.ordered) {
    if (std::ranges::any_of(out.unique, [&](const auto& u) { return same_name(u.name, o.name); }))
      o.name = schema::plain_order_name(o.name);
  }
  add_foreign_keys(t, &out);
  if (t.has_server_definition)
    lose(t,
         "what only the MySQL server knew is lost: comments, checks, CURRENT_TIMESTAMP and the sizes of TEXT and BLOB");
  return out;
}

// NDB's files may be anywhere, and hold only the disk columns. Here they get plain names, and their tablespaces grow.
meta::DiskObjects NativeDefinitions::disk_objects() const {
  meta::DiskObjects::Lists lists;
  std::set<std::string> taken;
  const auto files_of = [&](std::uint32_t parent, ObjectKind kind) {
    std::vector<meta::UndoFile> files;
    for (const auto& [id, file] : backup_.disk_objects) {
      if (file.kind != kind || file.parent != parent) continue;
      std::string name = file.name.substr(file.name.find_last_of("/\\") + 1);
      if (!meta::wrong_file_name(name).empty() || !taken.insert(name).second) name = fmt::format("ndb-{}.dat", id);
      files.push_back({name, std::clamp(file.bytes, meta::kDataFileBytesMin, meta::kDataFileBytesMax)});
    }
    return files;
  };
  for (const auto& [id, object] : backup_.disk_objects) {
    if (object.kind == ObjectKind::logfile_group)
      lists.groups.push_back({object.name, object.bytes, files_of(id, ObjectKind::undo_file)});
    if (object.kind != ObjectKind::tablespace) continue;
    const auto group = backup_.disk_objects.find(object.parent);
    meta::Tablespace& space = lists.spaces.emplace_back();
    space.name = object.name;
    space.logfile_group = group != backup_.disk_objects.end() ? group->second.name : "";
    space.extent_bytes = object.bytes;
    for (const meta::UndoFile& file : files_of(id, ObjectKind::data_file))
      space.files.push_back({0, file.name, file.bytes});
    space.grow_bytes = meta::kDefaultGrowth;
    space.max_bytes = std::max(meta::kDefaultMaxSize, 4 * space.open_bytes());
  }
  return meta::DiskObjects(std::move(lists));
}

std::vector<std::string> NativeDefinitions::describe(const Findings& findings,
                                                     const std::set<std::uint32_t>& tables) const {
  constexpr std::size_t kNamed = 3;
  std::vector<std::string> all;
  for (const auto& [what, ids] : findings) {
    std::string names;
    std::size_t n = 0;
    for (const std::uint32_t id : ids) {
      if (tables.contains(id) && n++ < kNamed) names += (n == 1 ? "'" : ", '") + full_name(backup_.tables.at(id)) + "'";
    }
    if (n > kNamed) names += fmt::format(" and {} more", n - kNamed);
    if (n > 0) all.push_back(fmt::format("table{} {}: {}", n == 1 ? "" : "s", names, what));
  }
  return all;
}

}  // namespace ndb::restore
