// Fills joining replicas with the rows of fragments whose primary is here.
//
//   joining (FillReceiver)               primary (FillSender)
//     | fill_request ----------------------->|  from here on it gets every record of the stream, too
//     |<---------------------- fill_rows (1) |  the place in the stream; prepared and decided transactions, outcomes
//     |<------------------ fill_rows (2 ..)  |  their rest; the committed rows, some ranges of the index at a time
//     | fill_ack --------------------------->|  a few batches are under way at once
//     |<------------------------- fill_end   |  "I wait for your acknowledgements from now on"
//
// Until it has fill_end, a joining replica that cannot log what arrives begins again. While it has no room for rows
// either, it says so (fill_ack with kFillBeginsAnew), since the primary may have sent fill_end already.
//
// A replica that already has rows sends counts and checksums of its buckets and receives only the buckets that differ.
// Each range replaces the rows with its hashes: equal rows cost no redo, missing ones are dropped. So no step walks a
// whole fragment, and the work of an interrupted fill is not lost.
//
// A few thousand scattered writes touch nearly all buckets of a large table. So a range first comes as the sum of its
// rows, and again with the rows only if the joining replica has another sum. That ends when most ranges differ.
//
// Of a row that is on disk, a range has only the key and the hash of the image. The joining replica names those that it
// lacks in its fill_ack, and gets them in further batches. So the primary reads only the rows that differ.
//
// No row is locked. Each batch holds the rows as committed at that time. Later stream records carry whole images and
// are applied after it, so the final state is right. When every replica of the node has its fill_end under the current
// view, the node asks the metadata log to mark it in sync.
#pragma once
#include <utility>
#include <vector>

#include "txn/context.h"
#include "txn/messages.h"
#include "txn/replicas.h"
#include "txn/replication/replication.h"

namespace ndb::txn {

class FillSender {
 public:
  FillSender(Context& context, Replicas& replicas, Replication& replication)
      : context_(context), replicas_(replicas), replication_(replication) {}

  void on_message(const wire::Message& m, NodeId from);  // fill_request, fill_ack
  void continue_fills();                                 // that a full step or a data file has interrupted
  void node_down(NodeId node);
  void view_changed();
  void forget(Replica& r) { filling_.remove(r); }  // it is removed

  // Joining nodes whose acknowledgements writers here wait for, because one of their replicas is filled; each with its
  // incarnation.
  const std::vector<std::pair<NodeId, std::uint32_t>>& awaited() const { return awaited_; }

 private:
  void on_request(const wire::Message& m, NodeId from);
  void on_ack(const FillMessage& m, Bytes wants, NodeId from);
  void pump(Replica& r, Fill& fill);
  void send_batch(Replica& r, Fill& fill, WorkerId worker);
  bool fetch_wanted(const Replica& r, Fill& fill);
  std::uint32_t add_wanted(const Replica& r, Fill& fill, Writer& w);
  std::uint32_t add_ranges(Replica& r, Fill& fill, Writer& w);
  std::uint32_t add_range(Replica& r, Fill& fill, Writer& w);
  bool sends_sums(const Fill& fill) const;
  void await(NodeId joining);

  Context& context_;
  Replicas& replicas_;
  Replication& replication_;
  std::vector<std::pair<NodeId, std::uint32_t>> awaited_;
  ReplicaList filling_{&Replica::filling};  // primaries that fill others
  std::vector<store::RowRef> found_;        // scratch
};

// Of the hashes of these rows' whole images.
std::uint64_t sum_of_rows(const store::Fragment& rows, const std::vector<store::RowRef>& refs);

}  // namespace ndb::txn
