// Where a client sends an operation. A table's routes are computed when it is first used, so a new catalog costs the
// same however many tables it has. After that: table -> bucket -> fragment -> (node, worker).
//
// In every phase of a reorganisation, a bucket is read where it is written first (the data node does the double
// writing). A client's idea of the phase may be old: the node checks it and refuses with stale_view.
#pragma once
#include <memory>
#include <unordered_map>
#include <vector>

#include "base/check.h"
#include "base/ids.h"
#include "base/prefetch.h"
#include "meta/catalog.h"
#include "store/long_value.h"

namespace ndb::client {

struct Route {
  NodeId node = 0;  // 0 = no node serves it at the moment
  WorkerId worker = 0;
  FragmentId fragment = 0;
  bool lost = false;  // every member of its node group is down
};

class Routing {
 public:
  // `obeys_triggers`: a write to a table with triggers needs a plan, which may refuse it (constraints/triggers.h).
  explicit Routing(std::shared_ptr<const meta::Catalog> catalog, bool obeys_triggers = false)
      : catalog_(std::move(catalog)), obeys_triggers_(obeys_triggers) {}

  const meta::Catalog& catalog() const { return *catalog_; }
  bool obeys_triggers() const { return obeys_triggers_; }
  meta::TriggerEvents triggers_to_obey(TableId table) const;
  bool knows(TableId table) const { return routes(table) != nullptr; }
  // REQUIRES for all that follow: knows(table).
  // The write may have consequences or conditions (write_plan.h).
  bool needs_plan(TableId table, bool inserts, Bytes payload) const {
    const TableRoutes& t = known(table);
    return t.rules && (t.insert_rules || !inserts || payload.find(store::kReferenceMark) != Bytes::npos);
  }
  View rules_view(TableId table) const { return known(table).rules_view; }
  std::uint32_t row_bytes_max(TableId table) const;
  Route row(TableId table, std::uint64_t hash) const {
    const TableRoutes& t = known(table);
    return t.primaries[t.map[meta::bucket_of(hash)]];
  }
  void prefetch(TableId table, std::uint64_t hash) const {  // for row(); it needs no known table
    if (table == last_table_ && last_ != nullptr) prefetch_line(last_->map.begin() + meta::bucket_of(hash));
  }
  // The primary of one fragment; node 0 when there is no such fragment.
  Route fragment(TableId table, FragmentId f) const {
    const TableRoutes& t = known(table);
    return f < t.primaries.size() ? t.primaries[f] : Route{};
  }
  std::size_t fragments(TableId table) const { return known(table).primaries.size(); }
  // The fragments that a scan has to visit: all that some bucket reads from.
  const std::vector<FragmentId>& scanned(TableId table) const { return known(table).scanned; }
  // Where each bucket is read.
  const std::vector<FragmentId>& read_places(TableId table) const { return known(table).map; }
  View view(TableId table) const { return known(table).view; }

 private:
  struct TableRoutes {
    meta::BucketMap map;
    std::vector<Route> primaries;  // by fragment
    std::vector<FragmentId> scanned;
    View view = 0;
    View rules_view = 0;
    mutable std::uint32_t row_bytes_max = 0;  // 0: nobody has asked yet
    bool rules = false, insert_rules = false;
  };
  const TableRoutes* routes(TableId table) const { return table == last_table_ ? last_ : look_up(table); }
  const TableRoutes& known(TableId table) const {
    const TableRoutes* found = routes(table);
    NDB_CHECK(found != nullptr);
    return *found;
  }
  const TableRoutes* look_up(TableId table) const;

  std::shared_ptr<const meta::Catalog> catalog_;
  bool obeys_triggers_;
  mutable std::unordered_map<TableId, TableRoutes> tables_;  // those that were used
  mutable TableId last_table_ = 0;
  mutable const TableRoutes* last_ = nullptr;
};

}  // namespace ndb::client
