// The message `peer_progress`: how far a data node has come in closing an epoch (node/peer_rounds.h). Each one replaces
// the sender's last, so one that is lost or repeated does no harm.
#pragma once
#include "base/ids.h"

namespace ndb::wire {

#pragma pack(push, 1)
struct PeerProgress {
  enum Flags : std::uint8_t {
    kEntered = 1,  // it has done EpochStep::enter for `closing`
    kVisible = 2,  // ... with EpochReport::is_visible
    kShown = 4,    // it has done EpochStep::make_visible
    kWaits = 8,    // it has commits that wait, so it wants to hear of flushes
  };

  View view = 0;
  Epoch closing = 0;
  Epoch flushed = 0;          // in this view
  std::uint64_t time_ms = 0;  // since 1970, when it had entered
  std::uint8_t flags = 0;

  bool has(Flags flag) const { return (flags & flag) != 0; }
};
static_assert(sizeof(PeerProgress) == 33);
#pragma pack(pop)

}  // namespace ndb::wire
