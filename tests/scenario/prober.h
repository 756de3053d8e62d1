// A client that writes and reads the rows of one table in turn, and counts what it is told.
#pragma once
#include "sim/cluster_run.h"

namespace ndb::simtest {

class Prober : public sim::Actor {
 public:
  static constexpr std::uint64_t kRows = 16;
  static constexpr Time kDeadline = kSecond;

  Prober(ClusterRun& run, const std::string& table) : run_(run) { table_.find(*run.cluster.newest(), table); }
  std::uint64_t written = 0, read = 0;
  Error refusal = Error::ok;  // of the last write that failed
  bool durable = false;

  Time act(Time now, client::ClientMachine& m) override {
    if (busy_ || run_.quiet) return kNever;
    if (now < next_) return next_;
    next_ = now + 10 * kMillisecond;
    if (!m.catalog() || m.catalog()->table(table_.id()) == nullptr) return next_;
    const client::Handle h = m.open(++turn_);
    if (turn_ % 2 == 0) {
      table_.add(m, h, wire::Op::read, turn_ / 2 % kRows);
    } else {
      table_.put(m, h, wire::Op::write, turn_ / 2 % kRows, turn_);
    }
    m.send(h, durable ? wire::kCommit | wire::kDurable : wire::kCommit);
    busy_ = true;
    return kNever;
  }
  void answered(Time, const client::RequestResult& r, client::ClientMachine& m) override {
    const bool writes = r.tag % 2 != 0;
    if (r.state == wire::TxnState::committed) {
      ++(writes ? written : read);
    } else if (writes) {
      refusal = r.error;
    }
    m.release(r.handle);
    busy_ = false;
  }
  void lost() override { busy_ = false; }

 private:
  ClusterRun& run_;
  TestTable table_;
  std::uint64_t turn_ = 0;
  Time next_ = 0;
  bool busy_ = false;
};

}  // namespace ndb::simtest
