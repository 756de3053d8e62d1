#include "servers/lock_queues.h"

#include "base/text.h"

namespace ndb::servers {
namespace {

bool are_compatible(Mode a, Mode b) { return a == b && (a == Mode::intent || a == Mode::shared); }

}  // namespace

LockQueues::Key LockQueues::key_of(const Resource& resource) {
  if (resource.space != Space::table) return {resource.space, {}, resource.name};
  return {resource.space, lowered(resource.database), lowered(resource.name)};
}

LockQueues::Ticket LockQueues::enqueue(Owner owner, const std::vector<Resource>& resources) {
  Request& request = requests_[++last_] = {owner};
  for (const Resource& resource : resources) {
    const auto entry = request.modes.try_emplace(key_of(resource), resource.mode).first;
    if (entry->second != resource.mode) entry->second = Mode::exclusive;
    queues_[entry->first].insert(last_);
  }
  return last_;
}

void LockQueues::admit(Ticket ticket) { requests_.at(ticket).is_admitted = true; }

void LockQueues::remove(Ticket ticket) {
  for (const auto& [key, mode] : requests_.at(ticket).modes) {
    const auto queue = queues_.find(key);
    queue->second.erase(ticket);
    if (queue->second.empty()) queues_.erase(queue);
  }
  requests_.erase(ticket);
}

bool LockQueues::is_wanted_by(const Owner& owner, const Resource& resource) const {
  const auto queue = queues_.find(key_of(resource));
  if (queue == queues_.end()) return false;
  return std::ranges::any_of(queue->second, [&](Ticket t) { return requests_.at(t).owner == owner; });
}

// Those that wait in front of it may be waiting for its owner.
bool LockQueues::is_upgrade(const Request& request) const {
  const auto is_own = [&](Ticket t) { return requests_.at(t).is_admitted && requests_.at(t).owner == request.owner; };
  return std::ranges::any_of(request.modes,
                             [&](const auto& wanted) { return std::ranges::any_of(queues_.at(wanted.first), is_own); });
}

std::vector<Owner> LockQueues::rivals(Ticket ticket) const {
  const Request& request = requests_.at(ticket);
  const bool overtakes = is_upgrade(request);
  // As in MariaDB, a change that waits for a backup's lock keeps nobody else waiting.
  const Key right = key_of(Resource::right_to_change());
  const auto is_backup = [&](Ticket t) {
    return requests_.at(t).is_admitted && requests_.at(t).modes.at(right) == Mode::shared;
  };
  const bool has_backup = queues_.contains(right) && std::ranges::any_of(queues_.at(right), is_backup);
  std::set<Owner> holders, waiters;
  for (const auto& [key, mode] : request.modes) {
    for (const Ticket other : queues_.at(key)) {
      const Request& rival = requests_.at(other);
      if (rival.owner == request.owner || are_compatible(mode, rival.modes.at(key))) continue;
      if (rival.is_admitted) holders.insert(rival.owner);
      if (has_backup && rival.modes.contains(right)) continue;
      if (!rival.is_admitted && other < ticket && !overtakes) waiters.insert(rival.owner);
    }
  }
  std::vector<Owner> all(holders.begin(), holders.end());
  all.insert(all.end(), waiters.begin(), waiters.end());
  return all;
}

}  // namespace ndb::servers
