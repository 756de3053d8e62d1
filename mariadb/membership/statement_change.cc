#include "statement_change.h"

#include "dictionary.h"
#include "session.h"
#include "statement.h"
#include "stop_points.h"

namespace ndb::mariadb {
namespace {

StatementChange& open_change(THD* thd) {
  Statement::of(thd).end_promptly();
  StatementChange& change = Statement::of(thd).change();
  if (!std::exchange(change.is_open, true)) change.own_definitions = std::make_unique<OwnDefinitions>(*thd->lex);
  return change;
}

}  // namespace

// Without the right to a lock, the cluster will refuse the change itself.
Failure lock_for_change(THD* thd, ClusterLock::Resources resources) {
  if (!membership().is_active()) return {};
  StatementChange& change = open_change(thd);
  if (std::ranges::any_of(change.locks, &ClusterLock::is_lost)) return {Error::fenced, {}};
  if (Failure f = Session::of(thd).check_locks()) return f;
  const servers::Resource right = servers::Resource::right_to_change();
  const auto readers = std::ranges::count(resources, servers::Mode::shared, &servers::Resource::mode);
  const bool needs_right = readers == 0 || readers < std::ssize(resources);
  std::erase_if(resources, [&](const servers::Resource& r) { return change.locked.contains(r); });
  if (resources.empty() && (!needs_right || change.locked.contains(right))) return {};
  if (needs_right) resources.push_back(right);  // even if it has that, which puts it ahead of those that wait for it
  if (change.refusal) return change.refusal;
  auto lock = ClusterLock::take(thd, resources);
  if (!lock && lock.error() != Error::no_write_right) return change.refusal = lock.failure();
  if (lock && *lock != nullptr) change.locks.push_back(std::move(*lock));
  if (lock) change.locked.insert(resources.begin(), resources.end());
  return Session::of(thd).check_locks();
}

void keep_for_change(THD* thd, MDL_ticket* ticket) {
  open_change(thd).local_locks.push_back(ticket);
  thd->mdl_context.set_lock_duration(ticket, MDL_EXPLICIT);
}

void note_change(THD* thd, Changed what) {
  StatementChange& change = open_change(thd);
  change.changed = std::max(change.changed.value_or(what), what);
}

void end_change(THD* thd) {
  StatementChange& open = Statement::of(thd).change();
  if (!open.is_open || thd->in_sub_stmt != 0) return;
  StatementChange change = std::exchange(open, {});
  SCOPE_EXIT([&] {
    change.table_lock.reset();
    for (MDL_ticket* ticket : change.local_locks) thd->mdl_context.release_lock(ticket);
  });
  if (!change.changed) return;
  pause_point(thd, "statement.shared");
  if (const Failure failure = publish(thd, *change.changed))
    warn(thd, "the change is made, but the other servers have not confirmed it: " + failure.sentence());
}

}  // namespace ndb::mariadb
