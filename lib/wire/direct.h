// Direct requests: a client sends a few operations of an open transaction straight to their fragment's primary.
//
//   client                    participant                          coordinator
//     | execute(kDirect) ------->| does all of them at once, or none
//     | execute(kReport, kBegin) ----------------------------------->| only for a new branch: admits it, or declines
//     |<--------- execute_reply -|                                   |
//     |<--------------------------------------------- execute_reply -|
//     | execute(kReport) ------------------------------------------->| ahead of the next request there
//
// A direct request never waits and never fails. If it is declined, it has had no effect, and the client repeats it
// through the coordinator. A new branch counts only if the coordinator admits it in the same view; otherwise the client
// closes it first (kDirect, kAbort). So the coordinator knows every table and node that the transaction relies on.
//
// If the link to the participant breaks, the client reports a LostRequest (kReport, kAbort), and repeats the request
// through the coordinator. That ends the transaction, unless the node has left its group and taken any effect with it.
#pragma once
#include "base/ids.h"
#include "env/limits.h"

namespace ndb::wire {

inline constexpr std::uint16_t kDirectOperationsMax = 4;
inline constexpr Time kDirectReportWithin = 50 * kMillisecond;  // so the coordinator can tell that a client is idle

enum DirectNews : std::uint16_t {  // in ExecuteReply::reserved2
  kBranchHasChanges = 1,
  kBranchIsNew = 2,
  kBranchAdmitted = 4,
};

#pragma pack(push, 1)
// It precedes the operations of a direct request, and is all that the coordinator gets. Only kBegin opens a branch.
struct DirectTarget {
  std::uint32_t table = 0;
  std::uint16_t fragment = 0;
  std::uint32_t anchor_table = 0;
  std::uint16_t anchor_fragment = 0;
  View view = 0;           // the client's
  std::uint32_t step = 0;  // steps.h
};

// The body of a report has one for each of its `operations`.
struct DirectWork {
  std::uint32_t table = 0;
  std::uint16_t fragment = 0;
  std::uint32_t operations = 0, writes = 0;  // since the last report
  std::uint32_t last_write = 0;              // its step (steps.h)
  std::uint8_t has_changes = 0;
};

struct LostRequest {
  NodeId node = 0;  // 0: none
  View view = 0;    // of its target
};
#pragma pack(pop)

}  // namespace ndb::wire
