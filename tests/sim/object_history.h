// All statements on shared objects, and the states that a server may therefore use (I21).
#pragma once
#include <deque>

#include "objects/local.h"

namespace ndb::simtest {

class ObjectHistory {
 public:
  using State = std::optional<std::string>;  // nothing: there is no such object
  struct Change {
    enum class Outcome : std::uint8_t { uncommitted, unknown, made, refused };
    State state{};
    Time began = 0, returned = kNever;
    Outcome outcome = Outcome::uncommitted;
  };

  Change& begin(const objects::ObjectName& name, State state, Time now) {
    return changes_[name].emplace_back(Change{std::move(state), now});
  }

  // Some statement has begun to commit that state and has not failed, and none that began after its end has succeeded.
  bool allows(const objects::ObjectName& name, const State& state) {
    Time newest = 0;
    for (const Change& change : changes_[name]) {
      if (change.outcome == Change::Outcome::made) newest = change.began;
    }
    const auto explains = [&](const Change& change) {
      const bool may_hold = change.outcome == Change::Outcome::unknown || change.outcome == Change::Outcome::made;
      return change.state == state && may_hold && change.returned >= newest;
    };
    return (newest == 0 && !state) || std::ranges::any_of(changes_[name], explains);
  }

 private:
  std::map<objects::ObjectName, std::deque<Change>> changes_;
};

}  // namespace ndb::simtest
