// How much work a step does, and of what kind: no step may keep its thread for longer than limits::kStepMax, however
// many rows, tables or nodes there are (invariant "bounded steps").
//
//   void Worker::drop_some_rows() {
//     work::Doing doing("dropping rows");
//     ..                                    // the store counts the rows that are touched: work::add(n)
//
// Machines read no clock, so they count: a unit is a row touched, or anything of the same cost (some 0.1 us).
// os::StepWatch times real steps and reports what a long one was doing; the simulator fails a run whose step does more
// than limits::kStepWorkMax. Costs 1 ns a call.
#pragma once
#include <cstdint>
#include <string>

#include "base/ids.h"

namespace ndb::work {

// How long a step took: elapsed time and processor time.
struct StepTime {
  Time took = 0;
  Time processor = 0;
  const char* doing = "";  // what most of its work was; empty = nothing in particular
  std::uint64_t units = 0;
  std::uint64_t faults = 0;  // pages that it touched for the first time
  // "12.3 ms (0.4 ms of the processor): recovering rows, 10000 rows, 2 page faults"
  std::string text() const;
};

struct Meter {
  std::uint64_t units = 0;       // of all steps of this thread
  const char* most = "";         // what did most of the current step's work
  std::uint64_t most_units = 0;  // and how much that was
};
inline thread_local constinit Meter meter;

inline void add(std::uint64_t units) noexcept { meter.units += units; }
inline void add_bytes(std::uint64_t bytes) noexcept { add(bytes / 256); }  // copied, compared or summed

// For rows that the store has counted, but with which their reader does much less than a unit stands for.
inline void take_back(std::uint64_t units) noexcept { meter.units -= units; }

// Before a step.
inline std::uint64_t begin_step() noexcept {
  meter.most = "";
  meter.most_units = 0;
  return meter.units;
}

// Names the work of a scope. Scopes inside others count for both.
class Doing {
 public:
  explicit Doing(const char* what) noexcept : what_(what), before_(meter.units) {}
  ~Doing() {
    const std::uint64_t units = meter.units - before_;
    if (units <= meter.most_units) return;
    meter.most = what_;
    meter.most_units = units;
  }
  Doing(const Doing&) = delete;
  Doing& operator=(const Doing&) = delete;

 private:
  const char* what_;
  std::uint64_t before_;
};

}  // namespace ndb::work
