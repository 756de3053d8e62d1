// The stage for stories about the blocking API and SQL sessions.
#pragma once
#include <catch2/catch.hpp>

#include "sim/application.h"

namespace ndb::simtest {

// Two node groups, and two applications.
struct TwoApplications {
  static ClusterRun& started(ClusterRun& run) {
    REQUIRE(run.cluster.start(kStartLimit));
    return run;
  }
  explicit TwoApplications(const sim::ClusterSettings& settings = {.groups = 2, .diskless = true})
      : run(1, settings), a(started(run)), b(run) {}
  ClusterRun run;
  Application a, b;
};

}  // namespace ndb::simtest
