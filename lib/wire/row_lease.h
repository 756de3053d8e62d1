// The call Type::row_lease, to the primary of a fragment (docs/internals/PROTOCOL.md, "Leases on rows"): u32 request,
// then RowLeaseRequest. The answer is RowLease.
#pragma once
#include <cstdint>

#include "base/ids.h"

namespace ndb::wire {

// A client counts the term from before its request, and a data node from its arrival. The node's is longer, because
// the rates of two clocks may differ by a tenth.
inline constexpr Time kRowLeaseTerm = 10 * kMillisecond;
inline constexpr Time kRowLeaseTermAtNode = kRowLeaseTerm + kRowLeaseTerm / 8;

#pragma pack(push, 1)
struct RowLeaseRequest {
  View view = 0;
  TableId table = 0;
  FragmentId fragment = 0;
};
static_assert(sizeof(RowLeaseRequest) == 14);

struct RowLease {
  // Two leases of one view that agree in these two fields are on the same rows.
  Sequence sequence = 0;
  Epoch since = 0;  // the snapshots from this epoch on have these rows, too
  Time pause = 0;   // not 0: there is no lease, and it is futile to ask again sooner
};
static_assert(sizeof(RowLease) == 24);
#pragma pack(pop)

}  // namespace ndb::wire
