// The balancer, compared with the best of all assignments.
#include <catch2/catch.hpp>

#include "base/prng.h"
#include "mgmt/balancer.h"

using namespace ndb;
using namespace ndb::mgmt;

namespace {

constexpr double kTolerance = 0.02;

struct Outcome {
  double spread = 0, highest = 0, moved = 0;
};

// The bins are half full on average. The last one is new, or some items come from one that is drained.
struct Problem {
  std::vector<Bin> bins;
  std::vector<BinItem> items;
  double bytes = 0;

  Problem(Prng& prng, std::size_t bin_count, std::size_t item_count) : bins(bin_count), items(item_count) {
    const bool is_equal = prng.chance(0.5), drains = prng.chance(0.3);
    for (Bin& bin : bins) {
      bin.capacity = 1000.0 * static_cast<double>(is_equal ? 1 : prng.between(1, 4));
      bytes += bin.capacity / 2;
    }
    double drawn = 0;
    for (BinItem& item : items) {
      item = {static_cast<double>(prng.between(10, prng.between(10, 1000))), prng.below(bin_count - (drains ? 0 : 1))};
      if (drains && prng.chance(0.3)) item.home = kNoBin;
      drawn += item.bytes;
    }
    for (BinItem& item : items) item.bytes *= bytes / drawn;
  }

  Outcome outcome(const std::vector<std::size_t>& places) const {
    std::vector<Bin> filled = bins;
    double moved = 0;
    for (std::size_t i = 0; i < items.size(); i++) {
      filled[places[i]].load += items[i].bytes;
      if (places[i] != items[i].home) moved += items[i].bytes;
    }
    return {fill_spread(filled), highest_fill(filled), moved};
  }

  // The least spread, the least highest fill, and the fewest bytes that give the balance of `ours`.
  Outcome best(const Outcome& ours) const {
    Outcome least = ours;
    std::vector<std::size_t> places(items.size());
    for (std::size_t carry = 0; carry < places.size();) {
      const Outcome o = outcome(places);
      least = {std::min(least.spread, o.spread), std::min(least.highest, o.highest), least.moved};
      if (ours.spread <= 0.05 && o.spread <= ours.spread) least.moved = std::min(least.moved, o.moved);
      for (carry = 0; carry < places.size() && ++places[carry] == bins.size(); carry++) places[carry] = 0;
    }
    return least;
  }
};

}  // namespace

TEST_CASE("the balancer comes close to the best assignment, whether it tries all or not") {
  const auto [bins, items, seeds] = GENERATE(
      table<std::size_t, std::size_t, std::uint64_t>({{2, 6, 60}, {3, 6, 40}, {2, 14, 10}, {3, 9, 20}, {4, 7, 20}}));
  double moved = 0, least = 0;
  for (std::uint64_t seed = 1; seed <= seeds; seed++) {
    Prng prng(seed);
    const Problem problem(prng, bins, items);
    const Outcome ours = problem.outcome(balance(problem.items, problem.bins, kTolerance)), best = problem.best(ours);
    CAPTURE(bins, items, seed, ours.spread, best.spread, ours.highest, best.highest);
    if (best.spread <= 0.04) CHECK(ours.spread <= 0.05);
    CHECK((ours.spread <= best.spread + 0.05 || ours.highest <= best.highest + 0.02));
    moved += ours.moved / problem.bytes;
    least += best.moved / problem.bytes;
  }
  CHECK(moved <= 1.05 * least);
}

TEST_CASE("many items end within the tolerance, and hardly more move than the fuller bins must lose") {
  for (std::uint64_t seed = 1; seed <= 20; seed++) {
    Prng prng(seed);
    const std::size_t bins = prng.between(2, 12);
    Problem problem(prng, bins, bins * prng.between(40, 200));
    const std::vector<std::size_t> places = balance(problem.items, problem.bins, kTolerance);
    std::vector<double> gains(bins);
    for (std::size_t i = 0; i < places.size(); i++) {
      gains[places[i]] += problem.items[i].bytes;
      if (problem.items[i].home != kNoBin) gains[problem.items[i].home] -= problem.items[i].bytes;
    }
    double least = 0;
    for (const double gain : gains) least += std::max(gain, 0.0);
    CAPTURE(seed);
    CHECK(problem.outcome(places).spread <= 1.5 * kTolerance);
    CHECK(problem.outcome(places).moved <= 1.05 * least);
  }
}
