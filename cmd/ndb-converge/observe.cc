#include "observe.h"

#include "admin/config.h"
#include "admin/job.h"
#include "admin/stock_reports.h"
#include "base/text.h"
#include "config/spelling.h"
#include "os/files.h"
#include "os/waiting.h"
#include "view/json_records.h"
#include "view/placement.h"

namespace ndb::cli {

namespace {

// The step before may have stopped the leader.
Result<ClusterStatus> read_serving_status(Tool& tool) {
  const os::Waiting waiting("for a leader of the metadata log");
  const Time deadline = os::monotonic_now() + kPatienceMin;
  auto status = read_fresh_status(tool);
  while (status && !status->grants_leases()) {
    if (os::monotonic_now() > deadline) return {Error::not_leader, status->leaderless()};
    os::Waiting::sleep(os::Waiting::kLookEvery);
    status = read_fresh_status(tool);
  }
  if (!status) return status;
  if (!status->started) return {Error::not_ready, "the cluster has not started; start its data nodes first"};
  if (const std::string missing = status->missing_groups(); !missing.empty()) return {Error::not_ready, missing};
  if (status->single_user != 0) return {Error::single_user, "the cluster is in single user mode; leave it first"};
  return status;
}

// NDB's status has no generation, no memory and no names of hosts.
Failure complete_stock_status(Tool& tool, const StoredConfig& stored, ClusterStatus* status) {
  status->generation = stored.generation;
  for (NodeStatus& n : status->nodes) {
    if (const config::Node* section = stored.config.find(n.id))
      n.host = config::effective(stored.config, *section, "HostName");
  }
  return add_stock_memory(tool, status);
}

bool have_same_nodes(const ClusterStatus& status, const config::Config& config) {
  return std::ranges::equal(status.nodes, config.nodes, {}, &NodeStatus::id, &config::Node::id);
}

// NDB's management server knows no tables. The ledger tells if these tools have spread them, and else the memory does.
Result<bool> is_stock_spread(Tool& tool, const converge::State& state) {
  const auto job = read_job(tool, 0);
  if (!job) return job.failure();
  std::string layout;
  for (const ClusterStatus::Group& g : state.status.groups) layout += " " + join_ids(g.members);
  const auto record = JsonValue::parse(job->json).value_or();
  if (record["layout"].text.ends_with(layout)) return job->state == "done";
  constexpr std::uint64_t kOwnTables = std::uint64_t{4} << 20;  // NDB never spreads those
  std::uint64_t least = UINT64_MAX, most = 0;
  for (const auto& [group, bytes] : state.bytes) {
    least = std::min(least, bytes);
    most = std::max(most, bytes);
  }
  return most <= kOwnTables || least > most / 2;
}

Result<bool> is_spread(Tool& tool, const converge::State& state) {
  if (state.status.stock) return is_stock_spread(tool, state);
  if (state.status.groups.empty()) return true;
  if (state.status.job != 0) {
    const auto job = read_job(tool, state.status.job);
    if (!job) return job.failure();
    if (job->kind != "alter" || job->copies) return false;
  }
  const auto plan = tool.change("ndb start reorg", {{"all", "1"}}, admin::ChangeOptions{.dry_run = true});
  if (plan) return plan->value("would_change") != "1";
  // It wants to move rows, and earlier steps may clear the way.
  for (const Error obstacle :
       {Error::not_enough_memory, Error::not_enough_disk_space, Error::all_nodes_dead, Error::not_ready}) {
    if (plan.error() == obstacle) return false;
  }
  return plan.failure();
}

void add_restart_of_server(const JsonValue& node, converge::State* state) {
  const auto id = static_cast<NodeId>(node["id"].number());
  for (const JsonValue& setting : node["started_with"].items) {
    const std::size_t equal = setting.text.find('=');
    const std::string name = setting.text.substr(0, equal);
    const std::string wanted = config::effective(state->config, *state->config.find(id), name);
    const bool is_any_port = name == "PortNumber" && wanted == "0";
    if (is_any_port || config::same_value(name, wanted, setting.text.substr(equal + 1))) continue;
    std::string& why = state->pending[id].why;
    if (why.empty() || converge::moves_server(name)) why = name;
    state->unlisted.insert(id);
  }
}

// What nodes run with, although no generation says so.
void add_overrides(converge::State* state) {
  const auto json = JsonValue::parse(state->status.json).value_or();
  for (const JsonValue& node : json["nodes"].items) {
    for (const JsonValue& setting : node["live"].items) {
      const std::size_t equal = setting.text.find('=');
      state->live[static_cast<NodeId>(node["id"].number())][setting.text.substr(0, equal)] =
          setting.text.substr(equal + 1);
    }
  }
  for (const JsonValue& node : json["nodes"].items) add_restart_of_server(node, state);
  for (const NodeStatus& n : state->status.nodes) {
    if (!n.serves() || n.memory_total.value_or(0) <= converge::data_memory(state->config, state->status, n.id))
      continue;
    if (state->pending.try_emplace(n.id, PendingRestart{false, "DataMemory"}).second) state->unlisted.insert(n.id);
  }
}

Failure add_moves(Tool& tool, converge::State* state) {
  if (state->status.stock || state->status.job == 0) return {};
  const auto jobs = read_jobs(tool);
  if (!jobs) return jobs.failure();
  for (const Job& job : *jobs) {
    if (job.kind == "alter" || !job.running() || job.state == "rolling_back") continue;
    std::vector<GroupId>& drained = state->moves[job.id];
    for (const std::uint64_t group : job.drain) drained.push_back(static_cast<GroupId>(group));
  }
  return {};
}

}  // namespace

Result<converge::State> read_members(Tool& tool) {
  auto status = read_serving_status(tool);
  if (!status) return status.failure();
  auto stored = read_config(tool, status->generation);
  if (!stored) return stored.failure();
  if (status->stock) {
    if (Failure f = complete_stock_status(tool, *stored, &*status)) return f;
  }
  if (!have_same_nodes(*status, stored->config))
    return {Error::not_ready, "the management server lists other nodes than its configuration has; restart it"};
  converge::State state;
  state.status = std::move(*status);
  state.config = std::move(stored->config);
  if (!stored->name.empty()) state.config.system["Name"] = stored->name;
  for (const NodeStatus& n : state.status.nodes) {  // by the member that packs them best
    if (!n.group || !n.serves() || !n.memory_used) continue;
    std::uint64_t& bytes = state.bytes.try_emplace(*n.group, UINT64_MAX).first->second;
    bytes = std::min(bytes, *n.memory_used);
  }
  return state;
}

Result<converge::State> read_state(Tool& tool) {
  auto state = read_members(tool);
  if (!state) return state;
  auto pending = pending_restarts(tool, state->status);
  if (!pending) return pending.failure();
  state->pending = std::move(*pending);
  if (!state->status.stock) add_overrides(&*state);
  if (Failure f = add_moves(tool, &*state)) return f;
  const Result<bool> spread = is_spread(tool, *state);
  if (!spread) return spread.failure();
  state->is_spread = *spread;
  return state;
}

converge::Grain read_grain(Tool& tool, const ClusterStatus& status) {
  if (status.stock || status.groups.empty()) return {};
  std::vector<GroupId> others;
  std::ranges::transform(status.groups, std::back_inserter(others), &ClusterStatus::Group::id);
  others.erase(others.begin());
  const auto reply = tool.ask("ndb map", {{"plan", "1"}, {"drain", join_ids(others)}}).value_or();
  const auto forecast = view::parse_record<view::Forecast>(reply.bulk);
  const auto json = JsonValue::parse(reply.bulk).value_or();
  converge::Grain grain{0, json["largest_bucket_bytes"].number(), json["largest_lot_percent"].number()};
  if (others.empty()) grain.common_bytes = json["replicated_bytes"].number();
  if (!forecast || others.empty()) return grain;
  // The common bytes are those that would not have to move if one group took all rows.
  std::map<GroupId, view::NodeForecast> groups;
  for (const view::NodeForecast& node : forecast->nodes) groups.emplace(node.group, node);
  std::uint64_t all = 0, least = UINT64_MAX;
  for (const ClusterStatus::Group& g : status.groups) {
    all += groups[g.id].memory_before;
    least = std::min(least, groups[g.id].memory_before);
  }
  grain.common_bytes =
      std::min(least, (all - std::min(all, groups[status.groups.front().id].memory_after)) / others.size());
  return grain;
}

}  // namespace ndb::cli
