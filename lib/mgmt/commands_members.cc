// Adds and removes members of node groups, once the data nodes have reported that nothing stands in the way.
#include <algorithm>
#include <utility>

#include "base/text.h"
#include "meta/members.h"
#include "mgmt/commands.h"
#include "mgmt/node_room.h"
#include "mgmt/report.h"
#include "view/numbers.h"

namespace ndb::mgmt {

namespace {

meta::ChangeMembers member_change_in(const Request& r) {
  const auto within = [&](const char* key, std::int64_t most) {  // the rules refuse the highest number
    const std::int64_t n = r.number(key);
    return n < 0 || n > most ? most : n;
  };
  return {r.command->name == "ndb add member" ? meta::ChangeMembers::Step::add : meta::ChangeMembers::Step::remove,
          static_cast<GroupId>(within("group", kNoGroup)), static_cast<NodeId>(within("node", UINT16_MAX)), 0,
          static_cast<NodeId>(within("replaces", UINT16_MAX))};
}

// What a group's rows take at the member that packs them best.
struct GroupRows {
  std::uint64_t bytes = UINT64_MAX;

  void note(const meta::Node& member, std::uint64_t used) {
    if (member.state == meta::NodeState::in_sync) bytes = std::min(bytes, used);
  }
  bool known() const { return bytes != UINT64_MAX; }
};

std::uint64_t data_files_to_create(const Context& context, NodeId node) {
  const control::Leader::Report* report = context.leader.report(node);
  const auto is_there = [&](const meta::DataFile& file) {
    return report != nullptr && std::ranges::any_of(report->last.disk.files, [&](const wire::DiskReport::File& f) {
             return f.id == file.id && f.state == wire::DiskReport::FileState::ready;
           });
  };
  std::uint64_t bytes = 0;
  for (const meta::Tablespace& space : context.seen->disk.spaces()) {
    for (const meta::DataFile& file : space.files) bytes += file.closed != 0 || is_there(file) ? 0 : file.bytes;
  }
  return bytes;
}

// A new checkpoint is complete before the last one is removed. The redo log has had its room since the node started.
Failure check_disk_for(const Context& context, const GroupRows& rows, const meta::ChangeMembers& x,
                       const Fresh::Node& own) {
  const std::uint64_t checkpoints = holds_fragments(*context.seen, x.group) ? 2 * rows.bytes : 0;
  std::uint64_t data_files = data_files_to_create(context, x.node);
  if (data_files > own.data_disk_free) {
    return {Error::not_enough_disk_space,
            fmt::format("the data files that node {} lacks need {}, but their disk has {} free", x.node,
                        view::show_bytes(data_files), view::show_bytes(own.data_disk_free))};
  }
  if (own.data_disk_free != UINT64_MAX) data_files = 0;
  if (checkpoints + data_files <= own.disk_free) return {};
  const config::Settings settings = control::LiveValues().settings(*context.seen, x.node);
  return {Error::not_enough_disk_space,
          fmt::format("node group {} needs {} for two checkpoints{}, but the disk of node {} has {} free beside its "
                      "redo log of {}; make room on it",
                      x.group, view::show_bytes(checkpoints),
                      data_files == 0 ? "" : " and " + view::show_bytes(data_files) + " for data files", x.node,
                      view::show_bytes(own.disk_free),
                      view::show_bytes(settings.redo_file_bytes * settings.redo_files * settings.workers()))};
}

Failure check_room_of(const Context& context, const meta::ChangeMembers& x, const Fresh& fresh) {
  const meta::Catalog& c = *context.seen;
  const auto own = fresh.nodes.find(x.node);
  if (own == fresh.nodes.end()) return {Error::no_contact, fmt::format("node {} does not answer", x.node)};
  GroupRows rows;
  for (const NodeId id : c.group(x.group)->members) {
    if (const auto report = fresh.nodes.find(id); report != fresh.nodes.end())
      rows.note(*c.node(id), report->second.memory_used);
  }
  if (!rows.known()) return {Error::no_contact, fmt::format("no member of node group {} answers", x.group)};
  const NodeSize size{x.node, own->second.memory_total, c.node(x.node)->workers};
  if (Failure f = check_memory_of(c, *c.group(x.group), size, rows.bytes)) return f;
  return check_disk_for(context, rows, x, own->second);
}

// By the catalog, a member serves for a while after it has failed.
Failure check_others_answer(const meta::Catalog& c, const meta::ChangeMembers& x, const Fresh& fresh) {
  const auto answers = [&](NodeId id) { return fresh.nodes.contains(id); };
  if (is_newcomer(c, *c.node(x.node)) || std::ranges::any_of(staying_members(c, *c.group(x.group), x.node), answers))
    return {};
  return {Error::would_lose_group, fmt::format("no other member of node group {} that is in sync answers", x.group)};
}

// A repair must not replace a member that has come back since it was planned.
Failure check_replaced_is_down(const meta::Catalog& c, const meta::ChangeMembers& x) {
  const meta::Node* replaced = c.node(x.replaces);
  if (replaced == nullptr || replaced->state == meta::NodeState::down) return {};
  return {Error::bad_node_state, fmt::format("node {} is not down", x.replaces)};
}

}  // namespace

void ndb_change_member(Context& context, Session& s, const Request& r) {
  if (answer_again(context, s, r)) return;
  ask_nodes(context, s, r, all_nodes(context, meta::NodeType::data), "now").gather->status = true;
}

void finish_change_member(Context& context, Session& s, Waiting& w) {
  const Request r = w.request;
  const meta::ChangeMembers x = member_change_in(r);
  const meta::Catalog& c = *context.seen;
  s.busy = false;
  if (answer_again(context, s, r)) return;
  if (meta::dry_run(c, {{}, 0, x}).changed) {
    const Fresh& fresh = w.gather->fresh;
    const bool forced = r.number("force") != 0;
    Failure f = r.number("running") == 0 ? check_replaced_is_down(c, x) : Failure{};
    if (!f && x.step == meta::ChangeMembers::Step::remove) f = check_others_answer(c, x, fresh);
    if (!f && !forced && c.node(x.node)->group == kNoGroup) f = check_room_of(context, x, fresh);
    if (f) return context.complain(s, r, f);
  }
  change(context, s, r, x);
}

// The node does not run yet, so only its configuration tells.
Failure check_reserved_node(const Context& context, NodeId node) {
  const meta::Catalog& c = *context.seen;
  const meta::Group* g = reserved_in(c, node);
  if (g == nullptr || !c.node(node)->disabled) return {};
  return check_room_for_rows(c, *g, node, last_reports(context));
}

Failure check_room_after_initial(const Context& context, NodeId node) {
  const meta::Catalog& c = *context.seen;
  const meta::Group* g = c.node(node) == nullptr ? nullptr : c.group(c.node(node)->group);
  return g == nullptr ? Failure{} : check_room_for_rows(c, *g, node, last_reports(context));
}

}  // namespace ndb::mgmt
