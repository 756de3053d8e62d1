#include "server_faults.h"

namespace ndb::simtest {

void strike_servers(ClusterRun& run, const ServerProcesses& all) {
  if (run.quiet) return;
  run.world.after(static_cast<Time>(run.prng.between(200, 5000)) * kMillisecond,
                  [&run, all] { strike_servers(run, all); });
  const std::vector<sim::ProcessId>& server = all[run.prng.below(all.size())];
  sim::ProcessId p = server.front();
  if (!run.world.running(p) || run.world.paused(p)) return;
  const Time lasts = static_cast<Time>(run.prng.between(1, run.prng.chance(0.5) ? 1000 : 12'000)) * kMillisecond;
  if (run.prng.chance(0.4)) {
    run.world.pause(p);
    return run.world.after(lasts, [&run, p] { run.world.resume(p); });
  }
  if (run.prng.chance(0.4)) {
    run.world.kill(p, run.prng.chance(0.3));
    return run.world.after(lasts, [&run, p] { run.world.start(p); });
  }
  if (server.size() > 1) p = server[run.prng.below(server.size())];
  const sim::ProcessId node = run.cluster.data()[run.prng.below(run.cluster.data().size())];
  const std::pair ends = run.prng.chance(0.5) ? std::pair(p, node) : std::pair(node, p);
  run.world.network().cut(ends.first, ends.second);
  run.world.after(lasts, [&run, ends] {
    if (run.world.network().is_cut(ends.first, ends.second)) run.world.network().heal(ends.first, ends.second);
  });
}

}  // namespace ndb::simtest
