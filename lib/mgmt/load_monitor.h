// Keeps what the data nodes report every second (wire/activity.h): traffic by fragment, the use of processors and
// disks, and the SQL servers.
#pragma once
#include <deque>

#include "mgmt/busiest_series.h"
#include "mgmt/table_names.h"
#include "view/activity.h"
#include "view/usage.h"

namespace ndb::mgmt {

using Reporter = std::pair<NodeId, WorkerId>;  // kControl: the node's own machine

class LoadMonitor {
 public:
  static constexpr std::size_t kTableSeries = 50, kFragmentSeries = 100;

  void on_message(Time now, const meta::Catalog& catalog, NodeId node, const wire::Message& m);
  void forget(NodeId node);  // its link is down

  view::Load load(Time now, const meta::Catalog& catalog, const MayRead& may_read) const;
  std::vector<wire::ClientInfo> sql_servers(const meta::Catalog& catalog) const;
  std::vector<wire::ServerNote> server_notes(const meta::Catalog& catalog) const;
  const BusiestSeries& tables() const { return tables_; }
  const BusiestSeries& fragments() const { return fragments_; }
  std::vector<view::Usage::Thread> threads(NodeId node) const;  // the node's own comes first
  view::Usage::Speed speed(Reporter worker, std::uint64_t wire::Meters::*bytes) const;
  void seed(Reporter reporter, const wire::Meters& meters);  // with those of a survey, until its first report

 private:
  struct History {
    Time received = 0;
    std::deque<wire::Meters> meters;       // of the last minute; never empty
    std::deque<wire::LoadReport> reports;  // of the last seconds
    view::Usage::Thread thread() const;
  };
  void count(Time now, const meta::Catalog& catalog, const wire::LoadReport& report);

  std::map<Reporter, History> histories_;
  std::map<NodeId, wire::SqlServers> sql_servers_;
  BusiestSeries tables_{kTableSeries}, fragments_{kFragmentSeries};
  Time aged_ = 0;
};

}  // namespace ndb::mgmt
