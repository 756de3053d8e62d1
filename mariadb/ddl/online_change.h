// Carries out the routes of ALTER TABLE that need no second table. MariaDB can still fail after prepare(), for example
// at a lock or by its primary's verdict, so nothing counts before commit().
//
//   prepare()   rows are tested; a job fills and verifies, and is then held (meta::Hold)    others read and write
//   commit()    all servers lock the table
//   =========== the job is released, or one entry changes the definition
//   afterwards  the job cleans up, and indexes are built                                    others read and write
//
// If the server's certificate allows no claims, a job cannot be held, and commits by itself in prepare().
#pragma once
#include "server.h"

#include "alteration.h"
#include "cluster_lock.h"
#include "discovery.h"
#include "partition_removal.h"
#include "schema/alter_plan.h"

namespace ndb::mariadb {

class OnlineChange final : public inplace_alter_handler_ctx {
 public:
  // The first three must outlive it. `statement` has the fields of `altered`.
  OnlineChange(TABLE& old, TABLE& altered, const Alter_info& statement, Alteration alteration, schema::AlterPlan plan);

  // The session may have the error of these already.
  Failure close_gate(schema::AlterPlan::Gate moment);  // if the plan says so
  Failure prepare();
  Failure commit();

 private:
  bool needs_job() const;
  Failure check_indexed_dates() const;
  Failure run_job();
  Failure redefine();
  Failure drop_empty_partitions();
  Failure blame_row(Failure failure) const;
  void report_misfit() const;
  void afterwards(const std::function<Failure()>& await) const;

  THD* thd_;
  TABLE &old_, &altered_;
  const Alter_info& statement_;
  const Alteration alteration_;
  const schema::AlterPlan plan_;
  const Version began_;
  const LocalAlteration running_;
  std::unique_ptr<ClusterLock> gate_;
  std::optional<PartitionRemoval> removal_;
  std::uint64_t held_job_ = 0;
  bool is_committed_ = false;
};

}  // namespace ndb::mariadb
