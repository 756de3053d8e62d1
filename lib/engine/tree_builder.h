// Brings one run of a scan's rows into a tree, in bounded steps and beside writers:
//
//   collecting    the scan gives it rows until the run is full. Each sort key is computed once
//   sorting       sorted_run.h
//   merging       the first run makes whole leaves; a later one is inserted in its order
//   catching up   the rows of the side list are inserted one by one
//   packing       after the last of several runs, the leaves are filled, as one run would have left them
//
// Writers change the tree itself up to the last key that was merged. Beyond it, they note their rows in the side list,
// which makes the run's entries for those slots void. Rows that the run has no room for go there, too.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "engine/sorted_run.h"
#include "engine/tree.h"
#include "store/scan_cursor.h"

namespace ndb::store {

class TreeBuilder {
 public:
  enum class State : std::uint8_t { collecting, working, done, no_memory };

  // The tree has the rows that a scan passes before this cursor.
  TreeBuilder(Tree& tree, Memory& memory, std::uint64_t cursor, std::size_t run_bytes)
      : tree_(tree), run_(memory, run_bytes), cursor_(cursor) {}

  std::uint64_t cursor() const noexcept { return cursor_; }
  bool collects() const noexcept { return stage_ == Stage::collecting; }
  void collect(const std::vector<RowRef>& rows, std::uint64_t next);  // the scan goes on at `next`
  State work(std::uint64_t until_units);                              // of work::meter

  // As Tree's, for rows that the scan has passed in this run.
  bool insert(Bytes key, RowRef row);
  void erase(Bytes key, RowRef row);

 private:
  enum class Stage : std::uint8_t { collecting, sorting, merging, catching_up, packing };

  bool has_merged(Bytes key) const { return stage_ >= Stage::catching_up || key <= merged_; }
  bool is_void(RowRef row) const { return !side_list_.empty() && side_list_.contains(row); }
  bool append_leaf();
  bool insert_next();
  bool catch_up();

  Tree& tree_;
  SortedRun run_;
  std::uint64_t cursor_;
  Stage stage_ = Stage::collecting;
  bool appends_ = false, has_overflowed_ = false;
  std::size_t next_ = 0;              // in the run
  std::string merged_;                // the key before it
  std::string packed_;                // likewise
  std::map<RowRef, bool> side_list_;  // true: the slot has a row that is yet to be inserted
  std::vector<KeyedRow> batch_;
};

}  // namespace ndb::store
