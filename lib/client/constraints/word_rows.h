// The rows that a row has in the table of a full-text index (meta/word_table.h), as operations.
#pragma once
#include <functional>
#include <map>

#include "store/row.h"
#include "store/words.h"

namespace ndb::client {

struct Derivation;

class WordRows {
 public:
  // REQUIRES: the index outlives this.
  WordRows(const meta::Table& owner, const meta::FullTextIndex& index, const meta::Table& hidden);

  const std::vector<std::uint16_t>& columns() const { return index_.columns; }

  using WholeText = std::function<Bytes(Bytes reference)>;  // of a value in parts
  // Turns the rows of one image into those of another. An empty image: there is no such row.
  void change(const store::RowShape& owner, Bytes before, Bytes now, const WholeText& whole, Derivation& to) const;
  bool differ(const store::RowShape& owner, Bytes before, Bytes now) const;  // false: change() would add nothing

 private:
  std::vector<store::CountedWord> words_of(const store::RowShape& owner, Bytes image, const WholeText& whole) const;
  using Rows = std::map<std::string, std::string>;  // of the hidden table: their keys and images
  Rows rows_of(const store::RowShape& owner, Bytes image, const WholeText& whole) const;
  void add(Bytes key, Bytes image, Derivation& to) const;  // without an image, it removes the row

  const meta::FullTextIndex& index_;
  store::WordRules rules_;
  store::RowShape shape_;
  bool has_lists_;
};

}  // namespace ndb::client
