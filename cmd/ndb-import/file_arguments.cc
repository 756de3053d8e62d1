#include "file_arguments.h"

#include <sstream>

#include "base/text.h"
#include "load/text_decoder.h"
#include "load/tsv.h"

namespace ndb::tool {

namespace {

using loading::Dialect;

// With \t, \n, \r and \\ replaced.
std::string unescaped(const std::string& text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); i++) {
    const auto meant = text[i] == '\\' && i + 1 < text.size() ? loading::escaped_character(text[i + 1]) : std::nullopt;
    out += meant.value_or(text[i]);
    if (meant) i++;
  }
  return out;
}

// One character, or none.
bool character(const FileArguments::Word& given, std::optional<char>* c) {
  if (!given) return true;
  const std::string text = unescaped(*given);
  *c = text[0];
  return text.size() <= 1 && text != "\n" && text != "\r";
}

std::vector<std::string> split(const std::string& list) {
  std::vector<std::string> all;
  std::istringstream in(list);
  for (std::string word; std::getline(in, word, ',');) all.emplace_back(trim(word));
  return all;
}

std::string interpret_syntax(const FileArguments& w, loading::FileOptions* o) {
  std::optional<char> delimiter, comment;
  if (!character(w.delimiter, &delimiter) || delimiter == '\0') return "--delimiter takes one character";
  if (!character(w.quote, &o->quote)) return "--quote takes one character, or nothing";
  if (!character(w.comment, &comment)) return "--comment takes one character, or nothing";
  if (!character(w.fields_enclosed_by, &o->quote)) return "--fields-enclosed-by takes one character, or nothing";
  if (!character(w.fields_escaped_by, &o->escape)) return "--fields-escaped-by takes one character, or nothing";
  if (w.fields_terminated_by == "") return "--fields-terminated-by takes one character or more";
  if (w.lines_terminated_by == "") return "--lines-terminated-by takes one character or more";
  o->comment = *comment;
  if (delimiter) o->separator = std::string{*delimiter};
  if (w.fields_terminated_by) o->separator = unescaped(*w.fields_terminated_by);
  if (w.lines_terminated_by) o->line_end = unescaped(*w.lines_terminated_by);
  o->format = loading::find_input_format(w.input_format);
  o->dialect = loading::find_dialect(w.dialect);
  if (!o->dialect && (w.fields_terminated_by || w.fields_enclosed_by || w.fields_escaped_by || w.lines_terminated_by))
    o->dialect = Dialect::mysql;
  if (o->dialect.value_or(Dialect::ndb) != Dialect::ndb)
    return o->format == loading::InputFormat::json ? "a dialect describes CSV or TSV, not json" : "";
  if (!w.delimiter && !w.quote) return {};
  if (!w.input_format.empty() && w.input_format != "csv")
    return "--delimiter and --quote are for CSV, not " + w.input_format;
  o->format = loading::InputFormat::csv;
  return {};
}

std::string interpret_fields(const FileArguments& w, loading::FieldOptions* o) {
  using Repeated = loading::FieldOptions::Repeated;
  if (o->header && o->no_header) return "--header and --no-header exclude each other";
  if (!w.repeated_headers.empty()) o->repeated_headers = w.repeated_headers == "skip" ? Repeated::skip : Repeated::keep;
  o->columns = split(w.columns);
  for (const std::string& list : w.ignored) std::ranges::copy(split(list), std::back_inserter(o->ignored));
  for (const std::string& pair : w.renamed) {
    const std::size_t equals = pair.rfind('=');
    if (equals == std::string::npos || equals + 1 == pair.size()) return "--rename takes FIELD=COLUMN";
    o->renamed.emplace_back(trim(Bytes(pair).substr(0, equals)), trim(Bytes(pair).substr(equals + 1)));
  }
  return {};
}

}  // namespace

std::string interpret_file_arguments(const FileArguments& given, loading::FileOptions* o) {
  if (std::string wrong = interpret_syntax(given, o); !wrong.empty()) return wrong;
  if (std::string wrong = interpret_fields(given, &o->fields); !wrong.empty()) return wrong;
  if (!loading::TextDecoder::knows(o->encoding))
    return "--encoding: '" + o->encoding + "' is unknown; give a character set of MySQL, or a name from 'iconv --list'";
  o->null = given.null;
  if (!given.binary.empty()) o->raw_binary = given.binary == "raw";
  loading::SpellingOptions& spelling = o->spelling;
  if (!given.decimal.empty()) spelling.decimal = given.decimal == "comma" ? ',' : '.';
  if (!given.date_order.empty())
    spelling.order = given.date_order == "dmy" ? loading::DateOrder::dmy : loading::DateOrder::mdy;
  if (given.time_zone.empty()) return {};
  spelling.zone = loading::TimeZone::select(given.time_zone);
  if (spelling.zone) return {};
  return "--time-zone: '" + given.time_zone + "' is neither an offset such as +01:00 nor a zone such as Europe/Berlin";
}

}  // namespace ndb::tool
