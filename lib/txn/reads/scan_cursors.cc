#include "txn/reads/scan_cursors.h"

#include "base/work.h"

namespace ndb::txn {

std::unique_ptr<store::Cursor> ScanCursors::take(const Name& name) {
  const auto found = by_name_.find(name);
  if (found == by_name_.end()) return nullptr;
  work::add(1);
  std::unique_ptr<store::Cursor> cursor = std::move(found->second->cursor);
  by_use_.erase(found->second);
  by_name_.erase(found);
  return cursor;
}

void ScanCursors::put(const Name& name, std::unique_ptr<store::Cursor> cursor, Time now) {
  if (by_use_.size() == limits::kScanCursorsMax) take(by_use_.front().name);
  NDB_CHECK(by_name_.emplace(name, by_use_.insert(by_use_.end(), {name, std::move(cursor), now})).second);
}

void ScanCursors::client_down(env::LinkId link) {
  for (auto at = by_name_.lower_bound({link}); at != by_name_.end() && at->first.link == link;) take((at++)->first);
}

void ScanCursors::expire(Time now) {
  while (!by_use_.empty() && now - by_use_.front().used_at > limits::kScanCursorIdle) take(by_use_.front().name);
}

}  // namespace ndb::txn
