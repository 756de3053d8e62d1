// The roles of this worker's replicas, as each catalog demands, and the period in which a new primary completes its
// predecessor's records.
//
// A new primary commits every record in its stream, since some may have been acknowledged to clients. Backups report
// how far they are (stream_resume). One that has less receives the missing records. One that has more drops the
// surplus, which cannot have been committed, because this replica never held it. Uncommitted records that both have are
// sent again and compared: an interrupted takeover may have reused their numbers. Transactions prepared in the stream
// are resolved by asking the primary of their anchor. Until both steps are done, the fragment serves no requests (role
// takeover), and clients retry.
#pragma once
#include <memory>

#include "txn/context.h"
#include "txn/commit/coordinator.h"
#include "txn/replication/fill_receiver.h"
#include "txn/replication/fill_sender.h"
#include "txn/maintenance/index_builder.h"
#include "txn/commit/participant.h"
#include "txn/redo/persistence.h"
#include "txn/redo/redo_space.h"
#include "txn/replicas.h"
#include "txn/replication/replication.h"

namespace ndb::txn {

class Takeover {
 public:
  Takeover(Context& context, Replicas& replicas, IndexBuilder& index_builder, Persistence& persistence,
           RedoSpace& space, Replication& replication, Participant& participant, Coordinator& coordinator,
           FillSender& fill_sender, FillReceiver& fill_receiver)
      : context_(context),
        replicas_(replicas),
        index_builder_(index_builder),
        persistence_(persistence),
        space_(space),
        replication_(replication),
        participant_(participant),
        coordinator_(coordinator),
        fill_sender_(fill_sender),
        fill_receiver_(fill_receiver) {}

  // The context's catalog has a new view.
  void view_changed(const meta::Catalog& before);
  // Gives the replicas of some more tables their new roles. Until its turn, a replica acts like one whose node has not
  // heard of the view yet.
  void settle_some();
  // A replica in takeover: a backup has answered, or records were committed.
  void advance(Replica& r);
  // Asks for the outcome of prepared transactions inherited from an earlier primary.
  void ask_anchors();
  bool joining() const { return standing_.state == meta::NodeState::joining; }  // this node

 private:
  void update_table(const std::shared_ptr<const meta::Table>& table);
  void drop_table(TableId id);
  void update_replica(Replica& r);
  void become_primary(Replica& r);
  void become_backup(Replica& r);
  void begin_streams_anew(Replica& r, View restarted);
  void drop(std::unique_ptr<Replica> r, bool has_moved = false);

  struct Standing {  // of this node, by the catalog
    GroupId group = kNoGroup;
    View view = 0;  // of its group
    std::uint8_t workers = 0;
    meta::NodeState state = meta::NodeState::down;
    bool operator==(const Standing&) const = default;
  };

  Context& context_;
  Replicas& replicas_;
  IndexBuilder& index_builder_;
  Persistence& persistence_;
  RedoSpace& space_;
  Replication& replication_;
  Participant& participant_;
  Coordinator& coordinator_;
  FillSender& fill_sender_;
  FillReceiver& fill_receiver_;
  Standing standing_;
  TableId next_table_ = 0;                    // for settle_some()
  ReplicaList in_doubt_{&Replica::in_doubt};  // with prepared transactions whose outcome is unknown
};

}  // namespace ndb::txn
