#include "admin/backup_copies.h"

#include <tuple>

#include "admin/backup_parts.h"
#include "admin/status.h"
#include "base/text.h"
#include "client/links/calls.h"
#include "meta/layout.h"
#include "meta/members.h"
#include "os/waiting.h"

namespace ndb::admin {
namespace {

std::vector<NodeId> members_that_stay(const meta::Catalog& catalog, GroupId id, const std::set<NodeId>& leaving) {
  const meta::Group* group = catalog.group(id);
  if (group == nullptr) return {};
  std::vector<NodeId> members = meta::staying_members(catalog, *group);
  std::erase_if(members, [&](NodeId member) { return leaving.contains(member); });
  return members;
}

// The writer's group, else one that has the parts already, else any in turn.
std::vector<NodeId> group_for_parts(const meta::Catalog& catalog, NodeId writer, const std::set<NodeId>& present,
                                    const std::set<NodeId>& leaving) {
  std::vector<NodeId> preferred{writer};
  preferred.append_range(present);
  for (const NodeId id : preferred) {
    if (catalog.node(id) == nullptr) continue;
    std::vector<NodeId> members = members_that_stay(catalog, catalog.node(id)->group, leaving);
    if (!members.empty()) return members;
  }
  std::vector<std::vector<NodeId>> groups;
  for (const auto& [id, group] : catalog.groups) groups.push_back(members_that_stay(catalog, id, leaving));
  std::erase(groups, std::vector<NodeId>());
  return groups.empty() ? std::vector<NodeId>() : groups[writer % groups.size()];
}

class PartCopier {
 public:
  PartCopier(client::Cluster& cluster, const feed::PartName& name, const std::set<NodeId>& leaving)
      : cluster_(cluster), name_(name), leaving_(leaving) {
    for (const NodeId node : nodes_with_backups(*cluster.catalog())) {
      if (!RemotePart(cluster, name).open(node)) present_.insert(node);
    }
  }

  bool has_file() const { return !present_.empty(); }
  bool is_about_to_lose_a_holder() const {
    return std::ranges::any_of(leaving_, [&](NodeId node) { return may_hold(node); });
  }
  bool is_kept() const { return is_kept_; }  // by a node that stays
  bool has_source() const { return source_ != 0; }

  Failure run() {
    std::vector<NodeId> lacking = choose_holders(*cluster_.catalog(), name_.node, present_, leaving_);
    std::erase_if(lacking, [&](NodeId node) { return present_.contains(node) && !test(node); });
    Failure failure;
    for (const NodeId node : present_) {
      if (source_ == 0) failure = test(node);
    }
    if (source_ == 0) return failure ? failure : Failure{Error::no_such_backup, "a part of it is gone"};
    failure = {};
    for (const NodeId node : lacking) {
      const Failure unsent = send_to(node);  // another tool may have finished the same copy first
      if (const Failure bad = test(node)) failure = unsent ? unsent : bad;
    }
    return failure;
  }

 private:
  // A node that is down cannot say which parts of its group it has.
  bool may_hold(NodeId id) const {
    if (id == name_.node || present_.contains(id)) return true;
    const auto catalog = cluster_.catalog();
    const meta::Node* node = catalog->node(id);
    if (node == nullptr || node->state == meta::NodeState::in_sync) return false;
    return std::ranges::any_of(present_, [&](NodeId holder) {
      return catalog->node(holder) != nullptr && catalog->node(holder)->group == node->group;
    });
  }

  Failure test(NodeId node) {
    RemotePart part(cluster_, name_);
    if (Failure failure = part.open(node)) return failure;
    if (Failure failure = feed::PartReader(part).check_blocks()) return failure;
    if (source_ == 0) source_ = node;
    if (!leaving_.contains(node)) is_kept_ = true;
    return {};
  }

  Failure send_to(NodeId node) {
    RemotePart source(cluster_, name_);
    if (Failure failure = source.open(source_)) return failure;
    const std::uint64_t size = source.size();
    for (std::uint64_t offset = 0; offset < size; offset += limits::kFileReadBytes) {
      const auto piece = source.read(offset, std::min<std::uint64_t>(limits::kFileReadBytes, size - offset));
      if (!piece) return piece.failure();
      if (const Failure failure = send_piece(node, offset, *piece, offset + piece->size() == size))
        return {failure.error, fmt::format("cannot copy {} to node {}: {}", source.name(), node, failure.sentence())};
    }
    return {};
  }

