#include "handler/text_query.h"

#include <charconv>

#include "base/text.h"

namespace ndb::handler {
namespace {

class TextQueryParser {
 public:
  TextQueryParser(Bytes query, bool boolean_mode, const store::WordRules& rules)
      : rest_(query), signs_(boolean_mode ? "*()+-<>~@" : ""), rules_(rules) {
    advance();
  }

  Result<std::vector<TextTerm>> terms(std::size_t depth) {
    if (depth > kTextQueryDepthMax)
      return {Error::bad_definition, fmt::format("a search has at most {} levels of parentheses", kTextQueryDepthMax)};
    std::vector<TextTerm> all;
    while (depth == 0 ? kind_ != kEnd : kind_ != ')') {
      TextTerm& term = all.emplace_back();
      if (Bytes("+-<>~").find(kind_) != Bytes::npos) term.sign = kind_, advance();
      if (Failure f = kind_ == '(' ? group(&term, depth) : kind_ == kPhrase ? phrase(&term) : words(&term)) return f;
    }
    return all;
  }

 private:
  static constexpr char kEnd = '$', kWords = 'w', kPhrase = '"';  // the other tokens are signs

  void advance() {
    for (kind_ = kEnd; !rest_.empty() && kind_ == kEnd; rest_.remove_prefix(text_.size())) {
      const char first = rest_.front();
      const std::size_t close = first == '"' ? rest_.find_first_of("\"\n", 1) : Bytes::npos;
      text_ = rest_.substr(0, 1);
      if (close != Bytes::npos && rest_[close] == '"') {
        kind_ = kPhrase, text_ = rest_.substr(0, close + 1);
      } else if (signs_.find(first) != Bytes::npos) {
        kind_ = first;
      } else if (Bytes("\" \n%").find(first) == Bytes::npos) {
        text_ = rest_.substr(0, rest_.find_first_of(signs_.empty() ? "\" \n%" : "\" \n%*()+-<>~@"));
        kind_ = text_ == "*" ? '*' : text_.find_first_not_of('\t') == Bytes::npos ? kEnd : kWords;
      }
    }
  }

  Failure unexpected() const {
    return {Error::bad_definition, kind_ == kEnd ? "syntax error, unexpected end of the search"
                                                 : fmt::format("syntax error, unexpected '{:.64}'", text_)};
  }

  Failure group(TextTerm* term, std::size_t depth) {
    advance();
    auto inner = terms(depth + 1);
    if (!inner) return inner.failure();
    term->kind = TextTerm::Kind::group;
    term->terms = std::move(*inner);
    advance();
    return {};
  }

  Failure phrase(TextTerm* term) {
    Bytes text = text_;
    term->kind = text.size() == 2 ? TextTerm::Kind::words : TextTerm::Kind::phrase;
    for (store::Word word; rules_.next_word(&text, &word);) term->words.push_back(word);
    advance();
    if (kind_ != '@') return {};
    advance();
    if (kind_ != kWords || text_.find_first_not_of("0123456789") != Bytes::npos) return unexpected();
    std::from_chars(text_.data(), text_.data() + text_.size(), term->distance);
    advance();
    return {};
  }

  Failure words(TextTerm* term) {
    while (kind_ == '*') advance();
    if (kind_ != kWords) return unexpected();
    Bytes text = text_;
    for (store::Word word; rules_.next_word(&text, &word);) {
      if (!rules_.is_too_long(word) && (term->words.empty() || !rules_.is_too_short(word))) term->words.push_back(word);
    }
    advance();
    term->is_prefix = kind_ == '*';
    if (term->is_prefix) advance();
    return {};
  }

  Bytes rest_;
  const Bytes signs_;
  const store::WordRules& rules_;
  char kind_ = kEnd;
  Bytes text_;
};

}  // namespace

Result<std::vector<TextTerm>> parse_text_query(Bytes query, bool boolean_mode, const store::WordRules& rules) {
  if (query.size() > kTextQueryBytesMax)
    return {Error::bad_definition, fmt::format("a search has at most {} bytes", kTextQueryBytesMax)};
  return TextQueryParser(query, boolean_mode, rules).terms(0);
}

}  // namespace ndb::handler
