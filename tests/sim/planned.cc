// Planned work beside transactions that share no row and never retry. None may fail, unless a node has been killed.
#include "sim/alteration.h"
#include "sim/cluster_run.h"

namespace ndb::simtest {
namespace {

constexpr Time kPlannedStepLimit = 300 * kSecond;

struct PlannedRun : ClusterRun {
  using ClusterRun::ClusterRun;
  TestTable other;
  Time excused_until = 0;  // transactions that begin before may fail
};

// Reads, writes and removes its own rows in a few requests, with pauses between them.
class PlannedSession final : public sim::Actor {
 public:
  using Rows = std::map<std::pair<TableId, std::uint64_t>, std::uint64_t>;

  PlannedSession(PlannedRun& run, std::uint64_t number, Time longest)
      : run_(run), prng_(run.prng.next()), first_(number * kRows), last_value_(number << 32), longest_(longest) {}

  Time act(Time now, client::ClientMachine& m) override {
    if (is_waiting_ || now < due_) return std::max(due_, now + (is_waiting_ ? 5 * kMillisecond : 0));
    if (is_idle()) {
      if (run_.quiet || !m.catalog() || m.catalog()->table(run_.other.id()) == nullptr) return now + 10 * kMillisecond;
      m.follow_rebuilds(true);
      handle_ = m.open(0);
      if (prng_.chance(0.5)) m.set_lock_wait(handle_, 50 * kSecond);
      began_ = now;
      pauses_left_ = prng_.between(1, kPausesMax);
      written_ = committed_;
    }
    if (pauses_left_ != 0 || prng_.chance(0.5)) add_operations(m);
    m.send(handle_, pauses_left_-- == 0 ? wire::kCommit : 0);
    is_waiting_ = true;
    return now + kMillisecond;
  }

  void answered(Time now, const client::RequestResult& r, client::ClientMachine& m) override {
    if (r.state == wire::TxnState::unknown) return m.ask_again(handle_);
    if (r.error != Error::ok && began_ >= run_.excused_until) {
      run_.world.fail(fmt::format("a transaction has failed after {} ms: {}", (now - began_) / kMillisecond,
                                  error_info(r.error).sentence));
    }
    is_waiting_ = false;
    due_ = now + static_cast<Time>(prng_.below(static_cast<std::uint64_t>(longest_) / kPausesMax));
    if (r.state == wire::TxnState::open) return;
    if (r.state == wire::TxnState::committed) committed_ = written_;
    commits_ += r.state == wire::TxnState::committed ? 1 : 0;
    m.release(std::exchange(handle_, client::kNoHandle));
  }

  void lost() override { run_.world.fail("nothing kills a client here"); }
  bool is_idle() const { return handle_ == client::kNoHandle; }
  const Rows& rows() const { return committed_; }
  std::uint64_t commits() const { return commits_; }

 private:
  static constexpr std::uint64_t kRows = 12, kPausesMax = 4;

  void add_operations(client::ClientMachine& m) {
    const TestTable& table = prng_.chance(0.6) ? run_.table : run_.other;
    for (std::uint64_t id = first_ + prng_.below(kRows); id < first_ + kRows; id += 1 + prng_.below(kRows)) {
      const std::pair row(table.id(), id);
      if (!written_.contains(row)) {
        table.put(m, handle_, wire::Op::insert, id, written_[row] = ++last_value_);
      } else if (prng_.chance(0.3)) {
        table.add(m, handle_, wire::Op::remove, id);
        written_.erase(row);
      } else if (prng_.chance(0.3)) {
        table.add(m, handle_, wire::Op::read_exclusive, id);
      } else {
        table.put(m, handle_, wire::Op::write, id, written_[row] = ++last_value_);
      }
    }
  }

  PlannedRun& run_;
  Prng prng_;
  const std::uint64_t first_;
  std::uint64_t last_value_, commits_ = 0, pauses_left_ = 0;
  const Time longest_;
  Rows committed_, written_;
  client::Handle handle_ = client::kNoHandle;
  Time began_ = 0, due_ = 0;
  bool is_waiting_ = false;
};

// An operator who takes one step after the other. The spare nodes form node group `groups`, or none.
class Planner {
 public:
  Planner(PlannedRun& run, bool kills) : run_(run), kills_(kills) {}

