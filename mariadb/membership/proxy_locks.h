// The metadata locks that this server holds for the sessions of others, and for jobs.
//
// A lock that is not free at once gets a thread that waits for it. Such a request already keeps new statements out. So
// the lock counts as held as soon as the only sessions in its way are ones that the registrar orders (has_claimed()).
// They must not count as blockers: each may be waiting there for the very claim that wants this lock.
#pragma once
#include "server.h"

#include <map>

#include "servers/messages.h"

namespace ndb::mariadb {

class ProxyLocks {
 public:
  explicit ProxyLocks(THD* thd);  // the background session of the only thread that uses this object
  ~ProxyLocks();
  ProxyLocks(const ProxyLocks&) = delete;
  ProxyLocks& operator=(const ProxyLocks&) = delete;

  void keep_exactly(const std::vector<servers::Resource>& locks);  // it passes over those that are not of tables
  // One for each lock that is not held yet. Nothing: a request has not reached its queue; ask again.
  std::optional<std::vector<servers::Blocker>> blockers() const;
  bool has_surplus() const { return has_surplus_; }  // keep_exactly() wants another call soon

 private:
  class Proxy;

  THD* thd_;
  std::map<servers::Resource, std::unique_ptr<Proxy>> proxies_;
  bool has_surplus_ = false;
};

}  // namespace ndb::mariadb
