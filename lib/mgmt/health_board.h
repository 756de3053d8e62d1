// What a management server knows of the health of data nodes beyond the catalog: their own reports, and the ages of
// their failures.
//
// The catalog has the time of a failure by the clock of whoever noticed it. A server that has seen the failure happen
// counts its age on its own steady clock instead, so clocks that differ or jump do not matter.
#pragma once
#include <map>

#include "meta/catalog.h"
#include "wire/node_health.h"

namespace ndb::mgmt {

struct Seen;

class HealthBoard {
 public:
  void on_report(NodeId node, Bytes body);
  void forget(NodeId node) { reports_.erase(node); }  // its link is down
  // `now_s`: since 1970. `is_in_touch`: the server has caught up with the metadata log.
  void step(Time now, std::int64_t now_s, const meta::Catalog& catalog, bool is_in_touch);
  void describe(Time now, const meta::Catalog& catalog, Seen* seen) const;  // REQUIRES: seen->now_s is set

 private:
  using Stamp = std::pair<NodeId, std::int64_t>;  // with a time of the catalog
  struct Sighting {
    Time at = 0;
    std::int64_t age_s = 0;  // at that time
  };
  std::uint64_t age_s(Time now, std::int64_t now_s, Stamp stamp) const;

  std::map<NodeId, wire::NodeHealth> reports_;
  std::map<Stamp, Sighting> sightings_;
  Version version_ = 0;  // of the catalog that they are from
  Time in_touch_since_ = kNever, in_touch_at_ = 0;
};

}  // namespace ndb::mgmt
