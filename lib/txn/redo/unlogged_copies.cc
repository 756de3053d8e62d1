#include "txn/redo/unlogged_copies.h"

#include <algorithm>

#include "base/probe.h"
#include "meta/new_fragments.h"

namespace ndb::txn {

namespace {
constexpr std::uint64_t kAlwaysLoggedBytes = 4u << 20;
constexpr std::uint64_t kLoggedShare = 3;          // of the memory in use
constexpr Time kCopiesPause = 500 * kMillisecond;  // after which no more are expected
}  // namespace

bool UnloggedCopies::is_copied(const FragmentRef& ref) const {
  const meta::Table* table = context_.catalog->table(ref.table);
  return table == nullptr || !meta::receives_copies(*context_.catalog, *table, ref.fragment);
}

// A fill logs removals, which a recovery would apply to later copies.
void UnloggedCopies::note_fragment(const Replica& r) {
  if (r.role != Role::joining && !is_copied(r.ref)) taken_.insert(r.ref);
}

bool UnloggedCopies::take(const Replica& r, std::size_t bytes, std::uint64_t checkpoint) {
  if (r.rows.cold() != nullptr || is_copied(r.ref)) return false;
  last_copy_ = context_.now;
  if (!taken_.contains(r.ref)) {
    logged_bytes_ += bytes;
    return false;
  }
  NDB_PROBE("txn.copies_are_not_logged");
  owe(r.ref, checkpoint);
  return true;
}

bool UnloggedCopies::expect_more() const {
  if (context_.now >= last_copy_ + kCopiesPause) return false;
  return !std::ranges::all_of(taken_, [&](const FragmentRef& ref) { return is_copied(ref); });
}

void UnloggedCopies::note_usable(std::uint64_t checkpoint) {
  std::erase_if(needs_, [&](const auto& need) { return need.second <= checkpoint; });
}

void UnloggedCopies::forget(const FragmentRef& ref) {
  taken_.erase(ref);
  needs_.erase(ref);
}

bool UnloggedCopies::want_checkpoint(std::uint64_t last) const {
  if (std::ranges::any_of(needs_, [&](const auto& need) { return need.second > last && is_copied(need.first); }))
    return true;
  if (logged_bytes_ == 0 || context_.now >= last_copy_ + kCopiesPause) return false;
  if (context_.slice_rows < limits::kSliceRowsMin) return true;  // in tests, few rows play many
  return logged_bytes_ >= std::max(kAlwaysLoggedBytes, replicas_.memory_used() / kLoggedShare);
}

std::vector<TableId> UnloggedCopies::awaited_tables() const {
  std::vector<TableId> tables;
  for (const auto& [ref, checkpoint] : needs_) {
    if (is_copied(ref)) tables.push_back(ref.table);
  }
  return tables;
}

}  // namespace ndb::txn
