// A client's transactions. Each lives in a slot, where its requests are built, sent, repeated and answered.
// client/machine.h describes the interface and its promises.
#pragma once
#include <map>
#include <memory>
#include <vector>

#include "client/context.h"
#include "client/known_branches.h"
#include "client/links/gatherer.h"
#include "client/constraints/write_plan.h"
#include "client/links/links.h"
#include "client/portion.h"
#include "client/constraints/search_batch.h"
#include "wire/messages.h"

namespace ndb::client {

class RebuiltTable;
class Replays;
struct SlotReplay;

using Handle = std::uint32_t;  // a slot
inline constexpr Handle kNoHandle = UINT32_MAX;

inline constexpr Time kNodesLockWait = -1;  // ClientMachine::set_lock_wait()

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

// Walks RequestResult::bytes.
class ResultReader {
 public:
  explicit ResultReader(const RequestResult& r) : rest_(r.bytes), left_(r.results) {}
  // The next operation's result; `image` is the row that a read found. False at the end.
  bool next(Error* error, Bytes* image) {
    if (left_ == 0 || rest_.size() < sizeof(wire::OpResult)) return false;
    auto head = load<wire::OpResult>(rest_.data());
    rest_.remove_prefix(sizeof head);
    if (rest_.size() < head.bytes) return false;
    *error = head.error;
    *image = rest_.substr(0, head.bytes);
    rest_.remove_prefix(head.bytes);
    left_--;
    return true;
  }

 private:
  Bytes rest_;
  std::uint16_t left_;
};

class Transactions {
 public:
  Transactions(Context& context, Links& links, Scans& scans, Calls& calls);
  ~Transactions();

  // ---- for the owner of the machine
  Handle open(std::uint64_t tag, Intent intent);
  void add(Handle h, wire::Op op, TableId table, std::uint64_t hash, Bytes key, Bytes payload, std::uint8_t flags);
  void set_intent(Handle h, Intent intent) { slots_[h]->intent = in_effect(intent); }
  wire::SqlUser& user(Handle h) { return slots_[h]->label.user; }
  void set_lock_wait(Handle h, Time most) { slots_[h]->lock_wait = most; }
  void set_retried(Handle h) { slots_[h]->is_retried = true; }  // wire::kRetried
  void set_weight(Handle h, std::uint32_t changes) { slots_[h]->weight = changes; }
  std::vector<std::pair<TxnId, std::uint64_t>> users() const;  // the open transactions, with their SQL connections
  void vouch(Handle h, std::size_t operations) { slots_[h]->vouched = static_cast<std::uint32_t>(operations); }
  void give_up(Handle h) { slots_[h]->gives_up = true; }
  std::size_t operations(Handle h) const { return slots_[h]->operations; }
  Error last_error(Handle h) const { return slots_[h]->last_error; }
  void send(Handle h, std::uint8_t flags);
  Bytes collected(Handle h) const { return slots_[h]->request.view().substr(kHead); }
  std::string take_back(Handle h, std::size_t kept);
  std::uint32_t requests(Handle h) const { return slots_[h]->step; }
  void roll_back(Handle h, std::uint32_t kept);
  void settle(Handle h, std::uint32_t requests) { slots_[h]->settled = requests; }
  const RequestResult* take();
  void ask_again(Handle h);
  void release(Handle h);
  std::uint32_t in_use() const { return in_use_; }

  // ---- for the machine
  bool wants_flush() const { return !ready_.empty() || replays_have_work_; }
  bool wants_tick() const { return earliest_try_ != kNever; }
  void flush(Time now, env::Outbox& out);
  // Repeats that are due, late answers, deadlines. `paused`: nobody has stepped the machine, so answers may lie unread.
  void tick(Time now, bool paused, env::Outbox& out);
  void on_execute_reply(Time now, Bytes body);
  void on_outcome_reply(Time now, Bytes body);
  void link_lost(Time now, env::LinkId link, NodeId node, bool lease_expired = false);
  void catalog_changed();
  bool continue_searches();  // true: there is more to flush
  Replays& replays() const { return *replays_; }

 private:
  friend class Replays;

  Intent in_effect(Intent asked) const {
    return context_.options.replays && asked != Intent::restore ? Intent::replay : asked;
  }

