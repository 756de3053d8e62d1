// Replays: a client repeats the locks and writes of a transaction that has lost a branch or its coordinator, under a
// new number. docs/internals/REPLAYS.md explains why no other transaction can have come in between.
#pragma once
#include "wire/messages.h"

namespace ndb::wire {

// In Execute::request: if the transaction is lost during or after this request, its client will repeat it.
inline constexpr std::uint32_t kReplayable = std::uint32_t{1} << 31;

// A fragment whose locks are lost admits only replays for at most so long.
inline constexpr Time kReplayPrecedence = 600 * kMillisecond;

// The errors that end a transaction although it has met no conflict.
inline bool is_loss(Error e) {
  return e == Error::node_failure || e == Error::no_such_txn || e == Error::not_ready || e == Error::stale_view;
}

#pragma pack(push, 1)
// Which transactions a new number continues. All numbers are of one session.
struct Lineage {
  std::uint64_t origin = 0;  // the first number
  std::uint64_t base = 0;    // in a replay: the last number that had all locks; otherwise 0
  View held_in = 0;          // in a replay: it had them in this view
};

// The message `replay` is this head, followed by an `execute`.
struct ReplayHead {
  Lineage lineage;
  View view = 0;  // the client's; the coordinator must have reached it
  Time age = 0;   // of the origin
};

// `lost_notice`, from a worker. With an error of is_loss(), it keeps an orphan of this transaction until a replay takes
// that over or the client sends the notice back as `lost_release`. With any other, the transaction has ended for good.
struct LostTransaction {
  std::uint64_t number = 0, origin = 0;  // 0: the worker only asks for a sign of life
  Error why = Error::ok;
};
#pragma pack(pop)

// Two messages are only a View:
// * `view_news`, from a worker: transactions may have lost their locks in this view.
// * `caught_up`, from a client: it has replayed all that it has lost up to this view. The first one on a link makes the
//   client a *claimant*, for which the worker keeps orphans and waits.

}  // namespace ndb::wire
