#include "log/earlier_entries.h"

#include <optional>

#include "base/text.h"
#include "log/stored.h"
#include "meta/entry.h"

namespace ndb::log {
namespace {

using meta::Rules;

struct Trial {
  std::vector<Entry> marked;
  Epoch durable = 0;           // at the end
  std::optional<bool> agrees;  // with the mirror; empty: it is not of any entry after the snapshot
};

Trial try_rules(const Store::State& state, meta::Catalog catalog, Rules rules, const Mirror& mirror) {
  Trial trial;
  for (const Entry& e : state.entries) {
    meta::Entry entry;
    if (e.index <= catalog.version || !read_command(e, &entry)) continue;
    if (rules == Rules::by_level || entry.rules != Rules::by_level) {
      apply(&catalog, e.index, entry.command, entry.rules);
    } else {
      const meta::Catalog before = catalog;
      meta::Catalog by_level = catalog;
      const meta::CommandResult then = apply(&catalog, e.index, entry.command, rules);
      const meta::CommandResult now = apply(&by_level, e.index, entry.command);
      if (digest_of(before, catalog, then) != digest_of(before, by_level, now))
        trial.marked.push_back({e.index, e.term, e.type, meta::marked(e.data, rules)});
    }
    if (e.index == mirror.version) trial.agrees = mirror.shows(catalog);
  }
  trial.durable = catalog.durable_epoch;
  return trial;
}

Trial best_trial(const Store::State& state, const meta::Catalog& snapshot, const Mirror& mirror) {
  if (mirror.written_by_0_1) return try_rules(state, snapshot, Rules::of_0_1, mirror);
  Trial by_level = try_rules(state, snapshot, Rules::by_level, mirror);
  if (by_level.agrees == false) return try_rules(state, snapshot, Rules::of_0_4, mirror);
  if (by_level.agrees == true || !mirror.store_of_0_1 || !has_level_of_0_1(snapshot)) return by_level;
  // A later program that found no majority has replaced the mirror by the snapshot. Under the wrong rules the views
  // differ, and the entries that make epochs durable are refused.
  Trial first = try_rules(state, snapshot, Rules::of_0_1, mirror);
  return first.durable > by_level.durable ? first : by_level;
}

}  // namespace

Result<std::vector<Entry>> mark_earlier_entries(Store::State* state, const Mirror& mirror) {
  const std::optional<meta::Catalog> snapshot = catalog_of(state->snapshot);
  if (!snapshot) return std::vector<Entry>{};  // a member refuses it
  Trial trial = best_trial(*state, *snapshot, mirror);
  if (trial.agrees == false)
    return replay_disagrees(fmt::format("its entries up to {} lead to other tables than they did", mirror.version));
  for (const Entry& e : trial.marked) state->entries[e.index - state->entries.front().index] = e;
  return std::move(trial.marked);
}

}  // namespace ndb::log
