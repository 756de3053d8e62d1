// The message `peer_progress`: how far a data node has come in ending an epoch (node/peer_rounds.h). Each one replaces
// the sender's last, so one that is lost or repeated does no harm.
#pragma once
#include <algorithm>

#include "base/ids.h"

namespace ndb::wire {

// Nodes name snapshots without a round (txn/reads/closed_epochs.h), and take turns as the hub.
inline constexpr std::uint8_t kLevelWithClosures = 13;

#pragma pack(push, 1)
// What a worker, a node or all nodes say about the epochs that they have left.
struct Closure {
  static constexpr Epoch kRefused = UINT64_MAX;

  Epoch wanted = 0;          // somebody waits until all have left this one
  Epoch left = 0;            // the last one; if all have left it, it is *closed*
  Epoch offered_from = 0;    // the epochs from this one to `left` may be named as snapshots; or kRefused
  Epoch oldest = 0;          // no earlier one will be named, or is in use without being listed
  std::uint8_t is_used = 0;  // a client has lately asked for a snapshot

  bool is_offered() const { return left != 0 && offered_from <= left; }
  void add(const Closure& other) {
    wanted = std::max(Epoch{wanted}, Epoch{other.wanted});
    left = std::min(Epoch{left}, Epoch{other.left});
    offered_from = std::max(Epoch{offered_from}, Epoch{other.offered_from});
    oldest = std::min(Epoch{oldest}, Epoch{other.oldest});
    is_used |= other.is_used;
  }
  friend bool operator==(const Closure&, const Closure&) = default;
};

struct PeerProgress {
  enum Flags : std::uint8_t {
    kEntered = 1,  // it has done EpochStep::enter for `closing`
    kVisible = 2,  // ... with EpochReport::is_visible
    kShown = 4,    // it has done EpochStep::make_visible
    kWaits = 8,    // it has commits that wait, so it wants to hear of flushes
  };
  static constexpr std::size_t kBytesAtLevel12 = 33;

  View view = 0;
  Epoch closing = 0;
  Epoch flushed = 0;          // in this view
  std::uint64_t time_ms = 0;  // since 1970, when it had entered
  std::uint8_t flags = 0;
  // ---- release 1.4 neither sends nor reads these
  std::uint8_t is_of_all = 0;  // a hub says it of all nodes
  std::uint64_t turn = 0;      // chooses the hub
  Closure closure{};

  bool has(Flags flag) const { return (flags & flag) != 0; }
};
static_assert(sizeof(PeerProgress) == 75);
#pragma pack(pop)

}  // namespace ndb::wire
