// What a data node has done since its start: message `statistics`, to all management servers. Once a second, and four
// times as often while a job runs.
#pragma once
#include <algorithm>
#include <cstring>

#include "base/bytes.h"
#include "base/histogram.h"

namespace ndb::wire {

// Goes over the wire as it is, behind its length. New members go to the end: a receiver takes those that it knows, and
// has 0 for those that the sender does not know.
struct Statistics {
  std::uint64_t incarnation = 0;
  std::uint64_t sent_ns = 0;  // the sender's clock
  // rows
  std::uint64_t reads = 0;
  std::uint64_t writes = 0;
  std::uint64_t scanned = 0;
  // transactions
  std::uint64_t commits = 0;
  std::uint64_t aborts = 0;
  std::uint64_t lock_waits = 0;
  // replication and reorganisation
  std::uint64_t stream_records = 0;
  std::uint64_t unacknowledged_bytes = 0;  // now: in streams, not yet on every replica
  std::uint64_t fetched_rows = 0;
  std::uint64_t moved_rows = 0;
  // links now
  std::uint64_t node_links = 0;
  std::uint64_t client_links = 0;
  std::uint64_t management_links = 0;
  // service times of requests (txn::WorkerCounters)
  Histogram read_time;
  Histogram transaction_time;
  Histogram scan_time;
  std::uint64_t feed_lag_ms = 0;              // now
  std::uint64_t worker_links = 0;             // now: in use, to workers of other data nodes
  std::uint64_t relayed_messages = 0;         // from other data nodes, which the node's thread has passed to a worker
  std::uint64_t has_disk = 0, disk_free = 0;  // now: bytes on the file system of its checkpoints
  std::uint64_t binlog_lag_ms = 0;            // now: the highest that an SQL server reports
  friend bool operator==(const Statistics&, const Statistics&) = default;
};
static_assert(sizeof(Statistics) % sizeof(std::uint64_t) == 0);

inline void encode(Writer& w, const Statistics& s) { w.bytes32(Bytes(reinterpret_cast<const char*>(&s), sizeof s)); }
inline bool decode(Reader& r, Statistics* s) {
  const Bytes sent = r.bytes32();
  if (!r.done() || sent.size() % sizeof(std::uint64_t) != 0) return false;
  *s = {};
  std::memcpy(static_cast<void*>(s), sent.data(), std::min(sent.size(), sizeof *s));
  return true;
}

}  // namespace ndb::wire
