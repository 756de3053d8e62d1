#include "load/layout.h"

#include "base/text.h"
#include "load/csv.h"
#include "load/json_rows.h"
#include "load/trial.h"

namespace ndb::loading {

namespace {

using Escapes = DelimitedOptions::Escapes;

std::optional<InputFormat> format_by_name(Bytes file_name) {
  std::string name = lowered(std::string(file_name));
  for (const Bytes packed : {".gz", ".zst", ".zstd"}) {
    if (name.ends_with(packed)) name.erase(name.size() - packed.size());
  }
  const std::size_t dot = name.rfind('.');
  return dot == std::string::npos ? std::nullopt : find_input_format(Bytes(name).substr(dot + 1));
}

// Does it begin with a row, an array of rows, or an empty one of them?
bool looks_like_json(Bytes text) {
  text = trim(text);
  const Bytes next = text.empty() ? text : trim(text.substr(1));
  return text.starts_with('{') ? next.starts_with('"') || next.starts_with('}')
                               : text.starts_with('[') && (next.starts_with('{') || next.starts_with(']'));
}

// The separator that Excel's first line "sep=;" names.
std::optional<char> announced_separator(Bytes text) {
  if (text.starts_with('"')) text.remove_prefix(1);
  const Bytes line = text.substr(0, text.find_first_of("\"\r\n"));
  if (line.size() < 5 || !same_name(line.substr(0, 4), "sep=")) return {};
  return line.find_first_not_of(line[4], 4) == Bytes::npos ? std::optional(line[4]) : std::nullopt;
}

// Or a quote. In the first line with separators, some blank does.
bool blank_follows_each(char separator, Bytes text) {
  const Bytes first = text.substr(0, text.find_first_of("\r\n", text.find(separator)));
  bool quoted = false;
  for (std::size_t i = 0; i + 1 < text.size(); i++) {
    quoted ^= text[i] == '"';
    if (quoted || text[i] != separator) continue;
    if (Bytes(" \"\r\n").find(text[i + 1]) == Bytes::npos) return false;
  }
  return first.find(std::string{separator, ' '}) != Bytes::npos;
}

bool only_crlf(Bytes text) {
  for (std::size_t at = text.find('\n'); at != Bytes::npos; at = text.find('\n', at + 1)) {
    if (at == 0 || (text[at - 1] != '\r' && text[at - 1] != '\\')) return false;
  }
  return text.find("\r\n") != Bytes::npos;
}

class Detector {
 public:
  Detector(const Sample& sample, const meta::Table& table, const FileOptions& options)
      : sample_(sample), table_(table), o_(options), by_name_(format_by_name(sample.file_name)) {}
  Layout detect(Assumptions* assumed);

 private:
  Layout described() const;
  Layout with(Layout layout, char separator, bool escapes) const;
  Trial attempt(Layout layout) const;
  Trial find_separator(const Layout& usual) const;
  Trial choose_for_tabs(const Layout& layout) const;
  Trial choose_escapes(Trial plain) const;
  char find_rival_separator(const Layout& usual, const Trial& chosen) const;
  void describe_syntax(const Layout& usual, const Layout& found, Assumptions* assumed) const;
  void settle_values(Trial* t, Assumptions* assumed) const;

