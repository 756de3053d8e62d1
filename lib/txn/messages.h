// Messages between workers: coordinator and participant, primary and backup, and copying of fragments. Heads have a
// fixed layout and are copied as they are. coordinator.h has the sequence of a commit.
#pragma once
#include "base/errors.h"
#include "txn/record.h"
#include "wire/messages.h"
#include "wire/replay.h"

namespace ndb::txn {

#pragma pack(push, 1)

// coordinator -> participant: run these operations (wire::Operation, key, payload each) under this transaction.
enum BranchFlags : std::uint8_t {
  kBranchKeepGoing = 1,
  kBranchPrepare = 2,     // no more operations follow: log "prepared" when these have succeeded
  kBranchWantImages = 4,  // results of writes carry the new image: it goes to a second fragment too
  // Double writes: a view follows the operations. A participant that has not reached it may still accept copies of
  // these rows from a former primary, so it refuses the writes.
  kBranchNeedsView = 8,
  kBranchWithSteps = 16,  // wire::Steps precede the operations
  kBranchPatient = 32,    // wire::kPatient
  // These two keep the order of locks (coordinator_order.cc).
  kBranchAttempt = 64,   // stop before the first operation that would wait for a lock, or fail; it gets no result
  kBranchRetract = 128,  // no operations, but a u16: keep so many of the last attempt, and retract the others
};
// In BranchExecute::anchor.reserved.
enum ReplayFlags : std::uint16_t {
  kBranchReplayable = 1,   // wire::kReplayable
  kBranchWithLineage = 2,  // wire::Lineage follows the head; otherwise the transaction is its own origin
};
struct BranchExecute {
  std::uint32_t coordinator;  // the coordinator's number for the transaction
  std::uint32_t branch;       // the participant's number for its branch; 0 = the first message
  std::uint64_t session;
  std::uint64_t number;
  std::uint32_t table;
  std::uint16_t fragment;
  std::uint16_t slot;  // the coordinator's index of this branch
  std::uint8_t flags;
  std::uint8_t weight;  // grows with the changes of the transaction (deadlocks.h)
  std::uint16_t operations;
  Anchor anchor;
  View view;  // that the transaction began in
};
struct BranchReply {
  std::uint32_t coordinator;
  std::uint32_t branch;
  std::uint64_t session;  // transaction numbers are unique per session only; coordinator numbers are reused
  std::uint64_t number;
  std::uint16_t slot;
  Error error;            // of the first failed operation; the branch is gone then (unless kBranchKeepGoing),
                          // or it stays for a step that fails alone: then `branch` is not 0
  std::uint16_t results;  // wire::OpResult, bytes each
  std::uint8_t prepared;
  std::uint8_t wrote;  // kBranch...
  TxnId txn() const { return {session, number}; }
};
inline constexpr std::uint8_t kBranchWrote = 1;
// This second fragment is being compared and will soon be read: the client's answer waits until the changes are visible
// here, too. Before that phase a second fragment is not read, and the comparison waits for unfinished commits there.
inline constexpr std::uint8_t kBranchReadSoon = 2;
// Its results may show a change of an epoch that is not closed (reads/closed_epochs.h).
inline constexpr std::uint8_t kBranchShowsOpenEpoch = 4;
// All other messages of the commit protocol: branch_prepare, branch_prepared, branch_commit, branch_abort,
// branch_done; branch_ask and branch_answer (a participant that is prepared asks the anchor's primary for the
// outcome).
struct BranchMessage {
  std::uint32_t coordinator;
  std::uint32_t branch;
  std::uint64_t session;
  std::uint64_t number;
  std::uint32_t table;  // the branch's fragment
  std::uint16_t fragment;
  std::uint16_t slot;
  Anchor anchor;
  Error error;          // branch_prepared: ok or why not; branch_answer: ok = committed
  std::uint16_t flags;  // branch_done: kBranchVisible
  Epoch epoch;          // branch_commit, branch_answer: of the decision
  TxnId txn() const { return {session, number}; }
  FragmentRef ref() const { return {table, fragment}; }
};
static_assert(sizeof(BranchMessage) == 52);
// branch_done: the changes are visible at the participant, but its backups do not hold the commit record yet; it sends
// branch_done again when they do. (If it fails before that, the new primary serves no requests until it has asked the
// anchor.)
inline constexpr std::uint16_t kBranchVisible = 1;
// branch_ask: only for a bound of the decision's epoch, and without aborting. branch_answer: `epoch` is that bound.
inline constexpr std::uint16_t kBranchBound = 2;
// branch_commit: the anchor's backup has sent it, and wants no answer.
inline constexpr std::uint16_t kBranchRelayed = 4;
// branch_ask: a client has opened this branch. It gets branch_abort if the transaction is over, and else no answer.
inline constexpr std::uint16_t kBranchUnheard = 8;
// branch_abort: the transaction has met no conflict, and its client may replay it. The branch becomes an orphan.
inline constexpr std::uint16_t kBranchKept = 16;
// branch_give_up: all fragments have answered a range with wire::RangeLock::kOnlyRows.
inline constexpr std::uint16_t kBranchOnlyRows = 32;
// branch_abort: the participant answers with branch_done.
inline constexpr std::uint16_t kBranchAwaited = 64;
// In place of the participant's number for such a branch, which the coordinator does not know yet.
inline constexpr std::uint32_t kUnnumberedBranch = UINT32_MAX;

// primary -> backup: how far the fragment's stream is committed; then u32 n, and its records [first, first + n).
// After a change of primary, a backup may hold records from `first` on. It drops them from the first one that differs.
struct Stream {
  std::uint32_t table;
  std::uint16_t fragment;
  std::uint16_t reserved;
  View group_view;
  Sequence first;
  Sequence committed;
};
// backup -> primary. stream_resume: "in this view I hold everything up to `held`; resume after it".
struct StreamAck {
  std::uint32_t table;
  std::uint16_t fragment;
  std::uint16_t share;  // of the whole worker: redo log space for this source (redo_space.h), KiB
  View group_view;
  Sequence held;
  Sequence committed;  // and visible to readers
  View followed;       // the last view in which it followed its primary's stream
};
// primary -> backup: if you hold the stream up to `held`, send the bytes that follow to this worker.
struct StreamRelay {
  std::uint32_t table;
  std::uint16_t fragment;
  View group_view;
  Sequence held;
  NodeId node;
  WorkerId worker;
  wire::Type type;
};
// joining -> primary: fill my replica. fill_end's answer and fill_ack use it too.
struct FillMessage {
  std::uint32_t table;
  std::uint16_t fragment;
  std::uint16_t range_bits;  // fill_request: the rows must come in at least 2^range_bits ranges
  View group_view;
  // fill_ack: the last batch received, or kFillBeginsAnew. fill_request: bytes that may be in flight (0 = any), and
  // above kFillRequestShift the request's number
  std::uint64_t batch;
};
// Batches have the number of their request in the same bits.
inline constexpr unsigned kFillRequestShift = 32;
// The joining replica has restarted its copy and cannot take rows now: writers must not wait for it.
inline constexpr std::uint64_t kFillBeginsAnew = UINT64_MAX;
// primary -> joining: ranges of the index, u32 first hash, u32 last hash, u32 rows each, and then their committed
// rows (u32 bytes, u64 sequence, image each). Any other row of the joining replica in these ranges is outdated. The
// first batch names the stream position after which records follow; prepared transactions, decisions and outcomes
// precede its rows. If they are large, batches with kFillRecords complete them (state_rest.h).
struct FillRows {
  std::uint32_t table;
  std::uint16_t fragment;
  std::uint8_t flags;    // kFillFirst ..
  std::uint8_t percent;  // of the fragment, with this batch
  View group_view;
  Sequence committed;  // kFillFirst: the stream continues after this
  std::uint64_t batch;
  std::uint32_t rows;
  std::uint32_t state_bytes;
};
inline constexpr std::uint8_t kFillFirst = 1;
// With kFillFirst: only rows of these buckets (a bit each, before the state) are sent, the others are right.
inline constexpr std::uint8_t kFillSome = 2;
inline constexpr std::uint8_t kFillForgot = 4;   // the primary has lately evicted outcomes that clients may ask for
inline constexpr std::uint8_t kFillRecords = 8;  // state_bytes of records, and no rows
inline constexpr std::uint8_t kFillHolds = 16;   // prepared transactions follow, which the stream's records may need
inline constexpr std::uint8_t kFillWanted = 32;  // rows without ranges: those whose keys came with fill_ack
// In the `bytes` of a row in a range: it is on disk, and in place of its image come its XXH3 (u64) and its key.
inline constexpr std::uint32_t kFillDigest = 1u << 31;
// In the `rows` of a range: in place of the rows comes the sum of their hashes (u64). A joining replica with another
// sum puts kFillWantsRange and the range's first and last hash among the keys of its next fill_ack.
inline constexpr std::uint32_t kFillRangeSum = 1u << 31;
inline constexpr std::uint16_t kFillWantsRange = UINT16_MAX;

// keeper -> worker: its epoch ends. worker -> keeper: the same, with the worker's top in place of the epoch.
struct Round {
  std::uint64_t keeper;  // its node and incarnation
  View view;
  Epoch proposed;
  Epoch top;
  NodeId node_of_keeper() const { return static_cast<NodeId>(keeper >> 32); }
};
// Behind a Round to a delegate (delegate.h).
struct RoundMember {
  NodeId node;
  WorkerId worker;
};
// keeper -> worker; the epochs in use follow, ascending.
struct HeldEpochs {
  std::uint64_t keeper;
  Epoch open_from;  // this one and all later ones may be handed out yet; 0 = none
};
// In open_from: none, unless a round from that epoch on has overtaken this list by way of a delegate.
inline constexpr Epoch kOnlyLaterRounds = Epoch{1} << 63;

// worker -> detector: u64, the last question that it has heard; then one of these for each wait and what it waits for.
struct WaitEdge {
  TxnId waiter, blocker;
  std::uint64_t ticket;  // Branch::wait_ticket
  std::uint32_t branch;
  std::uint32_t waited_us;
  std::uint32_t range;           // the serial number of the range that waits, if that may yield; else 0
  std::uint32_t blocking_range;  // of the blocker's last range, if only that is in the way; else 0
  std::uint8_t weight;
  TableId table = 0;
};
// detector -> worker
struct BrokenWait {
  std::uint64_t ticket;
  std::uint32_t branch;
  Error error;  // deadlock or range_yielded
};

// A replica asks another for an image that its own data file has lost (row_repair.h).
struct RowWanted {
  std::uint64_t request;
  std::uint32_t table;
  std::uint16_t fragment;
  std::uint32_t hash;  // of the index
  std::uint64_t image_hash;
};
#pragma pack(pop)

// `rest`: what follows the head.
inline wire::Lineage read_lineage(const BranchExecute& head, Reader& rest) {
  return (head.anchor.reserved & kBranchWithLineage) != 0 ? rest.get<wire::Lineage>() : wire::Lineage{head.number};
}

inline constexpr std::uint64_t kFillWindow = 8;  // batches in flight
inline constexpr std::size_t kFillBatchBytes = 64u << 10;
inline constexpr std::size_t kFillRangeBytes = 16u << 10;  // of rows at the joining replica, about

}  // namespace ndb::txn
