#include "event_runner.h"

#include <event_data_objects.h>
#include <event_db_repository.h>
#include <event_queue.h>
#include <event_scheduler.h>
#include <events.h>
#include <sp_head.h>
#include <sp_rcontext.h>

#include "event_fitness.h"
#include "local_tables.h"
#include "membership.h"
#include "object_thread.h"
#include "os/files.h"
#include "session.h"
#include "stop_points.h"
#include "system_table.h"
#include "view/times.h"

extern "C" void* event_worker_thread(void* run);

namespace ndb::mariadb {

// Events::event_queue, which is private.
extern Event_queue* queue_of_scheduler asm("_ZN6Events11event_queueE");

namespace {

// The server that has defined an event is the likeliest to have all that it needs.
constexpr Time kDelayOfOthers = 400 * kMillisecond, kDelayIfDoubtful = 3 * kSecond;
constexpr my_time_t kLookBack_s = 60;              // for a due time that has passed while the event was being shared
constexpr char kHostOfClaimedRun[] = "localhost";  // its address marks the worker

bool has_scheduler() { return Events::opt_event_scheduler == Events::EVENTS_ON; }
my_time_t event_clock_s() { return static_cast<my_time_t>(os::unix_now_ns() / kSecond); }

my_time_t modified_at_s(Bytes state) {
  const view::Moment modified = view::parse_time(row_in_state(state)["modified"]).value_or(view::Moment{});
  return static_cast<my_time_t>(std::chrono::system_clock::to_time_t(modified));
}

// As Event_scheduler::execute_top does. The thread frees the run and its session.
void start_event_worker(const Event_timed& event) {
  THD* own = current_thd;
  auto run = std::make_unique<Event_queue_element_for_exec>();
  if (run->init(event.dbname, event.name)) return;
  run->dropped = event.dropped;
  run->thd = new THD(next_thread_id());
  pre_init_event_thread(run->thd);
  run->thd->system_thread = SYSTEM_THREAD_EVENT_WORKER;
  run->thd->main_security_ctx.host_or_ip = kHostOfClaimedRun;
  pthread_t thread;
  Event_queue_element_for_exec* given = run.release();
  if (const int error = pthread_create(&thread, get_connection_attrib(), event_worker_thread, given)) {
    sql_print_error("NDB: cannot start a thread for event %s.%s: error %d", event.dbname.str, event.name.str, error);
    run.reset(given);
    deinit_event_thread(run->thd);
    set_current_thd(own);
    return;
  }
  executed_events++;
}

}  // namespace

// The worker may have loaded the event just before the cluster's state removed it here.
//
// A statement overlooks the kill if it opens no table. MariaDB refuses all but SET to an expired account, and SET
// GLOBAL takes a privilege. The security context ends with the run.
void admit_event_run(THD* thd) {
  if (thd->system_thread != SYSTEM_THREAD_EVENT_WORKER || thd->spcont == nullptr) return;
  const sp_head& program = *thd->spcont->m_sp;
  if ((program.m_flags & sp_head::LOG_GENERAL_LOG) == 0 || thd->main_security_ctx.host_or_ip == kHostOfClaimedRun)
    return;
  if (std::exchange(Session::of(thd).notes().is_event_run_decided, true)) return;
  const ObjectName event = object_name("EVENT", program.m_db, program.m_name);
  pause_point(thd, "event.started");
  const bool was_shared = standing().was_touched(event, 0) && !is_local_database(event.database);
  if (!standing().is_shared(event) && !was_shared && !standing().check({event})) return;
  object_thread().post([event](ObjectCache& cache) { cache.invalidate({event}); });  // MariaDB has noted the run
  thd->set_killed(KILL_CONNECTION, static_cast<int>(ER_QUERY_INTERRUPTED), "the cluster has this event");
  thd->variables.max_error_count = 0;  // the server's log would get those refusals
  thd->security_ctx->password_expired = true;
  thd->security_ctx->master_access = NO_ACL;
}

EventRunner::EventRunner(THD* thd, ObjectStore& store, const NameList& listed)
    : thd_(thd),
      store_(store),
      listed_(listed),
      changed_(of_family(listed.names(), kEvents)),
      idle_until_s_(event_clock_s()) {}

void EventRunner::note_change(const ObjectName& name) {
  if (name.is_event()) changed_.insert(name);
}

bool EventRunner::load(const ObjectName& name, Event_timed* event) {
  const LEX_CSTRING database = lex_string(name.database), own_name = lex_string(name.name);
  const bool has_failed = Events::get_db_repository()->load_named_event(thd_, &database, &own_name, event);
  thd_->clear_error();
  return !has_failed;
}

void EventRunner::follow() {
  if (abort_loop || Events::inited == 0 || queue_of_scheduler == nullptr) return;
  for (const ObjectName& name : std::exchange(changed_, {})) {
    const LEX_CSTRING database = lex_string(name.database), own_name = lex_string(name.name);
    due_s_.erase(name);
    unfit_.erase(name);
    queue_of_scheduler->drop_event(thd_, &database, &own_name);
    if (listed_.contains(name)) continue;
    if (auto event = std::make_unique<Event_timed>(); load(name, event.get()))
      queue_of_scheduler->update_event(thd_, &database, &own_name, event.release());
  }
}

// MariaDB takes the time from the session.
my_time_t EventRunner::next_due(Event_timed& event, my_time_t after_s) {
  SCOPE_EXIT([this] { thd_->set_time(); });
  thd_->start_time = after_s;
  if (event.compute_next_execution_time()) event.status = Event_parse_data::DISABLED;
  return event.status == Event_parse_data::ENABLED ? event.execute_at : 0;
}

void EventRunner::plan(const ObjectName& name) {
  const std::optional<std::string> state = store_.state_of(name);
  Event_timed event;
  if (!state || !load(name, &event)) return;
  // The row in the cluster knows the last run of a recurring event. This server may have noted one that was refused.
  const bool is_rescheduled = event.expression == 0 && event.last_executed < event.execute_at;
  if (is_rescheduled || event.expression != 0) event.last_executed = 0;
  const my_time_t now_s = event_clock_s(), since_s = std::max(modified_at_s(*state), idle_until_s_);
  due_s_[name] = next_due(event, std::clamp(since_s, now_s - kLookBack_s, now_s));
}

void EventRunner::try_run(const ObjectName& name, my_time_t due_s) {
  const Time late = os::unix_now_ns() - static_cast<Time>(due_s) * kSecond;
  if (!store_.state_of(name)) return;
  if (store_.entries().at(name).server != own_server() && late < kDelayOfOthers) return;
  Event_timed event;
  if (!load(name, &event)) return;
  const Fitness fitness = fitness_for(thd_, event);
  if (fitness == Fitness::doubtful && late < kDelayIfDoubtful) return;
  MDL_request writing;  // a backup's lock would stop the run, and this thread
  MDL_REQUEST_INIT(&writing, MDL_key::BACKUP, "", "", MDL_BACKUP_DML, MDL_EXPLICIT);
  if (thd_->mdl_context.try_acquire_lock(&writing) || writing.ticket == nullptr) return;
  SCOPE_EXIT([&] { thd_->mdl_context.release_lock(writing.ticket); });
  Result<bool> is_claimed = false;
  if (fitness != Fitness::unfit) is_claimed = store_.claim_run(name, static_cast<std::uint64_t>(due_s));
  if (!is_claimed) return;
  if (fitness == Fitness::unfit && unfit_.insert(name).second)
    sql_print_warning("NDB: this server cannot run %s: its definer has no right to it here", name.title().c_str());
  const bool has_held_back = late < kDelayIfDoubtful + kSecond;  // that must not cost it the next due times
  event.last_executed = has_held_back ? due_s : event_clock_s();
  due_s_[name] = next_due(event, event.last_executed);
  // The end of an event comes from the server that has run it.
  const bool is_run_elsewhere = !*is_claimed && fitness != Fitness::unfit && due_s_[name] != 0;
  if (!*is_claimed && !is_run_elsewhere) return;
  if (due_s_[name] == 0) ends_[name] = {store_.entries().at(name).stamp, event.dropped};
  Events::get_db_repository()->update_timing_fields_for_event(thd_, &event.dbname, &event.name, event.last_executed,
                                                              static_cast<ulonglong>(event.status));
  thd_->clear_error();
  if (*is_claimed) start_event_worker(event);
}

bool EventRunner::may_run_events() {
  if (!has_scheduler()) {
    due_s_.clear();
    idle_until_s_ = event_clock_s();
    return false;
  }
  return membership().is_active() && membership().is_current();
}

void EventRunner::run_due_events() {
  if (Events::inited == 0 || !may_run_events()) return;
  for (const ObjectName& name : of_family(listed_.names(), kEvents)) {
    if (standing().check({name})) continue;
    if (!due_s_.contains(name)) plan(name);
    const auto due = due_s_.find(name);
    if (due != due_s_.end() && due->second != 0 && due->second <= event_clock_s()) try_run(name, due->second);
  }
}

// The worker drops its event here when it has run it. Until then, that is disabled, unless the cache was overwritten.
ObjectChanges EventRunner::take_ends() {
  ObjectChanges changes;
  std::erase_if(ends_, [&](const auto& entry) {
    const auto& [name, end] = entry;
    const std::optional<std::string> state = store_.state_of(name);
    if (!state || store_.entries().at(name).stamp != end.stamp) return true;
    if (Event_timed event; end.drops && load(name, &event) && event.status != Event_parse_data::ENABLED) return false;
    SystemRow row = row_in_state(*state);
    row["status"] = "DISABLED";
    if (row.contains("execute_at")) row["last_executed"] = row["execute_at"];
    changes[name] = end.drops ? std::nullopt : std::optional(state_of_row(row));
    return true;
  });
  return changes;
}

}  // namespace ndb::mariadb
