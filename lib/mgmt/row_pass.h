// One pass of an alteration over all rows of its table (docs/SCHEMA.md): copying, verifying, or removing the long
// values of dropped columns. It is an ordinary client, so it survives what clients survive. Repeating it does no harm.
#pragma once
#include <deque>

#include "client/machine.h"

namespace ndb::mgmt {

class RowPass {
 public:
  RowPass(client::ClientMachine& client, const meta::Job& job);  // REQUIRES: the client's catalog has the job's view
  ~RowPass();
  RowPass(const RowPass&) = delete;
  RowPass& operator=(const RowPass&) = delete;

  // `p99_us`: of the cluster's transactions, lately. Returns when to be called again, unless something happens.
  Time step(Time now, const meta::Pace& pace, std::uint64_t p99_us);
  void answered(Time now, const client::RequestResult& result);  // one with the job's id as its tag

  View view() const { return view_; }
  std::uint64_t rows() const { return rows_; }
  bool ended() const;
  Failure failure() const;

 private:
  bool fetch();
  void take(Bytes image);

  client::ClientMachine& client_;
  const std::uint64_t job_;
  const View view_;
  const meta::Phase phase_;
  const meta::Tables::Pointer table_, scanned_;
  const store::RowShape shape_;  // of `scanned_`
  client::ScanHandle scan_ = client::kNoScan;
  bool scan_over_ = false;
  std::deque<std::string> keys_, locked_;
  std::vector<std::string> sent_;
  client::Handle handle_ = client::kNoHandle;
  std::size_t batch_rows_;
  Time sent_at_ = 0, answered_at_ = 0;
  std::uint64_t rows_ = 0;
  std::vector<Failure> misfits_;
};

}  // namespace ndb::mgmt
