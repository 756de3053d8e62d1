// Tells the management servers what this node has done since its start: for metrics, and for the records of jobs.
#include "wire/statistics.h"

#include "node/node.h"

namespace ndb::node {

void Node::statistics() {
  if (now_ < next_statistics_) return;  // the next heartbeat comes sooner
  const Time every = catalog_->running_job() != nullptr ? limits::kStatisticsOfJobs : limits::kStatisticsEvery;
  next_statistics_ = now_ - now_ % every + every;
  const std::vector<env::LinkId> servers = peers_.links(wire::PeerKind::mgm);
  if (servers.empty() || start_ != StartStage::joined) return;
  wire::Statistics s;
  s.incarnation = incarnation_;
  s.sent_ns = static_cast<std::uint64_t>(now_);
  s.node_links = peers_.links(wire::PeerKind::data).size();
  s.client_links = peers_.links(wire::PeerKind::api).size();
  s.management_links = servers.size();
  for (const WorkerProxy& w : workers_) {
    const txn::WorkerCounters& c = w.details.counters;
    s.reads += c.reads;
    s.writes += c.writes;
    s.scanned += c.scanned_rows;
    s.commits += c.commits;
    s.aborts += c.aborts;
    s.lock_waits += c.lock_waits;
    s.stream_records += c.stream_records;
    s.unacknowledged_bytes += w.details.unacknowledged_bytes;
    s.feed_lag_ms = std::max(s.feed_lag_ms, w.details.feed_lag_ms);
    s.fetched_rows += c.fetched_rows;
    s.moved_rows += c.moved_rows;
    s.client_links += w.status.own_links;
    s.read_time += c.read_time;
    s.transaction_time += c.transaction_time;
    s.scan_time += c.scan_time;
  }
  Writer body;
  encode(body, s);
  for (const env::LinkId link : servers) plane_.send(link, wire::Type::statistics, body.view());
}

}  // namespace ndb::node
