// A worker's part in snapshots. A snapshot is the end of an epoch E, so it holds exactly the transactions that were
// decided up to E. Its client opens it with two calls to every worker of the cluster, all in one view:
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
// Only primaries keep versions. So a worker gives a snapshot up when its node group changes, and refuses a table whose
// rows have moved since that view. A snapshot also ends with its link, and when its versions find no memory.
#pragma once
#include <map>
#include <memory>

#include "txn/clients.h"
#include "txn/context.h"
#include "txn/coordinator.h"
#include "txn/replicas.h"

namespace ndb::txn {

class Snapshots {
 public:
  Snapshots(Context& context, Replicas& replicas, const Clients& clients, Coordinator& coordinator)
      : context_(context), replicas_(replicas), clients_(clients), coordinator_(coordinator) {}

  struct Name {
    env::LinkId link = 0;
    std::uint64_t number = 0;
    auto operator<=>(const Name&) const = default;
  };

  void on_call(const wire::Message& m, env::LinkId link);
  // The snapshot's epoch, if it can read this fragment now; `index`: through this ordered index, 0 = none.
  Result<Epoch> epoch_for(const Name& name, FragmentRef fragment, std::uint64_t index = 0) const;

  void end_step() {
    if (!settling_.empty()) [[unlikely]]
      answer_settled();
  }
  void view_changed();
  void client_down(env::LinkId link);
  void expire();  // those whose clients hang between the two calls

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

  Error begin(const Name& name, const Clients::Client& client, View view);
  bool has_room(env::LinkId link, const Clients::Client& client) const;
  Error fix(const Name& name, Epoch epoch);
  Error read(const Name& name, TableId table, Reader& keys, bool* missed);
  Error may_open(View view) const;
  Error state_of(const Name& name, State wanted) const;
  Error check_table(const Held& snapshot, TableId table) const;
  Error check_fragment(const Held& snapshot, FragmentRef fragment) const;
  void answer_settled();
  void reply(env::LinkId link, std::uint32_t request, Error error, Bytes result = {});

  Context& context_;
  Replicas& replicas_;
  const Clients& clients_;
  Coordinator& coordinator_;
  std::map<Name, Held> all_;
  std::multimap<Epoch, Settling> settling_;  // calls to fix that wait for their answers
  Writer result_;                            // scratch
};

}  // namespace ndb::txn
