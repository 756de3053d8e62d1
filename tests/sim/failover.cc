// The workload `failover`: transactions that never retry, while data nodes crash, fall silent and restart. Laws:
//   * with one failed node in each group, no transaction fails that shares no row and no range (I22)
//   * a replay commits exactly what its transaction has written, also after rollbacks to marks
//   * a row that is only locked still excludes others, even if the replay comes late or meets a second failure
//   * planned work holds no transaction back for long, although some wait for others where the cluster cannot see it
//   * one snapshot outlives all of that, and never changes
#include "sim/cluster_run.h"
#include "wire/range_lock.h"
#include "wire/replay.h"

namespace ndb::simtest {
namespace {

constexpr Time kFailoverStepLimit = 120 * kSecond;
constexpr std::uint64_t kGuardRow = 1, kGuardedRow = 2;
constexpr std::uint64_t kGuardValue = std::uint64_t{1} << 31;  // no other row has it

struct FailoverRun : ClusterRun {
  using ClusterRun::ClusterRun;
  bool is_harsh = false;  // clients pause, and failures overlap, so transactions may fail
  bool locks_ranges = false;
  std::uint64_t increments = 0, lost_increments = 0, commits = 0;
  Time longest_first_request = 0;
};

// One transaction after the other, with pauses between its requests.
class PacedSession : public sim::Actor {
 public:
  explicit PacedSession(FailoverRun& run) : run_(run), prng_(run.prng.next()) {}
  bool is_idle() const { return handle_ == client::kNoHandle; }
  void lost() override { run_.world.fail("nothing kills a client here"); }

  Time act(Time now, client::ClientMachine& m) final {
    if (is_waiting_) return kNever;
    if (now < due_) return due_;
    if (is_idle()) {
      if (run_.quiet || !m.catalog() || !m.catalog()->table(run_.table.id())) return now + 10 * kMillisecond;
      handle_ = m.open();
      m.set_lock_wait(handle_, 50 * kSecond);
      begin();
    }
    sent_at_ = now;
    is_waiting_ = send_next(m);
    return is_waiting_ ? kNever : now + kMillisecond;
  }

