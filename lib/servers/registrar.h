// One term of the registrar: it admits SQL servers, renews and ends their leases, and carries their claims to the
// LockManager. Only the list of members is in the catalog. So a term begins with a *grace period*, in which nothing is
// granted until each member has named its claims again, or has lost its lease.
#pragma once
#include <optional>

#include "env/machine.h"
#include "servers/lock_manager.h"
#include "wire/activity.h"

namespace ndb::servers {

struct Caller {
  env::LinkId link = 0;
  std::uint64_t session = 0;
  std::uint32_t request = 0;
};

class Registrar {
 public:
  // The data node.
  class Host {
   public:
    virtual void answer(const Caller& caller, const Result<std::string>& answer) = 0;
    virtual void tell_guest(NodeId guest, const GuestVerdicts& verdicts) = 0;
    virtual void propose(const meta::ChangeSqlServers& change) = 0;  // unless the same one is under way
    virtual Failure check_rights(const Caller& caller, const Claim& claim) const = 0;
    virtual std::map<std::string, std::uint64_t> taken_names() const = 0;  // LockManager::decide()
    virtual Time lease_length() const = 0;

   protected:
    ~Host() = default;
  };

  Registrar(Host& host, std::shared_ptr<const meta::Catalog> catalog);

  Version term() const { return catalog_->sql_servers.term; }
  void on_catalog(std::shared_ptr<const meta::Catalog> catalog);  // REQUIRES: it is of this term
  void on_report(const Caller& caller, Report report);
  void on_guest(NodeId guest, const GuestClaims& claims);
  // After each of these calls, and with every limits::kBeat. REQUIRES: the node's own lease is valid.
  void step(Time now);

  Failure check_name_is_free(const std::string& name) const;  // for a named lock in the catalog
  std::vector<NamedLocks::Item> named_locks(std::size_t most) const;
  std::vector<NamedLocks::Item> kill(const wire::Kill& order);  // returns those that it concerns
  std::vector<std::string> waits() const { return locks_.waits(); }
  std::vector<LockManager::LongHold> long_holds() const { return locks_.long_holds(clock_); }

 private:
  struct Stream {
    std::uint64_t number = 0, sequence = 0;
    std::vector<Caller> unanswered{};
    std::optional<std::set<ClaimId>> named{std::in_place};  // nothing: it is complete
    std::uint64_t sent_round = 0;
    bool wants_answer = true;
    bool is_renewed = false;  // by the last report
  };
  struct Lease {
    Time expires = 0;
    Time owes_since = kNever;  // an acknowledgement
    std::uint64_t round = 0;   // the last one
    bool has_reclaimed = false;
    std::uint64_t session = 0;  // of its agent's connection
    Stream stream{};
  };

  void admit(const meta::SqlServer& server);
  void take_claims(LeaseId id, const Caller& caller, const Report& report);
  void follow_jobs();
  void decide();
  void answer(LeaseId id, Lease& lease);
  void serve_guests();
  Time length_of(LeaseId id) const { return catalog_->sql_servers.members.at(id).lease_ms * kMillisecond; }
  Time expiry_of(LeaseId id) const;
  bool is_in_grace() const;

  Host& host_;
  std::shared_ptr<const meta::Catalog> catalog_;
  LockManager locks_;
  std::map<LeaseId, Lease> leases_;
  std::map<NodeId, Time> guests_;  // when each was heard last
  std::set<ClaimId> jobs_;
  // It stands still while the node does not serve, since renewals may be waiting for it.
  Time clock_ = 0;
  Time stepped_ = kNever;
};

}  // namespace ndb::servers
