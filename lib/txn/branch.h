// A branch is a transaction's share in one fragment, at the fragment's primary: its locks and its uncommitted changes.
// Branches are pooled, and named by their number in the pool.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "base/check.h"
#include "base/errors.h"
#include "env/machine.h"
#include "engine/slab.h"
#include "txn/messages.h"
#include "txn/replica.h"
#include "wire/steps.h"

namespace ndb::txn {

inline constexpr std::size_t kIdleBytesMax = std::size_t{32} << 10;  // of a buffer, between a transaction's requests

// Those that have grown beyond `most` also give up their memory.
inline void clear_buffers(std::initializer_list<Writer*> buffers, std::size_t most) {
#pragma GCC unroll 3
  for (Writer* w : buffers) {
    if (w->capacity() > most) [[unlikely]]
      *w = Writer();
    w->clear();
  }
}

enum class LockMode : std::uint8_t { shared, exclusive };

// How many operations rely on a lock, in each mode. wire::kUnlock cancels one of them.
class Grants {
 public:
  void add(LockMode mode) {
    if (of(mode) != kPinned) of(mode)++;
  }
  void cancel(LockMode mode) {
    if (of(mode) != 0 && of(mode) != kPinned) of(mode)--;
  }
  void pin() { exclusive_ = kPinned; }  // the lock stays until its transaction ends
  bool is_pinned() const { return exclusive_ == kPinned || shared_ == kPinned; }
  bool any() const { return exclusive_ != 0 || shared_ != 0; }
  bool any_exclusive() const { return exclusive_ != 0; }

 private:
  static constexpr std::uint8_t kPinned = UINT8_MAX;  // also for a count that has overflowed
  std::uint8_t& of(LockMode mode) { return mode == LockMode::shared ? shared_ : exclusive_; }
  std::uint8_t shared_ = 0, exclusive_ = 0;
};

// A row that a branch holds.
struct Touched {
  store::RowRef row = 0;
  std::uint32_t lock = 0;
  std::uint64_t hash = 0;
  std::uint32_t change = kNone;  // offset of its change in Branch::changes
  LockMode mode = LockMode::exclusive;
  bool inserted : 1 = false;  // the stored row is this branch's own uncommitted insert
  bool removed : 1 = false;
  Grants grants;
  static constexpr std::uint32_t kNone = UINT32_MAX;
};

// How to undo one change of a row (wire/steps.h).
struct Undo {
  std::uint32_t step = 0;
  std::uint32_t lock = 0;    // of the row; the branch owns it
  std::uint32_t change = 0;  // as Touched had them before
  bool removed = false;
};

// What a branch needs to retract the operations of a request with kBranchAttempt, with their locks.
struct Attempt {
  struct Savepoint {  // the lengths of three lists before an operation
    std::size_t touched, undo, regrants;
  };
  struct Regrant {  // a lock that the branch had already, as it was before
    std::size_t touched;
    LockMode mode;
    Grants grants;
  };
  std::vector<Savepoint> savepoints;  // one for each operation that has begun
  std::vector<Regrant> regrants;
  std::uint16_t kept = 0;  // operations, for kBranchRetract
};

enum class BranchState : std::uint8_t {
  free,
  running,  // in this step, or between two slices
  waiting,  // its operation is pending
  idle,     // all requested operations are done
  staging,  // its changes go ahead of its record, in pieces
  logging,  // its write, prepare or decide record is not committed yet
  prepared,
  finishing,  // its commit record is not committed yet; the first slice of its changes is already visible
  orphaned,   // its transaction is lost, and it keeps its locks for the replay
  undoing,    // its transaction is over, and later slices release the rest of its rows
};

// Branch::reset() leads from any state to `free`.
constexpr bool may_follow(BranchState now, BranchState next) {
  using enum BranchState;
  switch (next) {
    case free:
      return false;
    case running:
      return now == free || now == idle || now == waiting;
    case waiting:
      return now == running;
    case idle:
      return now != logging && now != prepared && now != finishing && now != undoing;
    case staging:
      return now == running || now == idle;
    case logging:
      return now == free || now == running || now == idle;
    case prepared:
      return now == logging;
    case finishing:
      return now == prepared;
    case orphaned:
      return now == running || now == waiting || now == idle || now == staging || now == prepared;
    case undoing:
      return now == free;
  }
  return false;
}

// The straight path (participant_straight.cc) touches only the first two cache lines.
struct Branch {
  alignas(64) BranchState state = BranchState::free;
  bool direct = false;                // requested by the client itself: a whole transaction on this fragment
  bool straight = false;              // direct, and its one change is in its record only
  bool durable = false;               // direct: answer when the epoch of the commit is durable
  env::LinkId link = 0;               // direct
  std::uint32_t request = 0;          // direct
  std::uint32_t promised_splits = 0;  // its share of the replica's
  Time arrived = 0;                   // direct: the request
  TxnId txn;
  Replica* replica = nullptr;
  View view = 0;                  // the view that the transaction began in
  std::vector<Touched> touched;   // the rows that it has locked
  std::size_t released = 0;       // so many of them, at its end
  std::uint64_t promised = 0;     // Replicas::promise
  std::uint64_t held_images = 0;  // Replicas::hold_images
  // where the reply goes, unless it is direct
  NodeId coordinator_node = 0;  // 0 = there is none: it holds rows that a reorganisation moves
  WorkerId coordinator_worker = 0;
  std::uint32_t coordinator = 0;
  std::uint16_t slot = 0;
  std::uint8_t flags = 0;     // BranchFlags
  Epoch epoch = 0;            // of the commit, if it is direct or has heard of the decision while logging
  Epoch relayed_in = 0;       // the epoch of its record, if others may hear of that before its commit here
  std::uint8_t weight = 0;    // BranchExecute::weight
  bool confirmed = false;     // it has only read, and has told its coordinator that it still has its locks
  bool unheard = false;       // its client has opened it, and its coordinator has sent nothing yet (wire/direct.h)
  bool abort_wanted = false;  // while logging: abort as soon as it is prepared
  bool is_replayable = false;
  bool replays = false;      // the request under way repeats locks that its transaction has had all along
  std::uint64_t origin = 0;  // wire::Lineage
  std::uint64_t base = 0;    // of the replay that has opened it, and had no orphan to take over
  View held_in = 0;          // not 0: that replay has sent the request under way, so LockHistory judges it
  Anchor anchor;
  Time since = 0;  // of the last request
  Time asked = 0;  // prepared: when the anchor was asked
  Time asked_for_bound = 0;
  // requested operations
  Writer input;
  std::size_t input_at = 0;
  std::uint16_t operations_left = 0;
  // a pending operation (LockTable)
  std::uint32_t wait_lock = 0;
  std::uint32_t wait_next = 0;
  std::uint64_t wait_ticket = 0;  // 0 = not waiting
  Time parked = 0;
  LockMode wait_mode = LockMode::exclusive;
  bool waits_for_range = false;  // RangeLocks has parked it
  Error refusal = Error::ok;     // ends the lock waits of the request under way
  // requested changes
  Writer changes;  // Change, key, image each; dead ones have kind none
  std::uint32_t dead = 0;
  std::uint32_t live = 0;
  wire::Steps steps;                                  // of the request under way
  std::vector<Undo> undo;                             // of the last changes, in their order
  std::unique_ptr<Attempt> attempt;                   // the last one
  std::size_t charged_rows = 0, charged_changes = 0;  // how far Operations::charge has come
  std::size_t staged_upto = 0;                        // in `changes`
  std::uint32_t staged_bytes = 0;                     // without the dead ones
  std::string wanted_key;                             // of the row that a reorganisation waits for
  // results of the request under way
  Writer results;
  std::uint16_t results_count = 0;
  Error first_error = Error::ok;

