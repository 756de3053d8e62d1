#include "sql/lock_ahead.h"

#include "sql/cursor.h"

namespace ndb::sql {

Result<bool> LockAhead::start(Cursor& c, const std::vector<Condition>& all, Bytes key) {
  constexpr std::size_t kShortList = 32;
  const Passes::List* list = c.passes ? c.passes->innermost() : nullptr;
  if (list == nullptr || list->values.size() <= kShortList) return false;
  const auto is_next = [&] { return next_ < rows_.size() && rows_[next_].key == key; };
  if (Failure f = is_next() ? Failure{} : lock_next(c, all)) return f;
  if (!is_next()) return false;
  Writer row;
  if (const std::string& image = rows_[next_++].image; !image.empty()) row.bytes32(image);
  if (c.table.state->transaction.writes().own(c.table.table.id(), key) != nullptr) return false;
  if (Failure f = c.rows.looked_up(row.view())) return f;
  return true;
}

// From the present value of the list on.
Failure LockAhead::lock_next(const Cursor& c, const std::vector<Condition>& all) {
  const client::Table& table = c.table.table;
  const Passes::List& list = *c.passes->innermost();
  rows_.clear();
  next_ = 0;
  std::vector<Condition> next = all;
  Lookup lookup;
  for (std::size_t at = list.at; at < list.values.size() && rows_.size() < handler::kLockedTogether; at++) {
    next[list.condition].value = list.values[at].second;
    Writer key;
    if (lookup_of(c.table, kPoint, next, &lookup) && table.shape().encode_key(lookup.values, key) == Error::ok)
      rows_.push_back({std::string(key.view()), {}});
  }
  std::vector<Bytes> keys;
  keys.reserve(rows_.size());
  for (const Row& row : rows_) keys.emplace_back(row.key);
  const handler::Locking locking{.lock = client::Lock::exclusive, .shares_absent_keys = c.table.written};
  Failure f = c.table.state->transaction.locks().lock(table, keys, locking,
                                                      [&](std::size_t i, Bytes image) { rows_[i].image = image; });
  if (f) rows_.clear();
  return f;
}

}  // namespace ndb::sql
