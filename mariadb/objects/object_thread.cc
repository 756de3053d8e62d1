#include "object_thread.h"

#include "background_session.h"
#include "connections.h"
#include "guard.h"
#include "membership.h"
#include "os/files.h"

namespace ndb::mariadb {
namespace {

constexpr std::chrono::milliseconds kObjectBeat{100};
constexpr Time kPullIsLate = kSecond, kIdlePullIsLate = 20 * kMillisecond;
constexpr Time kPatienceWithThread = 60 * kSecond, kShortPatienceWithThread = 3 * kSecond;
constexpr Time kTroubleLasts = 2 * kSecond;

}  // namespace

ObjectThread& object_thread() {
  static ObjectThread instance;
  return instance;
}

void ObjectThread::start() {
  if (opt_bootstrap) return;
  const ObjectLists lists;
  if (std::ranges::any_of(lists.shared, &ObjectName::is_event)) EventRunner::hold_scheduler();
  const std::lock_guard lock(mutex_);
  standing().set_awaited(kAllFamilies);
  is_running_ = true;
  thread_ = std::thread([this, startup = StartupFiles(lists.shared)] { serve(startup); });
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
  return has_triggers_ || ObjectStore(ObjectStore::Of::objects).exists(catalog);
}

// ---- pulls

std::uint64_t ObjectThread::request_pull(bool reads_stores) {
  const std::lock_guard lock(mutex_);
  if (pulled_ == requested_) requested_at_ = os::monotonic_now();
  requested_++;
  if (reads_stores) last_of_stores_ = requested_;
  changed_.notify_all();
  return requested_;
}

bool ObjectThread::settle(std::uint64_t ticket, Time most) {
  std::unique_lock lock(mutex_);
  const bool matters = last_of_stores_ > pulled_ || has_triggers_;
  const Time late_at = requested_at_ + (matters ? kPullIsLate : kIdlePullIsLate);
  const std::chrono::nanoseconds time(std::min(most, late_at - os::monotonic_now()));
  if (changed_.wait_for(lock, time, [&] { return pulled_ >= ticket; })) return true;
  if (os::monotonic_now() < late_at) return false;
  if (!is_running_ && pulled_ == 0) return true;  // start() records the doubt
  overdue_ = std::max(overdue_, ticket);
  standing().set_awaited(last_of_stores_ > pulled_ ? kAllFamilies : kTriggers);
  return true;
}

void ObjectThread::catch_up(THD* thd) {
  if (!membership().polls() || checked_ == dictionary().catalog_version() || !connections().in_contact()) return;
  const std::uint64_t ticket = request_pull(true);
  thd_wait_begin(thd, THD_WAIT_META_DATA_LOCK);
  while (!settle(ticket, kPullIsLate) && thd->killed == NOT_KILLED) {
  }
  thd_wait_end(thd);
}

void ObjectThread::pull_requested(ObjectSharer& sharer) {
  std::unique_lock lock(mutex_);
  const std::uint64_t ticket = requested_;
  const bool reads_stores = last_of_stores_ > pulled_;
  lock.unlock();
  const Time began = os::monotonic_now();
  const Version version = dictionary().catalog_version();
  sharer.pull(reads_stores ? ObjectSharer::Pull::announced : ObjectSharer::Pull::tables);
  if (reads_stores) checked_ = version;
  has_triggers_ = sharer.has_triggers();
  lock.lock();
  pulled_ = ticket;
  requested_at_ = began;
  if (pulled_ >= overdue_) standing().set_awaited(0);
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

// ndb-restore and ndb-apply announce nothing, but a durable epoch moves the catalog's version.
void ObjectThread::beat(ObjectSharer& sharer) {
  const Version version = dictionary().catalog_version();
  if (checked_ != version && os::monotonic_now() >= next_look_) {
    sharer.pull(membership().polls() ? ObjectSharer::Pull::announced : ObjectSharer::Pull::look);
    checked_ = version;
    next_look_ = os::monotonic_now() + kSecond;
  } else if (sharer.is_behind()) {
    sharer.pull(ObjectSharer::Pull::tables);
  }
  sharer.tend();
  tell_of_trouble(sharer.trouble());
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

void ObjectThread::serve(const StartupFiles& startup) {
  if (!await_server()) return;
  BackgroundSession session;
  std::optional<ObjectSharer> sharer;
  while (!contain([&] { sharer.emplace(session.thd(), startup); })) std::this_thread::sleep_for(kObjectBeat);
  // Statements wait for this thread. So what has failed before must not wait for a lock again.
  const auto in_session = [&](const auto& work) {
    session.run(sharer->is_behind() ? 0 : 1, work);
    has_triggers_ = sharer->has_triggers();
  };
  bool is_early = mysqld_server_started == 0;
  auto next_beat = std::chrono::steady_clock::now();
  for (std::unique_lock lock(mutex_); is_running_ || !queue_.empty();) {
    changed_.wait_until(lock, next_beat, [&] { return !is_running_ || !queue_.empty() || pulled_ != requested_; });
    const bool has_pull = pulled_ != requested_;
    const Work* work = queue_.empty() ? nullptr : &queue_.front();
    lock.unlock();
    if (is_early && mysqld_server_started != 0) {
      in_session([&] { sharer->read_anew(); });  // most statements of init_file reach no hook
      is_early = false;
    }
    if (has_pull) in_session([&] { pull_requested(*sharer); });
    if (work != nullptr) {
      in_session([&] { (*work)(*sharer); });
      const std::lock_guard done(mutex_);
      queue_.pop_front();
      worked_++;
      changed_.notify_all();
    }
    if (std::chrono::steady_clock::now() >= next_beat) {
      if (!abort_loop) in_session([&] { beat(*sharer); });
      next_beat = std::chrono::steady_clock::now() + (is_early ? kObjectBeat / 10 : kObjectBeat);
    }
    lock.lock();
  }
}

}  // namespace ndb::mariadb
