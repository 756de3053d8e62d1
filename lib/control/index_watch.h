// Declares new ordered indexes ready. It runs beside the leader of the metadata log.
//
// Every replica builds a new index in the background (txn/maintenance/index_builder.h), and every data node names in
// its heartbeats the tables with indexes that are not complete there. When no node that is up names a table any more,
// the log entry IndexesReady lets clients read through its indexes. A node that joins builds its indexes before it
// is in sync. One that lacks an index all the same answers `not_ready`, and clients try again.
#pragma once
#include "control/leader.h"
#include "control/member.h"

namespace ndb::control {

// Whether every replica that a job has filled for these tables has its trees, and has its rows on disk. The nodes begin
// that work in this view (meta/new_fragments.h).
bool has_ready_copies(const meta::Catalog& c, const Leader& leader, const std::vector<TableId>& tables, View view);

class IndexWatch {
 public:
  void step(Time now, Member& member, const Leader& leader);

 private:
  meta::RequestId asked_;
};

}  // namespace ndb::control
