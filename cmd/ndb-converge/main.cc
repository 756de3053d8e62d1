// ndb-converge: brings a running cluster to what a file says. lib/admin/converge plans, and the other tools act.
#include <cstdlib>
#include <utility>

#include "admin/converge/repair.h"
#include "admin/settings.h"
#include "base/text.h"
#include "cli/dispatch.h"
#include "cli/duration.h"
#include "cli/pace.h"
#include "config/plain_text.h"
#include "config/roles.h"
#include "observe.h"
#include "os/credentials.h"
#include "os/files.h"
#include "run.h"
#include "text/json.h"

namespace ndb::cli {
namespace {

using converge::Action;
using converge::State;

Failure check_stock_can_spread() {
  const auto settings = read_settings();
  if (!settings) return settings.failure();
  if (settings->contains("reorganize-with") && settings->contains("list-with")) return {};
  return {Error::not_supported,
          "NDB's own management server cannot move rows; set reorganize-with and list-with in ndb.toml"};
}

Failure check_stays_in_reach(const Tool& tool, const converge::File& file, const State& state) {
  std::vector<NodeId> servers = converge::leaving_nodes(file, state);
  std::erase_if(servers, [&](NodeId id) { return state.status.node(id)->data(); });
  if (std::ranges::count(servers, state.status.answering) == 0) return {};
  if (find_connectstring(tool.connectstring).value_or().servers.size() > servers.size()) return {};
  return {Error::illegal_change, fmt::format("management server {} leaves; first add one that stays to the connect "
                                             "strings of this command and of all clients",
                                             state.status.answering)};
}

// No step overrides `ndb-mgm disable`, which an operator uses to keep a node from starting.
std::vector<std::string> nodes_kept_in_reserve(const config::Config& file, const State& state) {
  std::vector<std::string> sentences;
  for (const config::Node& section : file.nodes) {
    const NodeStatus* node = state.status.node(section.id);
    if (node == nullptr || !node->data() || !node->disabled) continue;
    if (config::in_reserve(file, section) || config::written_group(file, section) == kNoGroup) continue;
    sentences.push_back(
        fmt::format("node {0} is in reserve, but the file does not say so; use 'ndb-mgm enable {0}'", section.id));
  }
  return sentences;
}

void write_step(text::Json& j, const ScriptedStep& scripted) {
  const converge::Step& step = scripted.step;
  j.object().member("action", converge::kActionNames[static_cast<std::size_t>(step.action)]);
  j.member("reason", step.reason).name("nodes").array();
  for (const NodeId id : step.nodes) j.value(id);
  j.end_array().name("groups").array();
  for (const GroupId id : step.groups) j.value(id);
  j.end_array().name("commands").array();
  for (const converge::Invocation& command : scripted.commands) j.value(converge::shell_text(command));
  j.end_array().end_object();
}

class Converge final : public Command {
 public:
  std::vector<std::string> formats() const override { return {"table", "json"}; }

  void declare(Options& o) override {
    o.text("file", &path_, "config.ini or config.toml; - = standard input", "FILE");
    o.flag("--dry-run", &dry_run_, "print the steps as a shell script; change nothing");
    o.flag("--check", &check_, "say what differs, and exit with 1 if anything does; change nothing");
    o.flag("--allow-shrink", &wishes_.allow_shrink, "the file may remove nodes or replicas");
    o.text("--start", &manner_.start_hook, "a shell command that starts data node {id} on {host}", "COMMAND");
    o.text("--stop", &manner_.stop_hook, "one that keeps a removed data node from starting again", "COMMAND");
    o.text("--repair", &repair_, "spares replace members that failed this long ago, such as 10m", "DURATION");
    o.text("--replace", &replace_, "a spare replaces this member now", "ID");
    o.number("--timeout", &manner_.timeout_s, "give up waiting for a step (exit 7) after this time; 0 = never",
             "SECONDS");
    pace_.declare(o);
    o.number("--groups", &groups_, "keep so many node groups, and leave further nodes outside", "N");
    o.text("--only", &only_, "take only steps of these kinds", "KIND[,KIND...]");
    o.number("--if-generation", &if_generation_, "refuse (exit 6) unless this is the present generation", "N");
  }

