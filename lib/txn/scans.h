// Scans: each request reads a bounded batch of rows of one fragment, in index order. No state is kept between two
// batches: the request carries the cursor, which is valid at every replica (store/scan_cursor.h). A batch has a row
// only if the request's view reads it from this fragment. Each batch is read in one step, so a scan delays no barrier of a
// reorganisation.
//
// A range is the same in the order of an ordered index: its cursor is the sort key of the last row
// (store/sort_order.h).
#pragma once
#include <vector>

#include "store/filter.h"
#include "txn/clients.h"
#include "txn/context.h"
#include "txn/index_builder.h"
#include "txn/participant.h"
#include "txn/replicas.h"

namespace ndb::txn {

class Scans {
 public:
  Scans(Context& context, const Replicas& replicas, const Clients& clients, IndexBuilder& index_builder,
        const Participant& participant)
      : context_(context),
        replicas_(replicas),
        clients_(clients),
        index_builder_(index_builder),
        participant_(participant) {}

  void on_request(const wire::Message& m, env::LinkId link);
  void on_range(const wire::Message& m, env::LinkId link);

 private:
  struct Range;
  Error admit(const FragmentRef& f, View view, const Clients::Client& client, bool retired = false) const;
  void read(const wire::ScanRequest& q, const store::Filter& filter, Writer& w, wire::ScanBatch* batch);
  static void summarise(const Replica& r, Writer& w);
  bool reads_here(const Replica& r, Bytes image) const;
  Error find_range(const wire::RangeRequest& q, Bytes rest, Range* range);
  void read(const wire::RangeRequest& q, Range& range, Writer& w, wire::RangeBatch* batch);

  Context& context_;
  const Replicas& replicas_;
  const Clients& clients_;
  IndexBuilder& index_builder_;
  const Participant& participant_;
  std::vector<store::RowRef> found_;  // scratch
  Writer rows_;                       // the same
};

}  // namespace ndb::txn
