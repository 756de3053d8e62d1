// The remnants of one fragment replica: their layouts, and their images in the value log. Only fragments of tables that
// have, or had, columns on disk have this object.
//
// New rows get the layout of the table's *placement*. When that changes, the fragment is *unsettled* until a pass has
// rewritten the older rows (Fragment::settle). A remnant names its layout in the flags of its Row.
#pragma once
#include <array>
#include <functional>
#include <vector>

#include "engine/slab.h"
#include "engine/value_log.h"

namespace ndb::store {

struct Placement {
  SpaceId space = 0;  // 0 = all columns are in memory
  ColumnSet on_disk{};
  ColumnSet indexed{};  // by ordered indexes
  friend bool operator==(const Placement&, const Placement&) = default;
};

class ColdRows {
 public:
  // An entry of a checkpoint begins with one of these (docs/internals/FORMATS.md).
  enum class Entry : std::uint8_t { image, segment, layout, remnant, packed };
  // Where a pass over the rows has come to.
  struct Pass {
    bool wanted = false;
    std::uint64_t cursor = 0;
    bool skipped = false;  // a row, so another pass follows
  };

  ColdRows(ValueLog& log, FragmentRef fragment) : log_(log), fragment_(fragment) {}

  ValueLog& log() const { return log_; }
  const Placement& placement() const { return placement_; }
  void place(const RowShape& shape, const Placement& placement, bool has_rows);
  std::unique_ptr<ColdRows> take_all();  // as Fragment's
  Pass pass;

  // ---- remnants. REQUIRES: row.remnant()
  Bytes hollow(const Row& row) const;  // valid until the second next call
  const ColumnSet& missing(const Row& row) const { return kind_of(row).layout.missing(); }
  bool is_settled(const Row& row) const { return row.layout() == target_; }
  bool lies_in_place(const Row& row) const;  // its image may stay where it is, and it lacks no column that it needs
  RowName name_of(std::uint64_t hash) const { return {fragment_, meta::index_hash(hash)}; }
  bool lacks_indexed_columns() const;  // some remnant does
  std::uint64_t image_bytes() const { return image_bytes_; }

  // ---- changing
  // The remnant for this image, without a locator yet, or the image itself if it stays whole. Valid until the next
  // call.
  Bytes stored_form(Bytes image);
  Bytes pack(Bytes image);  // a remnant in any case. REQUIRES: the placement has a tablespace
  // The row holds what pack() has returned, or a remnant of a restored layout.
  void mark(Row& row, const Locator& at, std::uint8_t layout);
  void mark(Row& row, const Locator& at) { mark(row, at, target_); }
  std::uint8_t target() const { return target_; }
  void unmark(const Row& row);  // the caller releases its image
  Locator append(std::uint64_t hash, Bytes image);

  // ---- checkpoints
  // Gives the entries for a remnant: with its segment and its layout if they are new. *layout: the last one given.
  void save(const Row& row, std::uint8_t* layout, const std::function<void(Bytes)>& entry);
  static bool is_row(Bytes entry) {
    return !entry.empty() && load<Entry>(entry.data()) != Entry::segment && load<Entry>(entry.data()) != Entry::layout;
  }
  static constexpr std::uint8_t kNoLayout = 0xff;
  bool unpack(std::uint8_t layout, Bytes remnant, Writer& to) const {
    return kinds_[layout].layout.unpack(remnant, to);
  }
  std::uint8_t layout_for(const RowShape& shape, SpaceId space, const ColumnSet& missing);  // kNoLayout: too many

 private:
  struct Kind {
    RemnantLayout layout;
    SpaceId space = 0;
    std::uint64_t remnants = 0;
  };
  const Kind& kind_of(const Row& row) const { return kinds_[row.layout()]; }

  ValueLog& log_;
  const FragmentRef fragment_;
  Placement placement_;
  std::vector<Kind> kinds_;
  std::uint8_t target_ = kNoLayout;  // none: new rows stay whole
  std::uint64_t image_bytes_ = 0;    // of all remnants
};

}  // namespace ndb::store
