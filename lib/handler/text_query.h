// The query of a full-text search, in InnoDB's two languages.
//
//   natural language   words, and "phrases"
//   boolean mode       also +required, -excluded, >more, <less, ~negated, prefix*, (groups) and "words near" @3
#pragma once
#include <string>
#include <vector>

#include "base/errors.h"
#include "store/words.h"

namespace ndb::handler {

inline constexpr std::size_t kTextQueryBytesMax = std::size_t{1} << 20, kTextQueryDepthMax = 32;

struct TextTerm {
  enum class Kind : std::uint8_t { words, phrase, group };
  Kind kind = Kind::words;
  char sign = ' ';                   // the operator in front of it
  std::vector<store::Word> words{};  // views of the query; "a.b" is one term of two words
  bool is_prefix = false;            // its last word is
  std::uint64_t distance = 0;        // of a phrase: its words lie among so many, in any order; 0 = they are adjacent
  std::vector<TextTerm> terms{};     // of a group
};

// bad_definition: the syntax is wrong, or the query is beyond a limit.
Result<std::vector<TextTerm>> parse_text_query(Bytes query, bool boolean_mode, const store::WordRules& rules);

}  // namespace ndb::handler
