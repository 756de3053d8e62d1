// Lets open transactions outlive their data nodes (docs/internals/REPLAYS.md). It logs what the nodes acknowledge,
// finds the transactions that are lost, and replays them. Transactions calls it, and lends it the slots.
//
//             the first message              a link breaks, a node says so, or a catalog shows it
//   unlogged ------------------> logged -----------------------------------------------------> replaying
//      ^                           |  ^--------------- all results are as they were ---------------|
//      '-- it ends, or its log is full                 otherwise it is unlogged, and has no link <-'
//
// A request that was under way is sent again afterwards, so its owner notices only a delay.
#pragma once
#include "client/transaction_log.h"
#include "client/transactions.h"
#include "wire/replay.h"

namespace ndb::client {

// What a slot needs for that. The next transaction in the slot reuses it.
struct SlotReplay {
  struct Number {  // that a coordinator may still have open
    env::LinkId link = 0;
    WorkerId worker = 0;
    std::uint64_t number = 0;
  };

  TransactionLog log;
  Time began = 0;
  bool message_fits = false;  // into the log
  // ---- since the last acknowledged message of the owner
  Time deadline = kNever;
  int losses = 0, refusals_in_own_view = 0;
  // ---- while it is replaying
  std::uint64_t base = 0;
  std::vector<Number> superseded;  // they keep their locks until the replay is over
  int attempts = 0;
  Time next_try = 0;
  std::optional<Time> sent_at;
  std::shared_ptr<const Routing> routing;  // of the present attempt
  std::vector<TransactionLog::Batch> batches;
  std::size_t batch = 0;
  Portion portion;
};

class Replays {
 public:
  using Slot = TransactionSlot;

  explicit Replays(Transactions& transactions)
      : transactions_(transactions), context_(transactions.context_), links_(transactions.links_) {}

  // ---- logging
  // For each message that is no whole transaction. Returns wire::kReplayable or 0.
  std::uint32_t note_message(Slot& s, std::uint8_t flags, Bytes operations, Time now);
  static bool admits_direct(Slot& s, std::size_t bytes);  // if so, the request counts as noted
  // These REQUIRE: the slot is logged.
  void note_answer(Slot& s, Bytes operations, Bytes results, wire::Steps steps);
  bool on_reply(Slot& s, Handle h, Time now, const wire::ExecuteReply& head, Bytes results);  // true: that was all
  void close_log(Slot& s, Handle h);                                                          // it also ends a replay

  // ---- replaying
  bool begin(Slot& s, Handle h, Time now, Error cause);  // false: it cannot be replayed
  void on_attempt_reply(Slot& s, Handle h, Time now, const wire::ExecuteReply& head, Bytes results);
  void on_link_lost(Time now, env::LinkId link, bool lease_expired);  // after the slots that are not replaying

  // ---- for the machine
  void catalog_changed() { ask_for_review(); }
  void on_view_news(Time now, View view);
  void on_lost_notice(Time now, const Peer& peer, const wire::Message& m, env::Outbox& out);
  void flush(Time now, env::Outbox& out);
  void tick() {
    if (is_claimant_) transactions_.replays_have_work_ = true;
  }
  bool is_claimant() const { return is_claimant_; }
  bool is_awaited() const { return !replaying_.empty() || caught_up_ < news_view_; }
  // How much of a request's wait may have been for a drain or for replays, and not for a lock.
  Time excused_wait(Time sent_at) const { return sent_at < excused_until_ ? kSecond : 0; }

 private:
  struct Abort {
    SlotReplay::Number transaction;
    std::uint32_t request = 0;
  };

  void ask_for_review() { needs_review_ = transactions_.replays_have_work_ = true; }
  void review(Time now);
  bool outcome_awaits_barrier(const Slot& s) const;
  void supersede(Slot& s);
  void advance(Slot& s, Handle h, Time now, env::Outbox& out);
  bool begin_attempt(Slot& s, Handle h, Time now, env::Outbox& out);
  void send_portion(Slot& s, Handle h, Time now, env::Outbox& out);
  void try_again(Slot& s, Time now);
  void succeed(Slot& s, Handle h, Time now);
  void give_up(Slot& s, Handle h, const char* obstacle);
  void stop(Slot& s, Handle h);
  void tell_workers(Time now, env::Outbox& out);

  Transactions& transactions_;
  Context& context_;
  Links& links_;
  std::vector<Handle> replaying_;
  std::vector<Abort> aborts_;  // for the next flush()
  bool needs_review_ = false;
  bool awaits_commit_ = false;  // of a transaction that will need a replay if that fails
  bool is_claimant_ = false;
  View news_view_ = 0, caught_up_ = 0;
  Time excused_until_ = 0;
};

}  // namespace ndb::client
