// Merges the changes of each row into one. The result is sorted by epoch, table and key, so it is the same for every
// reader of the feed, whichever logs it has read.
#pragma once
#include "feed/batch.h"
#include "feed/sorter.h"

namespace ndb::feed {

struct NetChange {
  const Table* table = nullptr;
  Epoch epoch = 0;
  bool existed = false;  // before its first change
  std::string key;       // in any of its spellings
  std::string before;    // empty if it did not exist, or without FeedBeforeImages
  std::string after;     // empty if it does not exist in the end
};

class NetChanges {
 public:
  explicit NetChanges(SpillSpace* space) : sorter_(space) {}

  // `epoch`: the change's own, or a common one to merge several.
  // REQUIRES: it changes a row; each table keeps one definition; front() has not been called.
  void add(const Change& change, Epoch epoch);
  const NetChange* front();  // null: the end. It is valid until pop()
  void pop() { front_.table = nullptr; }

 private:
  std::map<TableId, Table> tables_;
  Sorter sorter_;
  Writer key_, value_;
  NetChange front_;
};

}  // namespace ndb::feed
