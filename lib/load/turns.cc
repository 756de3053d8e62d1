#include "load/turns.h"

#include "base/check.h"

namespace ndb::loading {

bool Turns::enter(Row row, std::span<const std::uint64_t> keys) {
  std::uint32_t blocked = 0;
  for (const std::uint64_t key : keys) {
    std::uint8_t& place = going_[place_of(key)];
    if (place == 0) {
      place = 1;
      continue;
    }
    place |= kContested;
    Queue& q = queues_[place_of(key)];
    if (q.any_taken && q.taken == key && place != (kContested | kGoingMax)) {
      place++;
    } else {
      q.rows.emplace_back(row, key);
      blocked++;
    }
  }
  if (blocked > 0) blocked_[row] = blocked;
  return blocked == 0;
}

void Turns::admit(std::uint8_t& place, Row row, std::vector<Row>* free) {
  place++;
  const auto blocked = blocked_.find(row);
  if (--blocked->second > 0) return;
  free->push_back(row);
  blocked_.erase(blocked);
}

void Turns::leave(std::span<const std::uint64_t> keys, bool taken, std::vector<Row>* free) {
  for (const std::uint64_t key : keys) {
    std::uint8_t& place = going_[place_of(key)];
    NDB_CHECK((place & kGoingMax) != 0);
    place--;
    if ((place & kContested) == 0) continue;
    Queue& q = queues_[place_of(key)];
    if (taken) {
      q.taken = key;
      q.any_taken = true;
    }
    for (std::size_t i = 0; q.any_taken && i < q.rows.size() && place != (kContested | kGoingMax);) {
      if (q.rows[i].second != q.taken) {
        i++;
        continue;
      }
      admit(place, q.rows[i].first, free);
      q.rows.erase(q.rows.begin() + static_cast<std::ptrdiff_t>(i));
    }
    if (place == kContested && !q.rows.empty()) {
      admit(place, q.rows.front().first, free);
      q.rows.pop_front();
    }
    if (place != kContested) continue;
    queues_.erase(place_of(key));
    place = 0;
  }
}

}  // namespace ndb::loading
