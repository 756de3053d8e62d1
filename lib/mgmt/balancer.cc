#include "mgmt/balancer.h"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

#include "base/check.h"

namespace ndb::mgmt {

namespace {

constexpr double kPriceOfImbalance = 20;  // a hundredth of the mean fill is worth moving a fifth of the bytes
constexpr std::size_t kLargeItemsMax = 32;
constexpr double kSearchSteps = 24000;  // trials times bins
constexpr double kLeastGain = 1e-9;

// Raises the emptiest bins to one level.
void pour(double bytes, std::vector<Bin>* bins) {
  if (bytes <= 0) return;
  double level = HUGE_VAL;
  for (std::size_t round = 0; round < bins->size(); round++) {
    Bin below{0, bytes};
    for (const Bin& bin : *bins) {
      if (bin.load > level * bin.capacity) continue;
      below.capacity += bin.capacity;
      below.load += bin.load;
    }
    if (below.load >= level * below.capacity) break;
    level = below.load / below.capacity;
  }
  for (Bin& bin : *bins) bin.load = std::max(bin.load, level * bin.capacity);
}

std::size_t best_bin_for(double bytes, const std::vector<Bin>& bins) {
  const auto best =
      std::ranges::min_element(bins, {}, [&](const Bin& bin) { return (bin.load + bytes) / bin.capacity; });
  return static_cast<std::size_t>(best - bins.begin());
}

class BinSearch {
 public:
  BinSearch(const std::vector<BinItem>& items, const std::vector<Bin>& bins, double tolerance);
  std::vector<std::size_t> run();

 private:
  using Choice = std::vector<std::size_t>;  // the bins of the large items

  double cost_of(const Choice& choice);  // sets result_
  Choice greedy(double fill_to_stay) const;
  Choice best_of_all();
  Choice best_nearby();
  double improve(Choice* choice, double steps);
  void place_small(std::vector<std::size_t>* places) const;

