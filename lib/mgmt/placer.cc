#include "mgmt/placer.h"

#include <algorithm>
#include <optional>

#include "meta/weights.h"
#include "mgmt/balancer.h"

namespace ndb::mgmt {

namespace {

// Spreads of fills. The promise is five points; pages and indexes add a little to what is planned.
constexpr double kSpreadAimed = 0.02, kSpreadTolerated = 0.04, kSpreadPromised = 0.05;
constexpr double kSpreadUncounted = 0.025;  // the tolerance of the imbalance by which plans are judged
constexpr double kGainOfRound = 0.002;      // by which that must fall
// Sizes measured after a job differ a little from those planned. So every threshold that starts a job is stricter, by
// this margin, than the one at which the plan of the last job has stopped.
constexpr double kMarginOfJob = 0.01;
constexpr int kPlanRoundsMax = 8;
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

// A point more in one bin adds about two to the imbalance.
bool is_more_even(const std::vector<Bin>& before, const std::vector<Bin>& after, double margin) {
  const double gain = imbalance_of(before, kSpreadUncounted) - imbalance_of(after, kSpreadUncounted);
  return gain >= kGainOfRound + 2 * margin;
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
  bool follows_weights(const Family& f) const { return meta::follows_weights(f.groups, f.next, weights_); }
  // The index is that among these families.
  std::optional<LargeBucket> large_bucket(const std::vector<Family>& families) const;

 private:
  struct Member {
    Family* family;
    FragmentMap home;  // where its buckets are, or will be after the rounds so far
    FragmentMap weighted;
    std::vector<std::size_t> bins;  // of its fragments; kNoBin = its group is drained
    std::vector<bool> stays;        // the same: it has buckets afterwards
    bool has_fragments = false;     // at home, it has those that it needs
  };
  struct Layout {
    std::vector<FragmentMap> maps;  // of the members
    std::vector<Bin> bins;
    double moved = 0;
    std::size_t unweighted = 0;  // tables
  };

  double size_of(const Amount& amount) const { return is_on_disk_ ? amount.disk_bytes : amount.bytes; }
  std::size_t bin_of(GroupId group) const;
  void add_load(const Family& family, const FragmentMap& map, std::vector<Bin>* bins) const;
  bool is_free(const Family& family, std::size_t bucket, Freedom freedom) const;
  Layout layout_of(std::vector<FragmentMap> maps) const;
  Layout layout_of(FragmentMap Member::*map) const;
  Layout attempt(const Layout& weighted, Freedom freedom) const;
  void assign(const Member& m, const std::vector<std::size_t>& bins, const std::vector<std::size_t>& places,
              FragmentMap* map) const;
  Layout even_groups(double margin);
  void even_workers(const Member& m, std::size_t bin, double margin, FragmentMap* map) const;
  Layout rejoin_relatives(Layout layout) const;
  Layout completed(Layout layout, double margin) const;
  bool is_harmless(const Layout& before, const Layout& after, double margin) const;
  std::optional<Layout> improvement(double margin);
  bool has_twins() const;

  const meta::Catalog& catalog_;
  const bool is_on_disk_;
  const bool evens_workers_;
  std::vector<GroupId> groups_;
  std::vector<Bin> bins_;  // of these, without the members
  meta::Weights weights_;
  std::vector<Member> members_;
  double tolerance_ = 0;
};

PlacementPool::PlacementPool(const meta::Catalog& c, const PlacementGoal& goal, const meta::Tablespace* space)
    : catalog_(c), is_on_disk_(space != nullptr), evens_workers_(goal.evens_workers) {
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
  if (is_on_disk_) {
    for (std::size_t b = 0; b < map.size(); b++) loads[map[b]] += family.buckets[b].disk_bytes;
  } else {
    loads = family.fragment_bytes(map);
  }
  for (std::size_t f = 0; f < loads.size(); f++) {
    const std::size_t bin = bin_of(family.groups[f]);
    if (bin != kNoBin) (*bins)[bin].load += loads[f];
  }
}

// Tables that were not asked for count where their own turn will put them, so that the others do not make up for them.
void PlacementPool::add(Family* family, const Family* forerunner) {
  Member m{family, family->map, meta::weighted_map(family->groups, family->map, family->usual, weights_), {}, {}};
  if (forerunner != nullptr) m.weighted = forerunner->map;
  const bool rests_together = family->kind == Family::Kind::tied && !family->changes_fragments();
  const bool would_part = rests_together && family->total_requested.rows < family->total.rows;
  if (family->requested.empty() || would_part) {
    if (!rests_together) family->next = m.weighted;
    return add_load(*family);
  }
  for (const GroupId group : family->groups) m.bins.push_back(bin_of(group));
  m.has_fragments = !family->changes_fragments();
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
      if (map[b] != members_[i].home[b]) layout.moved += size_of(family.buckets[b]);
    }
    if (!meta::follows_weights(family.groups, map, weights_)) layout.unweighted += family.tables.size();
  }
  return layout;
}

