// Dropping and truncating in two entries, so that no transaction loses its decision (Seal).
#include "meta/apply/apply_rules.h"
#include "meta/old_levels.h"

namespace ndb::meta::rules {

namespace {
CommandResult destroy(Change& change, const SealTable& x) {
  if (x.for_copy) return put_copy_in_place(change, x.name);
  if (!x.truncates) return run(change, DropTable{x.name, x.if_exists, x.unchecked});
  AlterTable truncate;
  truncate.change = AlterTable::Change::truncate;
  truncate.table = x.name;
  truncate.unchecked = x.unchecked;
  return run(change, truncate);
}
}  // namespace

CommandResult run(Change& change, const SealTable& x) {
  if (auto f = level_needed(change.c, x.for_copy ? kLevelWithFollowedCopies : kLevelWithSeals))
    return refuse(std::move(f));
  Catalog copy = change.c;
  Change trial{copy, change.index};
  if (CommandResult result = destroy(trial, x); !result.changed) return result;
  const Table& t = *change.c.table(x.name);
  change.c.seals[t.id] = {change.index, change.request, x.truncates, x.unchecked, x.for_copy};
  change.view();
  return done({t.id});
}

CommandResult run(Change& change, const EndSeal& x) {
  Catalog& c = change.c;
  const auto found = c.seals.find(x.table);
  if (found == c.seals.end() || found->second.view != x.view) return nothing_to_do("this seal has ended");
  const Seal seal = found->second;
  if (const Database* d = c.databases.find(c.table(x.table)->database); d != nullptr && d->dropping)
    return continue_drop(change, *d, seal);
  c.seals.erase(found);
  change.view();
  const std::string name = c.table(x.table)->name;
  const std::optional<CommandResult> exchanged = exchange_sealed(change, name);
  const SealTable request{name, false, seal.truncates, seal.unchecked, seal.for_copy};
  const CommandResult outcome = exchanged ? *exchanged : destroy(change, request);
  if (outcome.changed) keep_copy_in_backup(change, x.table);
  remember(&c, seal.request, outcome);
  CommandResult result = done();
  result.text = !outcome.changed             ? fmt::format("table '{}' stays: {}", name, outcome.text)
                : exchanged || seal.for_copy ? fmt::format("table '{}': replaced by its copy", name)
                : seal.truncates             ? fmt::format("table '{}': truncated", name)
                                             : fmt::format("dropped table '{}'", name);
  return result;
}

}  // namespace ndb::meta::rules
