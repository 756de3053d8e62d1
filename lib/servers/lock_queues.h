// The order of competing locks: one queue for each resource, in the order of arrival.
#pragma once
#include <map>
#include <set>

#include "servers/messages.h"

namespace ndb::servers {

using Claimant = std::uint64_t;  // a member's lease, or a number from kFirstGuest on
inline constexpr Claimant kFirstGuest = Claimant{1} << 63;

struct Owner {
  Claimant claimant = 0;
  std::uint64_t connection = 0;
  friend auto operator<=>(const Owner&, const Owner&) = default;
};

class LockQueues {
 public:
  using Ticket = std::uint64_t;  // later ones are greater

  Ticket enqueue(Owner owner, const std::vector<Resource>& resources);
  void admit(Ticket ticket);  // it is now in the way of earlier tickets, too
  void remove(Ticket ticket);
  // The owners that it has to wait for; those that are admitted come first.
  std::vector<Owner> rivals(Ticket ticket) const;
  bool is_wanted(const Resource& resource) const { return queues_.contains(key_of(resource)); }
  bool is_wanted_by(const Owner& owner, const Resource& resource) const;

 private:
  using Key = std::tuple<Space, std::string, std::string>;
  struct Request {
    Owner owner;
    std::map<Key, Mode> modes{};
    bool is_admitted = false;
  };
  static Key key_of(const Resource& resource);
  bool is_upgrade(const Request& request) const;

  std::map<Ticket, Request> requests_;
  std::map<Key, std::set<Ticket>> queues_;
  Ticket last_ = 0;
};

}  // namespace ndb::servers
