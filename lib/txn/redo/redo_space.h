// Free space in the redo ring (redo_marks.h), and the admission of writes by it.
//
// Each worker that is the primary of fragments replicated here is a *source* (this worker too) and may have its share
// of RedoMarks::under_way in its streams. A worker that runs low tells its sources to accept no new writes
// (Error::redo_full) until a checkpoint has freed space. Long before that, it tells them to pause planned work.
#pragma once
#include <set>
#include <utility>
#include <vector>

#include "txn/context.h"
#include "txn/redo/persistence.h"
#include "txn/replicas.h"

namespace ndb::txn {

class RedoSpace {
 public:
  static constexpr std::uint64_t kAny = UINT64_MAX;  // no bound: there is no log
  // Log overhead of a record, at most: the head of its entry and of a block.
  static constexpr std::uint64_t kEntryBytes = 84;
  // The record that ends an open transaction: a commit, an abort, a forget.
  static constexpr std::uint64_t kEndBytes = 256;

  RedoSpace(Context& context, const Persistence& persistence);

  // Whether a new record with so many bytes of changes may be appended to this stream. Not for changes that were
  // accepted already.
  Error admit(const Replica& r, std::size_t bytes) const;
  Error admit_piece(const Replica& r, std::size_t bytes) const;  // of changes that were admitted as a whole
  // The same for planned work. It gets half of a share at most, and nothing while a replica is short of room.
  Error admit_planned(const Replica& r, std::size_t bytes) const;
  bool has_room_for_planned() const;  // the same for work whose streams are not known yet
  // The least that the replicas of this stream grant to this worker; 0 while one of them is low.
  std::uint64_t smallest_share(const Replica& r) const;
  // For data that no writer waits for: it must not use reserved space.
  bool fits(std::uint64_t bytes) const;
  bool stalled() const { return persistence_.stalled(); }  // nothing is admitted, whatever the room
  bool tight() const { return tight_; }
  // Log bytes in the streams of fragments whose primary is here: not on every replica yet.
  std::uint64_t unacknowledged() const { return own_; }
  void set_tight() { tight_ = true; }  // until the next checkpoint has made room

  // Called after each change of a stream's buffer or of the replica's role.
  void count(Replica& r);
  // Which workers send streams here.
  // Between begin_recount() and end_recount(), every replica is counted; the earlier ones stay until the end.
  void begin_recount() { recounted_ = {{context_.node, context_.worker}}; }
  void count_source(const Replica& r);
  void end_recount() { sources_ = recounted_; }
  std::size_t other_sources() const { return sources_.size() - 1; }

  // Shares on the wire (StreamAck): what this worker grants to each source, and what others grant to it.
  std::uint16_t share_to_send() const;
  void set_share(NodeId node, WorkerId worker, std::uint16_t sent);
  void node_down(NodeId node);

  struct Change {
    bool shares = false;  // the sources must be told
    bool room = false;    // joining replicas can ask for rows again
  };
  Change watch();  // at the end of a step

 private:
  std::uint64_t share() const;
  std::uint64_t room() const;
  bool disk_lags() const;
  static std::size_t place(NodeId n, WorkerId w) {
    return std::size_t{n} * limits::kWorkersMax + w % limits::kWorkersMax;
  }

  Context& context_;
  const Persistence& persistence_;
  std::uint64_t own_ = 0;       // log bytes in the streams of fragments whose primary is here
  std::uint64_t followed_ = 0;  // and in the others
  std::set<std::pair<NodeId, WorkerId>> sources_{{context_.node, context_.worker}}, recounted_;
  bool low_ = false;
  bool paused_ = false;                     // planned work waits for this log,
  std::set<std::size_t> paused_elsewhere_;  // and for these, as in shares_
  bool tight_ = false;
  Time told_ = 0;                      // when the last warning about it was logged
  std::vector<std::uint64_t> shares_;  // of other workers' logs, by node and worker
};

}  // namespace ndb::txn
