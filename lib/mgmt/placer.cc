#include "mgmt/placer.h"

#include <algorithm>
#include <optional>

#include "meta/weights.h"
#include "mgmt/balancer.h"

namespace ndb::mgmt {

namespace {

// Spreads of fills. The promise is five points; pages and indexes add a little to what is planned.
constexpr double kSpreadAimed = 0.02, kSpreadTolerated = 0.04, kSpreadPromised = 0.05, kSpreadWorthAJob = 0.01;
constexpr double kSpreadOfMean = 0.08;  // aimed at in a nearly empty cluster
constexpr double kNoiseBytes = 64 << 10;
constexpr double kNearlyFull = 0.9;
constexpr std::uint32_t kHeavyBucketsMax = 64;  // each has at least this part of its family
constexpr double kPriceOfFreedom = 0.015;       // for each degree, as a share of all bytes moved

using FragmentMap = std::vector<FragmentId>;
enum class Freedom : std::uint8_t { heavy = 1, tied, large };

double tolerance_for(const std::vector<Bin>& bins) {
  const double noise = kNoiseBytes / std::ranges::min(bins, {}, &Bin::capacity).capacity;
  return std::min(std::max(mean_fill(bins) * kSpreadOfMean, noise), kSpreadAimed);
}

bool is_worth_a_job(const std::vector<Bin>& before, const std::vector<Bin>& after) {
  if (fill_spread(before) <= kSpreadTolerated || highest_fill(after) > highest_fill(before)) return false;
  // Of several equally full bins, one may be beyond help.
  std::vector<double> old_fills, new_fills;
  for (std::size_t b = 0; b < before.size(); b++) {
    old_fills.push_back(before[b].load / before[b].capacity);
    new_fills.push_back(after[b].load / after[b].capacity);
  }
  std::ranges::sort(old_fills, std::greater());
  std::ranges::sort(new_fills, std::greater());
  for (std::size_t b = 0; b < before.size() && new_fills[b] <= old_fills[b]; b++) {
    if (new_fills[b] + kSpreadWorthAJob <= old_fills[b]) return true;
  }
  return fill_spread(after) + kSpreadWorthAJob <= fill_spread(before);
}

// Buckets without rows restore the numbers that `model` gives the fragments. A fragment without a bucket would be gone.
void refill_fragments(const Family& family, const FragmentMap& model, FragmentMap* map) {
  const std::vector<std::uint32_t> quotas = meta::buckets_of_fragments(model, family.groups.size());
  std::vector<std::uint32_t> owned = meta::buckets_of_fragments(*map, family.groups.size());
  const auto move = [&](std::size_t bucket, FragmentId to) {
    owned[std::exchange((*map)[bucket], to)]--;
    owned[to]++;
  };
  FragmentId taker = 0;
  for (std::size_t b = 0; b < map->size(); b++) {
    if (family.buckets[b].rows > 0 || owned[(*map)[b]] <= quotas[(*map)[b]]) continue;
    while (owned[taker] >= quotas[taker]) taker++;
    move(b, taker);
  }
  for (std::size_t f = 0; f < owned.size(); f++) {
    if (quotas[f] == 0 || owned[f] != 0) continue;
    std::optional<std::size_t> lightest;
    for (std::size_t b = 0; b < map->size(); b++) {
      if (owned[(*map)[b]] < 2) continue;
      if (!lightest || family.buckets[b].bytes < family.buckets[*lightest].bytes) lightest = b;
    }
    move(lightest.value_or(0), static_cast<FragmentId>(f));
  }
}

// Tables may be spread one at a time. The later ones follow a relative that has gone ahead.
const Family* forerunner_of(const Family& family, const std::vector<Family>& families) {
  if (family.kind != Family::Kind::tied || !family.changes_fragments()) return nullptr;
  const auto between_old_fragments = [&](const meta::BucketMap& next) {
    std::uint32_t buckets = 0;
    for (std::size_t b = 0; b < next.size(); b++)
      buckets += next[b] != family.map[b] && next[b] < family.map.fragments();
    return buckets;
  };
  std::vector<GroupId> groups(family.groups.size(), kNoGroup);
  for (const FragmentId f : family.usual) groups[f] = family.groups[f];
  for (const Family& other : families) {
    if (other.kind != Family::Kind::tied || other.changes_fragments() || other.groups != groups) continue;
    if (between_old_fragments(other.map) <= between_old_fragments(family.usual) + 2 * kHeavyBucketsMax) return &other;
  }
  return nullptr;
}

// The families that compete for one kind of room: DataMemory, or a tablespace.
class PlacementPool {
 public:
  PlacementPool(const meta::Catalog& c, const PlacementGoal& goal, const meta::Tablespace* space);
  void add(Family* family, const Family* forerunner);
  void add_load(const Family& family) { add_load(family, family.next, &bins_); }  // which stays there
  void place();
  void even_workers();
  void rejoin_relatives();
  bool follows_weights(const Family& f) const { return meta::follows_weights(f.groups, f.next, weights_); }
  // The index is that among these families.
  std::optional<LargeBucket> large_bucket(const std::vector<Family>& families) const;

