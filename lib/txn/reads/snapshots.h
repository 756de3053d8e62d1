// A worker's part in snapshots. A snapshot is the end of an epoch E, so it holds exactly the transactions that were
// decided up to E. Clients get it from a keeper (keeper.h), and read it at any member that has held it since.
//
// Below meta::kLevelWithIsolation, and in release 1.1.0, a client opens it itself, by two calls to every worker:
//
//   client                      worker
//     | begin(view) ------------->|  keeps what changes of later epochs than its own replace
//     |<------------- its epoch --|
//     |  E = the highest of them: every change of a later epoch is still to come, and will leave a version
//     | fix(E), in epoch E + 1 -->|  decides nothing in E any more
//     |<--------------------- ok -|  when all participants show its decisions up to E
//     |====== open ======
//     | read, scan, range ------->|  old versions, or else the rows (engine/old_versions.h)
//
// Neither call waits for a disk or for the leader, and no writer waits for a snapshot.
//
// Such a client reads only at the primaries of its view. So a worker gives its snapshot up when the node group changes,
// and refuses a table whose rows have moved since. It also ends with its link, and when its versions find no memory.
#pragma once
#include <map>
#include <memory>

#include "txn/commit/clients.h"
#include "txn/reads/complete_tables.h"
#include "txn/context.h"
#include "txn/commit/coordinator.h"
#include "txn/reads/delegate.h"
#include "txn/reads/holds.h"
#include "txn/reads/inheritance.h"
#include "txn/reads/keeper.h"
#include "txn/reads/settled_epochs.h"
#include "txn/replicas.h"

namespace ndb::txn {

class Snapshots {
 public:
  Snapshots(Context& context, Replicas& replicas, Replication& replication, Clients& clients, Participant& participant,
            Coordinator& coordinator)
      : context_(context),
        replicas_(replicas),
        clients_(clients),
        participant_(participant),
        coordinator_(coordinator),
        settled_(context, replicas, replication, participant) {}

  struct Name {
    env::LinkId link = 0;
    std::uint64_t number = 0;
    View view = 0;  // of one from a keeper
    bool is_kept() const { return (number & wire::kKeptSnapshot) != 0; }
    auto operator<=>(const Name&) const = default;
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
    if (!settling_.empty()) [[unlikely]]
      answer_settled();
    holds_.end_step();
    keeper_.end_step();
    settled_.end_step(holds_.last_round());
  }
  View oldest_view() const { return holds_.oldest_view(); }  // of a kept snapshot, or at least the present one
  Time wake() const { return std::min(std::min(keeper_.wake(), inheritance_.wake()), settled_.wake()); }
  Inheritance& inheritance() { return inheritance_; }
  const Inheritance& inheritance() const { return inheritance_; }
  const CompleteTables& complete_tables() const { return complete_; }
  bool reads_departed_replicas() const { return replicas_.has_departed(); }  // no heir gets these
  void link_changed() { keeper_.disturb(); }                                 // between nodes
  void catalog_changed() { complete_.catalog_changed(); }
  void view_changed();
  void client_down(env::LinkId link);
  void expire();  // those whose clients hang between the two calls

  // ---- for operators (snapshots_survey.cc)
  void on_users(env::LinkId link, Bytes body) {
    if (clients_.find(link) != nullptr) keeper_.on_users(link, body);
  }
  std::size_t list(std::size_t most, std::vector<wire::OpenSnapshot>* listed) const;  // returns how many it leaves out
  std::vector<Epoch> kill(const wire::Kill& order);

 private:
  enum class State : std::uint8_t { begun, settling, open };
  // What a worker knows of one snapshot. One that has lost its versions stays, to tell its client why.
  class Held final : private store::OpenSnapshots::Holder {
   public:
    Held(store::VersionPool& pool, const Context& context, const Clients::Client& client);
    ~Held() { evict(); }
    Held(const Held&) = delete;
    Held& operator=(const Held&) = delete;

    bool evicted() const { return catalog_ == nullptr; }
    // REQUIRES for these: it is not evicted.
    Epoch epoch() const { return handle_->first; }
    void fix(Epoch epoch) { handle_ = pool_.fix_snapshot(handle_, epoch); }
    const meta::Catalog& catalog() const { return *catalog_; }  // in which it began

    State state = State::begun;
    const Time begun_at;
    const std::shared_ptr<const env::Identity> owner;  // null: its certificate is not restricted

   private:
    void evict() override;

    store::VersionPool& pool_;
    std::shared_ptr<const meta::Catalog> catalog_;
    store::OpenSnapshots::Handle handle_;
  };
  struct Settling {
    Name name;
    std::uint32_t request = 0;
  };
  struct Use {
    Name name;
    Epoch epoch = 0;
    bool is_own = false;  // its client is its keeper
  };

  std::vector<Use> uses() const;
  Error begin(const Name& name, const Clients::Client& client, View view);
  bool has_room(env::LinkId link, const Clients::Client& client) const;
  Error fix(const Name& name, Epoch epoch);
  Error read(const Name& name, TableId table, Reader& keys, bool* missed);
  Error may_open(View view) const;
  Error state_of(const Name& name, State wanted) const;
  struct Moment {
    const meta::Catalog* catalog = nullptr;
    const meta::Table* table = nullptr;  // in it
    Epoch epoch = 0;
    bool is_kept = false;
  };
  Result<Moment> moment_of(const Name& name, TableId table) const;
  Result<Replica*> replica_of(const Moment& moment, FragmentRef fragment);
  Error await(const Moment& moment, const Replica& r);
  void answer_settled();

  Context& context_;
  Replicas& replicas_;
  Clients& clients_;
  Participant& participant_;
  Coordinator& coordinator_;
  SettledEpochs settled_;
  Holds holds_{context_, replicas_};
  Keeper keeper_{context_};
  Delegate delegate_{context_};
  CompleteTables complete_{context_};
  Inheritance inheritance_{context_, replicas_, clients_, holds_, complete_};
  std::map<Name, Held> all_;
  std::multimap<Epoch, Settling> settling_;  // calls to fix that wait for their answers
  Writer result_;                            // scratch
};

}  // namespace ndb::txn