PlacementPool::Layout PlacementPool::layout_of(FragmentMap Member::*map) const {
  std::vector<FragmentMap> maps;
  maps.reserve(members_.size());
  for (const Member& m : members_) maps.push_back(m.*map);
  return layout_of(std::move(maps));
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
      const FragmentId own = m.home[b];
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

PlacementPool::Layout PlacementPool::attempt(const Layout& weighted, Freedom freedom) const {
  std::vector<Bin> bins = weighted.bins;
  std::vector<BinItem> items;
  for (const Member& m : members_) {
    for (std::size_t b = 0; b < limits::kBuckets; b++) {
      if (!is_free(*m.family, b, freedom)) continue;
      const double size = size_of(m.family->buckets[b]);
      items.push_back({size, m.bins[m.home[b]]});
      bins[m.bins[m.weighted[b]]].load -= size;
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

PlacementPool::Layout PlacementPool::even_groups(double margin) {
  const Layout weighted = layout_of(&Member::weighted);
  Layout best = weighted;
  tolerance_ = tolerance_for(best.bins);
  if (fill_spread(best.bins) <= tolerance_) return best;
  double least = balance_cost(best.bins, best.moved, tolerance_);
  for (const Freedom freedom : {Freedom::heavy, Freedom::tied}) {
    Layout layout = attempt(weighted, freedom);
    const double cost =
        balance_cost(layout.bins, layout.moved, tolerance_) + kPriceOfFreedom * static_cast<int>(freedom);
    if (cost >= least) continue;
    // For a small gain, the next plan might restore the weights.
    const double gain = imbalance_of(best.bins, tolerance_) - imbalance_of(layout.bins, tolerance_);
    if (layout.unweighted > best.unweighted && gain < tolerance_ / 2) continue;
    least = cost;
    best = std::move(layout);
  }
  if (fill_spread(best.bins) <= kSpreadTolerated + margin) return best;
  Layout freest = attempt(weighted, Freedom::large);
  if (fill_spread(freest.bins) + kSpreadAimed + margin > fill_spread(best.bins)) return best;
  if (fill_spread(freest.bins) <= kSpreadPromised - margin) return freest;
  return highest_fill(best.bins) > kNearlyFull + margin ? freest : best;
}

// Beyond the noise of a plan, it leaves the groups no less even.
bool PlacementPool::is_harmless(const Layout& before, const Layout& after, double margin) const {
  const double slack = margin > 0 ? tolerance_ / 16 : tolerance_ / 4;
  return imbalance_of(after.bins, tolerance_) <= imbalance_of(before.bins, tolerance_) + slack;
}

// The steps that follow the choice of groups.
PlacementPool::Layout PlacementPool::completed(Layout layout, double margin) const {
  for (std::size_t i = 0; i < members_.size() && evens_workers_; i++) {
    const Member& m = members_[i];
    if (m.family->kind != Family::Kind::tied && layout.maps[i] == m.weighted) continue;
    for (std::size_t bin = 0; bin < bins_.size(); bin++) even_workers(m, bin, margin, &layout.maps[i]);
  }
  return rejoin_relatives(layout_of(std::move(layout.maps)));
}

// One round. Nothing: the members are best left at home. REQUIRES: there, they have the fragments that they need.
std::optional<PlacementPool::Layout> PlacementPool::improvement(double margin) {
  const Layout now = layout_of(&Member::home);
  Layout next = completed(even_groups(margin), margin);
  if (is_more_even(now.bins, next.bins, margin)) return next;
  if (next.unweighted < now.unweighted && is_harmless(now, next, margin)) return next;
  next = completed(now, margin);
  if (next.maps != now.maps) return next;
  return std::nullopt;
}

// Tied families that have come to lie alike are one from then on, so another round must not part them.
bool PlacementPool::has_twins() const {
  std::set<FragmentMap> maps;
  return std::ranges::any_of(
      members_, [&](const Member& m) { return m.family->kind == Family::Kind::tied && !maps.insert(m.home).second; });
}

// Each further round is the plan that would follow the job, so that the job leaves nothing to a second one.
void PlacementPool::place() {
  const bool must_move = std::ranges::any_of(members_, [](const Member& m) { return !m.has_fragments; });
  std::optional<Layout> next = must_move ? completed(even_groups(0), 0) : improvement(kMarginOfJob);
  for (int round = 1; next; round++) {
    for (std::size_t i = 0; i < members_.size(); i++) {
      Member& m = members_[i];
      m.home = m.family->next = std::move(next->maps[i]);
      m.weighted = meta::weighted_map(m.family->groups, m.home, m.home, weights_);
      m.has_fragments = true;
    }
    next = round == kPlanRoundsMax || has_twins() ? std::nullopt : improvement(0);
  }
}

void PlacementPool::even_workers(const Member& m, std::size_t bin, double margin, FragmentMap* map) const {
  const Family& family = *m.family;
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
    if (size <= 0 || workers[(*map)[b]] == kNoBin) continue;
    before[workers[(*map)[b]]].load += size;
    buckets.push_back(b);
    items.push_back({size, workers[m.home[b]]});
  }
  const double tolerance = tolerance_for(before);
  if (fill_spread(before) <= std::min(2 * tolerance, kSpreadUncounted)) return;
  const std::vector<std::size_t> balanced = balance(items, empty, tolerance);
  std::vector<std::size_t> places(limits::kBuckets, kNoBin);
  for (std::size_t i = 0; i < items.size(); i++) {
    after[balanced[i]].load += items[i].bytes;
    places[buckets[i]] = balanced[i];
  }
  if (!m.has_fragments || is_more_even(before, after, margin)) assign(m, workers, places, map);
}

// Tables with even rows go on lying like their tied relatives, if that gives each fragment about its share of them.
// Many tables with the same few keys weigh as much as a large customer, so the groups must stay as even, too.
PlacementPool::Layout PlacementPool::rejoin_relatives(Layout layout) const {
  for (std::size_t t = 0; t < members_.size(); t++) {
    const Member& tied = members_[t];
    const std::vector<GroupId>& groups = tied.family->groups;
    const FragmentMap& model = layout.maps[t];
    if (tied.family->kind != Family::Kind::tied || model == tied.weighted) continue;
    const auto owned = meta::buckets_of_fragments(model, groups.size());
    const auto quotas = meta::buckets_of_fragments(tied.weighted, groups.size());
    std::uint32_t surplus = 0;
    for (std::size_t f = 0; f < owned.size(); f++) surplus += owned[f] - std::min(owned[f], quotas[f]);
    if (surplus > kHeavyBucketsMax / 4 || !meta::follows_weights(groups, model, weights_)) continue;
    std::vector<FragmentMap> maps = layout.maps;
    for (std::size_t i = 0; i < members_.size(); i++) {
      const Member& m = members_[i];
      if (m.family->kind == Family::Kind::tied || maps[i] != tied.weighted) continue;
      if (m.home == tied.home && m.family->groups == groups) maps[i] = model;
    }
    if (maps == layout.maps) continue;
    Layout joined = layout_of(std::move(maps));
    if (is_harmless(layout, joined, 0)) layout = std::move(joined);
  }
  return layout;
}

std::optional<LargeBucket> PlacementPool::large_bucket(const std::vector<Family>& families) const {
  const std::vector<Bin> bins = layout_of(&Member::home).bins;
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
