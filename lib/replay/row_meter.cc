#include "replay/row_meter.h"

#include "meta/word_table.h"
#include "store/word_list.h"

namespace ndb::restore {

RowMeter::RowMeter(const meta::Table& t, Restored* sums)
    : table_(t),
      shape_(*store::RowShape::make(t)),
      packer_(shape_, store::RowPacker::Packs::worthwhile, store::columns_to_compress(t, t)),
      sums_(*sums) {
  for (const meta::FullTextIndex& index : t.fulltext) rules_.emplace_back(t, index);
}

Failure RowMeter::add(Bytes image) {
  if (table_.purpose != meta::Purpose::side) sums_.rows++;
  sums_.bytes += image.size();
  const bool may_pack = image.size() >= shape_.image_bytes_min() && packer_.may_pack(image);
  if ((!may_pack && rules_.empty()) || !shape_.valid_image(image)) return {};
  if (may_pack) sums_.saved_bytes += image.size() - packer_.pack(image).size();
  for (std::size_t i = 0; i < rules_.size(); i++) add_words(image, table_.fulltext[i], rules_[i]);
  return {};
}

// It leaves out the values that are stored in parts.
void RowMeter::add_words(Bytes image, const meta::FullTextIndex& index, const store::WordRules& rules) {
  constexpr std::size_t kBesideList = 56, kPostingBytes = 6, kRunBytesMax = 26, kSeenMax = 1U << 20;
  std::vector<std::string> keys;
  for (const std::uint16_t column : index.columns) {
    const store::Value text = shape_.get(image, column);
    if (!text.is_null() && !text.reference) rules.add_keys(text.bytes, &keys);
  }
  std::size_t list_bytes = 0;
  for (const store::CountedWord& word : store::WordRules::counted(std::move(keys))) {
    list_bytes += store::ListedWord{word.key}.bytes();
    const bool is_new = seen_.size() < kSeenMax && seen_.insert(block_hash(word.key)).second;
    sums_.word_bytes += kPostingBytes + (is_new ? std::min(word.key.size() + 2, kRunBytesMax) * 3 / 2 : 0);
  }
  const std::size_t lists = (list_bytes + meta::kWordListBytesMax - 1) / meta::kWordListBytesMax;
  sums_.word_bytes += list_bytes + lists * kBesideList;
}

}  // namespace ndb::restore
