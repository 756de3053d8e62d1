// The workloads `servers` and `many_servers`: the membership of SQL servers, with the laws of model_server.h and
// holding_server.h. In the end, every wait has ended, and each server has exactly one lease.
#include "alteration.h"
#include "holding_server.h"
#include "model_server.h"
#include "server_faults.h"

namespace ndb::simtest {
namespace {

using ModelServers = std::deque<ModelServer>;

// A client that is no member. Without a data node in sync nobody serves, and its change waits for nobody.
void create_databases(ServerModel& model) {
  ClusterRun& run = model.run;
  if (run.quiet) return;
  const auto done = [&model, &run, restarts = run.cluster.restarts()](const text::Answer& answer) {
    if (answer.ok() && run.cluster.newest()->sql_servers.registrar != 0 && run.cluster.restarts() == restarts)
      model.returned_version = std::stoull(answer.value("version"));
    run.world.after(static_cast<Time>(run.prng.below(2000)) * kMillisecond, [&model] { create_databases(model); });
  };
  run.cluster.op().order({"ndb create database", {{"database", "d" + hex(run.prng.next())}}, {}, true, done, {}});
}

void await_members(ClusterRun& run, const ModelServers& all, std::size_t others = 0) {
  const auto is_complete = [&] {
    return std::ranges::all_of(all, &ModelServer::serves) &&
           run.cluster.newest()->sql_servers.members.size() == all.size() + others;
  };
  if (!run.world.run_until(is_complete, kRecoveryLimit))
    run.world.fail("a server has no lease, or a dead one keeps its own");
}

// All that the SQL servers send and receive.
std::uint64_t messages_of_change(ServerModel& model, ModelServers& all, std::size_t size) {
  constexpr std::uint64_t kChanges = 10;
  ClusterRun& run = model.run;
  while (all.size() < size) all.emplace_back(model);
  await_members(run, all);
  run.world.run_for(200 * kMillisecond);
  std::uint64_t messages = 0;
  const sim::ProcessId first = all.front().process();
  const auto before =
      std::exchange(run.world.network().on_send, [&](sim::ProcessId from, sim::ProcessId to, std::uint16_t) {
        if (std::max(from, to) >= first) messages++;
      });
  for (std::uint64_t i = 0; i < kChanges; i++) {
    all.front().order_change();
    if (!run.world.run_until([&, done = model.changes] { return model.changes > done; }, kRecoveryLimit))
      run.world.fail("a change does not return");
  }
  run.world.network().on_send = before;
  return messages / kChanges;
}

}  // namespace

Verdict run_servers(std::uint64_t seed) {
  ClusterRun run(seed);
  PassingIndex index(run);
  if (!run.begin()) return run.verdict("");
  ServerModel model{run};
  model.is_durable = !run.cluster.settings().diskless && run.prng.chance(0.4);
  ModelServers all;
  ServerProcesses processes;
  for (std::uint64_t n = run.prng.between(2, 4); n > 0; n--) processes.push_back({all.emplace_back(model).process()});
  if (!run.world.run_until([&] { return model.changes > 0 && !model.sums.empty(); }, kRecoveryLimit))
    run.world.fail("no lock is granted, even without faults");
  std::optional<HoldingServer> holder;
  if (run.prng.chance(0.5)) {
    index.next();
  } else {
    processes.push_back({holder.emplace(run).process()});
  }
  create_databases(model);
  strike_servers(run, processes);
  run.world.run_for(static_cast<Time>(run.prng.below(10)) * kSecond);
  run.faults(draw_length(run.prng), model.is_durable ? run.cluster.ruthless_options() : run.cluster.nemesis_options());
  run.calm([&] {
    return run.cluster.op().open() == 0 && std::ranges::none_of(all, &ModelServer::is_busy) &&
           run.cluster.newest()->current_job() == nullptr && run.cluster.newest()->sql_servers.holds.empty();
  });
  if (holder) holder->check_tables();
  await_members(run, all, holder ? 1 : 0);
  return run.verdict(fmt::format("{} transactions, {} changes, {} additions, {} releases", model.transactions,
                                 model.changes, model.sums.size(), holder ? holder->releases() : 0));
}

Verdict run_many_servers(std::uint64_t seed) {
  ClusterRun run(seed, {});
  if (!run.begin()) return run.verdict("");
  run.world.network().settings = {};
  ServerModel model{run};
  model.has_traffic = false;
  ModelServers all;
  const std::uint64_t of_ten = messages_of_change(model, all, 10), of_fifty = messages_of_change(model, all, 50);
  const std::string note = fmt::format("a change takes {} messages with 10 servers, and {} with 50", of_ten, of_fifty);
  if (of_fifty > 7 * of_ten) run.world.fail(note);
  return run.verdict(note);
}

}  // namespace ndb::simtest
