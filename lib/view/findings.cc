#include "view/findings.h"

#include <algorithm>

#include "base/shell_word.h"
#include "base/text.h"
#include "meta/listed.h"
#include "view/activity_findings.h"
#include "view/disk_findings.h"
#include "view/figures.h"
#include "view/health.h"
#include "view/layout_findings.h"
#include "view/numbers.h"
#include "view/placement.h"
#include "view/replicas.h"
#include "view/spares.h"
#include "wire/trouble.h"

namespace ndb::view {

namespace {

class Collector {
 public:
  Collector(const ClusterStatus& status, const FindingLimits& limits) : status_(status), limits_(limits) {}

  void add(Severity severity, NodeId node, std::string sentence, std::string advice = {}) {
    found.push_back({severity, node, std::move(sentence), std::move(advice)});
  }

  void cluster() {
    if (status_.stock) return;
    for (const Expiry& expiry : status_.expiries)
      add(expiry.is_critical ? Severity::critical : Severity::warning, 0, expiry.sentence, expiry.advice);
    if (!status_.tls_trouble.empty()) add(Severity::info, 0, status_.tls_trouble, "check that peer's certificate");
    if (status_.full_disk != 0)
      add(Severity::warning, status_.full_disk,
          fmt::format("the disk of management server {} is full", status_.full_disk), "make room on it");
    if (!status_.started) {  // or a restarted server has not caught up
      add(Severity::critical, 0, status_.leader == 0 ? "the cluster does not run" : "the cluster has not started",
          "start the data nodes that are down");
    } else if (const std::string missing = status_.missing_groups(); !missing.empty()) {
      add(Severity::critical, 0, missing, "its rows cannot be read; start one of these nodes");
    } else if (std::ranges::none_of(status_.nodes, [](const NodeStatus& n) { return n.group.has_value(); })) {
      add(Severity::warning, 0, "the cluster has no node group, so it can hold no tables",
          "'ndb-nodegroup create' makes one");
    }
    if (status_.leader == 0)
      add(Severity::critical, 0, status_.leaderless() + ": nothing can be read or changed", "start more of the voters");
    if (status_.single_user != 0) {
      add(Severity::warning, 0, fmt::format("only API node {} is admitted (single user mode)", status_.single_user),
          "'ndb-mgm single-user exit' admits all");
    }
  }

  void seals() {
    const ClusterStatus::Sealed& sealed = status_.sealed;
    if (sealed.tables == 0) return;
    add(Severity::info, 0,
        fmt::format("{} of table '{}'{} waits until earlier commits are durable",
                    sealed.truncates ? "TRUNCATE" : "DROP", sealed.first,
                    sealed.tables == 1 ? "" : fmt::format(" (and {} more)", sealed.tables - 1)),
        "if that lasts, check the data nodes and their disks");
  }

  void too_old(const NodeStatus& n) {
    add(Severity::warning, n.id,
        fmt::format("node {} is refused: its program is too old for feature level {}", n.id, status_.feature_level),
        "install the release that the other servers run, and restart it");
  }

  void groups() {
    if (const std::string missing = status_.missing_groups(true); status_.started && !missing.empty()) {
      add(Severity::warning, 0, missing,
          "all rows are elsewhere, but new tables need the group; start one of these nodes, or use 'ndb-nodegroup "
          "drop'");
    }
    for (const ClusterStatus::Group& g : status_.groups) {
      members(g);
      full_disks(g);
      if (g.drained && status_.job == 0) {
        add(Severity::info, 0, fmt::format("node group {} is drained, and gets no new tables", g.id),
            fmt::format("'ndb-nodegroup drop {}' removes it, 'ndb-reorg start --all' uses it again", g.id));
      }
      if (g.lacks_copy_of.empty()) continue;
      add(Severity::info, 0,
          fmt::format("node group {} has no copy of the fully replicated table '{}'", g.id, g.lacks_copy_of),
          fmt::format("'ndb-reorg start --table={}' makes one", shell_word(g.lacks_copy_of)));
    }
  }

