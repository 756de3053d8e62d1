// The row of a trigger has the identity of its table, for the case that it misses a rename or a drop (store.h).
#pragma once
#include "client/cluster.h"
#include "meta/journal.h"
#include "wire/messages.h"

namespace ndb::objects {

struct KnownIdentity {
  std::uint64_t table = 0;
  bool is_journal_cut = false;  // it has forgotten its first events
};
// As of this catalog or a later one.
Result<KnownIdentity> identity_of(client::Cluster& cluster, const meta::Catalog& catalog, const meta::Table& t);

// The triggers of release 1.4 have none until an SQL server starts. So any other program calls this before it takes a
// table's name away. It does nothing if the rows are out of its reach.
void identify_old_triggers(client::Cluster& cluster);

// The answer of the first data node in sync that gives one.
Result<std::string> ask_any_node(client::Cluster& cluster, WorkerId worker, wire::Type type, Bytes body);

}  // namespace ndb::objects
