#include "load/tsv.h"

#include <algorithm>

namespace ndb::loading {

namespace {

struct TsvEscape {
  char letter, character;
};
constexpr TsvEscape kTsvEscapes[] = {{'\\', '\\'}, {'t', '\t'}, {'n', '\n'}, {'r', '\r'},  {'0', '\0'},
                                     {'b', '\b'},  {'f', '\f'}, {'v', '\v'}, {'Z', '\x1a'}};
constexpr std::size_t kWritten = 5;  // the first ones; the others are read only: MySQL and PostgreSQL write them

}  // namespace

std::optional<char> escaped_character(char letter) {
  const auto* e = std::ranges::find(kTsvEscapes, letter, &TsvEscape::letter);
  return e == std::end(kTsvEscapes) ? std::nullopt : std::optional(e->character);
}

std::string unknown_escape(char letter) {
  return "unknown escape sequence: a backslash and '" + shown({&letter, 1}) + "'";
}

RecordReader::State TsvReader::unescape(TextField* f) {
  const std::size_t begin = unescaped_.size();
  for (std::size_t i = 0; i < f->text.size(); i++) {
    char c = f->text[i];
    if (c == '\\') {
      if (++i == f->text.size()) {
        problem_ = "a backslash ends a field";
        return State::broken;
      }
      const auto meant = escaped_character(f->text[i]);
      if (!meant) {
        problem_ = unknown_escape(f->text[i]);
        return State::damaged;
      }
      c = *meant;
    }
    unescaped_ += c;
  }
  f->text = Bytes(unescaped_).substr(begin);
  return State::record;
}

RecordReader::State TsvReader::next(Bytes input, bool last, Record* r, std::size_t* consumed) {
  *consumed = 0;
  while (true) {
    const Bytes rest = input.substr(*consumed);
    const std::size_t end = rest.find('\n');
    if (rest.empty() || (end == Bytes::npos && !last)) return State::more;
    line_++;
    *consumed += end == Bytes::npos ? rest.size() : end + 1;
    if (comment_ != 0 && rest[0] == comment_) continue;
    r->raw = rest.substr(0, end);
    break;
  }
  if (r->raw.ends_with('\r')) r->raw.remove_suffix(1);
  r->line = line_;
  r->fields.clear();
  unescaped_.clear();
  unescaped_.reserve(r->raw.size());  // views into it stay valid
  for (std::size_t at = 0; at <= r->raw.size();) {
    const std::size_t tab = std::min(r->raw.find('\t', at), r->raw.size());
    TextField f{r->raw.substr(at, tab - at), TextField::Kind::text};
    at = tab + 1;
    if (f.text == kTsvNull) {
      f = {{}, TextField::Kind::null};
    } else if (f.text.find('\\') != Bytes::npos) {
      if (const State s = unescape(&f); s != State::record) return s;
    }
    if (!add_field(r, f)) return State::broken;
  }
  return State::record;
}

void put_tsv(std::string* out, Bytes text) {
  for (const char c : text) {
    const auto* e = std::find_if(kTsvEscapes, kTsvEscapes + kWritten, [&](TsvEscape x) { return x.character == c; });
    if (e == kTsvEscapes + kWritten) {
      *out += c;
    } else {
      *out += '\\';
      *out += e->letter;
    }
  }
}

}  // namespace ndb::loading