  int run(Tool& tool) override {
    if (const std::string mistake = read_options(); !mistake.empty()) return tool.usage(mistake);
    if (Failure f = read_text()) return tool.fail(f);
    Result<State> state = observe(tool);
    if (!state) return tool.fail(state.failure());
    if (Failure f = foresee(tool, *state)) return tool.fail(f);
    if (check_) return report_differences(tool);
    if (dry_run_) return report_script(tool, *state);

    if (!tool.connectstring.empty()) ::setenv("NDB_CONNECTSTRING", tool.connectstring.c_str(), 1);
    tool.on_interrupt("the cluster completes the step that it has begun; run the command again to continue");
    RunLock lock(tool);
    if (needs_lock(state->status)) {
      if (!lock.take(deadline_of_step()))
        return tool.refuse("another ndb-converge is running; wait for it, or interrupt it", kExitStillRunning);
      state = observe(tool);
      if (!state) return tool.fail(state.failure());
    }
    Run steps(tool, lock, manner_, reader(), std::move(*state));
    if (const int status = steps.follow([&](const State& now) { return next_of_run(now); })) return status;
    return report_run(tool, steps.taken());
  }

 private:
  Run::Read reader() const { return path_.empty() ? read_members : read_state; }

  Result<State> observe(Tool& tool) const {
    Result<State> state = reader()(tool);
    if (!state) return state;
    if (Failure f = check_cluster(state->status)) return f;
    if (!path_.empty()) state->grain = read_grain(tool, state->status);
    return state;
  }

  // A mere repair takes none, because a run with a file may be waiting for the failed member.
  bool needs_lock(const ClusterStatus& status) const { return !path_.empty() && !script_.empty() && !status.stock; }

  Time deadline_of_step() const {
    if (manner_.timeout_s == 0 || manner_.timeout_s > UINT32_MAX) return kNever;
    return os::monotonic_now() + static_cast<Time>(manner_.timeout_s) * kSecond;
  }

  // The mistake, if there is one.
  std::string read_options() {
    const bool has_goal = !path_.empty() || !repair_.empty();
    if (!has_goal && replace_.empty()) return "a file, --repair or --replace is required; see 'ndb-converge --help'";
    if (!replace_.empty()) {
      if (has_goal) return "--replace excludes a file and --repair";
      std::int64_t id = 0;
      if (!parse_number(replace_, &id) || id < 1 || std::cmp_greater(id, limits::kNodeIdMax))
        return fmt::format("'{}' is not a node id", replace_);
      replaced_ = static_cast<NodeId>(id);
    }
    if (check_ && dry_run_) return "--check and --dry-run exclude each other";
    repair_after_s_ = seconds_in(repair_);
    if (!repair_.empty() && !repair_after_s_) return "--repair takes a duration such as 90s, 10m or 2h";
    for (const std::string_view word : split_words(only_)) {
      const auto name = std::ranges::find(converge::kActionNames, word);
      if (name == converge::kActionNames.end())
        return fmt::format("'{}' is no kind of step; see ndb-converge(1)", word);
      wishes_.only.insert(static_cast<Action>(name - converge::kActionNames.begin()));
    }
    if (!only_.empty() && wishes_.only.empty()) return "--only names no kind of step";
    Tool::Keys keys;
    if (Failure f = pace_.add_to(&keys)) return f.text;
    manner_.pace = pace_.words();
    wishes_.groups = groups_;
    if (check_) wishes_.allow_shrink = true;
    manner_.message = "ndb-converge " + path_;
    return {};
  }

  Failure read_text() {
    if (path_.empty()) return {};
    const auto bytes = os::read_file(path_ == "-" ? "/dev/stdin" : path_, limits::kConfigTextBytesMax);
    if (!bytes) return bytes.failure();
    auto text = config::plain_text(*bytes);
    if (!text) return {text.error(), path_ + ": " + text.failure().sentence()};
    text_ = std::move(*text);
    return {};
  }

  Failure check_cluster(const ClusterStatus& status) const {
    if (if_generation_ != 0 && if_generation_ != status.generation)
      return {Error::generation_moved,
              fmt::format("the configuration is at generation {}, not {}", status.generation, if_generation_)};
    if (status.stock && !manner_.pace.empty()) return stock_failure(manner_.pace.front());
    if (status.stock && replaced_ != 0) return stock_failure("--replace");
    if (status.stock && repair_after_s_) return stock_failure("--repair");
    return {};
  }

