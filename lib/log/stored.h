// What a stored log says before there is a leader: its snapshot, and the commands after it as if all were committed.
// (What is committed is known only after an election, but the owner of the files does not change.)
#pragma once
#include <optional>

#include "log/store.h"
#include "meta/catalog.h"

namespace ndb::meta {
struct Entry;
}

namespace ndb::log {

struct Stored {
  std::uint64_t cluster = 0;    // 0 = none known
  meta::Generation generation;  // of the configuration; number 0 = none
  NodeId node = 0;              // the data node that joined with this store's raft id; 0 = none did
  Epoch durable = 0;            // the last epoch that was made durable
  bool empty = true;
  std::uint64_t last_index = 0;
  std::uint64_t committed = 0;                    // it has applied this entry; later ones may be committed, too
  std::shared_ptr<const meta::Catalog> snapshot;  // null: there is none, or it is damaged
  std::shared_ptr<const meta::Catalog> expected;  // after all entries: tells where peers may be found
  Failure disagreement;  // an entry does not do what its digest says: nothing may be done by this log
};
Stored look_at(const Store::State& state);

// The parts of a replay.
std::optional<meta::Catalog> catalog_of(const Snapshot& snapshot);  // empty: it is damaged
bool read_command(const Entry& e, meta::Entry* entry);              // false: raft's own, or malformed
Failure replay_disagrees(const std::string& how);

}  // namespace ndb::log
