// What records of a stream mean to rows and transactions, once they are committed.
//
// At the primary a branch usually has the changes ready, with locks and row references. At a backup, during recovery,
// and for records inherited from an earlier primary, they are read from the record.
#pragma once
#include "txn/context.h"
#include "txn/commit/coordinator.h"
#include "txn/replication/fill_receiver.h"
#include "txn/commit/participant.h"
#include "txn/replicas.h"
#include "txn/replication/replication.h"
#include "txn/replication/row_moves.h"
#include "txn/replication/takeover.h"

namespace ndb::txn {

class RecordEffects final : public Replication::Listener {
 public:
  RecordEffects(Context& context, Replicas& replicas, Participant& participant, Coordinator& coordinator,
                RowMoves& moves, FillReceiver& fill_receiver, Takeover& takeover)
      : context_(context),
        replicas_(replicas),
        participant_(participant),
        coordinator_(coordinator),
        moves_(moves),
        fill_receiver_(fill_receiver),
        takeover_(takeover) {}

  bool show(Replica& r, Sequence sequence, const RecordHead& head, Bytes body, const Pending& pending,
            Slice slice) override;
  void committed(Replica& r, const RecordHead& head, Bytes body, const Pending& pending) override;
  void commit(Replica& r, const Run& run) override;
  void all_committed() override { participant_.abort_unwanted(); }
  void withdrawn(Replica& r, const RecordHead& head, const Pending& pending) override;
  void takeover_advances(Replica& r) override { takeover_.advance(r); }
  void overrun(Replica& r) override;

 private:
  bool apply_changes(Replica& r, Bytes changes, Sequence sequence, bool arrived, Slice slice);
  void apply_writes(Replica& r, const Run& run);
  void drop_pieces(Replica& r);
  void update_transactions(Replica& r, const RecordHead& head, Bytes body);

  Context& context_;
  Replicas& replicas_;
  Participant& participant_;
  Coordinator& coordinator_;
  RowMoves& moves_;
  FillReceiver& fill_receiver_;
  Takeover& takeover_;
};

}  // namespace ndb::txn
