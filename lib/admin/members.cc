#include "admin/members.h"

#include <algorithm>

#include "admin/backup_copies.h"
#include "base/text.h"
#include "os/files.h"
#include "os/waiting.h"

namespace ndb::admin {

namespace {

Result<std::string> addition_awaits(const NodeStatus& n, GroupId group) {
  if (n.group != group) {
    return Failure{Error::node_failure,
                   fmt::format("the addition of node {} to node group {} was undone{}", n.id, group,
                               n.ended.empty() ? "; see the cluster log" : "; the node ended: " + n.ended)};
  }
  constexpr std::uint64_t kServes = 101;  // its phase, once it has learnt that it is in sync
  if (n.disabled)
    return Failure{Error::bad_node_state, fmt::format("node {0} is in reserve; use 'ndb-mgm enable {0}'", n.id)};
  if (n.serves() && n.phase >= kServes) return std::string();
  if (!n.connected) return fmt::format("node {} is {}", n.id, n.linked() ? "silent" : "down");
  std::string text = fmt::format("node {}: {}", n.id, n.doing.empty() ? "joining its node group" : n.doing);
  if (n.percent != 0) text += fmt::format(", {} %", n.percent);
  if (n.seconds_left) text += fmt::format(", {} s left", *n.seconds_left);
  return text;
}

Result<std::string> removal_awaits(const ClusterStatus& s, const NodeStatus& n, GroupId group) {
  if (n.group != group) return n.removed && n.vote ? fmt::format("node {} gives up its vote", n.id) : std::string();
  if (std::ranges::count(s.group(group)->leaving, n.id) == 0) {
    return Failure{
        Error::would_lose_group,
        fmt::format("the removal of node {} was undone: node group {} needs it, or it was added again", n.id, group)};
  }
  if (const auto& entering = s.group(group)->entering; !entering.empty())
    return fmt::format("waiting until node {} is in sync", entering.front());
  if (!s.group_survives(n.id)) return fmt::format("waiting for another member of node group {}", group);
  return std::string("waiting for the disks of the other members, and for change feeds");
}

}  // namespace

Result<bool> change_member(Client& tool, const MemberChange& change, const ChangeOptions& options) {
  if (!change.adds && !options.dry_run) {
    const auto would_leave = [&] {
      const Result<bool> trial = change_member(tool, change, {true, options.if_version});
      return trial && *trial;
    };
    if (Failure f = keep_newest_backup(tool, {change.node}, would_leave)) return f;
  }
  Client::Keys keys{{"group", std::to_string(change.group)}, {"node", std::to_string(change.node)}};
  if (change.force) keys.emplace_back("force", "1");
  if (change.replaces != 0) keys.emplace_back("replaces", std::to_string(change.replaces));
  if (change.replaces_running) keys.emplace_back("running", "1");
  const auto r = tool.change(change.adds ? "ndb add member" : "ndb remove member", keys, options);
  if (r) return r->value(options.dry_run ? "would_change" : "changed") == "1";
  if (!Client::unknown_command(r.failure())) return r.failure();
  if (tool.is_stock()) return stock_failure(change.adds ? "add" : "remove");
  return Failure{Error::not_supported,
                 "this management server is too old to change members; upgrade the cluster first"};
}

Result<std::string> member_change_awaits(const ClusterStatus& s, const MemberChange& change) {
  if (s.leader == 0) return s.leaderless();
  const NodeStatus* n = s.node(change.node);
  if (n != nullptr) return change.adds ? addition_awaits(*n, change.group) : removal_awaits(s, *n, change.group);
  if (change.adds) return Failure{Error::no_such_node, fmt::format("node {} has left the configuration", change.node)};
  return std::string();
}

Result<ClusterStatus> await_member_change(Client& tool, const MemberChange& change, Time deadline,
                                          const std::function<void(const std::string&)>& show) {
  // Another management server may answer, and may not know of the change yet.
  const std::uint64_t version = std::strtoull(tool.last_reply().value("version").c_str(), nullptr, 10);
  const Time catch_up_by = os::monotonic_now() + 10 * kSecond;
  for (;; os::Waiting::sleep(20 * kMillisecond)) {
    auto status = read_status(tool, 10 * kSecond);
    if (!status) return status;
    if (status->version < version && os::monotonic_now() < catch_up_by) continue;
    const auto awaits = member_change_awaits(*status, change);
    if (!awaits) return awaits.failure();
    if (awaits->empty() || os::monotonic_now() >= deadline) return status;
    show(*awaits);
  }
}

}  // namespace ndb::admin
