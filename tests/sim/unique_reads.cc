// The workload `unique_reads`: one client passes a unique value from row to row, and others read it through the index
// in one round trip, while nodes fail and rows move. Laws:
//   * a reader never hears that no row has the value
//   * a row that it gets with the value is no older than the last commit that was acknowledged before it asked
#include "cluster_run.h"
#include "management.h"

namespace ndb::simtest {
namespace {

constexpr std::uint64_t kPassedValue = 7, kHolders = 4;

struct PassedValue {
  ClusterRun& run;
  std::uint64_t sent = 0, acknowledged = 0, found = 0, undecided = 0;
};

class ValueClient : public sim::Actor {
 public:
  ValueClient(PassedValue& model, bool writes) : model_(model), table_(model.run.table), writes_(writes) {}
  bool is_idle() const { return handle_ == client::kNoHandle; }

  Time act(Time now, client::ClientMachine& m) override {
    if (!m.catalog() || !m.catalog()->table(table_.id())) return m.refresh(), now + 10 * kMillisecond;
    if (!is_idle() || model_.run.quiet) return kNever;
    if (now < next_) return next_;
    handle_ = m.open();
    writes_ ? pass_on(m) : read(m);
    return kNever;
  }

  void answered(Time now, const client::RequestResult& r, client::ClientMachine& m) override {
    Error error = Error::ok;
    Bytes image;
    if (r.state == wire::TxnState::committed && writes_) model_.acknowledged = turn_;
    if (r.state == wire::TxnState::committed && !writes_ && client::ResultReader(r).next(&error, &image))
      judge(error, image);
    m.release(std::exchange(handle_, client::kNoHandle));
    next_ = now + static_cast<Time>(model_.run.prng.below(8000)) * kMicrosecond;
  }
  void lost() override { handle_ = client::kNoHandle; }

 private:
  void pass_on(client::ClientMachine& m) {
    turn_ = ++model_.sent;
    for (std::uint64_t id = 0; id < kHolders; id++)
      table_.put(m, handle_, wire::Op::write, id, id == turn_ % kHolders ? kPassedValue : 0, std::to_string(turn_));
    m.send(handle_, wire::kCommit | wire::kDurable);
  }

  void read(client::ClientMachine& m) {
    turn_ = model_.acknowledged;
    ndb::Writer key;
    key.u64(kPassedValue);
    m.add(handle_, wire::Op::read, m.catalog()->table(table_.id())->unique.front().table, key_hash(key.view()),
          key.view(), {}, wire::kFollows | wire::kSettled);
    m.send(handle_, wire::kCommit);
  }

  void judge(Error error, Bytes image) {
    if (error == Error::no_such_row && turn_ != 0) model_.run.world.fail("no row has the unique value");
    const bool has_it = error == Error::ok && table_.value_of(image) == kPassedValue;
    (has_it ? model_.found : model_.undecided)++;
    if (has_it && std::stoull(table_.data_of(image)) < turn_) model_.run.world.fail("a read has gone back in time");
  }

  PassedValue& model_;
  const TestTable& table_;
  const bool writes_;
  client::Handle handle_ = client::kNoHandle;
  std::uint64_t turn_ = 0;
  Time next_ = 0;
};

}  // namespace

Verdict run_unique_reads(std::uint64_t seed) {
  const bool moves = seed % 2 == 0;
  Prng drawn(seed);
  ClusterRun run(seed, moves ? growing_cluster(seed) : sim::ClusterSettings::draw(drawn));
  run.indexes_value = run.redefines_table = true;
  PassedValue model{run};
  Management management(run, seed % 4 == 0 ? Management::Kind::drain : Management::Kind::move);
  std::deque<ValueClient> clients;
  if (run.begin(true)) {
    for (const bool writes : {true, false, false})
      run.world.start(run.cluster.add_client(clients.emplace_back(model, writes), kClientLimit));
    if (moves) management.begin();
    run.world.run_for(kSecond);
    run.faults(draw_length(run.prng));
    if (moves) management.end();
    run.calm([&] {
      return !management.busy() && !run.cluster.newest()->next_job_to_run() &&
             std::ranges::all_of(clients, &ValueClient::is_idle);
    });
  }
  return run.verdict(
      fmt::format("{} writes; {} reads with the row, {} undecided", model.sent, model.found, model.undecided));
}

}  // namespace ndb::simtest
