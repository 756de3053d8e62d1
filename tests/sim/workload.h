// A workload: one seed in, one verdict out. It builds a world, does something in it while things go wrong, and says
// whether the law it stands for held. New ones are added to the table in workloads.cc.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "sim/world.h"

namespace ndb::simtest {

struct Verdict {
  bool ok = true;
  std::string reason;
  std::string note;   // what happened, for --verbose
  std::string shape;  // of the cluster, for --shapes; empty = there was none
  std::uint64_t hash = 0;
  std::uint64_t events = 0;
  Time lasted = 0;                 // virtual
  std::vector<std::string> lines;  // the last of the trace, when not ok
};

struct Workload {
  const char* name;
  const char* law;
  Verdict (*run)(std::uint64_t seed);
};
const std::vector<Workload>& workloads();
inline bool draws_names = false;  // some seeds get a key with a collation (TestTable); stories keep the plain table
inline bool draws_replica_changes = false;   // some seeds add and remove replicas (ReplicaChanger); stories do not
inline bool disk_tables_wanted = false;      // --disk; else one seed in four has them
inline std::uint32_t data_nodes_wanted = 0;  // --nodes; 0 = each seed draws them

// The world that a run works in at the moment, for the last words of a failed check.
void set_current_world(sim::World* world);
const sim::World* current_world();
void write_traces_to(const std::string& path);  // every event of every run, formatted

inline constexpr std::size_t kLinesShown = 200;
// Fills in what every verdict says about its world.
Verdict verdict_of(sim::World& world, std::string note);
// Not every run suffers from a planted flaw. This one is ok if one of several fails, with these words in its reason.
Verdict expect_flaw(std::uint64_t seed, std::string_view words, const std::function<Verdict(std::uint64_t)>& flawed);

}  // namespace ndb::simtest
