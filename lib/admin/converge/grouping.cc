#include "admin/converge/grouping.h"

#include <array>
#include <set>

#include "base/text.h"

namespace ndb::admin::converge {

namespace {

using Row = std::vector<const Holder*>;
enum Flaw : std::uint8_t { kOneZone, kOneHost, kDown, kMoves, kSharedZone, kSharedHost, kUnusedMemory, kFlaws };
using Cost = std::array<std::int64_t, kFlaws>;

void add_cost(Cost* cost, std::int64_t sign, GroupId group, const Row& row) {
  Cost own{};
  std::int64_t pairs = 0;
  std::uint64_t least = UINT64_MAX;
  for (const Holder* a : row) least = std::min(least, a->memory);
  for (const Holder* a : row) {
    if (a->present != kNoGroup && a->present != group) own[kMoves]++;
    if (group == kNoGroup) continue;
    if (!a->serves) own[kDown]++;
    own[kUnusedMemory] += static_cast<std::int64_t>(a->memory - least);
    for (const Holder* b : row) {
      if (b == a) break;
      pairs++;
      if (a->place.zone == b->place.zone) own[kSharedZone]++;
      if (a->place.host == b->place.host) own[kSharedHost]++;
    }
  }
  own[kOneZone] = pairs != 0 && own[kSharedZone] == pairs;
  own[kOneHost] = pairs != 0 && own[kSharedHost] == pairs;
  for (std::size_t flaw = 0; flaw < kFlaws; flaw++) (*cost)[flaw] += sign * own[flaw];
}

class Seating {
 public:
  Seating(const std::vector<Holder>& holders, const Seats& seats) : seats_(seats) {
    for (const Holder& holder : holders) standing_.push_back(&holder);
  }

  Failure seat_pinned() {
    std::erase_if(standing_, [&](const Holder* holder) {
      if (holder->pinned != kNoGroup) rows_[holder->pinned].push_back(holder);
      return holder->pinned != kNoGroup;
    });
    for (const auto& [id, row] : rows_) {
      if (row.size() <= seats_.replicas) continue;
      return {Error::wrong_number_of_nodes,
              fmt::format("NodeGroup keeps {} nodes in node group {}, but NoOfReplicas is {}; delete these lines",
                          row.size(), id, seats_.replicas)};
    }
    if (rows_.size() <= seats_.groups) return {};
    return {Error::wrong_number_of_nodes,
            fmt::format("NodeGroup keeps {} node groups, but there are data nodes only for {}; delete these lines",
                        rows_.size(), seats_.groups)};
  }

  // Those that keep the most members stay.
  void choose_ids() {
    const auto kept = [&](GroupId id) { return std::ranges::count(standing_, id, &Holder::present); };
    std::vector<GroupId> existing = seats_.existing;
    std::ranges::stable_sort(existing, std::greater(), kept);
    for (const GroupId id : existing) {
      if (kept(id) == 0 && !seats_.refills_groups) break;
      if (rows_.size() < seats_.groups) rows_[id];
    }
    for (GroupId id = 0; rows_.size() < seats_.groups; id++) {
      if (!exists(id)) rows_[id];
    }
  }

  Failure seat_others() {
    for (auto& [id, row] : rows_)
      fill(&row, [group = id](const Holder* h) { return h->present == group && h->serves; });
    for (auto& [id, row] : rows_) fill(&row, [group = id](const Holder* h) { return h->present == group; });
    const auto anybody = [](const Holder*) { return true; };
    for (auto& [id, row] : rows_) {
      if (exists(id)) fill(&row, anybody);
    }
    for (auto& [id, row] : rows_) {
      fill(&row, anybody);
      if (row.size() == seats_.replicas || exists(id)) continue;
      return {Error::wrong_number_of_nodes,
              fmt::format("there are too few data nodes for {} node groups", seats_.groups)};
    }
    rows_[kNoGroup] = standing_;
    return {};
  }

  // The best trade; false: none helps. Each lowers the cost, so there is a last one.
  bool trade() {
    Trade best;
    const std::size_t blocked = blocked_groups();
    for (auto g = rows_.begin(); g != rows_.end(); ++g) {
      for (auto h = std::next(g); h != rows_.end(); ++h) find_trade(*g, *h, blocked, &best);
    }
    if (best.a == nullptr) return false;
    std::swap(*best.a, *best.b);
    return true;
  }

  Groups groups() const {
    Groups all;
    for (const auto& [id, row] : rows_) {
      for (const Holder* holder : row) all[id].push_back(holder->id);
      std::ranges::sort(all[id]);
    }
    all.erase(kNoGroup);
    return all;
  }

 private:
  using Rows = std::map<GroupId, Row>;
  struct Trade {
    const Holder **a = nullptr, **b = nullptr;
    Cost change{};
  };

  bool exists(GroupId id) const { return std::ranges::count(seats_.existing, id) != 0; }

  template <class Suits>
  void fill(Row* row, Suits suits) {
    while (row->size() < seats_.replicas) {
      const auto next = std::ranges::find_if(standing_, suits);
      if (next == standing_.end()) return;
      row->push_back(*next);
      standing_.erase(next);
    }
  }

  void find_trade(Rows::value_type& g, Rows::value_type& h, std::size_t blocked, Trade* best) {
    Cost before{};
    for (const auto* side : {&g, &h}) add_cost(&before, -1, side->first, side->second);
    for (auto a = g.second.rbegin(); a != g.second.rend(); ++a) {  // so that low ids stay
      for (const Holder*& b : h.second) {
        if ((*a)->pinned != kNoGroup || b->pinned != kNoGroup) continue;
        std::swap(*a, b);
        Cost change = before;
        for (const auto* side : {&g, &h}) add_cost(&change, 1, side->first, side->second);
        if (change < best->change && blocked_groups() <= blocked) *best = {&*a, &b, change};
        std::swap(*a, b);
      }
    }
  }

  // How many never get their members, if each group lets its old ones go only when it has all its new ones.
  std::size_t blocked_groups() const {
    std::set<GroupId> waiting;
    for (const auto& [id, row] : rows_) waiting.insert(id);
    waiting.erase(kNoGroup);
    for (std::size_t before = SIZE_MAX; waiting.size() < before;) {
      before = waiting.size();
      for (const auto& [id, row] : rows_) {
        const auto is_held = [&, group = id](const Holder* h) {
          return h->present != group && waiting.contains(h->present);
        };
        if (std::ranges::none_of(row, is_held)) waiting.erase(id);
      }
    }
    return waiting.size();
  }

  const Seats& seats_;
  Row standing_;  // without a seat so far
  Rows rows_;     // under kNoGroup: those that are left over
};

}  // namespace

Result<Groups> choose_groups(const std::vector<Holder>& holders, const Seats& seats) {
  Seating seating(holders, seats);
  if (Failure f = seating.seat_pinned()) return f;
  seating.choose_ids();
  if (Failure f = seating.seat_others()) return f;
  while (seating.trade()) {
  }
  return seating.groups();
}

}  // namespace ndb::admin::converge
