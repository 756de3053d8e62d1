// Promises a client that a fragment will not change for a short term, so that the client can answer reads from its own
// memory (client/reads/leased_rows.h). Only a fragment that has been quiet for seconds gets a lease.
//
// A lease is never recalled, and the worker does not remember who holds it. A write waits until the term is over, and
// that wait ends the fragment's quiet. A primary that takes rows over waits out a term, because it cannot know what its
// predecessor has promised.
#pragma once
#include "txn/commit/clients.h"
#include "txn/commit/participant.h"
#include "wire/row_lease.h"

namespace ndb::txn {

class RowLeases {
 public:
  RowLeases(Context& context, Replicas& replicas, Clients& clients, const Participant& participant)
      : context_(context), replicas_(replicas), clients_(clients), participant_(participant) {}

  void on_call(const wire::Message& m, env::LinkId link);

 private:
  Result<Replica*> admit(const wire::RowLeaseRequest& request, const Clients::Client& client) const;
  wire::RowLease grant(Replica& r) const;
  bool may_change(const Replica& r) const;

  Context& context_;
  Replicas& replicas_;
  Clients& clients_;
  const Participant& participant_;
};

}  // namespace ndb::txn
