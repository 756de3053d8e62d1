// A client's transactions. Each lives in a slot (slot.h), where its requests are built, sent, repeated and answered.
// client/machine.h describes the interface and its promises.
#pragma once
#include <map>
#include <memory>
#include <vector>

#include "client/context.h"
#include "client/links/gatherer.h"
#include "client/links/links.h"
#include "client/slot.h"

namespace ndb::client {

class Replays;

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
  void set_intent(Handle h, Intent intent) { slots_[h]->txn.intent = in_effect(intent); }
  wire::SqlUser& user(Handle h) { return slots_[h]->label.user; }
  void set_lock_wait(Handle h, Time most) { slots_[h]->txn.lock_wait = most; }
  void set_retried(Handle h) { slots_[h]->txn.is_retried = true; }  // wire::kRetried
  void set_weight(Handle h, std::uint32_t changes) { slots_[h]->txn.weight = changes; }
  std::vector<std::pair<TxnId, std::uint64_t>> users() const;  // the open transactions, with their SQL connections
  void vouch(Handle h, std::size_t operations) { slots_[h]->request.vouched = static_cast<std::uint32_t>(operations); }
  void give_up(Handle h) { slots_[h]->request.gives_up = true; }
  std::size_t operations(Handle h) const { return slots_[h]->request.operations; }
  Error last_error(Handle h) const { return slots_[h]->txn.last_error; }
  void send(Handle h, std::uint8_t flags);
  Bytes collected(Handle h) const { return slots_[h]->operations(); }
  std::string take_back(Handle h, std::size_t kept);
  std::uint32_t requests(Handle h) const { return slots_[h]->txn.step; }
  void roll_back(Handle h, std::uint32_t kept);
  void settle(Handle h, std::uint32_t requests) { slots_[h]->txn.settled = requests; }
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

  using Slot = TransactionSlot;
  static constexpr std::size_t kHead = Slot::kHead;

  bool try_send(Slot& s, Handle h, Time now, env::Outbox& out);  // false: no route or no link now
  void write_request(Slot& s, Handle h, Time now, Writer& w);
  void write_label(Slot& s, Writer& w);
  void watch_lock_wait(Slot& s, Time now, env::Outbox& out);
  void transmit(Slot& s, Handle h, Time now, env::Outbox& out);
  void release_gathered(Time now, env::Outbox& out);
  void ask_outcome(Slot& s, Handle h, Time now, env::Outbox& out);
  void make_ready(Slot& s, Handle h) {
    s.enter(SlotState::ready);
    ready_.push_back(h);
  }
  void request_lost(Slot& s, Handle h, Time now);
  void request_failed(Slot& s, Handle h, Time now, Error e);
  bool draw_number(Slot& s);  // false: too many writes without a known outcome
  bool draw_write_number(Slot& s);
  void drop_number(Slot& s);
  void pause(Slot& s, Time now, SlotState next);
  void finish(Slot& s, Handle h, Error e, wire::TxnState state, bool answered);
  void expire(Slot& s, Handle h);
  void recycle(Slot& s, Handle h);
  Slot* slot_of_request(std::uint32_t request, Handle* h);
  std::uint32_t request_of(const Slot& s, Handle h) const;
  // --- transactions_replies.cc
  bool follows_old_catalog(const Slot& s, const wire::ExecuteReply& head, Bytes results);
  Decision decide(Slot& s, wire::ExecuteReply& head, Bytes results);
  void continue_request(Slot& s, Handle h, std::uint32_t results, Error error);
  void finish_answered(Slot& s, Handle h, const wire::ExecuteReply& head, Error error);
  void undo(Slot& s, Handle h, Decision decision);
  void stays_open(Slot& s) const;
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
