// The slot in which a client's transaction lives (transactions.h). Its members have three lifetimes:
//
//   txn       from open() to release()
//   request   from its first operation to its result; a transaction has one request at a time
//   attempt   one execution at the data nodes, under one number; a retry and a replay each make a new one
//
// The next transaction in the slot reuses its buffers, so an operation allocates nothing.
#pragma once
#include <map>
#include <memory>
#include <set>

#include "base/check.h"
#include "client/constraints/search_batch.h"
#include "client/constraints/write_plan.h"
#include "client/known_branches.h"
#include "client/portion.h"
#include "client/reply.h"
#include "client/types.h"
#include "wire/client_names.h"

namespace ndb::client {

class RebuiltTable;
struct SlotReplay;

struct RequestResult {
  Handle handle = kNoHandle;
  Error error = Error::ok;  // why it was aborted, or of the first operation that failed
  wire::TxnState state = wire::TxnState::open;
  bool undone = false;    // the request has failed with `error` and changed nothing; the transaction is open
  bool answered = false;  // `bytes` holds `results` OpResults
  std::uint16_t results = 0;
  Bytes bytes;                         // valid until the next send() on this handle, or release()
  std::uint64_t tag = 0;               // the owner's, of open()
  TxnId id;                            // when something was sent
  const Findings* findings = nullptr;  // if the request had a plan; valid as long as `bytes`
  Bytes postponed{};  // the same. Operations of vouch() that have results, but were not sent: the owner adds them again
  const char* obstacle = nullptr;  // why the transaction could not be replayed, if it is lost
};

enum class SlotState : std::uint8_t {
  free,
  building,   // the owner's: operations are being added, or an open transaction waits for its next request
  ready,      // to be sent by the next flush()
  sent,       // in flight
  searching,  // its plan waits for a scan
  pausing,    // to be sent again at next_try
  must_ask,   // the outcome is to be asked for at next_try
  asking,     // the outcome has been asked for
  replaying,  // its request waits for the replay of the earlier ones
  complete,   // released by the owner while in flight, and answered now
};

template <SlotState... kStates>
constexpr bool is_one_of_states(SlotState state) {
  constexpr unsigned kSet = ((1U << static_cast<unsigned>(kStates)) | ...);
  return (kSet >> static_cast<unsigned>(state) & 1) != 0;
}

constexpr bool may_follow(SlotState last, SlotState next) {
  using enum SlotState;
  switch (next) {
    case free:
      return is_one_of_states<building, complete>(last);
    case building:
      return !is_one_of_states<searching, replaying>(last);
    case ready:
      return is_one_of_states<building, ready, sent, searching, replaying>(last);
    case sent:
    case searching:
      return is_one_of_states<ready, pausing>(last);
    case pausing:
      return is_one_of_states<ready, sent, pausing, asking, replaying>(last);
    case must_ask:
    case replaying:
    case complete:
      return is_one_of_states<ready, sent, pausing, must_ask, asking>(last);
    case asking:
      return is_one_of_states<ready, must_ask>(last);
  }
  return false;
}

constexpr bool may_follow(RequestStage last, RequestStage next) {
  using enum RequestStage;
  if (next == direct) return last == plain;
  if (next == reading || next == writing) return last == plain || last == reading;
  return true;
}

class TransactionSlot {
 public:
  static constexpr std::size_t kHead = sizeof(wire::Execute);  // of `message`; then its operations

  struct Txn {
    bool begun = false;      // its first request was answered with `open`
    bool writes = false;     // it has operations that change rows or take locks
    bool abandoned = false;  // released while in flight
    bool finished = false;   // committed, aborted or given up: nothing to abort in release()
    bool only_asks = false;  // ask_again(): nothing is repeated
    bool is_retried = false;
    bool is_logged = false;     // `replay` has all locks and writes that the nodes have acknowledged
    bool is_replaying = false;  // meanwhile, `attempt` is that of the replay
    Intent intent = Intent::write;
    Error loss = Error::node_failure;       // what its owner hears if it has no link any more
    Error last_error = Error::ok;           // of an attempt
    std::uint32_t step = 0, undo_from = 0;  // wire::Steps
    std::uint32_t settled = 0;              // requests that the owner will not undo
    std::uint32_t weight = 0;               // in a deadlock, besides its changes
    TableId table = 0;                      // of the first operation
    std::uint64_t hash = 0;
    std::uint64_t origin = 0;  // its number before any replay
    Time lock_wait = kNodesLockWait;
  };