  enum class SlotState : std::uint8_t {
    free,
    building,   // the owner's: operations are being added, or an open transaction waits for its next request
    ready,      // in ready_: to be sent by flush()
    sent,       // in flight
    searching,  // its plan waits for a scan
    pausing,    // to be sent again at next_try
    must_ask,   // the outcome is to be asked for at next_try
    asking,     // the outcome has been asked for
    replaying,  // its request waits for the replay of the earlier ones
    complete,   // released by the owner while in flight, and answered now
  };
  static constexpr std::size_t kHead = sizeof(wire::Execute);  // of a request; then its operations
  // The stage of a request, when it has a plan (transactions_planned.cc).
  enum class Stage : std::uint8_t {
    plain,    // the owner's operations as they are
    direct,   // they go around the coordinator (transactions_direct.cc)
    reading,  // old rows are read under locks; then
    writing,  // the owner's operations and those that follow
    ending,   // it cannot succeed: its transaction is aborted, then `verdict` is reported
  };
  struct DirectRequest {
    env::LinkId link = 0;
    WorkerId worker = 0;
    wire::DirectTarget target;
    int answers_due = 0;
    unsigned news = 0;  // wire::DirectNews
  };
  struct Slot {
    Slot();
    ~Slot();

    SlotState state = SlotState::free;
    std::uint8_t flags = 0;
    bool begun = false;        // its first request was answered with `open`
    bool writes = false;       // the request has operations that change rows or take locks
    bool abandoned = false;    // released while in flight
    bool commit_sent = false;  // a commit may have been received: the outcome counts
    bool finished = false;     // committed, aborted or given up: nothing to abort in release()
    bool only_asks = false;    // ask_again(): nothing is repeated
    bool reported = false;     // in done_, not taken yet
    bool needs_plan = false;
    bool gives_up = false;  // the request waits for no further lock
    bool is_retried = false;
    bool is_logged = false;            // `replay` has all locks and writes that the nodes have acknowledged
    bool is_replaying = false;         // meanwhile `number`, `link` and `route` are those of the present attempt
    Error loss = Error::node_failure;  // what its owner hears if it has no link any more
    std::uint32_t settled = 0;         // requests that the owner will not undo
    std::uint64_t origin = 0;          // its `number` before any replay
    std::unique_ptr<SlotReplay> replay;
    std::uint32_t weight = 0;        // in a deadlock, besides its changes
    std::uint8_t missed_tables = 0;  // refusals of the request with no_such_table, in the client's own view
    Time lock_wait = kNodesLockWait;
    View judged = 0;                       // the view in which that was decided; 0: nothing is written
    View rules_view = 0;                   // the newest rules that the request obeys
    std::uint64_t trigger_is_sure_at = 0;  // a count of ClientCounts::catalog_answers
    Intent intent = Intent::write;
    std::unique_ptr<SearchBatch> searches;
    std::set<RowName> locked_parents;  // WritePlan::remember_parents_in()
    Stage stage = Stage::plain;
    bool inside = false;  // begun at its node by a stage or portion of a request that may still be repeated
    std::uint8_t races = 0;
    Error verdict = Error::ok;
    std::unique_ptr<WritePlan> plan;
    std::uint16_t uses = 0;
    std::uint32_t operations = 0;
    std::uint16_t attempts = 0;
    Error last_error = Error::ok;
    NodeId node = 0;  // where it was sent
    Route route{};    // of an open transaction: fixed by its first request
    std::uint32_t incarnation = 0;
    env::LinkId link = 0;
    TableId table = 0;  // of the first operation
    std::uint64_t hash = 0;
    std::uint64_t number = 0;
    std::uint32_t step = 0, undo_from = 0;  // wire::Steps
    Epoch durable_when = 0;                 // committed; durable when this epoch is
    Time deadline = 0, sent_at = 0, next_try = 0, unreached_since = 0;
    Time executed_at = 0;  // when its last request was sent
    wire::TransactionUser label;
    Writer request;  // Execute and its operations, kept for repeats
    Portion portion;
    Writer reply;
    RequestResult result;
    std::pair<std::uint64_t, std::uint32_t> reported_weight;  // a `number`, and what its coordinator has heard
    std::uint64_t expired = 0;                                // the last `number` whose link has lost its lease
    std::multimap<std::uint32_t, std::shared_ptr<const RebuiltTable>> converted_reads;  // by their places
    std::uint32_t vouched = 0;                                                          // of the first operations
    KnownBranches branches;
    DirectRequest direct;  // in that stage
    std::string postponed;
    Writer locked_rows;  // the reads that ended the last request, with their rows as payloads

    Error why_lost() const { return number != 0 && number == expired ? Error::lease_expired : loss; }
    bool undoable() const { return (flags & (wire::kWithSteps | wire::kCommit | wire::kAbort)) == wire::kWithSteps; }
    void clear_request() {
      request.truncate(kHead);
      operations = 0;
      portion = {};
    }
  };

