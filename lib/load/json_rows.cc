#include "load/json_rows.h"

#include <algorithm>
#include <charconv>

#include "base/saved_text.h"
#include "base/text.h"
#include "base/utf8.h"
#include "store/text.h"

namespace ndb::loading {

namespace {

constexpr int kDepthMax = 100;  // of values that are skipped
constexpr Bytes kBlanks = " \t\r\n";

struct Escape {
  char letter, character;
};
constexpr Escape kEscapes[] = {{'"', '"'},  {'\\', '\\'}, {'n', '\n'}, {'t', '\t'},
                               {'r', '\r'}, {'b', '\b'},  {'f', '\f'}, {'/', '/'}};

bool is_number(Bytes t) {
  const Bytes digits = t.substr(t.starts_with('-') ? 1 : 0, 1);
  double number = 0;
  return !digits.empty() && digits[0] >= '0' && digits[0] <= '9' &&
         std::from_chars(t.data(), t.data() + t.size(), number).ptr == t.data() + t.size();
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

bool JsonScanner::text(Bytes* t) {
  if (!take('"')) return false;
  const std::size_t start = at_;
  while (at_ < input_.size() && input_[at_] != '"' && input_[at_] != '\\' && input_[at_] != '\n') at_++;
  *t = input_.substr(start, at_ - start);
  if (at_ < input_.size() && input_[at_] == '\\') {
    const std::size_t begin = unescaped_.size();
    unescaped_ += *t;
    while (at_ < input_.size() && input_[at_] != '"' && input_[at_] != '\n') {
      if (input_[at_] != '\\')
        unescaped_ += input_[at_++];
      else if (!escape())
        return false;
    }
    *t = Bytes(unescaped_).substr(begin);
  }
  if (at_ == input_.size()) return false;
  if (input_[at_] == '\n') return fail("this is not JSON: a line ends within a string");
  at_++;
  return true;
}

bool JsonScanner::escape() {
  if (input_.size() - at_ < 2) return false;
  const char letter = input_[at_ + 1];
  if (letter != 'u') {
    const auto* e =
        std::find_if(std::begin(kEscapes), std::end(kEscapes), [&](Escape x) { return x.letter == letter; });
    if (e == std::end(kEscapes)) return fail("this is not JSON: an unknown escape sequence");
    unescaped_ += e->character;
    at_ += 2;
    return true;
  }
  std::uint32_t unit[2] = {0, 0};
  for (std::uint32_t& u : unit) {
    const Bytes digits = input_.substr(at_, 6);
    if (digits.size() < 6) return false;
    const bool right = digits.starts_with("\\u") &&
                       std::from_chars(digits.data() + 2, digits.data() + 6, u, 16).ptr == digits.data() + 6;
    if (!right || (&u == unit + 1 && (u < 0xdc00 || u > 0xdfff)))
      return fail("half of a surrogate pair is no character");
    at_ += 6;
    if (u < 0xd800 || u > 0xdfff) {
      append_code_point(u, &unescaped_);
      return true;
    }
    if (u >= 0xdc00 && &u == unit) return fail("half of a surrogate pair is no character");
  }
  append_code_point(0x10000 + ((unit[0] - 0xd800) << 10) + (unit[1] - 0xdc00), &unescaped_);
  return true;
}

bool JsonScanner::word(Bytes* t) {
  if (peek() == 0) return false;
  const std::size_t end = input_.find_first_of(",}] \t\r\n", at_);
  if (end == Bytes::npos) return false;
  *t = input_.substr(at_, end - at_);
  if (*t != "true" && *t != "false" && *t != "null" && !is_number(*t)) return fail("this is not JSON: no value");
  at_ = end;
  return true;
}

bool JsonScanner::skip(int depth) {
  const char open = peek();
  Bytes ignored;
  if (open == '"') return text(&ignored);
  if (open != '{' && open != '[') return word(&ignored);
  if (depth == kDepthMax) return fail("values are nested too deeply");
  const char close = open == '{' ? '}' : ']';
  at_++;
  for (bool first = true; peek() != close; first = false) {
    if (!first && !take(',')) return false;
    if (open == '{' && (!text(&ignored) || !take(':'))) return false;
    if (!skip(depth + 1)) return false;
  }
  at_++;
  return true;
}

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
  if (c != '{' && c != '[') {
    if (!scan_.word(&f->text)) return false;
    if (f->text == "null") f->kind = TextField::Kind::null;
    if (f->text == "true" || f->text == "false") f->text = f->text == "true" ? "1" : "0";
    return true;
  }
  const std::size_t start = scan_.at();
  if (!scan_.skip()) return false;
  const Bytes all = scan_.since(start);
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
  if (!is_utf8(text)) {
    *out += "{\"bytes\":\"";
    store::put_hex(text, out);
    *out += "\"}";
    return;
  }
  *out += '"';
  for (const char c : text) {
    const auto u = static_cast<unsigned char>(c);
    if (c == '"' || c == '\\') {
      *out += '\\';
      *out += c;
    } else if (c == '\n') {
      *out += "\\n";
    } else if (u < 0x20 || u == 0x7f) {
      *out += "\\u00";
      put_hex_digits({&c, 1}, out);
    } else {
      *out += c;
    }
  }
  *out += '"';
}

}  // namespace ndb::loading