  void data_node(const NodeStatus& n) {
    const std::string who = fmt::format("node {}", n.id);
    if (n.disabled && n.group) {
      add(Severity::warning, n.id,
          fmt::format("{} is in reserve, node group {} has {}", who, *n.group, copies(*n.group)),
          fmt::format("'ndb-mgm enable {}' lets it start again", n.id));
    }
    if (n.disabled) return;
    if (n.silent_s != 0) {
      add(Severity::warning, n.id, fmt::format("{} has not answered for {} s", who, n.silent_s),
          "check its host and the network; if the process hangs, kill it and start it again");
    } else if (n.state == "in_sync") {
      trouble(n);
      memory(n);
      memory_at_next_start(n);
      disk(n);
    } else if (n.connected && wire::asks_to_leave(n.doing)) {
      const bool is_full = wire::lacks_room(n.doing);
      std::string sentence = who + " is down because " + wire::disk_fault_in(n.doing);
      if (n.group) sentence += fmt::format(", node group {} has {}", *n.group, copies(*n.group));
      add(Severity::warning, n.id, std::move(sentence),
          is_full ? "make room on it; the node then returns" : "check that disk; the node returns when it is well");
    } else if (n.state == "joining") {
      add(n.group ? Severity::warning : Severity::info, n.id, who + " is joining" + progress(n));
    } else if (n.state == "not_started") {
      add(Severity::warning, n.id, who + " waits for the order to start", fmt::format("'ndb-mgm start {}'", n.id));
    } else {
      std::string sentence = who + (n.restarting ? " is restarting" : " is down");
      if (n.group) sentence += fmt::format(", node group {} has {}", *n.group, copies(*n.group));
      if (!n.ended.empty()) sentence += "; it ended: " + n.ended;
      const bool expected = n.restarting || (!n.group && (!status_.stock || status_.started));
      add(expected ? Severity::info : Severity::warning, n.id, std::move(sentence),
          n.restarting
              ? ""
              : fmt::format("kill it if it hangs; 'systemctl start ndb-node@{0}' or 'ndb-node --ndb-nodeid={0}' "
                            "on {1} starts it",
                            n.id, n.host.empty() ? "its host" : n.host));
    }
    if (is_ready_spare(n)) {
      add(Severity::info, n.id, who + " is a spare", "'ndb-converge --repair=10m' lets it replace a failed member");
    } else if (n.state == "in_sync" && n.removed) {
      add(Severity::info, n.id, departure_sentence(n));
    } else if (n.state == "in_sync" && !n.group && !status_.stock) {
      add(Severity::info, n.id, who + " is in no node group and holds no rows", use_of_spare(n));
    }
  }

  void management_server(const NodeStatus& n) {
    if (n.connected) return;
    add(Severity::warning, n.id, fmt::format("management server {} is down", n.id),
        fmt::format("'systemctl start ndb-mgmd' or 'ndb-mgmd --ndb-nodeid={}' on {} starts it", n.id, n.host));
  }

  void job(const Job& j) {
    if (!j.running()) return;
    std::string sentence = fmt::format("job {} ", j.id);
    if (j.state == "waiting")
      sentence += "waits for the job before it, and then moves " + j.what();
    else if (j.state == "rolling_back")
      sentence += "is being rolled back, " + j.what() + " stays where it was";
    else if (j.paused)
      sentence += "is paused, " + progress(j) + ", and keeps " + j.what() + " waiting";
    else
      sentence += (j.kind == "alter" ? "alters " : "moves ") + j.what() + ": " + progress(j);
    add(Severity::info, 0, std::move(sentence),
        j.paused ? fmt::format("'ndb-reorg resume --job={}' continues it", j.id)
                 : fmt::format("'ndb-reorg wait --job={}' waits for its end", j.id));
    found.back().is_notable = j.paused;
  }

  std::vector<Finding> found;

 private:
  void members(const ClusterStatus::Group& g) {
    if (std::string differs = replica_difference(status_, g); !differs.empty())
      add(Severity::warning, 0, std::move(differs), replica_advice(status_, g.id));
    for (const NodeId id : g.leaving) {
      add(Severity::info, id, fmt::format("node {} is leaving node group {}", id, g.id),
          "it goes when the other members have all rows on their disks, and the change feeds have read its log");
    }
  }

  // The leader gives up a node whose redo log runs out only while another member has room.
  void full_disks(const ClusterStatus::Group& g) {
    if (!status_.refuses_writes(g)) return;
    add(Severity::critical, 0, fmt::format("node group {} cannot take writes, because its disks are full", g.id),
        "make room on the disks of " + node_list(g.members));
  }

  // ": fetching rows from node 4, 61 %, 12 s left"
  static std::string progress(const NodeStatus& n) {
    std::string s;
    if (!n.doing.empty()) s += ": " + n.doing;
    if (n.percent != 0) s += fmt::format("{}{} %", s.empty() ? ": " : ", ", n.percent);
    if (n.seconds_left) s += fmt::format(", {} s left", *n.seconds_left);
    return s;
  }

  // "copying, 61 %, 12 s left"
  static std::string progress(const Job& j) {
    std::string s = j.phase == "none" ? "between two tables" : j.phase;
    if (j.phase == "copying" || percent_done(j) != 0) s += fmt::format(", {} %", percent_done(j));
    if (j.seconds_left != 0 && !j.paused) s += fmt::format(", {} s left", j.seconds_left);
    return s;
  }

  // "1 of 2 copies of its rows"
  std::string copies(GroupId group) const {
    std::size_t members = 0, serve = 0;
    for (const NodeStatus& n : status_.nodes) {
      if (!n.data() || n.group != group) continue;
      members++;
      serve += n.serves() ? 1 : 0;
    }
    return fmt::format("{} of {} copies of its rows", serve, members);
  }

