#include "load/csv.h"

#include <algorithm>
#include <cstring>

#include "base/text.h"
#include "base/utf8.h"

namespace ndb::loading {

constexpr const char* kStrayQuote = "a quote appears in a field without quotes";

CsvReader::CsvReader(CsvOptions options) : options_(options) {
  for (const char c : {options.delimiter, '\n', options.quote}) {
    if (c != 0) ends_bare_[static_cast<unsigned char>(c)] = true;
  }
}

CsvReader::State CsvReader::next(Bytes input, bool last, Record* r, std::size_t* consumed) {
  *consumed = 0;
  while (true) {
    const Bytes rest = input.substr(*consumed);
    if (rest.empty()) return State::more;
    const bool blank = rest[0] == '\n' || (rest.size() > 1 && rest[0] == '\r' && rest[1] == '\n');
    const bool comment = options_.comment != 0 && rest[0] == options_.comment;
    const std::size_t end = blank || comment || options_.one_line ? rest.find('\n') : 0;
    if (end == Bytes::npos && !last) return State::more;
    const std::size_t line = end == Bytes::npos ? rest.size() : end + 1;
    if (!blank && !comment) {
      std::size_t n = 0;
      const State s =
          options_.one_line ? read_record(rest.substr(0, end), true, r, &n) : read_record(rest, last, r, &n);
      *consumed += options_.one_line ? line : n;
      return s;
    }
    line_++;
    *consumed += line;
  }
}

// From behind the opening quote to behind the closing one.
CsvReader::Found CsvReader::quoted_field(Bytes input, bool last, std::size_t* at, TextField* f) {
  const char quote = options_.quote;
  const std::size_t start = *at;
  std::size_t end = start, doubled = 0;
  while (true) {
    end = input.find(quote, end);
    if (end == Bytes::npos) {
      if (!last) return Found::more;
      problem_ = "a quote is not closed";
      *at = input.size();
      return Found::misplaced;
    }
    if (end + 1 == input.size() && !last) return Found::more;  // perhaps it is doubled
    if (end + 1 == input.size() || input[end + 1] != quote) break;
    doubled++;
    end += 2;
  }
  f->text = input.substr(start, end - start);
  *at = end + 1;
  if (doubled > 0) {
    const std::size_t begin = unescaped_.size();
    unescaped_.reserve(input.size());  // views into it stay valid: no record holds more
    for (std::size_t i = 0; i < f->text.size(); i++) {
      unescaped_ += f->text[i];
      if (f->text[i] == quote) i++;
    }
    f->text = Bytes(unescaped_).substr(begin);
  }
  const Bytes rest = input.substr(*at, 2);
  if (rest == "\r" && !last) return Found::more;
  if (rest.empty() || rest[0] == options_.delimiter || rest[0] == '\n' || rest == "\r\n" || rest == "\r") {
    return Found::field;
  }
  problem_ = "text follows a closing quote";
  return Found::misplaced;
}

CsvReader::Found CsvReader::bare_field(Bytes input, bool last, std::size_t* at, TextField* f) {
  const std::size_t start = *at, n = input.size();
  std::size_t end = start;
  while (end < n && !ends_bare_[static_cast<unsigned char>(input[end])]) end++;
  if (end < n && input[end] == options_.quote && options_.stray_quotes) {
    stray_quote_ = true;
    while (end < n && input[end] != options_.delimiter && input[end] != '\n') end++;
  }
  *at = end;
  if (end == n && !last) return Found::more;
  f->text = input.substr(start, end - start);
  f->kind = TextField::Kind::bare;
  if (end < n && input[end] == options_.quote) {
    problem_ = kStrayQuote;
    return Found::misplaced;
  }
  if ((end == n || input[end] == '\n') && f->text.ends_with('\r')) f->text.remove_suffix(1);
  return Found::field;
}

CsvReader::State CsvReader::read_record(Bytes input, bool last, Record* r, std::size_t* consumed) {
  r->fields.clear();
  r->line = line_ + 1;
  unescaped_.clear();
  stray_quote_ = false;
  bool quotes = false;
  std::size_t at = 0;
  while (true) {
    TextField f;
    const bool quoted = options_.quote != 0 && at < input.size() && input[at] == options_.quote;
    quotes |= quoted;
    if (quoted) at++;
    const Found found = quoted ? quoted_field(input, last, &at, &f) : bare_field(input, last, &at, &f);
    if (found == Found::more) return State::more;
    if (found == Found::misplaced) return misplaced(input, last, at, r, consumed);
    if (!add_field(r, f)) {
      r->raw = input.substr(0, at);
      return State::broken;
    }
    if (at == input.size() || input[at] != options_.delimiter) break;
    at++;
  }
  if (at == input.size() && !last) return State::more;
  options_.quoted_fields |= quotes;
  if (stray_quote_ && !stray_quotes_are_text(*r)) {
    problem_ = kStrayQuote;
    return misplaced(input, last, at, r, consumed);
  }
  if (at < input.size() && input[at] == '\r') at++;  // behind a closing quote
  r->raw = input.substr(0, at);
  if (r->raw.ends_with('\r')) r->raw.remove_suffix(1);
  *consumed = std::min(at + 1, input.size());
  line_ += quotes ? static_cast<std::uint64_t>(std::count(r->raw.begin(), r->raw.end(), '\n')) + 1 : 1;
  return State::record;
}

bool CsvReader::stray_quotes_are_text(const Record& r) const {
  const std::string doubled(2, options_.quote);
  return (options_.width == 0 || r.fields.size() == options_.width) &&
         std::ranges::none_of(r.fields, [&](const TextField& f) {
           if (f.kind != TextField::Kind::bare) return false;
           return f.text.find(doubled) != Bytes::npos || (options_.quoted_fields && f.text.ends_with(options_.quote)) ||
                  (f.text.starts_with(' ') && trim(f.text).starts_with(options_.quote));
         });
}

// The record up to the end of the line on which reading stopped.
CsvReader::State CsvReader::misplaced(Bytes input, bool last, std::size_t at, Record* r, std::size_t* consumed) {
  const std::size_t end = input.find('\n', at);
  if (end == Bytes::npos && !last) return State::more;
  r->raw = input.substr(0, end);
  *consumed = end == Bytes::npos ? input.size() : end + 1;
  line_ += static_cast<std::uint64_t>(std::count(r->raw.begin(), r->raw.end(), '\n')) + 1;
  if (r->raw.ends_with('\r')) r->raw.remove_suffix(1);
  r->fields.clear();
  return options_.one_line ? State::damaged : State::broken;
}

void put_csv(std::string* out, Bytes text) {
  if (!text.empty() && text.find_first_of(",\"\r\n") == Bytes::npos && !text.starts_with(kByteOrderMark)) {
    *out += text;
  } else {
    put_csv_quoted(out, text);
  }
}

void put_csv_quoted(std::string* out, Bytes text) {
  *out += '"';
  for (const char c : text) {
    if (c == '"') *out += '"';
    *out += c;
  }
  *out += '"';
}

}  // namespace ndb::loading
