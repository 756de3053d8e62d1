// Disk Data in a worker: it keeps the value log (engine/value_log.h) in line with the catalog, steps it and its
// background work, and reports on them. A worker without data files pays one test a step.
//
// A replica applies every record, however many segments are unwritten. So a worker whose log is congested tells the
// other nodes of its group (disk_pressure), and their primaries refuse to add to Disk Data tables for a moment.
#pragma once
#include "txn/maintenance/cleaner.h"
#include "txn/context.h"
#include "txn/reads/deferred_reads.h"
#include "txn/redo/persistence.h"
#include "txn/replicas.h"
#include "txn/maintenance/row_repair.h"
#include "txn/maintenance/storage_pass.h"
#include "wire/disk_report.h"

namespace ndb::txn {

class DiskData {
 public:
  DiskData(Context& context, Replicas& replicas, IndexBuilder& index_builder, const Persistence& persistence,
           DeferredReads::Deliver deliver);

  // The node's files are divided evenly among its workers.
  void attach(store::DataFiles& files, const store::ValueLogOptions& options, std::uint32_t workers);
  bool in_use() const { return log_.in_use(); }
  void catalog_changed();
  void on_message(const wire::Message& m, NodeId from);  // row_wanted, row_offered, disk_pressure
  void client_down(env::LinkId link) { deferred_.client_down(link); }

  // ---- REQUIRES: in_use()
  void collect();  // what the device has done, and all that has waited for it
  void submit();   // at the end of the step
  Time wake() const;

  bool failed() const { return static_cast<bool>(log_.failure()); }  // the node has to stop
  std::uint64_t stall() const { return log_.stall(context_.now); }
  wire::DiskReport report() const;

 private:
  void share_tablespaces();
  void tell_pressure();
  void tell_trouble();
  std::string trouble() const;
  std::vector<TableId> unfinished_passes() const;

  Context& context_;
  Replicas& replicas_;
  const Persistence& persistence_;
  store::ValueLog& log_;
  DeferredReads deferred_;
  RowRepair repair_;
  Cleaner cleaner_;
  StoragePass pass_;
  std::uint32_t workers_ = 1;
  meta::DiskObjects objects_;                // that the log knows
  std::vector<std::uint64_t> shared_bytes_;  // its parts of NodeMemory::on_disk
  bool knows_files_ = false;
  View looked_in_ = 0;  // the pass has looked for work in this view
  Time pressure_until_ = 0, tell_pressure_at_ = 0;
  Time look_for_trouble_at_ = 0;
  std::string told_trouble_;
  bool told_failure_ = false;
};

}  // namespace ndb::txn
