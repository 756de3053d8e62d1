// How often this process has taken a rare path (base/probe.h).
#pragma once
#include <catch2/catch.hpp>

#include "base/probe.h"

inline std::uint64_t hits_of(std::string_view name) {
  const ndb::Probe* p = ndb::Probe::first();
  while (p != nullptr && p->name() != name) p = p->next();
  REQUIRE(p != nullptr);
  return p->hits();
}
