// The metadata log: Raft (libraft 0.15) behind an interface in which raft is invisible. One member a process.
//
// Log is a plain object inside a machine: its inputs are time, messages and completed stores, and it leaves its output
// in vectors that the owner drains after each call. It has no clock and no randomness of its own. Durable state is kept
// by a Store (SQLite in lib/os, memory with faults in lib/sim).
#pragma once
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/errors.h"
#include "base/ids.h"
#include "log/store.h"

namespace ndb::log {

enum class Role : std::uint8_t { standby = 0, voter = 1, spare = 2 };  // standby receives the log without a vote

struct MemberInfo {
  std::uint64_t raft_id = 0;
  Role role = Role::spare;
};

class Log {
 public:
  struct Applied {
    std::uint64_t index = 0;
    std::string data;  // as proposed: an encoded Command. Raft's own entries do not appear; indices may skip.
  };
  struct Send {
    std::uint64_t to_raft_id = 0;
    std::string bytes;
  };

  // seed: randomness of election time-outs.
  Log(Store& store, std::uint64_t raft_id, std::uint64_t seed);
  ~Log();
  Log(const Log&) = delete;
  Log& operator=(const Log&) = delete;

  // Once, before start(), on the first voter of a new cluster.
  Failure bootstrap();
  const Store::State& load();  // ahead of start(), which then need not read the store
  Failure start(Time now);     // loads the store; `restored` may be filled
  // Before start: the number of entries between snapshots, and the number kept before one (at least 1).
  void set_snapshots(std::uint32_t threshold, std::uint32_t trailing);
  void tick(Time now);  // call when next_tick() says
  Time next_tick() const;
  void receive(Time now, std::uint64_t from_raft_id, Bytes message);
  void stored(Time now, std::uint64_t tag, int status);
  // The link to this member broke. If it leads, its process is probably dead: an election begins soon instead of within
  // kMetaElection. Members that still hear the leader refuse their votes, so a broken link alone does not depose it.
  void lost(Time now, std::uint64_t raft_id);

  // Before start(): another member has applied the entry with this index. No member whose log ends earlier gets this
  // one's vote, nor does it ask for votes with such a log. Raft ensures that by itself, unless a majority has forgotten
  // entries: their files were put back from old copies.
  void know_committed(std::uint64_t index);

  // A reluctant member begins elections later than the others, and so leads only when none of them can.
  void set_reluctant(bool reluctant);

  bool leader() const;
  std::uint64_t leader_raft_id() const;  // 0 = unknown
  std::uint64_t raft_id() const;
  std::uint64_t term() const;
  std::uint64_t last_applied() const;
  std::uint64_t commit_index() const;
  std::uint64_t last_index() const;     // of all entries here, committed or not
  std::uint64_t last_term() const;      // of that entry
  std::uint64_t store_awaited() const;  // the tag of the oldest order that the store has not completed; 0 = none
  // The store failed, or a peer's log contradicts what is committed here: this member has stopped working and its
  // process has to stop. Returns the reason.
  const Failure& failure() const;
  // Only on the leader; false = not the leader any more or busy, try again. Success shows as an Applied with this data.
  bool propose(Time now, std::string data);
  // Membership (leader only, one change at a time; false = refused or busy, try again later).
  std::vector<MemberInfo> members() const;
  bool change_pending() const;
  bool add(Time now, std::uint64_t raft_id);  // as a spare
  bool assign(Time now, std::uint64_t raft_id, Role role);
  bool remove(Time now, std::uint64_t raft_id);
  bool transfer(Time now, std::uint64_t raft_id);  // hand leadership over
  // force_quorum() for a running member without a leader: it becomes the only voter, in a term far beyond `term`, and
  // `standbys` receive its log. False: busy, or its log lacks an entry that is known to be committed.
  bool vote_alone(Time now, std::uint64_t term, const std::vector<std::uint64_t>& standbys);
  // On the leader: a voter that has stored every entry, if a majority has without this member; 0 = none.
  std::uint64_t successor() const;

  // --- results, drained by the owner after every call above
  std::vector<Send> sends;
  std::deque<Applied> applied;  // in order, each exactly once since start
  Blob restored;                // a snapshot replaced everything: an encoded catalog (comes before `applied`)
  std::uint64_t restored_index = 0;
  // Encodes a snapshot for the log; called during another call when the log has grown. It must be the catalog as of
  // last_applied(), so the owner first applies what is in `applied`. An empty answer means "not now".
  // Set once before start; null = never.
  Blob (*encode_snapshot)(void* owner) = nullptr;
  // Called for every entry before it is handed to the store; null = never. True: the process counts as dead, and
  // nothing is stored (base/fault.h).
  bool (*appending)(void* owner, Bytes data) = nullptr;
  void* owner = nullptr;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

// Makes the owner of a store, which must not be in use, the only member of its log. Entries that it lacks are lost.
Failure force_quorum(Store& store);

}  // namespace ndb::log
