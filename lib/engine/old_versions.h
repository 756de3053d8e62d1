// The committed images that changes have replaced in one fragment, for as long as an open reader may need them.
//
// Versions are numbered in the order in which they were replaced. A *moment* is the number of the next one. A reader
// sees of each row the first version whose number is not below its moment or, if there is none, the row in the
// fragment. An insert replaces a version without an image, which hides the row.
//
//   version     0: a=1    1: b absent    2: a=2           the fragment has a=3, b=7
//   moment 0    sees a=1, and no b
//   moment 2    sees a=2, b=7
//
// A snapshot reads as of an epoch instead, because commits of different epochs reach a fragment in any order. Each
// version has the epoch of the change that replaced it, and a snapshot sees the first one of a later epoch than its
// own. The changes of one row have ascending epochs, since each writer gets the row's lock from the one before it.
//
// A change is kept only if a reader needs it: a row leaves at most one version for each reader, and none for a scan
// that has passed it. Versions are indexed by the hashes of their keys, and in each order that a reader follows.
//
// Versions wait in the order of their numbers while a cursor or a snapshot that is opening may need the first. Then
// each is freed, or *pinned* to the newest snapshot that sees it. So a long snapshot keeps only its own versions.
//
// Costs: a fragment without readers has no such object. With readers, a version takes about 0.5 us and 150 bytes
// besides its image, and as much again for each order; a snapshot needs all orders of the table. Further changes of a
// row cost a snapshot a few comparisons. VersionPool bounds the memory. One thread.
#pragma once
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "engine/index.h"
#include "engine/open_snapshots.h"
#include "engine/ordered_indexes.h"
#include "store/sort_order.h"

namespace ndb::store {

using Moment = std::uint64_t;

// What a reader sees: no change from this moment on whose epoch is later than this one. A cursor sets only the moment,
// a snapshot only the epoch.
struct ReadPoint {
  Moment moment = 0;
  Epoch epoch = 0;
};

struct OldImage {
  std::string image;                   // empty: the row did not exist
  std::unique_ptr<HeldImage> whole{};  // of a row that was a remnant; `image` is then hollow (remnant.h)
};

class OldVersions {
 public:
  class Reader {
   public:
    // False: it will never return this image.
    virtual bool needs(Bytes image, std::uint64_t hash) const = 0;
    // Its versions are being discarded. It has to leave.
    enum class Loss : std::uint8_t { no_memory, no_fragment };
    virtual void lose(Loss loss) = 0;

   protected:
    ~Reader() = default;
  };
  struct Registration {
    Reader* reader;
    Moment moment;
    std::uint64_t ticket;    // ascending in all fragments of a worker
    const SortOrder* order;  // null: none
  };
  using Handle = std::list<Registration>::const_iterator;

  struct Replacement {
    std::uint64_t hash = 0;
    Bytes before, after;  // `before` is empty for an insert, `after` for a removal
    Sequence before_sequence = 0, sequence = 0;
    const ColdRows* cold = nullptr;  // `before` is the hollow image of a remnant with this locator
    Locator at{};
  };

  // The shape has to outlive the readers. The other two are shared with other fragments.
  OldVersions(const RowShape& shape, const OpenSnapshots& snapshots, std::uint64_t& used_bytes)
      : shape_(shape), snapshots_(snapshots), used_bytes_(used_bytes) {}
  OldVersions(const OldVersions&) = delete;
  OldVersions& operator=(const OldVersions&) = delete;

  // ---- readers. `order`: the one in which it will call range(), or null.
  Handle join(Reader& reader, std::uint64_t ticket, const std::shared_ptr<const SortOrder>& order);
  void leave(Handle handle);
  const Registration* oldest() const { return readers_.empty() ? nullptr : &readers_.front(); }

  // ---- writers
  // The next changes belong to this epoch, and are kept for the snapshots that need them.
  void serve_snapshots(Epoch epoch) {
    serves_snapshots_ = true;
    epoch_ = std::max<Epoch>(epoch, 1);
  }
  void forget_snapshots() { serves_snapshots_ = false; }
  bool serves_snapshots() const { return serves_snapshots_; }
  // A committed row is about to change. No row of the fragment has a higher sequence number than `highest`.
  void replace(const Replacement& change, Sequence highest, const OrderedIndexes& indexes);

  // ---- for a replica that was filled after a snapshot began
  struct Portable {
    Bytes key;                   // of the row; only another OldVersions of the table can read it
    Epoch since = 0, epoch = 0;  // snapshots from the first up to before the second see it
  };
  // Visits the versions in the order of their keys, from this key on, until `each` returns false.
  void each_from(Bytes key, const std::function<bool(const Portable&, const OldImage&)>& each) const;
  // Adds another replica's version, if a snapshot needs it. REQUIRES: that one holds all changes that this replica had
  // when the snapshot joined here.
  void inherit(const Portable& version, Bytes image, const OrderedIndexes& indexes);

