// Runs a subcommand: reads the phase, plans, checks, and takes the steps.
#include <cstdio>

#include "base/fault.h"
#include "base/text.h"
#include "cli/exit.h"
#include "cli/output.h"
#include "connector/quoting.h"
#include "move.h"
#include "text/json.h"

namespace ndb::migrate {
namespace {

void say(std::string_view line) {
  cli::print_line(connector::printable(line));
  std::fflush(stdout);
}

int fail_with(int status, std::string_view sentence) {
  return cli::report_refusal(kTool, connector::printable(sentence), status);
}

int print_status(Move& move, const Options& options) {
  const Phase phase = move.phase();
  Channel* const channel = move.channel_in(phase);
  const std::string trouble = channel != nullptr ? channel->trouble() : "";
  const std::optional<std::int64_t> lag = channel != nullptr ? channel->lag_seconds() : std::nullopt;
  if (options.is_json) {
    text::Json json;
    json.object().member("format_version", 1).member("changed", false).member("phase", name_of(phase));
    json.name("lag_seconds").raw(lag ? std::to_string(*lag) : "null").member("trouble", trouble).end_object();
    cli::print_line(json.text());
  } else {
    say(fmt::format("{}: {}", name_of(phase), meaning_of(phase)));
    if (lag) say(fmt::format("lag: {} s", *lag));
    if (!trouble.empty()) say("trouble: " + trouble);
  }
  const bool is_at_rest = phase == Phase::none || phase == Phase::following || phase == Phase::switched;
  return is_at_rest && trouble.empty() ? cli::kExitDone : cli::kExitDegraded;
}

void print_survey(const Survey& survey) {
  for (const std::string& role : survey.roles) say("moves: the role " + role);
  for (const std::string& user : survey.users) say("moves: the account " + user);
  for (const std::string& note : survey.notes) say(note);
}

void print_outcome(Move& move) {
  const Phase phase = move.phase();
  say(fmt::format("{}: {}", name_of(phase), meaning_of(phase)));
  const Channel* const channel = move.channel_in(phase);
  if (channel == nullptr) return;
  say(fmt::format("So that its filters outlast a restart, give the {}'s server these lines under [mariadbd]:",
                  phase == Phase::switched ? "source" : "target"));
  for (const std::string& line : channel->option_lines()) say("  " + line);
}

void take_steps(Move& move, const std::vector<Step>& steps, std::string_view prefix) {
  for (const Step step : steps) {
    say(fmt::format("{}: {}", prefix, text_of(step).sentence));
    move.take(step);
    if (fault::armed()) fault::hook("after", text_of(step).name);
  }
}

// After a step has failed: the exit status.
int undo(Move& move, Verb verb, const std::exception& error) {
  const bool is_timeout = dynamic_cast<const Timeout*>(&error) != nullptr;
  try {
    if (const std::vector<Step> steps = undo_plan(verb, move.phase()); !steps.empty()) {
      take_steps(move, steps, "undo");
      return fail_with(cli::kExitRefused, fmt::format("{}; the database stays on the source", error.what()));
    }
  } catch (const std::exception& second) {
    say(fmt::format("undo: failed: {}", second.what()));
  }
  if (is_timeout) return fail_with(cli::kExitStillRunning, fmt::format("{}; replication goes on", error.what()));
  return fail_with(cli::kExitUnknown, fmt::format("{}; remove the cause, and repeat the command", error.what()));
}

int change(Move& move, const Options& options) {
  if (!options.is_dry_run) move.lock();
  const Phase phase = move.phase();
  std::vector<Step> steps = plan(options.verb, phase);
  if (options.skips_comparison) std::erase(steps, Step::compare);
  const Sentences obstacles = move.obstacles_to(steps, phase);
  for (const std::string& obstacle : obstacles) fail_with(cli::kExitRefused, obstacle);
  if (!obstacles.empty()) return cli::kExitRefused;
  print_survey(move.survey());
  if (options.is_dry_run) {
    for (const Step step : steps) say(fmt::format("would: {}", text_of(step).sentence));
    if (steps.empty()) say("nothing to do");
    return cli::kExitDone;
  }
  try {
    take_steps(move, steps, "step");
    print_outcome(move);
    return cli::kExitDone;
  } catch (const std::exception& error) {
    return undo(move, options.verb, error);
  }
}

}  // namespace

int run(const Options& options) try {
  Move move(options);
  return options.verb == Verb::status ? print_status(move, options) : change(move, options);
} catch (const connector::Disconnected& error) {
  return fail_with(cli::kExitUnreachable, error.what());
} catch (const std::exception& error) {
  return fail_with(cli::kExitRefused, error.what());
}

}  // namespace ndb::migrate
