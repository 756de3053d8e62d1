// A part of a statement's tokens, which have to outlive it. Places behind its end hold an empty sign.
#pragma once
#include <algorithm>
#include <span>
#include <vector>

#include "sql/tokens.h"

namespace ndb::sql {

class Phrase {
 public:
  Phrase() = default;
  explicit Phrase(std::span<const Token> all) : all_(all) {}

  std::size_t size() const { return all_.size(); }
  bool empty() const { return all_.empty(); }
  Token operator[](std::size_t i) const { return i < size() ? all_[i] : Token{Token::Kind::sign, {}}; }
  Phrase part(std::size_t begin, std::size_t end = SIZE_MAX) const {
    end = std::min(end, size());
    return Phrase(all_.first(end).subspan(std::min(begin, end)));
  }
  std::string_view text() const {
    return empty() ? std::string_view() : std::string_view(all_.front().text.begin(), all_.back().text.end());
  }

  bool is(std::size_t i, std::string_view word) const { return same_name((*this)[i].text, word); }
  bool is_any(std::size_t i, std::initializer_list<std::string_view> words) const {
    return std::ranges::any_of(words, [&](std::string_view word) { return is(i, word); });
  }
  bool is_name(std::size_t i) const {
    return (*this)[i].kind == Token::Kind::word || (*this)[i].kind == Token::Kind::name;
  }
  std::string name(std::size_t i) const { return unquoted(std::string((*this)[i].text)); }
  bool same_tokens(Phrase other) const {
    return std::ranges::equal(all_, other.all_, [](const Token& a, const Token& b) {
      return a.kind == Token::Kind::string ? a.text == b.text : same_name(a.text, b.text);
    });
  }

  // The place behind this token; behind the closing parenthesis if it is an opening one.
  std::size_t behind(std::size_t i) const {
    int depth = 0;
    do depth += static_cast<int>(is(i, "(")) - static_cast<int>(is(i, ")"));
    while (++i < size() && depth > 0);
    return i;
  }
  std::vector<Phrase> list() const {  // split at the commas outside parentheses
    std::vector<Phrase> items;
    for (std::size_t begin = 0, i = 0; begin < size(); i = behind(i)) {
      if (i < size() && !is(i, ",")) continue;
      items.push_back(part(begin, i));
      begin = i + 1;
    }
    return items;
  }

 private:
  std::span<const Token> all_;
};

}  // namespace ndb::sql
