#include "load/file_rows.h"

#include <utility>

#include "base/text.h"
#include "store/text.h"

namespace ndb::loading {

namespace {

bool is_postgres(std::optional<Dialect> d) { return d == Dialect::postgres || d == Dialect::postgres_csv; }

bool holds_bytes(const meta::Column& c) { return meta::is_binary(c.type) || c.type == meta::Type::bit; }

bool lacks_empty_text(std::optional<Dialect> d) { return d == Dialect::excel || d == Dialect::pandas; }

bool is_value_of(const meta::Column& c, Bytes text) {
  store::Value value;
  std::string unused;
  return store::value_from_text(c, text, &value, &unused) == Error::ok;
}

bool all_blank(const Record& r) {
  return r.names.empty() && std::ranges::all_of(r.fields, [](const TextField& f) {
           return f.kind != TextField::Kind::null && trim(f.text).empty();
         });
}

bool has_digit_first(const TextField& f) { return !f.text.empty() && f.text[0] >= '0' && f.text[0] <= '9'; }

std::string about_value(const meta::Column& c, Bytes text, Bytes rest) {
  return fmt::format("column '{}': '{}' {}", c.name, shown(text), rest);
}

}  // namespace

Failure check_columns(const std::shared_ptr<const meta::Table>& table, const FieldOptions& fields, RowOptions options) {
  RowBuilder builder;
  if (Failure f = builder.begin(table, std::move(options)); f || fields.columns.empty()) return f;
  const FieldMap map = map_positions(*table, fields);
  if (!map.problem.empty()) return {Error::no_such_column, map.problem};
  return builder.name_fields(map.column_names(*table));
}

FileRows::FileRows(Input& input, const FileOptions& options, Warn warn)
    : input_(input), options_(options), layout_(input.layout()), warn_(std::move(warn)) {}

Failure FileRows::begin(std::shared_ptr<const meta::Table> table, RowOptions options) {
  const bool json = layout_.format == InputFormat::json;
  options.raw_binary = raw_binary_ = options_.raw_binary.value_or(is_mysql(options_.dialect));
  options.null_text = layout_.null ? options_.null.value_or("") : "";
  if (Failure f = builder_.begin(std::move(table), std::move(options))) return f;
  at_start_ = !json;
  const FieldOptions& fields = options_.fields;
  interprets_all_ = layout_.format == InputFormat::tsv ? layout_.null.has_value() : layout_.null != options_.null;
  overrules_ = layout_.spelling.decimal == ',' || layout_.spelling.zone || !layout_.sure_of_decimal;
  const bool bits = (is_mysql(options_.dialect) || is_postgres(options_.dialect)) &&
                    std::ranges::count(builder_.table().columns, meta::Type::bit, &meta::Column::type) > 0;
  interprets_all_ |= overrules_ || bits || layout_.spare_fields > 0 || !fields.renamed.empty() ||
                     !fields.ignored.empty() || (layout_.quoted_fields && lacks_empty_text(options_.dialect));
  if (raw_binary_ && is_mysql(options_.dialect) && input_.uses_charset() &&
      std::ranges::any_of(builder_.table().columns, holds_bytes)) {
    original_bytes_.emplace(encoding_of(options_));
    interprets_all_ = true;
  }
  if (layout_.spare_fields > 0) input_.assumed().add("empty fields at the end of each row");
  map_ = map_positions(builder_.table(), fields);
  if (!fields.columns.empty()) return use(map_);
  (void)builder_.name_fields(map_.column_names(builder_.table()));  // a header may yet name other columns
  return {};
}

Failure FileRows::use(FieldMap map) {
  if (!map.problem.empty()) return {Error::no_such_column, map.problem};
  const auto names = map.column_names(table());
  if (names.empty()) return {Error::bad_definition, "no field of '" + input_.name() + "' goes to a column"};
  interprets_all_ |= names.size() < map.columns.size();
  map_ = std::move(map);
  return builder_.name_fields(names);
}

Failure FileRows::damaged_header(const std::string& why) const {
  return {Error::bad_message,
          fmt::format("the header of '{}' is damaged: {}; correct it or --delimiter, or give --columns if it is a row",
                      input_.name(), why)};
}

Failure FileRows::take_damaged_start(const Record& r) {
  at_start_ = false;
  const bool header = options_.fields.header || resembles_header(r.raw, table());
  return header && options_.fields.columns.empty() ? damaged_header(input_.problem()) : use(map_);
}

bool FileRows::could_be_row(Record r) {
  if (!map_.problem.empty() || r.fields.size() < map_.columns.size()) return false;
  if (r.fields.size() > map_.columns.size() + layout_.spare_fields) return false;
  std::size_t kept = 0;
  for (std::size_t i = 0; i < map_.columns.size(); i++) {
    if (map_.columns[i] != FieldMap::kIgnored) r.fields[kept++] = r.fields[i];
  }
  r.fields.resize(kept);
  return builder_.fits(r);
}

// If all columns take text, a header with other names fits as well as a row.
void FileRows::doubt_first_row(const Record& r) {
  first_row_line_ = std::ranges::any_of(r.fields, has_digit_first) ? 0 : r.line;
  if (first_row_line_ == 0 || !could_be_row(r)) return;
  line_ = r.line;
  warn(Doubt::header, "this line is taken for a row, but may be a header; give --header, or --columns if it is a row");
}

Result<bool> FileRows::take_header(const Record& r) {
  const FieldOptions& o = options_.fields;
  if (all_blank(r) && layout_.width > 1 && (layout_.foreign || !could_be_row(r))) return true;
  at_start_ = false;
  if (!o.columns.empty()) return o.header;  // --columns says more than the file
  if (o.header || (options_.dialect != Dialect::mysql && !options_.rejects)) {
    FieldMap map = map_header(table(), o, r);
    if (map.is_header() && map.unnamed > layout_.spare_fields)
      map.problem = fmt::format("field {} has no name", map.columns.size() + 1);
    if (map.is_header() || o.header) {
      const bool certain = o.header || layout_.title_lines > 0 || options_.dialect == Dialect::mysql_batch;
      if (!certain && could_be_row(r)) {
        return Failure{Error::bad_definition, "'" + input_.name() +
                                                  "' begins with column names, which could also be a "
                                                  "row: give --header, or --columns when it is a row"};
      }
      if (map.index) input_.assumed().add("an index without a name in the first field, which is ignored");
      if (map.blanks) input_.assumed().add("blanks around column names");
      if (Failure f = use(std::move(map))) return f;
      return true;
    }
    const bool resembles = resembles_header(r.raw, table());
    if (r.fields.size() == 1 && resembles) return damaged_header("not all of its fields name columns");
    if (resembles || (map.named > 0 && !could_be_row(r) && std::ranges::none_of(r.fields, has_digit_first) &&
                      map.named + 1 >= r.fields.size())) {
      return Failure{Error::no_such_column,
                     fmt::format("the header of '{}' does not fit: {}; give --columns if it is a row", input_.name(),
                                 map.problem)};
    }
    if (options_.dialect != Dialect::ndb && options_.dialect != Dialect::postgres) doubt_first_row(r);
  }
  if (options_.rejects) input_.assumed().add("fields in the order of the table (see --columns)");
  if (auto selected = map_selected(table(), o); selected && selected->columns.size() == r.fields.size()) {
    const bool is_ambiguous = r.fields.size() == map_.columns.size();
    if (!is_ambiguous || is_mysql(options_.dialect)) {
      map_ = std::move(*selected);
      input_.assumed().add("the fields of SELECT *, with virtual columns and without invisible ones");
    }
  }
  if (Failure f = use(map_)) return f;
  return false;
}

void FileRows::warn(Doubt doubt, const std::string& sentence) {
  if (options_.dialect != Dialect::ndb && warned_.insert(doubt).second) warn_(line_, sentence);
}

bool FileRows::is_unquoted(const TextField& f) const {
  return f.kind == TextField::Kind::bare || (layout_.format == InputFormat::tsv && layout_.syntax.quote == 0);
}

void FileRows::interpret_text(const meta::Column& c, const TextField& f, std::string* why) {
  if (!input_.may_be_ambiguous()) return;
  if (is_unquoted(f) && !layout_.null && !layout_.escaped_nulls && !options_.dialect && is_null_word(f.text) &&
      (f.text == "NULL" || layout_.syntax.escape == 0)) {
    warn(Doubt::null_word,
         about_value(c, f.text,
                     fmt::format("is stored as text; if it means null, give --null='{}' or --dialect={}", f.text,
                                 f.text == "NULL" ? "mysql-batch" : "mysql")));
  }
  if (!layout_.sure_of_syntax && f.text.size() > 1 && f.text.starts_with('"') && f.text.ends_with('"'))
    warn(Doubt::quotes,
         about_value(c, f.text, "is stored with its quotes; to remove them, give --dialect=excel or --dialect=pandas"));
  if (options_.encoding == kBinaryEncoding || find_not_utf8(f.text) == Bytes::npos) return;
  constexpr Bytes kAdvice = "name the file's encoding, such as --encoding=windows-1252, or give --encoding=binary";
  if (layout_.foreign || !options_.encoding.empty() || c.collation != meta::Collation::none)
    *why = about_value(c, f.text, fmt::format("is not UTF-8; {}", kAdvice));
  else
    warn(Doubt::encoding,
         about_value(c, f.text, fmt::format("is not UTF-8, and is stored byte for byte; {}", kAdvice)));
}

// MySQL writes the bytes of a BIT, PostgreSQL its binary digits.
void FileRows::interpret_bits(TextField* f, std::string* scratch) const {
  std::string bytes;
  if (!raw_binary_ && is_mysql(options_.dialect) && !store::bytes_from_hex(f->text, &bytes)) return;
  const bool digits = is_postgres(options_.dialect);
  const Bytes text = digits || raw_binary_ ? f->text : Bytes(bytes);
  if (text.empty() || text.size() > (digits ? 64 : 8) || (digits && text.find_first_not_of("01") != Bytes::npos))
    return;
  std::uint64_t bits = 0;
  for (const char c : text)
    bits = digits ? bits << 1 | (c == '1' ? 1u : 0u) : bits << 8 | static_cast<unsigned char>(c);
  f->text = *scratch = std::to_string(bits);
}

bool FileRows::means_null(const meta::Column& c, const TextField& f) {
  if (is_unquoted(f) && layout_.null && f.text == *layout_.null && (c.nullable || !f.text.empty())) return true;
  if (!c.nullable || options_.null || options_.dialect == Dialect::ndb || layout_.format == InputFormat::json)
    return false;
  if (f.text.empty() && (f.kind == TextField::Kind::bare || lacks_empty_text(options_.dialect))) return true;
  const bool typed = holds_number(c.type) || holds_time(c.type);
  if (typed && trim(f.text).empty()) {
    input_.assumed().add("null for empty numbers and dates");
    return true;
  }
  if (!is_null_word(f.text) || holds_text(c.type) || (!typed && raw_binary_)) return false;
  input_.assumed().add(fmt::format("{} for null where it is no text", f.text));
  return true;
}

// Of a number, a date or a time. Returns whether it has changed the field.
bool FileRows::interpret_spelling(const meta::Column& c, TextField* f, std::string* scratch, std::string* why) {
  if (!overrules_ && is_value_of(c, f->text)) return false;
  SpellingOptions spelling = layout_.spelling;
  if (layout_.format == InputFormat::json && holds_number(c.type) && spelling.decimal == 0) spelling.decimal = '.';
  Spelling s = respell(c, f->text, spelling);
  if (s.kind == Spelling::Kind::ambiguous) *why = about_value(c, f->text, s.text);
  if (s.kind != Spelling::Kind::rewritten) return false;
  if (!layout_.sure_of_decimal && holds_number(c.type) && f->text.find('.') != Bytes::npos &&
      decimal_sign_of(f->text) == 0) {
    const std::string doubt = about_value(c, f->text, kDecimalDoubt);
    if (layout_.foreign) *why = doubt;
    if (!layout_.foreign) warn(Doubt::decimal, doubt);
  }
  if (s.text == f->text || !is_value_of(c, s.text)) return false;  // a message shows the original
  if (s.assumption != nullptr) input_.assumed().add(s.assumption);
  f->text = *scratch = std::move(s.text);
  return true;
}

// Returns whether it has changed the field.
bool FileRows::interpret_value(const meta::Column& c, TextField* f, std::string* scratch, std::string* why) {
  using Kind = TextField::Kind;
  if (f->kind != Kind::text && f->kind != Kind::bare) return false;
  if (means_null(c, *f)) return std::exchange(f->kind, Kind::null) != Kind::bare || !f->text.empty();
  if (holds_text(c.type)) {
    interpret_text(c, *f, why);
    return false;
  }
  if (original_bytes_ && holds_bytes(c)) {
    if (!original_bytes_->recover(f->text, scratch)) {
      *why = fmt::format("column '{}': its bytes cannot be told from text in {}; export the table in utf8mb4", c.name,
                         options_.encoding);
      return false;
    }
    f->text = *scratch;
  }
  if (meta::is_binary(c.type)) {
    if (raw_binary_ || !f->text.starts_with("\\x")) return false;
    f->text = *scratch = "0" + std::string(f->text.substr(1));
    input_.assumed().add("binary values as PostgreSQL writes them");
    return true;
  }
  if (c.type == meta::Type::bit && (is_mysql(options_.dialect) || is_postgres(options_.dialect)))
    interpret_bits(f, scratch);
  return interpret_spelling(c, f, scratch, why);
}

// Returns whether it has changed the record.
bool FileRows::interpret(Record* r, std::string* why) {
  line_ = r->line;
  if (!r->names.empty() && !std::ranges::equal(r->names, json_names_)) {
    json_names_.assign(r->names.begin(), r->names.end());
    map_ = map_names(table(), options_.fields, r->names);
  }
  const std::size_t width = map_.columns.size(), found = r->fields.size();
  const bool spare = found > width && found <= width + layout_.spare_fields &&
                     std::all_of(r->fields.begin() + std::ssize(map_.columns), r->fields.end(),
                                 [](const TextField& f) { return f.text.empty(); });
  *why = map_.problem;
  if (found != width && !spare) *why = fmt::format("{} field{}, {} expected", found, found == 1 ? "" : "s", width);
  if (!why->empty()) return false;
  if (!layout_.sure_of_syntax && r->raw.find('\\') != Bytes::npos)
    input_.assumed().add("backslash escapes (--dialect=excel or --dialect=pandas keeps backslashes)");
  scratch_.resize(width);
  bool changed = false;
  std::size_t kept = 0;
  for (std::size_t i = 0; i < width && why->empty(); i++) {
    if (map_.columns[i] == FieldMap::kIgnored) continue;
    const meta::Column& c = table().columns[static_cast<std::size_t>(map_.columns[i])];
    if (!r->names.empty()) r->names[kept] = c.name;
    r->fields[kept] = r->fields[i];
    changed |= interpret_value(c, &r->fields[kept++], &scratch_[i], why);
  }
  r->fields.resize(kept);
  if (!r->names.empty()) r->names.resize(kept);
  return changed || map_.blanks;
}

// ndb-sql prints a row of nulls as separators alone, and so does a spreadsheet for a row that nobody has filled in.
bool FileRows::is_empty(const Record& r) {
  if (!all_blank(r) || options_.dialect == Dialect::ndb) return false;
  const bool spreadsheet = layout_.foreign && layout_.format == InputFormat::csv && !is_postgres(options_.dialect);
  if (spreadsheet || !could_be_row(r)) return true;
  line_ = r.line;
  if (layout_.format == InputFormat::csv && r.fields.size() > 1)
    warn(Doubt::empty_row, "this line has only empty fields, and is stored as a row; --dialect=excel skips such lines");
  return false;
}

FileRows::Made FileRows::build(Record* r, Bytes* image, std::string* why) {
  const Bytes first = r->fields[0].text;
  if ((first.empty() || first[0] == ' ' || first[0] == '\t') && is_empty(*r)) {
    input_.assumed().add("empty rows, which are skipped");
    return Made::nothing;
  }
  std::string refusal;
  if (!interprets_all_ && !input_.may_be_ambiguous()) {
    *image = builder_.build(*r, why);
    if (why->empty()) return Made::row;
    refusal = *why;
  }
  const bool changed = interpret(r, why);
  if (why->empty() && !changed) *why = refusal;
  if (why->empty()) *image = builder_.build(*r, why);
  interprets_all_ |= changed && why->empty();  // the next rows will need it, too
  if (why->empty()) return Made::row;
  if (r->line == first_row_line_) *why += "; if this line is a header, give --header with --columns or --rename";
  return Made::reject;
}

}  // namespace ndb::loading
