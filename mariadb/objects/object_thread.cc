#include "object_thread.h"

#include "connections.h"
#include "guard.h"
#include "os/files.h"

THD* create_background_thd();
void destroy_background_thd(THD* thd);
void* thd_attach_thd(THD* thd);
void thd_detach_thd(void* previous);
void reset_thd(THD* thd);

namespace ndb::mariadb {
namespace {

constexpr std::chrono::milliseconds kObjectBeat{100};

// Taking a lock makes a new version of the catalog.
Failure announce_change() {
  const std::string name = fmt::format("{}objects {}", '\0', os::random_seed());
  return HeldLock::try_name(name, 0).failure();
}

bool has_object_tables() {
  const auto catalog = dictionary().catalog();
  return catalog && (ObjectStore(ObjectStore::Of::objects).exists(**catalog) ||
                     ObjectStore(ObjectStore::Of::accounts).exists(**catalog));
}

}  // namespace

ObjectThread& object_thread() {
  static ObjectThread instance;
  return instance;
}

void ObjectThread::start() {
  if (opt_bootstrap) return;
  if (std::ranges::any_of(read_shared_list().names, &ObjectName::is_event)) EventRunner::hold_scheduler();
  is_running_ = true;
  thread_ = std::thread([this] { serve(); });
}

void ObjectThread::stop() {
  {
    const std::lock_guard lock(mutex_);
    is_running_ = false;
  }
  changed_.notify_all();
  if (thread_.joinable()) thread_.join();
}

bool ObjectThread::run(const std::function<void(ObjectSharer&)>& work) {
  Request request{&work};
  std::unique_lock lock(mutex_);
  if (!is_running_ || mysqld_server_started == 0) return false;
  requests_.push_back(&request);
  changed_.notify_all();
  thd_wait_begin(nullptr, THD_WAIT_META_DATA_LOCK);
  changed_.wait(lock, [&] { return request.is_done; });
  thd_wait_end(nullptr);
  return true;
}

void ObjectThread::catch_up() {
  const Version version = dictionary().catalog_version();
  if (checked_ == version || !connections().in_contact() || (is_idle_ && !has_object_tables())) return;
  run([&](ObjectSharer& sharer) {
    if (checked_ != dictionary().catalog_version()) pull(sharer);
  });
}

Result<bool> ObjectThread::push(const ObjectReport& report) {
  Result<bool> written = false;
  run([&](ObjectSharer& sharer) {
    written = sharer.push(report);
    if (sharer.is_behind()) pull(sharer);
  });
  const Failure failure = written && *written ? announce_change() : Failure{};
  return failure ? Result<bool>(failure) : written;
}

void ObjectThread::pull(ObjectSharer& sharer) {
  const Version version = dictionary().catalog_version();
  const Failure failure = sharer.pull();
  overwritten_accounts_ = sharer.overwritten_accounts();
  if (failure.error != Error::unreachable) checked_ = version;
  const std::string trouble = failure && failure.error != Error::unreachable ? failure.sentence() : "";
  if (std::exchange(trouble_, trouble) != trouble && !trouble.empty())
    sql_print_warning("NDB: this server lacks shared objects or accounts, and keeps trying: %s", trouble.c_str());
}

void ObjectThread::work_in(THD* thd, ObjectSharer& sharer, const std::function<void(ObjectSharer&)>& work,
                           ulong lock_wait_s) {
  thd->variables.lock_wait_timeout = lock_wait_s;
  thd->reset_for_next_command();
  thd->get_stmt_da()->clear_warning_info(0);
  thd->set_time();
  thd->set_query_id(next_query_id());
  lex_start(thd);
  contain([&] { work(sharer); });
  lex_end(thd->lex);
  reset_thd(thd);
  is_idle_ = checked_ != 0 && !sharer.has_work();
}

void ObjectThread::serve() {
  std::unique_lock lock(mutex_);
  while (is_running_ && mysqld_server_started == 0) changed_.wait_for(lock, kObjectBeat / 10);
  if (!is_running_) return;
  my_thread_init();
  THD* thd = create_background_thd();
  void* previous = thd_attach_thd(thd);
  thd->security_ctx->skip_grants();
  thd->variables.option_bits &= ~(OPTION_BIN_LOG | OPTION_NOT_AUTOCOMMIT);
  thd->variables.sql_log_bin = thd->variables.tx_read_only = 0;
  thd->tx_read_only = false;
  thd->variables.sql_mode = 0;
  thd->variables.time_zone = my_tz_OFFSET0;
  std::optional<ObjectSharer> sharer;
  while (!contain([&] { sharer.emplace(thd); })) changed_.wait_for(lock, kObjectBeat);
  for (auto beat = std::chrono::steady_clock::now(); is_running_ || !requests_.empty();) {
    changed_.wait_until(lock, beat, [&] { return !is_running_ || !requests_.empty(); });
    const std::vector<Request*> requests = std::exchange(requests_, {});
    lock.unlock();
    // Statements wait for this thread. So what has failed before must not wait for a lock again.
    for (const Request* request : requests) work_in(thd, *sharer, *request->work, trouble_.empty() ? 1 : 0);
    if (std::chrono::steady_clock::now() >= beat && !abort_loop) {
      work_in(
          thd, *sharer,
          [&](ObjectSharer& s) {
            if (checked_ != dictionary().catalog_version() || s.is_behind() || !trouble_.empty()) pull(s);
            s.tend();
          },
          trouble_.empty() ? 1 : 0);
    }
    if (std::chrono::steady_clock::now() >= beat) beat = std::chrono::steady_clock::now() + kObjectBeat;
    lock.lock();
    for (Request* request : requests) request->is_done = true;
    changed_.notify_all();
  }
  lock.unlock();
  sharer.reset();
  thd_detach_thd(previous);
  destroy_background_thd(thd);
  my_thread_end();
}

}  // namespace ndb::mariadb
