// The tables about the threads, memory, disks and links of the data nodes.
#include "info/rows.h"
#include "meta/catalog.h"

namespace ndb::info {
namespace {

using view::Usage;

template <class Add>
Failure each_node(const Sources& sources, Contents* out, Add add) {
  const auto usage = sources.management.usage();
  if (!usage) return usage.failure();
  if (usage->nodes.empty()) return {Error::unreachable, "no data node answers"};
  for (const Usage::Node& node : usage->nodes) add(node);
  for (const NodeId node : usage->silent) warn_of_silence(node, out);
  return {};
}

template <class Add>
Failure each_thread(const Sources& sources, Contents* out, Add add) {
  return each_node(sources, out, [&](const Usage::Node& node) {
    for (std::size_t number = 0; number < node.threads.size(); number++) add(node.id, number, node.threads[number]);
  });
}

}  // namespace

Failure fill_cpustat(const Sources& sources, Contents* out) {
  return each_thread(sources, out, [&](NodeId node, std::size_t number, const Usage::Thread& t) {
    add_row(out, node, number, t.user_percent, t.system_percent, 100 - t.percent(), t.percent(), 100 - t.percent(),
            kNull, kNull, kNull, t.period_ms * 1000);
  });
}

Failure fill_threads(const Sources& sources, Contents* out) {
  return each_thread(sources, out, [&](NodeId node, std::size_t number, const Usage::Thread& t) {
    add_row(out, node, number, t.name,
            number == 0 ? "the node, and workers without a thread of their own" : "a worker");
  });
}

Failure fill_threadstat(const Sources& sources, Contents* out) {
  return each_thread(sources, out, [&](NodeId node, std::size_t number, const Usage::Thread& t) {
    const env::ThreadUse& u = t.total;
    add_row(out, node, number, t.name, u.rounds, u.steps, u.sleeps, kNull, kNull, kNull, kNull, u.id, t.now_ms,
            u.user_us, u.system_us, u.minor_faults, u.major_faults, u.sleeps, u.preemptions);
  });
}

Failure fill_disk_write_speed_aggregate(const Sources& sources, Contents* out) {
  return each_node(sources, out, [&](const Usage::Node& node) {
    for (const Usage::Worker& w : node.workers) {
      const Usage::Speed &c = w.checkpoints, &r = w.redo;
      add_row(out, node.id, w.id, c.last, r.last, c.mean_10, r.mean_10, c.deviation_10, r.deviation_10, c.mean_60,
              r.mean_60, c.deviation_60, r.deviation_60, w.disk_waits, w.busy_steps, kNull, kNull);
    }
  });
}

Failure fill_logbuffers(const Sources& sources, Contents* out) {
  return each_node(sources, out, [&](const Usage::Node& node) {
    for (const Usage::Worker& w : node.workers) {
      if (w.memory.redo_buffer_max != 0)
        add_row(out, node.id, "REDO", 0, w.id, w.memory.redo_buffer_max, w.memory.redo_buffer);
    }
  });
}

Failure fill_resources(const Sources& sources, Contents* out) {
  const auto status = sources.management.fresh_status();
  if (!status) return status.failure();
  return each_node(sources, out, [&](const Usage::Node& node) {
    const auto add = [&](const char* name, std::uint64_t reserved, std::uint64_t used, std::uint64_t most) {
      add_row(out, node.id, name, pages_of(reserved), pages_of(used), pages_of(most), kNull);
    };
    const auto sum = [&](std::uint64_t wire::WorkerMemory::*bytes) {
      std::uint64_t all = 0;
      for (const Usage::Worker& w : node.workers) all += w.memory.*bytes;
      return all;
    };
    using Memory = wire::WorkerMemory;
    if (const view::NodeStatus* n = status->node(node.id))
      add("DATA_MEMORY", n->memory_total.value_or(0), n->memory_used.value_or(0), n->memory_total.value_or(0));
    add("TRANSACTION_MEMORY", 0, sum(&Memory::transactions), 0);
    add("FILE_BUFFERS", 0, sum(&Memory::redo_buffer), sum(&Memory::redo_buffer_max));
    add("OLD_VERSIONS", 0, sum(&Memory::old_versions), sum(&Memory::old_versions_max));
    if (const auto disk = status->disk.nodes.find(node.id); disk != status->disk.nodes.end()) {
      const wire::DiskReport::Figures& f = disk->second.figures;
      add("DISK_PAGE_BUFFER", f.cache_bytes, f.cache_used_bytes, f.cache_bytes);
    }
  });
}

Failure fill_restart_info(const Sources& sources, Contents* out) {
  // NDB's words and numbers, by the milestones that a node has passed.
  static constexpr std::pair<const char*, int> kStates[] = {{"Allocated node id", 4},
                                                            {"Restore fragments ongoing", 12},
                                                            {"Synchronize start node with live nodes", 16},
                                                            {"Restart completed", 19}};
  return each_node(sources, out, [&](const Usage::Node& node) {
    const std::vector<std::uint64_t>& ms = node.start_ms;
    const auto seconds = [&](std::size_t first, std::size_t last) {
      return last < ms.size() ? std::optional((ms[last] - (first == 0 ? 0 : ms[first - 1])) / 1000) : std::nullopt;
    };
    const auto [words, number] = kStates[std::min(ms.size(), std::size(kStates) - 1)];
    add_row(out, node.id, words, number, kNull, kNull, kNull, kNull, kNull, seconds(0, 0), kNull, kNull, kNull, kNull,
            seconds(1, 1), kNull, kNull, kNull, kNull, seconds(2, 2), kNull, kNull, seconds(0, 2));
  });
}

Failure fill_tc_time_track_stats(const Sources& sources, Contents* out) {
  constexpr int kCoordinatorBlock = 245;  // NDB's number of DBTC
  return each_node(sources, out, [&](const Usage::Node& node) {
    for (const Usage::Durations& d : node.durations) {
      add_row(out, node.id, kCoordinatorBlock, kNull, kNull, d.below_us, d.scans, kNull, kNull, kNull, d.transactions,
              kNull, d.reads, kNull, kNull, kNull);
    }
  });
}

Failure fill_transporters(const Sources& sources, Contents* out) {
  const auto catalog = sources.cluster.catalog();
  return each_node(sources, out, [&](const Usage::Node& node) {
    for (const wire::PeerLinks& l : node.links) {
      add_row(out, node.id, l.node, "CONNECTED", l.address.empty() ? "-" : view::host_of_address(l.address),
              l.total.sent_bytes, l.total.received_bytes, l.connects, l.backlog_bytes > limits::kFrameBytesFull,
              l.total.overloads, l.backlog_bytes != 0, l.total.slowdowns);
    }
    for (const auto& [id, other] : catalog->nodes) {
      if (id != node.id && std::ranges::count(node.links, id, &wire::PeerLinks::node) == 0)
        add_row(out, node.id, id, other.disabled ? "DISCONNECTED" : "CONNECTING", "-", 0, 0, 0, 0, 0, 0, 0);
    }
  });
}

}  // namespace ndb::info
