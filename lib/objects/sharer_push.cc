// The ObjectSharer's way from this server to the cluster.
#include "base/text.h"
#include "objects/comparison.h"
#include "objects/sharer.h"

namespace ndb::objects {
namespace {

ObjectUses ties_after_renames(ObjectUses ties, const ObjectReport& report) {
  for (const auto& [from, to] : report.renames) {
    if (auto moved = ties.extract(from)) ties[to] = std::move(moved.mapped());
  }
  return ties;
}

// MariaDB takes a failed RENAME TABLE back, but leaves a new time in the files of its views.
bool is_reverted(const ObjectReport& report, const LocalFamily& views, const Objects& before, const Objects& now) {
  return report.has_failed && std::ranges::all_of(report.views, [&](const ObjectName& name) {
           const std::optional<std::string> old = state_in(before, name), state = state_in(now, name);
           return old == state || (old && state && views.body(*old) == views.body(*state));
         });
}

// One that stays on its server would miss the writes of all other programs.
bool creates_trigger(const ObjectReport& report) { return report.creates == kTriggers && !report.may_move_table; }

}  // namespace

void ObjectSharer::keep_changes_of_init_file() {
  if (startup_.empty()) return;
  const bool has_ended = home_.has_started();
  for (Family& family : families_) {
    if (family.bit != kViews && family.bit != kTriggers) continue;
    const Result<Objects> now = family.is_read ? family.objects->read(*catalog_) : Error::not_ready;
    if (!now) continue;
    for (const ObjectName& name : startup_.changed(family.bit, *family.objects, *now)) {
      if (!is_shared(name)) continue;
      remember(family, name, state_in(*now, name));
      ledger_.owe_push(name, member_.unix_now_s());
    }
    if (has_ended) startup_.forget(family.bit);
  }
  note(ledger_.save());
}

// A table that joins the cluster, or a shared view that takes its name, brings the objects that were local for its
// sake, and those that use them.
void ObjectSharer::share_tied_objects(ObjectReport* report) const {
  if (!report->may_move_table) return;
  ObjectNames joining;
  if (report->creates == kViews && report->ties.empty()) joining.insert(report->views.begin(), report->views.end());
  const auto has_joined = [&](const ObjectName& used) {
    if (used.family() != kViews) return std::ranges::count(joining, used, &ObjectName::folded) != 0;
    return joining.contains(used) || home_.shares_table(*catalog_, used);
  };
  for (bool has_grown = true; std::exchange(has_grown, false);) {
    for (const auto& [object, ties] : ledger_.ties()) {
      if (joining.contains(object) || std::ranges::none_of(ties, has_joined)) continue;
      joining.insert(object);
      report->families |= object.family();
      has_grown = true;
    }
  }
  report->shares = [joining](const ObjectName& name) { return joining.contains(name); };
}

// Sharing the local object instead would replace those that other servers have under its name.
void ObjectSharer::warn_of_tied_objects(PushResult* result) const {
  const ObjectNames tied = names_of(ledger_.ties());
  if (tied.empty()) return;
  for (const Family& family : families_) {
    for (const auto& [user, state] : family.known) {
      const bool is_written = result->written.contains(user.folded());
      if (!is_shared(user) || (!is_written && result->tied.empty())) continue;
      const PlainWords words(family.objects->body(state));
      for (const ObjectName& local : tied) {
        if (!is_written && !result->tied.contains(local)) continue;
        if (local.is_event() || !words.has(local, user.database)) continue;
        result->warnings.push_back(fmt::format(
            "the shared {} seems to use {}, which is local because its tables are; create that on every server",
            user.title(), local.title()));
      }
    }
  }
}

void ObjectSharer::expect(const Family& family, const ObjectReport& report, const ObjectNames& names) {
  if (!family.is_read || !report.can_be_undone || (report.creates & family.bit) == 0) return;
  if (family.bit == kTriggers && report.may_move_table) return;  // they may be old ones of a local table
  for (const ObjectName& name : names) {
    if (name.family() != family.bit || !report.may_name(name)) continue;
    const auto is_namesake = [&](const auto& known) {
      return same_name(known.first.name, name.name) && known.first.folded() == name.folded();
    };
    if (std::ranges::none_of(family.known, is_namesake)) ledger_.expect(name, report.statement);
  }
  (void)ledger_.save();  // push() tries again, and logs a failure
}

void ObjectSharer::expect(const ObjectReport& report) {
  settle_debts();
  if (!report.shares && (!report.shares_new || !report.ties.empty())) return;
  if (report.renames.empty() || report.views.empty()) {
    for (const Family& family : families_) expect(family, report, report.named);
    return;
  }
  const Family& views = family_of(kViews);
  for (const ObjectName& name : report.views) {
    if (views.is_read && !is_shared(name)) ledger_.expect_move(name, state_in(views.known, name), report.statement);
  }
  (void)ledger_.save();
}

void ObjectSharer::withdraw(const ObjectReport& report) {
  ledger_.stop_expecting([&](const ObjectName& name) {
    if (ledger_.is_expected_of_another(name, report.statement)) return false;
    return std::ranges::count(report.named, name, &ObjectName::folded) != 0 && !ledger_.of(name).is_dirty;
  });
  if (const Failure failure = ledger_.save()) home_.log(failure);
}

Failure ObjectSharer::store(Family& family, const ObjectReport& report, ObjectStore::Entries entries) {
  Source& source = *family.source;
  const meta::LeaseId lease = member_.lease();
  if (report.refusal) return report.refusal;
  if (Failure failure = member_.check_contact()) return failure;
  ObjectNames tables;
  for (auto& change : entries) {
    const ObjectName& name = change.first;
    const std::optional<std::string> old = source.store.state_of(name);
    if (family.bit == kTriggers && old) tables.insert(subject_of(name, *old));
    if (name.is_event()) change.second.written_s = scheduler_.take_last_local_run(name);
    const bool is_outdated =
        ledger_.of(name).debt == Debt::pull && is_shared(name) && report.can_be_undone && !source.denial;
    if (is_outdated) return {Error::version_moved, {}};
  }
  if (Failure failure = marks_.add(entries, *catalog_)) return failure;
  if (Failure failure = note_new_triggers(entries)) return failure;
  const bool if_unchanged =
      family.bit == kAccounts || report.statement == 0 || source.is_owed || member_.lease() != lease;
  expect(family, report, names_of(entries));
  if (Failure failure = source.store.write(entries, if_unchanged)) {
    if (is_lack_of_right(failure.error)) return failure;
    source.is_owed = true;  // another server was first, or the commit may have succeeded
    return failure;
  }
  (void)marks_.remove_unused(tables, source.store.entries(), *catalog_);  // a stale mark does no harm to any row
  return {};
}

Failure ObjectSharer::undo(Family& family) {
  ObjectChanges changes;
  for (const ObjectName& name : ledger_.select(&Ledger::Record::is_dirty)) {
    if (name.family() == family.bit) changes[name] = state_in(family.known, name);
  }
  if (changes.empty() || !family.is_read) return {};
  if (Failure failure = family.objects->write(changes, *catalog_)) return failure;
  for (const auto& change : changes) {
    const ObjectName& name = change.first;
    ledger_.edit(name).is_dirty = false;
    ledger_.stop_expecting([&](const ObjectName& expected) { return expected == name.folded(); });
    home_.bulletin().touch(name, TouchCause::undone, 0);
    scheduler_.note_change(name);
  }
  return ledger_.save();
}

PushResult::Fate ObjectSharer::give_up(Family& family, const ObjectReport& report, const ObjectStore::Entries& entries,
                                       const Objects& now, Error error) {
  const bool is_final = is_lack_of_right(error);
  const bool has_shared = std::ranges::any_of(entries, [&](const auto& entry) { return is_shared(entry.first); });
  const bool may_stay_local = is_final && !has_shared && !creates_trigger(report);
  if (report.can_be_undone && !may_stay_local) {
    for (const auto& [name, entry] : entries) {
      if (!family.objects->are_alike(state_in(family.known, name), state_in(now, name)))
        ledger_.edit(name).is_dirty = true;
    }
    return PushResult::Fate::is_undone;
  }
  for (const auto& [name, entry] : entries) {
    remember(family, name, state_in(now, name));
    if (is_final) {
      ledger_.cancel_push(name);
    } else if (!entry.state && now.contains(name) && family.bit != kTriggers) {
      ledger_.owe_drop(name, member_.unix_now_s());
    } else {
      ledger_.owe_push(name, member_.unix_now_s());
    }
  }
  return is_final ? PushResult::Fate::stays_local : PushResult::Fate::is_sent_later;
}

void ObjectSharer::push(Family& family, ObjectReport report, PushResult* result) {
  const Result<Objects> now = family.objects->read(*catalog_);
  if (!now) {
    for (const ObjectName& name : ledger_.shared()) {  // without a comparison, all that it names is put back
      const bool is_named = report.can_be_undone && name.family() == family.bit && report.may_name(name);
      if (!is_named || !family.known.contains(name)) continue;
      ledger_.edit(name).is_dirty = true;
      result->fate = PushResult::Fate::is_undone;
    }
    result->failure = now.failure();
    return;
  }
  if (family.bit == kViews && is_reverted(report, *family.objects, family.known, *now)) report.renames.clear();
  const ObjectComparison comparison{report, family.bit, *family.objects,      family.known,
                                    *now,   ledger_,    family.source->store, member_.identity()};
  ObjectStore::Entries entries = comparison.entries();
  std::erase_if(entries, [&](const auto& entry) { return ledger_.of(entry.first).is_dirty; });
  if (!entries.empty() && report.needs_lock) {
    result->needs_lock = true;
    return;
  }
  ObjectUses old_ties = ties_after_renames(ledger_.ties(), report);
  for (const ObjectName& name : comparison.local_changes()) {
    if (entries.contains(name) || ledger_.of(name).is_dirty) continue;
    if (ledger_.is_expected_of_another(name, report.statement)) continue;  // that one must find it new
    const ObjectNames& ties = report.shares_new ? report.ties : old_ties[name];
    remember(family, name, state_in(*now, name));
    ledger_.cancel_push(name);
    if (ties.empty() || !now->contains(name)) continue;
    ledger_.edit(name).ties = ties;
    result->tied.insert(name);
  }
  if (entries.empty()) return;
  if (Failure failure = store(family, report, entries)) {
    result->fate = std::max(result->fate, give_up(family, report, entries, *now, failure.error));
    if (creates_trigger(report) && is_lack_of_right(failure.error))
      failure.text = failure.sentence() + "; with ndb_share_objects = OFF, the trigger binds only this server";
    result->failure = std::move(failure);
    return;
  }
  for (const auto& [name, entry] : entries) {
    remember(family, name, state_in(*now, name));
    ledger_.cancel_push(name);
    ledger_.edit(name).is_shared = entry.state.has_value();
    scheduler_.note_change(name);
    home_.bulletin().touch(name, TouchCause::pushed, 0);
    result->written.insert(name.folded());
  }
}

PushResult ObjectSharer::push(ObjectReport report) {
  PushResult result;
  prepare();
  share_tied_objects(&report);
  for (Family& family : families_) {
    if ((report.families & family.bit) == 0 || !family.is_read || result.needs_lock) continue;
    if (!result.written.empty()) report.can_be_undone = false;  // the grants that come or go with a routine
    push(family, report, &result);
    if (result.fate == PushResult::Fate::is_undone) report.refusal = result.failure;
  }
  for (const ObjectName& name : ledger_.shared()) {  // MariaDB queues an event again, even if it has not changed
    if (name.is_event() && report.named.contains(name.folded())) scheduler_.note_change(name);
  }
  const ObjectNames dirty = ledger_.select(&Ledger::Record::is_dirty);
  ledger_.stop_expecting([&](const ObjectName& name) {
    if (ledger_.is_expected_of_another(name, report.statement)) return false;
    const bool is_its_own = (report.creates & name.family()) != 0 && report.may_name(name);
    return is_its_own && !result.needs_lock && std::ranges::count(dirty, name, &ObjectName::folded) == 0;
  });
  if (const Failure failure = ledger_.save()) home_.log(failure);
  warn_of_tied_objects(&result);
  for (const auto& [name, entry] : objects_.store.entries()) {  // a local table may have given up a view's name
    if (name.family() == kViews && entry.state && !is_shared(name)) ledger_.owe_pull(name);
  }
  pull(Pull::tables);
  if (std::ranges::count(result.written, unsigned{kTriggers}, &ObjectName::family) != 0) {
    owes_notes_ = true;
    settle_notes(result.written);
  }
  return result;
}

bool ObjectSharer::may_push() const { return !member_.check_contact() && member_.is_current() && !objects_.is_owed; }

void ObjectSharer::push_debts(ObjectNames others) {
  ObjectNames names = ledger_.owing(Debt::push);
  names.merge(others);
  ObjectReport report{.may_name = [&](const ObjectName& name) { return names.contains(name); }};
  for (const ObjectName& name : names) report.families |= name.family();
  if (!names.empty()) (void)push(report);
}

// The cluster may have a change that nobody has announced, and pulling it later would undo the statement's own. It may
// also be one that this server has yet to send. Nobody waits for the others to read such a one.
void ObjectSharer::settle_debts() {
  prepare();
  if (!may_push()) return;
  pull(Pull::look);
  if (may_push()) push_debts({});
}

void ObjectSharer::tend() {
  constexpr Time kPushEvery = 200 * kMillisecond;
  look();
  scheduler_.run_due_events();
  if (member_.now() < next_push_ || !may_push()) return;
  next_push_ = member_.now() + kPushEvery;
  push_debts(scheduler_.ending());
  if (owes_notes_) settle_notes({});
  if (owes_marks_) {
    const Failure failure = marks_.add(objects_.store.entries(), *catalog_);
    owes_marks_ = failure && !is_lack_of_right(failure.error);
  }
}

}  // namespace ndb::objects
