#include "load/delimited.h"

#include <algorithm>
#include <charconv>

#include "load/tsv.h"

namespace ndb::loading {

std::size_t DelimitedReader::line_end_at(Bytes rest) const {
  if (!options_.line_end.empty()) return rest.starts_with(options_.line_end) ? options_.line_end.size() : 0;
  return rest.starts_with('\n') ? 1 : rest.starts_with("\r\n") ? 2 : 0;
}

bool DelimitedReader::ends_field(Bytes rest) const {
  return rest.empty() || (rest[0] == options_.separator[0] && rest.starts_with(options_.separator)) ||
         line_end_at(rest) > 0;
}

// REQUIRES: *rest begins behind an escape character, and is not empty.
void DelimitedReader::unescape(Bytes* rest) {
  using Escapes = DelimitedOptions::Escapes;
  const char letter = rest->front();
  if (options_.escapes == Escapes::postgres) {
    const Bytes digits = letter == 'x' ? rest->substr(1, 2) : rest->substr(0, 3);
    unsigned byte = 0;
    const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), byte, letter == 'x' ? 16 : 8);
    if (read.ec == std::errc()) {
      values_ += static_cast<char>(byte);
      rest->remove_prefix(static_cast<std::size_t>(read.ptr - rest->data()));
      return;
    }
  }
  const bool itself = options_.escapes == Escapes::mysql ? letter == 'f' || letter == 'v'
                                                         : options_.escapes == Escapes::postgres && letter == 'Z';
  const std::optional<char> meant = itself ? std::nullopt : escaped_character(letter);
  const bool special = letter == options_.quote || letter == options_.separator[0] || letter == '\n' || letter == '\r';
  if (!meant && !special && options_.escapes == Escapes::strict) problem_ = unknown_escape(letter);
  values_ += meant.value_or(letter);
  rest->remove_prefix(1);
}

// Up to the separator, the line end or the end of the input.
RecordReader::State DelimitedReader::read_field(Bytes* rest, TextField* f) {
  const char quote = options_.quote, escape = options_.escape == quote ? '\0' : options_.escape;
  while (options_.skip_blanks && rest->starts_with(' ')) rest->remove_prefix(1);
  if (escape != 0 && rest->starts_with(escape) && rest->substr(1).starts_with('N') && ends_field(rest->substr(2))) {
    rest->remove_prefix(2);
    f->kind = TextField::Kind::null;
    return State::record;
  }
  bool open = quote != 0 && rest->starts_with(quote);
  f->kind = open ? TextField::Kind::text : TextField::Kind::bare;
  rest->remove_prefix(open ? 1 : 0);
  const std::size_t begin = values_.size();
  bool escaped = false;
  while (open ? !rest->empty() : !ends_field(*rest)) {
    const char c = rest->front();
    rest->remove_prefix(1);
    if (escape != 0 && c == escape) {
      if (rest->empty()) problem_ = "an escape character ends the input";
      if (!rest->empty()) unescape(rest);
      escaped = true;
    } else if (!open || c != quote) {
      values_ += c;
    } else if (rest->starts_with(quote)) {
      values_ += c;
      rest->remove_prefix(1);
    } else if (ends_field(*rest)) {
      open = false;
    } else {
      problem_ = "text follows a closing quote";
      return State::broken;
    }
  }
  f->text = Bytes(values_).substr(begin);
  if ((escaped && f->text == "NULL") || (f->text.empty() && options_.escapes_mark_null()))
    f->kind = TextField::Kind::text;
  if (open) problem_ = "a quote is not closed";
  return open ? State::broken : State::record;
}

// Up to the line end or the end of the input.
RecordReader::State DelimitedReader::read_record(Bytes* rest, Record* r) {
  r->fields.clear();
  problem_.clear();
  values_.clear();
  values_.reserve(rest->size());  // views into it stay valid
  if (options_.comment != 0 && rest->starts_with(options_.comment)) {
    while (!rest->empty() && line_end_at(*rest) == 0) rest->remove_prefix(1);
    return State::record;
  }
  while (true) {
    TextField f;
    if (read_field(rest, &f) == State::broken || !add_field(r, f)) return State::broken;
    if (rest->empty() || line_end_at(*rest) > 0) return problem_.empty() ? State::record : State::damaged;
    rest->remove_prefix(options_.separator.size());
  }
}

RecordReader::State DelimitedReader::next(Bytes input, bool last, Record* r, std::size_t* consumed) {
  for (*consumed = 0; *consumed < input.size();) {
    const Bytes start = input.substr(*consumed);
    Bytes rest = start;
    const State state = read_record(&rest, r);
    // What looks wrong near the end of the input may be the first half of a separator or a line end.
    const std::size_t unsure = state == State::broken ? options_.separator.size() + options_.line_end.size() : 0;
    if (rest.size() <= unsure && !last) break;
    r->raw = start.substr(0, start.size() - rest.size());
    r->line = line_ + 1;
    line_ += static_cast<std::uint64_t>(std::ranges::count(r->raw, options_.line_end == "\r" ? '\r' : '\n')) + 1;
    *consumed += r->raw.size() + line_end_at(rest);
    const bool end_mark = options_.escapes == DelimitedOptions::Escapes::postgres && r->raw == "\\.";
    const bool blank = r->raw.empty() && !options_.escapes_mark_null();
    if (state != State::record || !(r->fields.empty() || end_mark || blank)) return state;
  }
  return State::more;
}

}  // namespace ndb::loading
