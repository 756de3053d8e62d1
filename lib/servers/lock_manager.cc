#include "servers/lock_manager.h"

#include "base/probe.h"
#include "base/text.h"
#include "meta/names.h"

namespace ndb::servers {
namespace {

using State = Verdict::State;

constexpr Time kLongestAttempt = 32 * kSecond;
constexpr Time kYieldFor = 20 * kMillisecond;
constexpr Time kCycleIsCertain = 300 * kMillisecond;  // a member reports its blockers a little late
constexpr Time kSilenceIsObstacle = 3 * kSecond;

bool needs_members(const Claim& claim) { return std::ranges::any_of(claim.resources, &Resource::needs_members); }

bool is_named(const Claim& claim) { return !claim.resources.empty() && claim.resources.front().space == Space::name; }

bool closes_gate(const Claim& claim) { return std::ranges::any_of(claim.resources, &Resource::is_gate); }

std::string subject_of(const Claim& claim) {
  const auto lock = std::ranges::find(claim.resources, Space::table, &Resource::space);
  if (lock == claim.resources.end()) return needs_members(claim) ? "the global read lock" : "to change definitions";
  if (lock->is_gate()) return fmt::format("the children of table '{}' to have no writers", lock->name);
  if (lock->name.empty()) return fmt::format("a metadata lock on database '{}'", lock->database);
  return fmt::format("a metadata lock on table '{}'", meta::full_name(lock->database, lock->name));
}

}  // namespace

// ---- members

void LockManager::add_member(LeaseId member, std::string name) { members_[member] = {std::move(name)}; }

// It may have changed objects without publishing them.
void LockManager::remove_member(LeaseId member) {
  keep_only(member, {});
  members_.erase(member);
  round_.objects++;
  begin_round(0);
}

void LockManager::acknowledge(LeaseId member, std::uint64_t round, std::vector<Blocker> blockers) {
  Member& m = members_.at(member);
  if (round < m.round || round > round_.number) return;
  m.round = round;
  m.blockers = std::move(blockers);
}

void LockManager::begin_round(Version version) {
  round_.number++;
  round_.version = std::max(round_.version, version);
}

Round LockManager::round_for(LeaseId member) const {
  std::set<Resource> locks;
  for (const Ticket ticket : ordered_) {
    const Entry& entry = entries_.at(ticket);
    if (entry.owner.claimant == member && !closes_gate(entry.claim)) continue;
    std::ranges::copy_if(entry.claim.resources, std::inserter(locks, locks.end()), &Resource::needs_members);
  }
  Round round = round_;
  round.locks.assign(locks.begin(), locks.end());
  return round;
}

// ---- claims

void LockManager::claim(Time now, Claimant claimant, const Claim& claim) {
  Ticket& ticket = tickets_[claimant][claim.id];
  if (ticket != 0) {
    verdicts_[claimant][claim.id] = entries_.at(ticket).verdict;
    return;
  }
  const Owner owner{claimant, claim.connection};
  ticket = queues_.enqueue(owner, claimant == kJobs ? std::vector<Resource>() : claim.resources);
  entries_[ticket] = {.claim = claim, .owner = owner, .since = now, .verdict = {claim.id}};
  undecided_.insert(ticket);
  if (!claim.is_granted || !has_room_for(claim)) return;
  NDB_PROBE("servers.lock_is_reclaimed");
  if (needs_members(claim)) enter(now, ticket, Stage::gathering);
  enter(now, ticket, Stage::granted);
}

void LockManager::refuse(Claimant claimant, ClaimId claim, const Failure& failure) {
  verdicts_[claimant][claim] = {claim, State::refused, failure.error, 0, failure.text};
}

void LockManager::release(Claimant claimant, ClaimId claim) {
  const auto found = tickets_[claimant].extract(claim);
  if (found.empty()) return;
  const Ticket ticket = found.mapped();
  if (entries_.at(ticket).stage != Stage::ended) end(ticket, {});
  entries_.erase(ticket);
  verdicts_[claimant].erase(claim);
}

void LockManager::keep_only(Claimant claimant, const std::set<ClaimId>& claims) {
  for (const auto& [claim, ticket] : std::map(tickets_[claimant])) {
    if (!claims.contains(claim)) release(claimant, claim);
  }
  if (!claims.empty()) return;
  tickets_.erase(claimant);
  verdicts_.erase(claimant);
}

std::vector<const Claim*> LockManager::named_locks_of(Claimant claimant) const {
  std::vector<const Claim*> named;
  if (!tickets_.contains(claimant)) return named;
  for (const auto& [id, ticket] : tickets_.at(claimant)) {
    const Entry& entry = entries_.at(ticket);
    if (entry.stage == Stage::granted && is_named(entry.claim)) named.push_back(&entry.claim);
  }
  return named;
}

void LockManager::revoke(Claimant claimant, ClaimId claim) {
  tell(entries_.at(tickets_.at(claimant).at(claim)), {0, State::refused, Error::fenced});
}

bool LockManager::is_changing(const Owner& owner) const {
  return queues_.is_wanted_by(owner, Resource::right_to_change());
}

std::size_t LockManager::claims_of(Claimant claimant) const {
  const auto found = tickets_.find(claimant);
  return found == tickets_.end() ? 0 : found->second.size();
}

bool LockManager::is_granted(Claimant claimant, ClaimId claim) const {
  return entries_.at(tickets_.at(claimant).at(claim)).stage == Stage::granted;
}

std::vector<Verdict> LockManager::take_verdicts(Claimant claimant) {
  std::vector<Verdict> taken;
  const auto found = verdicts_.find(claimant);
  if (found == verdicts_.end()) return taken;
  auto& news = found->second;
  while (!news.empty() && taken.size() < kNewsMax) taken.push_back(std::move(news.extract(news.begin()).mapped()));
  return taken;
}

// ---- decisions

void LockManager::decide(Time now, Version version, const std::map<std::string, std::uint64_t>& taken_names) {
  for (const Ticket ticket : std::set(undecided_)) {
    Entry& entry = entries_.at(ticket);
    entry.awaited.clear();
    if (entry.claim.version > version) continue;
    if (entry.stage == Stage::queued) leave_queue(now, ticket, taken_names);
    if (entry.stage == Stage::gathering || entry.stage == Stage::yielding) gather(now, ticket);
  }
  for (const Ticket ticket : std::vector(undecided_.rbegin(), undecided_.rend())) {
    Entry& entry = entries_.at(ticket);
    const bool is_suspect = entry.owner.claimant != kJobs && is_in_cycle(entry);
    entry.in_cycle_since = is_suspect ? std::min(entry.in_cycle_since, now) : kNever;
    if (!is_suspect || now - entry.in_cycle_since < kCycleIsCertain) continue;
    NDB_PROBE("servers.claim_closes_cycle");
    end(ticket, {0, State::refused, Error::deadlock});
  }
}

void LockManager::leave_queue(Time now, Ticket ticket, const std::map<std::string, std::uint64_t>& taken_names) {
  Entry& entry = entries_.at(ticket);
  const Claim& claim = entry.claim;
  entry.awaited = queues_.rivals(ticket);
  for (const Resource& resource : claim.resources) {
    if (resource.space != Space::name || !taken_names.contains(resource.name)) continue;
    entry.awaited.insert(entry.awaited.begin(), {0, taken_names.at(resource.name)});
  }
  const bool is_free = entry.awaited.empty();
  if (claim.kind == Claim::Kind::question) {
    for (const auto& [job, its_ticket] : tickets_[kJobs]) {
      const Entry& of_job = entries_.at(its_ticket);
      if (of_job.claim.resources == claim.resources && of_job.verdict.state == State::blocked)
        return end(ticket, of_job.verdict);
    }
    return end(ticket, is_free ? Verdict{0, State::granted} : blocked_by(entry.awaited.front()));
  }
  if (!is_free) return tell(entry, blocked_by(entry.awaited.front()));
  if (!has_room_for(claim)) return tell(entry, {0, State::blocked, Error::ok, 0, "room for more locks"});
  if (claim.has_objects) round_.objects++;
  const bool needs_round = claim.kind == Claim::Kind::publication || needs_members(claim);
  if (entry.verdict.state == State::blocked) tell(entry, {0, State::blocked, Error::ok, 0, "the other servers"});
  enter(now, ticket, needs_round ? Stage::gathering : Stage::granted);
}

void LockManager::gather(Time now, Ticket ticket) {
  Entry& entry = entries_.at(ticket);
  const Member* silent = nullptr;
  for (const auto& [lease, member] : members_) {
    if (lease == entry.owner.claimant && !closes_gate(entry.claim)) continue;
    if (member.round < entry.round) {
      silent = &member;
      continue;
    }
    for (const Blocker& blocker : member.blockers) {
      if (std::ranges::count(entry.claim.resources, blocker.lock) == 0) continue;
      if (queues_.is_wanted_by({lease, blocker.connection}, blocker.lock)) {  // the member's next report leaves it out
        silent = &member;
        continue;
      }
      entry.awaited.push_back({lease, blocker.connection});
      if (blocker.waits_for != 0) entry.awaited.push_back({lease, blocker.waits_for});
    }
  }
  const Time waited = now - entry.since;
  if (entry.stage == Stage::yielding) {
    if (silent == nullptr && waited >= kYieldFor) enter(now, ticket, Stage::gathering);
  } else if (!entry.awaited.empty()) {
    tell(entry, blocked_by(entry.awaited.front()));
    if (waited >= entry.patience) enter(now, ticket, Stage::yielding);
  } else if (silent == nullptr) {
    enter(now, ticket, Stage::granted);
  } else if (waited >= kSilenceIsObstacle) {
    tell(entry, {0, State::blocked, Error::ok, 0, silent->name + ", which does not answer"});
  }
}

void LockManager::enter(Time now, Ticket ticket, Stage stage) {
  Entry& entry = entries_.at(ticket);
  entry.stage = stage;
  entry.since = now;
  queues_.admit(ticket);
  if (stage == Stage::granted) {
    undecided_.erase(ticket);
    return tell(entry, {0, State::granted});
  }
  if (stage == Stage::yielding) {
    NDB_PROBE("servers.claim_yields");
    ordered_.erase(ticket);
    entry.patience = std::min(2 * entry.patience, kLongestAttempt);
  } else if (needs_members(entry.claim)) {
    ordered_.insert(ticket);
  }
  begin_round(entry.claim.is_granted ? 0 : entry.claim.version);
  entry.round = round_.number;
}

void LockManager::end(Ticket ticket, Verdict verdict) {
  Entry& entry = entries_.at(ticket);
  entry.stage = Stage::ended;
  queues_.remove(ticket);
  undecided_.erase(ticket);
  if (ordered_.erase(ticket) != 0) begin_round(0);
  tell(entry, std::move(verdict));
}

void LockManager::tell(Entry& entry, Verdict verdict) {
  verdict.claim = entry.claim.id;
  if (verdict == entry.verdict) return;
  entry.verdict = verdict;
  verdicts_[entry.owner.claimant][entry.claim.id] = std::move(verdict);
}

bool LockManager::is_in_cycle(const Entry& entry) const {
  std::set<Owner> seen;
  for (std::vector<Owner> next = entry.awaited; !next.empty();) {
    const Owner owner = next.back();
    next.pop_back();
    if (owner == entry.owner) return true;
    if (!seen.insert(owner).second) continue;
    for (const Ticket ticket : undecided_) {
      const Entry& other = entries_.at(ticket);
      if (other.owner == owner) next.insert(next.end(), other.awaited.begin(), other.awaited.end());
    }
  }
  return false;
}

// A round must fit into its message, also when the yielding claims return.
bool LockManager::has_room_for(const Claim& claim) const {
  if (!needs_members(claim)) return true;
  std::size_t locks = claim.resources.size();
  for (const Ticket ticket : ordered_) locks += entries_.at(ticket).claim.resources.size();
  for (const Ticket ticket : undecided_) {
    if (entries_.at(ticket).stage == Stage::yielding) locks += entries_.at(ticket).claim.resources.size();
  }
  return locks <= kResourcesMax;
}

// ---- for people

std::string LockManager::name_of(const Owner& owner) const {
  if (owner.claimant == kJobs) return fmt::format("job {}", owner.connection);
  const auto member = members_.find(owner.claimant);
  if (member == members_.end()) return "another client";
  if (owner.connection == 0) return member->second.name;
  return fmt::format("connection {} of {}", owner.connection, member->second.name);
}

Verdict LockManager::blocked_by(const Owner& owner) const {
  return {0, State::blocked, Error::ok, owner.connection, name_of(owner)};
}

std::vector<std::string> LockManager::waits() const {
  std::vector<std::string> sentences;
  for (const Ticket ticket : undecided_) {
    const Entry& entry = entries_.at(ticket);
    if (entry.verdict.state != State::blocked) continue;
    if (is_named(entry.claim)) continue;
    sentences.push_back(fmt::format("{} wants {}, and waits for {}", name_of(entry.owner), subject_of(entry.claim),
                                    entry.verdict.reason));
  }
  return sentences;
}

std::vector<LockManager::LongHold> LockManager::long_holds(Time now) const {
  constexpr Time kLong = 10 * kSecond;
  const auto stops_writers = [](const Resource& r) { return r.space == Space::table && r.mode >= Mode::shared; };
  std::vector<LongHold> holds;
  for (const Ticket ticket : ordered_) {
    const Entry& entry = entries_.at(ticket);
    if (entry.stage != Stage::granted || entry.owner.claimant == kJobs || now - entry.since < kLong) continue;
    const bool stops_all = std::ranges::count(entry.claim.resources, Space::commits, &Resource::space) != 0;
    if (!stops_all && std::ranges::none_of(entry.claim.resources, stops_writers)) continue;
    holds.push_back({stops_all, fmt::format("{} has held {} for {} s, so writers wait", name_of(entry.owner),
                                            subject_of(entry.claim), (now - entry.since) / kSecond)});
  }
  return holds;
}

}  // namespace ndb::servers
