#include "txn/monitoring/index_uses.h"

#include <bit>

#include "base/text.h"
#include "txn/replica.h"

namespace ndb::txn {
namespace {

constexpr Time kHalfLifeOfUse = 3600 * kSecond;
constexpr std::uint64_t kLookupsBeforeSample = 64;

}  // namespace

void IndexUses::Use::age(const store::Tree& tree, Time now) {
  changes_before = std::min(changes_before, tree.changes());
  if (now - halved_at < kHalfLifeOfUse) return;
  const auto halvings = static_cast<unsigned>(std::min<Time>((now - halved_at) / kHalfLifeOfUse, 63));
  halved_at = now;
  lookups >>= halvings;
  rows >>= halvings;
  changes_before = tree.changes() - ((tree.changes() - changes_before) >> halvings);
}

void IndexUses::count(const Replica& r, const store::Tree& tree, std::uint64_t lookups, std::uint64_t rows, Time now) {
  const View distribution = r.table.table->distribution.view;
  if (std::exchange(distribution_, distribution) != distribution) all_.clear();
  auto use = std::ranges::find(all_, tree.order().id(), &Use::index);
  if (use == all_.end()) {
    std::erase_if(all_, [&](const Use& other) { return !r.rows.ordered().has(other.index); });
    use = all_.insert(all_.end(), {tree.order().id(), now, tree.changes()});
  }
  use->age(tree, now);
  const bool has_doubled = std::bit_width(use->lookups + lookups) > std::bit_width(use->lookups);
  use->lookups += lookups;
  use->rows += rows;
  if (has_doubled && use->lookups >= kLookupsBeforeSample)
    use->largest_share = tree.largest_share(use->lookups + r.ref.fragment);
}

std::string IndexUses::words(const Replica& r, Time now) const {
  std::string text;
  if (distribution_ != r.table.table->distribution.view) return text;
  for (Use use : all_) {
    const store::Tree* tree = r.rows.ordered().find(use.index);
    if (tree == nullptr) continue;
    use.age(*tree, now);
    text += fmt::format(" index={}:{}:{}:{}:{:.0f}", use.index, use.lookups, use.rows,
                        tree->changes() - use.changes_before, 1000 * use.largest_share);
  }
  return text;
}

}  // namespace ndb::txn
