// A coordination is a transaction at its coordinator: the requests of the client, and the branches that carry them out
// at the primaries of the fragments. Coordinations are pooled.
#pragma once
#include <vector>

#include "base/check.h"
#include "base/errors.h"
#include "env/machine.h"
#include "txn/branch.h"
#include "txn/messages.h"
#include "wire/direct.h"

namespace ndb::txn {

enum class CoordinationState : std::uint8_t {
  open,  // interactive, waiting for the client
  executing,
  preparing,
  releasing,   // its client has rolled it back, and hears of that when the branches have given up their locks
  lost,        // a later step aborts it, with `error`
  deciding,    // the decide record is not committed yet
  committing,  // decided; waiting until every participant has committed
};

// A coordination may end in any state, and the next one begins as `open`.
constexpr bool may_follow(CoordinationState now, CoordinationState next) {
  using enum CoordinationState;
  switch (next) {
    case open:
      return now == executing;
    case executing:
      return now == open;
    case preparing:
      return now == executing;
    case releasing:
      return now == open;
    case lost:
      return now == open || now == executing || now == preparing || now == releasing;
    case deciding:
      return now == preparing;
    case committing:
      return now == deciding || now == open;  // `open`: it adopts the decision of an earlier primary
  }
  return false;
}

// A branch of the transaction, as the coordinator sees it; the participant that runs it may be this worker.
struct RemoteBranch {
  FragmentRef ref;
  NodeId node = 0;
  WorkerId worker = 0;
  std::uint32_t branch = 0;  // the participant's number for it; 0 = no reply yet
  bool busy = false;         // a reply is pending
  bool wrote = false;
  bool locked = false;  // rows there are locked for this transaction
  bool prepared = false;
  bool awaited = false;  // the client's reply waits until its changes are visible
  bool done = false;
  bool admitted = false;               // the client may have opened it (wire/direct.h)
  bool relayed = false;                // the anchor's backup tells it of the decision
  std::uint32_t last_write = 0;        // no later step has changed rows there
  std::vector<std::uint16_t> sent;     // operations of the request under way, in the order sent
  std::vector<std::uint16_t> planned;  // after a conflict: all of them, while `sent` has those of the last message
  bool is_open() const { return branch != 0 || busy || admitted; }  // or may be
};

struct RequestedOperation {  // of the request under way
  std::uint32_t at = 0;      // offset of the wire::Operation in Coordination::body
  std::uint32_t result_at = 0;
  std::uint32_t result_bytes = 0;
  Error error = Error::ok;
  bool executed = false;
  bool doubled = false;      // its result goes to `second` too
  bool follows = false;      // doubled, but it goes only there, as it is (wire::kFollows)
  bool range = false;        // doubled: it goes to all other fragments that may hold its rows (wire::kRange)
  std::uint16_t second = 0;  // fragment; of a range, the one that it went to first
};

// How far a request has come that takes its locks in the order of its operations (coordinator_order.cc).
//
//   none --> attempting --(a branch has stopped)--> retracting --> waiting
//              ^   |                                                  |
//              +---+------------- (operations are left) --------------+     otherwise back to none
struct LockOrder {
  enum class Stage : std::uint8_t { none, attempting, retracting, waiting };
  Stage stage = Stage::none;
  std::size_t begin = 0, end = 0;  // the operations of the last attempt
  std::size_t stop = 0;            // the first of them that a branch has not completed, or `end`
  std::size_t result_bytes = 0;    // in Coordination::results before that attempt
};

struct Coordination {
  enum class Kind : std::uint8_t {
    whole,    // one request, or a part of a job: its client repeats it after any abort
    retried,  // wire::kRetried
    interactive,
  };
  Kind kind = Kind::whole;
  CoordinationState state = CoordinationState::open;
  TxnId txn;
  wire::Lineage lineage;       // of the request under way
  bool is_replayable = false;  // wire::kReplayable, of its last request
  env::LinkId link = 0;
  std::string reader;  // the name of its certificate, if that may write nothing
  std::uint32_t request = 0;
  std::uint8_t flags = 0;
  std::uint8_t wait_flags = 0;
  std::uint64_t writes = 0;     // operations, of all requests
  std::uint64_t requested = 0;  // the same with the reads
  Time began = 0;
  View view = 0;
  Time since = 0;
  Time arrived = 0;  // the request under way
  Time resent = 0;
  std::vector<RemoteBranch> branches;  // [0] is the anchor, on this worker
  std::uint32_t branches_used = 0;     // the vector keeps its memory
  std::vector<RequestedOperation> operations;
  Writer body;  // operations of the request under way
  Writer results;
  std::uint32_t outstanding = 0;
  std::uint32_t awaited = 0;  // of them, those that the client's reply waits for
  Epoch epoch = 0;            // of the decision
  std::uint8_t round = 0;     // 1 = first targets, 2 = second targets
  LockOrder order;            // of the first round
  Error error = Error::ok;
  wire::Steps steps;               // of the request under way; between requests, undo_from is the step that has failed
  std::uint32_t last_step = 0;     // that any request had
  std::uint32_t settled_step = 0;  // it cannot be undone any more
  bool doomed = false;             // `error` ends the transaction, although the request has a step
  wire::LostRequest lost_request;  // which the next one repeats
  // Which branches of an open transaction prepare with the operations of its commit.
  enum class Finale : std::uint8_t { none, the_only_one, all };
  Finale finale = Finale::none;

  bool decided() const { return state == CoordinationState::deciding || state == CoordinationState::committing; }
  bool prepares_early() const {  // with the operations, because no others follow
    if (finale != Finale::none) return true;
    constexpr unsigned kWhole = wire::kBegin | wire::kCommit;
    return (flags & kWhole) == kWhole && (wait_flags & wire::kPrepareLate) == 0;
  }
  void enter(CoordinationState next) {
    NDB_CHECK(may_follow(state, next));
    state = next;
  }
  void reset() {
    state = CoordinationState::open;
    branches_used = 0;
    operations.clear();
    clear_buffers({&body, &results}, limits::kPooledBytesMax);
    reader.clear();
    outstanding = 0;
    writes = requested = 0;
    awaited = 0;
    round = 0;
    epoch = 0;
    error = Error::ok;
    resent = 0;
    steps = {};
    last_step = settled_step = 0;
    doomed = is_replayable = false;
    lost_request = {};
    finale = Finale::none;
  }
};

}  // namespace ndb::txn
