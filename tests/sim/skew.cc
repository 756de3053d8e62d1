// The workload `skew`: customers of very different sizes own the rows of two partitioned tables, on node groups with
// different memory. While clients keep rows in one of them (keeper.h), groups are made and drained beside faults.
// In every second run, a further table with rows is dropped or truncated in the middle of its move.
// Laws: no row is lost or doubled. After further rows, a last reorganisation does what its plan has said, evens out
// the groups unless it names a key that is too large, and leaves nothing for a second one.
#include <cmath>

#include "ballast_loader.h"
#include "base/text.h"
#include "keeper.h"
#include "management.h"
#include "steady_reader.h"
#include "text/table.h"
#include "view/json_records.h"
#include "view/placement.h"

namespace ndb::simtest {
namespace {

constexpr std::uint32_t kLeastMemoryMib = 8;
constexpr std::uint64_t kWaveRows = 400;

sim::ClusterSettings skewed_cluster(std::uint64_t seed) {
  Prng prng(seed ^ 0x736b6577U);
  sim::ClusterSettings s = growing_cluster(seed);
  s.diskless = s.full_disks = s.disk_tables = false;
  s.spares = s.replicas = 2;
  s.groups = static_cast<std::uint32_t>(prng.between(1, 2));
  s.data_memory_mib = kLeastMemoryMib;
  s.redo_file_kib = 2048;
  s.epoch_ms = std::min(s.epoch_ms, 300U);
  s.first_level = 0;
  return s;
}

view::JsonValue ask_for_json(ClusterRun& run, const std::string& command,
                             std::vector<std::pair<std::string, std::string>> keys, std::string bulk = {}) {
  const text::Answer answer = run.ask(command, std::move(keys), std::move(bulk));
  if (!answer.ok()) run.world.fail(command + ": " + answer.value("result"));
  return view::JsonValue::parse(answer.bulk).value_or();
}

void draw_memories(ClusterRun& run) {
  std::string text = run.cluster.newest()->config()->text;
  std::uint64_t mib = 0;
  for (NodeId id = 1; id <= static_cast<NodeId>(run.cluster.data_nodes()); id++) {
    if (id % 2 == 1) mib = kLeastMemoryMib * run.prng.between(1, 3);
    const std::string line = fmt::format("NodeId={}\n", id);
    text.insert(text.find(line) + line.size(), fmt::format("DataMemory={}M\n", mib));
  }
  ask_for_json(run, "ndb apply config", {{"accept_warnings", "1"}}, text);
}

bool create_by_customer(ClusterRun& run, const std::string& name, TestTable* table) {
  meta::Table t = text::parse_table(TestTable::definition(name))->table;
  t.columns.push_back({.name = "name", .type = meta::Type::varbinary, .length = 20, .nullable = false});
  t.primary_key.push_back(TestTable::kName);
  t.distribution_key = {TestTable::kName};
  text::Json j;
  text::write_definition(j.object().member("name", name), t);
  ask_for_json(run, "ndb create table", {}, j.end_object().text());
  return table->find(*run.cluster.newest(), name);
}

// From about equal customers to one that owns most rows.
std::vector<std::uint64_t> draw_wave(Prng& prng, std::uint64_t first_row) {
  const std::uint64_t largest = prng.below(TestTable::kCustomers), steepness = prng.between(1, 4);
  std::vector<std::uint64_t> ids;
  for (std::uint64_t row = first_row; row < first_row + kWaveRows; row++) {
    std::uint64_t rank = TestTable::kCustomers - 1;
    for (std::uint64_t n = 0; n < steepness; n++) rank = prng.below(rank + 1);
    ids.push_back(row * TestTable::kCustomers + (largest + rank) % TestTable::kCustomers);
  }
  return ids;
}

void load_wave(ClusterRun& run, BallastLoader* loader) {
  run.world.start(run.cluster.add_client(*loader, kClientLimit));
  if (!run.world.run_until([&] { return loader->done(); }, 4 * kRecoveryLimit))
    run.world.fail("the ballast does not fit");
}

// Waits until a job has taken the table `scrap` to a drawn phase. No refusal may name that job.
class Scrapper {
 public:
  Scrapper(ClusterRun& run, std::uint64_t seed) : run_(run), prng_(seed ^ 0x7363726170U) {}

  void begin() {
    constexpr std::size_t kScrapRows = 100;
    if (!create_by_customer(run_, "scrap", &table_)) return;
    std::vector<std::uint64_t> ids = draw_wave(prng_, 1);
    ids.resize(kScrapRows);
    loader_ = std::make_unique<BallastLoader>(table_, std::move(ids));
    load_wave(run_, loader_.get());
    phase_ = static_cast<meta::Phase>(prng_.between(1, static_cast<std::uint64_t>(meta::Phase::cleaning)));
    look();
  }
  void end() { has_ended_ = true; }
  bool busy() const { return is_busy_; }

 private:
  void look() {
    if (has_ended_) return;
    if (run_.cluster.newest()->table("scrap")->distribution.phase < phase_)
      return run_.world.after(5 * kMillisecond, [this] { look(); });
    sim::Order order;
    order.command = "ndb drop table";
    order.keys = {{"name", "scrap"}};
    if (prng_.chance(0.5)) {
      order.command = "ndb alter table";
      order.bulk = R"({"change":"truncate"})";
    }
    order.done = [this](const text::Answer& answer) {
      is_busy_ = false;
      if (answer.value("result").find("being reorganised") != std::string::npos)
        run_.world.fail("a table could not leave its job: " + answer.value("result"));
    };
    is_busy_ = true;
    run_.cluster.op().order(std::move(order));
  }

