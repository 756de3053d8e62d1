// Scans: each request reads a bounded batch of rows of one fragment, in the order of hashes. A range is the same in the
// order of an ordered index. A batch contains a row only if the request's view reads it from this fragment. Each batch
// is read in one step, so a scan delays no barrier of a reorganisation.
//
// A request carries its position, which is valid at every replica: a place in the order of hashes (engine/index.h), or
// the sort key of the last row (store/sort_order.h). If the client asks for a cursor and the first batch is not the
// last, the cursor stays open, and later batches show the fragment as it was at the first one (engine/cursor.h).
// scan_too_old: its old versions found no memory. scan_interrupted: there is no such cursor at that position.
// A request may name a snapshot instead (snapshots.h), and then needs no cursor between its batches.
#pragma once
#include <memory>

#include "store/filter.h"
#include "txn/commit/clients.h"
#include "txn/context.h"
#include "txn/reads/deferred_reads.h"
#include "txn/maintenance/index_builder.h"
#include "txn/commit/participant.h"
#include "txn/replicas.h"
#include "txn/reads/scan_cursors.h"
#include "txn/reads/snapshots.h"

namespace ndb::txn {

class Scans {
 public:
  Scans(Context& context, Replicas& replicas, const Clients& clients, IndexBuilder& index_builder,
        const Participant& participant, Snapshots& snapshots)
      : context_(context),
        replicas_(replicas),
        clients_(clients),
        index_builder_(index_builder),
        participant_(participant),
        snapshots_(snapshots) {}

  void on_request(const wire::Message& m, env::LinkId link);
  void on_range(const wire::Message& m, env::LinkId link);
  void on_lookup(const wire::Message& m, env::LinkId link);  // lookups.cc
  void client_down(env::LinkId link) { cursors_.client_down(link); }
  void expire() { cursors_.expire(context_.now); }

 private:
  struct Selection;
  struct Range;
  using Source = Snapshots::Source;
  struct Wanted {
    FragmentRef fragment;
    View view = 0;
    std::uint64_t index = 0;
    bool in_snapshot = false, retired = false;
  };
  Error admit(const Wanted& wanted, env::LinkId link, Bytes* rest, Source* source);
  Error admit_client(TableId table, const Clients::Client& client) const;
  bool must_wait() { return std::exchange(stalled_, false) || context_.deferred->awaits_commits(); }
  template <class Kind>
  Error resume(const ScanCursors::Name& name, const Replica& r, std::unique_ptr<Kind>* cursor);
  void keep(const ScanCursors::Name& name, std::unique_ptr<store::Cursor> cursor);
  Error read(const wire::ScanRequest& q, env::LinkId link, const Source& source, const Selection& selection, Writer& w,
             wire::ScanBatch* batch);
  void begin_reading(const Replica& r, const Selection& selection);
  static void summarise(const Replica& r, Writer& w);
  static bool reads_here(const Source& source, const store::Cursor::Found& row);
  Error find_range(const wire::RangeRequest& q, Bytes rest, Range* range);
  Error read(const wire::RangeRequest& q, env::LinkId link, const Range& range, Writer& w, wire::RangeBatch* batch);
  Error look_up(Bytes request, env::LinkId link, Writer& w);

  Context& context_;
  Replicas& replicas_;
  const Clients& clients_;
  IndexBuilder& index_builder_;
  const Participant& participant_;
  Snapshots& snapshots_;
  ScanCursors cursors_;
  store::CursorRows part_;  // scratch
  bool stalled_ = false;    // the request under way waits for its first rows
  Writer rows_;             // the same
};

}  // namespace ndb::txn
