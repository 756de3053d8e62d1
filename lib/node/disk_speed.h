// A data node's part in the watch for slow disks (control/slow_disks.h): it reports how long its syncs take, and keeps
// the leader's verdict.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "node/context.h"
#include "store/disk.h"
#include "wire/disk_speed.h"

namespace ndb::node {

class DiskSpeed {
 public:
  explicit DiskSpeed(const Context& context) : context_(context) {}

  // With every heartbeat. `stall`: for how long a disk has not answered. The rest is as in wire::DiskSpeed.
  void report(Time stall, bool is_sound, bool has_left);
  bool on_message(env::LinkId link, const wire::Message& m);  // false: it is no verdict

  bool is_doubted() const;  // the workers probe their disks, so that one slow sync does not stand for long
  bool must_be_out() const { return verdict_.must_be_out; }
  const std::string& trouble() const { return trouble_; }  // for people; empty: none

 private:
  struct WorkerSyncs {
    store::SyncTimes counted;
    Time mean = 0;  // of the last beat that had any
  };
  Time slowest_mean();
  void on_verdict(const wire::DiskVerdict& verdict);

  const Context& context_;
  std::vector<WorkerSyncs> workers_;
  Time sync_ = 0;
  Time next_report_ = 0;
  wire::DiskVerdict verdict_;
  std::string trouble_;
};

}  // namespace ndb::node
