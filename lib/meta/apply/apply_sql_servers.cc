// The membership of SQL servers (meta/sql_servers.h).
#include "base/text.h"
#include "meta/apply/apply_rules.h"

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

}  // namespace

CommandResult run(Change& change, const ChangeSqlServers& x) {
  using Step = ChangeSqlServers::Step;
  SqlServers& servers = change.c.sql_servers;
  if (Failure f = level_needed(change.c, kLevelWithSqlServers)) return refuse(std::move(f));
  if (x.term != servers.term) return refuse(Error::version_moved, "another node is the registrar by now");
  if (x.step == Step::join) return admit_server(change, x.server);
  if (x.step == Step::leave) {
    if (servers.members.erase(x.id) == 0) return nothing_to_do("the lease has ended");
    servers.ended = change.index;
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
  const Node* incumbent = c.node(servers.registrar);
  if (incumbent != nullptr && incumbent->state == NodeState::in_sync) return;
  const auto successor = std::ranges::find_if(c.nodes, [](const auto& entry) {
    return entry.second.state == NodeState::in_sync && entry.second.group != kNoGroup;
  });
  const NodeId next = successor == c.nodes.end() ? NodeId{0} : successor->first;
  if (std::exchange(servers.registrar, next) != next) servers.term = change.index;
}

}  // namespace ndb::meta::rules
