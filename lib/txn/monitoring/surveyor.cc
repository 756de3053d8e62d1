#include "txn/monitoring/surveyor.h"

#include "base/first.h"

namespace ndb::txn {
namespace {

constexpr std::size_t kFragmentsReported = 2048;  // by the whole cluster, about
constexpr std::size_t kBranchesPerTransaction = 4;

bool is_of_transaction(const Branch& b) { return !b.moves_rows() && b.state != BranchState::undoing; }
bool is_executing(const Branch& b) { return b.state == BranchState::waiting || b.state == BranchState::running; }

wire::Stage stage_of(const Coordination& c) {
  if (c.decided()) return wire::Stage::committing;
  if (c.state == CoordinationState::preparing) return wire::Stage::preparing;
  return c.state == CoordinationState::open ? wire::Stage::idle : wire::Stage::running;
}

}  // namespace

wire::Meters Surveyor::meters() const {
  const WorkerCounters& c = context_.counters;
  return {ms_since(0), context_.out->thread_use(), c.redo_bytes, c.checkpoint_bytes, c.checkpoint_waits, busy_steps_};
}

void Surveyor::on_time() {
  period_began_ = std::min(period_began_, context_.now);
  if (context_.now / limits::kStatisticsEvery == period_began_ / limits::kStatisticsEvery) return;
  const std::size_t most = std::clamp<std::size_t>(kFragmentsReported / (context_.members().size() + 1), 16, 256);
  if (!context_.traffic.end_period(replicas_, context_.now, most, &report_)) return context_.continue_soon();
  report_.meters = meters();
  report_.period_ms = ms_since(std::exchange(period_began_, context_.now));
  report_message_.clear();
  if (context_.catalog->version != 0) wire::write_record(report_message_, report_, kControl, context_.worker);
  report_ = {};
}

wire::PublicId Surveyor::client_of(env::LinkId link) const {
  const Clients::Client* client = clients_.find(link);
  return client == nullptr ? 0 : client->id;
}

std::set<std::uint32_t> Surveyor::list_waits(std::size_t most, wire::WorkerSurvey* survey) const {
  const Pool<Branch>& branches = participant_.branches();
  std::vector<std::uint32_t> waiters;
  for (const std::uint32_t id : branches) {
    if (branches[id].waits_for_lock() && is_of_transaction(branches[id])) waiters.push_back(id);
  }
  keep_first(waiters, most, [&](std::uint32_t id) { return branches[id].parked; });
  std::set<std::uint32_t> involved;
  for (const std::uint32_t id : waiters) {
    const Branch& b = branches[id];
    std::uint32_t holder = 0;
    std::string key;
    if (!b.waits_for_range) {
      store::KeyBuffer buffer;
      holder = participant_.locks().first_holder(b.wait_lock, id).first;
      key = key_as_text(b.replica->table, b.replica->rows.key_of(participant_.locks().row_of(b.wait_lock), buffer));
    } else if (const auto blockers = participant_.ranges().blockers_of(id); !blockers.empty()) {
      holder = blockers.front().branch;
    }
    if (!branches.used(holder) || !is_of_transaction(branches[holder])) continue;
    involved.insert({id, holder});
    survey->waits.push_back({wire::id_of_transaction(b.txn), wire::id_of_transaction(branches[holder].txn),
                             b.replica->ref.table, ms_since(b.parked), std::move(key)});
  }
  for (const WaitEdge& e : deadlocks_.recent_long_waits())
    survey->waits.push_back({0, wire::id_of_transaction(e.blocker), e.table, e.waited_us / 1000U, {}});
  return involved;
}

void Surveyor::list_branches(std::size_t most, const std::set<std::uint32_t>& first, wire::WorkerSurvey* survey) const {
  const Pool<Branch>& branches = participant_.branches();
  std::vector<std::pair<Time, std::uint32_t>> by_age;
  for (const std::uint32_t id : branches) {
    const Branch& b = branches[id];
    survey->memory.transactions += LockTable::bytes_of(b);
    if (is_of_transaction(b)) by_age.emplace_back(first.contains(id) ? 0 : b.direct ? b.arrived : b.since, id);
  }
  keep_first(by_age, most * kBranchesPerTransaction, std::identity());
  for (const auto& [since, id] : by_age) {
    const Branch& b = branches[id];
    survey->branches.push_back({wire::id_of_transaction(b.txn), wire::id_of_client(b.txn.session), b.replica->ref.table,
                                b.touched.size() - b.released, LockTable::bytes_of(b)});
  }
}

wire::OpenTransaction Surveyor::describe(const TxnId& t, env::LinkId link, Time began) const {
  return {wire::id_of_transaction(t), client_of(link), clients_.user_of(link, t.number), {}, ms_since(began)};
}

void Surveyor::list_transactions(std::size_t most, wire::WorkerSurvey* survey) const {
  const Pool<Coordination>& coordinations = coordinator_.coordinations();
  const Pool<Branch>& branches = participant_.branches();
  struct Open {
    Time began;
    std::uint32_t coordination, branch;  // one of them
  };
  std::vector<Open> open;
  for (const std::uint32_t n : coordinations) {
    if (coordinations[n].link != 0) open.push_back({coordinations[n].began, n, 0});
  }
  for (const std::uint32_t id : branches) {
    if (branches[id].direct) open.push_back({branches[id].arrived, 0, id});
  }
  survey->left_out += keep_first(open, most, [](const Open& o) { return o.began; });
  for (const Open& o : open) {
    if (o.branch != 0) {
      const Branch& b = branches[o.branch];
      wire::OpenTransaction& t = survey->transactions.emplace_back(describe(b.txn, b.link, o.began));
      t.stage = is_executing(b) ? wire::Stage::running : wire::Stage::committing;
      t.pending_operations = b.operations_left;
      t.operations = b.straight ? 1 : t.pending_operations + b.results_count;
    } else {
      const Coordination& c = coordinations[o.coordination];
      wire::OpenTransaction& t = survey->transactions.emplace_back(describe(c.txn, c.link, o.began));
      t.stage = stage_of(c);
      t.idle_ms = t.stage == wire::Stage::idle ? ms_since(c.since) : 0;
      t.pending_operations = t.stage == wire::Stage::running ? c.operations.size() : 0;
      t.operations = c.requested;
    }
  }
}

wire::WorkerSurvey Surveyor::survey(std::size_t most) const {
  work::Doing doing("listing transactions");
  wire::WorkerSurvey survey;
  list_branches(most, list_waits(most, &survey), &survey);
  list_transactions(most, &survey);
  survey.left_out += snapshots_.list(most, &survey.snapshots);
  const store::VersionPool& versions = replicas_.versions();
  versions.snapshots().each_need(most, [&](Epoch epoch, std::uint64_t bytes) {
    survey.versions.push_back({epoch, std::min(bytes, versions.used_bytes())});  // a table may have been dropped
  });
  survey.deadlocks.assign(deadlocks_.last().begin(), deadlocks_.last().end());
  survey.lookups = context_.traffic.lookups();
  survey.memory.old_versions = versions.used_bytes();
  survey.memory.old_versions_max = versions.budget_bytes();
  if (persistence_.logs()) {
    survey.memory.redo_buffer = persistence_.disk().backlog();
    survey.memory.redo_buffer_max = limits::kRedoBufferBytesMax;
  }
  survey.meters = meters();
  work::add(context_.open / 8 + survey.transactions.size() + survey.branches.size() + 2 * survey.waits.size());
  return survey;
}

wire::Killed Surveyor::kill(const wire::Kill& order) {
  wire::Killed killed;
  killed.request = order.request;
  const auto ends = [&](const TxnId& t, env::LinkId link, bool is_decided) {
    const wire::PublicId client = client_of(link);
    if (client == 0 || (client != order.id && wire::id_of_transaction(t) != order.id)) return false;
    (is_decided ? killed.committing : killed.transactions)++;
    return !is_decided && !order.dry_run;
  };
  work::add(context_.open / 8);
  for (const std::uint32_t n : coordinator_.coordinations()) {
    if (const Coordination& c = coordinator_.coordinations()[n]; ends(c.txn, c.link, c.decided())) coordinator_.kill(n);
  }
  for (const std::uint32_t id : participant_.branches()) {
    const Branch& b = participant_.branches()[id];
    if (b.direct && ends(b.txn, b.link, !is_executing(b))) participant_.kill(id);
  }
  killed.snapshots = snapshots_.kill(order);
  return killed;
}

}  // namespace ndb::txn
