// A worker's part of the passes of alterations (client/constraints/row_pass.h): the fragments whose primary it has, one
// after the other. It scans their keys in place, runs the batches as transactions of its own, and reports to the
// management servers, one of which ends the pass. A fragment's new primary begins it again.
//
// Its speed follows the clients and the job's pace in the same way as a reorganisation's (reorg/pace.h).
#pragma once
#include <map>

#include "client/constraints/row_pass.h"
#include "node/own_transactions.h"
#include "reorg/pace.h"

namespace ndb::node {

class FragmentPasses : private reorg::ClientLoad {
 public:
  FragmentPasses(const txn::WorkerOptions& options, txn::Worker& worker)
      : options_(options), worker_(worker), transactions_(options, worker) {}

  void set_catalog(Time now, const std::shared_ptr<const meta::Catalog>& catalog);
  void pump(Time now) {  // in each step; it begins one batch at most
    if (!jobs_.empty()) pump_jobs(now);
  }
  void on_reply(Time now, Bytes body);  // of the coordinator
  Time wake() const { return wake_; }
  // Hands over the messages for the management servers, if there are new ones.
  void tell(Writer& messages) {
    if (!reports_.empty()) messages = std::move(reports_);
  }

 private:
  struct Task {
    client::RowPass pass;
    std::uint64_t cursor = 0;
  };
  struct Job {
    TableId table;
    View view;
    client::Placement placement;
    std::map<FragmentId, std::shared_ptr<Task>> tasks{};
    std::uint32_t workers = 1;  // that take part
    std::size_t under_way = 0;  // batches
    Time retry = 0;
    bool crowds = false;  // its tables are about to take the memory that clients need
  };

  void watch_clients(Time now, const meta::Catalog& c);
  void follow(const meta::Catalog& c, const meta::Job& wanted);
  void pump_jobs(Time now);
  bool pump_job(std::uint64_t id, Job& job);
  std::unique_ptr<client::PassBatch> next_batch(const Job& job, FragmentId fragment, Task& task, std::size_t rows);
  bool crowds_clients(std::uint64_t id, const Job& job);
  void report();
  // reorg::ClientLoad: requests, because the counts of operations include those of passes.
  std::uint64_t served() const override;
  Histogram service_times() const override { return worker_.counters().service_times(); }

  const txn::WorkerOptions options_;
  txn::Worker& worker_;
  OwnTransactions transactions_;
  std::shared_ptr<client::Rules> rules_;
  std::map<std::uint64_t, Job> jobs_;           // that are in a pass
  std::map<std::uint64_t, reorg::Pace> paces_;  // of all jobs, which notice clients before their first pass
  std::uint64_t last_job_ = 0;                  // that has begun a batch
  std::vector<store::RowRef> found_;
  std::vector<Bytes> images_;
  Writer reports_;
  Time now_ = 0, wake_ = kNever, next_report_ = 0;
};

}  // namespace ndb::node
