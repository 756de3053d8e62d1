// While a table moves, some of its rows are in two fragments. They count in the one in which clients read them.
#pragma once
#include "txn/replica.h"

namespace ndb::txn {

// Costs a pass over the buckets while the table moves.
inline std::uint64_t owned_rows(const Replica& r, const meta::Distribution& d) {
  if (d.next.empty() || r.rows.rows() == 0) return r.rows.rows();
  std::uint64_t rows = 0;
  for (std::size_t i = 0; i < d.next.size(); i++) {
    const auto bucket = static_cast<std::uint16_t>(i);
    if (d.read_target(bucket, d.phase) == r.ref.fragment) rows += r.rows.bucket_sum(bucket).rows;
  }
  return rows;
}

}  // namespace ndb::txn
