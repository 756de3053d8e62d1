// Opens a snapshot on a primary and one on its replica, at the same position of the primary's binary log.
//
//   primary                         replica
//      |                               | stops applying
//      | snapshot, and its position -->| applies up to there, and stops
//      |                               | snapshot
//      |                               | goes on
#pragma once
#include <set>

#include "channel.h"
#include "replica_keeper.h"

namespace ndb::compare {

class Aligner {
 public:
  Aligner(Session& primary, Session& replica, const Login& replica_login, std::chrono::seconds timeout);

  // Nothing: somebody has stopped the replica, and it stays so. Throws if the time is up. Call it once.
  std::optional<LogPosition> align();

 private:
  using Gtids = std::set<std::string>;

  std::optional<LogPosition> pause_and_align();
  // Each returns nothing if the replica has applied a transaction that the primary had yet to commit.
  std::optional<LogPosition> try_by_offset();
  std::optional<LogPosition> try_by_gtids();

  LogPosition stop_and_open_snapshot(const std::string& threads);
  LogPosition finish_applying();
  void await_offset(const LogPosition& wanted);
  void await_gtids(const std::string& gtids);
  void wait_briefly(const std::string& trouble) const;

  Channel read_channel();
  Channel read_healthy_channel();
  bool has_parallel_domains(const Channel& channel);
  Gtids gtids_at(const LogPosition& position);
  bool are_equivalent(const LogPosition& first, const LogPosition& second);

  Session& primary_;
  Session& replica_;
  const std::string primary_id_;
  const std::chrono::seconds timeout_;
  const std::chrono::steady_clock::time_point deadline_;
  ReplicaKeeper keeper_;
  std::string slave_;  // "SLAVE 'channel'"
};

}  // namespace ndb::compare
