#include "comparison.h"

#include <algorithm>
#include <thread>

#include "row_search.h"
#include "snapshot.h"

namespace ndb::compare {

namespace {

constexpr int kRounds = 3;
constexpr int kSequenceReadings = 20;
constexpr std::chrono::milliseconds kSequencePause{100};

}  // namespace

void Comparison::run() {
  Reasons undecided;
  for (int number = 0; number < kRounds; number++) {
    Round round(servers_, options_.databases);
    undecided = compare_all(round, names_to_compare(round, undecided), number == 0);
    if (undecided.empty()) break;
  }
  for (const auto& [name, reason] : undecided) report_.cannot_tell(name, reason);
  report_.summarize();
}

// The undecided objects, and all that are not known yet as they are now: what was missed may have got any such name.
std::set<ObjectName> Comparison::names_to_compare(const Round& round, const Reasons& undecided) const {
  std::set<ObjectName> names = round.names();
  std::erase_if(names, [&](const ObjectName& name) {
    if (report_.differs(name)) return true;
    const auto earlier = compared_.find(name);
    return earlier != compared_.end() && earlier->second == round.definitions_of(name);
  });
  for (const auto& [name, reason] : undecided) names.insert(name);
  return names;
}

Comparison::Reasons Comparison::compare_all(Round& round, const std::set<ObjectName>& names, bool is_first_round) {
  Reasons undecided;
  for (const ObjectName& name : round.renamed()) undecided[name] = "it keeps being renamed";
  std::size_t number = 0;
  for (const ObjectName& name : names) {
    report_.begin_object(name, ++number, names.size());
    const DefinitionPair definitions = round.definitions_of(name);
    if (is_first_round) explain_limits(name, definitions);
    try {
      compare_object(round, name, definitions);
      compared_[name] = definitions;
    } catch (const Refusal& refusal) {
      undecided[name] = refusal.what();
    } catch (const Undecided& reason) {
      undecided[name] = reason.what();
    }
    if (name.has_rows() && !std::ranges::all_of(servers_.sessions(), release_tables)) {
      for (auto rest = names.find(name); rest != names.end(); ++rest) undecided.emplace(*rest, "a snapshot has ended");
      break;
    }
  }
  return undecided;
}

void Comparison::explain_limits(const ObjectName& name, const DefinitionPair& definitions) {
  for (const Side side : kSides) {
    const std::optional<Definition>& definition = definitions[side];
    if (!definition) continue;
    if (name.is_table() && !definition->has_snapshots()) {
      report_.warn(fmt::format("{} has no snapshots on the {} ({}), and is read as it is", name.text(), name_of(side),
                               definition->engine));
    }
    if (definition->is_disabled_by_replica())
      report_.note(fmt::format("{} is disabled on the {}, as on a replica", name.text(), name_of(side)));
  }
}

void Comparison::compare_object(Round& round, const ObjectName& name, const DefinitionPair& definitions) {
  const auto& [source, target] = definitions;
  if (!source && !target) return;  // if it has only been renamed, this round has its new name
  if (!source || !target) {
    confirm(round, name, false, {.definitions = definitions});
    return report_.only_on(name, source ? kSource : kTarget);
  }
  const Both<Lines> lines = {source->lines_beside(*target), target->lines_beside(*source)};
  if (name.is_table()) return compare_table(round, name, definitions, lines);
  if (lines[kSource] != lines[kTarget]) {
    confirm(round, name, false, {.lines = lines});
    report_.definitions(name, lines);
  } else if (name.is_sequence()) {
    compare_sequence(round, name);
  }
  if (!name.is_database()) report_.count_object(name);
}

// The follower's state must lie between the leader's before the snapshots and the leader's now.
void Comparison::compare_sequence(Round& round, const ObjectName& name) {
  const Side leader = servers_.leader();
  const auto read = [&](Side side) { return SequenceState::read(servers_.session(side), name); };
  SequenceState followed = read(other(leader));
  SequenceState now = read(leader);
  // The engine NDB reserves values ahead while it applies a change.
  for (int readings = 1; followed > now && readings < kSequenceReadings; readings++) {
    std::this_thread::sleep_for(kSequencePause);
    followed = read(other(leader));
    now = read(leader);
  }
  const SequenceState earlier = round.earlier_state_of(name).value_or(now);
  if (earlier <= followed && followed <= now) return;
  confirm(round, name, round.is_aligned() && earlier <= now, {.states = {followed, now}});
  Both<WideInteger> values{};
  values[leader] = now.next_value();
  values[other(leader)] = followed.next_value();
  report_.values(name, values);
}

void Comparison::compare_table(Round& round, const ObjectName& name, const DefinitionPair& definitions,
                               const Both<Lines>& lines) {
  const auto& [source, target] = definitions;
  TablePair table(servers_.sessions(), name);
  std::vector<Chunk> differing;
  Both<Tally> totals;
  for (const std::string& range : table.ranges(std::max(source->estimated_rows, target->estimated_rows))) {
    Chunk chunk = table.read_chunk(range);
    for (const Side side : kSides) totals[side].add(chunk.tallies[side]);
    if (chunk.differs()) differing.push_back(std::move(chunk));
    report_.show_rows_read(totals[kSource].rows, source->estimated_rows);
  }
  round.require_same_definitions(name);

  Sighting sighting{.lines = lines};
  if (!differing.empty()) sighting.checksums = {totals[kSource].checksum, totals[kTarget].checksum};
  if (lines[kSource] != lines[kTarget]) {
    confirm(round, name, false, std::move(sighting));
    report_.definitions(name, lines);
  } else if (!differing.empty()) {
    const bool has_snapshots = source->has_snapshots() && target->has_snapshots();
    confirm(round, name, round.is_aligned() && has_snapshots, std::move(sighting));
  }
  report_.count_table(name, totals[kSource].rows);
  if (differing.empty()) return;
  report_.rows(name, {totals[kSource].rows, totals[kTarget].rows});
  report_rows(name, table, differing);
}

void Comparison::report_rows(const ObjectName& name, TablePair& table, const std::vector<Chunk>& differing) {
  if (options_.keys_max == 0) return;
  std::uint64_t reported = 0;
  RowSearch search(table, [&](const RowDifference& difference) {
    if (reported++ == options_.keys_max) {
      report_.more_rows(name);
      return false;
    }
    report_.row(name, difference);
    return true;
  });
  for (const Chunk& chunk : differing) search.search(chunk);
}

// Returns if a difference is real. Without a common moment, it must appear twice in the same form.
void Comparison::confirm(Round& round, const ObjectName& name, bool is_of_one_moment, Sighting sighting) {
  round.require_untouched(name);
  if (is_of_one_moment) return;
  const auto earlier = sightings_.find(name);
  if (earlier != sightings_.end() && earlier->second == sighting) return;
  sightings_[name] = std::move(sighting);
  throw Undecided("it differs, but keeps changing, and has no snapshots of one position");
}

}  // namespace ndb::compare
