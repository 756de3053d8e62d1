#include "handler/held_rows.h"

namespace ndb::handler {

void HeldRows::add(const client::Table& table, Bytes key, client::Lock lock, Bytes image) {
  constexpr std::size_t kHeldBytesMax = 32u << 20, kBytesBesideRow = 80;
  if (bytes_ > kHeldBytesMax) clear();
  Rows& held = tables_[table.id()];
  std::string scratch;
  const std::uint32_t number = held.identities.add(table.shape().identity(key, scratch));
  if (number == held.rows.size()) held.rows.emplace_back();
  if (held.rows[number].first >= lock) return;
  held.rows[number] = {lock, std::string(image)};
  bytes_ += kBytesBesideRow + key.size() + image.size();
}

const std::string* HeldRows::find(const client::Table& table, Bytes key, client::Lock lock) const {
  const auto held = tables_.find(table.id());
  if (held == tables_.end()) return nullptr;
  std::string scratch;
  const std::uint32_t number = held->second.identities.find(table.shape().identity(key, scratch));
  if (number == KeyNumbers::kNone || held->second.rows[number].first < lock) return nullptr;
  return &held->second.rows[number].second;
}

void HeldRows::forget(const client::Table& table, Bytes key) {
  const auto held = tables_.find(table.id());
  if (held == tables_.end()) return;
  const std::uint32_t number = held->second.identities.find(table.shape().identity(key));
  if (number != KeyNumbers::kNone) held->second.rows[number] = {client::Lock::none, {}};
}

void HeldRows::clear() {
  tables_.clear();
  bytes_ = 0;
}

}  // namespace ndb::handler
