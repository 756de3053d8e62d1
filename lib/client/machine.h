// The deterministic core of a client: transactions and scans in, frames to data nodes out. Like a node it is a machine:
// events in, effects out, no clock, no thread; the same code runs on sockets (os::Loop) and in the simulator.
//
// A transaction lives in a slot: take one with open(), add operations, send() a request, and find its RequestResult in
// take(). Slots and the bytes in them are pooled: in steady state an operation allocates nothing. Requests that one
// step makes for one node leave in one frame; a reply finds its slot by the request number, without a search.
//
//   Handle h = m.open();                                      // kNoHandle: all slots are in use
//   m.add(h, wire::Op::insert, table, hash, key, image);      // any number of operations, of any fragments
//   m.send(h, wire::kCommit);                                 // begin and commit in one message: a one-shot
//   ... m.flush(now, out), or the next step, sends ...
//   while (const RequestResult* r = m.take()) { ...; m.release(r->handle); }
//
// Without kCommit the transaction stays open (RequestResult::state): add() and send() the next request, the last with
// kCommit or kAbort. A large request takes several messages (portion.h), and keeps its locks between them.
//
// Promises
//  * Routing: a request goes to the primary of the first operation's key, which becomes the coordinator.
//  * One-shot transactions, and the first request of others, are repeated by the machine itself when the error is
//    temporary, with a randomised growing pause, until `deadline` is over. When the connection dies before the answer,
//    the machine first asks for the outcome, and only repeats the transaction, as a new one, when that is `aborted`; so
//    no write happens twice. A one-shot whose commit is learnt in this way has RequestResult::answered = false: the
//    results of its operations are not known.
//  * An open transaction that loses a data node is replayed (replays.h), and its owner notices only a delay. Otherwise
//    its later requests are never repeated: the owner gets the error, a temporary one (is_temporary(error)) when
//    running the whole transaction again may help. Only for its commit does the machine ask for the outcome.
//  * outcome_unknown means that no node could tell until the deadline. Such a transaction may still be committed, when
//    its request lies in a link that is cut and heals, until its outcome is asked for with its id: ask_again().
//  * A node's newer view, a stale_view, silence for kClientPatience or a lost link make it fetch the catalog again,
//    from a data node it has a link with or, when none answers within kClientPatience, from a management server and
//    from data nodes that it connects to for that.
//    As long as something is open and a node of the catalog is gone it looks again every kClientTick: a catalog without
//    that node is due soon.
//  * Writes of a table with rules, such as unique indexes, bring their consequences (write_plan.h): a request may
//    become more messages, reads under locks and then the writes; its results are those of the owner's operations. A
//    request that has such writes fails as a whole: kKeepGoing does not count for it.
//  * While a node is busy, a client with many transactions gathers its one-shots for up to 2 ms (gatherer.h).
//  * After heartbeats().enable(), its links have leases: the nodes close them if the process hangs.
//  * At most kClientWritesMax writing transactions are in flight or open at a time; more wait.
//
// This class only assembles the ones that do the work, and delivers events to them:
//
//   Transactions, Scans, Snapshots, Calls, CatalogFetcher ──▶ Links ──▶ Context (options, catalog, ticks)
//
// REQUIRES: calls are made between steps, in the thread that steps. Handles are used until release(), once.
#pragma once
#include <atomic>
#include <memory>
#include <string>

#include "base/check.h"
#include "client/links/calls.h"
#include "client/links/catalog_fetcher.h"
#include "client/context.h"
#include "client/links/heartbeats.h"
#include "client/links/links.h"
#include "client/reads/leased_rows.h"
#include "client/reads/scans.h"
#include "client/reads/snapshots.h"
#include "client/transactions.h"
#include "env/machine.h"

namespace ndb::client {

class ClientMachine : public env::Machine, private CatalogFetcher::Owner {
 public:
  explicit ClientMachine(ClientOptions options);
  ~ClientMachine() override;
  ClientMachine(const ClientMachine&) = delete;
  ClientMachine& operator=(const ClientMachine&) = delete;

  void step(Time now, const env::Event& event, env::Outbox& out) override;
  // Sends the requests given to send() since the last step. For owners that wrap the machine: after their calls, in a
  // step.
  void flush(Time now, env::Outbox& out);
  // Something waits for flush(): the owner should step.
  bool wants_flush() const {
    return transactions_.wants_flush() || scans_.wants_flush() || calls_.wants_flush() || snapshots_.wants_flush() ||
           context_.refresh_now;
  }

  // Snapshots or locks are held for it, so it has to be stepped about every 100 ms even if its owner waits for nothing.
  // A host then calls step_if_idle(). Both may be called from any thread.
  bool needs_steps() const { return needs_steps_.load(std::memory_order_relaxed); }
  virtual void step_if_idle() {}
  bool is_awaited() const;  // data nodes hold others back until it has replayed its transactions

  // --- the catalog
  std::shared_ptr<const meta::Catalog> catalog() const { return context_.catalog; }  // null until one is known
  const Routing& routing() const {
    NDB_CHECK(context_.routing != nullptr);
    return *context_.routing;
  }
  void refresh() { context_.refresh(); }  // look for a newer one soon; its arrival shows in catalog()
  void adopt(std::shared_ptr<const meta::Catalog> c, Time now, env::Outbox& out) {
    fetcher_.adopt(std::move(c), now, out);
  }
  // Why the last attempt to reach a node failed; empty = none did.
  const std::string& trouble() const { return context_.trouble; }
  bool misses_a_node() const { return links_.any_lost(); }
  std::size_t serving_nodes() const { return links_.serving_nodes(); }