  Sample sample_;
  const meta::Table& table_;
  FileOptions o_;
  std::optional<InputFormat> by_name_;
};

// By the options and the name of the file alone.
Layout Detector::described() const {
  Layout l;
  const Dialect dialect = o_.dialect.value_or(Dialect::ndb);
  const bool mysql = dialect == Dialect::mysql || dialect == Dialect::mysql_batch;
  if (dialect != Dialect::ndb)
    l.format = mysql || dialect == Dialect::postgres ? InputFormat::tsv : InputFormat::csv;
  else if (o_.format || by_name_)
    l.format = o_.format ? *o_.format : *by_name_;
  else if (looks_like_json(sample_.text))
    l.format = InputFormat::json;
  const bool escapes = l.format == InputFormat::tsv;
  DelimitedOptions& s = l.syntax;
  s.separator = o_.separator.value_or(
      escapes || o_.format.value_or(by_name_.value_or(l.format)) == InputFormat::tsv ? "\t" : ",");
  s.quote = o_.quote.value_or(escapes ? '\0' : '"');
  s.escape = o_.escape.value_or(escapes ? '\\' : '\0');
  s.escapes = mysql ? Escapes::mysql : dialect == Dialect::postgres ? Escapes::postgres : Escapes::strict;
  s.line_end = o_.line_end.value_or(std::string(plain_line_end(sample_.text)));
  if (mysql && s.line_end.empty() && !only_crlf(sample_.text)) s.line_end = "\n";  // MySQL does not escape CR
  s.comment = o_.comment;
  l.one_line = o_.one_line;
  l.from_ndb_sql = o_.dialect == Dialect::ndb;
  l.null = o_.null;
  l.spelling = o_.spelling;
  return l;
}

Layout Detector::with(Layout layout, char separator, bool escapes) const {
  DelimitedOptions& s = layout.syntax;
  s.separator = {separator};
  layout.format = escapes ? InputFormat::tsv : InputFormat::csv;
  s.escape = o_.escape.value_or(escapes ? '\\' : '\0');
  const bool quotes =
      !escapes ||
      (separator != '\t' && (sample_.text.starts_with('"') || sample_.text.find(s.separator + '"') != Bytes::npos));
  s.quote = o_.quote.value_or(quotes ? '"' : '\0');
  return layout;
}

// MySQL encloses every text or none. In the second case, a value may begin with a quote of its own.
Trial Detector::attempt(Layout layout) const {
  Trial t = try_layout(layout, sample_, table_, o_);
  if (layout.format != InputFormat::tsv || layout.syntax.quote == 0 || o_.quote) return t;
  layout.syntax.quote = 0;
  Trial unquoted = try_layout(layout, sample_, table_, o_);
  return unquoted.misfits < t.misfits || (unquoted.misfits == t.misfits && t.unquoted_text) ? unquoted : t;
}

Trial Detector::find_separator(const Layout& usual) const {
  Trial best = attempt(usual);
  const auto consider = [&](const Layout& layout) {
    Trial t = attempt(layout);
    if (layout.syntax.skip_blanks && t.named > 0 && t.named >= best.named && t.fitting >= best.fitting) best = t;
    if (!layout.syntax.skip_blanks && std::pair(t.named, t.fitting) > std::pair(best.named, best.fitting)) best = t;
  };
  if (usual.syntax.separator.size() != 1 || o_.dialect == Dialect::ndb) return best;
  const bool expects_names = o_.fields.header && o_.fields.columns.empty();
  const bool only_rows_tell = best.named == 0 && !expects_names;
  const bool settled = best.begins_well || (only_rows_tell && best.fitting > best.misfits);
  const bool fixed = settled || o_.separator || o_.format == InputFormat::tsv;
  const std::size_t first_cr = sample_.text.find('\r');
  const bool may_be_cr = !settled && !o_.line_end && first_cr != Bytes::npos && first_cr + 1 < sample_.text.find('\n');
  for (const char separator : fixed ? usual.syntax.separator : ",;\t|") {
    Layout l = fixed ? usual : with(usual, separator, o_.dialect && usual.format == InputFormat::tsv);
    if (!fixed) consider(l);
    if (!fixed && !o_.dialect && (separator == '\t' || has_outfile_escapes(sample_.text, separator)))
      consider(with(usual, separator, true));
    Layout other_end = l;
    other_end.syntax.line_end = l.syntax.line_end == "\n" ? "\r\n" : "\r";
    if (may_be_cr || (l.syntax.line_end == "\n" && !o_.line_end && first_cr != Bytes::npos)) consider(other_end);
    l.syntax.skip_blanks =
        l.format == InputFormat::csv && o_.fields.columns.empty() && blank_follows_each(separator, sample_.text);
    if (l.syntax.skip_blanks) consider(l);
  }
  return best;
}

// Databases write tabs with escapes; spreadsheets and pandas write them with quotes.
Trial Detector::choose_for_tabs(const Layout& layout) const {
  Trial escaped = attempt(with(layout, '\t', true));
  if (escaped.nulls > 0) return escaped;
  Trial quoted = attempt(with(layout, '\t', false));
  if (quoted.named != escaped.named) return quoted.named > escaped.named ? quoted : escaped;
  if (quoted.misfits != escaped.misfits) return quoted.misfits < escaped.misfits ? quoted : escaped;
  if (!escaped.null_word.empty()) return escaped;
  if (quoted.empty_values > 0 || quoted.index || sample_.wide ||
      o_.format.value_or(by_name_.value_or(InputFormat::tsv)) == InputFormat::csv)
    return quoted;
  escaped.layout.sure_of_syntax = false;
  return escaped;
}

Trial Detector::choose_escapes(Trial plain) const {
  const char separator = plain.layout.syntax.separator[0];
  if (plain.layout.format != InputFormat::csv) return plain;
  // SELECT INTO OUTFILE writes no header, and no empty number.
  const bool may_be_outfile = plain.named == 0 && !o_.fields.header && plain.empty_values == 0 && !o_.rejects;
  if (!has_outfile_escapes(sample_.text, separator)) {
    plain.layout.sure_of_syntax = !may_be_outfile || sample_.text.find('\\') != Bytes::npos;
    return plain;
  }
  Trial escaped = attempt(with(plain.layout, separator, true));
  const bool marked = plain.null_word == "\\N" && !o_.null;
  if (escaped.misfits < plain.misfits || (marked && escaped.misfits == plain.misfits)) return escaped;
  plain.layout.sure_of_syntax = !may_be_outfile || escaped.misfits > plain.misfits;
  return plain;
}

char Detector::find_rival_separator(const Layout& usual, const Trial& chosen) const {
  const Layout& found = chosen.layout;
  const bool is_described = o_.separator || o_.dialect == Dialect::ndb || (o_.dialect && usual.syntax.escape != 0);
  const bool has_promised_tabs = usual.syntax.separator == "\t" && found.syntax.separator == "\t";
  if (is_described || has_promised_tabs || chosen.named > 0) return 0;
  if (chosen.fitting == 0 || found.width - found.spare_fields < 2) return 0;
  for (const char separator : Bytes(",;\t|")) {
    if (separator == found.syntax.separator[0] || sample_.text.find(separator) == Bytes::npos) continue;
    const Trial rival = attempt(with(found, separator, false));
    const bool splits_quoted_fields = found.quoted_fields && !rival.layout.quoted_fields;
    if (rival.fitting >= chosen.fitting && !splits_quoted_fields) return separator;
  }
  return 0;
}

void Detector::describe_syntax(const Layout& usual, const Layout& found, Assumptions* assumed) const {
  const DelimitedOptions& s = found.syntax;
  if (s.separator != usual.syntax.separator)
    assumed->add(s.separator == "\t" ? "tabs between fields" : "'" + s.separator + "' between fields");
  if (found.format != usual.format) assumed->add(s.escape != 0 ? "backslash escapes" : "quotes as in CSV");
  if (s.escape != 0 && s.quote != 0 && !o_.quote) assumed->add("fields enclosed in quotes");
  if (s.line_end == "\r" && !o_.line_end) assumed->add("CR as the line end");
  if (s.skip_blanks) assumed->add("blanks behind separators");
  if (found.title_lines > 0)
    assumed->add(fmt::format("{} line{} above the header", found.title_lines, found.title_lines == 1 ? "" : "s"));
}

void Detector::settle_values(Trial* t, Assumptions* assumed) const {
  Layout& l = t->layout;
  if (!l.null && (o_.dialect == Dialect::mysql_batch ||
                  (o_.dialect == Dialect::mysql && (l.syntax.quote != 0 || l.syntax.escape == 0)))) {
    l.null = "NULL";
  }
  if (o_.dialect == Dialect::ndb) return;
  if (!l.null && !t->null_word.empty() && t->nulls == 0) {
    l.null = t->null_word;
    l.foreign = true;
    assumed->add(t->null_word + " for null, also in text (see --null)");
  }
  if (l.spelling.decimal == 0 && t->decimal_comma && !t->decimal_point && t->fitting > t->misfits &&
      (l.syntax.separator != "," || l.quoted_fields)) {
    l.spelling.decimal = ',';
    assumed->add("decimal commas");
  }
  if (l.spelling.decimal == 0 && t->decimal_point && !t->decimal_comma) l.spelling.decimal = '.';
  l.sure_of_decimal = l.spelling.decimal != 0 || l.syntax.separator != ";" ||
                      std::ranges::none_of(table_.columns, [](const meta::Column& c) {
                        return c.type >= meta::Type::float32 && c.type <= meta::Type::decimal;
                      });
  l.escaped_nulls = t->nulls > 0;
  l.empty_nulls = l.format == InputFormat::csv && t->empty_values > 0;
  // Spreadsheets and PostgreSQL write no zero byte, and MySQL has either no header or no \N.
  l.from_ndb_sql = t->zero_byte && t->named > 0 && !l.foreign && (l.format == InputFormat::csv || l.escaped_nulls);
  if (t->quoted_values && t->quoted_empty_text && !o_.dialect && l.syntax.escape == 0)
    assumed->add("\"\" for an empty text (--dialect=excel or --dialect=pandas takes it for null)");
  if (l.spelling.order == DateOrder::unknown && t->day_first != t->month_first) {
    l.spelling.order = t->day_first ? DateOrder::dmy : DateOrder::mdy;
    assumed->add(t->day_first ? "the day before the month" : "the month before the day");
  }
}

Layout Detector::detect(Assumptions* assumed) {
  Layout usual = described();
  if (usual.format == InputFormat::json) return usual;
  const auto announced = o_.dialect == Dialect::ndb ? std::nullopt : announced_separator(sample_.text);
  if (announced) {
    sample_.text = behind_line(sample_.text, usual.syntax.line_end).value_or(Bytes());
    if (!o_.separator) o_.separator = std::string{*announced};
    usual = with(usual, o_.separator->front(), false);
    assumed->add("the line sep=" + shown(Bytes(&*announced, 1)));
  }
  Trial t = find_separator(usual);
  if (!o_.dialect && !announced) {
    const bool tabs = t.layout.syntax.separator == "\t" && !o_.separator;
    t = tabs ? choose_for_tabs(t.layout) : choose_escapes(std::move(t));
  }
  t.layout.rival_separator = find_rival_separator(usual, t);
  if (t.layout.rival_separator != 0) return t.layout;
  describe_syntax(usual, t.layout, assumed);
  t.layout.foreign = announced || t.index || t.layout.title_lines > 0 || t.layout.syntax.line_end == "\r" ||
                     o_.dialect.value_or(Dialect::ndb) != Dialect::ndb ||
                     (!(t.layout.syntax.separator == "\t" && t.layout.format == InputFormat::tsv) &&
                      (t.layout.format != usual.format || t.layout.syntax.separator != usual.syntax.separator));
  settle_values(&t, assumed);
  if (t.layout.syntax.escape == '\\' && t.layout.null == "\\N") {  // the reader knows it, and tells it from \\N
    t.layout.null.reset();
    t.layout.escaped_nulls = true;
  }
  if (announced) t.layout.title_lines++;
  return t.layout;
}

}  // namespace

std::optional<InputFormat> find_input_format(Bytes word) {
  if (word == "csv") return InputFormat::csv;
  if (word == "tsv") return InputFormat::tsv;
  if (word == "json" || word == "jsonl" || word == "ndjson") return InputFormat::json;
  return {};
}

std::optional<Dialect> find_dialect(Bytes word) {
  const auto* name = std::ranges::find(kDialectNames, word);
  if (name == std::end(kDialectNames)) return {};
  return static_cast<Dialect>(name - std::begin(kDialectNames));
}

Bytes plain_line_end(Bytes text) {
  const std::size_t cr = text.find('\r');
  return cr != Bytes::npos && cr + 1 < text.size() && text.find('\n') == Bytes::npos ? "\r" : "";
}

std::optional<Bytes> behind_line(Bytes text, Bytes line_end) {
  if (line_end.empty()) line_end = "\n";
  const std::size_t end = text.find(line_end);
  return end == Bytes::npos ? std::nullopt : std::optional(text.substr(end + line_end.size()));
}

bool has_outfile_escapes(Bytes text, char separator) {
  const std::string escaped = std::string("\\\"N0\r\n") + separator;
  for (std::size_t at = text.find('\\'); at < text.size() - 1; at = text.find('\\', at + 2)) {
    if (escaped.find(text[at + 1]) == std::string::npos) return false;
  }
  return text.find('\\') != Bytes::npos;
}

std::unique_ptr<RecordReader> make_reader(const Layout& layout) {
  const DelimitedOptions& s = layout.syntax;
  if (layout.format == InputFormat::json) return std::make_unique<JsonReader>();
  if (layout.format == InputFormat::tsv || s.escape != 0 || s.separator.size() > 1 || !s.line_end.empty() ||
      s.skip_blanks)
    return std::make_unique<DelimitedReader>(s);
  return std::make_unique<CsvReader>(
      CsvOptions{s.separator[0], s.quote, s.comment, layout.one_line, true, layout.quoted_fields, layout.width});
}

Layout detect_layout(const Sample& sample, const meta::Table& table, const FileOptions& options, Assumptions* assumed) {
  return Detector(sample, table, options).detect(assumed);
}

}  // namespace ndb::loading