  converge::NextStep next_repair(const State& state) {
    if (replaced_ != 0) return next_replacement(state);
    converge::Repair repair;
    if (repair_after_s_) repair = converge::next_repair(state, *repair_after_s_);
    unrepaired_ = std::move(repair.unrepaired);
    short_groups_ = std::move(repair.short_groups);
    return std::move(repair.step);
  }

  converge::NextStep next_replacement(const State& state) {
    converge::NextStep next = converge::next_replacement(state, replaced_);
    if (next && !next->has_value()) exchanged_ = {{state.status.node(replaced_)->replaces, replaced_}};
    return next;
  }

  void warn_of_short_groups(const Tool& tool) const {
    for (const std::string& sentence : short_groups_) tool.note("warning: " + sentence);
  }

  // Whatever can be refused is refused here, before the first step.
  Failure foresee(const Tool& tool, State state) {
    const auto repairs = converge::foresee_steps(state, [&](const State& now) { return next_repair(now); });
    if (!repairs) return repairs.failure();
    if (Failure f = add_to_script(*repairs, &state)) return f;
    if (path_.empty()) return {};
    short_groups_.clear();  // the file's steps start and add members
    const auto plan = converge::make_plan(text_, wishes_, state);
    if (!plan) return plan.failure();
    if (Failure f = check_ ? Failure{} : check_stays_in_reach(tool, plan->goal.file, state)) return f;
    // Cron mails whatever a check prints.
    if (!check_ || !plan->steps.empty()) tell_of_exchanges(tool, plan->goal.file);
    exchanged_ = plan->goal.file.exchanged;
    if (Failure f = add_to_script(plan->steps, &state)) return f;
    if (wishes_.only.empty()) in_reserve_ = nodes_kept_in_reserve(plan->goal.file.config, state);
    return {};
  }

  // What no step can mend.
  std::vector<std::string> remaining() const {
    std::vector<std::string> sentences = unrepaired_;
    sentences.insert(sentences.end(), in_reserve_.begin(), in_reserve_.end());
    return sentences;
  }

  Failure add_to_script(const std::vector<converge::Step>& steps, State* state) {
    for (const converge::Step& step : steps) {
      if (state->status.stock && step.action == Action::spread && !check_) {
        if (Failure f = check_stock_can_spread()) return f;
      }
      auto commands = converge::commands_of(step, *state, manner_);
      if (!commands) return commands.failure();
      script_.push_back({step, std::move(*commands)});
      converge::take_step(state, step);
    }
    return {};
  }

  static void tell_of_exchanges(const Tool& tool, const converge::File& file) {
    for (const auto& [spare, replaced] : file.exchanged) {
      tool.note(replaced == 0
                    ? fmt::format("spare {} has stepped in, so it counts as a member", spare)
                    : fmt::format("spare {} has replaced node {}, so their roles in the file count as exchanged", spare,
                                  replaced));
    }
  }

  converge::NextStep next_of_run(const State& state) {
    converge::NextStep repair = next_repair(state);
    if (path_.empty() || repair.value_or().has_value()) return repair;
    // A repair, also the timer's, changes what the file means.
    if (!goal_ || converge::read_file_for(state, text_).value_or().exchanged != goal_->file.exchanged) {
      auto plan = converge::make_plan(text_, wishes_, state);
      if (!plan) return plan.failure();
      goal_ = std::move(plan->goal);
    }
    converge::NextStep next = converge::next_step(*goal_, state);
    if (!next || unrepaired_.empty() || !manner_.start_hook.empty()) return next;
    // Whoever asks for a repair does not expect the failed member back.
    const converge::Step step = next->value_or(converge::Step());
    const auto has_failed = [&](NodeId id) { return state.status.node(id)->failed_for_s.has_value(); };
    if (step.action == Action::start && std::ranges::any_of(step.nodes, has_failed)) return repair;
    return next;
  }

