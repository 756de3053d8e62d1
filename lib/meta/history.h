// What a change feed must know about the past to interpret redo logs (docs/internals/FEED.md): which nodes held rows in
// which epochs, and which epochs a restart of the cluster has undone.
#pragma once
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"

namespace ndb::meta {

struct Catalog;

// A node group held rows in the epochs (since, until], with these members.
struct Tenure {
  static constexpr Epoch kOpen = UINT64_MAX;
  Version began = 0;  // with the group, this identifies it
  GroupId group = 0;
  std::vector<NodeId> members;
  Epoch since = 0, until = kOpen;
};

// At this version the cluster returned to the end of this epoch.
struct Rollback {
  Version version = 0;
  Epoch epoch = 0;
};

struct History {
  Epoch begin = 0;  // it is complete for the epochs after this one
  std::vector<Tenure> tenures;
  std::vector<Rollback> rollbacks;

  // Whether an epoch that a node completed at this version was undone later.
  bool undone(Epoch epoch, Version completed) const { return left_of(epoch, completed) < epoch; }
  Epoch left_of(Epoch epoch, Version completed) const;  // that epoch, or the last one before it that was not undone
};

// Brings c->history up to date with the log entry that is being applied.
void record_history(Catalog* c, Version index);

void encode(Writer& w, const History& h);
bool decode(Reader& r, History* h);

}  // namespace ndb::meta