  Failure send_piece(NodeId node, std::uint64_t offset, Bytes piece, bool is_last) {
    Writer w;
    w.u64(offset);
    w.u64(name_.backup);
    w.u8(name_.worker);
    w.u16(name_.node);
    w.u8(is_last ? 1 : 0);
    w.raw(piece);
    const client::Call call{node, worker_for(*cluster_.catalog(), node, name_), wire::Type::backup_write,
                            std::string(w.view()), limits::kClientDeadline};
    constexpr int kAttempts = 50;  // the node may not know yet that the backup is complete
    Failure failure = cluster_.call(call).failure();
    for (int attempt = 1; attempt < kAttempts && failure.error == Error::not_ready; attempt++) {
      os::Waiting::sleep(os::Waiting::kLookEvery);
      failure = cluster_.call(call).failure();
    }
    return failure;
  }

  client::Cluster& cluster_;
  const feed::PartName name_;
  const std::set<NodeId>& leaving_;
  std::set<NodeId> present_;  // nodes that have a file, which may be damaged
  NodeId source_ = 0;         // one whose file is intact
  bool is_kept_ = false;
};

struct Rescue {
  enum class Outcome : std::uint8_t {
    kept,        // it is usable without the leaving nodes
    damaged,     // it is unusable with them, too
    lost,        // nothing can be done
    obstructed,  // the operator can make a copy possible
  };
  Outcome outcome = Outcome::kept;
  Failure trouble{};
};

bool shows_damage(const Failure& failure) {
  constexpr Error kSigns[] = {Error::bad_message, Error::verify_failed, Error::os_failed, Error::no_such_node,
                              Error::no_such_backup};
  return std::ranges::contains(kSigns, failure.error);
}

class BackupRescuer {
 public:
  BackupRescuer(Client& tool, const ClusterStatus& status, const BackupRow& backup, const std::set<NodeId>& leaving)
      : tool_(tool), status_(status), backup_(backup), leaving_(leaving) {}

  Rescue run() {
    if (status_.feature_level < meta::kLevelWithCopiedParts) {
      if (leaving_writers().empty()) return {};
      return {Rescue::Outcome::lost, {Error::illegal_change, "copies of its parts need feature level 13"}};
    }
    const auto cluster = connect_cluster(tool_.connectstring);
    if (!cluster) return without_access(cluster.failure());
    RemoteParts parts;
    const Failure missing = find_parts(**cluster, backup_, &parts);
    if (shows_damage(missing)) return {Rescue::Outcome::damaged, missing};
    if (missing && missing.error != Error::not_ready) return without_access(missing);
    const os::Waiting waiting(fmt::format("for the copies of backup {}", backup_.id));
    for (const NodeId writer : backup_.nodes) {
      if (rescue_.outcome == Rescue::Outcome::kept) copy_parts_of(**cluster, writer, missing);
    }
    return rescue_;
  }

 private:
  std::vector<NodeId> leaving_writers() const {
    std::vector<NodeId> writers = backup_.nodes;
    std::erase_if(writers, [&](NodeId node) { return !leaving_.contains(node); });
    return writers;
  }

  // A node that is down must be replaceable from anywhere.
  Rescue without_access(const Failure& failure) const {
    Rescue rescue;
    for (const NodeId writer : leaving_writers()) {
      const bool is_copied =
          status_.recovery.backup == backup_.id && std::ranges::contains(status_.recovery.copied_parts, writer);
      const bool runs = status_.node(writer) != nullptr && status_.node(writer)->serves();
      if (is_copied && leaving_.size() == 1) return {Rescue::Outcome::kept, failure};
      if (runs) return {Rescue::Outcome::obstructed, failure};
      rescue = {Rescue::Outcome::lost, failure};
    }
    return rescue;
  }