  ClusterRun& run_;
  Prng prng_;
  TestTable table_;
  std::unique_ptr<BallastLoader> loader_;
  meta::Phase phase_ = meta::Phase::none;
  bool has_ended_ = false, is_busy_ = false;
};

void check_prediction(ClusterRun& run, std::string_view what, std::uint64_t planned, std::uint64_t real,
                      std::uint64_t slack) {
  if (std::max(planned, real) - std::min(planned, real) > real / 10 + slack)
    run.world.fail(fmt::format("the plan has said {} for {}, but they are {}", planned, what, real));
}

// By the rows that the nodes really hold.
void check_balance(ClusterRun& run, const view::Forecast& forecast) {
  const auto c = run.cluster.newest();
  const meta::Distribution& d = c->table("ballast")->distribution;
  TestTable table;
  table.find(*c, "ballast");
  std::map<GroupId, double> bytes, memory;
  for (const auto& [id, image] : run.scan_all(table))
    bytes[d.groups[d.map[meta::bucket_of(table.hash(table.key(id)))]]] += static_cast<double>(image.size());
  for (const view::NodeForecast& n : forecast.nodes) {
    double& least = memory.try_emplace(n.group, HUGE_VAL).first->second;
    least = std::min(least, static_cast<double>(n.memory_total));
  }
  std::vector<double> fills;
  fills.reserve(memory.size());
  for (const auto& [group, total] : memory) fills.push_back(bytes[group] / total);
  const double spread = std::ranges::max(fills) - std::ranges::min(fills);
  const std::uint64_t excuse = forecast.large_keys.empty() ? 0 : forecast.large_keys.front().bytes;
  if (spread > std::max(0.05, static_cast<double>(excuse) / (kLeastMemoryMib << 20)))
    run.world.fail(fmt::format("the groups differ by {:.1f} points", 100 * spread));
}

void spread_as_planned(ClusterRun& run) {
  constexpr std::uint64_t kPagesOfWorker = 6 * limits::kPageBytes;  // that are only partly used
  const auto plan = [&] {
    run.world.run_for(3 * kSecond);  // the nodes compact, and report it
    return ask_for_json(run, "ndb start reorg", {{"all", "1"}, {"dry_run", "1"}});
  };
  const view::JsonValue before = plan();
  const std::uint64_t job = run.cluster.newest()->next_job;
  ask_for_json(run, "ndb start reorg", {{"all", "1"}});
  if (!run.world.run_until([&] { return run.cluster.newest()->next_job_to_run() == nullptr; }, 4 * kRecoveryLimit))
    run.world.fail("the last reorganisation does not end");
  const view::JsonValue after = plan();
  if (run.world.failed()) return;
  if (after["would_change"].boolean()) run.world.fail("a second reorganisation would move rows");
  std::uint64_t rows = 0;
  for (const view::JsonValue& table : before["plans"].items) rows += table["rows_moved"].number();
  const auto c = run.cluster.newest();
  check_prediction(run, "the moved rows", rows, c->jobs.contains(job) ? c->jobs.at(job).rows_moved : 0, 0);
  view::Forecast planned, real;
  view::read_json(before, planned);
  view::read_json(after, real);
  for (std::size_t i = 0; i < planned.nodes.size(); i++) {
    const std::uint64_t uncompacted = planned.nodes[i].memory_before / 16;  // the end of the job frees that, too
    check_prediction(run, fmt::format("the bytes of node {}", planned.nodes[i].node), planned.nodes[i].memory_after,
                     real.nodes.at(i).memory_before, kPagesOfWorker * run.cluster.settings().workers + uncompacted);
  }
  check_balance(run, real);
}

}  // namespace

Verdict run_skew(std::uint64_t seed) {
  ClusterRun run(seed, skewed_cluster(seed));
  Rows rows(run);
  TestTable ballast;
  BallastLoader first(ballast, draw_wave(run.prng, 1)), second(ballast, draw_wave(run.prng, 1 + kWaveRows));
  Management management(run, seed % 3 == 0 ? Management::Kind::drain : Management::Kind::move, {"t", "ballast"});
  SteadyReader reader(rows, seed);
  Scrapper scrapper(run, seed);
  std::vector<std::unique_ptr<Keeper>> keepers;
  if (run.cluster.start(kStartLimit) && create_by_customer(run, "t", &run.table) &&
      create_by_customer(run, "ballast", &ballast)) {
    draw_memories(run);
    load_wave(run, &first);
    if (seed % 2 == 0) scrapper.begin();
    rows.durable = true;
    for (std::uint64_t i = 0; i < 2; i++) {
      keepers.push_back(std::make_unique<Keeper>(rows, run.prng.next(), 1 + i * 1000, run.prng.between(30, 200), 2,
                                                 20 * kMillisecond));
      run.world.start(run.cluster.add_client(*keepers.back(), kClientLimit));
    }
    run.world.start(run.cluster.add_client(reader, kClientLimit));
    management.begin();
    run.faults(draw_length(run.prng));
    management.end();
    scrapper.end();
    run.calm([&] {
      return !management.busy() && !scrapper.busy() && reader.is_idle() &&
             run.cluster.newest()->next_job_to_run() == nullptr &&
             std::ranges::all_of(keepers, [](const auto& k) { return k->is_idle(); });
    });
    load_wave(run, &second);
    spread_as_planned(run);
    check_rows(run, rows);
    if (!run.world.failed() && run.cluster.check_rows("ballast") != 2 * kWaveRows) run.world.fail("ballast is missing");
  }
  return run.verdict(fmt::format("{} acknowledged, {} refused, {} jobs", rows.acked, rows.refused,
                                 run.cluster.newest()->next_job - 1));
}

}  // namespace ndb::simtest
