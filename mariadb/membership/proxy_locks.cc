#include "proxy_locks.h"

#include <thread>

#include "background_session.h"
#include "cluster_lock.h"
#include "dictionary.h"
#include "discovery.h"
#include "guard.h"
#include "meta/names.h"
#include "standing.h"
#include "table_tickets.h"

namespace ndb::mariadb {
namespace {

TableName local_name_of(const servers::Resource& lock) {
  meta::Table t;
  place(&t, lock.database, lock.name);
  return TableName::of(t);
}

// A table's definition stays readable, so that this server can apply the change under the lock.
enum_mdl_type proxy_type(servers::Mode mode) {
  return mode == servers::Mode::shared ? MDL_SHARED_NO_WRITE : MDL_SHARED_NO_READ_WRITE;
}

}  // namespace

class ProxyLocks::Proxy {
 public:
  Proxy(THD* thd, const TableName& table, servers::Mode mode) : thd_(thd) {
    MDL_REQUEST_INIT(&request_, MDL_key::TABLE, table.database.c_str(), table.table.c_str(), proxy_type(mode),
                     MDL_EXPLICIT);
    if (!thd->mdl_context.try_acquire_lock(&request_) && request_.ticket != nullptr) {
      weaken();
      return;
    }
    thread_ = std::thread([this] { contain([this] { wait_and_hold(); }); });
  }
  ~Proxy() {
    if (!thread_.joinable()) {
      thd_->mdl_context.release_lock(request_.ticket);
      return;
    }
    std::unique_lock lock(mutex_);
    ends_ = true;
    changed_.notify_all();
    while (waiter_ != nullptr) {  // it may not have begun to wait yet
      waiter_->mdl_context.m_wait.set_status(MDL_wait::TIMEOUT);
      changed_.wait_for(lock, std::chrono::milliseconds(1));
    }
    lock.unlock();
    thread_.join();
  }
  Proxy(const Proxy&) = delete;
  Proxy& operator=(const Proxy&) = delete;

  bool was_free() const { return !thread_.joinable(); }
  std::string_view key() const { return view_of(request_.key.ptr(), request_.key.length()); }
  const THD* waiter() {
    const std::lock_guard lock(mutex_);
    return waiter_;
  }

 private:
  // Only the stronger request goes ahead of new writers. Once granted, it would also stop CREATE TABLE IF NOT EXISTS.
  void weaken() {
    if (request_.type == MDL_SHARED_NO_WRITE) request_.ticket->downgrade_lock(MDL_SHARED_READ_ONLY);
  }

  void wait_and_hold() {
    const BackgroundSession session;
    THD* thd = session.thd();
    std::unique_lock lock(mutex_);
    waiter_ = thd;
    while (!ends_ && request_.ticket == nullptr) {  // it may be the victim of a deadlock
      lock.unlock();
      thd->mdl_context.acquire_lock(&request_, LONG_TIMEOUT);
      thd->clear_error(true);
      thd->mdl_context.reset();  // or MariaDB would choose a session as the next victim
      lock.lock();
    }
    if (request_.ticket != nullptr) weaken();
    changed_.wait(lock, [this] { return ends_; });
    if (request_.ticket != nullptr) thd->mdl_context.release_lock(request_.ticket);
    waiter_ = nullptr;
    changed_.notify_all();
  }

  THD* thd_;
  MDL_request request_;
  std::mutex mutex_;
  std::condition_variable changed_;
  THD* waiter_ = nullptr;
  bool ends_ = false;
  std::thread thread_;
};

ProxyLocks::ProxyLocks(THD* thd) : thd_(thd) {}
ProxyLocks::~ProxyLocks() = default;

// After a job's commit, its ALTER TABLE still has the old definition open, and needs the table for itself once more.
// A statement that opened the table before its triggers are written would have to fail.
void ProxyLocks::keep_exactly(const std::vector<servers::Resource>& locks) {
  const std::set<servers::Resource> wanted(locks.begin(), locks.end());
  for (const servers::Resource& lock : wanted) {
    if (lock.space != servers::Space::table || proxies_.contains(lock)) continue;
    if (std::max(lock.database.size(), lock.name.size()) > NAME_LEN) continue;  // MariaDB cannot name it
    proxies_.emplace(lock, std::make_unique<Proxy>(thd_, local_name_of(lock), lock.mode));
  }
  has_surplus_ = false;
  std::erase_if(proxies_, [&](const auto& proxy) {
    if (wanted.contains(proxy.first)) return false;
    const TableName table = local_name_of(proxy.first);
    const bool awaits_triggers = standing().is_due(ObjectName::triggers_of(table.database, table.table));
    if (!awaits_triggers && !LocalAlteration::has_committed(table)) return true;
    has_surplus_ = true;
    return false;
  });
}

std::optional<std::vector<servers::Blocker>> ProxyLocks::blockers() const {
  std::vector<servers::Blocker> found;
  if (std::ranges::all_of(proxies_, [](const auto& proxy) { return proxy.second->was_free(); })) return found;
  const std::optional<TableTickets> tickets = list_table_tickets();
  if (!tickets) return std::nullopt;
  for (const auto& [lock, proxy] : proxies_) {
    if (proxy->was_free()) continue;
    if (std::ranges::count(*tickets, proxy->waiter(), &TableTicket::session) == 0) return std::nullopt;
    for (const TableTicket& t : *tickets) {
      if (t.key != proxy->key() || !t.is_granted || t.connection == 0) continue;
      if (!t.excludes(proxy_type(lock.mode))) continue;
      if (t.will_claim || has_claimed(t.connection, lock)) continue;
      found.push_back({lock, t.connection, awaited_by(t.connection, *tickets)});
      break;
    }
  }
  return found;
}

}  // namespace ndb::mariadb
