#include "engine/postings.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <ranges>

#include "base/hash.h"
#include "base/work.h"

namespace ndb::store {
namespace {

constexpr std::size_t kBlockRoom = Postings::kBlockBytes - sizeof(Row), kHashBytes = sizeof(std::uint32_t);
constexpr std::uint64_t kPostingUnits = 4, kBehindHashes = std::uint64_t{1} << 32;
static_assert(kBlockRoom / kHashBytes <= UINT8_MAX);

// A word as runs have it.
class ShortWord {
 public:
  static constexpr std::size_t kKeptBytes = Postings::kWordBytesMax - sizeof(std::uint32_t);
  explicit ShortWord(Bytes word) : view_(word) {
    if (word.size() < bytes_.size()) return;
    word.copy(bytes_.data(), kKeptBytes);
    save(&bytes_[kKeptBytes], static_cast<std::uint32_t>(block_hash(word)));
    view_ = {bytes_.data(), bytes_.size()};
  }
  ShortWord(const ShortWord&) = delete;
  ShortWord& operator=(const ShortWord&) = delete;
  Bytes view() const { return view_; }

 private:
  std::array<char, Postings::kWordBytesMax> bytes_{};
  Bytes view_;
};

struct PostingRun {
  Bytes word, hashes;

  static PostingRun take(Reader& block) {
    const Bytes word = block.raw(block.u8());
    return {word, block.raw(block.u8() * kHashBytes)};
  }
  static std::size_t head_bytes(Bytes word) { return word.size() + 2; }
  std::size_t size() const { return hashes.size() / kHashBytes; }
  std::uint32_t operator[](std::size_t i) const { return load<std::uint32_t>(hashes.data() + i * kHashBytes); }
  std::size_t count_below(std::uint32_t hash) const {
    const auto places = std::views::iota(0UZ, size());
    const auto first = std::ranges::partition_point(places, [&](std::size_t i) { return (*this)[i] < hash; });
    return static_cast<std::size_t>(first - places.begin());
  }
};

// Puts the bytes in the place of so many others.
void splice(Row& block, std::size_t at, std::size_t removed, Bytes added) {
  std::memmove(block.image() + at + added.size(), block.image() + at + removed, block.bytes - at - removed);
  added.copy(block.image() + at, added.size());
  block.bytes = static_cast<std::uint16_t>(block.bytes - removed + added.size());
}

// Collects the smallest of some hashes, which come in any order.
class SmallestHashes {
 public:
  SmallestHashes(std::size_t most, std::vector<std::uint32_t>* all) : most_(most), all_(*all) { all_.clear(); }

  std::uint64_t end() const { return end_; }  // it has all that were offered below this one
  void add(const PostingRun& run, std::uint32_t from) {
    for (std::size_t i = run.count_below(from); i < run.size() && run[i] < end_; i++) all_.push_back(run[i]);
    if (all_.size() > 2 * most_) trim();
  }
  void trim() {
    work::add(all_.size() / 4);
    std::ranges::sort(all_);
    all_.erase(std::ranges::unique(all_).begin(), all_.end());
    if (all_.size() <= most_) return;
    end_ = all_[most_];
    all_.resize(most_);
  }

