// A law of snapshots for a table that is rebuilt or replaced: a snapshot shows every row whose write was acknowledged
// before it was requested, unless a removal was sent before it opened. The first column identifies a row.
#pragma once
#include "base/text.h"
#include "snapshot_reader.h"

namespace ndb::simtest {

class StayingRows {
 public:
  void written(std::int64_t id) { present_.insert(id); }
  void may_go(std::int64_t id) {
    present_.erase(id);
    if (is_opening_) expected_.erase(id);
  }

  SnapshotReader::Law law() {
    SnapshotReader::Law law;
    law.opening = [this] {
      expected_ = present_;
      is_opening_ = true;
    };
    law.opened = [this] { is_opening_ = false; };
    law.incomplete = [this](const store::RowShape& shape, const SnapshotReader::Rows& rows) {
      for (const std::string& image : rows) expected_.erase(shape.get(image, 0).i);
      return expected_.empty() ? "" : fmt::format("{} rows are missing", expected_.size());
    };
    return law;
  }

 private:
  std::set<std::int64_t> present_, expected_;
  bool is_opening_ = false;
};

}  // namespace ndb::simtest
