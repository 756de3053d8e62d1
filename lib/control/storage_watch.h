// Acts on what data nodes report about their data files (wire/disk_report.h). It runs beside the leader of the metadata
// log.
//
// It ends a table's pass between memory and disk, and drops a closed data file, when every node that is up has done its
// part. A node that was down meanwhile drops the rows that it cannot use, and its fill restores them. It also adds a
// file to a tablespace that grows by itself, once that is half full on some node.
#pragma once
#include "control/leader.h"
#include "control/member.h"

namespace ndb::control {

class StorageWatch {
 public:
  void step(Time now, Member& member, const Leader& leader);

 private:
  meta::RequestId asked_;
  Time next_look_ = 0;
};

}  // namespace ndb::control
