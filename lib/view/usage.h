// How the data nodes use their processors, memory, disks and links: the JSON of `ndb usage`, for ndbinfo.
#pragma once
#include "wire/activity.h"

namespace ndb::view {

struct Usage {
  struct Thread {
    std::string name;  // "main" is the node's own, "ldm" one that only runs workers
    std::uint64_t now_ms = 0;
    env::ThreadUse total;
    std::uint64_t period_ms = 0, user_percent = 0, system_percent = 0;  // of the last period
    NDB_FIELDS(name, now_ms, total, period_ms, user_percent, system_percent)
    std::uint64_t percent() const { return user_percent + system_percent; }
  };
  struct Speed {  // in bytes a second, over the last 1, 10 and 60 seconds
    std::uint64_t last = 0, mean_10 = 0, deviation_10 = 0, mean_60 = 0, deviation_60 = 0;
    NDB_FIELDS(last, mean_10, deviation_10, mean_60, deviation_60)
  };
  struct Worker {
    WorkerId id = 0;
    wire::WorkerMemory memory;
    Speed redo, checkpoints;
    std::uint64_t disk_waits = 0, busy_steps = 0;
    NDB_FIELDS(id, memory, redo, checkpoints, disk_waits, busy_steps)
  };
  struct Durations {  // a bucket of the histograms of requests
    std::uint64_t below_us = 0, reads = 0, transactions = 0, scans = 0;
    NDB_FIELDS(below_us, reads, transactions, scans)
  };
  struct Node {
    NodeId id = 0;
    std::vector<Thread> threads;
    std::vector<Worker> workers;
    std::vector<wire::PeerLinks> links;
    std::vector<std::uint64_t> start_ms;  // as in wire::NodeSurvey
    std::vector<Durations> durations;
    NDB_FIELDS(id, threads, workers, links, start_ms, durations)
  };

  std::uint32_t format_version = 1;
  std::vector<Node> nodes;
  std::vector<NodeId> silent;
  NDB_FIELDS(format_version, nodes, silent)
};

}  // namespace ndb::view
