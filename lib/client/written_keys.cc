#include "client/written_keys.h"

#include "base/check.h"

namespace ndb::client::detail {

void WrittenKeys::catch_up(Bytes log, TableId table, const store::RowShape& shape) {
  NDB_CHECK(indexed_bytes_ <= log.size());
  for (Reader entries(log.substr(indexed_bytes_)); entries.left() > 0;) {
    const std::size_t offset = log.size() - entries.left();
    const TableId written_table = entries.u32();
    const Bytes key = entries.bytes16();
    if (written_table != table) continue;
    const auto [identity, is_new] = identities_.insert(shape.identity(key));
    if (is_new) first_writes_.push_back({offset, identity});
  }
  indexed_bytes_ = log.size();
}

void WrittenKeys::truncate(std::size_t log_bytes) {
  indexed_bytes_ = std::min(indexed_bytes_, log_bytes);
  while (!first_writes_.empty() && first_writes_.back().offset >= log_bytes) {
    identities_.erase(first_writes_.back().identity);
    first_writes_.pop_back();
  }
}

}  // namespace ndb::client::detail
