// Counts the traffic of each fragment, and finds the busiest fragments and their hottest keys once a period.
//
// Costs: an operation by key decrements a counter. One in about 200 is sampled; in a quiet fragment, one in 10. The end
// of a period visits only the fragments that had traffic.
#pragma once
#include <map>
#include <tuple>

#include "base/prng.h"
#include "txn/replica.h"

namespace ndb::txn {

class Replicas;

std::string key_as_text(const TableState& table, Bytes key);  // "shop=3, id=7"

class TrafficMeter {
 public:
  // REQUIRES: the key is valid, or empty.
  void count(Replica& r, wire::Op kind, std::uint64_t hash, Bytes key) {
    if (--r.counters.until_sample[static_cast<std::size_t>(kind)] < 0) [[unlikely]]
      sample(r, kind, hash, key);
  }
  static void uncount(Replica& r, wire::Op kind) { r.counters.totals.operations[static_cast<std::size_t>(kind)]--; }
  void count_scan(Replica& r, bool begins, std::uint64_t examined, std::uint64_t returned);
  void count_wait(Replica& r, wire::Op kind);
  static void end_wait(Replica& r, wire::Op kind, bool granted, Time waited);
  struct Ranges {  // so many like the one between these places have met so many rows
    Bytes first, last;
    std::uint64_t count = 0, rows = 0;
  };
  void count_lookups(Replica& r, const store::Tree& tree, const Ranges& ranges, Time now);
  static void count_locks(Replica& r, const store::Tree& tree, const Ranges& ranges, Time now);

  // Adds to a report of at most so many fragments. False: call it again in a later step.
  bool end_period(const Replicas& replicas, Time now, std::size_t most, wire::LoadReport* report);
  std::vector<wire::IndexLookups> lookups() const;

 private:
  struct Lookups {
    std::uint64_t count = 0, period = 0;  // of the last one
  };
  void sample(Replica& r, wire::Op kind, std::uint64_t hash, Bytes key);
  void activate(Replica& r);

  std::vector<FragmentRef> active_, ending_;
  std::map<std::tuple<TableId, std::uint64_t, std::uint16_t>, Lookups> lookups_;
  std::uint64_t period_ = 0;
  Prng prng_{1};  // a fixed distance between samples could keep step with a client's loop
};

}  // namespace ndb::txn
