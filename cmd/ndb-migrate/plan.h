// Where a move stands, and which steps a subcommand takes from there. Nothing here talks to a server.
//
// The state of a move is one named replication connection on each server (channel.h):
//
//   phase        source     target     the application belongs on
//   none         -          -          the source
//   copying      any mark   copying    the source; the target's database is incomplete, and ours to drop
//   following    -          following  the source
//   switching    reserved   following  the source, whose events may be disabled
//   ==================================  Step::hand_over removes the target's connection
//   handed_over  reserved   -          the target; the source has its position, and does not follow yet
//   switched     following  -          the target
//
// The two servers never follow each other at once, because the cluster logs replicated changes as its own.
// Each step can be repeated. A failure above the double line is undone; below it, only a repetition helps.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "program.h"

namespace ndb::migrate {

enum class Mark { none, copying, reserved, following };
enum class Phase { none, copying, following, switching, handed_over, switched };

enum class Step {
  claim_target,
  reserve_source,
  release_source,
  drop_copy,
  copy,
  follow,
  catch_up,
  stop_events,
  resume_events,
  drain,
  compare,
  hand_over,
  start_events,
  follow_back,
  release_target
};

struct StepText {
  std::string_view name;  // for NDB_FAULT
  std::string_view sentence;
};

// These two throw Obstacle if the move runs the other way, or is in the wrong phase for the verb.
Phase phase_of(Mark source, Mark target);
std::vector<Step> plan(Verb verb, Phase phase);
// What restores the state before the verb, which has failed in this phase. Empty: nothing does.
std::vector<Step> undo_plan(Verb verb, Phase phase);

std::string_view name_of(Phase phase);
std::string_view meaning_of(Phase phase);
StepText text_of(Step step);

// The GTID position from which a replica follows: the primary's, and its own in the domains that the primary lacks.
// Without those, gtid_strict_mode refuses the position.
std::string merge_positions(std::string_view primary, std::string_view replica);

}  // namespace ndb::migrate
