// What the changes of a backup or an archive have made of each row, whoever recorded them.
//
// While rows move between fragments (docs/internals/REORG.md), a change is recorded in two of them. Within one epoch
// the fragment that was written to all the time has every change of a row, in order, and any other has some of them:
// the driver closes an epoch between the first phase and the last. So for each row the longest record of its last epoch
// is the right one.
#pragma once
#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/errors.h"
#include "feed/changes.h"
#include "store/row.h"

namespace ndb::feed {

class MergedChanges {
 public:
  // Of one table.
  explicit MergedChanges(const store::RowShape& shape) : shape_(shape) {}

  // False: an image or a key does not fit the table.
  bool add(const EntryHead& head, Bytes changes);
  // Null: no change of this row. Empty: it was removed.
  const std::string* find(Bytes key) const;
  void keep(Bytes key);
  // Forgets the removed rows, except those that were named to keep(). REQUIRES: later changes have no earlier epochs.
  void forget_removed();
  std::size_t size() const { return rows_.size(); }
  // f(const std::string& image) for each row that a change has left; stops at a failure.
  template <class F>
  Failure each_image(F f) const {
    for (const auto& [key, row] : rows_) {
      const std::string& image = row.last().image;
      if (image.empty()) continue;
      if (Failure failure = f(image)) return failure;
    }
    return {};
  }

 private:
  struct Record {  // of one fragment, in the row's last epoch
    FragmentId fragment = 0;
    std::uint32_t changes = 0;
    std::string image;  // empty: removed
  };
  struct Row {
    Epoch epoch = 0;
    std::vector<Record> records;
    bool kept = false;
    const Record& last() const;
  };
  const store::RowShape& shape_;
  std::unordered_map<std::string, Row> rows_;  // by the identity of the key
};

}  // namespace ndb::feed
