#include "table_locks.h"

#include <deque>
#include <random>

#include "connections.h"
#include "dictionary.h"
#include "guard.h"
#include "lock_wait.h"
#include "meta/names.h"
#include "os/files.h"
#include "session.h"

namespace ndb::mariadb {
namespace {

constexpr Time kUnlockPatience = 2 * kSecond;
constexpr std::size_t kAbandonedLocksKept = 1024;

struct Owned {
  meta::TableLockId id;
  std::weak_ptr<client::Cluster> cluster;
};

std::mutex owned_mutex;
std::map<meta::TableLockId, HeldLock*> held_locks;
std::deque<Owned> abandoned_locks;  // their proposals may still arrive

bool is_held_here(meta::TableLockId id) {
  const std::lock_guard lock(owned_mutex);
  return held_locks.contains(id);
}

Failure unlock_soon(client::Cluster& cluster, meta::TableLockId id) {
  const Time end = os::monotonic_now() + kUnlockPatience;
  return client::TableLocker(cluster).unlock(id, [&](const Failure&) {
    return os::monotonic_now() < end ? Failure{} : Failure{Error::timed_out, {}};
  });
}

Failure may_wait_on(const THD& thd, const Failure& obstacle, ulonglong since_us) {
  if (thd.killed != NOT_KILLED || membership().ends_waits_of(thd)) return {Error::cancelled, {}};
  if (!connections().in_contact()) return {Error::unreachable, connections().trouble()};
  const ulonglong waited_us = microsecond_interval_timer() - since_us;
  const bool is_over = obstacle && waited_us / 1'000'000 >= thd.variables.lock_wait_timeout;
  return is_over ? Failure{Error::row_locked, obstacle.sentence()} : Failure{};
}

ClusterLock::Resources metadata_locks_for(const std::vector<meta::LockedTable>& tables, const meta::Catalog& catalog) {
  using meta::TableLockMode;
  ClusterLock::Resources resources;
  if (std::ranges::any_of(tables, [](const meta::LockedTable& t) { return t.mode != TableLockMode::read; }))
    resources.push_back(servers::Resource::right_to_change());
  for (const meta::LockedTable& locked : tables) {
    meta::Table future;
    future.name = locked.name;
    if (const meta::Database* home = catalog.databases.in_front_of(locked.name)) future.database = home->name;
    const meta::Table& t = catalog.table(locked.name) != nullptr ? *catalog.table(locked.name) : future;
    const bool admits_readers = locked.mode != TableLockMode::write;
    resources.push_back(servers::Resource::of(t, admits_readers ? servers::Mode::shared : servers::Mode::exclusive));
    if (admits_readers && locked.mode != TableLockMode::read)
      resources.push_back(servers::Resource::of(t, servers::Mode::upgradable));
  }
  return resources;
}

meta::TableLockId lock_in_the_way(const meta::Catalog& catalog, const std::string& table, Access access) {
  const auto excludes = [&](const meta::LockedTable& t) {
    return (access == Access::write || t.mode == meta::TableLockMode::write) && same_name(t.name, table);
  };
  for (const auto& [id, lock] : catalog.locks) {
    if (!lock.ended && !lock.is_named() && std::ranges::any_of(lock.tables, excludes) && !is_held_here(id)) return id;
  }
  return 0;
}

}  // namespace

HeldLock::HeldLock(std::shared_ptr<client::Cluster> cluster) : cluster_(std::move(cluster)) {
  static std::atomic<std::uint32_t> taken{std::random_device()()};  // a session's ids must not repeat
  const auto connection = static_cast<std::uint32_t>(current_thd == nullptr ? 0 : current_thd->thread_id);
  id_ = std::max<meta::TableLockId>(meta::TableLockId{++taken} << 32 | connection, 1);
  const std::lock_guard lock(owned_mutex);
  held_locks[id_] = this;
}

HeldLock::~HeldLock() {
  contain([this] {
    {
      const std::lock_guard lock(owned_mutex);
      held_locks.erase(id_);
      abandoned_locks.push_back({id_, cluster_});
      if (abandoned_locks.size() > kAbandonedLocksKept) abandoned_locks.pop_front();
    }
    if (!connections().in_contact() || unlock_soon(*cluster_, id_)) return;
    ends_everywhere_ ? await_end_everywhere() : void(dictionary().refresh(os::monotonic_now()));
  });
}

// Other servers may ask any data node.
void HeldLock::await_end_everywhere() const {
  constexpr ulong kPauseMicroseconds = 200;
  Version version = 0;
  for (const Time end = os::monotonic_now() + kUnlockPatience; os::monotonic_now() < end;
       my_sleep(kPauseMicroseconds)) {
    if (version == 0 && dictionary().refresh_if_in_contact(os::monotonic_now())) {
      const auto catalog = dictionary().catalog();
      if (catalog && !(*catalog)->locks.contains(id_)) version = (*catalog)->version;
    }
    if (version != 0 && client::TableLocker(*cluster_).all_workers_know(version)) return;
  }
}

Result<std::unique_ptr<HeldLock>> HeldLock::take(THD* thd, std::shared_ptr<client::Cluster> cluster,
                                                 std::vector<meta::LockedTable> tables) {
  auto metadata = ClusterLock::take(thd, metadata_locks_for(tables, *cluster->catalog()));
  if (!metadata) return metadata.failure();
  std::unique_ptr<HeldLock> lock(new HeldLock(std::move(cluster)));
  lock->metadata_ = std::move(*metadata);
  lock->ends_everywhere_ = lock->metadata_ != nullptr;  // the statements that have waited must not meet it
  if (Failure f = lock->acquire(thd, std::move(tables), kMetadataLockStage)) return f;
  return lock;
}

Result<std::unique_ptr<HeldLock>> HeldLock::stop_other_programs(THD* thd, const meta::Table* table) {
  const auto catalog = dictionary().catalog();
  if (!catalog) return catalog.failure();
  if ((*catalog)->feature_level < meta::kLevelWithGlobalLocks) return std::unique_ptr<HeldLock>();
  auto cluster = Session::of(thd).connection();
  if (!cluster) return cluster.failure();
  std::unique_ptr<HeldLock> lock(new HeldLock(std::move(*cluster)));
  lock->ends_everywhere_ = true;
  std::vector<meta::LockedTable> tables{meta::kSpareServers};
  if (table != nullptr) tables.push_back({table->name, meta::TableLockMode::read});
  const char* stage = table != nullptr ? kMetadataLockStage : kBackupLockStage;
  if (Failure f = lock->acquire(thd, std::move(tables), stage)) return f;
  return lock;
}

Failure HeldLock::acquire(THD* thd, std::vector<meta::LockedTable> tables, const char* stage) {
  const LockWait shown(thd, stage);
  const ulonglong began_us = microsecond_interval_timer();  // an online copy has run for long by now
  const auto patience = [&](const Failure& obstacle) { return may_wait_on(*thd, obstacle, began_us); };
  if (Failure f = client::TableLocker(*cluster_).lock(id_, std::move(tables), patience)) return f;
  dictionary().refresh(os::monotonic_now());
  const auto catalog = dictionary().catalog();
  if (catalog && (*catalog)->locks.contains(id_)) since_ = (*catalog)->locks.at(id_).since;
  return check();
}

std::shared_ptr<ClusterLock> HeldLock::awaited_claim() const {
  return metadata_ != nullptr && Intention::concerns(*metadata_) ? metadata_ : nullptr;
}

Failure HeldLock::check() const {
  const auto catalog = dictionary().catalog();
  if (!catalog) return catalog.failure();
  const bool is_in_catalog = (*catalog)->locks.contains(id_) && !(*catalog)->locks.at(id_).ended;
  if (is_in_catalog && (metadata_ == nullptr || !metadata_->is_lost())) return {};
  return {Error::illegal_change, "this server has lost its lock on the table, so others may have written"};
}

Result<std::unique_ptr<HeldLock>> lock_named_tables(THD* thd, std::shared_ptr<client::Cluster> cluster) {
  const auto catalog = dictionary().catalog();
  if (!catalog) return catalog.failure();
  std::vector<meta::LockedTable> tables;
  for (const TABLE_LIST* named = thd->lex->query_tables; named != nullptr; named = named->next_global) {
    const TABLE* t = named->table;
    if (t == nullptr || t->s->tmp_table != NO_TMP_TABLE || !is_ours(t->s->db_type())) continue;
    const bool writes = t->reginfo.lock_type >= TL_FIRST_WRITE;
    if (!writes && named->prelocking_placeholder == TABLE_LIST::PRELOCK_FK) continue;  // its rows' locks suffice
    if (const meta::Table* found = find_table(**catalog, TableName::of_path(t->s->normalized_path.str)))
      tables.push_back({found->name, writes ? meta::TableLockMode::write : meta::TableLockMode::read});
  }
  if (tables.empty()) return std::unique_ptr<HeldLock>();
  if (tables.size() > meta::kLockedTablesMax)
    return Failure{Error::not_supported, fmt::format("a lock covers at most {} tables", meta::kLockedTablesMax)};
  return HeldLock::take(thd, std::move(cluster), std::move(tables));
}

Failure await_access(THD* thd, const meta::Table& t, Access access) {
  constexpr Time kLongestPause = 20 * kMillisecond, kLookEvery = 200 * kMillisecond, kWorkersPatience = kSecond;
  auto catalog = dictionary().catalog();
  if (!catalog || lock_in_the_way(**catalog, t.name, access) == 0) return {};
  Session* session = Session::existing(thd);
  if (session != nullptr && session->has_used(t.id)) return {};
  const LockWait shown(thd, kMetadataLockStage);
  const bool in_transaction = session != nullptr && session->transaction().active();
  const auto locker = [&] { return client::TableLocker(session->transaction().cluster()); };
  const Time began = os::monotonic_now();
  Time look = in_transaction ? began : kNever, last_locked = began;
  bool seems_to_wait_for_us = false;
  for (Time pause = kMillisecond;; pause = std::min(2 * pause, kLongestPause)) {
    dictionary().refresh_if_in_contact(os::monotonic_now() - pause / 2);
    catalog = dictionary().catalog();
    const meta::TableLockId id = catalog ? lock_in_the_way(**catalog, t.name, access) : 0;
    const Time now = os::monotonic_now();
    if (id == 0) {
      // A worker that is behind would refuse the statement, and so end its transaction.
      if (!in_transaction || !catalog || now >= last_locked + kWorkersPatience ||
          locker().all_workers_know((*catalog)->version))
        return {};
      my_sleep(static_cast<ulong>(pause / kMicrosecond));
      continue;
    }
    last_locked = now;
    if (seems_to_wait_for_us) return {};
    const Failure obstacle{Error::row_locked, "another server has locked table '" + t.name + "'"};
    if (Failure f = may_wait_on(*thd, obstacle, thd->start_utime)) return f;
    // The transaction may have reached the lock's tables in other ways, such as a foreign key. One look does not prove
    // that: workers also deny the grant while a view changes, and once the lock has ended.
    if (now >= look) {
      look = locker().is_granted(id) ? kNever : now + kLookEvery;
      seems_to_wait_for_us = look != kNever && now >= began + kWorkersPatience;
    }
    my_sleep(static_cast<ulong>(pause / kMicrosecond));
  }
}

bool is_write_locked(const meta::Table& t) {
  const auto catalog = dictionary().catalog();
  const auto covers_it = [&](const auto& lock) {
    return std::ranges::count(lock.second.tables, meta::LockedTable{t.name, meta::TableLockMode::write}) != 0;
  };
  return catalog && std::ranges::any_of((*catalog)->locks, covers_it);
}

void tend_table_locks() {
  const auto catalog = dictionary().catalog();
  if (!catalog) return;
  std::vector<Owned> held, abandoned;
  {
    const std::lock_guard lock(owned_mutex);
    for (const auto& [id, own] : held_locks) {
      held.push_back({id, own->cluster_});
      if (own->since_ != 0 && own->metadata_ != nullptr && own->check()) own->metadata_->give_up();
    }
    for (const Owned& owned : abandoned_locks) {
      if ((*catalog)->locks.contains(owned.id) && !(*catalog)->locks.at(owned.id).ended) abandoned.push_back(owned);
    }
  }
  std::set<std::shared_ptr<client::Cluster>> owners;
  for (const Owned& owned : held) owners.insert(owned.cluster.lock());
  for (const auto& cluster : owners) {
    if (cluster) cluster->refresh();
  }
  for (const Owned& owned : abandoned) {
    if (const auto cluster = owned.cluster.lock()) (void)unlock_soon(*cluster, owned.id);
  }
}

}  // namespace ndb::mariadb
