// How fast a reorganisation works, changed while it runs.
#include "base/text.h"
#include "commands.h"
#include "text/json.h"

namespace ndb::cli {

namespace {

int say(const Tool& tool, std::uint64_t job, bool changed, const std::string& text) {
  if (tool.json()) {
    text::Json j;
    j.object().member("format_version", 1).member("changed", changed).member("job", job).end_object();
    print_line(j.text());
  } else {
    print_line(text);
  }
  return kExitDone;
}

struct ChangePace : Command {
  std::uint64_t job = 0;
  ChangeOptions change;

  void declare(Options& o) override {
    o.number("--job", &job, "the job; 0 = the running one", "JOB");
    change.declare(o);
  }

 protected:
  int send(Tool& tool, Tool::Keys keys, const std::string& what) {
    std::uint64_t id = job;
    if (id == 0) {
      auto present = present_job(tool);
      if (!present) return refused(tool, present.failure());
      id = *present;
      if (id == 0) return say(tool, 0, false, "nothing to do: no reorganisation is running");
    }
    keys.emplace_back("job", std::to_string(id));
    auto r = tool.change("ndb set reorg", std::move(keys), change);
    if (!r) return refused(tool, r.failure());
    const std::string n = fmt::format("job {}", id);
    if (change.dry_run) return say(tool, id, false, "would change the pace of " + n);
    const bool changed = r->value("changed") == "1";
    return say(tool, id, changed, changed ? n + " " + what : "nothing to do: " + n + " " + what + " already");
  }
};

struct Set final : ChangePace {
  PaceOptions pace;

  void declare(Options& o) override {
    pace.declare(o);
    ChangePace::declare(o);
  }
  int run(Tool& tool) override {
    Tool::Keys keys;
    if (Failure f = pace.add_to(&keys)) return tool.usage(f.text);
    if (keys.empty()) return tool.usage("nothing to set; give --rate, --max-p99 or both");
    return send(tool, std::move(keys), "has this pace");
  }
};

struct Pause final : ChangePace {
  int run(Tool& tool) override { return send(tool, {{"paused", "1"}}, "is paused"); }
};
struct Resume final : ChangePace {
  int run(Tool& tool) override { return send(tool, {{"paused", "0"}}, "runs"); }
};

}  // namespace

Result<std::uint64_t> present_job(Tool& tool) {
  if (tool.is_stock()) return stock_failure("ndb-reorg");
  const auto jobs = active_jobs(tool);
  if (!jobs) return jobs.failure();
  return jobs->empty() ? 0 : jobs->front().id;  // named, so that a repeated request can never hit a later one
}

Result<std::vector<Job>> active_jobs(Tool& tool) {
  auto jobs = read_jobs(tool);
  if (!jobs) return jobs;
  std::erase_if(*jobs, [](const Job& j) { return !j.running(); });
  std::ranges::reverse(*jobs);
  return jobs;
}

std::unique_ptr<Command> make_set() { return make_command<Set>(); }
std::unique_ptr<Command> make_pause() { return make_command<Pause>(); }
std::unique_ptr<Command> make_resume() { return make_command<Resume>(); }
}  // namespace ndb::cli
