// An SQL server's side of the protocol. It never waits, and knows nothing of MariaDB.
//
//   joining ──▶ member ──▶ serving ◀──▶ lapsed        member: it has a lease, but has carried out no round yet
//      ▲                                  │           lapsed: the renewal is late; its locks may still be its own
//      └──────────────────────────────────┘           the lease has ended: all its locks are refused with `fenced`
#pragma once
#include <deque>

#include "servers/node_watch.h"

namespace ndb::servers {

class Agent {
 public:
  // `self`: without token, time and length of the lease.
  Agent(meta::SqlServer self, std::uint64_t seed) : self_(std::move(self)), prng_(seed) {}

  // Call it when the machine has stepped, after each of the changes below, and at the time that it returns.
  // REQUIRES: the machine has a catalog.
  Time step(client::ClientMachine& machine, Time now);

  // ---- membership
  const meta::SqlServer& self() const { return self_; }
  LeaseId lease() const { return lease_; }
  // Until then, no change returns that the server has not applied.
  Time serves_until() const { return has_first_round_ && !leaves_ ? lease_end_ : 0; }
  NodeId unreachable_node() const { return watch_.unreachable(); }
  NodeId overdue_node() const { return watch_.overdue(); }
  void report_binlog_lag(std::uint64_t lag_ms) { probe_.binlog_lag_ms = lag_ms; }
  void mention(std::string notice) { probe_.notice = std::move(notice); }      // for `ndb-mgm check`
  void complain(std::string trouble) { probe_.trouble = std::move(trouble); }  // for `ndb-mgm why`
  void report_stranding(std::string reason) { probe_.stranded = {name_of(self_), std::move(reason)}; }  // empty: none
  const std::vector<Address>& management_servers() const { return watch_.management(); }  // empty: not known
  void leave();
  bool has_left() const { return leaves_ && self_.token == 0; }

  // ---- its own claims
  ClaimId claim(Claim claim);  // it gets its id here
  Verdict verdict(ClaimId id) const;
  void release(ClaimId id);
  void give_up(ClaimId id);  // others may have it, but its verdict stays until release(): `fenced`
  bool is_released(ClaimId id) const { return !releases_.contains(id); }  // the registrar knows

  // ---- those of others. The numbers of a duty only grow, whoever the registrar is.
  const Round& duty() const { return duty_; }
  // It has applied the changes of that duty, and holds its locks, but for those of the blockers.
  void fulfil(std::uint64_t duty, std::vector<Blocker> blockers);
  bool has_fulfilled(std::uint64_t duty) const;  // or it no longer has to

 private:
  struct Own {
    Claim claim;
    Verdict verdict{};
    Version ended = 0;  // Orders::ended of the grant
  };
  struct Stream {
    Version term = 0;
    std::uint64_t number = 0, sequence = 0;
    std::deque<client::CallId> calls{};
    std::map<std::uint64_t, Time> sent{};  // by sequence
    std::set<ClaimId> unsent{};
  };
  void take_answers(client::ClientMachine& machine, Time now);
  void obey(const Orders& orders);
  void take_round(const Round& round);
  void begin_stream(client::ClientMachine& machine);
  void lose_lease();
  void forget_rounds();
  void report(client::ClientMachine& machine, Time now);

  meta::SqlServer self_;
  Prng prng_;
  NodeWatch watch_;
  Probe probe_;
  Stream stream_;
  Time next_stream_ = 0, reported_ = 0;
  bool has_news_ = false;

  LeaseId lease_ = 0;
  Time lease_end_ = 0;
  bool has_first_round_ = false, leaves_ = false;

  std::map<ClaimId, Own> claims_;
  std::map<ClaimId, std::uint64_t> releases_;  // with the sequence of their report; 0 = not sent
  ClaimId last_claim_ = 0;

  Round duty_;
  std::map<std::uint64_t, std::uint64_t> rounds_;  // of this term and lease, by duty
  std::optional<std::uint64_t> objects_;           // of the last one
  std::uint64_t fulfilled_round_ = 0;
  std::vector<Blocker> blockers_;
};

}  // namespace ndb::servers
