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
// A change is kept only if a reader needs it: a row leaves at most one version for each reader, and none for a scan
// that has passed it. Versions are indexed by the hashes of their keys, and in each order that a reader follows.
//
// Costs: a fragment without readers has no such object. With readers, a version takes about 0.5 us and 150 bytes
// besides its image, and as much again for each order. VersionPool bounds the memory. One thread.
#pragma once
#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "engine/index.h"
#include "store/sort_order.h"

namespace ndb::store {

using Moment = std::uint64_t;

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

  // The shape has to outlive the readers. `used_bytes` is shared with other fragments.
  OldVersions(const RowShape& shape, std::uint64_t& used_bytes) : shape_(shape), used_bytes_(used_bytes) {}
  OldVersions(const OldVersions&) = delete;
  OldVersions& operator=(const OldVersions&) = delete;

  // ---- readers. `order`: the one in which it will call range(), or null.
  Handle join(Reader& reader, std::uint64_t ticket, const std::shared_ptr<const SortOrder>& order);
  void leave(Handle handle);
  const Registration* oldest() const { return readers_.empty() ? nullptr : &readers_.front(); }

  // ---- writers
  // A committed row is about to change. `before` is empty for an insert, `after` for a removal.
  void replace(std::uint64_t hash, Bytes before, Bytes after, Sequence sequence);

  // ---- reading as of a moment
  Moment now() const { return first_ + versions_.size(); }
  // What the row was; empty = it did not exist. Null: it has not changed since.
  const std::string* find(Bytes key, std::uint64_t hash, Moment moment) const;
  // Whether this row of the fragment was different, or absent.
  bool has_changed(const Row& row, Moment moment) const;
  // Appends the replaced images with these hashes, about one batch. Returns the hash before which all are covered.
  std::uint64_t range(const HashRange& hashes, Moment moment, std::size_t rows_max, std::vector<Bytes>& out) const;
  // The same between two places, in order. Returns the last sort key covered; empty = all are.
  Bytes range(const SortOrder& order, const SortPlace& first, const SortPlace& last, bool descending, Moment moment,
              std::size_t rows_max, std::vector<Bytes>& out) const;

  // ---- memory
  bool empty() const { return versions_.empty(); }
  bool free_one();  // false: readers may need all that are left

 private:
  struct Version {
    Moment since;  // earlier moments see an earlier version
    std::string image;
  };
  using Entries = std::set<std::pair<std::string, Moment>>;  // key, number of the version
  struct Index {
    std::shared_ptr<const SortOrder> order;  // null: by hash
    std::size_t readers = 0;
    Entries entries{};
    std::deque<Entries::const_iterator> by_age{};
  };

  const Version& version(Moment number) const { return versions_[number - first_]; }
  Moment unchanged_since(const std::string& key) const;
  const Version* seen_at(const Index& index, const std::string& key, Moment moment) const;
  void add_entry(Index& index, std::string key);
  void free_entry(Index& index);

  const RowShape& shape_;
  std::uint64_t& used_bytes_;
  std::list<Registration> readers_;  // the oldest first
  std::deque<Version> versions_;
  Moment first_ = 0;                       // the number of the first one
  Sequence lowest_sequence_ = UINT64_MAX;  // of all changes; a row with a lower one has not changed
  Index by_hash_;
  std::list<Index> ordered_;
};

}  // namespace ndb::store
