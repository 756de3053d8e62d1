// The epochs for which a worker keeps old versions, on behalf of keepers (keeper.h), and its part in their rounds.
// A client can be its own keeper (client/reads/own_rounds.h).
//
// With its answer to a round, the worker holds all epochs from the round's, or from its own top, on. Lists of the
// epochs in use narrow that. A hold is never made in the past: a list keeps only what some keeper's hold still covers.
// So a read is either refused, or finds every version that it needs.
#pragma once
#include <map>
#include <optional>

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

  // The catalog of a snapshot that can be read here.
  Result<const meta::Catalog*> catalog_of(Epoch epoch, View view) const;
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
  struct KnownView {
    std::shared_ptr<const meta::Catalog> catalog;
    Epoch first = UINT64_MAX, last = 0;  // bounds of its snapshots
  };

  void answer_rounds();
  bool answer(NodeId to, Round round);
  bool can_vouch() const;
  void enter_round(OfKeeper& keeper, Epoch proposed);
  void narrow(const HeldEpochs& head, Reader epochs);
  bool any_in(Epoch first, Epoch last) const;
  void forget_views();

  Context& context_;
  Replicas& replicas_;
  std::map<NodeId, Round> waiting_;  // until this worker can vouch for their view
  std::map<std::uint64_t, OfKeeper> keepers_;
  std::map<View, KnownView> views_;
  View member_since_ = UINT64_MAX;  // its node has been in sync in this view and in all later ones
  Epoch evicted_upto_ = 0;
};

}  // namespace ndb::txn