  void take_step() {
    if (kills_ && run_.prng.chance(0.5)) kill_soon();
    constexpr void (Planner::*kSteps[])() = {&Planner::restart,     &Planner::restart, &Planner::resize,
                                             &Planner::resize,      &Planner::alter,   &Planner::back_up,
                                             &Planner::lend_replica};
    (this->*kSteps[run_.prng.below(std::size(kSteps))])();
    await_rest();
    if (run_.excused_until == kNever) run_.excused_until = run_.world.now();
  }

 private:
  using Keys = std::vector<std::pair<std::string, std::string>>;
  const sim::ClusterSettings& settings() const { return run_.cluster.settings(); }
  NodeId any_node() { return static_cast<NodeId>(run_.prng.between(1, run_.cluster.data_nodes())); }
  std::uint32_t first_spare() const { return settings().groups * settings().replicas + 1; }
  GroupId spare_group() const { return run_.cluster.newest()->node(static_cast<NodeId>(first_spare()))->group; }

  void await(const std::string& what, const std::function<bool()>& is_done) {
    for (const Time end = run_.world.now() + kPlannedStepLimit; !run_.world.failed() && !is_done();) {
      if (run_.world.now() >= end) return run_.world.fail(what + " does not end: " + run_.cluster.describe());
      run_.world.run_for(10 * kMillisecond);
    }
  }

  bool order(const std::string& command, Keys keys, std::string bulk = {}) {
    const auto answer = std::make_shared<std::optional<text::Answer>>();
    sim::Order o{command, std::move(keys), std::move(bulk), command != "ndb restart node", {}, {}};
    o.done = [answer](const text::Answer& a) { *answer = a; };
    run_.cluster.op().order(std::move(o));
    await(command, [&] { return answer->has_value(); });
    const text::Answer result = answer->value_or(text::Answer{});
    const bool may_be_late = command == "ndb cancel reorg" || command == "ndb set reorg";
    if (!result.ok() && !kills_ && !may_be_late) run_.world.fail(command + ": " + result.value("result"));
    return result.ok();
  }

  void await_rest() {
    await("the work", [&] {
      const auto c = run_.cluster.newest();
      const auto changes_members = [](const auto& group) { return !group.second.passages.empty(); };
      const auto is_active = [](const auto& job) { return job.second.active(); };
      return !has_victim_ && std::ranges::none_of(c->jobs, is_active) && c->running_backup() == nullptr &&
             std::ranges::none_of(c->groups, changes_members) && run_.cluster.healthy();
    });
  }

  void kill_soon() {
    has_victim_ = true;
    run_.excused_until = kNever;
    run_.world.after(static_cast<Time>(run_.prng.below(400)) * kMillisecond, [this] {
      const sim::ProcessId victim = run_.cluster.data()[any_node() - 1U];
      has_victim_ = run_.world.running(victim) && run_.cluster.may(sim::Fault::kill, victim);
      if (!has_victim_) return;
      run_.world.kill(victim, false);
      run_.world.after(kSecond, [this, victim] {
        if (!run_.world.running(victim)) run_.world.start(victim);
        has_victim_ = false;
      });
    });
  }

  void restart() {
    const NodeId id = any_node();
    const std::uint32_t before = run_.cluster.newest()->node(id)->incarnation;
    if (!order("ndb restart node", {{"nodes", std::to_string(id)}})) return;
    run_.world.run_for(kSecond);
    await("the stop", [&] { return run_.cluster.data_node(id) != nullptr && !run_.cluster.data_node(id)->stopping(); });
    await("the restart", [&] { return kills_ || run_.cluster.newest()->node(id)->incarnation != before; });
  }

  void resize() {
    const GroupId group = spare_group();
    Keys keys{{"all", "1"}};
    if (group != kNoGroup) {
      keys.emplace_back("drain", std::to_string(group));
    } else {
      std::string nodes;
      for (std::uint32_t i = 0; i < settings().replicas; i++) nodes += fmt::format("{} ", first_spare() + i);
      order("ndb create nodegroup", {{"nodes", nodes}});
    }
    order("ndb start reorg", keys);
    if (run_.prng.chance(0.4)) interrupt_job();
    await_rest();
    if (group != kNoGroup && !holds_fragments(*run_.cluster.newest(), group))
      order("ndb drop nodegroup", {{"group", std::to_string(group)}});
  }

