// The workloads `objects` and `planted_objects`: SQL servers share views, triggers, routines, events and accounts. None
// uses a state that object_history.h forbids, and in the end all have the same objects.
#include "object_server.h"
#include "server_faults.h"

namespace ndb::simtest {
namespace {

std::string object_that_differs(const ObjectModel& model, const std::deque<ObjectServer>& all) {
  for (const objects::ObjectName& name : model.names) {
    for (const ObjectServer& server : all) {
      if (server.state_of(name) != all.front().state_of(name)) return name.title();
    }
  }
  return {};
}

Verdict run_objects_with(std::uint64_t seed, ObjectFlaw flaw) {
  ClusterRun run(seed);
  if (run.begin()) create_object_tables(run);
  if (run.world.failed()) return run.verdict("");
  ObjectModel model{run, flaw};
  const std::uint64_t of_each_kind = run.prng.between(1, 3);
  for (const char* kind : {"VIEW", "TRIGGER", "PROCEDURE", "EVENT", "ACCOUNT"}) {
    for (std::uint64_t n = 0; n < of_each_kind; n++) model.names.push_back({kind, "main", fmt::format("o{}", n)});
  }
  std::deque<ObjectServer> all;
  ServerProcesses processes;
  for (std::uint64_t n = run.prng.between(2, 3); n > 0; n--) processes.push_back(all.emplace_back(model).processes());
  if (!run.world.run_until([&] { return model.changes > model.names.size(); }, kRecoveryLimit))
    run.world.fail("no change returns, even without faults");
  strike_servers(run, processes);
  run.world.run_for(static_cast<Time>(run.prng.below(15)) * kSecond);
  run.faults(draw_length(run.prng),
             run.cluster.settings().diskless ? run.cluster.nemesis_options() : run.cluster.ruthless_options());
  run.calm([&] { return std::ranges::all_of(all, &ObjectServer::is_settled); });
  for (int second = 0; second < 20 && !object_that_differs(model, all).empty(); second++) run.world.run_for(kSecond);
  if (const std::string name = object_that_differs(model, all); !name.empty())
    run.world.fail("objects: the servers differ in " + name);
  return run.verdict(fmt::format("{} of {} changes, {} uses", model.changes, model.statements, model.uses));
}

}  // namespace

Verdict run_objects(std::uint64_t seed) { return run_objects_with(seed, ObjectFlaw::none); }

Verdict run_planted_objects(std::uint64_t seed) {
  const auto flaw = static_cast<ObjectFlaw>(seed % static_cast<std::uint64_t>(ObjectFlaw::none));
  // A server without its list may also take its copies for local objects, refuse them, and so never settle.
  const std::string_view words = flaw == ObjectFlaw::loses_list ? "" : "objects: ";
  return expect_flaw(seed, words, [flaw](std::uint64_t own) { return run_objects_with(own, flaw); });
}

}  // namespace ndb::simtest
