// The registrar's decisions about claims. It knows no leases and no links.
//
//   queued ──▶ gathering ──▶ granted        gathering: a round asks the other members to hold the locks
//                │   ▲
//                ▼   │                      yielding: not all could in time, perhaps because of a cycle through row
//               yielding                    locks. All let go, and the next attempt has twice the patience
//
// A claim that closes a cycle of known waits is refused with `deadlock`.
#pragma once
#include "meta/catalog.h"
#include "servers/lock_queues.h"

namespace ndb::servers {

inline constexpr Claimant kJobs = ~Claimant{0};  // its claims skip the queues: the job's statement holds the table

class LockManager {
 public:
  void add_member(LeaseId member, std::string name);
  void remove_member(LeaseId member);  // with its claims
  void acknowledge(LeaseId member, std::uint64_t round, std::vector<Blocker> blockers);

  void claim(Time now, Claimant claimant, const Claim& claim);  // a known one gets its verdict again
  void refuse(Claimant claimant, ClaimId claim, const Failure& failure);
  void release(Claimant claimant, ClaimId claim);
  void keep_only(Claimant claimant, const std::set<ClaimId>& claims);
  std::vector<const Claim*> named_locks_of(Claimant claimant) const;  // that are granted
  void revoke(Claimant claimant, ClaimId claim);  // it stays until its claimant has heard that, and releases it
  std::size_t claims_of(Claimant claimant) const;
  bool is_changing(const Owner& owner) const;  // it claims the right to change definitions
  bool is_granted(Claimant claimant, ClaimId claim) const;
  bool is_wanted(const Resource& resource) const { return queues_.is_wanted(resource); }

  void begin_round(Version version);
  // `taken_names`: the named locks in the catalog, with their holders' connections.
  void decide(Time now, Version version, const std::map<std::string, std::uint64_t>& taken_names);
  std::vector<Verdict> take_verdicts(Claimant claimant);  // at most kNewsMax
  std::uint64_t round() const { return round_.number; }
  Round round_for(LeaseId member) const;
  std::vector<std::string> waits() const;  // a sentence for each blocked change
  struct LongHold {
    bool stops_all = false;  // writers of the cluster
    std::string sentence;
  };
  std::vector<LongHold> long_holds(Time now) const;

 private:
  enum class Stage : std::uint8_t { queued, gathering, yielding, granted, ended };
  struct Entry {
    Claim claim;
    Owner owner;
    Stage stage = Stage::queued;
    Time since = 0;  // of the stage
    Time patience = kSecond;
    Time in_cycle_since = kNever;
    std::uint64_t round = 0;
    Verdict verdict{};
    std::vector<Owner> awaited{};
  };
  struct Member {
    std::string name;
    std::uint64_t round = 0;
    std::vector<Blocker> blockers{};
  };
  using Ticket = LockQueues::Ticket;

  void leave_queue(Time now, Ticket ticket, const std::map<std::string, std::uint64_t>& taken_names);
  void gather(Time now, Ticket ticket);
  void enter(Time now, Ticket ticket, Stage stage);
  void end(Ticket ticket, Verdict verdict);
  void tell(Entry& entry, Verdict verdict);
  Verdict blocked_by(const Owner& owner) const;
  bool is_in_cycle(const Entry& entry) const;
  bool has_room_for(const Claim& claim) const;
  std::string name_of(const Owner& owner) const;

  LockQueues queues_;
  std::map<Ticket, Entry> entries_;
  std::map<Claimant, std::map<ClaimId, Ticket>> tickets_;
  std::set<Ticket> undecided_;
  std::set<Ticket> ordered_;  // the members hold their locks, or try to
  std::map<LeaseId, Member> members_;
  std::map<Claimant, std::map<ClaimId, Verdict>> verdicts_;  // not taken yet
  Round round_;
};

}  // namespace ndb::servers