  struct Request {
    // ---- while it is built
    std::uint32_t operations = 0;
    std::uint32_t vouched = 0;  // of the first operations
    View judged = 0;            // the view in which `needs_plan` was decided; 0: nothing is written
    View rules_view = 0;        // the newest rules that it obeys
    bool needs_plan = false;
    // ---- from send() on
    std::uint8_t flags = 0;
    bool gives_up = false;  // it waits for no further lock
    std::uint8_t races = 0;
    std::uint8_t missed_tables = 0;  // refusals with no_such_table, in the client's own view
    Error verdict = Error::ok;
    std::uint16_t attempts = 0;
    Time deadline = 0, unreached_since = 0, next_try = 0;
    std::uint64_t trigger_is_sure_at = 0;  // a count of ClientCounts::catalog_answers

    bool aborts() const { return (flags & wire::kAbort) != 0; }
    bool undoable() const { return (flags & (wire::kWithSteps | wire::kCommit | wire::kAbort)) == wire::kWithSteps; }
  };

  struct Attempt {
    std::uint64_t number = 0;
    env::LinkId link = 0;
    Route route{};             // to its coordinator
    bool inside = false;       // begun at its node by a stage or portion of a request that may still be repeated
    bool commit_sent = false;  // a commit may have been received: the outcome counts
    Epoch durable_when = 0;    // committed; durable when this epoch is
    Time sent_at = 0;
    Time executed_at = 0;  // when its coordinator last got a message
  };

  struct DirectRequest {
    env::LinkId link = 0;
    WorkerId worker = 0;
    wire::DirectTarget target;
    int answers_due = 0;
    unsigned news = 0;  // wire::DirectNews
  };

  TransactionSlot();
  ~TransactionSlot();

  SlotState state() const { return state_; }
  RequestStage stage() const { return stage_; }
  [[gnu::always_inline]] void enter(SlotState next) {
    NDB_CHECK(may_follow(state_, next));
    state_ = next;
  }
  [[gnu::always_inline]] void enter(RequestStage next) {
    NDB_CHECK(may_follow(stage_, next));
    stage_ = next;
  }

  Bytes operations() const { return message.view().substr(kHead); }
  void clear_request() {
    message.truncate(kHead);
    request.operations = 0;
    portion = {};
  }
  bool is_patient() const { return txn.lock_wait != kNodesLockWait; }
  bool is_open_at_node() const { return txn.begun || attempt.inside; }
  bool may_have_committed() const { return attempt.commit_sent && (txn.writes || txn.begun); }
  Error why_lost() const { return attempt.number != 0 && attempt.number == expired ? Error::lease_expired : txn.loss; }

  Txn txn;
  Request request;
  Attempt attempt;

  // ---- of the slot
  std::uint16_t uses = 0;  // a reply counts only if it names the present one
  bool reported = false;   // `result` has not been taken yet
  RequestResult result;
  // ---- buffers of the transaction
  wire::TransactionUser label;
  KnownBranches branches;
  std::unique_ptr<SlotReplay> replay;
  std::set<RowName> locked_parents;  // WritePlan::remember_parents_in()
  Writer locked_rows;                // the reads that ended the last request, with their rows as payloads
  // ---- of the request
  Writer message;  // Execute and its operations, kept for repeats
  Portion portion;
  Writer reply;
  std::unique_ptr<WritePlan> plan;
  std::unique_ptr<SearchBatch> searches;
  std::multimap<std::uint32_t, std::shared_ptr<const RebuiltTable>> converted_reads;  // by their places
  DirectRequest direct;                                                               // in that stage
  std::string postponed;
  // ---- of attempts, by their numbers
  std::pair<std::uint64_t, std::uint32_t> reported_weight;  // what that coordinator has heard
  std::uint64_t expired = 0;                                // the last one whose link has lost its lease

 private:
  SlotState state_ = SlotState::free;
  RequestStage stage_ = RequestStage::plain;
};

}  // namespace ndb::client
