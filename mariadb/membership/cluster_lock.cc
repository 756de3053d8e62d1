#include "cluster_lock.h"

#include "dictionary.h"
#include "guard.h"
#include "lock_wait.h"
#include "os/files.h"
#include "table_tickets.h"

namespace ndb::mariadb {
namespace {

using ClaimKind = servers::Claim::Kind;
using ClaimState = servers::Verdict::State;

constexpr Time kClaimLook = 20 * kMillisecond;
constexpr Time kReleasePatience = 2 * kSecond;
constexpr Time kUndecidedIsBlocked = 10 * kSecond;
constexpr int kSightingsOfDeadlock = 15;  // in a row, since the parts of a cycle are seen at different times

std::mutex claimants_mutex;
std::map<const ClusterLock*, my_thread_id> table_claimants;

std::mutex intentions_mutex;
std::set<const Intention*> intentions;

bool has_table(const ClusterLock::Resources& resources, const servers::Resource& table) {
  return std::ranges::any_of(resources, [&](const servers::Resource& r) {
    return r.space == table.space && same_name(r.database, table.database) && same_name(r.name, table.name);
  });
}

std::set<my_thread_id> holders_of_tables() {
  std::set<my_thread_id> holders;
  const std::lock_guard lock(claimants_mutex);
  for (const auto& [its_lock, connection] : table_claimants) holders.insert(connection);
  return holders;
}

// Neither MariaDB nor the registrar sees both halves of such a cycle. If a backup is part of it, the backup gives way.
bool waits_here_for(my_thread_id connection, const THD* thd, bool is_backup) {
  std::optional<TableTickets> tickets = thd != nullptr ? list_table_tickets() : std::nullopt;
  if (tickets && !is_backup) std::erase_if(*tickets, [](const TableTicket& t) { return t.key[0] == MDL_key::BACKUP; });
  if (!tickets) return false;
  std::set<my_thread_id> waiters = holders_of_tables();  // the cycle may pass through other servers
  waiters.insert(connection);
  return std::ranges::any_of(waiters, [&](my_thread_id waiter) {
    for (std::set<my_thread_id> seen; seen.insert(waiter).second;) {
      waiter = awaited_by(waiter, *tickets);
      if (waiter != 0 && waiter == thd->thread_id) return true;
    }
    return false;
  });
}

}  // namespace

ClusterLock::ClusterLock(THD* thd, servers::Claim claim)
    : thd_(thd), kind_(claim.kind), resources_(claim.resources), agent_(membership().agent()) {
  claim.connection = thd != nullptr ? thd->thread_id : 0;
  if (agent_ != nullptr) membership().change([&] { id_ = agent_->claim(std::move(claim)); });
}

ClusterLock::~ClusterLock() {
  {
    const std::lock_guard lock(claimants_mutex);
    table_claimants.erase(this);
  }
  if (agent_ != nullptr) contain([this] { release(); });
}

void ClusterLock::release() {
  membership().change([this] { agent_->release(id_); });
  if (kind_ != ClaimKind::lock || !membership().is_current() || agent_ != membership().agent()) return;
  if (std::ranges::none_of(resources_, &servers::Resource::needs_members)) {
    membership().wait(kReleasePatience, [this] { return agent_->is_released(id_); });
    return;
  }
  const ClusterLock round(nullptr, {.kind = ClaimKind::publication});
  if (round.agent_ != agent_) return;
  membership().wait(kReleasePatience, [&] { return agent_->verdict(round.id_).state == ClaimState::granted; });
}

void ClusterLock::give_up() {
  if (!is_lost()) membership().change([this] { agent_->give_up(id_); });
}

servers::Verdict ClusterLock::verdict() const {
  servers::Verdict verdict{id_, ClaimState::refused, Error::fenced};
  if (agent_ == nullptr || agent_ != membership().agent()) return verdict;
  membership().wait(0, [&] { return verdict = agent_->verdict(id_), true; });
  return verdict;
}

// A killed statement still gets a lock that is free: it may need one to clean up.
Failure ClusterLock::await(Time timeout, const char* stage) {
  if (agent_ == nullptr) return {Error::fenced, {}};
  if (thd_ != nullptr && std::ranges::count(resources_, servers::Space::table, &servers::Resource::space) != 0) {
    const std::lock_guard lock(claimants_mutex);
    table_claimants[this] = thd_->thread_id;
  }
  const LockWait shown(thd_, stage);
  const Time began = os::monotonic_now();
  Time next_search = kSecond;
  int sightings = 0;
  for (servers::Verdict last;;) {
    membership().wait(kClaimLook, [&] {
      const ClaimState before = std::exchange(last, agent_->verdict(id_)).state;
      return last.state != before;
    });
    if (agent_ != membership().agent()) return {Error::fenced, {}};
    if (last.state == ClaimState::granted) return {};
    if (last.state == ClaimState::refused) return {last.error, last.reason};
    if (Failure f = membership().await_current(thd_)) return f;
    const Time waited = os::monotonic_now() - began;
    if (last.state != ClaimState::blocked && waited < kUndecidedIsBlocked) continue;
    if (shown.is_killed()) return {Error::cancelled, {}};
    if (waited >= timeout)
      return {Error::row_locked, "it waited for " + (last.reason.empty() ? "the cluster" : last.reason)};
    if (waited < next_search) continue;
    const bool is_backup = stage != nullptr && std::string_view(stage) == kBackupLockStage;
    sightings = waits_here_for(last.connection, thd_, is_backup) ? sightings + 1 : 0;
    if (sightings == kSightingsOfDeadlock) return {Error::deadlock, {}};
    if (sightings == 0) next_search = waited + kSecond;
  }
}

Result<std::unique_ptr<ClusterLock>> ClusterLock::take(THD* thd, Resources resources) {
  if (!membership().is_active()) return std::unique_ptr<ClusterLock>();
  if (Failure f = membership().await_current(thd)) return f;
  auto lock = std::make_unique<ClusterLock>(thd, servers::Claim{.resources = std::move(resources)});
  if (Failure f = lock->await(metadata_lock_timeout(*thd), kMetadataLockStage)) return f;
  return lock;
}

Result<servers::Verdict> ClusterLock::ask(THD* thd, Resources resources) {
  if (Failure f = membership().await_current(thd)) return f;
  ClusterLock question(thd, {.kind = ClaimKind::question, .resources = std::move(resources)});
  Failure failure = question.await(0, thd->proc_info);
  servers::Verdict verdict = question.verdict();
  if (failure && verdict.state != ClaimState::blocked) return failure;
  return verdict;
}

Intention::Intention(const THD& thd, ClusterLock::Resources resources)
    : connection_(thd.thread_id), resources_(std::move(resources)) {
  const std::lock_guard lock(intentions_mutex);
  intentions.insert(this);
}

Intention::~Intention() {
  const std::lock_guard lock(intentions_mutex);
  intentions.erase(this);
}

bool Intention::concerns(const ClusterLock& lock) {
  const std::lock_guard guard(intentions_mutex);
  return std::ranges::any_of(intentions, [&](const Intention* other) {
    return std::ranges::any_of(other->resources_, [&](const servers::Resource& table) {
      return has_table(lock.resources(), table) && !has_claimed(other->connection_, table);
    });
  });
}

void Intention::await_claim(const ClusterLock& lock) {
  constexpr ulong kLookMicroseconds = 1000;
  for (const Time end = os::monotonic_now() + kSecond; concerns(lock) && os::monotonic_now() < end;)
    my_sleep(kLookMicroseconds);
}

Failure publish(THD* thd, Changed what) {
  if (!membership().is_active()) return {};
  if (thd != nullptr && membership().ends_waits_of(*thd))
    return {Error::unreachable, "this server " + membership().trouble()};
  const LockWait shown(thd, "Waiting for the other servers");
  ClusterLock round(nullptr, {.kind = ClaimKind::publication,
                              .version = dictionary().catalog_version(),
                              .has_objects = what == Changed::objects});
  return round.await(3 * meta::kLeaseMax, nullptr);
}

bool has_claimed(my_thread_id connection, const servers::Resource& table) {
  const std::lock_guard lock(claimants_mutex);
  return std::ranges::any_of(table_claimants, [&](const auto& claimant) {
    return claimant.second == connection && has_table(claimant.first->resources(), table);
  });
}

}  // namespace ndb::mariadb
