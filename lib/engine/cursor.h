// Cursors read the committed rows of a fragment, a part at a time: in the order of hashes, or of an ordered index.
//
//   HashCursor cursor(fragment, 0);
//   cursor.next(100, rows);      // in this step
//   cursor.hold(pool);           // only if there are more
//   cursor.next(100, rows);      // in a later step: as they were at hold(), unless the state says otherwise
//
// Without hold() a cursor reads the rows as they are, and costs writers nothing. A cursor of a snapshot is not
// held either: the snapshot keeps its versions. Images stay valid until the fragment or its old versions change,
// or the next call.
//
// Images are whole, or hollow (remnant.h) if they have all that CursorRows::needs names. When a part has to wait for a
// data file, next() returns false and stays where it is; the value log's pins then hold the rows of that part.
#pragma once
#include <memory>
#include <memory_resource>
#include <string>
#include <vector>

#include "engine/fragment.h"
#include "store/filter.h"

namespace ndb::store {

struct CursorRows;

class Cursor : private OldVersions::Reader {
 public:
  enum class State : std::uint8_t {
    live,
    held,
    evicted,   // its old versions found no memory
    orphaned,  // its fragment has been dropped
  };
  struct Found {
    Bytes image;
    bool old;  // the fragment no longer has it
  };

  virtual ~Cursor() { leave(); }
  Cursor(const Cursor&) = delete;
  Cursor& operator=(const Cursor&) = delete;

  State state() const { return state_; }
  bool reads(const Fragment& rows) const { return state_ == State::held && &rows_ == &rows; }
  void hold(VersionPool& pool);  // REQUIRES: live
  // It reads an open snapshot of this epoch; 0 = the rows as they are. REQUIRES: live
  void read_as_of(Epoch epoch) { point_.epoch = epoch; }
  bool sees_present() const { return changes() == nullptr; }

 protected:
  Cursor(Fragment& rows, std::shared_ptr<const SortOrder> order) : rows_(rows), order_(std::move(order)) {}
  // Null: no row has changed since its read point.
  const OldVersions* changes() const;
  const ReadPoint& point() const { return point_; }
  static void begin_part(CursorRows& out);
  void add(RowRef ref, CursorRows& out) const;
  static void add(const OldImage& old, CursorRows& out);
  static bool end_part(CursorRows& out);  // false: it has to wait

  Fragment& rows_;
  const std::shared_ptr<const SortOrder> order_;

 private:
  void lose(Loss loss) override;
  void leave();
  void add_remnant(RowRef ref, CursorRows& out) const;
  void add_packed(const Row& row, CursorRows& out) const;

  State state_ = State::live;
  OldVersions::Handle handle_;
  ReadPoint point_;
};

// What a call of next() returns, and the memory that it works in.
struct CursorRows {
  std::vector<Cursor::Found> found;
  std::vector<RowRef> live;
  std::vector<const OldImage*> old;
  // What the reader looks at: the filter's columns in every row, and the others in those that match.
  struct Needs {
    const Filter* filter = nullptr;
    ColumnSet of_filter{};
    ColumnSet columns = ~ColumnSet{};
    Demand demand = Demand::in_bulk;
    // `column_bits`: as store/projection.h takes them; null = all columns.
    static Needs of(const RowShape& shape, const Filter& filter, const Bytes* column_bits);
  };
  Needs needs;  // matters only if needs_matter()
  static bool needs_matter(const Fragment& rows) {
    return rows.cold() != nullptr || rows.forms().packer->compressed().any();
  }
  bool missed = false;

  // For the images that no slot holds.
  char* room_for(std::size_t bytes) { return static_cast<char*>(rooms_.allocate(bytes, 1)); }
  void free_rooms() { rooms_.release(); }

 private:
  static constexpr std::size_t kKeptBytes = limits::kScanBatchBytes;
  std::unique_ptr<char[]> kept_ = std::make_unique_for_overwrite<char[]>(kKeptBytes);
  std::pmr::monotonic_buffer_resource rooms_{kept_.get(), kKeptBytes};
};

class HashCursor final : public Cursor {
 public:
  HashCursor(Fragment& rows, std::uint64_t position) : Cursor(rows, nullptr), position_(position) {}

  std::uint64_t position() const { return position_; }  // store/scan_cursor.h
  // About so many rows; possibly none before the end. REQUIRES: live or held, and not at the end.
  // It may leave out rows that do not pass the filter.
  bool next(std::size_t rows_max, CursorRows& out, const Filter* filter = nullptr);

 private:
  bool needs(Bytes image, std::uint64_t hash) const override;
  std::optional<HashRange> follow_postings(const Filter* filter, std::size_t rows_max, CursorRows& out);

  std::uint64_t position_;
  bool follows_postings_ = true;  // until that has failed
};

class RangeCursor final : public Cursor {
 public:
  RangeCursor(Fragment& rows, const Tree& tree, const SortPlace& first, const SortPlace& last, bool descending);

  bool at_end() const { return at_end_; }
  Bytes place() const { return descending_ ? last_ : first_; }  // the last sort key that it has covered
  // Whether this is what it has left to read.
  bool is_at(const Tree& tree, const SortPlace& first, const SortPlace& last, bool descending) const;
  // As HashCursor's, in order. `tree`: the fragment's present one of that index.
  bool next(const Tree& tree, std::size_t rows_max, CursorRows& out);

 private:
  bool needs(Bytes image, std::uint64_t hash) const override;
  SortPlace first() const { return {first_, behind_first_}; }
  SortPlace last() const { return {last_, behind_last_}; }
  Bytes merge(const OldVersions& versions, Bytes covered, std::size_t rows_max, CursorRows& out) const;

  std::string first_, last_;
  bool behind_first_, behind_last_;
  const bool descending_;
  bool at_end_ = false;
};

}  // namespace ndb::store
