#include "load/trial.h"

#include "base/text.h"
#include "store/text.h"

namespace ndb::loading {

namespace {

using ReadState = RecordReader::State;

std::size_t filled_fields(const Record& r) {
  return static_cast<std::size_t>(std::ranges::count_if(
      r.fields, [](const TextField& f) { return f.kind == TextField::Kind::null || !trim(f.text).empty(); }));
}

// Whether --rename counts more fields than the header has.
bool lacks_renamed_field(const FieldOptions& o, const Record& header) {
  return std::ranges::any_of(o.renamed, [&](const auto& pair) {
    std::int64_t number = 0;
    return parse_number(pair.first, &number) && number > std::ssize(header.fields);
  });
}

class Tester {
 public:
  Tester(const meta::Table& table, const FileOptions& options)
      : table_(table), options_(options), map_(map_positions(table, options.fields)) {}
  Trial run(Layout layout, const Sample& sample);

 private:
  bool value_fits(const meta::Column& c, Bytes text) const;
  bool fits(const Record& r) const;
  bool names_columns(const FieldMap& map, const Record& r) const;
  std::uint64_t title_lines(const Layout& layout, Bytes text) const;
  bool take_header(const Record& r, Trial* t);
  void learn(const Record& r, Trial* t) const;

  const meta::Table& table_;
  const FileOptions& options_;
  FieldMap map_;
  bool misreads_header_ = false;  // its fields have no columns, so any text would seem to fit
};

// With the right options, at least.
bool Tester::value_fits(const meta::Column& c, Bytes text) const {
  if (!holds_number(c.type) && !holds_time(c.type)) return true;
  if (trim(text).empty() || is_null_word(text) || text == options_.null || c.type == meta::Type::bit) return true;
  store::Value value;
  std::string scratch;
  return store::value_from_text(c, text, &value, &scratch) == Error::ok ||
         respell(c, text, {}).kind != Spelling::Kind::same;
}

bool Tester::fits(const Record& r) const {
  if (misreads_header_ || r.fields.size() < map_.columns.size()) return false;
  for (std::size_t i = 0; i < r.fields.size(); i++) {
    if (i >= map_.columns.size()) {
      if (!r.fields[i].text.empty()) return false;
    } else if (const int c = map_.columns[i]; c != FieldMap::kIgnored) {
      if (!value_fits(table_.columns[static_cast<std::size_t>(c)], r.fields[i].text)) return false;
    }
  }
  return true;
}

// It may have faults.
bool Tester::names_columns(const FieldMap& map, const Record& r) const {
  return map.is_header() || (map.named >= 2 && (2 * map.named >= filled_fields(r) || !fits(r)));
}

// A title is what stands above the header and is no row. It need not obey the rules for quotes.
std::uint64_t Tester::title_lines(const Layout& layout, Bytes text) const {
  if (options_.dialect == Dialect::ndb || options_.dialect == Dialect::mysql || options_.rejects) return 0;
  if (options_.fields.begins_with_row()) return 0;
  for (std::uint64_t line = 0; line <= kTitleLinesMax && !text.empty(); line++) {
    const Bytes rest = behind_line(text, layout.syntax.line_end).value_or(Bytes());
    Record r;
    std::size_t consumed = 0;
    const auto reader = make_reader(layout);
    const ReadState state = reader->next(text.substr(0, text.size() - rest.size()), true, &r, &consumed);
    if (state == ReadState::record) {
      const FieldMap map = map_header(table_, options_.fields, r);
      if (names_columns(map, r) && (line == 0 || (map.is_header() && map.named >= 2) || !fits(r))) return line;
      if (fits(r) && filled_fields(r) >= std::min<std::size_t>(2, map_.columns.size())) break;
    } else if (state == ReadState::broken &&
               (reader->next(text, true, &r, &consumed) == ReadState::record && fits(r))) {
      break;  // a row of several lines
    }
    text = rest;
  }
  return 0;
}

bool Tester::take_header(const Record& r, Trial* t) {
  const FieldOptions& o = options_.fields;
  if (o.begins_with_row() || (!o.header && options_.dialect == Dialect::mysql)) return false;
  FieldMap map = map_header(table_, o, r);
  if (!o.header && !names_columns(map, r)) return false;
  t->named = map.named;
  t->index = map.index;
  t->begins_well = map.is_header();
  if (!o.columns.empty()) return true;
  if (map.named == 0) misreads_header_ = !map.problem.empty() || lacks_renamed_field(o, r);
  map_ = std::move(map);
  return true;
}

void Tester::learn(const Record& r, Trial* t) const {
  for (std::size_t i = 0; i < map_.columns.size(); i++) {
    const TextField& f = r.fields[i];
    if (f.kind == TextField::Kind::null) t->nulls++;
    if (f.kind == TextField::Kind::null || map_.columns[i] == FieldMap::kIgnored) continue;
    const meta::Type type = table_.columns[static_cast<std::size_t>(map_.columns[i])].type;
    const bool quoted = f.kind == TextField::Kind::text && r.raw.starts_with('"');
    t->unquoted_text |= holds_text(type) && f.kind == TextField::Kind::bare && f.text != "NULL";
    t->quoted_empty_text |= quoted && f.text.empty() && holds_text(type);
    t->zero_byte |= holds_text(type) && f.text.find('\0') != Bytes::npos;
    if (!holds_number(type) && !holds_time(type)) continue;
    t->quoted_values |= quoted;
    if (f.text.empty()) t->empty_values++;
    if (is_null_word(f.text)) t->null_word = f.text;
    const char decimal = holds_number(type) ? decimal_sign_of(f.text) : '\0';
    const DateOrder order = holds_time(type) ? date_order_of(f.text) : DateOrder::unknown;
    t->decimal_point |= decimal == '.';
    t->decimal_comma |= decimal == ',';
    t->day_first |= order == DateOrder::dmy;
    t->month_first |= order == DateOrder::mdy;
  }
}

Trial Tester::run(Layout layout, const Sample& sample) {
  Trial t;
  Bytes text = sample.text;
  layout.title_lines = title_lines(layout, text);
  for (std::uint64_t i = 0; i < layout.title_lines; i++) text = *behind_line(text, layout.syntax.line_end);
  const char quote = layout.syntax.quote;
  layout.quoted_fields =
      quote != 0 && (text.starts_with(quote) || text.find(layout.syntax.separator + quote) != Bytes::npos ||
                     text.find(std::string{'\n', quote}) != Bytes::npos);
  const auto reader = make_reader(layout);
  std::optional<std::size_t> spare;
  std::size_t unnamed = 0;
  Record r;
  for (bool first = true; t.fitting + t.misfits < kSampleRows;) {
    std::size_t consumed = 0;
    const ReadState state = reader->next(text, sample.whole, &r, &consumed);
    text.remove_prefix(consumed);
    if (state == ReadState::broken) t.misfits = kSampleRows;
    if (state == ReadState::more || state == ReadState::broken) break;
    if (state == ReadState::record && filled_fields(r) == 0) continue;
    if (state == ReadState::record && first && take_header(r, &t)) {
      unnamed = map_.unnamed;
    } else if (state == ReadState::record && fits(r)) {
      t.begins_well |= first;
      t.fitting++;
      spare = std::min(spare.value_or(SIZE_MAX), r.fields.size() - map_.columns.size());
      learn(r, &t);
    } else {
      t.misfits++;
    }
    first = false;
  }
  layout.spare_fields = spare.value_or(unnamed);
  layout.width = map_.columns.size() + layout.spare_fields;
  t.layout = std::move(layout);
  return t;
}

}  // namespace

Trial try_layout(Layout layout, const Sample& sample, const meta::Table& table, const FileOptions& options) {
  return Tester(table, options).run(std::move(layout), sample);
}

}  // namespace ndb::loading