  bool try_send(Slot& s, Handle h, Time now, env::Outbox& out);  // false: no route or no link now
  void write_request(Slot& s, Handle h, Time now, Writer& w);
  void write_label(Slot& s, Writer& w);
  static bool is_patient(const Slot& s) { return s.lock_wait != kNodesLockWait; }
  void watch_lock_wait(Slot& s, Time now, env::Outbox& out);
  void transmit(Slot& s, Handle h, Time now, env::Outbox& out);
  void release_gathered(Time now, env::Outbox& out);
  void ask_outcome(Slot& s, Handle h, Time now, env::Outbox& out);
  void continue_request(Slot& s, Handle h, std::uint32_t results, Error error);
  void stays_open(Slot& s) const;
  void request_lost(Slot& s, Handle h, Time now);
  void request_failed(Slot& s, Handle h, Time now, Error e);
  bool draw_number(Slot& s);  // false: too many writes without a known outcome
  bool draw_write_number(Slot& s);
  void drop_number(Slot& s);
  void pause(Slot& s, Time now, SlotState next);
  void finish(Slot& s, Handle h, Error e, wire::TxnState state, bool answered);
  void expire(Slot& s, Handle h);
  void recycle(Slot& s, Handle h);
  bool repeatable(const Slot& s) const { return !s.begun; }
  Slot* slot_of_request(std::uint32_t request, Handle* h);
  std::uint32_t request_of(const Slot& s, Handle h) const;
  // --- transactions_planned.cc
  bool judge(Slot& s, wire::Op op, TableId table, Bytes payload) const;  // false: the table is not known
  bool refuse_for_trigger(Slot& s, Handle h, Failure refusal);           // false: not yet
  bool make_plan(Slot& s, Handle h);                                     // false: cannot be sent now, or was finished
  void follow_plan(Slot& s, Handle h);
  void search(Slot& s, Handle h);
  void end_with(Slot& s, Handle h, Error verdict);
  static void name_anchor(Slot& s);
  void note_locked_rows(Slot& s) const;
  std::uint8_t flags_of_part(const Slot& s) const;  // wire::WaitFlags of a request that is no whole transaction
  void plan_again(Slot& s, Handle h, Time now, const wire::ExecuteReply& refusal);
  void start_over(Slot& s);
  std::uint8_t flags_of(const Slot& s) const;
  Error judge_race(Slot& s, Error e) const;
  // --- transactions_direct.cc
  bool send_direct(Slot& s, Handle h, Time now, env::Outbox& out);
  void on_direct_reply(Slot& s, Handle h, const wire::ExecuteReply& head, Bytes results);
  bool close_direct(Slot& s, Handle h, env::Outbox& out);
  void direct_link_lost(Slot& s, Handle h, NodeId node);
  static void report_direct_work(Slot& s, Time now, env::Outbox& out);
  void report_weight(Slot& s, env::Outbox& out) const;
  // --- transactions_rebuilt.cc
  bool names_rebuilt_table(const Slot& s);
  bool may_be_rebuilt(const Slot& s, const wire::ExecuteReply& refusal);
  bool follow_rebuilds(Slot& s, Handle h);  // false: it was finished
  static Error convert_results(Slot& s);
  void finish_converted(Slot& s, Handle h, Error e, wire::TxnState state, bool answered);
  // --- transactions_steps.cc
  bool fail_alone(Slot& s, Handle h, Error e);
  void on_undone(Slot& s, Handle h, Error e);

  Context& context_;
  Links& links_;
  Scans& scans_;
  Calls& calls_;
  std::unique_ptr<Replays> replays_;
  bool replays_have_work_ = false;                                  // for the next flush()
  std::shared_ptr<Rules> rules_;                                    // of the catalog, once they are needed
  std::vector<Gatherer> gatherers_;                                 // by link
  std::vector<env::LinkId> gathering_;                              // those that may hold requests
  std::map<TableId, std::shared_ptr<const RebuiltTable>> rebuilt_;  // by the former ids that requests have named
  std::vector<Handle> searching_;
  std::vector<std::unique_ptr<Slot>> slots_;
  std::vector<Handle> free_;
  std::vector<Handle> ready_;
  std::vector<Handle> ready_now_;
  std::vector<Handle> done_;  // from done_head_ on
  std::size_t done_head_ = 0;
  std::uint32_t in_use_ = 0;
  // Nodes remember outcomes by number mod kClientWritesMax: a number whose place is still in doubt is skipped.
  std::uint64_t next_number_ = 1;
  static constexpr std::uint64_t kFirstReadNumber = std::uint64_t{1} << 61;  // never reached; nodes store 62 bits
  std::uint64_t next_read_number_ = kFirstReadNumber;  // one-shots that only read leave no outcome
  std::vector<bool> in_doubt_;                         // by number mod kClientWritesMax
  Time earliest_try_ = kNever;                         // of pausing slots
};

}  // namespace ndb::client
