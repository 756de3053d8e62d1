#include "txn/redo/unlogged_copies.h"

#include <algorithm>

#include "base/probe.h"
#include "meta/new_fragments.h"

namespace ndb::txn {

namespace {
constexpr std::uint64_t kAlwaysLoggedBytes = 4u << 20;
constexpr std::uint64_t kLoggedShare = 3;  // of the memory in use
}  // namespace

bool UnloggedCopies::take(const Replica& r, std::size_t bytes, std::uint64_t next_checkpoint) {
  if (r.role == Role::joining || r.rows.cold() != nullptr || is_copied(r.ref)) return false;
  const bool plays_large = context_.slice_rows < limits::kSliceRowsMin;  // in tests, few rows play many
  const std::uint64_t enough = std::max(kAlwaysLoggedBytes, replicas_.memory_used() / kLoggedShare);
  if (needs_.empty() && logged_bytes_ < (plays_large ? context_.piece_bytes() : enough)) {
    logged_bytes_ += bytes;
    return false;
  }
  NDB_PROBE("txn.copies_are_not_logged");
  owe(r.ref, next_checkpoint);
  return true;
}

void UnloggedCopies::note_usable(std::uint64_t checkpoint) {
  if (!needs_.empty()) std::erase_if(needs_, [&](const auto& need) { return need.second <= checkpoint; });
}

bool UnloggedCopies::is_copied(const FragmentRef& ref) const {
  const meta::Table* table = context_.catalog->table(ref.table);
  return table == nullptr || !meta::receives_copies(*context_.catalog, *table, ref.fragment);
}

bool UnloggedCopies::await_later_than(std::uint64_t checkpoint) const {
  return std::ranges::any_of(needs_,
                             [&](const auto& need) { return need.second > checkpoint && is_copied(need.first); });
}

std::vector<TableId> UnloggedCopies::awaited_tables() const {
  std::vector<TableId> tables;
  for (const auto& [ref, checkpoint] : needs_) {
    if (is_copied(ref)) tables.push_back(ref.table);
  }
  return tables;
}

}  // namespace ndb::txn
