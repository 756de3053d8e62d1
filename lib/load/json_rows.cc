#include "load/json_rows.h"

#include <algorithm>
#include <boost/json/basic_parser_impl.hpp>

#include "base/text.h"
#include "base/utf8.h"
#include "store/text.h"
#include "text/json.h"

namespace ndb::loading {

namespace {

constexpr int kDepthMax = 100;  // of values that are skipped
constexpr Bytes kBlanks = " \t\r\n";

// What Boost.JSON's parser calls. A number stays as it is written, so only strings are of interest.
struct StringCollector {
  static constexpr std::size_t max_array_size = SIZE_MAX, max_object_size = SIZE_MAX, max_string_size = SIZE_MAX,
                               max_key_size = SIZE_MAX;
  static constexpr auto pass = [](const auto&...) { return true; };
  static constexpr auto pass_text = [](boost::json::string_view, const auto&...) { return true; };
  static constexpr auto pass_number = [](auto, boost::json::string_view, const auto&) { return true; };
  static constexpr auto on_document_begin = pass, on_document_end = pass, on_array_begin = pass, on_array_end = pass,
                        on_object_begin = pass, on_object_end = pass, on_bool = pass, on_null = pass;
  static constexpr auto on_key_part = pass_text, on_key = pass_text, on_number_part = pass_text,
                        on_comment_part = pass_text, on_comment = pass_text;
  static constexpr auto on_int64 = pass_number, on_uint64 = pass_number, on_double = pass_number;
  bool on_string_part(boost::json::string_view part, const auto&...) const {
    if (out != nullptr) out->append(part.data(), part.size());
    return true;
  }
  bool on_string(boost::json::string_view part, const auto&...) const { return on_string_part(part); }