  const std::vector<BinItem>& items_;
  const std::vector<Bin>& bins_;
  const double tolerance_;
  std::vector<std::size_t> large_, small_;  // the former by size, the largest first
  std::vector<double> small_at_home_;
  double small_bytes_ = 0, homeless_bytes_ = 0;  // the latter are a part of the former
  std::vector<Bin> result_, poured_;
};

BinSearch::BinSearch(const std::vector<BinItem>& items, const std::vector<Bin>& bins, double tolerance)
    : items_(items), bins_(bins), tolerance_(tolerance), small_at_home_(bins.size()) {
  const double grain = tolerance / 4 * std::ranges::min(bins, {}, &Bin::capacity).capacity;
  for (std::size_t i = 0; i < items.size(); i++) {
    if (items[i].bytes > grain) large_.push_back(i);
  }
  std::ranges::stable_sort(large_, std::greater(), [&](std::size_t i) { return items[i].bytes; });
  large_.resize(std::min(large_.size(), kLargeItemsMax));
  std::vector<bool> is_large(items.size());
  for (const std::size_t i : large_) is_large[i] = true;
  for (std::size_t i = 0; i < items.size(); i++) {
    if (is_large[i]) continue;
    small_.push_back(i);
    small_bytes_ += items[i].bytes;
    (items[i].home == kNoBin ? homeless_bytes_ : small_at_home_.at(items[i].home)) += items[i].bytes;
  }
}

// The small items either stay at home or all find their level, whichever costs less.
double BinSearch::cost_of(const Choice& choice) {
  result_ = bins_;
  double moved = 0;
  for (std::size_t k = 0; k < choice.size(); k++) {
    const BinItem& item = items_[large_[k]];
    result_[choice[k]].load += item.bytes;
    if (choice[k] != item.home) moved += item.bytes;
  }
  if (small_.empty()) return balance_cost(result_, moved, tolerance_);
  poured_ = result_;
  pour(small_bytes_, &poured_);
  double flowed = 0;
  for (std::size_t b = 0; b < bins_.size(); b++) {
    result_[b].load += small_at_home_[b];
    flowed += std::max(result_[b].load - poured_[b].load, 0.0);
  }
  pour(homeless_bytes_, &result_);
  const double staying = balance_cost(result_, moved, tolerance_);
  const double flowing = balance_cost(poured_, moved + flowed, tolerance_);
  if (flowing < staying) result_.swap(poured_);
  return std::min(staying, flowing);
}

// Items stay while their home is no fuller than that. The others go where they fill least, the largest first.
BinSearch::Choice BinSearch::greedy(double fill_to_stay) const {
  std::vector<Bin> bins = bins_;
  Choice choice(large_.size(), kNoBin);
  for (std::size_t k = 0; k < choice.size(); k++) {
    const BinItem& item = items_[large_[k]];
    if (item.home == kNoBin || bins[item.home].load + item.bytes > fill_to_stay * bins[item.home].capacity) continue;
    choice[k] = item.home;
    bins[item.home].load += item.bytes;
  }
  for (std::size_t k = 0; k < choice.size(); k++) {
    if (choice[k] != kNoBin) continue;
    choice[k] = best_bin_for(items_[large_[k]].bytes, bins);
    bins[choice[k]].load += items_[large_[k]].bytes;
  }
  return choice;
}

BinSearch::Choice BinSearch::best_of_all() {
  Choice choice(large_.size()), best = choice;
  double least = cost_of(choice);
  for (std::size_t k = 0; k < choice.size();) {
    if (++choice[k] == bins_.size()) {
      choice[k++] = 0;
      continue;
    }
    k = 0;
    const double cost = cost_of(choice);
    if (cost + kLeastGain >= least) continue;
    least = cost;
    best = choice;
  }
  return best;
}

// Moves an item, exchanges two, or exchanges the items of two bins, while that helps. Returns the cost.
double BinSearch::improve(Choice* choice, double steps) {
  double least = cost_of(*choice);
  Choice trial;
  const auto attempt = [&](auto change) {
    if (steps <= 0) return;
    trial = *choice;
    change();
    if (trial == *choice) return;
    steps -= static_cast<double>(bins_.size());
    const double cost = cost_of(trial);
    if (cost + kLeastGain >= least) return;
    least = cost;
    *choice = trial;
  };
  const auto exchange_bins = [&](std::size_t a, std::size_t b) {
    for (std::size_t& bin : trial) {
      if (bin == a || bin == b) bin = a + b - bin;
    }
  };
  for (double before = HUGE_VAL; least < before;) {
    before = least;
    for (std::size_t k = 0; k < choice->size(); k++) {
      if (const std::size_t home = items_[large_[k]].home; home != kNoBin)
        attempt([&] { exchange_bins(trial[k], home); });
      for (std::size_t b = 0; b < bins_.size(); b++) attempt([&] { trial[k] = b; });
      for (std::size_t other = 0; other < k; other++) attempt([&] { std::swap(trial[k], trial[other]); });
    }
  }
  return least;
}

// From three beginnings, and then from the best result with each item elsewhere, which leaves many a local minimum.
BinSearch::Choice BinSearch::best_nearby() {
  Choice best = greedy(HUGE_VAL);
  double least = cost_of(best);
  const auto search_from = [&](Choice choice, double steps) {
    const double cost = improve(&choice, steps);
    if (cost + kLeastGain >= least) return;
    least = cost;
    best = std::move(choice);
  };
  for (const double fill : {HUGE_VAL, mean_fill(result_) + tolerance_ / 2, 0.0})
    search_from(greedy(fill), kSearchSteps / 6);
  for (std::size_t k = 0; k < best.size(); k++) {
    Choice kicked = best;
    for (std::size_t i = k; i < std::min(k + 3, best.size()); i++) kicked[i] = (kicked[i] + 1 + i % 2) % bins_.size();
    search_from(std::move(kicked), kSearchSteps / 2 / static_cast<double>(best.size()));
  }
  return best;
}

// So that the bins come close to result_.
void BinSearch::place_small(std::vector<std::size_t>* places) const {
  std::vector<double> excess(bins_.size());
  for (std::size_t b = 0; b < bins_.size(); b++) excess[b] = bins_[b].load + small_at_home_[b] - result_[b].load;
  for (const std::size_t i : large_) excess[(*places)[i]] += items_[i].bytes;
  for (const std::size_t i : small_) (*places)[i] = items_[i].home;
  for (const double part : {1.0, 0.5}) {  // the second pass rounds
    for (const std::size_t i : small_) {
      std::size_t& place = (*places)[i];
      if (place == kNoBin || items_[i].bytes * part > excess[place]) continue;
      excess[std::exchange(place, kNoBin)] -= items_[i].bytes;
    }
  }
  std::vector<std::size_t> moving = small_;
  std::erase_if(moving, [&](std::size_t i) { return (*places)[i] != kNoBin; });
  std::ranges::stable_sort(moving, std::greater(), [&](std::size_t i) { return items_[i].bytes; });
  for (const std::size_t i : moving) {
    const auto emptiest = std::ranges::min_element(excess);
    *emptiest += items_[i].bytes;
    (*places)[i] = static_cast<std::size_t>(emptiest - excess.begin());
  }
}

std::vector<std::size_t> BinSearch::run() {
  const bool is_small =
      std::pow(static_cast<double>(bins_.size()), static_cast<double>(large_.size() + 1)) <= kSearchSteps;
  const Choice choice = is_small ? best_of_all() : best_nearby();
  cost_of(choice);
  std::vector<std::size_t> places(items_.size());
  for (std::size_t k = 0; k < choice.size(); k++) places[large_[k]] = choice[k];
  place_small(&places);
  return places;
}

}  // namespace

double mean_fill(const std::vector<Bin>& bins) {
  Bin all;
  for (const Bin& bin : bins) all = {all.capacity + bin.capacity, all.load + bin.load};
  return all.load / all.capacity;
}

double highest_fill(const std::vector<Bin>& bins) {
  double highest = 0;
  for (const Bin& bin : bins) highest = std::max(highest, bin.load / bin.capacity);
  return highest;
}

double fill_spread(const std::vector<Bin>& bins) {
  double lowest = HUGE_VAL;
  for (const Bin& bin : bins) lowest = std::min(lowest, bin.load / bin.capacity);
  return highest_fill(bins) - lowest;
}

// The spread alone would not tell a full bin from an empty one, nor see the bins between them.
double imbalance_of(const std::vector<Bin>& bins, double tolerance) {
  const double mean = mean_fill(bins);
  double squares = 0, lowest = mean, highest = mean;
  for (const Bin& bin : bins) {
    const double fill = bin.load / bin.capacity;
    squares += (fill - mean) * (fill - mean);
    lowest = std::min(lowest, fill);
    highest = std::max(highest, fill);
  }
  const double deviation = std::sqrt(squares / static_cast<double>(bins.size()));
  double imbalance = 0;
  for (const double measure : {highest - lowest, highest - mean, deviation})
    imbalance += std::max(measure - tolerance, 0.0);
  return imbalance;
}

double balance_cost(const std::vector<Bin>& bins, double moved_bytes, double tolerance) {
  const double mean = mean_fill(bins);
  if (mean <= 0) return 0;
  double bytes = 0;
  for (const Bin& bin : bins) bytes += bin.load;
  return kPriceOfImbalance * imbalance_of(bins, tolerance) / mean + moved_bytes / bytes;
}

std::vector<std::size_t> balance(const std::vector<BinItem>& items, const std::vector<Bin>& bins, double tolerance) {
  NDB_CHECK(!bins.empty());
  NDB_CHECK(std::ranges::all_of(bins, [](const Bin& bin) { return bin.capacity > 0; }));
  return BinSearch(items, bins, tolerance).run();
}

}  // namespace ndb::mgmt