 private:
  std::size_t most_;
  std::vector<std::uint32_t>& all_;
  std::uint64_t end_ = kBehindHashes;
};

}  // namespace

// Where a posting is in a block, or where it belongs.
struct Postings::Place {
  std::size_t run = 0, hash = 0;  // offsets
  std::size_t run_size = 0;       // 0: the block lacks the word
  bool exists = false;
};

Postings::~Postings() {
  while (drop_some()) {
  }
}

// ---- blocks

Postings::Place Postings::place_in(Bytes block, const Posting& posting) {
  for (Reader runs(block); runs.left() > 0;) {
    const std::size_t at = block.size() - runs.left();
    const PostingRun run = PostingRun::take(runs);
    const int order = run.word.compare(posting.word);
    if (order < 0) continue;
    if (order > 0) return {.run = at};
    const std::size_t below = run.count_below(posting.hash);
    return {.run = at,
            .hash = at + PostingRun::head_bytes(run.word) + below * kHashBytes,
            .run_size = run.size(),
            .exists = below < run.size() && run[below] == posting.hash};
  }
  return {.run = block.size()};
}

void Postings::decode(Bytes block, std::vector<Posting>* to) {
  for (Reader runs(block); runs.left() > 0;) {
    const PostingRun run = PostingRun::take(runs);
    for (std::size_t i = 0; i < run.size(); i++) to->push_back({run.word, run[i]});
  }
}

// Their words may lie in the block.
void Postings::encode(std::span<const Posting> postings, Row& block) {
  work::add(postings.size() / 8);
  Writer w;
  const auto same_word = [](const Posting& a, const Posting& b) { return a.word == b.word; };
  for (const auto& run : postings | std::views::chunk_by(same_word)) {
    w.u8(static_cast<std::uint8_t>(run.front().word.size()));
    w.raw(run.front().word);
    w.u8(static_cast<std::uint8_t>(run.size()));
    for (const Posting& posting : run) w.u32(posting.hash);
  }
  NDB_CHECK(w.size() <= kBlockRoom);
  splice(block, 0, block.bytes, w.view());
}

bool Postings::add_block(const Posting& bound, std::span<const Posting> postings) {
  const RowRef ref = slab_.allocate(kBlockBytes);
  if (ref == 0) return false;
  encode(postings, *slab_.at(ref) = Row{});
  blocks_.emplace(Bound{std::string(bound.word), bound.hash}, ref);
  return true;
}

void Postings::free_block(Blocks::const_iterator block) {
  slab_.free(block->second);
  blocks_.erase(block);
}

bool Postings::split(Blocks::const_iterator block) {
  Row& row = row_of(block);
  std::vector<Posting> all;
  decode(row.view(), &all);
  NDB_CHECK(all.size() >= 2);
  const char* const middle = row.image() + row.bytes / 2;
  std::size_t kept = 1;
  for (std::size_t in_run = 1; kept + 1 < all.size(); kept++) {
    in_run = all[kept].word == all[kept - 1].word ? in_run + 1 : 1;
    if (all[kept].word.end() + in_run * kHashBytes >= middle) break;
  }
  if (!add_block(all[kept], std::span(all).subspan(kept))) return false;
  encode(std::span(all).first(kept), row);
  return true;
}

// With a neighbour, if that leaves room for further postings.
void Postings::join(Blocks::const_iterator block) {
  const bool is_empty = row_of(block).bytes == 0;
  if (blocks_.size() == 1) return is_empty ? free_block(block) : void();
  const auto left = std::next(block) == blocks_.end() ? std::prev(block) : block;
  const auto right = std::next(left);
  if (!is_empty && std::size_t{row_of(left).bytes} + row_of(right).bytes > kBlockRoom * 3 / 4) return;
  std::vector<Posting> all;
  decode(row_of(left).view(), &all);
  decode(row_of(right).view(), &all);
  encode(all, row_of(left));
  free_block(right);
}

// ---- changing

// False: there is no memory.
bool Postings::insert(const Posting& posting) {
  work::add(kPostingUnits);
  if (blocks_.empty() && !add_block({}, {})) return false;
  const auto block = block_of(posting);
  Row& row = row_of(block);
  Place place = place_in(row.view(), posting);
  if (place.exists) return true;
  const std::size_t head = PostingRun::head_bytes(posting.word);
  if (row.bytes + kHashBytes + (place.run_size == 0 ? head : 0) > kBlockRoom) return split(block) && insert(posting);
  if (place.run_size == 0) {
    std::array<char, kWordBytesMax + 2> bytes{};
    bytes[0] = static_cast<char>(posting.word.size());
    posting.word.copy(&bytes[1], posting.word.size());
    splice(row, place.run, 0, {bytes.data(), head});
    place.hash = place.run + head;
  }
  splice(row, place.hash, 0, {reinterpret_cast<const char*>(&posting.hash), kHashBytes});
  row.image()[place.run + head - 1] = static_cast<char>(place.run_size + 1);
  return true;
}

void Postings::erase(const Posting& posting) {
  work::add(kPostingUnits);
  if (blocks_.empty()) return;
  const auto block = block_of(posting);
  Row& row = row_of(block);
  const Place place = place_in(row.view(), posting);
  if (!place.exists) return;
  const std::size_t head = PostingRun::head_bytes(posting.word);
  row.image()[place.run + head - 1] = static_cast<char>(place.run_size - 1);
  splice(row, place.hash, kHashBytes, {});
  if (place.run_size == 1) splice(row, place.run, head, {});
  if (row.bytes < kBlockRoom / 3) join(block);
}

void Postings::add(Bytes list, std::uint32_t hash) {
  Reader words(list);
  for (ListedWord word; is_complete_ && next_word(words, &word);)
    is_complete_ = insert({ShortWord(word.key).view(), hash});
}

void Postings::remove(Bytes list, std::uint32_t hash) {
  Reader words(list);
  for (ListedWord word; next_word(words, &word);) erase({ShortWord(word.key).view(), hash});
}

// ---- finding

std::optional<std::uint64_t> Postings::find(const SoughtWord& sought, std::uint32_t from, std::size_t hashes_max,
                                            std::vector<std::uint32_t>* hashes) const {
  const ShortWord whole(sought.key);
  const SoughtWord word{sought.is_prefix ? sought.key.substr(0, ShortWord::kKeptBytes) : whole.view(),
                        sought.is_prefix};
  const std::uint64_t until_units = work::meter.units + limits::kStepWorkMax / 3;
  SmallestHashes smallest(hashes_max, hashes);
  if (!is_complete_) return std::nullopt;
  for (auto block = blocks_.empty() ? blocks_.end() : block_of({word.key, from}); block != blocks_.end();) {
    if (work::meter.units > until_units) return std::nullopt;
    std::uint64_t runs_read = 0;
    for (Reader runs(row_of(block).view()); runs.left() > 0; runs_read++) {
      if (const PostingRun run = PostingRun::take(runs); word.matches(run.word)) smallest.add(run, from);
    }
    work::add(kPostingUnits + runs_read / 4);
    if (++block == blocks_.end() || !word.matches(block->first.word)) break;
    const Bound& next = block->first;  // a common word fills many blocks
    if (next.hash < from) block = block_of({next.word, from});
    if (next.hash >= smallest.end()) block = block_of({next.word, UINT32_MAX});
  }
  smallest.trim();
  return smallest.end();
}

// ---- as a whole

bool Postings::compact_some(const Compaction& compaction, std::string* place) {
  Reader saved(*place);
  const std::uint32_t hash = saved.u32();
  auto block = blocks_.lower_bound(Posting{saved.raw(saved.left()), hash});
  for (bool is_first = true; block != blocks_.end() && (is_first || !compaction.over()); ++block, is_first = false) {
    work::add(1);
    const RowRef copy = compaction.moves(block->second) ? slab_.copy(block->second) : 0;
    if (copy == 0) continue;
    work::add_bytes(kBlockBytes);
    slab_.free(std::exchange(block->second, copy));
  }
  if (block == blocks_.end()) return false;
  place->assign(reinterpret_cast<const char*>(&block->first.hash), kHashBytes).append(block->first.word);
  return true;
}

bool Postings::drop_some() {
  constexpr std::size_t kBlocksAtOnce = 128;
  const std::size_t count = std::min(blocks_.size(), kBlocksAtOnce);
  work::add(count * kPostingUnits);
  for (std::size_t i = 0; i < count; i++) free_block(std::prev(blocks_.end()));
  return count != 0;
}

}  // namespace ndb::store
