// The result of placing rows by their sizes. apply() knows no sizes, so a management server measures and plans
// (mgmt/placer.h), and the result travels in the entry that starts the job.
#pragma once
#include <vector>

#include "meta/catalog.h"

namespace ndb::meta {

inline constexpr std::size_t kDestinationsMax = 32;  // of one job; each takes 8 KiB

struct Destination {
  std::vector<TableId> tables;  // ascending; they lie alike
  std::uint64_t origin = 0;     // origin_of() their distribution when the plan was made
  std::vector<GroupId> groups;  // of their fragments, with the new ones
  BucketMap next;
  friend bool operator==(const Destination&, const Destination&) = default;
};

std::uint64_t origin_of(const Distribution& d);

// Null: there is none for this table.
const Destination* find_destination(const Destinations& all, TableId table);
// A job may wait for long. False: the table has moved since the plan, or the groups no longer suit it.
bool is_reachable(const Catalog& c, const Table& t, const Destination& to, const std::vector<GroupId>& drain);

void encode(Writer& w, const Destinations& all);
void decode(Reader& r, Destinations* all);  // malformed: the reader is bad()

}  // namespace ndb::meta
