#include "load/file_rows.h"

#include <utility>

#include "base/text.h"
#include "base/utf8.h"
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

bool may_be_blank(Bytes text) { return text.empty() || text[0] == ' ' || text[0] == '\t'; }

bool has_one_meaning(const meta::Column& c, Bytes text) {
  if (holds_time(c.type)) return text.empty() || is_value_of(c, text);
  if (!holds_number(c.type)) return true;
  const bool has_fraction = c.type >= meta::Type::float32 && c.type <= meta::Type::decimal;
  return std::ranges::none_of(text, [&](char sign) { return sign == ',' || (sign == '.' && !has_fraction); });
}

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

FileRows::FileRows(Input& input, const FileOptions& options)
    : input_(input), options_(options), layout_(input.layout()), syntax_(layout_) {}

Failure FileRows::begin(std::shared_ptr<const meta::Table> table, RowOptions options) {
  const bool json = layout_.format == InputFormat::json;
  options.raw_binary = raw_binary_ = options_.raw_binary.value_or(is_mysql(options_.dialect));
  options.cuts_times = true;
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
  const bool header = options_.fields.header || (!options_.fields.no_header && resembles_header(r.raw, table()));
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

// If all columns take any text, a header with other names fits as well as a row.
bool FileRows::may_be_header(const Record& r) {
  if (options_.dialect == Dialect::ndb || options_.dialect == Dialect::postgres || options_.skip_lines > 0)
    return false;
  if (all_blank(r) || !could_be_row(r)) return false;
  for (std::size_t i = 0; i < map_.columns.size(); i++) {
    if (map_.columns[i] == FieldMap::kIgnored || r.fields[i].text.empty()) continue;
    const meta::Column& c = table().columns[static_cast<std::size_t>(map_.columns[i])];
    if (!holds_text(c.type) || c.domain != meta::Domain::plain) return false;
  }
  for (std::size_t i = 0; i < r.fields.size(); i++) {
    if (looks_like_value(r, i, input_)) return false;
  }
  return true;
}

Result<bool> FileRows::find_header(const Record& r) {
  const FieldOptions& o = options_.fields;
  FieldMap map = map_header(table(), o, r);
  if (map.is_header() && map.unnamed > layout_.spare_fields)
    map.problem = fmt::format("field {} has no name", map.columns.size() + 1);
  if (map.is_header() || o.header) {
    const bool certain = o.header || layout_.title_lines > 0 || options_.dialect == Dialect::mysql_batch;
    if (!certain && could_be_row(r)) {
      return Failure{Error::bad_definition, "'" + input_.name() +
                                                "' begins with column names, which could also be a "
                                                "row: give --header, or --no-header when it is a row"};
    }
    if (map.index) input_.assumed().add("an index without a name in the first field, which is ignored");
    if (map.blanks) input_.assumed().add("blanks around column names");
    if (Failure f = use(std::move(map))) return f;
    return true;
  }
  const bool resembles = resembles_header(r.raw, table());
  if (r.fields.size() == 1 && resembles) return damaged_header("not all of its fields name columns");
  first_line_has_words_ = std::ranges::none_of(r.fields, has_digit_first);
  if (resembles || (map.named > 0 && !could_be_row(r) && first_line_has_words_ && map.named + 1 >= r.fields.size())) {
    return Failure{
        Error::no_such_column,
        fmt::format("the header of '{}' does not fit: {}; give --columns if it is a row", input_.name(), map.problem)};
  }
  if (!may_be_header(r)) return false;
  return Failure{Error::bad_definition,
                 fmt::format("line {} of '{}' may be a row or a header: give --no-header if it is a row, or else "
                             "--header with --columns or --rename",
                             r.line, input_.name())};
}

Failure FileRows::use_positions(const Record& first) {
  if (options_.rejects) input_.assumed().add("fields in the order of the table (see --columns)");
  auto selected = map_selected(table(), options_.fields);
  if (!selected || selected->columns.size() != first.fields.size()) return use(map_);
  if (first.fields.size() == map_.columns.size() && !is_mysql(options_.dialect)) {
    if (options_.dialect || selected->columns == map_.columns) return use(map_);
    return {Error::bad_definition,
            fmt::format("the fields of '{}' may be the stored columns or those of SELECT *; give --columns",
                        input_.name())};
  }
  input_.assumed().add("the fields of SELECT *, with virtual columns and without invisible ones");
  return use(std::move(*selected));
}

// A file without a header may have been joined with one that has the names of the columns.
void FileRows::remember_names(const Record& first, bool is_header) {
  first_line_ = first.line;
  if (options_.fields.repeated_headers == FieldOptions::Repeated::keep) return;
  if (is_header) {
    for (const TextField& f : first.fields) header_.add_name(f.text);
    return;
  }
  const bool has_no_headers = options_.dialect == Dialect::mysql || options_.fields.no_header;
  if (has_no_headers || (map_.columns.size() < 2 && options_.skip_lines == 0)) return;
  for (const std::string& name : map_.column_names(table())) header_.add_name(name);
}

Result<bool> FileRows::take_header(const Record& r) {
  const FieldOptions& o = options_.fields;
  if (all_blank(r) && layout_.width > 1 && (layout_.foreign || !could_be_row(r))) return true;
  at_start_ = false;
  bool is_header = o.header;
  if (o.columns.empty()) {  // which say more than the file
    if (o.header || (!o.no_header && options_.dialect != Dialect::mysql && !options_.rejects)) {
      const Result<bool> found = find_header(r);
      if (!found) return found.failure();
      is_header = *found;
    }
    if (Failure f = is_header ? Failure{} : use_positions(r)) return f;
  }
  remember_names(r, is_header);
  return is_header;
}

bool FileRows::is_unquoted(const TextField& f) const {
  return f.kind == TextField::Kind::bare || (layout_.format == InputFormat::tsv && layout_.syntax.quote == 0);
}

void FileRows::interpret_text(const meta::Column& c, const TextField& f, std::string* why) {
  if (!input_.may_be_ambiguous()) return;
  const bool knows_null = layout_.null || layout_.escaped_nulls || options_.dialect || layout_.from_ndb_sql;
  const bool may_mean_null = f.text == "NULL" ? !layout_.empty_nulls : f.text == "\\N" && layout_.syntax.escape == 0;
  if (!knows_null && may_mean_null && is_unquoted(f)) {
    is_ambiguous_ = true;
    *why = about_value(c, f.text,
                       fmt::format("may be null or text; give --null='{}' if it is null, or --null='{}' if it is text",
                                   f.text, layout_.syntax.escape == 0 ? "" : "\\N"));
    return;
  }
  if (options_.encoding == kBinaryEncoding || find_not_utf8(f.text) == Bytes::npos) return;
  if (layout_.from_ndb_sql && options_.encoding.empty() && c.collation == meta::Collation::none) return;
  *why = about_value(
      c, f.text, "is not UTF-8; name the file's encoding, such as --encoding=windows-1252, or give --encoding=binary");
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
    *why = about_value(c, f->text, kDecimalDoubt);
    return false;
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
  is_ambiguous_ = false;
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
FileRows::Made FileRows::screen_blank(const Record& r, std::string* why) {
  if (layout_.from_ndb_sql) return Made::row;
  const bool is_csv = layout_.format == InputFormat::csv;
  const bool spreadsheet = layout_.foreign && is_csv && !is_postgres(options_.dialect);
  if (spreadsheet || !could_be_row(r)) {
    input_.assumed().add("empty rows, which are skipped");
    return Made::nothing;
  }
  if (options_.dialect || r.fields.size() == 1 || !(is_csv || syntax_.is_open())) return Made::row;
  *why = "the line has only empty fields; give --dialect=excel to skip such lines, or --dialect=ndb to store them";
  return Made::ambiguous;
}

FileRows::Made FileRows::screen_header(const Record& r, RepeatedHeader::Match match, std::string* why) {
  if (match == RepeatedHeader::Match::reordered) {
    *why =
        "the line names the columns in another order; import the joined files one by one, or give "
        "--repeated-headers=keep if it is a row";
    return Made::ambiguous;
  }
  if (options_.fields.repeated_headers == FieldOptions::Repeated::skip) return Made::nothing;
  if (!could_be_row(r)) {
    input_.assumed().add("repeated headers, which are skipped");
    return Made::nothing;
  }
  *why = "the line may be a row or a repeated header; give --repeated-headers=skip, or =keep if it is a row";
  return Made::ambiguous;
}

// Judges the record as a whole. Made::row: its values decide.
FileRows::Made FileRows::screen(const Record& r, std::string* why) {
  if (!r.names.empty()) return Made::row;
  const RepeatedHeader::Match match = header_.match(r);
  if (match != RepeatedHeader::Match::none && r.line != first_line_) return screen_header(r, match, why);
  const bool takes_any_text = layout_.from_ndb_sql || is_mysql(options_.dialect);
  if (r.raw.starts_with(kByteOrderMark) && !takes_any_text && options_.encoding != kBinaryEncoding) {
    *why =
        "the line begins with a byte order mark; import the joined files one by one, or give --encoding=binary if it "
        "is text";
    return Made::ambiguous;
  }
  if (input_.may_be_ambiguous()) {
    *why = syntax_.about(r);
    if (!why->empty()) return Made::ambiguous;
  }
  return may_be_blank(r.fields[0].text) && all_blank(r) ? screen_blank(r, why) : Made::row;
}

bool FileRows::is_plain(const Record& r) const {
  if (interprets_all_ || input_.may_be_ambiguous() || !r.names.empty()) return false;
  if (r.fields.size() != map_.columns.size() || may_be_blank(r.fields[0].text)) return false;
  if (r.raw.starts_with(kByteOrderMark) || header_.match(r) != RepeatedHeader::Match::none) return false;
  // Without interprets_all_, every field has a column.
  for (std::size_t i = 0; i < r.fields.size(); i++) {
    if (!has_one_meaning(table().columns[static_cast<std::size_t>(map_.columns[i])], r.fields[i].text)) return false;
  }
  return true;
}

FileRows::Made FileRows::build(Record* r, Bytes* image, std::string* why) {
  if (const Made made = screen(*r, why); made != Made::row) return made;
  std::string refusal;
  if (!interprets_all_ && !input_.may_be_ambiguous()) {
    *image = builder_.build(*r, why);
    if (why->empty()) return Made::row;
    refusal = *why;
  }
  const bool changed = interpret(r, why);
  if (is_ambiguous_) return Made::ambiguous;
  if (why->empty() && !changed) *why = refusal;
  if (why->empty()) *image = builder_.build(*r, why);
  interprets_all_ |= changed && why->empty();  // the next rows will need it, too
  if (why->empty()) return Made::row;
  if (r->line == first_line_ && first_line_has_words_)
    *why += "; if this line is a header, give --header with --columns or --rename";
  return Made::reject;
}

}  // namespace ndb::loading