  // A writer that is down, and stays, brings its parts back.
  void copy_parts_of(client::Cluster& cluster, NodeId writer, const Failure& missing) {
    for (WorkerId worker = 0; worker < limits::kWorkersMax; worker++) {
      PartCopier copier(cluster, {backup_.id, 0, writer, worker}, leaving_);
      if (!copier.has_file()) {
        if (worker == 0 && leaving_.contains(writer)) rescue_ = {Rescue::Outcome::lost, missing};
        return;
      }
      Failure failure = copier.is_about_to_lose_a_holder() ? copier.run() : Failure{};
      if (!failure) continue;
      const bool is_damaged = !copier.has_source() && shows_damage(failure);
      rescue_.trouble = std::move(failure);
      if (copier.is_kept()) continue;
      rescue_.outcome = is_damaged ? Rescue::Outcome::damaged : Rescue::Outcome::obstructed;
      return;
    }
  }

  Client& tool_;
  const ClusterStatus& status_;
  const BackupRow& backup_;
  const std::set<NodeId>& leaving_;
  Rescue rescue_;
};

// The complete backups in the nodes' own directories, the newest first. NDB's server lists none.
std::vector<BackupRow> backups_with_nodes(Client& tool) {
  auto backups = read_backups(tool);
  if (!backups) return {};
  std::erase_if(*backups, [](const BackupRow& backup) { return !backup.kept() || !backup.directory.empty(); });
  return std::move(*backups);
}

// The newest one, and the newest intact one of all tables.
Failure rescue_newest(Client& tool, const std::vector<BackupRow>& backups, const std::set<NodeId>& leaving) {
  const auto status = read_status(tool);
  if (!status) return status.failure();
  for (const BackupRow& backup : backups) {
    if (backup.tables && backup.id != backups.front().id) continue;
    const auto [outcome, trouble] = BackupRescuer(tool, *status, backup, leaving).run();
    if (outcome == Rescue::Outcome::obstructed) {
      return {Error::illegal_change, fmt::format("backup {0} would be lost: {1}; remove the cause, or give it up with "
                                                 "'ndb-mgm backup remove {0}'",
                                                 backup.id, trouble.sentence())};
    }
    if (trouble) {
      const char* state = outcome == Rescue::Outcome::kept ? "lacks a second copy" : "cannot be kept";
      tool.note(
          fmt::format("warning: backup {} {}: {}; make a new one afterwards", backup.id, state, trouble.sentence()));
    }
    if (!backup.tables && outcome != Rescue::Outcome::damaged) break;
  }
  return {};
}

}  // namespace

std::vector<NodeId> choose_holders(const meta::Catalog& catalog, NodeId writer, const std::set<NodeId>& present,
                                   const std::set<NodeId>& leaving) {
  std::vector<NodeId> members = group_for_parts(catalog, writer, present, leaving);
  if (members.empty()) return {};
  std::ranges::sort(members);
  std::ranges::rotate(members, std::ranges::lower_bound(members, writer));  // so that all members get their share
  std::ranges::stable_partition(members, [&](NodeId node) { return node == writer || present.contains(node); });
  const meta::Node& first = *catalog.node(members.front());
  std::ranges::stable_sort(members.begin() + 1, members.end(), {}, [&](NodeId node) {
    const bool shares_zone = location_domain(catalog, node) == location_domain(catalog, first.id);
    return std::tuple(!present.contains(node), shares_zone, catalog.node(node)->host == first.host);
  });
  members.resize(std::min(members.size(), kHoldersOfPart));
  return members;
}

Failure copy_parts(client::Cluster& cluster, const BackupRow& backup) {
  RemoteParts parts;
  if (Failure failure = find_parts(cluster, backup, &parts)) return failure;
  const std::set<NodeId> nobody;
  Failure first;
  for (const RemotePart& part : parts) {
    Failure failure = PartCopier(cluster, part.part(), nobody).run();
    if (!first) first = std::move(failure);
  }
  return first;
}

Failure keep_newest_backup(Client& tool, const std::set<NodeId>& leaving, const std::function<bool()>& is_allowed) {
  constexpr int kRoundsMax = 4;  // another backup may end while one is copied
  std::uint64_t kept = 0;
  for (int round = 0; round < kRoundsMax; round++) {
    const std::vector<BackupRow> backups = backups_with_nodes(tool);
    if (backups.empty() || backups.front().id == kept || !is_allowed()) break;
    if (Failure failure = rescue_newest(tool, backups, leaving)) return failure;
    kept = backups.front().id;
  }
  return {};
}

}  // namespace ndb::admin
