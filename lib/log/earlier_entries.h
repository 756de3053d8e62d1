// Finds out by which rules a stored log was applied, when the program that last used it kept no digests, and marks the
// entries that the rules of their feature level would misread (meta/entry.h).
//
// The entries do not tell: version 0.1 and its successors wrote the same bytes at level 1. But every program applies
// all entries after the snapshot by its own rules, and leaves a readable copy of its catalog beside them. That copy
// names version 0.1, and shows what the entries did. A mark stays with its entry, also on the way to other members. An
// older program cannot read a marked entry, so it stops where it would have misread the log.
#pragma once
#include <functional>
#include <vector>

#include "log/store.h"
#include "meta/catalog.h"

namespace ndb::log {

// The readable copy of the catalog in a store (Store::mirror_catalog).
struct Mirror {
  bool store_of_0_1 = false;    // version 0.1 has created the store
  bool written_by_0_1 = false;  // and it has written this copy
  Version version = 0;          // 0 = there is none
  std::function<bool(const meta::Catalog&)> shows{};
};

// Returns the entries that it has marked in *state. Fails, without a change, when no known rules lead to the mirror.
// Costs a replay of the log, or several.
Result<std::vector<Entry>> mark_earlier_entries(Store::State* state, const Mirror& mirror);

}  // namespace ndb::log
