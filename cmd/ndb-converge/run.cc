#include "run.h"

#include <cstdio>

#include "admin/job.h"
#include "base/text.h"
#include "config/diff.h"
#include "invoke.h"
#include "observe.h"
#include "os/files.h"
#include "os/waiting.h"

namespace ndb::cli {

int Run::follow(const Next& next) {
  constexpr int kAttempts = 10;
  int failures = 0;
  std::optional<converge::Step> outdated;  // the last step, if its version had moved on
  while (taken_.size() < converge::kStepsMax) {
    const converge::NextStep found = await_room(next);
    if (!found) return tool_.fail(found.failure());
    const std::optional<converge::Step>& due = *found;
    if (!due) return kExitDone;
    if (!lock_.confirm()) return tool_.refuse("another ndb-converge has taken over", kExitMoved);
    if (std::ranges::count(taken_, *due, &ScriptedStep::step) == kAttempts)
      return tool_.refuse("a step has no lasting effect: " + due->reason);
    auto commands = converge::commands_of(*due, state_, manner_);
    if (!commands) return tool_.fail(commands.failure());
    ScriptedStep step{*due, std::move(*commands)};

    // Every CREATE TABLE moves the version. A step that a newer state asks for again does not depend on that.
    const Outcome outcome = take(step, outdated != due, next);
    outdated = outcome.status == kExitMoved ? due : std::nullopt;
    const bool is_done = outcome.status == kExitDone;
    const auto planned_for = std::pair(state_.status.view, state_.status.changed_version);
    if (Failure f = read_again(step.step, is_done)) return tool_.fail(f);
    if (is_done) {
      taken_.push_back(std::move(step));
      failures = 0;
      continue;
    }
    // Applications create tables meanwhile, and nodes come and go. Any other refusal is final.
    const bool has_moved = planned_for != std::pair(state_.status.view, state_.status.changed_version);
    const bool repeats = outcome.may_repeat && (has_moved || outcome.status == kExitUnknown);
    if (!repeats || ++failures == kAttempts) return tool_.refuse(outcome.sentence, outcome.status);
  }
  return tool_.refuse("the steps do not end; something else keeps changing the cluster");
}

// Nodes need a while to free the memory of rows that have moved away.
converge::NextStep Run::await_room(const Next& next) {
  const os::Waiting waiting("for the nodes to free memory");
  const Time deadline = os::monotonic_now() + kJobPatience;
  converge::NextStep found = next(state_);
  while (found.error() == Error::not_enough_memory && has_spread_ && os::monotonic_now() < deadline) {
    os::Waiting::sleep(kSecond);
    lock_.keep();
    if (Failure f = read_again({}, false)) return f;
    found = next(state_);
  }
  return found;
}

// For a node that has died, or that a spare has replaced meanwhile.
bool Run::waits_in_vain(const converge::Step& step, const Next& next) {
  if (step.action != converge::Action::start && step.action != converge::Action::add) return false;
  auto members = read_members(tool_);
  if (!members) return false;
  if (members->status.generation != state_.status.generation) return true;
  converge::State now = state_;
  now.status = std::move(members->status);
  const converge::Step due = next(now).value_or().value_or(converge::Step());
  return std::ranges::any_of(step.nodes, [&](NodeId id) {
    if (now.status.node(id)->linked()) return false;
    return due.action != step.action || std::ranges::count(due.nodes, id) == 0;
  });
}

Run::Outcome Run::take(const ScriptedStep& step, bool is_bound, const Next& next) {
  constexpr int kHookTimedOut = 124;  // of timeout(1)
  if (!tool_.json()) print(converge::shell_comment(step.step.reason));
  for (converge::Invocation command : step.commands) {
    const std::string line = converge::shell_line(command.words);
    if (!tool_.json()) print_line(line);
    std::fflush(stdout);
    if (command.takes_version && is_bound)
      command.words.push_back(fmt::format("--if-version={}", state_.status.version));
    bool is_given_up = false;
    const Result<int> status = run_invocation(command, [&] {
      lock_.keep();
      return is_given_up = !command.is_hook && waits_in_vain(step.step, next);
    });
    if (is_given_up) return {kExitUnknown, "nodes keep failing: " + step.step.reason, true};
    if (!status) return {kExitRefused, status.failure().sentence()};
    if (command.is_hook && command.may_fail) continue;
    if (*status == (command.is_hook ? kHookTimedOut : int{kExitStillRunning}))
      return {kExitStillRunning, "the time is up; run the command again to continue: " + step.step.reason};
    if (*status == kExitDone || command.may_fail) continue;
    const std::string sentence = fmt::format("a step has ended with status {}: {}", *status, line);
    if (command.is_hook) return {kExitRefused, sentence};
    if (*status == kExitUnknown || *status == kExitMoved) return {*status, sentence, true};
    if (*status == kExitUnreachable) return {*status, sentence};
    // A copy or a restart that has failed would fail again, and each attempt burdens the cluster.
    const bool is_cheap = command.words[1] == "drop" || command.words[1] == "stop";
    return {kExitRefused, sentence, is_cheap};
  }
  return {};
}

Failure Run::read_again(const converge::Step& step, bool is_done) {
  converge::State foreseen = state_;
  converge::take_step(&foreseen, step);
  Result<converge::State> now = read_(tool_);
  // Another management server may answer, and may not know of the step yet.
  const auto is_behind = [&] { return !now || now->status.generation < foreseen.status.generation; };
  for (int look = 0; look < 20 && is_done && is_behind(); look++) {
    os::Waiting::sleep(os::Waiting::kLookEvery);
    now = read_(tool_);
  }
  if (!now) return now.failure();
  const std::uint64_t generation = now->status.generation;
  const bool is_expected = is_done && generation == foreseen.status.generation;
  if (generation != state_.status.generation && !is_expected && !config::diff(now->config, foreseen.config).empty())
    return {Error::generation_moved,
            fmt::format("somebody else has changed the configuration, to generation {}", generation)};
  // Rows that grow unevenly must not keep a run alive.
  if (is_done && step.action == converge::Action::spread) has_spread_ = true;
  if (!foreseen.is_spread) has_spread_ = false;
  const bool should_be_spread = (is_done ? foreseen : state_).is_spread;
  if (has_spread_ || now->status.stock || !should_be_spread) now->is_spread = should_be_spread;
  now->grain = state_.grain;
  state_ = std::move(*now);
  return {};
}

}  // namespace ndb::cli
