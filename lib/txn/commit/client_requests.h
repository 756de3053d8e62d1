// Requests of clients. They take one of three ways: plain reads are answered at once; a whole transaction on one
// fragment here becomes a branch that answers the client itself (Participant); everything else is coordinated
// (Coordinator).
#pragma once
#include "txn/commit/clients.h"
#include "txn/context.h"
#include "txn/commit/coordinator.h"
#include "txn/commit/dropped_indexes.h"
#include "txn/commit/participant.h"
#include "txn/replicas.h"

namespace ndb::txn {

class ClientRequests {
 public:
  ClientRequests(Context& context, const Replicas& replicas, Clients& clients, Participant& participant,
                 Coordinator& coordinator, const DroppedIndexes& dropped)
      : context_(context),
        replicas_(replicas),
        clients_(clients),
        participant_(participant),
        coordinator_(coordinator),
        dropped_(dropped) {}

  void on_execute(const wire::Message& m, env::LinkId link, const wire::ReplayHead* replay = nullptr);
  void on_replay(wire::Message m, env::LinkId link);
  void on_outcome(const wire::Message& m, env::LinkId link);

 private:
  Error authorise(const Clients::Client& client, const wire::Execute& head, Bytes operations) const;
  bool refuse_for_table_lock(const wire::Message& m, env::LinkId link, std::uint64_t session);
  void on_aside(const wire::Execute& head, Bytes body, env::LinkId link, const Clients::Client& client);
  bool allows_direct(const wire::DirectTarget& target, env::LinkId link) const;
  bool run_direct(const wire::Execute& head, const wire::DirectTarget& target, Bytes operations, env::LinkId link);
  Error admit(const Clients::Client& client, env::LinkId link) const;
  Error route(const wire::Operation& op, bool locks, Replica** replica, meta::Targets* targets) const;
  void uncount_reads(const wire::Message& m, std::uint16_t count);
  bool read_now(const wire::Execute& head, Bytes operations, env::LinkId link, const wire::Message& m);
  bool write_now(const wire::Execute& head, Bytes operation, env::LinkId link, std::uint64_t session);
  struct ColdReads {  // of one request
    bool any = false;
    std::size_t missing_bytes = 0;
  };
  Bytes read_whole(const Replica& r, store::RowRef row, std::uint64_t hash, ColdReads* reads);
  Error find_only(const wire::Execute& head, Bytes operations, Replica** only) const;
  Error find_outcome(const TxnId& t, FragmentRef anchor, std::uint64_t hash, Time age, Outcome* outcome);

  Context& context_;
  const Replicas& replicas_;
  Clients& clients_;
  Participant& participant_;
  Coordinator& coordinator_;
  const DroppedIndexes& dropped_;
};

}  // namespace ndb::txn
