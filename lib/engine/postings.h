// The inverted index of one fragment replica of a table of word lists (meta/word_table.h). A *posting* is a word, and
// the hash of a row that has it. With them, a scan for a word passes over the other rows. Like the ordered indexes,
// they are derived from the committed rows, and are not stored.
//
// The postings lie in ascending order in *blocks*, slots of 1 KiB. A block holds *runs*:
//
//   u8 length · the word · u8 count · so many u32 hashes
//
// Of a long word, a run has only the beginning and a hash. So a search may find rows that lack its word.
//
// Memory: about 6 bytes a posting, and the word once in each block. Adding or removing one takes about 0.4 us.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "engine/compaction.h"
#include "store/word_list.h"

namespace ndb::store {

class Postings {
 public:
  static constexpr std::uint32_t kBlockBytes = 1024;
  static constexpr std::size_t kWordBytesMax = 24;  // in a run
  static constexpr std::uint64_t kListUnits = 128;  // of work (base/work.h), to add a full list

  // That the postings of a list take, if no other list has its words and the blocks are half full.
  static constexpr std::size_t bytes_max(std::size_t list_bytes) { return 3 * list_bytes; }

  explicit Postings(Slab& slab) : slab_(slab) {}
  ~Postings();
  Postings(const Postings&) = delete;
  Postings& operator=(const Postings&) = delete;

  // They form a set: rows with equal hashes share the postings of equal words.
  void add(Bytes list, std::uint32_t hash);
  void remove(Bytes list, std::uint32_t hash);

  // Gives the smallest hashes of the word from `from` on, ascending and at most so many. Returns the hash up to which
  // that covers all. Nothing: too many words have the prefix, or a block has found no memory. REQUIRES: hashes_max > 0
  std::optional<std::uint64_t> find(const SoughtWord& sought, std::uint32_t from, std::size_t hashes_max,
                                    std::vector<std::uint32_t>* hashes) const;

  // *place: empty at first. False: the last block is reached.
  bool compact_some(const Compaction& compaction, std::string* place);
  bool drop_some();  // false: none was left
  std::uint64_t bytes() const { return blocks_.size() * kBlockBytes; }

 private:
  struct Posting {
    Bytes word;
    std::uint32_t hash = 0;
    friend auto operator<=>(const Posting&, const Posting&) = default;
  };
  struct Bound {
    std::string word;
    std::uint32_t hash = 0;
    explicit(false) operator Posting() const { return {word, hash}; }
  };
  struct Ascending {
    using is_transparent = void;
    bool operator()(const Posting& a, const Posting& b) const { return a < b; }
  };
  using Blocks = std::map<Bound, RowRef, Ascending>;  // no posting of a block is below its bound
  struct Place;

  Blocks::const_iterator block_of(const Posting& posting) const { return std::prev(blocks_.upper_bound(posting)); }
  Row& row_of(Blocks::const_iterator block) const { return *slab_.at(block->second); }
  static Place place_in(Bytes block, const Posting& posting);
  static void decode(Bytes block, std::vector<Posting>* to);
  static void encode(std::span<const Posting> postings, Row& block);
  bool add_block(const Posting& bound, std::span<const Posting> postings);
  bool insert(const Posting& posting);
  void erase(const Posting& posting);
  bool split(Blocks::const_iterator block);
  void join(Blocks::const_iterator block);
  void free_block(Blocks::const_iterator block);

  Slab& slab_;
  Blocks blocks_;
  bool is_complete_ = true;
};

}  // namespace ndb::store
