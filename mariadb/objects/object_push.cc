// The ObjectSharer's way from this server to the cluster.
#include "object_sharer.h"

#include "local_tables.h"
#include "membership.h"
#include "meta/apply/apply_rules.h"
#include "meta/features.h"
#include "object_changes.h"
#include "os/files.h"

namespace ndb::mariadb {
namespace {

ObjectUses ties_after_renames(ObjectUses ties, const ObjectReport& report) {
  for (const auto& [from, to] : report.renames) {
    if (auto moved = ties.extract(from)) ties[to] = std::move(moved.mapped());
  }
  return ties;
}

}  // namespace

void ObjectSharer::keep_changes_of_init_file() {
  if (startup_.empty()) return;
  const bool has_ended = mysqld_server_started != 0;
  for (Family& family : families_) {
    if (family.bit != kViews && family.bit != kTriggers) continue;
    const Result<Objects> now = family.is_read ? family.objects->read(*catalog_) : Error::not_ready;
    if (!now) continue;
    for (const ObjectName& name : startup_.changed(family.bit, *family.objects, *now)) {
      if (!is_shared(name)) continue;
      remember(family, name, state_in(*now, name));
      lists_.send_later(name);
    }
    if (has_ended) startup_.forget(family.bit);
  }
  note(lists_.save());
}

// A table that joins the cluster brings the objects that were local for its sake, and those that use them.
void ObjectSharer::share_tied_objects(ObjectReport* report) const {
  if (!report->may_move_table) return;
  ObjectNames joining;
  const auto has_joined = [&](const ObjectName& used) {
    if (used.family() != kViews) return std::ranges::count(joining, used, &ObjectName::folded) != 0;
    const TableName table{used.database, used.name};
    return joining.contains(used) || (find_table(*catalog_, table) != nullptr && !is_local_table(table));
  };
  for (bool has_grown = true; std::exchange(has_grown, false);) {
    for (const auto& [object, ties] : lists_.tied) {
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
  if (lists_.tied.empty()) return;
  for (const Family& family : families_) {
    for (const auto& [user, state] : family.known) {
      const bool is_written = result->written.contains(user.folded());
      if (!is_shared(user) || (!is_written && result->tied.empty())) continue;
      const PlainWords words(family.objects->body(state));
      for (const auto& [local, ties] : lists_.tied) {
        if (!is_written && !result->tied.contains(local)) continue;
        if (local.is_event() || !words.has(local, user.database)) continue;
        result->warnings.push_back(fmt::format(
            "the shared {} seems to use {}, which is local because its tables are; create that on every server",
            user.title(), local.title()));
      }
    }
  }
}

// If the server dies after the commit, it must not take the statement's new objects for its own: they would outlive a
// DROP on another server. If it dies before, it drops them when it returns.
ObjectNames ObjectSharer::list_ahead(const Family& family, const ObjectReport& report,
                                     const ObjectStore::Entries& entries) {
  ObjectNames listed;
  if (!report.can_be_undone || (report.creates & family.bit) == 0) return listed;
  if (family.bit == kTriggers && report.may_move_table) return listed;  // they may be old ones of a local table
  for (const auto& [name, entry] : entries) {
    const bool is_new = entry.state && !family.known.contains(name) && report.may_name(name);
    if (is_new && lists_.shared.insert(name).second) listed.insert(name);
  }
  (void)lists_.save();  // push() tries again, and logs a failure
  return listed;
}

Failure ObjectSharer::store(Family& family, const ObjectReport& report, ObjectStore::Entries entries) {
  Source& source = *family.source;
  const meta::LeaseId lease = membership().lease();
  if (report.refusal) return report.refusal;
  if (Failure failure = check_contact()) return failure;
  if (Failure failure = meta::level_needed(*catalog_, meta::kLevelWithSharedObjects)) return failure;
  ObjectNames tables;
  for (auto& change : entries) {
    const ObjectName& name = change.first;
    const std::optional<std::string> old = source.store.state_of(name);
    if (family.bit == kTriggers && old) tables.insert(subject_of(name, *old));
    if (name.is_event()) change.second.written_s = runner_.take_last_local_run(name);
    const bool is_outdated = due_.contains(name) && is_shared(name) && report.can_be_undone && !source.denial;
    if (is_outdated) return {Error::version_moved, {}};
  }
  if (Failure failure = marks_.add(entries, *catalog_)) return failure;
  const bool if_unchanged =
      family.bit == kAccounts || report.statement == 0 || source.is_owed || membership().lease() != lease;
  const ObjectNames listed = list_ahead(family, report, entries);
  if (Failure failure = source.store.write(entries, if_unchanged)) {
    for (const ObjectName& name : listed) lists_.shared.erase(name);
    if (is_lack_of_right(failure.error)) return failure;
    source.is_owed = true;  // another server was first, or the commit may have succeeded
    if (failure.error != Error::version_moved) announce_later();
    return failure;
  }
  (void)marks_.remove_unused(tables, source.store.entries(), *catalog_);  // a stale mark does no harm to any row
  return {};
}

Failure ObjectSharer::undo(Family& family) {
  if (family.unwritten.empty()) return {};
  if (Failure failure = family.objects->write(family.unwritten, *catalog_)) return failure;
  for (const auto& [name, state] : std::exchange(family.unwritten, {})) {
    standing().touch(name, Standing::Touch::Cause::undone);
    runner_.note_change(name);
  }
  return {};
}

PushResult::Fate ObjectSharer::give_up(Family& family, const ObjectReport& report, const ObjectChanges& changes,
                                       Error error) {
  const bool lacks_level = dictionary().catalog() && catalog_->feature_level < meta::kLevelWithSharedObjects;
  const bool is_final = is_lack_of_right(error) || lacks_level;
  const bool has_shared = std::ranges::any_of(changes, [&](const auto& change) { return is_shared(change.first); });
  if (report.can_be_undone && (has_shared || !is_final)) {
    for (const auto& [name, state] : changes) {
      const std::optional<std::string> known = state_in(family.known, name);
      if (!family.objects->are_alike(known, state)) family.unwritten[name] = known;
    }
    return PushResult::Fate::is_undone;
  }
  for (const auto& [name, state] : changes) {
    remember(family, name, state);
    if (is_final) {
      lists_.unsent.erase(name);
    } else {
      lists_.send_later(name);
    }
  }
  return is_final ? PushResult::Fate::stays_local : PushResult::Fate::is_sent_later;
}

void ObjectSharer::push(Family& family, const ObjectReport& report, PushResult* result) {
  const Result<Objects> now = family.objects->read(*catalog_);
  if (!now) {
    for (const ObjectName& name : lists_.shared) {  // without a comparison, all that it names is put back
      const bool is_named = report.can_be_undone && name.family() == family.bit && report.may_name(name);
      if (is_named && family.known.contains(name)) family.unwritten[name] = family.known.at(name);
    }
    result->failure = now.failure();
    if (!family.unwritten.empty()) result->fate = PushResult::Fate::is_undone;
    return;
  }
  const ObjectComparison comparison{report, family.bit, *family.objects,     family.known,
                                    *now,   lists_,     family.source->store};
  ObjectStore::Entries entries = comparison.entries();
  std::erase_if(entries, [&](const auto& entry) { return family.unwritten.contains(entry.first); });
  if (!entries.empty() && report.needs_lock) {
    result->needs_lock = true;
    return;
  }
  ObjectUses old_ties = ties_after_renames(lists_.tied, report);
  for (const ObjectName& name : comparison.local_changes()) {
    if (entries.contains(name)) continue;
    const ObjectNames& ties = report.shares_new ? report.ties : old_ties[name];
    remember(family, name, state_in(*now, name));
    lists_.unsent.erase(name);
    if (ties.empty() || !now->contains(name)) continue;
    lists_.tied[name] = ties;
    result->tied.insert(name);
  }
  if (entries.empty()) return;
  ObjectChanges changes;
  for (const auto& [name, entry] : entries) changes[name] = state_in(*now, name);
  if (Failure failure = store(family, report, entries)) {
    result->fate = std::max(result->fate, give_up(family, report, changes, failure.error));
    result->failure = std::move(failure);
    return;
  }
  for (const auto& [name, entry] : entries) {
    remember(family, name, changes.at(name));
    lists_.unsent.erase(name);
    lists_.shared.erase(name);
    if (entry.state) lists_.shared.insert(name);
    runner_.note_change(name);
    standing().touch(name, Standing::Touch::Cause::pushed);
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
  for (const ObjectName& name : lists_.shared) {  // MariaDB queues an event again, even if it has not changed
    if (name.is_event() && report.named.contains(name.folded())) runner_.note_change(name);
  }
  if (const Failure failure = lists_.save()) sql_print_error("NDB: %s", failure.sentence().c_str());
  warn_of_tied_objects(&result);
  pull(Pull::tables);
  return result;
}

void ObjectSharer::tend() {
  constexpr Time kPushEvery = 200 * kMillisecond;
  runner_.run_due_events();
  if (os::monotonic_now() < next_push_ || check_contact() || !membership().is_current() || objects_.is_owed) return;
  next_push_ = os::monotonic_now() + kPushEvery;
  ObjectNames names = runner_.ending();
  names.insert(lists_.unsent.begin(), lists_.unsent.end());
  ObjectReport report{.may_name = [&](const ObjectName& name) { return names.contains(name); }};
  for (const ObjectName& name : names) report.families |= name.family();
  if (!names.empty() && !push(report).written.empty()) announce_later();
  if (owes_marks_ && catalog_->feature_level >= meta::kLevelWithSqlServers) {
    const Failure failure = marks_.add(objects_.store.entries(), *catalog_);
    owes_marks_ = failure && !is_lack_of_right(failure.error);
  }
  if (std::exchange(owes_announcement_, false) && membership().polls()) (void)announce_change();
}

}  // namespace ndb::mariadb