  void interrupt_job() {
    await("the preparation", [&] {
      const auto c = run_.cluster.newest();
      return c->running_job() == nullptr || c->running_job()->phase >= meta::Phase::doubling;
    });
    order("ndb set reorg", {{"paused", "1"}});
    run_.world.run_for(kSecond);
    if (run_.prng.chance(0.6)) order("ndb cancel reorg", {});
    order("ndb set reorg", {{"paused", "0"}});
  }

  void lend_replica() {
    if (spare_group() != kNoGroup) return;
    for (const char* command : {"ndb add member", "ndb remove member"}) {
      order(command, {{"group", "0"}, {"node", std::to_string(first_spare())}, {"force", "1"}});
      await_rest();
    }
  }

  void alter() {
    meta::Table t = *run_.cluster.newest()->table("t");
    if (run_.prng.chance(0.4) && rebuilds_++ < limits::kFormerVersionsKept)
      std::swap(t.columns[2].length, other_length_);
    else if (std::erase_if(t.unique, [](const meta::UniqueIndex& u) { return u.name == "both"; }) == 0)
      t.unique.push_back({"both", {1, 0}});
    order("ndb redefine table", {}, definition_json(t));
  }

  void back_up() {
    if (!settings().diskless) order("ndb start backup", {});
  }

  PlannedRun& run_;
  const bool kills_;
  bool has_victim_ = false;
  std::uint32_t rebuilds_ = 0, other_length_ = 200;
};

sim::ClusterSettings settings_without_faults(std::uint64_t seed) {
  Prng prng(seed ^ 0x706c616eU);
  sim::ClusterSettings s = sim::ClusterSettings::draw(prng);
  s.spares = s.replicas = std::clamp(s.replicas, 2U, 3U);
  s.groups = std::min(s.groups, 2U);
  s.full_disks = false;
  s.read_faults = 0;
  s.disk_timeout_ms = s.client_interval_ms = 0;
  s.lock_wait_ms = 1200;
  s.redo_file_kib = std::max(s.redo_file_kib, 256U);
  s.parameters = "HeartbeatIntervalDbDb=1500\n";
  return s;
}

}  // namespace

Verdict run_planned(std::uint64_t seed) {
  PlannedRun run(seed, settings_without_faults(seed));
  run.redefines_table = run.indexes_value = true;
  if (!run.begin(run.prng.chance(0.3)) || !run.create_table("u") || !run.other.find(*run.cluster.newest(), "u"))
    return run.verdict("");
  const bool has_long_ones = run.prng.chance(0.3);
  std::deque<PlannedSession> sessions;
  for (std::uint64_t n = 1; n <= 6; n++) {
    sessions.emplace_back(run, n, !has_long_ones ? 100 * kMillisecond : n <= 3 ? 5 * kSecond : kSecond);
    run.world.start(run.cluster.add_client(sessions.back(), limits::kClientDeadline, n != 1 || seed % 3 != 0));
  }
  run.world.run_for(kSecond);
  Planner planner(run, run.prng.chance(0.3));
  for (int steps = has_long_ones ? 3 : 8; steps > 0 && !run.world.failed(); steps--) planner.take_step();
  run.calm([&] { return std::ranges::all_of(sessions, &PlannedSession::is_idle); });

  PlannedSession::Rows expected, found;
  std::uint64_t commits = 0;
  for (const PlannedSession& session : sessions) {
    expected.insert(session.rows().begin(), session.rows().end());
    commits += session.commits();
  }
  for (const auto& [table, name] : {std::pair(&run.table, "t"), std::pair(&run.other, "u")}) {
    const TableId first = table->id();
    table->find(*run.cluster.newest(), name);
    for (const auto& [id, image] : run.scan_all(*table)) found[{first, id}] = table->value_of(image);
  }
  if (found != expected || commits == 0) run.world.fail("the tables differ from what was committed");
  run.cluster.check_rows("t");
  run.cluster.check_rows("u");
  return run.verdict(fmt::format("{} commits", commits));
}

}  // namespace ndb::simtest
