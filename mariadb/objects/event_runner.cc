#include "event_runner.h"

#include <event_data_objects.h>
#include <event_db_repository.h>
#include <event_queue.h>
#include <events.h>

#include "connections.h"
#include "os/files.h"

namespace ndb::mariadb {

// Events::event_queue, which is private.
extern Event_queue* queue_of_scheduler asm("_ZN6Events11event_queueE");

namespace {

constexpr std::string_view kEventLock("\0events", 7);  // GET_LOCK() cannot name it
constexpr Time kLeadAsked = 200 * kMillisecond;

std::atomic<bool> scheduler_is_held{false};

}  // namespace

void EventRunner::hold_scheduler() {
  scheduler_is_held = has_scheduler();
  if (scheduler_is_held) Events::opt_event_scheduler = Events::EVENTS_OFF;
}

bool EventRunner::has_scheduler() { return Events::opt_event_scheduler == Events::EVENTS_ON; }

void EventRunner::choose_role(bool is_wanted) {
  const std::string name(kEventLock);
  if (!is_wanted || !connections().in_contact() || (leads() && lead_->check())) return lead_.reset();
  if (leads() || os::monotonic_now() < next_try_ || holder_of_name(name)) return;
  next_try_ = os::monotonic_now() + kLeadAsked;
  if (auto lock = HeldLock::try_name(name, 0)) lead_ = std::move(*lock);
}

void EventRunner::queue(const ObjectName& event, bool runs) {
  if (abort_loop || Events::inited == 0 || queue_of_scheduler == nullptr) return;
  const LEX_CSTRING database = lex_string(event.database), name = lex_string(event.name);
  auto element = std::make_unique<Event_queue_element>();
  if (runs && !Events::get_db_repository()->load_named_event(thd_, &database, &name, element.get()))
    return queue_of_scheduler->update_event(thd_, &database, &name, element.release());
  if (runs && thd_->is_error() && thd_->get_stmt_da()->sql_errno() != ER_EVENT_DOES_NOT_EXIST) unread_.insert(event);
  thd_->clear_error();
  queue_of_scheduler->drop_event(thd_, &database, &name);
}

void EventRunner::follow(const std::set<ObjectName>& shared, const std::set<ObjectName>& changed) {
  const bool has_led = leads();
  choose_role(has_scheduler() && !shared.empty());
  unread_.insert(changed.begin(), changed.end());
  for (const ObjectName& event : std::exchange(unread_, {})) queue(event, leads() || !shared.contains(event));
  if (has_led != leads()) std::ranges::for_each(shared, [&](const ObjectName& event) { queue(event, leads()); });
  if (int error = 0; scheduler_is_held.exchange(false)) {
    for (const ObjectName& event : shared) queue(event, false);
    Events::opt_event_scheduler = Events::EVENTS_ON;
    if (Events::start(&error)) sql_print_error("NDB: cannot start the event scheduler: error %d", error);
  }
}

}  // namespace ndb::mariadb
