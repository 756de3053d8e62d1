// Distributes items over bins of different capacities, so that all are about equally full and few bytes move. Pure.
//
// The problem is NP-hard only because of the large items. So their places are searched, exhaustively if they are few
// and by moves and exchanges otherwise, while the small ones count as a fluid that fills the emptiest bins. The search
// is bounded: it takes a few milliseconds at most.
#pragma once
#include <cstddef>
#include <cstdint>
#include <vector>

namespace ndb::mgmt {

struct Bin {
  double capacity = 0;
  double load = 0;
};

inline constexpr std::size_t kNoBin = SIZE_MAX;
struct BinItem {
  double bytes = 0;
  std::size_t home = kNoBin;  // kNoBin: it has to move anyway
};

// Fills are loads divided by capacities.
double mean_fill(const std::vector<Bin>& bins);
double highest_fill(const std::vector<Bin>& bins);
double fill_spread(const std::vector<Bin>& bins);  // between the fullest and the emptiest

// By how much three figures exceed `tolerance`, together: the spread, the fullest bin's lead over the mean, and the
// standard deviation of the fills.
double imbalance_of(const std::vector<Bin>& bins, double tolerance);
// What balance() minimises: the share of all bytes that move, plus a much higher price for the imbalance.
double balance_cost(const std::vector<Bin>& bins, double moved_bytes, double tolerance);

// The bin of each item. `bins` have the loads that cannot move. Of the small items, the earlier ones move first.
// REQUIRES: there is a bin, and every capacity is positive.
std::vector<std::size_t> balance(const std::vector<BinItem>& items, const std::vector<Bin>& bins, double tolerance);

}  // namespace ndb::mgmt