  void answered(Time now, const client::RequestResult& r, client::ClientMachine& m) final {
    if (r.state == wire::TxnState::unknown) return m.ask_again(handle_);
    is_waiting_ = false;
    due_ = now + static_cast<Time>(prng_.below(prng_.chance(0.02) ? 3'000'000 : 30'000)) * kMicrosecond;
    take(r, m, now - sent_at_);
    if (r.state != wire::TxnState::open) m.release(std::exchange(handle_, client::kNoHandle));
  }

 protected:
  virtual void begin() = 0;
  virtual bool send_next(client::ClientMachine& m) = 0;  // false: it waits for something else
  virtual void take(const client::RequestResult& r, client::ClientMachine& m, Time waited) = 0;

  // Of the values from `low` to `high`.
  void add_range(client::ClientMachine& m, wire::Op lock, std::uint64_t low, std::uint64_t high) {
    const meta::Table& t = *m.catalog()->table(run_.table.id());
    const store::RowShape shape = *store::RowShape::make(t);
    const store::SortOrder order(t.ordered.at(0), shape);
    std::string first, last;
    order.append(0, store::Value::of_uint(low), &first);
    order.append(0, store::Value::of_uint(high), &last);
    Writer payload;
    payload.put(wire::RangeLock{.index = order.id(),
                                .serial = ++ranges_,
                                .first_bytes = static_cast<std::uint16_t>(first.size()),
                                .last_bytes = static_cast<std::uint16_t>(last.size()),
                                .flags = wire::RangeLock::kBehindLast});
    payload.raw(first + last);
    m.add(handle_, lock, t.id, 0, {}, payload.view(), wire::kRange);
  }

  FailoverRun& run_;
  Prng prng_;
  client::Handle handle_ = client::kNoHandle;

 private:
  std::uint32_t ranges_ = 0;
  Time due_ = 0, sent_at_ = 0;
  bool is_waiting_ = false;
};

// Works on rows and values of its own. It may wait for another session's whole transaction, like a second connection.
class LoneSession final : public PacedSession {
 public:
  using Rows = std::map<std::uint64_t, std::uint64_t>;

  LoneSession(FailoverRun& run, std::uint64_t number, const LoneSession* helper)
      : PacedSession(run), first_(number * kRows), last_value_(number * kValues), helper_(helper) {}
  const Rows& rows() const { return committed_; }

 private:
  static constexpr std::uint64_t kRows = 12, kValues = std::uint64_t{1} << 32;
  struct Savepoint {
    std::uint32_t requests = 0;
    Rows rows;
  };

  void begin() override {
    requests_left_ = prng_.between(1, 6);
    written_ = committed_;
    savepoint_.reset();
    helper_ends_ = helper_ != nullptr && prng_.chance(0.3) ? helper_->ends_ + 1 : 0;
  }

  bool send_next(client::ClientMachine& m) override {
    if (requests_left_ == 0 && helper_ends_ != 0 && helper_->ends_ < helper_ends_ && !run_.quiet) return false;
    expected_.clear();
    if (run_.locks_ranges && m.requests(handle_) != 0 && prng_.chance(0.25)) return lock_own_values(m);
    if (savepoint_ && prng_.chance(0.3)) {
      m.roll_back(handle_, savepoint_->requests);
      written_ = savepoint_->rows;
    } else if (m.requests(handle_) != 0 && prng_.chance(0.3)) {
      savepoint_ = Savepoint{m.requests(handle_), written_};
      m.settle(handle_, savepoint_->requests);
    }
    if (requests_left_ != 0 || prng_.chance(0.5)) add_operations(m);
    const std::uint8_t steps = savepoint_ ? wire::kWithSteps : 0;
    m.send(handle_, requests_left_-- == 0 ? std::uint8_t{wire::kCommit} : steps);
    return true;
  }

  bool lock_own_values(client::ClientMachine& m) {
    const wire::Op lock = prng_.chance(0.5) ? wire::Op::read_shared : wire::Op::read_exclusive;
    add_range(m, lock, last_value_ - prng_.below(last_value_ % kValues + 1), last_value_ + prng_.below(kRows));
    m.send(handle_, savepoint_ ? wire::kWithSteps : 0);
    return true;
  }

  // Each other request writes, because the commit of a transaction that has only read leaves no outcome to ask for.
  void add_operations(client::ClientMachine& m) {
    const TestTable& table = run_.table;
    for (std::uint64_t id = first_ + prng_.below(kRows); id < first_ + kRows; id += 1 + prng_.below(kRows)) {
      if (prng_.chance(0.4)) {
        const std::string key = table.key(id);
        m.add(handle_, wire::Op::read_exclusive, table.id(), table.hash(key), key, {}, wire::kAbsent);
        expected_.push_back(written_.contains(id) ? written_.at(id) : 0);
      }
      if (written_.contains(id) && prng_.chance(0.3)) {
        table.add(m, handle_, wire::Op::remove, id);
        written_.erase(id);
      } else {
        const wire::Op op = written_.contains(id) ? wire::Op::replace : wire::Op::insert;
        table.put(m, handle_, op, id, written_[id] = ++last_value_);
      }
      expected_.push_back(0);
    }
  }

  void take(const client::RequestResult& r, client::ClientMachine& m, Time waited) override {
    if (m.requests(handle_) == 1) run_.longest_first_request = std::max(run_.longest_first_request, waited);
    if (r.error != Error::ok && !(run_.is_harsh && is_temporary(r.error))) {
      run_.world.fail(fmt::format("a transaction without a conflict has failed: {}: {}", error_info(r.error).sentence,
                                  r.obstacle != nullptr ? r.obstacle : "no replay has failed"));
    }
    client::ResultReader results(r);
    Error error = Error::ok;
    Bytes image;
    for (std::size_t i = 0; r.error == Error::ok && !expected_.empty() && results.next(&error, &image); i++) {
      if ((image.empty() ? 0 : run_.table.value_of(image)) != expected_.at(i))
        run_.world.fail("a transaction does not find what it has written");
    }
    if (r.state == wire::TxnState::open) return;
    ends_++;
    if (r.state != wire::TxnState::committed) return;
    committed_ = written_;
    run_.commits++;
  }

  const std::uint64_t first_;
  std::uint64_t last_value_;
  const LoneSession* helper_;
  std::uint64_t ends_ = 0, helper_ends_ = 0, requests_left_ = 0;
  Rows committed_, written_;
  std::optional<Savepoint> savepoint_;
  std::vector<std::uint64_t> expected_;  // for each operation on a row: the value that it reads, or 0
};

// Locks the guard, reads the counter without keeping a lock, and writes it. Only the guard prevents lost updates, and
// it never changes. The flawed kind replays by itself: it locks the guard again, and believes what it has read before.
class GuardedSession final : public PacedSession {
 public:
  GuardedSession(FailoverRun& run, bool is_flawed) : PacedSession(run), is_flawed_(is_flawed) {}

 private:
  enum class Step : std::uint8_t { lock, read, write, commit };

  void begin() override { step_ = Step::lock; }

  bool send_next(client::ClientMachine& m) override {
    if (step_ == Step::lock) lock_guard(m);
    if (step_ == Step::read) peek(m);
    if (step_ == Step::write) run_.table.put(m, handle_, wire::Op::replace, kGuardedRow, seen_.value_or(0) + 1);
    m.send(handle_, step_ == Step::commit ? wire::kCommit : 0);
    return true;
  }

  void lock_guard(client::ClientMachine& m) {
    if (run_.is_harsh && prng_.chance(0.3)) return add_range(m, wire::Op::read_exclusive, kGuardValue, kGuardValue);
    run_.table.add(m, handle_, wire::Op::read_exclusive, kGuardRow);
  }

  // The brief lock waits for the last holder's commit to show here, too.
  void peek(client::ClientMachine& m) const {
    const TestTable& table = run_.table;
    const std::string key = table.key(kGuardedRow);
    for (const std::uint8_t flags : {std::uint8_t{0}, std::uint8_t{wire::kUnlock}})
      m.add(handle_, wire::Op::read_shared, table.id(), table.hash(key), key, {}, flags);
  }

  void take(const client::RequestResult& r, client::ClientMachine& /*m*/, Time /*waited*/) override {
    Error error = Error::ok;
    Bytes image;
    if (r.state == wire::TxnState::open) {
      if (step_ == Step::read && client::ResultReader(r).next(&error, &image)) seen_ = run_.table.value_of(image);
      step_ = step_ == Step::lock && seen_ ? Step::write : static_cast<Step>(static_cast<int>(step_) + 1);
      return;
    }
    const bool is_committed = r.state == wire::TxnState::committed;
    (is_committed ? run_.increments : run_.lost_increments)++;
    if (is_committed || !is_flawed_) seen_.reset();
  }

  const bool is_flawed_;
  Step step_ = Step::lock;
  std::optional<std::uint64_t> seen_;
};

// Opens one snapshot, and scans it again and again.
class Dumper final : public sim::Actor {
 public:
  explicit Dumper(FailoverRun& run) : run_(run), is_own_keeper_(run.prng.chance(0.5)) {}
  std::uint64_t scans() const { return scans_; }
  bool has_failed() const { return has_failed_; }
  void answered(Time /*now*/, const client::RequestResult& /*r*/, client::ClientMachine& /*m*/) override {}
  void lost() override {}

  Time act(Time now, client::ClientMachine& m) override {
    if (has_failed_) return kNever;
    if (!m.catalog() || !m.catalog()->table(run_.table.id())) return now + 10 * kMillisecond;
    if (snapshot_ == 0) snapshot_ = is_own_keeper_ ? m.snapshots().propose() : m.snapshots().open();
    if (m.snapshots().opening(snapshot_)) return now + kMillisecond;
    if (const Failure& failure = m.snapshots().failure(snapshot_)) return give_up(failure.error);
    if (!scan_ && now < due_) return due_;
    if (!scan_) scan_ = m.scans().open(run_.table.id(), options_in(m));
    Bytes batch;
    for (std::uint32_t rows = 0; m.scans().batch(*scan_, &batch, &rows); m.scans().drop(*scan_)) {
      for (Reader in(batch); in.left() > 0;) {
        const Bytes image = in.bytes32();
        found_.emplace(run_.table.id_of(image), run_.table.value_of(image));
      }
    }
    if (m.scans().state(*scan_) == client::ScanState::running) return now + kMillisecond;
    if (m.scans().state(*scan_) == client::ScanState::failed) return give_up(m.scans().error(*scan_));
    m.scans().close(*std::exchange(scan_, std::nullopt));
    if (scans_++ == 0) first_ = found_;
    if (std::exchange(found_, {}) != first_) run_.world.fail("a snapshot has changed");
    return due_ = now + 300 * kMillisecond;
  }

 private:
  client::ScanOptions options_in(client::ClientMachine& m) const {
    client::ScanOptions options{.snapshot = m.snapshots().number(snapshot_)};
    const std::uint64_t index = m.catalog()->table(run_.table.id())->ordered.at(0).id;
    if (scans_ % 2 == 1) options.range = client::RangeOptions{.index = index, .first = {}, .last = {}};
    return options;
  }

  Time give_up(Error error) {
    if (!run_.is_harsh) run_.world.fail(fmt::format("the snapshot has ended: {}", error_info(error).sentence));
    has_failed_ = true;
    return kNever;
  }

  FailoverRun& run_;
  const bool is_own_keeper_;
  std::uint64_t snapshot_ = 0, scans_ = 0;
  std::optional<client::ScanHandle> scan_;
  std::multimap<std::uint64_t, std::uint64_t> first_, found_;
  Time due_ = 0;
  bool has_failed_ = false;
};

class Saboteur {
 public:
  Saboteur(FailoverRun& run, std::vector<sim::ProcessId> clients) : run_(run), clients_(std::move(clients)) {}

  void restart_one() {
    const auto id = static_cast<NodeId>(run_.prng.between(1, run_.cluster.data_nodes()));
    const std::uint32_t before = run_.cluster.newest()->node(id)->incarnation;
    run_.cluster.op().order({"ndb restart node", {{"nodes", std::to_string(id)}}, {}, false, {}, {}});
    await([&] { return run_.cluster.newest()->node(id)->incarnation != before; });
    await_rest();
  }

  void fail_one_in_some_groups() {
    const sim::ClusterSettings& settings = run_.cluster.settings();
    const auto catalog = run_.cluster.newest();
    is_one_silent_ = false;
    for (const auto& [id, group] : catalog->groups) {
      if (id == 0 || run_.prng.chance(0.5)) fail_soon(group.members[run_.prng.below(group.members.size())]);
      if (run_.is_harsh && settings.replicas > 2) fail_soon(group.members[run_.prng.below(group.members.size())]);
    }
    for (const sim::ProcessId client : clients_) {
      if (run_.is_harsh && run_.prng.chance(0.4))
        pause(client, static_cast<Time>(run_.prng.below(2500)) * kMillisecond);
    }
    await_rest();
  }

 private:
  void await(const std::function<bool()>& is_done) {
    for (const Time end = run_.world.now() + kFailoverStepLimit; !run_.world.failed() && !is_done();) {
      if (run_.world.now() >= end) return run_.world.fail("the cluster does not recover: " + run_.cluster.describe());
      run_.world.run_for(10 * kMillisecond);
    }
  }

  // A crash is survived only once the returning node has inherited the snapshot.
  void await_rest() {
    await([&] { return faults_ == 0 && run_.cluster.healthy(); });
    run_.world.run_for(3 * kSecond);
  }

  void pause(sim::ProcessId process, Time lasts) {
    faults_++;
    run_.world.pause(process);
    run_.world.after(lasts, [this, process] {
      if (run_.world.running(process)) run_.world.resume(process);
      faults_--;
    });
  }

  void fail_soon(NodeId node) {
    const sim::ProcessId victim = run_.cluster.data()[node - 1U];
    const bool freezes = run_.prng.chance(0.3);
    // A silent node delays the replays for another failure. Late ones may fail beside any range (docs/TRANSACTIONS.md).
    const bool makes_replays_late = faults_ != 0 && (freezes || is_one_silent_);
    if (makes_replays_late && run_.locks_ranges && !run_.is_harsh) return;
    if (freezes) is_one_silent_ = true;
    faults_++;
    run_.world.after(static_cast<Time>(run_.prng.below(60)) * kMillisecond, [this, victim, freezes] {
      faults_--;
      if (!run_.world.running(victim) || !run_.cluster.may(freezes ? sim::Fault::pause : sim::Fault::kill, victim))
        return;
      if (freezes) return pause(victim, run_.cluster.newest()->longest_silence() + 4 * kSecond);
      faults_++;
      run_.world.kill(victim, false);
      run_.world.after(2 * kSecond, [this, victim] {
        run_.world.start(victim);
        faults_--;
      });
    });
  }

  FailoverRun& run_;
  const std::vector<sim::ProcessId> clients_;
  int faults_ = 0;  // that are planned or last
  bool is_one_silent_ = false;
};

sim::ClusterSettings settings_for_failover(std::uint64_t seed) {
  Prng prng(seed ^ 0x6661696cU);
  sim::ClusterSettings s = sim::ClusterSettings::draw(prng);
  s.replicas = std::clamp(s.replicas, 2U, 3U);
  s.groups = std::min(s.groups, 2U);
  s.spares = 0;
  s.full_disks = false;
  s.read_faults = 0;
  s.disk_timeout_ms = s.client_interval_ms = 0;
  s.lock_wait_ms = 1200;
  s.redo_file_kib = std::max(s.redo_file_kib, 256U);
  s.parameters = "HeartbeatIntervalDbDb=1500\n";
  return s;
}

// Writes the guard and the counter.
class Founder final : public sim::Actor {
 public:
  explicit Founder(FailoverRun& run) : run_(run) {}
  bool is_done() const { return is_done_; }
  void lost() override {}
  Time act(Time now, client::ClientMachine& m) override {
    if (!m.catalog() || !m.catalog()->table(run_.table.id())) return now + 10 * kMillisecond;
    if (std::exchange(has_sent_, true)) return kNever;
    const client::Handle h = m.open();
    run_.table.put(m, h, wire::Op::write, kGuardRow, kGuardValue);
    run_.table.put(m, h, wire::Op::write, kGuardedRow, 0);
    m.send(h, wire::kCommit);
    return kNever;
  }
  void answered(Time /*now*/, const client::RequestResult& r, client::ClientMachine& m) override {
    is_done_ = r.state == wire::TxnState::committed;
    m.release(r.handle);
  }

 private:
  FailoverRun& run_;
  bool has_sent_ = false, is_done_ = false;
};

void check_rows_after_failovers(FailoverRun& run, const std::deque<LoneSession>& sessions) {
  LoneSession::Rows expected, found;
  for (const LoneSession& session : sessions) expected.insert(session.rows().begin(), session.rows().end());
  for (const auto& [id, image] : run.scan_all()) found[id] = run.table.value_of(image);
  if (found[kGuardedRow] != run.increments) run.world.fail("an update is lost, although a lock has guarded it");
  found.erase(kGuardRow);
  found.erase(kGuardedRow);
  if (found != expected || run.commits == 0) run.world.fail("the table differs from what was committed");
}

Verdict run_failover_with(std::uint64_t seed, bool is_flawed) {
  FailoverRun run(seed, settings_for_failover(seed));
  run.redefines_table = run.orders_value = run.indexes_value = true;
  const bool is_only_planned = seed % 4 == 0 && !is_flawed;
  run.is_harsh = seed % 4 == 1 || is_flawed;
  run.locks_ranges = seed % 4 != 3 || run.cluster.settings().groups == 1;
  Founder founder(run);
  if (!run.begin()) return run.verdict("");
  run.world.start(run.cluster.add_client(founder, limits::kClientDeadline));
  run.world.run_for(kSecond);
  if (!founder.is_done()) run.world.fail("the first rows are not written");

  std::deque<LoneSession> lone;
  std::deque<GuardedSession> guarded;
  std::vector<sim::ProcessId> clients;
  for (std::uint64_t n = 1; n <= 5; n++) {
    lone.emplace_back(run, n, n > 2 ? &lone[n % 2] : nullptr);
    clients.push_back(run.cluster.add_client(lone.back(), limits::kClientDeadline));
  }
  for (int n = 0; n < 3; n++) {
    const bool is_of_old_release = is_flawed || (run.is_harsh && n == 0);
    clients.push_back(
        run.cluster.add_client(guarded.emplace_back(run, is_flawed), limits::kClientDeadline, !is_of_old_release));
  }
  for (const sim::ProcessId client : clients) run.world.start(client);
  run.world.run_for(kSecond);
  Dumper dumper(run);
  run.world.start(run.cluster.add_client(dumper, limits::kClientDeadline));
  run.world.run_for(kSecond);

  Saboteur saboteur(run, clients);
  for (int steps = 5; steps > 0 && !run.world.failed(); steps--)
    is_only_planned || run.prng.chance(0.25) ? saboteur.restart_one() : saboteur.fail_one_in_some_groups();
  run.calm([&] {
    return std::ranges::all_of(lone, &LoneSession::is_idle) && std::ranges::all_of(guarded, &GuardedSession::is_idle);
  });
  check_rows_after_failovers(run, lone);
  if (is_only_planned && run.lost_increments != 0) run.world.fail("planned work has failed a transaction on a hot row");
  if (is_only_planned && run.longest_first_request > kSecond)
    run.world.fail(fmt::format("a transaction was held back for {} ms", run.longest_first_request / kMillisecond));
  return run.verdict(fmt::format("{} commits, {} of {} on the hot row failed, {} scans of the snapshot{}", run.commits,
                                 run.lost_increments, run.increments + run.lost_increments, dumper.scans(),
                                 dumper.has_failed() ? " before its end" : ""));
}

}  // namespace

Verdict run_failover(std::uint64_t seed) { return run_failover_with(seed, false); }

Verdict run_planted_replay(std::uint64_t seed) {
  return expect_flaw(seed, "an update is lost", [](std::uint64_t own) { return run_failover_with(own, true); });
}

}  // namespace ndb::simtest
