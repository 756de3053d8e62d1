#include "admin/node_groups.h"

#include <algorithm>

#include "base/text.h"
#include "admin/backup_copies.h"
#include "admin/status.h"
#include "view/numbers.h"

namespace ndb::admin {

namespace {

std::vector<GroupId> group_ids(const std::string& words) {
  std::vector<GroupId> ids;
  for (std::string_view w : split_words(words)) {
    std::int64_t n = 0;
    if (parse_number(w, &n) && n >= 0 && n < kNoGroup) ids.push_back(static_cast<GroupId>(n));
  }
  return ids;
}

GroupChange change_of(const Client::Reply& reply, const ChangeOptions& options) {
  GroupChange c;
  c.changed = reply.value(options.dry_run ? "would_change" : "changed") == "1";
  c.version = std::strtoull(reply.value("version").c_str(), nullptr, 10);
  c.request = reply.value("request");
  return c;
}

// NDB's own server does not know our command: uses its own command where that is enough.
Result<Client::Reply> ask_stock(Client& tool, const std::string& verb, const Client::Keys& keys,
                                const ChangeOptions& options) {
  if (options.dry_run || options.if_version != 0) {
    return stock_failure(verb + (options.dry_run ? " --dry-run" : " --if-version"));
  }
  return tool.order(verb + " nodegroup", keys);
}

// Refused for a reason other than an unknown state or the caller's own condition.
bool may_hold_already(const Failure& f) {
  return error_info(f.error).exit_status == 1 && f.error != Error::not_supported;
}

const ClusterStatus::Group* find_group(const ClusterStatus& s, std::vector<NodeId> members) {
  std::sort(members.begin(), members.end());
  for (const auto& g : s.groups) {
    std::vector<NodeId> have = g.members;
    std::sort(have.begin(), have.end());
    if (have == members) return &g;
  }
  return nullptr;
}

Result<GroupChange> request_groups(Client& tool, const std::vector<std::vector<NodeId>>& wanted,
                                   const ChangeOptions& options, GroupId lowest_id) {
  std::string nodes;
  for (const auto& members : wanted) nodes += (nodes.empty() ? "" : ", ") + view::join_ids(members, " ");
  Client::Keys keys{{"nodes", nodes}};
  if (lowest_id != 0) keys.emplace_back("lowest_id", std::to_string(lowest_id));
  auto r = tool.change("ndb create nodegroup", keys, options);
  const bool stock = !r && Client::unknown_command(r.failure());
  if (stock && lowest_id != 0) return stock_failure("create --lowest-id");
  if (stock && wanted.size() > 1) return stock_failure("create with several groups");
  if (stock) r = ask_stock(tool, "create", {{"nodes", nodes}}, options);
  if (!r) return r.failure();
  GroupChange c = change_of(*r, options);
  c.changed |= stock;
  c.groups = group_ids(r->value(stock ? "ng" : "groups"));
  return c;
}

}  // namespace

// The request is sent first: only after a refusal can its groups exist already, and the status that is read then is
// recent enough to show them. Each round finds an existing group, or ends.
Result<GroupChange> create_groups(Client& tool, std::vector<std::vector<NodeId>> wanted, const ChangeOptions& options,
                                  GroupId lowest_id) {
  std::vector<GroupId> there;
  while (true) {
    auto done = request_groups(tool, wanted, options, lowest_id);
    if (done || !may_hold_already(done.failure())) {
      if (done) done->as_asked = std::move(there);
      return done;
    }
    auto status = read_status(tool);
    if (!status) return done;
    const std::size_t before = there.size();
    std::erase_if(wanted, [&](const auto& members) {
      const ClusterStatus::Group* g = find_group(*status, members);
      if (g != nullptr) there.push_back(g->id);
      return g != nullptr;
    });
    if (there.size() == before) return done;
    if (!wanted.empty()) continue;
    GroupChange nothing;
    nothing.as_asked = std::move(there);
    nothing.version = status->version;
    return nothing;
  }
}

static Failure keep_backup_without_group(Client& tool, GroupId group, const ChangeOptions& options) {
  const auto status = read_status(tool);
  if (!status || status->stock || status->group(group) == nullptr) return {};
  const std::set<NodeId> members(std::from_range, status->group(group)->members);
  const auto would_drop = [&] { return !drop_group(tool, group, {true, options.if_version}).failure(); };
  return keep_newest_backup(tool, members, would_drop);
}

Result<GroupChange> drop_group(Client& tool, GroupId group, const ChangeOptions& options) {
  if (Failure f = options.dry_run ? Failure{} : keep_backup_without_group(tool, group, options)) return f;
  const std::string number = std::to_string(group);
  auto r = tool.change("ndb drop nodegroup", {{"group", number}}, options);
  const bool stock = !r && Client::unknown_command(r.failure());
  if (stock) r = ask_stock(tool, "drop", {{"ng", number}}, options);
  if (r) {
    GroupChange c = change_of(*r, options);
    c.changed |= stock;
    c.groups = {group};
    return c;
  }
  const Failure refused = stock ? drop_in_words(r.failure(), number) : r.failure();
  if (!may_hold_already(refused)) return refused;
  auto status = read_status(tool);
  const bool there =
      !status || (stock && !status->started) ||
      std::any_of(status->groups.begin(), status->groups.end(), [&](const auto& g) { return g.id == group; });
  if (there) return refused;
  GroupChange nothing;
  nothing.version = status->version;
  return nothing;
}

}  // namespace ndb::admin
