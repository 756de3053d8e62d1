// Keeps a dropped unique index true for as long as some worker serves it. The same goes for the copies of a fully
// replicated table.
//
// Workers and clients learn of the drop at different moments, and a client that knows of it stops maintaining the
// index. So its coordinator admits such a write only when every worker in sync has reached the view of the drop:
//
//   worker 1                           worker 2
//     | learns of the drop               | still serves the index
//     |-- view_note -------------------->|
//     |     writes to the table wait     | learns of the drop
//     |<---------------------- view_note |
//     |     writes go on                 |
//
// A write waits by getting stale_view, so its client repeats it. A node that is no longer in sync has lost its lease,
// and is not waited for. In each round, a worker asks those from which it has no note yet.
#pragma once
#include <map>

#include "txn/context.h"

namespace ndb::txn {

class DroppedIndexes {
 public:
  explicit DroppedIndexes(Context& context) : context_(context) {}

  // All workers in sync obey the rules up to this view, as far as indexes are concerned. It is the catalog's view
  // unless a table waits.
  View settled_view() const { return settled_; }
  bool any_waits() const { return !waiting_.empty(); }
  // Whether a request that obeys the rules of a later view than that has to wait.
  bool holds_back(const wire::Execute& head, Bytes operations, View rules) const;

  void view_changed(const meta::Catalog& before);
  void on_note(const wire::Message& m, NodeId from);
  void ask();  // the workers that a table waits for; call it in every round

 private:
  template <class Visit>
  void each_other_worker(Visit visit) const;
  void settle();

  Context& context_;
  View settled_ = 0;
  std::map<TableId, View> waiting_;                      // for this view
  std::map<std::pair<NodeId, WorkerId>, View> reached_;  // by other workers
};

}  // namespace ndb::txn
