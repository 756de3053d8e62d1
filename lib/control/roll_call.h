// Continues the metadata log when management servers have forgotten so many votes that no majority is left.
//
// A server without its files is a new member with a new raft id, so it never votes as the one that it was. Usually the
// other voters then remove that one. If they are too few, every process without a leader tells the others where its log
// ends. One of them makes itself the only voter, and then gives the votes back as any leader does, provided that:
//
//  * every management server answers, so a voter that does not answer is gone, and not just cut off;
//  * every data node that has ever joined answers under the raft id that it joined with, so no node has acted on an
//    entry that is missing from all these logs;
//  * the voters that answer are no majority, so no log can grow meanwhile; and
//  * its own log is the most up to date (Raft, 3.6.1), so it holds whatever any of them has applied.
//
// An entry that only the forgetful servers had is lost. No data node has seen it, so no row depends on it.
// If a data node is missing, nothing happens until it returns, or until an operator uses `ndb-node --force-quorum`.
#pragma once
#include <cstdint>
#include <map>

#include "control/member.h"
#include "control/peers.h"
#include "env/machine.h"

namespace ndb::control {

class RollCall {
 public:
  // Whether this message between members is an answer to the roll call.
  static bool is_answer(Bytes message);
  void on_answer(Time now, std::uint64_t from_raft_id, Bytes message);
  void step(Time now, Member& member, const Peers& peers, env::Outbox& out);  // after each tick of the member

 private:
  struct Answer {
    std::uint64_t term = 0, last_term = 0, last_index = 0;
    Time heard = 0;
  };
  static void answer(Member& member, const Peers& peers);
  bool all_answer(const Member& member, const Peers& peers) const;
  bool is_chosen(const Member& member) const;

  std::map<std::uint64_t, Answer> answers_;  // by raft id; only recent ones
  Time next_ = kNever;                       // kNever: the log has a leader
};

}  // namespace ndb::control