  std::string* out = nullptr;
};

boost::json::parse_options options_of_parser() {
  boost::json::parse_options options;
  options.max_depth = kDepthMax;
  options.allow_invalid_utf8 = true;  // the column decides, and its message names --encoding
  return options;
}

std::uint64_t lines_in(Bytes text) { return static_cast<std::uint64_t>(std::count(text.begin(), text.end(), '\n')); }

}  // namespace

void JsonScanner::begin(Bytes input, std::size_t at) {
  input_ = input;
  at_ = at;
  why_.clear();
  unescaped_.clear();
  unescaped_.reserve(input.size() - at);  // views into it stay valid: nothing grows when it is decoded
}

bool JsonScanner::fail(const char* why) {
  why_ = why;
  return false;
}

char JsonScanner::peek() {
  while (at_ < input_.size() && kBlanks.find(input_[at_]) != Bytes::npos) at_++;
  return at_ < input_.size() ? input_[at_] : '\0';
}

bool JsonScanner::take(char c) {
  const char next = peek();
  if (next == c) at_++;
  if (next == c || next == 0) return next == c;
  why_ = std::string("this is not JSON: '") + c + "' is missing";
  return false;
}

bool JsonScanner::parse_value(std::string* strings) {
  thread_local boost::json::basic_parser<StringCollector> parser(options_of_parser());
  parser.reset();
  parser.handler().out = strings;
  boost::system::error_code error;
  at_ += parser.write_some(true, input_.data() + at_, input_.size() - at_, error);
  if (error) why_ = "this is not JSON: " + error.message();
  if (error || !parser.done()) return false;
  at_ = input_.find_last_not_of(kBlanks, at_ - 1) + 1;
  return true;
}

bool JsonScanner::text(Bytes* t) {
  if (!take('"')) return false;
  const std::size_t start = --at_, held = unescaped_.size();
  if (!parse_value(nullptr)) return false;
  *t = input_.substr(start + 1, at_ - start - 2);
  if (!t->contains('\\')) return true;
  at_ = start;
  parse_value(&unescaped_);
  *t = Bytes(unescaped_).substr(held);
  return true;
}

bool JsonScanner::skip() { return peek() != 0 && parse_value(nullptr); }

RecordReader::State JsonReader::next(Bytes input, bool last, Record* r, std::size_t* consumed) {
  *consumed = 0;
  while (true) {
    const std::size_t start = *consumed;
    scan_.begin(input, start);
    if (place_ == Place::top && scan_.peek() == 0 && scan_.at() == input.size()) return State::more;
    r->raw = {};
    problem_.clear();
    const bool done = step(r);
    if (!done && scan_.why().empty() && !last) return State::more;
    if (!done) {
      problem_ = scan_.why().empty() ? "the input ends too early" : scan_.why();
      r->raw = input.substr(start, scan_.at() + 1 - start);
    }
    if (!r->raw.empty()) {  // a row is on the line where it begins, a mistake on that where reading ended
      const std::size_t place = done ? static_cast<std::size_t>(r->raw.data() - input.data()) : scan_.at();
      r->line = line_ + 1 + lines_in(input.substr(start, place - start));
    }
    line_ += lines_in(input.substr(start, scan_.at() - start));
    *consumed = scan_.at();
    if (!done) return State::broken;
    if (!r->raw.empty()) return problem_.empty() ? State::record : State::damaged;
  }
}

// One thing further: into or out of an array or a result, over one of a result's members, or over a row.
bool JsonReader::step(Record* r) {
  if (place_ == Place::top) return step_top(r);
  if (place_ == Place::result) return step_result();
  if (scan_.peek() == ']') {
    scan_.take(']');
    place_ = in_result_ ? Place::result : Place::top;
  } else if ((!first_ && !scan_.take(',')) || !row(r)) {
    return false;
  }
  first_ = false;
  return true;
}

bool JsonReader::step_top(Record* r) {
  first_ = true;
  if (scan_.peek() == '[') {
    place_ = Place::rows;
    in_result_ = false;
    return scan_.take('[');
  }
  const std::size_t start = scan_.at();
  Bytes name;
  if (!scan_.take('{') || (scan_.peek() != '}' && !scan_.text(&name))) return false;
  bool result = results_ && name == "format_version";  // but a column may have that name, too
  if (result && (!scan_.take(':') || !scan_.skip())) return false;
  if (result && scan_.peek() != '}' && (!scan_.take(',') || !scan_.text(&name) || !scan_.take(':'))) return false;
  if (result && scan_.peek() == 0) return scan_.take('[');
  result = result && (name == "changed" || name == "error" || scan_.peek() == '[');
  scan_.go_back(start);
  if (!result) return row(r);
  place_ = Place::result;
  return scan_.take('{');
}

bool JsonReader::step_result() {
  Bytes name;
  if (scan_.peek() == '}') {
    place_ = Place::top;
    return scan_.take('}');
  }
  if ((!first_ && !scan_.take(',')) || !scan_.text(&name) || !scan_.take(':')) return false;
  first_ = false;
  if (name == "error") return scan_.fail("the input is the report of a command that failed");
  if (name != "rows" || scan_.peek() != '[') return scan_.skip();
  place_ = Place::rows;
  in_result_ = first_ = true;
  return scan_.take('[');
}

bool JsonReader::row(Record* r) {
  r->fields.clear();
  r->names.clear();
  if (!scan_.take('{')) return false;
  const std::size_t start = scan_.at() - 1;
  while (scan_.peek() != '}') {
    Bytes name;
    TextField f;
    if ((!r->names.empty() && !scan_.take(',')) || !scan_.text(&name) || !scan_.take(':') || !value(name, &f))
      return false;
    if (!add_field(r, f)) return scan_.fail(problem_.c_str());
    r->names.push_back(name);
  }
  scan_.take('}');
  r->raw = scan_.since(start);
  if (r->fields.empty()) problem_ = "the object is empty";
  return true;
}

bool JsonReader::value(Bytes name, TextField* f) {
  const char c = scan_.peek();
  if (c == '"') return scan_.text(&f->text);
  const std::size_t start = scan_.at();
  if (!scan_.skip()) return false;
  const Bytes all = scan_.since(start);
  if (c != '{' && c != '[') {
    f->text = all;
    if (all == "null") f->kind = TextField::Kind::null;
    if (all == "true" || all == "false") f->text = all == "true" ? "1" : "0";
    return true;
  }
  Bytes member;
  inner_.begin(all, 0);
  if (all.find('\\') == Bytes::npos && inner_.take('{') && inner_.text(&member) &&
      (member == "bytes" || member == "long_value") && inner_.take(':') && inner_.text(&f->text) && inner_.take('}')) {
    f->kind = member == "bytes" ? TextField::Kind::hex : TextField::Kind::reference;
    return true;
  }
  problem_ = "the value of '" + std::string(name) + "' is an " + (c == '{' ? "object" : "array");
  return true;
}

void put_json(std::string* out, Bytes text) {
  if (is_utf8(text)) return text::quote_json(out, text);
  *out += "{\"bytes\":\"";
  store::put_hex(text, out);
  *out += "\"}";
}

}  // namespace ndb::loading
