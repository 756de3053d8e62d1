// ndb-count: a fixed workload on a simulated cluster of two data nodes, with replication, locks, checksums and redo.
// scripts/instructions runs it under callgrind. Time is virtual, so the counts do not depend on the machine's speed.
#include <cstdio>

#include "sim/cluster_run.h"

using namespace ndb;
using namespace ndb::simtest;

// Callgrind writes its counts and begins again whenever this is called.
extern "C" __attribute__((noinline)) void ndb_count_phase_ends(const char* name, std::uint64_t transactions) {
  std::printf("%s %llu\n", name, static_cast<unsigned long long>(transactions));
}

namespace {

constexpr std::uint64_t kRows = 16384;
constexpr std::uint64_t kInFlight = 64;
constexpr std::uint64_t kLone = 1024;  // transactions that go one by one, so that each pays for whole steps

enum class Kind : std::uint8_t { insert, read, update, two_fragments };

// Sends transactions in rounds of a fixed size, so that the size of frames does not depend on the order of events.
class Driver : public sim::Actor {
 public:
  explicit Driver(const TestTable& table) : table_(table) {}

  void begin(Kind kind, std::uint64_t transactions, std::uint64_t in_flight) {
    kind_ = kind;
    in_flight_ = in_flight;
    sent_ = answered_ = 0;
    wanted_ = transactions;
  }
  bool ready() const { return !rows_.empty(); }
  bool done() const { return answered_ == wanted_; }

  Time act(Time now, client::ClientMachine& m) override {
    if (!ready() && m.catalog() && m.catalog()->table(table_.id()) != nullptr) make_rows(m);
    if (done()) return now + kMillisecond;
    if (sent_ != answered_) return kNever;
    for (const std::uint64_t end = std::min(sent_ + in_flight_, wanted_); sent_ < end; sent_++) send(m);
    return kNever;
  }
  void answered(Time, const client::RequestResult& r, client::ClientMachine& m) override {
    NDB_CHECK(r.error == Error::ok);
    answered_++;
    m.release(r.handle);
  }
  void lost() override {}

 private:
  struct Row {
    std::string key, image;
    std::uint64_t hash = 0;
  };

  // Neighbours lie in different fragments.
  void make_rows(const client::ClientMachine& m) {
    patch_ = table_.patch(7);
    for (std::uint64_t id = 1; rows_.size() < kRows; id++) {
      Row row{table_.key(id), table_.image(id, id, "twenty bytes of data")};
      row.hash = table_.hash(row.key);
      if (m.routing().row(table_.id(), row.hash).fragment == rows_.size() % 2) rows_.push_back(std::move(row));
    }
  }

  void send(client::ClientMachine& m) {
    const client::Handle h = m.open();
    const Row& row = rows_[kind_ == Kind::two_fragments ? 2 * sent_ : sent_];
    if (kind_ == Kind::insert) m.add(h, wire::Op::insert, table_.id(), row.hash, row.key, row.image);
    if (kind_ == Kind::read) m.add(h, wire::Op::read, table_.id(), row.hash, row.key);
    if (kind_ >= Kind::update) m.add(h, wire::Op::update, table_.id(), row.hash, row.key, patch_);
    if (kind_ == Kind::two_fragments) {
      const Row& other = rows_[2 * sent_ + 1];
      m.add(h, wire::Op::update, table_.id(), other.hash, other.key, patch_);
    }
    m.send(h, wire::kCommit);
  }

  const TestTable& table_;
  std::vector<Row> rows_;
  std::string patch_;
  Kind kind_ = Kind::read;
  std::uint64_t wanted_ = 0, in_flight_ = 0, sent_ = 0, answered_ = 0;
};

}  // namespace

int main() {
  sim::ClusterSettings settings;
  settings.redo_file_kib = 8192;  // no checkpoint begins
  ClusterRun run(1, settings);
  Driver driver(run.table);
  NDB_CHECK(run.begin());
  run.world.start(run.cluster.add_client(driver, kClientLimit));
  const auto phase = [&](const char* name, Kind kind, std::uint64_t transactions, std::uint64_t in_flight = kInFlight) {
    driver.begin(kind, transactions, in_flight);
    NDB_CHECK(run.world.run_until([&] { return driver.done(); }, kRecoveryLimit));
    ndb_count_phase_ends(name, transactions);
  };
  NDB_CHECK(run.world.run_until([&] { return driver.ready(); }, kStartLimit));
  ndb_count_phase_ends("start", 0);
  phase("insert", Kind::insert, kRows);
  phase("read", Kind::read, kRows);
  phase("update", Kind::update, kRows);
  phase("two_fragments", Kind::two_fragments, kRows / 2);
  phase("lone_read", Kind::read, kLone, 1);
  phase("lone_update", Kind::update, kLone, 1);
}
