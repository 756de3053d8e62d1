// The epochs for which a worker keeps old versions, on behalf of keepers (keeper.h), and its part in their rounds.
// A client can be its own keeper (client/reads/own_rounds.h).
//
// With its answer to a round, the worker holds all epochs from the round's, or from its own top, on. Lists of the
// epochs in use narrow that. A hold is never made in the past: a list keeps only what some keeper's hold still covers.
// Only an inherited one is (inheritance.h), and it counts once the versions have come. So a read is either refused, or
// finds every version that it needs.
#pragma once
#include <map>
#include <optional>
#include <set>

#include "txn/messages.h"
#include "txn/replicas.h"
#include "wire/snapshot.h"

namespace ndb::txn {

class Holds {
 public:
  Holds(Context& context, Replicas& replicas) : context_(context), replicas_(replicas) {}

  void on_message(const wire::Message& m, NodeId from);  // round, holds
  void end_step() {
    if (!waiting_.empty()) [[unlikely]]
      answer_rounds();
  }
  void view_changed();
  void expire();

  // ---- clients that are their own keepers
  Result<Epoch> on_round(env::LinkId link, wire::PublicId client, const wire::SnapshotCall& call);  // gives the top
  void retain(env::LinkId link, wire::PublicId client, Epoch open_from, Reader epochs);
  void client_down(env::LinkId link);
  void revoke(env::LinkId link, Epoch epoch);
  template <class Each>
  void each_use(Each each) const {
    for (const auto& [name, keeper] : keepers_) {
      if (keeper.link == 0) continue;
      for (const auto& [epoch, hold] : keeper.fixed) each(keeper.link, epoch);
    }
  }

  // ---- the epochs that this worker offers as snapshots (closed_epochs.h)
  bool can_vouch() const;  // for the rows of its view
  void begin_offer();      // holds them from the present one on, or goes on holding earlier ones
  void note_offered(View view, Epoch upto);
  bool has_offer_from(Epoch epoch) const { return offer_ != nullptr && offer_->lasts() && offer_->epoch() <= epoch; }
  void narrow_offer(Epoch from);
  void prolong_offer();  // as if its keeper had died
  void end_offer();

  // ---- snapshots from before a member came into sync (inheritance.h)
  struct KnownView {
    std::shared_ptr<const meta::Catalog> catalog;
    Epoch first = UINT64_MAX, last = 0;  // bounds of its snapshots
  };
  View member_since() const { return member_since_; }  // at its maximum if the node is not in sync
  const std::map<View, KnownView>& views() const { return views_; }
  std::vector<Epoch> readable_in(View view) const;  // ascending
  bool may_grant_more_before(View view) const;      // a keeper has yet to say which of those epochs it uses
  bool is_readable(Epoch epoch) const { return any_in(epoch, epoch) && !awaited_.contains(epoch); }
  bool has_inherited(Epoch epoch) const { return inherited_.contains(epoch) && any_in(epoch, epoch); }
  void begin_inheriting(View view, const KnownView& known, const std::vector<Epoch>& epochs);
  void keep_inheriting();                                   // periodic
  void end_inheriting(const std::vector<Epoch>& complete);  // it gives the others up

  // The catalog of a snapshot that can be read here.
  Result<const meta::Catalog*> catalog_of(Epoch epoch, View view) const;
  Epoch last_round() const { return last_round_; }  // its epoch
  View oldest_view() const { return views_.empty() ? UINT64_MAX : views_.begin()->first; }

 private:
  class Hold final : private store::OpenSnapshots::Holder {
   public:
    Hold(Holds& holds, Epoch epoch, bool is_open);  // is_open: on all later epochs, too
    ~Hold() { release(); }
    Hold(const Hold&) = delete;
    Hold& operator=(const Hold&) = delete;
    bool lasts() const { return handle_.has_value(); }
    Epoch epoch() const { return epoch_; }

   private:
    void evict() override;
    void release();

    Holds& holds_;
    const Epoch epoch_;
    std::optional<store::OpenSnapshots::Handle> handle_;
  };
  struct OfKeeper {
    std::map<Epoch, Hold> fixed;
    std::unique_ptr<Hold> open;
    Time renewed = 0;
    Epoch last_round = 0;
    env::LinkId link = 0;  // of a client, while that is connected
    bool any_in(Epoch first, Epoch last) const;
  };

  void answer_rounds();
  bool answer(NodeId to, Round round);
  void note_view(Epoch epoch);
  void enter_round(OfKeeper& keeper, Epoch proposed);
  void narrow(const HeldEpochs& head, Reader epochs);
  bool any_in(Epoch first, Epoch last) const;
  void forget_views();

  Context& context_;
  Replicas& replicas_;
  Epoch last_round_ = 0;
  std::map<NodeId, Round> waiting_;  // until this worker can vouch for their view
  std::map<std::uint64_t, OfKeeper> keepers_;
  std::unique_ptr<Hold> offer_;
  std::map<View, KnownView> views_;
  View member_since_ = UINT64_MAX;  // its node has been in sync in this view and in all later ones
  Epoch evicted_upto_ = 0;
  std::set<Epoch> awaited_, inherited_;  // held without their earlier versions, and with them
};

}  // namespace ndb::txn
