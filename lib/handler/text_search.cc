#include "handler/text_search.h"

#include <algorithm>
#include <cmath>
#include <set>

#include "handler/word_postings.h"

namespace ndb::handler {
namespace {

constexpr std::size_t kTextsReadTogether = 32;

// Whether all wanted words lie among `distance` adjacent ones.
bool has_words_near(const std::vector<std::string>& words, const std::vector<std::string>& wanted,
                    std::uint64_t distance) {
  std::vector<std::size_t> behind(wanted.size(), 0);  // the last place of each, plus 1
  for (std::size_t at = 1; at <= words.size(); at++) {
    for (std::size_t i = 0; i < wanted.size(); i++) behind[i] = words[at - 1] == wanted[i] ? at : behind[i];
    if (const std::size_t first = std::ranges::min(behind); first != 0 && at - first < distance) return true;
  }
  return false;
}

// For integers, this is their order, and usually that of their insertion.
bool comes_first(Bytes a, Bytes b) {
  return a.size() != b.size()
             ? a.size() < b.size()
             : std::lexicographical_compare(a.rbegin(), a.rend(), b.rbegin(), b.rend(), std::less<unsigned char>());
}

}  // namespace

TextSearch::TextSearch(CommittedRows rows, const client::Table& table, std::size_t index,
                       std::function<bool()> interrupted)
    : rows_(std::move(rows)),
      table_(table),
      words_(table.fulltext().at(index)),
      index_(table.definition().fulltext.at(index)),
      rules_(table.definition(), index_),
      interrupted_(std::move(interrupted)) {}

// The first required term keeps all its rows; each further one narrows them.
void TextSearch::Found::combine(char sign, const Matches& more) {
  const float step = sign == '>' ? 1.0F : sign == '<' || sign == '~' ? -1.0F : 0.0F;
  Matches narrowed;
  for (const auto& [key, match] : more) {
    const auto known = rows.find(key);
    const bool is_new = known == rows.end();
    if (sign == '-' && !is_new) rows.erase(known);
    if (sign == '-' || (is_new && (sign == '~' || (sign == '+' && has_required)))) continue;
    Match& result = rows.try_emplace(key, Match{match.bonus}).first->second;
    const float gain = sign == '+' && !is_new ? match.bonus : step;
    result.bonus = std::clamp(result.bonus + gain, -1.0F, 1.0F);
    for (const WordList* word : match.words) {
      if (std::ranges::count(result.words, word) == 0) result.words.push_back(word);
    }
    if (sign == '+') narrowed.insert(rows.extract(key));
  }
  if (sign == '+') rows = std::move(narrowed);
  has_required = has_required || sign == '+';
}

Result<const TextSearch::WordList*> TextSearch::list_of(const std::string& key, bool is_prefix) {
  const auto [at, is_new] = lists_.try_emplace({key, is_prefix});
  WordList& found = at->second;
  if (!is_new) return &found;
  std::unordered_map<Bytes, std::string> first_words;  // of a prefix, a row counts the first in their order
  const Failure failure = each_posting(rows_, words_, {key, is_prefix}, interrupted_, [&](const Posting& posting) {
    found.entries++;
    const auto [row, is_first] = found.rows.try_emplace(std::string(posting.row_key), posting.count);
    if (!is_prefix) return;
    std::string& first = first_words[row->first];
    if (!is_first && first < posting.word) return;
    first = posting.word;
    row->second = posting.count;
  });
  if (failure) return failure;
  return &found;
}

Result<TextSearch::Matches> TextSearch::match_word(const std::string& key, bool is_prefix) {
  const auto list = list_of(key, is_prefix);
  if (!list) return list.failure();
  Matches matches;
  for (const auto& [row, count] : (*list)->rows) matches[row].words = {*list};
  return matches;
}

Failure TextSearch::read_texts(const Matches& rows,
                               const std::function<void(const std::string& key, const Texts&)>& each) {
  for (auto next = rows.begin(); next != rows.end();) {
    std::vector<std::string> keys;
    for (; next != rows.end() && keys.size() < kTextsReadTogether; ++next) keys.push_back(next->first);
    const auto images = interrupted_() ? Error::cancelled : rows_.read_keys(table_, keys);
    if (!images) return images.failure();
    for (std::size_t i = 0; i < keys.size(); i++) {
      Texts texts;
      for (const std::uint16_t column : index_.columns) {
        const store::Value v = (*images)[i].empty() ? store::Value() : table_.shape().get((*images)[i], column);
        std::string& text = texts.emplace_back(v.is_null() || v.reference ? Bytes() : v.bytes);
        if (Failure f = v.reference ? rows_.read_value(table_, v, [&](Bytes piece) { text += piece; }) : Failure{})
          return f;
      }
      each(keys[i], texts);
    }
  }
  return {};
}

bool TextSearch::continues_with(Bytes text, std::span<const std::string> keys) const {
  store::Word word;
  return std::ranges::all_of(keys, [&](const std::string& key) {
    return rules_.next_word(&text, &word) &&
           (rules_.key_of(word.text) == key || (lower_case_ && rules_.key_of(lower_case_(word.text)) == key));
  });
}

// A phrase lies within one column, but words are near each other across columns.
bool TextSearch::has_phrase(const Texts& texts, const std::vector<std::string>& keys, std::uint64_t distance) const {
  std::vector<std::string> words;
  for (Bytes text : texts) {
    for (store::Word word; rules_.next_word(&text, &word);) {
      std::string key = rules_.key_of(word.text);
      if (distance == 0 && key == keys.front() && continues_with(text, std::span(keys).subspan(1))) return true;
      if (distance != 0) words.push_back(std::move(key));
    }
  }
  return distance != 0 && has_words_near(words, keys, distance);
}

// The index names the rows that have all its words, and their texts decide. It begins with its first indexed word.
Result<TextSearch::Matches> TextSearch::match_phrase(const TextTerm& term) {
  Found candidates;
  std::vector<std::string> keys;
  for (const store::Word& word : term.words) {
    const std::string key = rules_.key_of(word.text);
    const bool is_indexed = rules_.is_indexed(word, key);
    if (is_indexed || (!keys.empty() && term.distance == 0)) keys.push_back(key);
    if (!is_indexed) continue;
    auto rows = match_word(key, false);
    if (!rows) return rows;
    candidates.combine('+', *rows);
  }
  if (keys.size() < 2) return std::move(candidates.rows);
  Matches matches;
  const Failure failure = read_texts(candidates.rows, [&](const std::string& key, const Texts& texts) {
    if (has_phrase(texts, keys, term.distance)) matches[key] = candidates.rows.at(key);
  });
  return failure ? Result<Matches>(failure) : std::move(matches);
}

Failure TextSearch::apply(const TextTerm& term, Found* found) {
  const auto combine = [&](const Result<Matches>& rows) {
    if (rows) found->combine(term.sign, *rows);
    return rows.failure();
  };
  if (term.kind == TextTerm::Kind::phrase) return combine(match_phrase(term));
  if (term.kind == TextTerm::Kind::group) return term.terms.empty() ? Failure{} : combine(match_all(term.terms));
  for (const store::Word& word : term.words) {
    if (Failure f = combine(match_word(rules_.key_of(word.text), term.is_prefix && &word == &term.words.back())))
      return f;
  }
  return {};
}

// Required terms wait for the optional ones, and excluded terms for both. But as in InnoDB, none waits beyond the next
// group, and a term of several words does not wait at all.
Result<TextSearch::Matches> TextSearch::match_all(const std::vector<TextTerm>& terms) {
  const auto is_group = [](const TextTerm& t) { return t.kind == TextTerm::Kind::group; };
  const auto turn_of = [](const TextTerm& t) {
    return t.kind == TextTerm::Kind::words && t.words.size() > 1 ? 0 : t.sign == '+' ? 1 : t.sign == '-' ? 2 : 0;
  };
  Found found;
  for (auto begin = terms.begin(), end = begin; begin != terms.end(); begin = end) {
    end = std::find_if(begin + 1, terms.end(), is_group);
    for (int turn = 0; turn < 3; turn++) {
      for (auto term = begin; term != end; ++term) {
        if (Failure f = turn_of(*term) == turn ? apply(*term, &found) : Failure{}) return f;
      }
    }
  }
  return std::move(found.rows);
}

Failure TextSearch::expand(Matches* rows) {
  std::vector<std::string> keys;
  const auto add_keys = [&](const std::string&, const Texts& texts) {
    for (const std::string& text : texts) rules_.add_keys(text, &keys);
  };
  if (Failure f = read_texts(*rows, add_keys)) return f;
  Found found{std::move(*rows)};
  for (const store::CountedWord& word : store::WordRules::counted(std::move(keys))) {
    if (lists_.contains({word.key, false})) continue;
    auto more = match_word(word.key, false);
    if (!more) return more.failure();
    found.combine(' ', *more);
  }
  *rows = std::move(found.rows);
  return {};
}

Result<std::vector<TextSearch::Hit>> TextSearch::run(Bytes query, Mode mode, double table_rows) {
  constexpr double kRatioOfCommonWord = 1.0001;  // which every row has; its rank must not be 0
  const auto terms = parse_text_query(query, mode == Mode::boolean, rules_);
  auto rows = terms ? match_all(*terms) : terms.failure();
  if (Failure f = rows && mode == Mode::expanded ? expand(&*rows) : rows.failure()) return f;
  std::vector<Hit> hits;
  for (const auto& [key, match] : *rows) {
    Hit& hit = hits.emplace_back(Hit{key, match.bonus});
    for (const WordList* word : match.words) {
      const double ratio = std::max(table_rows, 1.0) / static_cast<double>(word->entries);
      const double idf = std::log10(ratio == 1 ? kRatioOfCommonWord : ratio);
      hit.rank += static_cast<float>(word->rows.at(key) * idf * idf);
    }
    if (hit.rank == 0) hit.rank = std::numeric_limits<float>::epsilon();  // SQL would take the row for no match
  }
  std::ranges::sort(
      hits, [](const Hit& a, const Hit& b) { return a.rank != b.rank ? a.rank > b.rank : comes_first(a.key, b.key); });
  return hits;
}

}  // namespace ndb::handler
