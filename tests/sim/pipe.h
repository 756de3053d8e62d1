// `ndb-changes --definitions | ndb-apply` between two simulated clusters, each of which has a world of its own.
#pragma once
#include <deque>
#include <optional>

#include "client/feed_reader.h"
#include "cluster_run.h"
#include "follow/applier.h"

namespace ndb::simtest {

// Sends a request, and waits for the job that it starts.
void carry_out(ClusterRun& run, const follow::Order& order, std::function<void(Result<Version>)> done);

class Pipe {
 public:
  Pipe(ClusterRun& source, ClusterRun& target, follow::Options options, std::uint64_t seed);
  void start();
  void kill();  // both programs; an order may still be on its way
  bool runs() const { return runs_; }
  bool has_stopped() const { return failure_ || conflict_; }
  const Failure& failure() const { return failure_; }
  const std::optional<follow::Conflict>& conflict() const { return conflict_; }
  Epoch position() const { return applier_ ? applier_->position().number : 0; }
  std::uint64_t orders() const { return orders_; }

 private:
  struct Line {
    std::optional<follow::Source> start{};
    std::optional<feed::Event> event{};
    Epoch epoch = 0;
    std::uint64_t time_ms = 0;                   // at the end of an epoch
    std::shared_ptr<const meta::Table> table{};  // of a row
    std::string key{}, image{};
  };
  struct End : sim::Actor {
    End(Pipe& pipe, bool reads) : pipe_(pipe), reads_(reads) {}
    void answered(Time, const client::RequestResult& r, client::ClientMachine&) override {
      pipe_.applier_->answered(r);
    }
    Time act(Time now, client::ClientMachine& m) override { return reads_ ? pipe_.read(now, m) : pipe_.apply(now, m); }
    void lost() override {}
    Pipe& pipe_;
    const bool reads_;
  };
  Time read(Time now, client::ClientMachine& m);
  Time apply(Time now, client::ClientMachine& m);
  bool take(Line& line);
  void send_order();

  ClusterRun &source_, &target_;
  const follow::Options options_;
  Prng prng_;
  End reader_end_{*this, true}, applier_end_{*this, false};
  const sim::ProcessId reading_, applying_;
  std::optional<client::FeedReader> reader_;
  std::optional<follow::Applier> applier_;
  std::deque<Line> lines_;
  std::shared_ptr<std::optional<Result<Version>>> outcome_;  // of the order that is on its way
  bool runs_ = false, started_ = false;
  Epoch resume_ = 0;
  std::uint64_t orders_ = 0;
  Failure failure_;
  std::optional<follow::Conflict> conflict_;
};

}  // namespace ndb::simtest