  void trouble(const NodeStatus& n) {
    if (n.doing.empty()) return;
    if (wire::tells_of_slow_disk(n.doing))
      return add(Severity::warning, n.id, fmt::format("node {}: {}", n.id, n.doing), "check that disk");
    const char* advice = wire::tells_of_hung_disk(n.doing) ? "check that disk"
                         : n.doing == wire::kEpochTimedOut
                             ? "check the disks of all servers, and the network between node groups"
                             : "";
    add(*advice != 0 ? Severity::critical : Severity::warning, n.id, fmt::format("node {}: {}", n.id, n.doing), advice);
  }

  std::string use_of_spare(const NodeStatus& spare) const {
    for (const NodeStatus& n : status_.nodes) {
      if (!n.group || n.state != "down" || n.restarting) continue;
      return fmt::format(
          "if node {0} is lost, 'ndb-nodegroup add {1} --node={2}' and 'ndb-nodegroup remove {1} --node={0}' replace "
          "it",
          n.id, *n.group, spare.id);
    }
    return "'ndb-nodegroup create' takes it into use";
  }

  // A checkpoint is about as large as the rows in memory, and the next one may be larger.
  void disk(const NodeStatus& n) {
    constexpr std::uint64_t kForLogs = std::uint64_t{32} << 20;
    const std::uint64_t needed = 2 * n.memory_used.value_or(0) + kForLogs;
    if (!n.disk_free || *n.disk_free >= needed || n.doing.starts_with(wire::kDiskIsFull)) return;
    add(Severity::warning, n.id,
        fmt::format("the disk of node {} has only {} free, and its checkpoints may need {}", n.id,
                    show_bytes(*n.disk_free), show_bytes(needed)),
        "make room on it");
  }

  void memory(const NodeStatus& n) {
    const std::optional<std::uint64_t> known = memory_percent(n);
    if (!known) return;
    const std::uint64_t percent = *known;
    if (percent < std::min(limits_.memory_warning, limits_.memory_critical)) return;
    add(percent < limits_.memory_critical ? Severity::warning : Severity::critical, n.id,
        fmt::format("node {} uses {} % of its DataMemory ({})", n.id, percent, show_bytes(n.memory_total.value_or(0))),
        advice_on_memory(n.group.value_or(kNoGroup)));
  }

  void memory_at_next_start(const NodeStatus& n) {
    if (!n.memory_configured || n.memory_configured >= n.memory_total || n.memory_used <= n.memory_configured) return;
    add(Severity::warning, n.id,
        fmt::format("node {} could not start again: it uses {}, but its configured DataMemory is {}", n.id,
                    show_bytes(*n.memory_used), show_bytes(*n.memory_configured)),
        "raise DataMemory in the configuration");
  }

  std::string advice_on_memory(GroupId group) const {
    const auto cause = std::ranges::find(status_.imbalances, group, &ClusterStatus::Imbalance::group);
    if (cause != status_.imbalances.end()) return cause->advice;
    if (std::ranges::count(fuller_groups(status_), group) != 0)
      return "raise DataMemory, or see in 'ndb-reorg plan --all' why other node groups are emptier";
    return "raise DataMemory, or add a node group and spread the tables";
  }

  const ClusterStatus& status_;
  const FindingLimits& limits_;
};

}  // namespace

std::string_view name_of(Severity severity) {
  return severity == Severity::info ? "info" : severity == Severity::warning ? "warning" : "critical";
}

std::vector<Finding> findings(const ClusterStatus& status, const std::vector<Job>& jobs, const FindingLimits& limits) {
  Collector c(status, limits);
  c.cluster();
  c.groups();
  for (const NodeStatus& n : status.nodes) {
    if (n.too_old)
      c.too_old(n);
    else if (n.data())
      c.data_node(n);
    else if (n.type == "mgm" && !status.stock)
      c.management_server(n);
  }
  for (const ClusterStatus::Imbalance& i : status.imbalances) c.add(Severity::info, 0, i.sentence, i.advice);
  add_layout_findings(status, &c.found);
  add_spare_findings(status, &c.found);
  add_health_findings(status, jobs, &c.found);
  c.seals();
  add_disk_findings(status.disk, &c.found);
  add_activity_findings(status, &c.found);
  for (const wire::ServerNote& note : status.server_notes)
    c.found.push_back({note.is_trouble ? Severity::warning : Severity::info, 0, note.sentence, {}, note.is_notable});
  add_recovery_findings(status.recovery, &c.found);
  for (const Job& j : jobs) c.job(j);
  std::stable_sort(c.found.begin(), c.found.end(),
                   [](const Finding& a, const Finding& b) { return a.severity > b.severity; });
  return std::move(c.found);
}

}  // namespace ndb::view
