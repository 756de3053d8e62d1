// Runs a pass (client/constraints/row_pass.h) over a whole table through a client, one transaction at a time. A
// management server does that where the data nodes do not: to remove the long values of dropped columns.
#pragma once
#include "client/machine.h"
#include "client/constraints/row_pass.h"

namespace ndb::mgmt {

class ServerPass {
 public:
  ServerPass(client::ClientMachine& client, const meta::Job& job);  // REQUIRES: the client's catalog has the job's view
  ~ServerPass();
  ServerPass(const ServerPass&) = delete;
  ServerPass& operator=(const ServerPass&) = delete;

  // `p99_us`: of the cluster's transactions, lately. Returns when to be called again, unless something happens.
  Time step(Time now, const meta::Pace& pace, std::uint64_t p99_us);
  void answered(Time now, const client::RequestResult& result);  // one with the job's id as its tag

  View view() const { return view_; }
  const client::RowPass& pass() const { return pass_; }

 private:
  void fetch();
  void send();

  client::ClientMachine& client_;
  const std::uint64_t job_;
  const View view_;
  std::shared_ptr<client::Rules> rules_;
  client::RowPass pass_;
  client::ScanHandle scan_ = client::kNoScan;
  std::unique_ptr<client::PassBatch> batch_;
  client::Handle handle_ = client::kNoHandle;
  std::size_t sent_rows_ = 0;
  Time sent_at_ = 0, answered_at_ = 0;
};

}  // namespace ndb::mgmt