  void print_json(const std::vector<ScriptedStep>& steps) const {
    const bool only_looks = dry_run_ || check_;
    text::Json j;
    j.object()
        .member("format_version", 1)
        .member("changed", !only_looks && !steps.empty())
        .member("dry_run", only_looks);
    if (only_looks) j.member("would_change", !steps.empty());
    j.name("steps").array();
    for (const ScriptedStep& step : steps) write_step(j, step);
    j.end_array().name("exchanged").array();
    for (const auto& [spare, replaced] : exchanged_)
      j.object().member("spare", spare).member("replaced", replaced).end_object();
    j.end_array().name("unrepaired").array();
    for (const std::string& sentence : remaining()) j.value(sentence);
    j.end_array().name("short_groups").array();
    for (const std::string& sentence : short_groups_) j.value(sentence);
    print_line(j.end_array().end_object().text());
  }

  int report_differences(const Tool& tool) const {
    warn_of_short_groups(tool);
    if (tool.json()) {
      print_json(script_);
    } else {
      for (const ScriptedStep& scripted : script_) print_line(scripted.step.reason);
      for (const std::string& sentence : remaining()) print_line(sentence);
    }
    return script_.empty() && remaining().empty() ? kExitDone : kExitRefused;
  }

  int report_script(const Tool& tool, const State& state) const {
    for (const std::string& sentence : remaining()) tool.note("warning: " + sentence);
    warn_of_short_groups(tool);
    if (tool.json()) {
      print_json(script_);
      return kExitDone;
    }
    print("#!/bin/sh\n");
    if (script_.empty()) {
      print(converge::shell_comment("nothing to do"));
      return kExitDone;
    }
    print("set -e\n");
    // The script may run in another shell, where these name another cluster.
    print_line(converge::shell_line(
        {"export", "NDB_CONNECTSTRING=" + find_connectstring(tool.connectstring).value_or().text}));
    if (const char* path = std::getenv(os::kSearchPathVariable))
      print_line(converge::shell_line({"export", fmt::format("{}={}", os::kSearchPathVariable, path)}));
    print("generation=$(ndb-config --system --query=ConfigGenerationNumber)\n");
    print_line(
        fmt::format("[ \"$generation\" = {} ] || {{ echo 'the configuration has changed; plan again' >&2; exit 6; }}",
                    state.status.generation));
    for (const ScriptedStep& scripted : script_) {
      print("\n" + converge::shell_comment(scripted.step.reason));
      for (const converge::Invocation& command : scripted.commands) print(converge::shell_text(command));
    }
    return kExitDone;
  }

  int report_run(const Tool& tool, const std::vector<ScriptedStep>& taken) const {
    for (const std::string& sentence : remaining()) tool.note("warning: " + sentence);
    warn_of_short_groups(tool);
    if (tool.json()) {
      print_json(taken);
    } else if (replaced_ != 0) {
      print_line(fmt::format("{}spare {} has replaced node {}", taken.empty() ? "nothing to do: " : "",
                             exchanged_.begin()->first, replaced_));
    } else if (!path_.empty() && remaining().empty()) {  // the timer would fill the journal
      const char* result = wishes_.only.empty() ? "the cluster matches the file" : "no step of these kinds is left";
      print_line(fmt::format("{}{}", taken.empty() ? "nothing to do: " : "", result));
    }
    return remaining().empty() ? kExitDone : kExitDegraded;
  }

  std::string path_, repair_, replace_, only_;
  bool dry_run_ = false, check_ = false;
  std::uint64_t groups_ = 0, if_generation_ = 0;
  PaceOptions pace_;
  converge::Wishes wishes_;
  converge::Manner manner_;
  std::optional<std::uint64_t> repair_after_s_;
  NodeId replaced_ = 0;

  std::string text_;
  std::optional<converge::Goal> goal_;
  std::vector<ScriptedStep> script_;
  std::map<NodeId, NodeId> exchanged_;
  std::vector<std::string> unrepaired_, short_groups_, in_reserve_;
};

}  // namespace
}  // namespace ndb::cli

int main(int argc, char** argv) {
  using namespace ndb::cli;
  static constexpr Subcommand kTable[] = {{"", "", make_command<Converge>, "ndb-converge --dry-run config.ini"}};
  return tool_main("ndb-converge", "bring a running cluster to what a file says", kTable, argc, argv);
}
