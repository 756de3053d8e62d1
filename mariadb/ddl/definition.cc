#include "definition.h"

#include "base/utf8.h"
#include "binding.h"
#include "digest.h"
#include "disk_data.h"
#include "foreign_key_changes.h"
#include "meta/declared.h"
#include "meta/names.h"
#include "partitions.h"
#include "schema/index_comment.h"
#include "schema/key_order.h"
#include "meta/server_image.h"
#include "sequence.h"
#include "settings.h"
#include "sql/ddl/table_options.h"
#include "stop_words.h"
#include "store/long_value.h"
#include "store/text.h"

namespace ndb::mariadb {
namespace {

using meta::Type;

constexpr std::size_t kMembersTextMax = limits::kRowBytesMax / 4;  // it fits a VARCHAR in any character set

Type integer_type(const Field& field) {
  const uint bytes = field.pack_length();
  const Type type = bytes == 1   ? Type::tinyint
                    : bytes == 2 ? Type::smallint
                    : bytes == 3 ? Type::mediumint
                    : bytes == 4 ? Type::integer
                                 : Type::bigint;
  return static_cast<Type>(static_cast<int>(type) + (field.is_unsigned() ? 1 : 0));
}

// Text under a collation that the cluster lacks is only stored there; MariaDB compares it.
meta::Collation stored_collation(const Field& field) {
  return field.has_charset() ? collation_of(field.charset()).value_or(meta::Collation::utf8mb4_bin)
                             : meta::Collation::none;
}

void make_long(meta::Column* c, std::uint64_t bytes) {
  c->type = c->collation == meta::Collation::none ? Type::blob : Type::text;
  c->length = c->characters = 0;
  // The limit counts the bytes of UTF-8, so it holds only for a character set that has the same.
  const bool same_bytes = c->collation == meta::Collation::none || charset_of(c->collation) != meta::Charset::latin1;
  c->size_limit = same_bytes && bytes < UINT32_MAX ? static_cast<std::uint32_t>(bytes) : 0;
}

// Whether the cluster can list these members, and test values against them.
bool can_list(const meta::Column& c, std::size_t longest) {
  const bool set = c.domain == meta::Domain::set;
  const auto is_plain = [&](const std::string& member) {
    return member.size() <= meta::kCommentBytesMax && is_utf8(member) && !member.ends_with(' ') &&
           !(set && member.empty());
  };
  return c.members.size() <= meta::kEnumMembersMax && longest <= kMembersTextMax &&
         std::ranges::all_of(c.members, is_plain);
}

// An ENUM or SET is stored as its text. If the cluster cannot list the members, it takes the column for plain text.
Failure set_members(const Field& field, meta::Column* c) {
  std::optional<std::vector<std::string>> members = members_of(field);
  if (!members) return unsupported("members that are not text");
  c->members = std::move(*members);
  std::size_t longest = 0;
  for (const std::string& member : c->members) {
    longest = c->domain == meta::Domain::set ? longest + (longest != 0 ? 1 : 0) + member.size()
                                             : std::max(longest, member.size());
  }
  c->type = Type::varchar;
  if (!can_list(*c, longest)) {
    longest += c->members.size();  // for the commas behind empty members
    c->members.clear();
    c->domain = {};
  }
  set_collation(c, stored_collation(field), static_cast<std::uint32_t>(std::max<std::size_t>(longest, 1)));
  if (c->members.empty() && longest > kMembersTextMax) make_long(c, UINT32_MAX);
  return {};
}

void set_string_type(const Field& field, Form form, meta::Column* c) {
  const meta::Collation collation = stored_collation(field);
  if (form == Form::blob) {
    c->collation = collation;
    make_long(c, (std::uint64_t{1} << 8 * static_cast<const Field_blob&>(field).pack_length_no_ptr()) - 1);
    if (field.has_charset() && !collation_of(field.charset())) c->size_limit = 0;
  } else if (collation == meta::Collation::none) {
    const uint bytes = form == Form::raw ? field.pack_length() : field.char_length();
    c->type = form == Form::raw && bytes != 0 ? Type::binary : Type::varbinary;
    c->length = std::max(bytes, 1u);
  } else {
    c->type = form == Form::padded ? Type::character : Type::varchar;
    set_collation(c, collation, std::max(field.char_length(), 1u));
  }
}

Failure set_type(const Field& field, meta::Column* c) {
  const std::optional<Form> form = form_of(field);
  if (!form) return unsupported(fmt::format("the type of column '{}'", c->name));
  const auto with_scale = [&](Type type) {
    c->type = type;
    c->scale = static_cast<std::uint8_t>(field.decimals());
  };
  switch (*form) {
    case Form::integer:
      c->type = integer_type(field);
      break;
    case Form::float32:
      c->type = Type::float32;
      break;
    case Form::float64:
      c->type = Type::float64;
      break;
    case Form::year:
      c->type = Type::year;
      break;
    case Form::date:
      c->type = Type::date;
      break;
    case Form::time:
      with_scale(Type::time);
      break;
    case Form::datetime:
      with_scale(Type::datetime);
      break;
    case Form::timestamp:
      with_scale(Type::timestamp);
      break;
    case Form::decimal:
      with_scale(Type::decimal);
      c->precision = static_cast<std::uint8_t>(static_cast<const Field_new_decimal&>(field).precision);
      break;
    case Form::bit:
      c->type = Type::bit;
      c->length = field.field_length;
      break;
    case Form::enumeration:
    case Form::set:
      c->domain = *form == Form::set ? meta::Domain::set : meta::Domain::enumeration;
      return set_members(field, c);
    default:
      set_string_type(field, *form, c);
  }
  return {};
}

bool has_unlisted_members(const Field& field) {
  meta::Column c;
  return typelib_of(field) != nullptr && !set_type(field, &c) && c.members.empty();
}

bool is_json(const Field& field) {
  return (field.flags & BLOB_FLAG) != 0 && (field.flags & PART_KEY_FLAG) == 0 &&
         field.charset() == &my_charset_utf8mb4_bin && Type_handler_json_common::has_json_valid_constraint(&field);
}

Result<meta::Column> bare_column_of(const Field& field, bool may_be_json = true) {
  meta::Column c{.name = std::string(view_of(field.field_name)), .nullable = field.real_maybe_null()};
  if (Failure f = meta::check_column_name(c.name)) return f;
  if (Failure f = set_type(field, &c)) return f;
  if (may_be_json && is_json(field)) {
    c.domain = meta::Domain::json;
    c.collation = meta::Collation::none;
    c.size_limit = 0;
  }
  return c;
}

// A column before an alteration, as MariaDB and as the cluster have it.
struct OriginalColumn {
  const Field& field;
  const meta::Column& stored;
};

std::optional<OriginalColumn> original_of(const Field& field, const Original& original) {
  for (const Create_field& given : items_of(original.statement.create_list)) {
    if (given.field == nullptr || view_of(given.field_name) != view_of(field.field_name)) continue;
    const int number = original.table.column(view_of(given.field->field_name));
    if (number >= 0) return OriginalColumn{*given.field, original.table.columns[static_cast<std::size_t>(number)]};
  }
  return std::nullopt;
}

// MariaDB shows a column without a collation in this way.
bool compares_bytes(const Field& field, const meta::Column& stored) {
  return stored.collation == meta::Collation::none && field.charset() == &my_charset_utf8mb4_nopad_bin;
}

// False: the type changes, or fit_row() has chosen it.
bool keep_stored_type(const Field& field, const OriginalColumn& was, meta::Column* c) {
  const auto shown = bare_column_of(was.field);
  if (!shown || !same_type(*shown, *c) || was.field.charset() != field.charset() ||
      was.field.pack_length() != field.pack_length() || is_long(was.stored.type) != is_long(c->type))
    return false;
  // An index needs the true collation, which the cluster may have lacked when it got the column.
  const bool is_indexed_text = (field.flags & PART_KEY_FLAG) != 0 && typelib_of(field) == nullptr;
  const bool has_stand_in = is_recent(c->collation) && was.stored.collation != c->collation;
  if (is_indexed_text && has_stand_in && !compares_bytes(field, was.stored)) return false;
  const auto type = [](auto& x) {
    return std::tie(x.type, x.length, x.collation, x.characters, x.size_limit, x.domain, x.members);
  };
  type(*c) = type(was.stored);
  return true;
}

Result<meta::Column> column_of(Field& field, const std::optional<OriginalColumn>& was) {
  // An indexed JSON column is stored as text, and stays so when its index goes.
  const bool was_json = was && Type_handler_json_common::has_json_valid_constraint(&was->field);
  auto bare = bare_column_of(field, !was_json || was->stored.domain == meta::Domain::json);
  if (!bare) return bare;
  meta::Column c = std::move(*bare);
  const bool stays = was && keep_stored_type(field, *was, &c);
  c.comment = view_of(field.comment);
  c.storage = storage_of(field);
  c.auto_increment = field.unireg_check == Field::NEXT_NUMBER;
  c.now_by_default = field.has_default_now_unireg_check();
  c.now_on_update = field.has_update_default_function();
  if (stays && was->field.unireg_check != Field::NEXT_NUMBER) c.auto_increment |= was->stored.auto_increment;
  if (stays && field.default_value != nullptr && was->field.default_value != nullptr &&
      field.default_value->is_equal(was->field.default_value, true)) {
    c.default_value = was->stored.default_value;
    c.now_by_default = was->stored.now_by_default;
    return c;
  }
  const bool constant = field.default_value == nullptr
                            ? (field.flags & NO_DEFAULT_VALUE_FLAG) == 0
                            : field.default_value->expr->const_item() && field.default_value->flags == 0;
  if (constant && !c.auto_increment && !c.now_by_default && field.vcol_info == nullptr) {
    if (const auto value = value_for_old_rows(field, c)) c.default_value = *value;
  }
  return c;
}

bool surely_fits(const meta::Table& t) {
  std::uint64_t bytes = 0;
  for (const meta::Column& c : t.columns)
    bytes += c.hidden || is_dropped(c) ? 0 : 1 + sizeof(store::LongValue) + bytes_max(c);
  return bytes <= limits::kRowBytesMax;
}

// A row has room for less than MariaDB's. The widest columns are stored like TEXT; one that is in a key only if it
// could exceed a row by itself.
//
// A change that need not copy the table leaves such columns as they are, and takes wide new ones before old ones.
void fit_row(const TABLE& form, const Original* original, meta::Table* t) {
  if (original != nullptr && ((original->statement.flags & ALTER_RECREATE) != 0 ||
                              original->statement.algorithm(current_thd) == Alter_info::ALTER_TABLE_ALGORITHM_COPY))
    original = nullptr;
  const auto store_like_text = [&](meta::Column* c) {
    make_long(c, UINT32_MAX);
    t->server_rule = fmt::format("the length of column \"{}\"", c->name);
  };
  std::multimap<std::pair<bool, std::uint32_t>, meta::Column*, std::greater<>> candidates;
  for (Field** f = form.field; *f != nullptr; f++) {
    const int number = t->column(view_of((*f)->field_name));
    const bool stays = ((*f)->flags & PART_KEY_FLAG) != 0 && (*f)->field_length <= limits::kRowBytesMax;
    if (number < 0 || stays || form_of(**f) != Form::varying) continue;
    meta::Column& c = t->columns[static_cast<std::size_t>(number)];
    const auto was = original != nullptr ? original_of(**f, *original) : std::nullopt;
    const bool keeps_room =
        was && form_of(was->field) == Form::varying && was->field.field_length <= (*f)->field_length;
    if (keeps_room && is_long(was->stored.type)) store_like_text(&c);
    if (!is_long(c.type)) candidates.insert({{!was && c.length > UINT8_MAX, c.length}, &c});
  }
  for (auto next = candidates.begin(); next != candidates.end() && !surely_fits(*t); ++next)
    store_like_text(next->second);
}

bool cluster_can_compare(const Field& field, const meta::Column& stored) {
  if (!field.has_charset() || typelib_of(field) != nullptr) return true;
  return compares_bytes(field, stored) || collation_of(field.charset());
}

std::uint16_t add_digest(const Digest& digest, meta::Table* t) {
  const meta::Column column = digest.column();
  if (t->column(column.name) < 0) t->columns.push_back(column);
  t->server_rule = fmt::format("the key on column \"{}\"", digest.field().field_name.str);
  return static_cast<std::uint16_t>(t->column(column.name));
}

std::uint16_t prefix_of(const Field& field, const KEY_PART_INFO& part) {
  const bool is_cut = (field.flags & BLOB_FLAG) != 0 || part.length < field.key_length();
  return static_cast<std::uint16_t>(is_cut ? part.length / (field.has_charset() ? field.charset()->mbmaxlen : 1) : 0);
}

// The cluster counts the texts of ENUM and SET, and MariaDB their numbers, so a valid key can be too long. Those parts
// have no order to lose, and become digests first. Other strings follow from the key's end.
void shorten_by_digests(const TABLE& form, const KEY& key, std::vector<meta::OrderedIndex::Part>* parts,
                        meta::Table* t) {
  const auto bytes_of = [&](const meta::OrderedIndex::Part& p) {
    const meta::Column& c = t->columns[p.column];
    return is_long(c.type) && p.prefix == 0 ? limits::kIndexBytesMax + 1 : counted_bytes(c, p.prefix);
  };
  std::uint64_t bytes = 0;
  for (const meta::OrderedIndex::Part& p : *parts) bytes += bytes_of(p);
  for (const bool has_members : {true, false}) {
    for (std::size_t i = parts->size(); i-- > 0 && bytes > limits::kIndexBytesMax;) {
      const Field& field = *form.field[key.key_part[i].fieldnr - 1];
      if (!Digest::is_possible(field) || (typelib_of(field) != nullptr) != has_members) continue;
      if (bytes_of((*parts)[i]) <= Digest::kBytes) continue;
      bytes -= bytes_of((*parts)[i]) - Digest::kBytes;
      (*parts)[i] = {add_digest(Digest(form, key.key_part[i]), t)};
    }
  }
}

// It adds the digests that they need.
Result<std::vector<meta::OrderedIndex::Part>> parts_of(const TABLE& form, const KEY& key, meta::Table* t) {
  std::vector<meta::OrderedIndex::Part> parts;
  for (const KEY_PART_INFO& part : std::span(key.key_part, key.user_defined_key_parts)) {
    const Field& field = *form.field[part.fieldnr - 1];
    const int column = t->column(view_of(field.field_name));
    NDB_CHECK(column >= 0);
    const bool is_comparable = cluster_can_compare(field, t->columns[static_cast<std::size_t>(column)]);
    if (!is_comparable && is_fulltext(key)) {
      return unsupported(fmt::format("the collation {} in a full-text index (column '{}')",
                                     field.charset()->coll_name.str, field.field_name.str));
    }
    if (!is_comparable || (is_long_unique(key) && Digest::is_possible(field) && typelib_of(field) == nullptr)) {
      parts.push_back({add_digest(Digest(form, part), t)});
      continue;
    }
    parts.push_back(
        {static_cast<std::uint16_t>(column), (part.key_part_flag & HA_REVERSE_SORT) != 0, prefix_of(field, part)});
  }
  if (!is_fulltext(key)) shorten_by_digests(form, key, &parts, t);
  return parts;
}

// The index that has this name after the alteration. Null: it is new.
const meta::FullTextIndex* former_fulltext(const Original& original, std::string name) {
  for (const Alter_rename_key& rename : items_of(current_thd->lex->alter_info.alter_rename_key_list)) {
    if (!same_identifier(rename.new_name.str, name.c_str())) continue;
    name = view_of(rename.old_name);
    break;
  }
  for (const meta::FullTextIndex& index : original.table.fulltext) {
    if (same_name(index.name, name)) return &index;
  }
  return nullptr;
}

// One that stays keeps its rules, whatever InnoDB's variables say by now. A table's indexes share stop words.
Failure add_fulltext(const std::string& name, const std::vector<meta::OrderedIndex::Part>& parts,
                     const Original* original, meta::Table* t) {
  const meta::FullTextIndex* former = original != nullptr ? former_fulltext(*original, name) : nullptr;
  meta::FullTextIndex index = former != nullptr ? former->as_defined() : settings::fulltext_rules(current_thd);
  index.name = name;
  index.columns.clear();
  for (const meta::OrderedIndex::Part& p : parts) index.columns.push_back(p.column);
  if (former == nullptr && index.skips_stop_words) {
    if (original != nullptr && !original->table.fulltext.empty())
      index.stop_words = original->table.fulltext.front().stop_words;
    if (Failure f = take_stop_words(current_thd, &index)) return f;
  }
  t->fulltext.push_back(std::move(index));
  return {};
}

Failure add_key(const TABLE& form, const KEY& key, const Original* original, meta::Table* t) {
  const std::string name(view_of(key.name));
  if (key.without_overlaps) return unsupported("WITHOUT OVERLAPS");
  const auto parts = parts_of(form, key, t);
  if (!parts) return parts.failure();
  if (is_fulltext(key)) return add_fulltext(name, *parts, original, t);
  const Result<bool> global = (key.flags & HA_USES_COMMENT) != 0 ? schema::says_global(view_of(key.comment)) : false;
  if (!global) return global.failure();
  if ((key.flags & HA_NOSAME) == 0) {
    t->ordered.push_back({.name = name, .parts = *parts, .global = *global});
    return {};
  }
  meta::UniqueIndex unique{name, {}};
  for (const meta::OrderedIndex::Part& p : *parts) {
    unique.columns.push_back(p.column);
    unique.prefixes.push_back(p.prefix);
  }
  if (std::ranges::count(unique.prefixes, 0) == std::ssize(unique.prefixes)) unique.prefixes.clear();
  if (key.algorithm != HA_KEY_ALG_HASH && !is_long_unique(key))
    t->ordered.push_back({.name = schema::internal_order_name(name), .parts = *parts, .global = *global});
  const bool has_digest = std::ranges::any_of(unique.columns, [&](auto c) { return schema::is_digest(t->columns[c]); });
  if (name == schema::kPrimaryKey && unique.prefixes.empty() && !has_digest) {
    t->primary_key = unique.columns;
  } else {
    t->unique.push_back(std::move(unique));  // in place of such a primary key, the table gets a hidden one
  }
  return {};
}

// What only MariaDB can compute or test. Other front ends then do not write to the table.
void note_server_rules(const TABLE& form, meta::Table* t) {
  if (form.s->table_check_constraints > form.s->field_check_constraints || form.s->period.name)
    t->server_rule = "a CHECK constraint";
  for (Field** f = form.field; *f != nullptr; f++) {
    const char* name = (*f)->field_name.str;
    if ((*f)->check_constraint != nullptr && !is_json(**f))
      t->server_rule = fmt::format("the CHECK of column \"{}\"", name);
    if ((*f)->vcol_info != nullptr && is_stored(**f)) t->server_rule = fmt::format("the generated column \"{}\"", name);
    if (has_unlisted_members(**f)) t->server_rule = fmt::format("the members of column \"{}\"", name);
    if ((*f)->has_charset() && !collation_of((*f)->charset()) &&
        !view_of((*f)->charset()->cs_name).starts_with("utf8mb4"))
      t->server_rule = fmt::format("the character set of column \"{}\"", name);
  }
}

Failure apply_comment(THD* thd, meta::Table* t) {
  sql::DefinitionContext context;
  Failure failure = sql::set_comment_options(context, t);
  for (const std::string& warning : context.warnings)
    push_warning(thd, Sql_condition::WARN_LEVEL_WARN, ER_ILLEGAL_HA_CREATE_OPTION, warning.c_str());
  return failure;
}

}  // namespace

std::optional<meta::Collation> collation_of(const CHARSET_INFO* collation) {
  const auto found = meta::collation_named(canonical_name(*collation));
  if (!found || !found->warning.empty()) return std::nullopt;
  return found->collation;
}

Result<std::optional<std::string>> value_for_old_rows(Field& field, const meta::Column& column) {
  TABLE& form = *field.table;
  const uchar* record = form.s->default_values;
  if (field.default_value != nullptr) {
    if ((field.default_value->flags & (VCOL_FIELD_REF | VCOL_NON_DETERMINISTIC | VCOL_NEXTVAL)) != 0)
      return unsupported(fmt::format("adding column '{}' with a default that differs from row to row", column.name));
    record = form.record[0];
    if (field.default_value->expr->save_in_field(&field, false) < 0) return Failure{Error::value_out_of_range, {}};
  }
  if (field.is_null_in_record(record)) return std::optional<std::string>();
  store::Value value;
  std::string scratch, text;
  if (!FieldCodec(field, column).read(record + field.offset(form.record[0]), &value, &scratch))
    return unsupported(fmt::format("the default of column '{}'", column.name));
  store::value_to_text(column, value, &text);
  return std::optional(text);
}

meta::Table within_first_numbers(meta::Table t) {
  t.first_number = std::min<std::uint64_t>(t.first_number, INT64_MAX);
  return t;
}

std::vector<uint> fields_in(TABLE& form, Virtual_column_info& expression) {
  MY_BITMAP* const read_set = std::exchange(form.read_set, &form.tmp_set);
  bitmap_clear_all(form.read_set);
  expression.expr->walk(&Item::register_field_in_read_map, true, nullptr);
  std::vector<uint> fields;
  for (uint f = 0; f < form.s->fields; f++) {
    if (bitmap_is_set(form.read_set, f)) fields.push_back(f);
  }
  form.read_set = read_set;
  return fields;
}

namespace {
bool feeds_indexed_virtual_column(const Field& field) {
  for (Field** f = field.table->vfield; f != nullptr && *f != nullptr; f++) {
    if (!(*f)->stored_in_db() && is_stored(**f) &&
        std::ranges::count(fields_in(*field.table, *(*f)->vcol_info), field.field_index) != 0)
      return true;
  }
  return false;
}

bool has_digest(const TABLE& form, const Field& field, const meta::Table& t) {
  for (uint key = 0; Digest::is_possible(field) && key < form.s->keys; key++) {
    for (const KEY_PART_INFO& part : declared_parts(form, key)) {
      if (part.fieldnr == field.field_index + 1 && t.column(Digest(form, part).column().name) >= 0) return true;
    }
  }
  return false;
}
}  // namespace

Failure check_keys_on_generated_columns(const TABLE& form, const meta::Table& t) {
  for (const meta::ForeignKey& key : t.foreign) {
    const bool changes_it = key.on_update > meta::Action::restrict || key.on_delete == meta::Action::set_null;
    for (Field** f = form.field; *f != nullptr; f++) {
      if (std::ranges::count(key.columns, t.column(view_of((*f)->field_name))) == 0) continue;
      if (!(*f)->stored_in_db()) return unsupported("foreign keys on virtual columns");
      if (!cluster_can_compare(**f, t.columns[static_cast<std::size_t>(t.column(view_of((*f)->field_name)))]))
        return unsupported(fmt::format("the collation {} in a foreign key", (*f)->charset()->coll_name.str));
      if (changes_it && (feeds_indexed_virtual_column(**f) || has_digest(form, **f, t)))
        return unsupported(
            "foreign keys that change a column from which an indexed virtual column is computed, or in a long key");
    }
  }
  return {};
}

void add_supporting_indexes(meta::Table* t, const meta::Table* original) {
  const bool unordered = original != nullptr && original->hidden_key() >= 0 &&
                         std::ranges::count(original->ordered, schema::kInsertionOrder, &meta::OrderedIndex::name) == 0;
  if (t->hidden_key() >= 0 && !unordered)
    t->ordered.push_back({std::string(schema::kInsertionOrder), {{t->primary_key.front()}}});
  choose_numbered_keys(t, original);
  for (const meta::ForeignKey& key : t->foreign) {
    if (supporting_index(*t, key) != nullptr) continue;
    meta::OrderedIndex index{schema::internal_order_name(key.name + "$"), {}};
    for (const std::uint16_t column : key.columns) index.parts.push_back({column});
    t->ordered.push_back(std::move(index));
  }
}

Result<meta::Table> definition_of(THD* thd, TABLE& form, const TableName& name, partition_info* partitions,
                                  const Original* original) {
  if (form.s->versioned != VERS_UNDEFINED) return unsupported("system versioning");
  if (has_vector_index(*form.s)) return unsupported("vector indexes");
  meta::Table t;
  place(&t, name.cluster_database(), name.table);
  t.comment = view_of(form.s->comment);
  t.collation = collation_of(form.s->table_charset).value_or(meta::Collation::none);
  for (Field** f = form.field; *f != nullptr; f++) {
    if (!is_stored(**f)) continue;
    auto column = column_of(**f, original != nullptr ? original_of(**f, *original) : std::nullopt);
    if (!column) return column.failure();
    t.columns.push_back(std::move(*column));
  }
  // Other programs allow slightly longer rows.
  if (original == nullptr || surely_fits(original->table) || !original->table.server_rule.empty())
    fit_row(form, original, &t);
  for (uint k = 0; k < form.s->keys; k++) {
    if (Failure f = add_key(form, form.s->key_info[k], original, &t)) return f;
  }
  if (form.s->sequence != nullptr) add_sequence_state(&t);
  if (partitions != nullptr) apply_partitions(*partitions, &t);
  if (t.columns.empty()) return unsupported("a table that has only virtual columns");
  if (t.primary_key.empty()) add_hidden_key(&t);
  for (const std::uint16_t c : t.primary_key) t.columns[c].now_on_update = false;  // only MariaDB moves a row for that
  note_server_rules(form, &t);
  if (Failure f = apply_comment(thd, &t)) return f;
  return t;
}

}  // namespace ndb::mariadb
