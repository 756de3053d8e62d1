// Fragments that a job fills before any client reads them (docs/decisions/0076-bulk-moves.md).
//
// Until the job's phase `deciding`, their replicas keep no trees, and those of a reorganisation write most copied
// rows to an open checkpoint. Then they build the trees and finish the checkpoint. The job's commit point waits for
// that.
#pragma once
#include "meta/catalog.h"

namespace ndb::meta {

inline constexpr std::uint8_t kLevelWithBulkMoves = 13;

// The running reorganisation has made it.
inline bool is_new_fragment(const Distribution& d, FragmentId f) { return !d.steps.empty() && f >= old_fragments(d); }

inline bool receives_copies(const Catalog& c, const Table& t, FragmentId f) {
  const Distribution& d = t.distribution;
  return c.feature_level >= kLevelWithBulkMoves && d.phase < Phase::deciding && is_new_fragment(d, f);
}

inline bool is_being_rebuilt(const Catalog& c, const Table& t) {
  const Table* owner = t.purpose == Purpose::next_version ? c.table(t.owner) : nullptr;
  if (owner == nullptr || c.feature_level < kLevelWithBulkMoves) return false;
  return owner->alteration.phase != Phase::none && owner->alteration.phase < Phase::deciding;
}

// How a node's heartbeats name a table whose job has to wait for that node, among those with unfinished indexes.
inline TableId unready_copies_of(TableId table) { return table | TableId{1} << 31; }

}  // namespace ndb::meta