  // --- transactions
  // kNoHandle: all slots are in use.
  Handle open(std::uint64_t tag = 0, Intent intent = Intent::write) { return transactions_.open(tag, intent); }
  void set_intent(Handle h, Intent intent) { transactions_.set_intent(h, intent); }  // of its next requests
  wire::SqlUser& user(Handle h) { return transactions_.user(h); }                    // to be set before its first one
  // Its requests wait so long for locks, and then get lock_wait_timeout; a deadlock ends it with `deadlock`. With
  // kNodesLockWait, TransactionDeadlockDetectionTimeout ends it with lock_timeout.
  void set_lock_wait(Handle h, Time most) { transactions_.set_lock_wait(h, most); }
  void set_weight(Handle h, std::uint32_t changes) { transactions_.set_weight(h, changes); }  // of its WaitPolicy
  auto users() const { return transactions_.users(); }
  void set_retried(Handle h) { transactions_.set_retried(h); }
  // The first operations of the next request write rows that the transaction has locked. None can wait, be refused or
  // change another row. Unless the request commits, they may come back as RequestResult::postponed.
  void vouch(Handle h, std::size_t operations) { transactions_.vouch(h, operations); }
  void give_up(Handle h) { transactions_.give_up(h); }  // that time is over for the request under way
  // REQUIRES: the slot is not in flight. `hash` = key_hash of the distribution key (store/row.h makes both).
  void add(Handle h, wire::Op op, TableId table, std::uint64_t hash, Bytes key, Bytes payload = {},
           std::uint8_t flags = 0) {
    transactions_.add(h, op, table, hash, key, payload, flags);
  }
  std::size_t operations(Handle h) const { return transactions_.operations(h); }
  // Why the last attempt of the request in flight failed; ok: it is the first attempt.
  Error last_error(Handle h) const { return transactions_.last_error(h); }
  // flags: kCommit, kAbort, kKeepGoing, kDurable. A request without operations only commits or aborts.
  // kWithSteps: the request can be undone, and fails alone if it can (wire/steps.h; RequestResult::undone).
  void send(Handle h, std::uint8_t flags) { transactions_.send(h, flags); }
  // The operations that were added since the last send(), as in a request; and the removal of all but the first ones.
  Bytes collected(Handle h) const { return transactions_.collected(h); }
  std::string take_back(Handle h, std::size_t kept) { return transactions_.take_back(h, kept); }
  std::uint32_t requests(Handle h) const { return transactions_.requests(h); }  // calls of send() so far
  // The next request begins by undoing what followed the first `kept` of them. REQUIRES: it had kWithSteps.
  void roll_back(Handle h, std::uint32_t kept) { transactions_.roll_back(h, kept); }
  void settle(Handle h, std::uint32_t requests) { transactions_.settle(h, requests); }  // no roll_back() keeps fewer
  // The next transaction with a result, each request once; nullptr = none now.
  const RequestResult* take() { return transactions_.take(); }
  // After a result with TxnState::unknown: asks for the outcome by the same id, until a deadline of its own. The result
  // is committed, aborted (also for any request that still lies in a link) or unknown again.
  // REQUIRES: such a result of this handle was taken, and neither send() nor release() called since.
  void ask_again(Handle h) { transactions_.ask_again(h); }
  // Gives the slot back. An open transaction is aborted; one in flight continues, and its result is dropped.
  void release(Handle h) { transactions_.release(h); }
  std::uint32_t in_use() const { return transactions_.in_use(); }

  Scans& scans() { return scans_; }
  Snapshots& snapshots() { return snapshots_; }
  LeasedRows& leased_rows() { return leased_rows_; }
  Calls& calls() { return calls_; }
  Heartbeats& heartbeats() { return heartbeats_; }

  const ClientCounts& counts() const { return context_.counts; }
  // The newest epoch of any answer. Earlier commits belong to this epoch or an earlier one, later requests to this one
  // or a later one.
  Epoch epoch() const { return context_.epoch; }
  const ClientOptions& options() const { return context_.options; }
  std::shared_ptr<const env::Identity> rights() const { return context_.rights; }  // wire/client_rights.h; may be null
  Time draw_pause(int attempts) { return context_.draw_pause(attempts); }          // before a retry by the owner
  void act_for_sql_server() {
    context_.for_sql_server = true;
    if (context_.catalog) context_.set_catalog(context_.catalog);
  }
  void follow_rebuilds(bool on) { context_.follows_rebuilds = on; }  // rebuilt_table.h
  bool follows_rebuilds() const { return context_.follows_rebuilds; }
  bool acts_for_sql_server() const { return context_.for_sql_server; }
  std::uint64_t unix_ms(Time now) const { return static_cast<std::uint64_t>((now + unix_offset_) / kMillisecond); }

 private:
  void on_event(Time now, const env::Event& e, env::Outbox& out);
  void on_frame(Time now, const env::Event& e, env::Outbox& out);
  void on_message(Time now, Peer& p, const wire::Message& m, env::Outbox& out);
  void flush_snapshots(Time now, env::Outbox& out);
  void note_need_for_steps();
  bool anything_open() const override {
    return transactions_.in_use() > 0 || scans_.any_open() || calls_.any_open() || snapshots_.busy();
  }
  void catalog_changed(Time now, env::Outbox& out) override;

  Context context_;
  Links links_{context_};
  CatalogFetcher fetcher_{context_, links_, *this};
  Calls calls_{context_, links_};
  Scans scans_{context_, links_, calls_};
  Transactions transactions_{context_, links_, scans_, calls_};
  Snapshots snapshots_{context_, links_, calls_};
  LeasedRows leased_rows_{context_, calls_};
  Heartbeats heartbeats_;
  std::atomic<bool> needs_steps_ = false;
  Time unix_offset_ = 0;  // as of the last step
};

}  // namespace ndb::client
