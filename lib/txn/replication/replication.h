// The replication streams of this worker's fragments, both ends: the primary numbers and sends records, the backups
// acknowledge them, and each replica applies them when they are committed (replica.h).
//
// Frames of one link arrive in order or the link breaks, so a backup sees records in sequence; after a broken link or a
// change of view it says where to resume (stream_resume). What a record means to rows and transactions is the
// listener's business.
#pragma once
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "txn/backup/change_recorder.h"
#include "txn/context.h"
#include "txn/messages.h"
#include "txn/redo/persistence.h"
#include "txn/redo/redo_space.h"
#include "txn/replicas.h"
#include "txn/slice.h"

namespace ndb::txn {

struct NewRecord {
  RecordKind kind;
  TxnId txn = {};
  const Anchor* anchor = nullptr;  // prepare
  std::uint32_t changes = 0;       // number of them in the body
  std::uint32_t branch = 0;        // that waits for its commit; 0 = none
  std::uint64_t tag = 0;           // of a row move that waits for it; 0 = none
  Epoch epoch = 0;                 // of the decision; 0 = the current one
  bool pieced = false;
};

class Replication {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // Every replica holds the record: its changes become visible. False: it has to be called again.
    virtual bool show(Replica& r, Sequence sequence, const RecordHead& head, Bytes body, const Pending& pending,
                      Slice slice) = 0;
    // The record is committed and visible. It must not append to this stream.
    virtual void committed(Replica& r, const RecordHead& head, Bytes body, const Pending& pending) = 0;
    virtual void commit(Replica& r, const Run& run) = 0;  // both, for each of its records
    virtual void all_committed() = 0;                     // after a run of them: it may append
    // The record is dropped: the primary of a new view never had it, or the replica is removed.
    virtual void withdrawn(Replica& r, const RecordHead& head, const Pending& pending) = 0;
    // At a primary in takeover: a backup has answered, or records were committed.
    virtual void takeover_advances(Replica& r) = 0;
    // A joining replica cannot log what arrives.
    virtual void overrun(Replica& r) = 0;
  };

  Replication(Context& context, Replicas& replicas, Persistence& persistence, RedoSpace& space,
              ChangeRecorder& recorder)
      : context_(context), replicas_(replicas), persistence_(persistence), space_(space), recorder_(recorder) {}
  void set_listener(Listener* listener) { listener_ = listener; }

  // REQUIRES: this node is the primary. The record is sent at the end of the step.
  Sequence append(Replica& r, const NewRecord& record, Bytes body = {});
  void append(Replica& r, const store::SingleWrite& w, std::uint32_t straight_branch);
  void mark_dirty(Replica& r) { dirty_.add(r); }  // flush() looks at its stream
  void flush();  // writes records and acknowledgements into the frames; again, if that made streams dirty

  void on_message(const wire::Message& m, NodeId from);  // stream, stream_ack, stream_resume
  void on_time();
  Time wake() const { return tell_commits_at_; }
  void tell_committed();    // to the backups now, and not with the next records
  void continue_commits();  // that a full step has interrupted

  // ---- relays (replication_relay.cc)
  bool can_relay(const Replica& r, NodeId to,
                 bool is_awaited) const;  // is_awaited: by a session that does nothing else
  // The backup sends this message once it holds the records so far. REQUIRES: can_relay().
  void relay(Replica& r, Context::Member to, wire::Type type, Bytes body);
  void on_relay(Bytes message, NodeId from);

  // ---- roles
  // In a new view this node is the primary. Streaming to a backup begins with its stream_resume.
  void lead(Replica& r, const std::vector<NodeId>& backups);
  void follow(Replica& r);
  void count(Replica& r, RemoteReplica& p);  // writes wait for its acknowledgements from now on
  // The stream continues after this record, without any before it. Uncommitted records are withdrawn.
  void reset(Replica& r, Sequence committed);
  void forget(Replica& r);  // it is removed
  void view_changed();      // the catalog has a new view, and the roles are set
  void node_up(NodeId node);
  void continue_resuming();  // the streams from nodes whose links have come up
  // It has said where to resume, on its present link: records are sent.
  bool streams_to(const RemoteReplica& p) const { return p.resumed_on == context_.link_number(p.node); }
  // Applies and logs records of a joining replica's StateRest. holds: the stream's records still have to wait.
  void complete_state(Replica& r, Bytes records, bool holds);
  // The share of this worker's redo log has changed: tells every primary that sends streams here.
  void tell_sources();

  // ---- epochs
  // These cost what was written, however many tables there are.
  void mark_epoch();     // marks the end of each stream and tells the backups what is committed
  bool marks_visible();  // every replica has acknowledged the records up to the marks as visible

  // ---- reads at backups (reads/settled_epochs.h)
  // Each primary that has open records or transactions, or commits that a backup has not acknowledged.
  template <class Each>
  void each_unsettled(Each each) {
    unsettled_.keep_if([&](Replica& r) { return is_unsettled(r) && (each(r), true); });
  }
  bool follow_commit(Replica& r, Sequence upto);  // of its primary. False: it cannot apply all of that now

 private:
  static bool is_unsettled(const Replica& r);
  void on_stream(const wire::Message& m, NodeId from);
  void on_ack(const StreamAck& a, NodeId from);
  void on_resume(const StreamAck& a, NodeId from);
  void appended(Replica& r);
  void advance(Replica& r);
  void commit_to(Replica& r, Sequence upto);
  bool commit_run(Replica& r, Sequence upto);
  bool commit_next(Replica& r, std::optional<Slice> slice);
  void mark_some();
  void cut(Replica& r, Sequence first);
  void send_stream(Replica& r, RemoteReplica& p);
  StreamAck acknowledgement(const Replica& r) const;
  void resume(const Replica& r);
  void wake_resumes(const Replica& r);

  using Resumes = std::multimap<FragmentRef, std::pair<NodeId, StreamAck>>;

  Context& context_;
  Replicas& replicas_;
  Persistence& persistence_;
  RedoSpace& space_;
  ChangeRecorder& recorder_;
  Listener* listener_ = nullptr;
  ReplicaList dirty_{&Replica::dirty};           // something to send at the end of the step
  ReplicaList acks_{&Replica::ack_due};          // something to acknowledge
  ReplicaList untold_{&Replica::commit_untold};  // a backup does not know the newest commit
  ReplicaList late_{&Replica::late};             // more records are committed than were applied
  ReplicaList unmarked_{&Replica::since_mark};   // written to since the last mark
  ReplicaList marked_{&Replica::mark_open};      // the mark is not known to be visible everywhere
  ReplicaList unsettled_{&Replica::unsettled};   // each_unsettled(), and some more
  std::size_t to_mark_ = 0;                      // the first of unmarked_, for the epoch that closes
  Time tell_commits_at_ = kNever;
  std::map<NodeId, FragmentRef> resuming_;  // by primary: the next replica to look at
  Resumes early_resumes_;                   // of views that their replicas do not know yet
  Resumes due_resumes_;                     // whose replicas have had a new role since
};

}  // namespace ndb::txn