  // ---- a new order, which replace() finds among the indexes from now on
  void begin_sorting(const std::shared_ptr<const SortOrder>& order) { sortings_.push_back({order, now()}); }
  bool sort_some(std::size_t most);  // enters earlier versions into it. False: none was left

  // ---- reading
  Moment now() const { return next_; }
  bool any_after(const ReadPoint& point) const { return now() != point.moment && highest_epoch_ > point.epoch; }
  // What the row was. Null: it has not changed since.
  const OldImage* find(Bytes key, std::uint64_t hash, const ReadPoint& point) const;
  // Whether this row of the fragment was different, or absent.
  bool has_changed(const Row& row, const RowForms& forms, const ReadPoint& point) const;
  // A version that this epoch may see lacks a column of an ordered index, so its place in that order is wrong.
  bool unsorted(Epoch epoch) const { return unsorted_before_ > epoch; }
  // Appends the replaced images with these hashes, about one batch. Returns the hash before which all are covered.
  std::uint64_t range(const HashRange& hashes, const ReadPoint& point, std::size_t rows_max,
                      std::vector<const OldImage*>& out) const;
  // The same between two places, in order. Returns the last sort key covered; empty = all are.
  Bytes range(const SortOrder& order, const SortPlace& first, const SortPlace& last, bool descending,
              const ReadPoint& point, std::size_t rows_max, std::vector<const OldImage*>& out) const;

  // ---- memory
  bool empty() const { return waiting_.empty() && pinned_.empty() && unpinned_.empty(); }
  bool held_by_reader() const {
    return !readers_.empty() && !waiting_.empty() && readers_.front().moment <= waiting_.front().number;
  }
  bool held_by_snapshot() const;
  void unpin();     // the versions of snapshots that have left
  bool free_one();  // or pins one. False: all are held

 private:
  struct Version;
  struct Entry {
    std::string key;
    Moment number;  // of the version
    Epoch epoch;    // the same
    Version* version;
  };
  struct Place {  // at the first version of the key that a reader may see
    Bytes key;
    ReadPoint point;
  };
  struct EntryOrder {
    using is_transparent = void;
    bool operator()(const Entry& a, const Entry& b) const;
    bool operator()(const Entry& a, const Place& b) const;
  };
  using Entries = std::set<Entry, EntryOrder>;
  struct Index {
    std::shared_ptr<const SortOrder> order;  // null: by hash
    std::size_t readers = 0;
    bool wanted = false;  // by a snapshot, for the version that is being added
    Entries entries{};
  };
  struct Version {
    Moment number;
    ReadPoint since;  // earlier moments and epochs see an earlier version
    Epoch epoch;
    OldImage old;
    std::vector<std::pair<Index*, Entries::const_iterator>> entries{};
  };
  using Versions = std::list<Version>;
  struct Sorting {
    std::shared_ptr<const SortOrder> order;
    Moment until;
    Entry next{};  // in by_hash_
  };

  std::string hashed_key(std::uint64_t hash, Bytes key) const;
  Index& index_of(const std::shared_ptr<const SortOrder>& order);
  bool may_concern_snapshots(const Replacement& change, Sequence highest);
  ReadPoint unchanged_since(const std::string& key) const;
  const Version* seen_at(const Index& index, const std::string& key, const ReadPoint& point) const;
  static Entries::const_iterator entry_at(const Entries& entries, const SortPlace& place);
  void add_entry(Index& index, std::string key, Version& version);
  void pin_or_free(Versions& from);  // the first one

  const RowShape& shape_;
  const OpenSnapshots& snapshots_;
  std::uint64_t& used_bytes_;
  std::list<Registration> readers_;  // the oldest first
  Versions waiting_;                 // ascending by number
  std::map<Epoch, Versions> pinned_;
  Versions unpinned_;                                   // an older snapshot may need them, too
  static constexpr Moment kFirstOwn = Moment{1} << 62;  // an inherited version has its epoch as its number
  Moment next_ = kFirstOwn;
  Sequence lowest_sequence_ = UINT64_MAX;  // of all changes; a row with a lower one has not changed
  Epoch unsorted_before_ = 0;
  Index by_hash_;
  std::list<Index> ordered_;
  std::vector<Sorting> sortings_;
  bool serves_snapshots_ = false;
  Epoch epoch_ = 1;          // of the changes that come now
  Epoch highest_epoch_ = 0;  // of all versions
  // A row with this sequence number or a higher one was written after the epochs of all snapshots of this generation.
  Sequence after_snapshots_ = UINT64_MAX;
  std::uint64_t generation_ = 0;
};

}  // namespace ndb::store
