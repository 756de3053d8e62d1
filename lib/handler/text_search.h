// A search in a full-text index, with InnoDB's results. It reads the index as it is committed.
//
// A row's rank is the sum of count * idf * idf over the query's words that it has, where idf = log10(rows of the table
// / rows with the word). The operators >, < and ~ add or subtract 1.
#pragma once
#include <map>
#include <unordered_map>

#include "handler/committed_rows.h"
#include "handler/text_query.h"

namespace ndb::handler {

class TextSearch {
 public:
  enum class Mode : std::uint8_t {
    natural,
    boolean,
    expanded,  // a second search adds all words of the rows that a natural one has found
  };
  struct Hit {
    std::string key;
    float rank = 0;
  };
  // `index`: its place in the table's definition. The table must outlive this.
  TextSearch(CommittedRows rows, const client::Table& table, std::size_t index, std::function<bool()> interrupted);

  // For a collation that minds case. InnoDB still compares the words behind the first of a phrase in lower case.
  void set_lower_case(std::function<std::string(Bytes)> of_word) { lower_case_ = std::move(of_word); }
  Result<std::vector<Hit>> run(Bytes query, Mode mode, double table_rows);  // the best first

 private:
  using Counts = std::unordered_map<std::string, std::uint16_t>;  // by the key of a row
  struct WordList {
    Counts rows;
    std::size_t entries = 0;  // for a prefix, a row counts for each word
  };
  struct Match {
    float bonus = 0;
    std::vector<const WordList*> words{};
  };
  using Matches = std::unordered_map<std::string, Match>;
  struct Found {
    Matches rows;
    bool has_required = false;
    void combine(char sign, const Matches& more);
  };

  Result<const WordList*> list_of(const std::string& key, bool is_prefix);
  Result<Matches> match_word(const std::string& key, bool is_prefix);
  Result<Matches> match_phrase(const TextTerm& term);
  Result<Matches> match_all(const std::vector<TextTerm>& terms);
  Failure apply(const TextTerm& term, Found* found);
  Failure expand(Matches* rows);
  using Texts = std::vector<std::string>;  // of the index's columns
  Failure read_texts(const Matches& rows, const std::function<void(const std::string& key, const Texts&)>& each);
  bool continues_with(Bytes text, std::span<const std::string> keys) const;
  bool has_phrase(const Texts& texts, const std::vector<std::string>& keys, std::uint64_t distance) const;

  CommittedRows rows_;
  const client::Table &table_, &words_;
  const meta::FullTextIndex& index_;
  store::WordRules rules_;
  std::function<bool()> interrupted_;
  std::function<std::string(Bytes)> lower_case_;
  std::map<std::pair<std::string, bool>, WordList> lists_;
};

}  // namespace ndb::handler
