#include "object_thread.h"

#include "background_session.h"
#include "connections.h"
#include "guard.h"
#include "membership.h"
#include "object_home.h"
#include "os/files.h"
#include "triggers.h"

namespace ndb::mariadb {
namespace {

constexpr std::chrono::milliseconds kObjectBeat{100};
constexpr Time kPatienceWithThread = 60 * kSecond, kShortPatienceWithThread = 3 * kSecond;
constexpr Time kTroubleLasts = 2 * kSecond;

struct CacheWithParts {
  explicit CacheWithParts(THD* thd)
      : views(local_views(thd)),
        routines(local_routines(thd)),
        events(local_events(thd)),
        accounts(local_accounts(thd)),
        triggers(thd, store),
        runner(thd, store, listed),
        cache(object_member(), object_home(), {triggers, *views, *routines, *events, *accounts, runner}, listed,
              store) {}

  std::unique_ptr<LocalObjects> views, routines, events, accounts;
  NameList listed{object_home()};
  ObjectStore store{ObjectStore::Of::objects, object_member()};
  Triggers triggers;
  EventRunner runner;
  ObjectCache cache;
};

}  // namespace

ObjectThread& object_thread() {
  static ObjectThread instance;
  return instance;
}

void ObjectThread::start() {
  if (opt_bootstrap) return;
  const NameList shared(object_home());  // the sessions know the names from now on
  const std::lock_guard lock(mutex_);
  standing().set_awaited(kAllFamilies);
  is_running_ = true;
  thread_ = std::thread([this] { serve(); });
}

void ObjectThread::begin_early() {
  const std::lock_guard lock(mutex_);
  begins_early_ = true;
}

void ObjectThread::stop() {
  {
    const std::lock_guard lock(mutex_);
    is_running_ = false;
  }
  changed_.notify_all();
  if (thread_.joinable()) thread_.join();
}

bool ObjectThread::may_have_triggers(const meta::Catalog& catalog) const {
  return has_triggers_ || ObjectStore::exists(ObjectStore::Of::objects, catalog);
}

// ---- pulls

std::uint64_t ObjectThread::request_pull(bool reads_stores) {
  const std::lock_guard lock(mutex_);
  changed_.notify_all();
  return pulls_.request(reads_stores, os::monotonic_now());
}

bool ObjectThread::settle(std::uint64_t ticket, Time most) {
  std::unique_lock lock(mutex_);
  const Time late_at = pulls_.late_at(has_triggers_);
  const std::chrono::nanoseconds time(std::min(most, late_at - os::monotonic_now()));
  if (changed_.wait_for(lock, time, [&] { return pulls_.is_done(ticket); })) return true;
  if (os::monotonic_now() < late_at) return false;
  if (!is_running_ && !pulls_.is_done(1)) return true;  // start() records the doubt
  pulls_.stop_waiting(ticket);
  standing().set_awaited(pulls_.awaited());
  return true;
}

void ObjectThread::pull_requested(ObjectCache& cache) {
  std::unique_lock lock(mutex_);
  const std::uint64_t ticket = pulls_.newest();
  const bool reads_stores = pulls_.reads_stores();
  lock.unlock();
  const Time began = os::monotonic_now();
  cache.pull(reads_stores ? ObjectCache::Pull::announced : ObjectCache::Pull::tables);
  has_triggers_ = cache.has_triggers();
  lock.lock();
  pulls_.finish(ticket, began);
  standing().set_awaited(pulls_.awaited());
  changed_.notify_all();
}

// ---- other work

std::uint64_t ObjectThread::enqueue(Work work) {
  const std::lock_guard lock(mutex_);
  if (!is_running_) return 0;
  begins_early_ = true;
  queue_.push_back(std::move(work));
  changed_.notify_all();
  return ++queued_;
}

void ObjectThread::post(Work work) { enqueue(std::move(work)); }

Failure ObjectThread::run(THD* thd, Work work) {
  const std::uint64_t number = enqueue(std::move(work));
  if (number == 0) return {Error::not_ready, "the server is not running"};
  thd_wait_begin(thd, THD_WAIT_META_DATA_LOCK);
  SCOPE_EXIT([thd] { thd_wait_end(thd); });
  for (Time deadline = os::monotonic_now() + kPatienceWithThread; os::monotonic_now() < deadline;) {
    if (std::unique_lock lock(mutex_); changed_.wait_for(lock, kObjectBeat, [&] { return worked_ >= number; }))
      return {};
    if (thd->killed != NOT_KILLED || !connections().in_contact() || !membership().is_current())
      deadline = std::min(deadline, os::monotonic_now() + kShortPatienceWithThread);
  }
  return {Error::timed_out, "the thread that shares objects is waiting for the cluster or for a lock"};
}

void ObjectThread::tell_of_trouble(const std::string& trouble) {
  const Time now = os::monotonic_now();
  trouble_since_ = trouble.empty() ? kNever : std::min(trouble_since_, now);
  if (trouble == told_trouble_ || (!trouble.empty() && now - trouble_since_ < kTroubleLasts)) return;
  told_trouble_ = trouble;
  membership().note_object_trouble(trouble.empty() ? "" : "lacks shared objects or accounts: " + trouble);
  if (!trouble.empty())
    sql_print_warning("NDB: this server lacks shared objects or accounts, and keeps trying: %s", trouble.c_str());
}

bool ObjectThread::await_server() {
  std::unique_lock lock(mutex_);
  while (is_running_ && mysqld_server_started == 0 && !begins_early_) {
    standing().set_awaited(kAllFamilies);  // the sessions' patience counts from the end of this loop
    changed_.wait_for(lock, kObjectBeat / 10);
  }
  return is_running_;
}

void ObjectThread::serve() {
  if (!await_server()) return;
  BackgroundSession session;
  std::unique_ptr<CacheWithParts> parts;
  while (!contain([&] { parts = std::make_unique<CacheWithParts>(session.thd()); }))
    std::this_thread::sleep_for(kObjectBeat);
  ObjectCache* const cache = &parts->cache;
  // Statements wait for this thread. So what has failed before must not wait for a lock again.
  const auto in_session = [&](const auto& work) {
    session.run(cache->is_behind() ? 0 : 1, work);
    has_triggers_ = cache->has_triggers();
  };
  auto next_beat = std::chrono::steady_clock::now();
  for (std::unique_lock lock(mutex_); is_running_ || !queue_.empty();) {
    changed_.wait_until(lock, next_beat, [&] { return !is_running_ || !queue_.empty() || pulls_.has_work(); });
    const bool has_pull = pulls_.has_work();
    const Work* work = queue_.empty() ? nullptr : &queue_.front();
    lock.unlock();
    if (has_pull) in_session([&] { pull_requested(*cache); });
    if (work != nullptr) {
      in_session([&] { (*work)(*cache); });
      const std::lock_guard done(mutex_);
      queue_.pop_front();
      worked_++;
      changed_.notify_all();
    }
    if (std::chrono::steady_clock::now() >= next_beat) {
      if (!abort_loop) in_session([&] { cache->tend(); });
      tell_of_trouble(cache->trouble());
      next_beat = std::chrono::steady_clock::now() + (mysqld_server_started == 0 ? kObjectBeat / 10 : kObjectBeat);
    }
    lock.lock();
  }
}

}  // namespace ndb::mariadb
