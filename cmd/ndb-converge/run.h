// Takes a step, reads the state again, and goes on until none is left.
#pragma once
#include "admin/converge/planner.h"
#include "admin/converge/script.h"
#include "cli/tool.h"
#include "run_lock.h"

namespace ndb::cli {

struct ScriptedStep {
  converge::Step step;
  std::vector<converge::Invocation> commands;
};

class Run {
 public:
  using Next = std::function<converge::NextStep(const converge::State&)>;
  using Read = Result<converge::State> (*)(Tool&);

  Run(Tool& tool, RunLock& lock, const converge::Manner& manner, Read read, converge::State state)
      : tool_(tool), lock_(lock), manner_(manner), read_(read), state_(std::move(state)) {}

  // The exit status. It has reported a failure.
  int follow(const Next& next);

  const converge::State& state() const { return state_; }
  const std::vector<ScriptedStep>& taken() const { return taken_; }

 private:
  struct Outcome {
    int status = kExitDone;
    std::string sentence{};
    bool may_repeat = false;
  };
  converge::NextStep await_room(const Next& next);
  Outcome take(const ScriptedStep& step, bool is_bound, const Next& next);
  bool waits_in_vain(const converge::Step& step, const Next& next);
  Failure read_again(const converge::Step& step, bool is_done);

  Tool& tool_;
  RunLock& lock_;
  const converge::Manner& manner_;
  Read read_;
  converge::State state_;
  std::vector<ScriptedStep> taken_;
  bool has_spread_ = false;
};

}  // namespace ndb::cli