  bool moves_rows() const { return !direct && coordinator_node == 0; }
  bool holds_nothing() const {
    return touched.empty() && wait_ticket == 0 && (promised | held_images) == 0 && promised_splits == 0 &&
           replica->ranged == 0;
  }
  bool waits_for_lock() const { return wait_ticket != 0 && (wait_lock != 0 || waits_for_range); }
  wire::Op pending_kind() const {  // of the operation that is next
    return operations_left != 0 && input_at < input.size() ? load<wire::Op>(input.data() + input_at) : wire::Op::read;
  }
  bool is_patient() const { return (flags & kBranchPatient) != 0; }
  bool attempts() const { return (flags & kBranchAttempt) != 0; }
  bool commit_under_way() const {
    return state == BranchState::logging || state == BranchState::prepared || state == BranchState::finishing;
  }
  void enter(BranchState next) {
    NDB_CHECK(may_follow(state, next));
    state = next;
  }
  // New operations to execute.
  void request_operations(Bytes operations, std::uint16_t count) {
    enter(BranchState::running);
    results.clear();
    results_count = 0;
    first_error = refusal = Error::ok;
    input.clear();
    input.raw(operations);
    input_at = 0;
    operations_left = count;
  }

  void reset_straight() {  // all that the straight path has set
    state = BranchState::free;
    direct = straight = durable = false;
    link = 0;
    request = 0;
    txn = {};
  }
  // Forgets the transaction, but neither the replica nor the rows that it still holds.
  void reset() {
    reset_straight();
    clear_buffers({&changes, &input, &results}, limits::kPooledBytesMax);
    input_at = 0;
    operations_left = 0;
    wait_lock = wait_next = 0;
    wait_ticket = 0;
    dead = live = 0;
    steps = {};
    attempt.reset();
    if (undo.capacity() != 0) undo = std::vector<Undo>();
    staged_upto = charged_rows = charged_changes = staged_bytes = 0;
    results_count = 0;
    first_error = Error::ok;
    abort_wanted = unheard = confirmed = is_replayable = replays = false;
    origin = base = held_in = 0;
    weight = 0;
    epoch = relayed_in = 0;
    coordinator_node = 0;
    flags = 0;
    coordinator = 0;
    asked = 0;
    anchor = {};
  }
};

}  // namespace ndb::txn
