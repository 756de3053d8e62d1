#include "handler/provisional_locks.h"

namespace ndb::handler {

std::uint32_t ProvisionalLocks::number_of(const client::Table& table, Bytes key) {
  Rows& rows = rows_[table.id()];
  std::string scratch;
  const std::uint32_t number = rows.identities.add(table.shape().identity(key, scratch));
  if (number == rows.uses.size()) rows.uses.push_back(0);
  return number;
}

std::uint64_t& ProvisionalLocks::uses_of(const client::Table& table, Bytes image) {
  store::KeyBuffer buffer;
  const std::uint32_t number = number_of(table, table.shape().key_of(image, buffer));
  return rows_.at(table.id()).uses[number];
}

void ProvisionalLocks::add(const client::Table& table, Bytes row_key, const client::Table& locked, Bytes key,
                           client::Lock lock) {
  NDB_CHECK(lock != client::Lock::none);
  const client::Table& kept = tables_.try_emplace(locked.id(), locked).first->second;
  grants_.push_back({&kept, std::string(key), lock, table.id(), number_of(table, row_key)});
}

void ProvisionalLocks::use(const client::Table& table, Bytes image) { uses_of(table, image)++; }

void ProvisionalLocks::reject(const client::Table& table, Bytes image) {
  std::uint64_t& uses = uses_of(table, image);
  if (uses > 0) uses--;
}

std::vector<const ProvisionalLocks::Grant*> ProvisionalLocks::unused() const {
  std::vector<const Grant*> grants;
  for (const Grant& grant : grants_) {
    if (rows_.at(grant.row_table).uses[grant.row] == 0) grants.push_back(&grant);
  }
  return grants;
}

std::vector<ProvisionalLocks::Grant> ProvisionalLocks::withdraw_last(std::size_t count) {
  NDB_CHECK(count <= grants_.size());
  const auto first = grants_.end() - static_cast<std::ptrdiff_t>(count);
  std::vector<Grant> withdrawn(first, grants_.end());
  grants_.erase(first, grants_.end());
  return withdrawn;
}

}  // namespace ndb::handler
