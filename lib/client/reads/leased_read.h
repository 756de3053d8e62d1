// A blocking read by key that goes through the client's leased rows (leased_rows.h).
#pragma once
#include "client/core.h"

namespace ndb::client::detail {

// `read` fills `image` from the cluster. `snapshot`: the number of an open one, or 0 for a settled read.
template <class Read>
Result<bool> read_leased(Core& core, const Table& t, Bytes key, std::uint64_t snapshot, std::string* image,
                         const Read& read) {
  if (core.row_cache_bytes == nullptr || !t.shape().valid_key(key)) return read();
  LeasedRows::Wanted wanted{t.definition(), t.shape().hash(key), key};
  std::shared_ptr<const Moment> moment;
  std::optional<bool> exists;
  RowCache::Generation generation = 0;
  core.with([&](ClientMachine& m) {
    const std::size_t capacity = core.row_cache_bytes();
    m.leased_rows().set_capacity(capacity);
    if (snapshot != 0) moment = m.snapshots().moment(snapshot);
    if (capacity == 0 || (snapshot != 0 && moment == nullptr)) return;
    wanted.moment = moment.get();
    const LeasedRows::Found found = m.leased_rows().find(core.now(), wanted);
    generation = found.generation;
    if (!found.image) return;
    exists = !found.image->empty();
    if (*exists) image->assign(*found.image);
  });
  if (exists) return *exists;
  Result<bool> found = read();
  if (!found || generation == 0) return found;
  const Bytes row = *found ? Bytes(*image) : Bytes();
  core.with([&](ClientMachine& m) { m.leased_rows().keep(core.now(), wanted, generation, row); });
  return found;
}

}  // namespace ndb::client::detail
