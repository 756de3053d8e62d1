#include "event_runner.h"

#include <event_data_objects.h>
#include <event_db_repository.h>
#include <event_queue.h>
#include <event_scheduler.h>
#include <events.h>

#include "event_fitness.h"
#include "membership.h"
#include "os/files.h"
#include "standing.h"
#include "system_table.h"

extern "C" void* event_worker_thread(void* run);

namespace ndb::mariadb {

// Events::event_queue, which is private.
extern Event_queue* queue_of_scheduler asm("_ZN6Events11event_queueE");

namespace {

// The server that has defined an event is the likeliest to have all that it needs.
constexpr Time kDelayOfOthers = 400 * kMillisecond, kDelayIfDoubtful = 3 * kSecond;
constexpr my_time_t kLookBack_s = 60;              // for a due time that has passed while the event was being shared
constexpr char kHostOfClaimedRun[] = "localhost";  // its address marks the worker

std::atomic<bool> scheduler_is_held{false};
std::atomic<int> event_statements{0};

bool has_scheduler() { return Events::opt_event_scheduler == Events::EVENTS_ON; }
my_time_t event_clock_s() { return static_cast<my_time_t>(os::unix_now_ns() / kSecond); }

my_time_t modified_at_s(Bytes state) {
  Reader r(state);
  std::tm utc{};
  if (::strptime(take_row(r)["modified"].c_str(), "%Y-%m-%d %H:%M:%S", &utc) == nullptr) return 0;
  return static_cast<my_time_t>(::timegm(&utc));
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

void EventRunner::hold_scheduler() {
  scheduler_is_held = has_scheduler();
  if (scheduler_is_held) Events::opt_event_scheduler = Events::EVENTS_OFF;
}

std::shared_ptr<void> EventRunner::begin_statement() {
  event_statements++;
  return {nullptr, [](void*) { event_statements--; }};
}

bool EventRunner::has_statement() { return event_statements != 0; }
bool EventRunner::has_started(const THD& worker) { return worker.main_security_ctx.host_or_ip == kHostOfClaimedRun; }

EventRunner::EventRunner(THD* thd, ObjectStore& store, const Ledger& ledger)
    : thd_(thd), store_(store), ledger_(ledger), idle_until_s_(event_clock_s()) {
  for (const ObjectName& name : ledger.shared()) note_change(name);
}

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
    if (ledger_.is_shared(name)) continue;
    ending_.erase(name);
    if (auto event = std::make_unique<Event_timed>(); load(name, event.get()))
      queue_of_scheduler->update_event(thd_, &database, &own_name, event.release());
  }
  if (int error = 0; scheduler_is_held.exchange(false)) {
    Events::opt_event_scheduler = Events::EVENTS_ON;
    if (Events::start(&error)) sql_print_error("NDB: cannot start the event scheduler: error %d", error);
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
  const bool is_rescheduled = event.expression == 0 && event.last_executed < event.execute_at;
  if (is_rescheduled) event.last_executed = 0;
  const my_time_t now_s = event_clock_s(), since_s = std::max(modified_at_s(*state), idle_until_s_);
  due_s_[name] = next_due(event, std::clamp(since_s, now_s - kLookBack_s, now_s));
}

void EventRunner::try_run(const ObjectName& name, my_time_t due_s) {
  const Time late = os::unix_now_ns() - static_cast<Time>(due_s) * kSecond;
  if (!store_.state_of(name) || standing().check({name})) return;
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
  if (due_s_[name] == 0) ending_.insert(name);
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
  if (!membership().is_active() || !membership().is_current()) return false;
  return std::ranges::any_of(ledger_.shared(), &ObjectName::is_event);
}

void EventRunner::run_due_events() {
  if (Events::inited == 0 || !may_run_events() || has_statement()) return;
  local_runs_s_.clear();
  for (const ObjectName& name : ledger_.shared()) {
    if (!name.is_event()) continue;
    if (!due_s_.contains(name)) plan(name);
    const auto due = due_s_.find(name);
    if (due != due_s_.end() && due->second != 0 && due->second <= event_clock_s()) try_run(name, due->second);
  }
}

bool EventRunner::admit(const ObjectName& name) {
  const my_time_t now_s = event_clock_s();
  Event_timed event;
  if (!load(name, &event) || ledger_.of(name).is_dirty) return false;
  if (!ledger_.is_shared(name)) {
    if (ledger_.is_orphan(name)) return false;
    // MariaDB has already noted a last run as done, and the event's statement may still succeed.
    const bool runs_again = event.status == Event_parse_data::ENABLED && event.expression != 0;
    if (runs_again && standing().may_be_shared(name) && !membership().is_current()) return false;
    local_runs_s_[name] = now_s;
    return true;
  }
  if (event.status != Event_parse_data::ENABLED) ending_.insert(name);
  my_time_t due_s = event.expression == 0 ? event.execute_at : now_s - kLookBack_s;
  for (event.status = Event_parse_data::ENABLED; event.expression != 0;) {
    event.last_executed = due_s;
    const my_time_t next_s = next_due(event, due_s);
    if (next_s <= due_s || next_s > now_s) break;
    due_s = next_s;
  }
  const Result<bool> is_claimed = store_.claim_run(name, static_cast<std::uint64_t>(due_s));
  return is_claimed && *is_claimed;
}

std::uint64_t EventRunner::take_last_local_run(const ObjectName& name) {
  const auto run = local_runs_s_.extract(name);
  if (!run) return 0;
  if (Event_timed event; !load(name, &event) || event.status != Event_parse_data::ENABLED || event.expression == 0)
    ending_.insert(name);
  return static_cast<std::uint64_t>(run.mapped());
}

ObjectNames EventRunner::ending() const { return has_statement() ? ObjectNames() : ending_; }

}  // namespace ndb::mariadb
