// Fills the joining replicas of this worker from their primaries; fill_sender.h has the exchange.
#pragma once
#include <set>
#include <vector>

#include "txn/context.h"
#include "txn/maintenance/index_builder.h"
#include "txn/messages.h"
#include "txn/commit/participant.h"
#include "txn/redo/persistence.h"
#include "txn/redo/redo_space.h"
#include "txn/replicas.h"
#include "txn/replication/replication.h"

namespace ndb::txn {

class FillReceiver {
 public:
  FillReceiver(Context& context, Replicas& replicas, IndexBuilder& index_builder, Persistence& persistence,
               RedoSpace& space, Replication& replication, Participant& participant)
      : context_(context),
        replicas_(replicas),
        index_builder_(index_builder),
        persistence_(persistence),
        space_(space),
        replication_(replication),
        participant_(participant) {}

  // Requests rows for as many replicas at a time as the redo log has room for.
  void request();
  void on_message(const wire::Message& m, NodeId from);  // fill_rows, fill_end
  void resume();                                         // there is room in the redo log again
  void watch_value_log();                                // in every step while there are data files
  // The replica has to be filled anew: the node that fills it, or waits for it, may have changed.
  void restart(Replica& r);
  void node_down(NodeId node);

  bool filled() const;  // every replica is, and its primary waits for its acknowledgements
  // For progress messages: percent of the rows that are here. The nodes that send the others are added to *from.
  int filled_percent(std::set<NodeId>* from) const;

 private:
  void withdraw();
  void acknowledge(Replica& r, std::uint64_t batch);
  void request_rows(const Replica& r, std::uint64_t window);
  void on_rows(const wire::Message& m, NodeId from);
  void on_end(const FillMessage& m, NodeId from);
  bool outrun(Replica& r, const FillRows& h);
  bool fits(const FillRows& h, Bytes body);
  bool begin(Replica& r, const FillRows& h, Reader& in);
  bool take_state(Replica& r, const FillRows& h, Reader& in);
  bool take_range(Replica& r, Reader& in);
  bool take_sum(Replica& r, const store::HashRange& hashes, std::uint32_t rows, Reader& in);
  bool take_row(Replica& r, Reader& in);
  bool take_digest(Replica& r, Reader& in);
  store::RowRef note_arrival(const Replica& r, Bytes key, std::uint64_t hash);
  void drop_row(Replica& r, store::RowRef ref);
  void log_changes(const Replica& r);
  void damaged(Replica& r);

  Context& context_;
  Replicas& replicas_;
  IndexBuilder& index_builder_;
  Persistence& persistence_;
  RedoSpace& space_;
  Replication& replication_;
  Participant& participant_;
  std::uint32_t requests_ = 0;
  bool waits_for_value_log_ = false;  // with some acknowledgement
  std::set<FragmentRef> under_way_;   // replicas that have asked for rows or receive them
  std::set<FragmentRef> begun_;       // have asked in their present view, and are not filled
  FragmentRef unasked_;               // no replica before this one has to ask
  mutable FragmentRef unfilled_;      // no replica before this one is to be filled
  std::vector<store::RowRef> here_;   // scratch: our rows of the range
  std::vector<store::RowRef> came_;   // of those, the rows that the primary has, too
  Writer changes_;                    // scratch: for the redo log, after space for a RecordHead
};

}  // namespace ndb::txn
