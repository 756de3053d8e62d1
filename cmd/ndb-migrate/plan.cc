#include "plan.h"

#include <map>
#include <ranges>
#include <utility>

#include "base/text.h"

namespace ndb::migrate {
namespace {

using Steps = std::vector<Step>;
using enum Step;

Steps plan_start(Phase phase) {
  switch (phase) {
    case Phase::none:
      return {claim_target, reserve_source, release_source, copy, follow, catch_up};
    case Phase::copying:
      return {claim_target, reserve_source, release_source, drop_copy, copy, follow, catch_up};
    case Phase::following:
      return {follow, catch_up};
    case Phase::switching:
      return {resume_events, release_source, follow, catch_up};
    default:
      throw Obstacle("the database has been switched to the target; go on with 'switch' or 'finish'");
  }
}

Steps plan_switch(Phase phase) {
  switch (phase) {
    case Phase::following:
    case Phase::switching:
      return {follow, reserve_source, stop_events, drain, compare, hand_over, start_events, follow_back};
    case Phase::handed_over:
      return {start_events, follow_back};
    case Phase::switched:
      return {follow_back};
    default:
      throw Obstacle("the target does not follow the source; run 'start' first");
  }
}

Steps plan_finish(Phase phase) {
  switch (phase) {
    case Phase::none:
      return {};
    case Phase::switched:
      return {release_source};
    case Phase::handed_over:
      throw Obstacle("the switch is unfinished; repeat 'switch' first");
    default:
      throw Obstacle("the database has not been switched; to leave it on the source, add --abandon");
  }
}

Steps plan_abandon(Phase phase) {
  switch (phase) {
    case Phase::none:
      return {};
    case Phase::copying:
      return {release_source, drop_copy, release_target};
    case Phase::following:
      return {release_target};
    case Phase::switching:
      return {resume_events, release_source, release_target};
    default:
      throw Obstacle("the database has been switched; to return, run 'switch' with --source and --target exchanged");
  }
}

}  // namespace

Phase phase_of(Mark source, Mark target) {
  if (source == Mark::none) {
    if (target == Mark::none) return Phase::none;
    if (target == Mark::copying) return Phase::copying;
    if (target == Mark::following) return Phase::following;
  }
  if (source == Mark::reserved) {
    if (target == Mark::none) return Phase::handed_over;
    if (target == Mark::copying) return Phase::copying;
    if (target == Mark::following) return Phase::switching;
  }
  if (source == Mark::following && target == Mark::none) return Phase::switched;
  throw Obstacle("a move in the other direction is unfinished; exchange --source and --target");
}

std::vector<Step> plan(Verb verb, Phase phase) {
  switch (verb) {
    case Verb::start:
      return plan_start(phase);
    case Verb::switch_over:
      return plan_switch(phase);
    case Verb::finish:
      return plan_finish(phase);
    case Verb::abandon:
      return plan_abandon(phase);
    case Verb::status:
      return {};
  }
  std::unreachable();
}

std::vector<Step> undo_plan(Verb verb, Phase phase) {
  if (verb == Verb::start && phase == Phase::copying) return plan_abandon(phase);
  if (verb == Verb::switch_over && phase == Phase::switching) return {resume_events, release_source, follow};
  return {};
}

std::string_view name_of(Phase phase) {
  constexpr std::string_view kNames[] = {"none", "copying", "following", "switching", "handed-over", "switched"};
  return kNames[std::to_underlying(phase)];
}

std::string_view meaning_of(Phase phase) {
  constexpr std::string_view kMeanings[] = {
      "no move is under way",
      "the copy is incomplete; unless 'start' still runs, repeat it",
      "the application belongs on the source; verify the copy with ndb-compare, and then run 'switch'",
      "the switch is unfinished; unless it still runs, repeat it, or run 'start' to stay on the source",
      "the switch is nearly done; unless it still runs, repeat it",
      "the application belongs on the target; run 'finish' once you need no way back"};
  return kMeanings[std::to_underlying(phase)];
}

StepText text_of(Step step) {
  constexpr StepText kTexts[] = {{"claim_target", "test that the target can replicate from the source"},
                                 {"reserve_source", "test that the source can replicate from the target"},
                                 {"release_source", "remove the source's replication connection"},
                                 {"drop_copy", "drop the incomplete copy on the target"},
                                 {"copy", "copy the database and its accounts, with the events disabled"},
                                 {"follow", "let the target follow the source"},
                                 {"catch_up", "wait until the target has caught up"},
                                 {"stop_events", "disable the events on the source"},
                                 {"resume_events", "enable the events on the source again"},
                                 {"drain", "wait for the last changes, and copy the sequences and events"},
                                 {"compare", "compare the copy with the source"},
                                 {"hand_over", "make the target the primary"},
                                 {"start_events", "enable the events on the target"},
                                 {"follow_back", "let the source follow the target"},
                                 {"release_target", "remove the target's replication connection"}};
  static_assert(std::size(kTexts) == std::to_underlying(release_target) + 1);
  return kTexts[std::to_underlying(step)];
}

std::string merge_positions(std::string_view primary, std::string_view replica) {
  std::map<std::string_view, std::string_view> by_domain;
  for (const std::string_view position : {primary, replica}) {
    for (const std::string_view gtid : split_words(position)) by_domain.emplace(gtid.substr(0, gtid.find('-')), gtid);
  }
  return by_domain | std::views::values | std::views::join_with(',') | std::ranges::to<std::string>();
}

}  // namespace ndb::migrate
