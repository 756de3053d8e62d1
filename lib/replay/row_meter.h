// Measures the rows of a backup before they are restored, as images and as data nodes will keep them.
#pragma once
#include <unordered_set>

#include "replay/restoration.h"
#include "store/row_packer.h"
#include "store/words.h"

namespace ndb::restore {

class RowMeter {
 public:
  // REQUIRES: the definition is valid, and outlives this.
  RowMeter(const meta::Table& t, Restored* sums);

  Failure add(Bytes image);

 private:
  void add_words(Bytes image, const meta::FullTextIndex& index, const store::WordRules& rules);

  const meta::Table& table_;
  store::RowShape shape_;
  store::RowPacker packer_;
  std::vector<store::WordRules> rules_;     // by full-text index
  std::unordered_set<std::uint64_t> seen_;  // hashes of words
  Restored& sums_;
};

}  // namespace ndb::restore
