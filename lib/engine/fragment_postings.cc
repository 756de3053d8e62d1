// What a fragment does for rows that hold lists of words (postings.h).
#include "engine/fragment.h"

namespace ndb::store {

void Fragment::index_words(std::uint16_t column) {
  NDB_CHECK(index_.entries() == 0);
  postings_ = std::make_unique<Postings>(slab_);
  words_column_ = column;
  has_extras_ = true;
}

Bytes Fragment::words_of(RowRef ref) const { return shape_.stored(image(ref), words_column_); }

[[gnu::noinline]] void Fragment::add_postings(RowRef ref, std::uint64_t hash) {
  postings_->add(words_of(ref), meta::index_hash(hash));
}

[[gnu::noinline]] void Fragment::remove_postings(RowRef ref, std::uint64_t hash) {
  postings_->remove(words_of(ref), meta::index_hash(hash));
  index_.find(meta::index_hash(hash), [&](RowRef other) {  // a row with the same hash may have shared some
    if (other != ref && row(other)->committed()) add_postings(other, hash);
    return false;
  });
}

std::optional<HashRange> Fragment::scan_for(std::uint16_t column, const SoughtWord& word, std::uint32_t from,
                                            std::vector<RowRef>& out, std::size_t rows_max) {
  if (postings_ == nullptr || column != words_column_) return std::nullopt;
  std::vector<std::uint32_t> hashes;
  const std::optional<std::uint64_t> to = postings_->find(word, from, std::max<std::size_t>(rows_max, 1), &hashes);
  if (!to) return std::nullopt;
  work::add(hashes.size());
  found_.clear();
  for (const std::uint32_t hash : hashes) index_.prefetch(hash);
  for (const std::uint32_t hash : hashes) {
    index_.find(hash, [&](RowRef ref) {
      found_.push_back({hash, ref});
      return false;
    });
  }
  append_committed(out);
  return HashRange{from, *to};
}

}  // namespace ndb::store
