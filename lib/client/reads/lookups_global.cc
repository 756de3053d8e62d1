// Look-ups in an index with a directory first ask that for all their keys (directory.h).
#include "client/reads/lookups.h"

namespace ndb::client {

Result<Lookups::Homes> Lookups::locate(std::span<const std::string> keys, const Snapshot* snapshot) const {
  const store::SortOrder& order = *table_.orders()[access_.index];
  const Table directory = access_.uses_directory ? cluster_->directory(table_, order.id()) : Table();
  if (!directory) return Homes();
  std::vector<std::string> asked;
  std::vector<std::size_t> places;  // in `keys`
  for (std::size_t k = 0; k < keys.size(); k++) {
    std::string key = directory_key(order, keys[k], keys[k]);
    if (key.empty() || order.home(keys[k], keys[k])) continue;
    asked.push_back(std::move(key));
    places.push_back(k);
  }
  const auto found = Lookups(*cluster_, directory, {Access::ordered}).by_ordered_index(asked, snapshot);
  if (!found) return found.failure();
  Homes homes(keys.size());
  for (std::size_t i = 0; i < places.size(); i++) {
    if (const Rows& rows = (*found)[i]) homes[places[i]] = buckets_in(directory.shape(), *rows);
  }
  return homes;
}

}  // namespace ndb::client
