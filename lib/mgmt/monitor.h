// What the data nodes report about their work (wire/statistics.h), over time: each node now, the cluster in the last
// minutes, and the course of the last reorganisations. In memory, from the start of this server on. Every management
// server receives all reports, so each can answer.
#pragma once
#include <deque>
#include <map>
#include <vector>

#include "control/driver.h"
#include "env/machine.h"
#include "meta/catalog.h"
#include "mgmt/report.h"
#include "wire/statistics.h"

namespace ndb::mgmt {

class Monitor {
 public:
  // A period's work of a node, a second or less.
  struct Lately {
    double seconds = 0;  // 0: not known yet
    std::uint64_t reads = 0, writes = 0, scanned = 0;
    Histogram read_time, transaction_time;
    std::uint64_t per_second(std::uint64_t n) const {
      return seconds == 0 ? 0 : static_cast<std::uint64_t>(static_cast<double>(n) / seconds + 0.5);
    }
  };
  // The 99th percentile of the last period that had any requests. Light traffic leaves some periods without.
  class Latest {
   public:
    void set(Time now, std::uint32_t p99_us);
    std::uint32_t p99_us(Time now) const;  // 0: there were none for some seconds

   private:
    std::uint32_t p99_us_ = 0;
    Time at_ = 0;
  };
  struct Node {
    Time received = 0;
    wire::Statistics total;  // since its start
    Lately lately;
    Latest plain_reads, transactions;
    Latest other_reads;  // the requests in which it read otherwise: those of transactions, or of scans
    Seen::Load load(Time now) const;
  };
  // The whole cluster at a moment.
  struct Sample {
    Time at = 0;
    std::uint64_t reads_per_s = 0, writes_per_s = 0;
    std::uint32_t read_p99_us = 0, transaction_p99_us = 0;
    std::uint64_t rows_moved = 0;  // of the job, so far
    meta::Phase phase = meta::Phase::none;
  };
  struct JobRecord {
    Time began = 0, ended = 0;  // 0: it runs
    std::int64_t began_s = 0;   // since 1970
    bool whole = false;         // false: it began before this server did
    Time every = 0;             // between two samples
    Sample before;              // what was usual in the half minute before; at 0: not known
    std::vector<Sample> samples;
    Time spent[8] = {};  // in each phase, over all lots
  };

  // The body of a message `statistics` from this node.
  void on_statistics(Time now, NodeId node, Bytes body);
  // Once a step.
  void step(Time now, std::int64_t now_s, const meta::Catalog& catalog, const control::Driver& driver,
            env::Outbox& out);

  const Node* node(NodeId id) const {  // nullptr: it has reported nothing
    const auto i = nodes_.find(id);
    return i == nodes_.end() ? nullptr : &i->second;
  }
  const std::deque<Sample>& samples() const { return samples_; }  // one a second
  const JobRecord* job(std::uint64_t id) const {
    const auto i = jobs_.find(id);
    return i == jobs_.end() ? nullptr : &i->second;
  }
  Time durable_at() const { return durable_at_; }  // when the last epoch became durable
  // Since when this server has run without a pause. Earlier silence of a node proves nothing: its messages may be
  // unread.
  Time listening_since(Time now) const {
    return now - stepped_ > 2 * limits::kStatisticsEvery ? now : listening_since_;
  }
  // Of a running job; else known is false.
  Progress progress(const meta::Job& job, const control::Driver& driver, const meta::Catalog& catalog) const;

 private:
  void follow_lot(const meta::Catalog& catalog, const control::Driver& driver);
  void follow_job(Time now, std::int64_t now_s, const meta::Catalog& catalog);
  Sample usual(Time now) const;
  void sample(Time now, const meta::Catalog& catalog);
  void add(JobRecord* record, const Sample& sample);

  std::map<NodeId, Node> nodes_;
  std::deque<Sample> samples_;
  std::map<std::uint64_t, JobRecord> jobs_;  // the last limits::kJobRecordsKept
  std::uint64_t running_ = 0;                // the job; 0 = none
  meta::Phase phase_ = meta::Phase::none;
  Time phase_since_ = 0;
  std::pair<std::uint64_t, std::uint32_t> lot_;  // its job, and the tables that were moved before it
  std::uint64_t lot_rows_ = 0;                   // copied in the present lot
  Version version_ = 0;                          // of the catalog at the last step
  Epoch durable_ = 0;
  Time durable_at_ = 0;
  Time next_ = 0;
  Time stepped_ = 0, listening_since_ = 0;
  std::int64_t began_s_ = 0;  // of the first step, since 1970
};

}  // namespace ndb::mgmt