 private:
  struct Member {
    Family* family;
    FragmentMap weighted;
    std::vector<std::size_t> bins;  // of its fragments; kNoBin = its group is drained
    std::vector<bool> stays;        // the same: it has buckets afterwards
  };
  struct Layout {
    std::vector<FragmentMap> maps;  // of the members
    std::vector<Bin> bins;
    double moved = 0;
    std::size_t unweighted = 0;  // tables
  };

  double size_of(const Amount& amount) const { return is_on_disk_ ? amount.disk_bytes : amount.bytes; }
  std::size_t bin_of(GroupId group) const;
  double base_of(const Family& family) const { return is_on_disk_ ? 0 : family.base_bytes; }
  void add_load(const Family& family, const FragmentMap& map, std::vector<Bin>* bins) const;
  bool is_free(const Family& family, std::size_t bucket, Freedom freedom) const;
  Layout layout_of(std::vector<FragmentMap> maps) const;
  Layout attempt(Freedom freedom) const;
  void assign(const Member& m, const std::vector<std::size_t>& bins, const std::vector<std::size_t>& places,
              FragmentMap* map) const;
  Layout choose();
  void even_workers(const Member& m, std::size_t bin);

  const meta::Catalog& catalog_;
  const bool is_on_disk_;
  std::vector<GroupId> groups_;
  std::vector<Bin> bins_;  // of these, without the members
  meta::Weights weights_;
  std::vector<Member> members_;
  double tolerance_ = 0;
};

PlacementPool::PlacementPool(const meta::Catalog& c, const PlacementGoal& goal, const meta::Tablespace* space)
    : catalog_(c), is_on_disk_(space != nullptr) {
  std::uint64_t copies = 0;
  for (const auto& [group, bytes] : goal.copies) copies = std::max(copies, whole_number(bytes));
  for (const auto& [group, memory] : goal.memory) {
    groups_.push_back(group);
    if (space != nullptr) {
      bins_.push_back({static_cast<double>(std::max(space->open_bytes(), meta::kDataFileBytesMin)), 0});
      weights_[group] = 1;
    } else {
      bins_.push_back({static_cast<double>(memory), goal.copies.contains(group) ? goal.copies.at(group) : 0});
      weights_[group] = memory - std::min(memory, copies);
    }
  }
}

std::size_t PlacementPool::bin_of(GroupId group) const {
  const auto found = std::ranges::find(groups_, group);
  return found == groups_.end() ? kNoBin : static_cast<std::size_t>(found - groups_.begin());
}

void PlacementPool::add_load(const Family& family, const FragmentMap& map, std::vector<Bin>* bins) const {
  std::vector<double> loads(family.groups.size());
  for (std::size_t b = 0; b < map.size(); b++) loads[map[b]] += size_of(family.buckets[b]);
  for (std::size_t f = 0; f < loads.size(); f++) {
    const std::size_t bin = bin_of(family.groups[f]);
    if (bin != kNoBin && loads[f] > 0) (*bins)[bin].load += loads[f] + base_of(family);
  }
}

// Tables that were not asked for count where their own turn will put them, so that the others do not make up for them.
void PlacementPool::add(Family* family, const Family* forerunner) {
  Member m{family, meta::weighted_map(family->groups, family->map, family->usual, weights_), {}, {}};
  if (forerunner != nullptr) m.weighted = forerunner->map;
  const bool rests_together = family->kind == Family::Kind::tied && !family->changes_fragments();
  const bool would_part = rests_together && family->total_requested.rows < family->total.rows;
  if (family->requested.empty() || would_part) {
    if (!rests_together) family->next = m.weighted;
    return add_load(*family);
  }
  for (const GroupId group : family->groups) m.bins.push_back(bin_of(group));
  m.stays.resize(m.bins.size());
  for (const FragmentId f : m.weighted) m.stays[f] = true;
  members_.insert(family->kind == Family::Kind::tied ? members_.begin() : members_.end(), std::move(m));
}

bool PlacementPool::is_free(const Family& family, std::size_t bucket, Freedom freedom) const {
  const double size = size_of(family.buckets[bucket]);
  if (size <= 0 || family.kind == Family::Kind::small) return false;
  if (family.kind == Family::Kind::large) return freedom == Freedom::large;
  return freedom != Freedom::heavy || size * kHeavyBucketsMax >= size_of(family.total);
}

PlacementPool::Layout PlacementPool::layout_of(std::vector<FragmentMap> maps) const {
  Layout layout{std::move(maps), bins_};
  for (std::size_t i = 0; i < members_.size(); i++) {
    const Family& family = *members_[i].family;
    const FragmentMap& map = layout.maps[i];
    add_load(family, map, &layout.bins);
    for (std::size_t b = 0; b < map.size(); b++) {
      if (map[b] != family.map[b]) layout.moved += size_of(family.buckets[b]);
    }
    if (!meta::follows_weights(family.groups, map, weights_)) layout.unweighted += family.tables.size();
  }
  return layout;
}

// Gives each bucket that has a place a fragment there: its own, or else the emptiest. `bins`: of the fragments.
void PlacementPool::assign(const Member& m, const std::vector<std::size_t>& bins,
                           const std::vector<std::size_t>& places, FragmentMap* map) const {
  const Family& family = *m.family;
  std::map<std::size_t, std::vector<FragmentId>> fragments;
  for (std::size_t f = 0; f < bins.size(); f++) {
    if (m.stays[f]) fragments[bins[f]].push_back(static_cast<FragmentId>(f));
  }
  std::vector<double> loads(bins.size());
  std::vector<std::size_t> arriving;
  for (std::size_t b = 0; b < places.size(); b++) {
    if (places[b] != kNoBin) {
      const FragmentId own = family.map[b];
      if (!m.stays[own] || bins[own] != places[b]) {
        arriving.push_back(b);
        continue;
      }
      (*map)[b] = own;
    }
    loads[(*map)[b]] += size_of(family.buckets[b]);
  }
  std::ranges::stable_sort(arriving, std::greater(), [&](std::size_t b) { return size_of(family.buckets[b]); });
  for (const std::size_t b : arriving) {
    (*map)[b] = std::ranges::min(fragments.at(places[b]), {}, [&](FragmentId f) { return loads[f]; });
    loads[(*map)[b]] += size_of(family.buckets[b]);
  }
  refill_fragments(family, m.weighted, map);
}

PlacementPool::Layout PlacementPool::attempt(Freedom freedom) const {
  std::vector<Bin> bins = bins_;
  std::vector<BinItem> items;
  for (const Member& m : members_) {
    for (std::size_t f = 0; f < m.stays.size(); f++) {
      if (m.stays[f]) bins[m.bins[f]].load += base_of(*m.family);
    }
    for (std::size_t b = 0; b < limits::kBuckets; b++) {
      const double size = size_of(m.family->buckets[b]);
      if (is_free(*m.family, b, freedom)) {
        items.push_back({size, m.bins[m.family->map[b]]});
      } else {
        bins[m.bins[m.weighted[b]]].load += size;
      }
    }
  }
  const std::vector<std::size_t> balanced = balance(items, bins, tolerance_);
  auto place = balanced.begin();
  std::vector<FragmentMap> maps;
  for (const Member& m : members_) {
    std::vector<std::size_t> places(limits::kBuckets, kNoBin);
    for (std::size_t b = 0; b < places.size(); b++) {
      if (is_free(*m.family, b, freedom)) places[b] = *place++;
    }
    assign(m, m.bins, places, &maps.emplace_back(m.weighted));
  }
  return layout_of(std::move(maps));
}

PlacementPool::Layout PlacementPool::choose() {
  std::vector<FragmentMap> weighted;
  weighted.reserve(members_.size());
  for (const Member& m : members_) weighted.push_back(m.weighted);
  Layout best = layout_of(std::move(weighted));
  tolerance_ = tolerance_for(best.bins);
  if (fill_spread(best.bins) <= tolerance_) return best;
  double least = balance_cost(best.bins, best.moved, tolerance_);
  for (const Freedom freedom : {Freedom::heavy, Freedom::tied}) {
    Layout layout = attempt(freedom);
    const double cost =
        balance_cost(layout.bins, layout.moved, tolerance_) + kPriceOfFreedom * static_cast<int>(freedom);
    if (cost >= least) continue;
    least = cost;
    best = std::move(layout);
  }
  if (fill_spread(best.bins) <= kSpreadTolerated) return best;
  Layout freest = attempt(Freedom::large);
  if (fill_spread(freest.bins) + kSpreadAimed > fill_spread(best.bins)) return best;
  if (fill_spread(freest.bins) <= kSpreadPromised || highest_fill(best.bins) > kNearlyFull) return freest;
  return best;
}

void PlacementPool::place() {
  Layout chosen = choose();
  if (std::ranges::none_of(members_, [](const Member& m) { return m.family->changes_fragments(); })) {
    std::vector<FragmentMap> maps;
    maps.reserve(members_.size());
    for (const Member& m : members_) maps.push_back(m.family->map);
    const Layout now = layout_of(std::move(maps));
    const bool is_harmless =
        fill_spread(chosen.bins) <= std::max(fill_spread(now.bins) + tolerance_ / 4, tolerance_ / 2);
    const bool restores_weights = is_harmless && chosen.unweighted < now.unweighted;
    if (!restores_weights && !is_worth_a_job(now.bins, chosen.bins)) return;
  }
  for (std::size_t i = 0; i < members_.size(); i++) members_[i].family->next = std::move(chosen.maps[i]);
}

void PlacementPool::even_workers() {
  for (const Member& m : members_) {
    const Family& family = *m.family;
    if (family.kind != Family::Kind::tied && family.next == m.weighted) continue;
    for (std::size_t bin = 0; bin < bins_.size(); bin++) even_workers(m, bin);
  }
}

void PlacementPool::even_workers(const Member& m, std::size_t bin) {
  Family& family = *m.family;
  meta::Node node;
  node.workers =
      static_cast<std::uint8_t>(fragments_on(catalog_, *catalog_.group(groups_[bin]), meta::Balance::ra_by_ldm));
  std::map<WorkerId, std::size_t> numbers;  // of the workers that have fragments
  std::vector<std::size_t> workers(m.bins.size(), kNoBin);
  for (std::size_t f = 0; f < workers.size(); f++) {
    if (m.bins[f] != bin || !m.stays[f]) continue;
    workers[f] = numbers.try_emplace(catalog_.worker(node, static_cast<FragmentId>(f)), numbers.size()).first->second;
  }
  if (numbers.size() < 2) return;
  const std::vector<Bin> empty(numbers.size(), {bins_[bin].capacity / static_cast<double>(numbers.size()), 0});
  std::vector<Bin> before = empty, after = empty;
  std::vector<std::size_t> buckets;
  std::vector<BinItem> items;
  for (std::size_t b = 0; b < limits::kBuckets; b++) {
    const double size = size_of(family.buckets[b]);
    if (size <= 0 || workers[family.next[b]] == kNoBin) continue;
    before[workers[family.next[b]]].load += size;
    buckets.push_back(b);
    items.push_back({size, workers[family.map[b]]});
  }
  const double tolerance = tolerance_for(before);
  if (fill_spread(before) <= 2 * tolerance) return;
  const std::vector<std::size_t> balanced = balance(items, empty, tolerance);
  std::vector<std::size_t> places(limits::kBuckets, kNoBin);
  for (std::size_t i = 0; i < items.size(); i++) {
    after[balanced[i]].load += items[i].bytes;
    places[buckets[i]] = balanced[i];
  }
  if (family.changes_fragments() || is_worth_a_job(before, after)) assign(m, workers, places, &family.next);
}

// Tables with even rows go on lying like their tied relatives, if that gives each fragment about its share of them.
void PlacementPool::rejoin_relatives() {
  for (const Member& tied : members_) {
    const Family& leader = *tied.family;
    if (leader.kind != Family::Kind::tied || leader.next == tied.weighted) continue;
    const auto owned = meta::buckets_of_fragments(leader.next, leader.groups.size());
    const auto quotas = meta::buckets_of_fragments(tied.weighted, leader.groups.size());
    std::uint32_t surplus = 0;
    for (std::size_t f = 0; f < owned.size(); f++) surplus += owned[f] - std::min(owned[f], quotas[f]);
    if (surplus > kHeavyBucketsMax / 4 || !meta::follows_weights(leader.groups, leader.next, weights_)) continue;
    for (const Member& m : members_) {
      Family& family = *m.family;
      if (family.kind == Family::Kind::tied || family.next != tied.weighted) continue;
      if (family.map == leader.map && family.groups == leader.groups) family.next = leader.next;
    }
  }
}

std::optional<LargeBucket> PlacementPool::large_bucket(const std::vector<Family>& families) const {
  std::vector<FragmentMap> maps;
  maps.reserve(members_.size());
  for (const Member& m : members_) maps.push_back(m.family->next);
  const std::vector<Bin> bins = layout_of(std::move(maps)).bins;
  const double spread = fill_spread(bins);
  if (spread <= std::min(kSpreadTolerated, 6 * tolerance_)) return {};
  const auto fullest = std::ranges::max_element(bins, {}, [](const Bin& bin) { return bin.load / bin.capacity; });
  const GroupId group = groups_[static_cast<std::size_t>(fullest - bins.begin())];
  std::optional<LargeBucket> found;
  double most = spread / 4 * std::ranges::min(bins, {}, &Bin::capacity).capacity;  // a smaller one is not the reason
  for (const Member& m : members_) {
    const Family& family = *m.family;
    if (family.kind != Family::Kind::tied) continue;
    for (std::uint16_t b = 0; b < limits::kBuckets; b++) {
      if (family.groups[family.next[b]] != group || size_of(family.buckets[b]) <= most) continue;
      most = size_of(family.buckets[b]);
      found = LargeBucket{static_cast<std::size_t>(&family - families.data()), b, is_on_disk_};
    }
  }
  return found;
}

// The tablespace, if the family fills that rather than the memory; else 0.
meta::TablespaceId pool_of(const meta::Catalog& c, const PlacementGoal& goal, const Family& family) {
  const meta::Tablespace* space = c.disk.space(family.tablespace);
  if (space == nullptr || (!family.is_on_disk && family.total.disk_bytes <= family.total.bytes)) return 0;
  const std::uint64_t least = std::ranges::min_element(goal.memory, {}, &meta::Weights::value_type::second)->second;
  const double in_memory = family.total.bytes / static_cast<double>(least);
  const double on_disk = family.total.disk_bytes / static_cast<double>(space->reachable_bytes() + 1);
  return in_memory > std::max(on_disk, kSpreadPromised * static_cast<double>(goal.memory.size())) ? 0 : space->id;
}

// DataMemory comes last, because rows on disk take some of it, too. Nothing: a family would copy the uneven map of a
// forerunner, which gives that map up in the same job.
std::optional<std::vector<LargeBucket>> place_in_pools(const meta::Catalog& c, const PlacementGoal& goal,
                                                       bool follows_forerunners, std::vector<Family>* families) {
  std::set<meta::TablespaceId, std::greater<>> spaces;
  for (const Family& family : *families) spaces.insert(pool_of(c, goal, family));
  std::vector<LargeBucket> large;
  for (const meta::TablespaceId space : spaces) {
    PlacementPool pool(c, goal, c.disk.space(space));
    std::vector<std::pair<const Family*, const Family*>> followers;
    for (Family& family : *families) {
      if (c.table(family.tables.front())->purpose == meta::Purpose::copy) continue;
      if (family.kind != Family::Kind::fixed && pool_of(c, goal, family) == space) {
        const Family* forerunner = follows_forerunners ? forerunner_of(family, *families) : nullptr;
        pool.add(&family, forerunner);
        if (forerunner != nullptr && !family.requested.empty()) followers.emplace_back(&family, forerunner);
      } else if (space == 0 || space == family.tablespace) {
        pool.add_load(family);
      }
    }
    pool.place();
    if (goal.evens_workers) pool.even_workers();
    pool.rejoin_relatives();
    for (const auto& [family, forerunner] : followers) {
      if (!pool.follows_weights(*family) && pool.follows_weights(*forerunner)) return std::nullopt;
    }
    if (const auto bucket = pool.large_bucket(*families)) large.push_back(*bucket);
  }
  return large;
}

}  // namespace

std::vector<LargeBucket> place_families(const meta::Catalog& c, const PlacementGoal& goal,
                                        std::vector<Family>* families) {
  if (auto large = place_in_pools(c, goal, true, families)) return std::move(*large);
  for (Family& family : *families) family.next = family.usual;
  return place_in_pools(c, goal, false, families).value_or(std::vector<LargeBucket>());
}

}  // namespace ndb::mgmt
