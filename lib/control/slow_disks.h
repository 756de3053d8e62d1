// Decides which data nodes have to stay out of their groups, because their disks are much slower than a peer's.
//
// A disk is *slow* while its syncs take wire::kSlowSync or more, and five times as long as those of the fastest sound
// member of its group. Members log the same records, so their figures can be compared. Each second in which a disk is
// slow adds to its score, and each other second takes as much away, so a disk that is mostly well never gets far.
//
//   score >= SlowDiskTimeout / 2, or 20 s   the node says so
//   score >= SlowDiskTimeout                it stops as if by order, and probes its disk once a second
//   its probation is over                   it restarts. A relapse within an hour makes the next probation longer
//
// A node without a sound peer is compared with the other groups, and at most named. The node's stop is never forced,
// so the log refuses it if the peer has gone meanwhile.
//
// Every management server keeps these records, so they outlast a restart of the node and a change of the leader.
// They are in no log: a leader that lacks them begins anew, which costs only time.
#pragma once
#include <cstdint>
#include <map>
#include <optional>

#include "meta/catalog.h"
#include "wire/disk_speed.h"

namespace ndb::control {

class SlowDisks {
 public:
  void set_timeout(Time timeout) { timeout_ = timeout; }  // kNever: slow disks are only named
  wire::DiskVerdict judge(Time now, const meta::Catalog& catalog, NodeId id, const wire::DiskSpeed& speed);

 private:
  struct Record {
    wire::DiskSpeed speed;
    Time received = 0;
    Time score = 0;
    bool is_named = false;
    bool is_out = false;
    Time probation = 0;       // the length of its latest one
    Time probation_left = 0;  // while it is out
    Time returned = 0;
  };
  struct Comparison {
    NodeId peer = 0;  // 0 = there is none
    std::uint32_t peer_sync_us = 0;
    bool is_in_group = false;
    bool is_slow = false;
  };

  void take(Record& record, const wire::DiskSpeed& speed, bool is_in_sync) const;
  Comparison compare(Time now, const meta::Catalog& catalog, const meta::Node& node) const;
  bool has_suspect(Time now) const;
  void keep_score(Record& record, Time passed, const Comparison& comparison) const;
  static void begin_probation(Record& record);
  static void serve_probation(Record& record, Time passed, const Comparison& comparison);
  static void end_probation(Record& record);

  Time timeout_ = kNever;
  std::map<NodeId, Record> records_;
};

}  // namespace ndb::control
