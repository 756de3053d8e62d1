// The membership of SQL servers (meta/sql_servers.h).
#include "base/text.h"
#include "meta/apply/apply_rules.h"
#include "meta/old_levels.h"

namespace ndb::meta::rules {
namespace {

template <class Value>
bool some_server_has(const SqlServers& servers, Value SqlServer::*field, Value value) {
  return std::ranges::any_of(servers.members, [&](const auto& member) { return member.second.*field == value; });
}

// Numbers go round, so that a server which has lost its lease usually finds its own one free.
std::uint16_t draw_server_number(SqlServers& servers, std::uint16_t wish) {
  std::uint16_t number = wish;
  while (number == 0 || number > kSqlServersMax || some_server_has(servers, &SqlServer::number, number)) {
    number = static_cast<std::uint16_t>(servers.last_number % kSqlServersMax + 1);
    servers.last_number = number;
  }
  return number;
}

// A slot for the server's own host comes first, then one for any host, and then one whose host has another spelling.
NodeId free_slot(const Catalog& c, const SqlServer& server) {
  std::set<std::pair<int, NodeId>> ranked;
  for (const auto& [id, node] : c.nodes) {
    if (node.type != NodeType::api || node.disabled || some_server_has(c.sql_servers, &SqlServer::slot, id)) continue;
    if (same_name(node.host, server.host)) ranked.emplace(0, id);
    ranked.emplace(node.host.empty() ? 1 : 2, id);
  }
  return ranked.empty() ? NodeId{0} : ranked.begin()->second;
}

CommandResult admit_server(Change& change, SqlServer server) {
  SqlServers& servers = change.c.sql_servers;
  if (some_server_has(servers, &SqlServer::token, server.token)) return nothing_to_do("it is a member");
  if (servers.members.size() == kSqlServersMax)
    return refuse(Error::illegal_change, fmt::format("a cluster takes at most {} SQL servers", kSqlServersMax));
  server.number = draw_server_number(servers, server.number);
  if (server.slot == 0) server.slot = free_slot(change.c, server);
  servers.members[change.index] = std::move(server);
  return done();
}

CommandResult hold_is_lost() { return refuse(Error::lease_expired, "the statement has lost its hold on the table"); }

// The statement has locked the table on all servers. The registrar keeps it locked if the statement's server dies.
CommandResult release_hold(Change& change, Version id) {
  SqlServers& servers = change.c.sql_servers;
  const auto found = servers.holds.find(id);
  if (found == servers.holds.end() || !servers.is_valid(found->second.holder.lease)) return hold_is_lost();
  const Hold hold = servers.holds.extract(found).mapped();
  if (hold.job != 0) servers.switching.insert(hold.job);
  if (hold.job == 0) record_release(change, *change.c.table(hold.table));
  return done();
}

bool is_undone(const Catalog& c, const Hold& hold) {
  if (hold.job == 0) return c.table(hold.table) == nullptr;
  const auto job = c.jobs.find(hold.job);
  return job == c.jobs.end() || !job->second.alters() || job->second.undoing;
}

CommandResult begin_held_work(Change& change, const CommandBody& body) {
  if (const auto* x = std::get_if<CreateTable>(&body)) return run(change, *x);
  if (const auto* x = std::get_if<ChangeTable>(&body)) return run(change, *x);
  if (const auto* x = std::get_if<RedefineTable>(&body)) return run(change, *x);
  return refuse(Error::bad_message, "only a new table or an alteration can be held");
}

}  // namespace

CommandResult run_held(Change& change, const Command& command) {
  Catalog& c = change.c;
  if (Failure f = level_needed(c, kLevelWithHolds)) return refuse(std::move(f));
  if (!c.sql_servers.is_valid(command.holder.lease)) return hold_is_lost();
  if (c.sql_servers.holds.size() == kHoldsMax)
    return refuse(Error::schema_busy, fmt::format("{} statements are filling tables already", kHoldsMax));
  const Catalog before = c;
  CommandResult begun = begin_held_work(change, command.body);
  if (!begun.changed) return begun;
  if (begun.ids.empty()) {
    c = before;
    return nothing_to_do("the change needs no job");
  }
  const std::uint64_t id = begun.ids.front();
  c.sql_servers.holds[change.index] = std::holds_alternative<CreateTable>(command.body)
                                          ? Hold{command.holder, static_cast<TableId>(id), 0}
                                          : Hold{command.holder, c.jobs.at(id).table, id};
  return begun;
}

CommandResult run(Change& change, const ChangeSqlServers& x) {
  using Step = ChangeSqlServers::Step;
  SqlServers& servers = change.c.sql_servers;
  if (Failure f = level_needed(change.c, kLevelWithSqlServers)) return refuse(std::move(f));
  if (x.step == Step::release) return release_hold(change, x.id);
  if (x.term != servers.term) return refuse(Error::version_moved, "another node is the registrar by now");
  if (x.step == Step::join) return admit_server(change, x.server);
  if (x.step == Step::leave) {
    if (servers.members.erase(x.id) == 0) return nothing_to_do("the lease has ended");
    servers.ended = change.index;
    return done();
  }
  if (x.step == Step::abandon) {
    const auto hold = servers.holds.find(x.id);
    if (hold == servers.holds.end() || hold->second.is_abandoned()) return nothing_to_do("nobody holds it");
    hold->second.holder = {};
    return done();
  }
  const auto job = change.c.jobs.find(x.id);
  if (job == change.c.jobs.end() || !awaits_sql_servers(change.c, job->second))
    return nothing_to_do("the job does not wait for that");
  servers.switching.insert(x.id);
  return done();
}

void revoke_server_leases(Change& change) {
  SqlServers& servers = change.c.sql_servers;
  if (servers.members.empty()) return;
  servers.restarted = change.index;
  servers.ended = change.index;
}

void settle_sql_servers(Change& change) {
  const Catalog& c = change.c;
  SqlServers& servers = change.c.sql_servers;
  if (c.feature_level < kLevelWithSqlServers) return;
  std::erase_if(servers.switching,
                [&](std::uint64_t id) { return !c.jobs.contains(id) || !is_switching(c.jobs.at(id)); });
  std::erase_if(servers.holds, [&](const auto& hold) { return is_undone(c, hold.second); });
  const Node* incumbent = c.node(servers.registrar);
  if (incumbent != nullptr && incumbent->state == NodeState::in_sync) return;
  const auto successor = std::ranges::find_if(c.nodes, [](const auto& entry) {
    return entry.second.state == NodeState::in_sync && entry.second.group != kNoGroup;
  });
  const NodeId next = successor == c.nodes.end() ? NodeId{0} : successor->first;
  if (std::exchange(servers.registrar, next) != next) servers.term = change.index;
}

}  // namespace ndb::meta::rules
