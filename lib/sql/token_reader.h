#pragma once
#include "base/text.h"
#include "sql/tokens.h"

namespace ndb::sql {

// What an item in parentheses holds; of any other item, nothing.
inline std::string inside(const std::string& item) {
  return item.size() > 1 && item.front() == '(' && item.back() == ')' ? item.substr(1, item.size() - 2) : "";
}

// Walks over the tokens of a statement, which must outlive the reader.
class TokenReader {
 public:
  explicit TokenReader(std::string_view statement) : all_(tokens(statement)) {
    while (!all_.empty() && all_.back().text == ";") all_.pop_back();
  }
  bool at_end() const { return at_ >= all_.size(); }
  bool is(std::string_view word) const { return !at_end() && same_name(all_[at_].text, word); }
  // The next token, or one behind it; an empty sign behind the last.
  Token peek(std::size_t ahead = 0) const {
    return at_ + ahead < all_.size() ? all_[at_ + ahead] : Token{Token::Kind::sign, {}};
  }
  bool is_string() const { return peek().kind == Token::Kind::string || peek().text.starts_with('"'); }
  bool take(std::string_view word) {
    if (!is(word)) return false;
    at_++;
    return true;
  }
  bool take(std::initializer_list<std::string_view> words) {
    const std::size_t before = at_;
    for (const std::string_view w : words) {
      if (!take(w)) return at_ = before, false;
    }
    return true;
  }
  // A name, perhaps behind that of a schema.
  std::string name() {
    std::string n = at_end() ? std::string() : unquoted(std::string(all_[at_++].text));
    if (at_ + 1 < all_.size() && all_[at_].text == ".") {
      n = unquoted(std::string(all_[at_ + 1].text));
      at_ += 2;
    }
    return n;
  }
  // The next token as it stands; of an opening parenthesis, everything up to the closing one.
  std::string item() {
    const std::size_t begin = at_;
    for (int depth = 0; !at_end() && (at_ == begin || depth > 0); at_++) depth += is("(") - is(")");
    return text(begin, at_);
  }
  // The rest, split at its commas.
  std::vector<std::string> list() {
    std::vector<std::string> all;
    do {
      const std::size_t begin = at_;
      while (!at_end() && !is(",")) item();
      all.push_back(text(begin, at_));
    } while (take(","));
    return all;
  }
  std::string rest() const { return text(at_, all_.size()); }

 private:
  std::string text(std::size_t from, std::size_t to) const {
    return from >= to ? std::string() : std::string(all_[from].text.begin(), all_[to - 1].text.end());
  }

  std::vector<Token> all_;
  std::size_t at_ = 0;
};

}  // namespace ndb::sql
