// A worker's part in snapshots that need no round (docs/decisions/0084-closed-epochs.md). An epoch is *closed* when all
// workers have left it, as each peer round establishes (node/peer_rounds.h). While clients ask for snapshots, every
// worker *offers* the epochs that it leaves. It then
//
//   * keeps the versions that they need, and
//   * *guards* later ones: nobody learns of a change before its epoch is closed.
//
// So the last epoch that any one worker has left holds all that is known to anybody. Once it is closed, and all have
// offered it, that worker can name it as a snapshot (named_snapshots.h).
//
//   a worker shows                                      the guard
//   a durable commit                                    none: its epoch is stored, and so it is closed
//   a change, to a read by key or to a whole request    the answer waits until the epoch is closed
//   a change, to an open transaction or to a scan       it leaves the epoch, and its answer carries that to the client
//   the end of such a transaction                       the answer waits likewise
//   a commit that is not durable                        the answer waits likewise, and the worker stops offering
//
// A worker guards until an epoch that it has not offered is closed. No timeout ends that. A new member guards until its
// first closure, because nodes that do not know of it yet may still name epochs.
#pragma once
#include <deque>

#include "txn/commit/clients.h"
#include "txn/reads/complete_tables.h"
#include "txn/reads/holds.h"
#include "wire/peer_progress.h"

namespace ndb::txn {

class ClosedEpochs {
 public:
  ClosedEpochs(Context& context, Replicas& replicas, Clients& clients, Holds& holds, const CompleteTables& complete)
      : context_(context), replicas_(replicas), clients_(clients), holds_(holds), complete_(complete) {}

  // ---- the node's rounds
  wire::Closure report(Epoch oldest_in_use) const {
    const Epoch left = context_.epoch - 1;
    const Epoch not_offered = context_.now < refuses_until_ ? wire::Closure::kRefused : context_.epoch;
    return {wanted_, left, offers() ? offered_from_ : not_offered, std::min(left, oldest_in_use),
            context_.now < used_until_};
  }
  void on_closure(View view, const wire::Closure& all);

  // ---- naming
  const wire::Closure& last() const { return last_; }  // of this view
  bool note_use();                                     // false: it cannot offer now
  void want(Epoch epoch);                              // to be closed

  // ---- guarding
  // An answer is about to show this row or, without a key, any of the replica. True: that may be of an open epoch.
  // REQUIRES: Context::guards_epochs
  bool note_shown(const Replica& r, Bytes key = {}, std::uint64_t hash = 0);
  void note_shown_elsewhere() { shown_ = context_.epoch - 1; }  // by a worker whose message has just come
  bool has_shown_open_epoch() const { return context_.guards_epochs && shown_ > closed_; }
  // For one message, which leaves once all epochs that the worker has left are closed.
  Writer& writer_when_closed(env::LinkId link) { return writer_for(link, context_.epoch - 1); }
  void hold_back(env::LinkId link, std::size_t from);  // likewise, what the link's output has from there on
  Writer& writer_after_all_changes(env::LinkId link);  // for one that says that some transactions have ended
  // For the answer to a commit of that epoch which is not durable.
  Writer& writer_for_commit(env::LinkId link, Epoch epoch) {
    if (link == kOwnLink) return context_.writer(link);
    refuses_until_ = context_.now + kRefusedAfterCommit;
    return writer_for(link, epoch);
  }
  // For any answer that ends a transaction.
  struct End {
    Epoch epoch = 0;  // of its changes; 0 = it has none
    bool is_durable = false;
    Error error = Error::ok;
    bool had_earlier_requests = false;  // whose workers are not known
  };
  Writer& writer_for_end(env::LinkId link, const End& end) {
    if (end.epoch != 0 && (end.is_durable || context_.stopping)) return clients_.writer_when_durable(link, end.epoch);
    if (end.epoch != 0) return writer_for_commit(link, end.epoch);
    const bool may_have_shown = context_.guards_epochs && (end.had_earlier_requests || shown_ > closed_);
    return may_have_shown && !is_temporary(end.error) ? writer_when_closed(link) : context_.writer(link);
  }

  // ---- changes around it
  void end_step() {
    if (context_.guards_epochs) [[unlikely]]
      tend();
  }
  void on_time();  // periodic
  void catalog_changed();
  void view_changed(const meta::Catalog& before);
  void client_down(env::LinkId link);

 private:
  static constexpr Time kRefusedAfterCommit = kSecond;
  struct HeldReplies {
    env::LinkId link = 0;
    Epoch epoch = 0;
    Writer messages{};
  };

  Writer& writer_for(env::LinkId link, Epoch epoch) {
    return context_.guards_epochs ? hold(link, epoch) : context_.writer(link);
  }
  Writer& hold(env::LinkId link, Epoch epoch);
  void release_replies();
  void tend();
  bool is_member() const;
  bool offers() const { return offered_from_ != 0; }
  bool may_offer() const;
  bool begin_offering();
  void end_offering();
  void review_guard();
  void narrow_hold();
  bool may_have_changed(const Replica& r, Bytes key, std::uint64_t hash, Epoch after) const;

  Context& context_;
  Replicas& replicas_;
  Clients& clients_;
  Holds& holds_;
  const CompleteTables& complete_;

  wire::Closure last_;
  Epoch closed_ = 0;  // in any view, or stored
  Time closed_at_ = 0;
  Epoch wanted_ = 0;

  Epoch offered_from_ = 0;  // 0: it does not offer
  Epoch offered_upto_ = 0;  // when it last stopped
  View offered_in_ = 0;
  Time used_until_ = 0, refuses_until_ = 0, narrowed_at_ = 0;

  bool awaits_closure_ = true;  // of a later epoch than offered_upto_
  Epoch shown_ = 0;
  std::deque<HeldReplies> held_;
};

}  // namespace ndb::txn
