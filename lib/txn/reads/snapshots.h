// A worker's part in snapshots. A snapshot is the end of an epoch E, so it holds exactly the transactions that were
// decided up to E. One node names it (named_snapshots.h), or a keeper's round finds it (keeper.h). Clients read it at
// any member that has held it since.
//
// A read finds the rows as they were then: their old versions, or else the rows themselves (engine/old_versions.h). No
// writer waits for a snapshot. A read waits while a commit of its epoch is not fully visible.
#pragma once
#include <vector>

#include "txn/commit/clients.h"
#include "txn/reads/complete_tables.h"
#include "txn/context.h"
#include "txn/commit/participant.h"
#include "txn/reads/delegate.h"
#include "txn/reads/holds.h"
#include "txn/reads/inheritance.h"
#include "txn/reads/keeper.h"
#include "txn/reads/named_snapshots.h"
#include "txn/reads/settled_epochs.h"
#include "txn/replicas.h"

namespace ndb::txn {

class Snapshots {
 public:
  Snapshots(Context& context, Replicas& replicas, Replication& replication, Clients& clients, Participant& participant)
      : context_(context),
        replicas_(replicas),
        clients_(clients),
        participant_(participant),
        settled_(context, replicas, replication, participant) {
    context.closed = &closed_;
  }

  struct Name {
    std::uint64_t number = 0;  // wire::kKeptSnapshot and the epoch
    View view = 0;
  };

  void on_call(const wire::Message& m, env::LinkId link);
  void on_message(const wire::Message& m, NodeId from);  // round, round_answer, holds, settled_wanted, settled

  // How a request reads a fragment.
  struct Source {
    Replica* replica = nullptr;
    const meta::Distribution* distribution = nullptr;  // says which of its rows count
    Epoch epoch = 0;                                   // 0: the rows as they are
  };
  // `index`: through this ordered index, 0 = none. After a failure, DeferredReads may await commits.
  Result<Source> source(const Name& name, FragmentRef fragment, std::uint64_t index = 0);

  void end_step() {
    closed_.end_step();
    holds_.end_step();
    keeper_.end_step();
    settled_.end_step(holds_.last_round());
  }
  View oldest_view() const { return holds_.oldest_view(); }  // of a snapshot, or at least the present one
  Time wake() const { return std::min(std::min(keeper_.wake(), inheritance_.wake()), settled_.wake()); }
  Inheritance& inheritance() { return inheritance_; }
  const Inheritance& inheritance() const { return inheritance_; }
  const CompleteTables& complete_tables() const { return complete_; }
  bool reads_departed_replicas() const { return replicas_.has_departed(); }  // no heir gets these
  void link_changed() { keeper_.disturb(); }                                 // between nodes
  void catalog_changed();
  void view_changed(const meta::Catalog& before);
  void client_down(env::LinkId link);
  void expire();

  // ---- for the node's rounds
  wire::Closure closure() const { return closed_.report(named_.oldest()); }
  void on_closure(View view, const wire::Closure& all);

  // ---- for operators (snapshots_survey.cc)
  void on_users(env::LinkId link, Bytes body) {
    if (clients_.find(link) != nullptr) keeper_.on_users(link, body);
  }
  std::size_t list(std::size_t most, std::vector<wire::OpenSnapshot>* listed) const;  // returns how many it leaves out
  std::vector<Epoch> kill(const wire::Kill& order);

 private:
  struct Use {
    env::LinkId link = 0;
    Epoch epoch = 0;
    enum class Holder : std::uint8_t { keeper, client, namer } holder = Holder::keeper;
  };

  std::vector<Use> uses() const;
  void on_round(env::LinkId link, wire::PublicId client, std::uint32_t request, const wire::SnapshotCall& call);
  Error read(const Name& name, const Clients::Client& client, env::LinkId link, TableId table, Reader& keys,
             bool* missed);
  struct Moment {
    const meta::Catalog* catalog = nullptr;
    const meta::Table* table = nullptr;  // in it
    Epoch epoch = 0;
  };
  Result<Moment> moment_of(const Name& name, TableId table) const;
  Result<Replica*> replica_of(const Moment& moment, FragmentRef fragment);
  Error await(const Replica& r);

  Context& context_;
  Replicas& replicas_;
  Clients& clients_;
  Participant& participant_;
  SettledEpochs settled_;
  Holds holds_{context_, replicas_};
  Keeper keeper_{context_};
  Delegate delegate_{context_};
  CompleteTables complete_{context_};
  ClosedEpochs closed_{context_, replicas_, clients_, holds_, complete_};
  NamedSnapshots named_{context_, closed_, keeper_};
  Inheritance inheritance_{context_, replicas_, clients_, holds_, complete_};
  Writer result_;  // scratch
};

}  // namespace ndb::txn
