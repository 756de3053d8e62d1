// Answers wire::kInspect: this worker's figures, memory and row locks, and requests to compact and to index.
#pragma once
#include "txn/commit/clients.h"
#include "txn/commit/counters.h"
#include "txn/maintenance/compactor.h"
#include "txn/maintenance/index_builder.h"
#include "txn/context.h"
#include "txn/locks/deadlocks.h"
#include "txn/locks/lock_table.h"
#include "txn/redo/persistence.h"
#include "txn/replicas.h"
#include "wire/inspection.h"

namespace ndb::txn {

class Inspector {
 public:
  Inspector(Context& context, const wire::Process& process, const Replicas& replicas, const Clients& clients,
            const LockTable& locks, const Deadlocks& deadlocks, const Persistence& persistence, Compactor& compactor,
            IndexBuilder& index_builder, const Counters& numbers)
      : context_(context),
        process_(process),
        replicas_(replicas),
        clients_(clients),
        locks_(locks),
        deadlocks_(deadlocks),
        persistence_(persistence),
        compactor_(compactor),
        index_builder_(index_builder),
        numbers_(numbers) {}

  void on_call(const wire::Message& m, env::LinkId link);
  void on_time() { started_ = std::min(started_, context_.now); }

 private:
  Error answer(const Clients::Client& client, const wire::InspectionCall& call, Writer& w);
  Error check_writer(const Clients::Client& client, TableId table) const;
  wire::WorkerFigures figures() const;
  void list_memory(FragmentRef from, Writer& w) const;
  void list_counters(FragmentRef from, Writer& w) const;
  void list_sizes(const Clients::Client& client, FragmentRef from, Writer& w) const;
  wire::FragmentSize size_of(const Clients::Client& client, const Replica& r) const;
  void list_locks(const Clients::Client& client, const wire::InspectionCall& call, Writer& w) const;
  void list_waits(const Clients::Client& client, Writer& w) const;

  Context& context_;
  const wire::Process process_;
  const Replicas& replicas_;
  const Clients& clients_;
  const LockTable& locks_;
  const Deadlocks& deadlocks_;
  const Persistence& persistence_;
  Compactor& compactor_;
  IndexBuilder& index_builder_;
  const Counters& numbers_;
  Time started_ = kNever;
};

}  // namespace ndb::txn
