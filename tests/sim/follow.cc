// Two clusters, with faults in both, and pipelines that are killed and stay down while tables and rows change at
// random.
// Law: in the end, the two have the same databases, definitions, identities and rows. If they write to each other, a
// conflict is resolved by what it asks for.
#include "alteration.h"
#include "meta/apply/apply_rules.h"
#include "meta/declared.h"
#include "random_changes.h"
#include "store/text.h"

namespace ndb::simtest {
namespace {

// All that two clusters should have in common, as lines.
class Contents : public sim::Actor {
 public:
  explicit Contents(ClusterRun& run) : catalog_(run.cluster.newest()) {
    for (const meta::Database& d : catalog_->databases.all()) lines.insert(d.name + " " + name_of(d.collation));
    for (const auto& [id, t] : catalog_->tables) {
      if (t->owner != 0 || t->name == meta::kApplyStatus) continue;
      meta::Table defined = meta::rules::as_defined(*t);
      const auto sort = [](auto&... lists) { (std::ranges::sort(lists, {}, [](auto& x) { return x.name; }), ...); };
      sort(defined.ordered, defined.unique);
      declare_order(declared_columns(defined), &defined);  // a stored order need not name the columns added since
      text::Json j;
      text::write_definition(j.object().member("name", t->name), defined, catalog_->journal.identity_of(*t));
      lines.insert(j.end_object().text());
      unread_.push_back(t.get());
    }
    const sim::ProcessId p = run.cluster.add_client(*this, kClientLimit);
    run.world.start(p);
    if (!run.world.run_until([&] { return unread_.empty(); }, kRecoveryLimit)) run.world.fail("a scan does not end");
    run.world.kill(p, false);
  }
  std::set<std::string> lines;

  void answered(Time, const client::RequestResult&, client::ClientMachine&) override {}
  void lost() override {}
  Time act(Time now, client::ClientMachine& m) override {
    if (unread_.empty() || !m.catalog()) return now + kMillisecond;
    const meta::Table& t = *unread_.back();
    if (scan_ == client::kNoScan) scan_ = m.scans().open(t.id, {});
    const store::RowShape shape = *store::RowShape::make(t);
    Bytes rows;
    for (std::uint32_t n = 0; m.scans().batch(scan_, &rows, &n); m.scans().drop(scan_)) {
      for (Reader r(rows); r.left() > 0;) {
        const Bytes image = r.bytes32();
        std::string line = t.name;
        for (const std::uint16_t i : declared_columns(t)) {
          const meta::Column& c = t.columns[i];
          std::string text;
          if (const store::Value v = shape.get(image, i); !v.is_null()) store::value_to_text(c, v, &text);
          line += fmt::format(" {}={}", c.name, text);
        }
        lines.insert(line);
      }
    }
    if (m.scans().state(scan_) == client::ScanState::finished) unread_.pop_back();
    if (m.scans().state(scan_) != client::ScanState::running) m.scans().close(std::exchange(scan_, client::kNoScan));
    return now + kMillisecond;
  }

 private:
  const std::shared_ptr<const meta::Catalog> catalog_;
  std::vector<const meta::Table*> unread_;
  client::ScanHandle scan_ = client::kNoScan;
};

sim::ClusterSettings one_of_two(std::uint64_t seed) {
  Prng prng(seed ^ 0x666f6c6cu);
  sim::ClusterSettings s = sim::ClusterSettings::draw(prng);
  s.groups = 1;
  s.replicas = std::min(s.replicas, 2u);
  s.workers = std::min<std::uint8_t>(s.workers, 2);
  s.diskless = s.full_disks = false;
  s.redo_file_kib = 4096;
  return s;
}

class TwoClusters {
 public:
  TwoClusters(std::uint64_t seed, bool two_way)
      : two_way_(two_way),
        statements_(seed % 4 < 2),
        prng_(seed),
        b_(~seed, one_of_two(~seed)),
        a_(seed, one_of_two(seed)) {}

  Verdict run() {
    if (begin()) faults();
    for (int round = 0, calm_rounds = 0; calm_rounds < 2 && !failed(); round++) {
      if (round == 40) a_.world.fail("the conflicts do not end");
      calm_rounds = catch_up() ? calm_rounds + 1 : 0;
    }
    if (!failed()) compare();
    const std::string note =
        fmt::format("{} changes of definitions, {} exchanges, {} orders, {} conflicts", changes_.front().accepted(),
                    copies_ ? copies_->exchanges() : 0, pipes_.front().orders(), conflicts_);
    return (b_.world.failed() ? b_ : a_).verdict(note);
  }

 private:
  bool failed() const { return a_.world.failed() || b_.world.failed(); }
  bool run_until(const std::function<bool()>& done, Time limit) {
    for (const Time end = a_.world.now() + limit; !failed() && !done() && a_.world.now() < end;) {
      const Time next = std::max(a_.world.now(), b_.world.now()) + 5 * kMillisecond;
      for (ClusterRun* run : {&a_, &b_}) run->world.run_for(next - run->world.now());
    }
    return done();
  }

  bool begin() {
    const double rivalry = prng_.chance(0.5) ? 0 : 0.4;
    pipes_.emplace_back(a_, b_, follow::Options{two_way_}, prng_.next());
    changes_.emplace_back(a_, two_way_ ? "a" : "", rivalry, statements_);
    if (two_way_) pipes_.emplace_back(b_, a_, follow::Options{true}, prng_.next());
    if (two_way_) changes_.emplace_back(b_, "b", rivalry, statements_);
    for (ClusterRun* run : {&a_, &b_}) {  // the later write wins, so their clocks have to agree
      for (sim::ProcessId p = 0; p < run->world.processes(); p++) {
        sim::ProcessSpec& spec = run->world.spec(p);
        spec.make = [&spec, make = spec.make](const sim::StartInfo& info) { return spec.clock_offset = 0, make(info); };
      }
      if (!run->cluster.start(kStartLimit)) return false;
    }
    for (std::size_t i = 0; i < changes_.size(); i++) {
      ClusterRun& run = i == 0 ? a_ : b_;
      run.world.start(run.cluster.add_client(changes_[i], kClientLimit));
      changes_[i].alter_now_and_then();
    }
    if (statements_ && !two_way_)
      a_.world.start(a_.cluster.add_client(copies_.emplace(a_, prng_.next()), kClientLimit));
    return true;
  }

  // A failure of a cluster may stop a pipeline, which then only has to be started again.
  void check(const Pipe& pipe, bool calm) {
    const Failure& f = pipe.failure();
    const bool passes = f.error == Error::in_use || f.error == Error::outcome_unknown || f.error == Error::timed_out ||
                        f.text.starts_with("the input begins after") || f.text.starts_with("the input lacks");
    if (f && !(passes && (!calm || f.error == Error::feed_gap)))
      (&pipe == &pipes_.front() ? b_ : a_).world.fail("the pipeline stops: " + f.sentence());
  }

  void faults() {
    for (ClusterRun* run : {&a_, &b_}) {
      sim::NemesisOptions o = prng_.chance(0.3) ? run->cluster.ruthless_options() : run->cluster.nemesis_options();
      o.lose_files = nullptr;
      o.intensity = 0.5;
      run->nemesis = std::make_unique<sim::Nemesis>(run->world, run->world.seed(), o);
      if (prng_.chance(0.7)) run->nemesis->begin();
    }
    for (const Time end = a_.world.now() + draw_length(prng_) + 2 * kSecond; a_.world.now() < end && !failed();) {
      Pipe& pipe = pipes_[prng_.below(pipes_.size())];
      check(pipe, false);
      prng_.chance(0.15) ? pipe.kill() : pipe.start();
      const std::uint64_t orders = pipe.orders() + prng_.between(1, 12);
      run_until([&] { return pipe.orders() >= orders; }, static_cast<Time>(prng_.between(200, 2500)) * kMillisecond);
      run_until([] { return false; }, static_cast<Time>(prng_.below(40)) * kMillisecond);
    }
    for (ClusterRun* run : {&a_, &b_}) run->nemesis->calm(), run->quiet = true;
    const auto idle = [&] {
      return !(copies_ && copies_->busy()) && std::ranges::none_of(changes_, &RandomChanges::busy) &&
             a_.cluster.healthy() && b_.cluster.healthy();
    };
    if (!run_until(idle, 2 * kRecoveryLimit))
      a_.world.fail("no calm: " + a_.cluster.describe() + b_.cluster.describe());
    for (Pipe& pipe : pipes_) check(pipe, false);
  }

  bool has_job(ClusterRun& run) {
    const auto c = run.cluster.newest();
    return run.cluster.op().open() > 0 || !c->seals.empty() || !c->locks.empty() ||
           std::ranges::any_of(c->jobs, [](const auto& job) { return job.second.active(); });
  }

  // One direction after the other. False: something has happened.
  bool catch_up() {
    bool calm = true;
    for (Pipe& pipe : pipes_) pipe.kill();
    for (Pipe& pipe : pipes_) {
      ClusterRun &source = &pipe == &pipes_.front() ? a_ : b_, &target = &source == &a_ ? b_ : a_;
      run_until([&] { return !has_job(a_) && !has_job(b_); }, kRecoveryLimit);
      const Epoch goal = source.cluster.newest()->durable_epoch + 3;
      const std::uint64_t orders = pipe.orders();
      pipe.start();
      if (!run_until([&] { return pipe.has_stopped() || pipe.position() >= goal; }, 3 * kRecoveryLimit))
        target.world.fail(fmt::format("the pipeline stays at epoch {} of {}", pipe.position(), goal));
      check(pipe, true);
      calm = calm && !pipe.has_stopped() && pipe.orders() == orders;
      const std::optional<follow::Conflict> conflict = pipe.conflict();
      pipe.kill();
      if (conflict) conflicts_++, resolve(target, conflict->here, conflict->wanted);
      if (conflict && conflict->source) resolve(source, conflict->source, conflict->wanted);
    }
    return calm;
  }

  void order(ClusterRun& run, const follow::Order& o) {
    std::optional<Result<Version>> outcome;
    carry_out(run, o, [&](Result<Version> r) { outcome = std::move(r); });
    run_until([&] { return outcome.has_value(); }, kRecoveryLimit);
    if (!outcome || !*outcome)
      run.world.fail("a conflict cannot be resolved: " + (outcome ? outcome->failure().sentence() : "no answer"));
  }

  // As statements do: they cannot move a column.
  void resolve(ClusterRun& run, follow::TableState table, const follow::TableState& wanted) {
    run.world.remark("resolves a conflict of " + table->name);
    if (!wanted) return order(run, follow::drop_order(*table.table, false));
    const auto next_step = [&] {
      const follow::Order first = follow::prepare_rename(table, wanted);
      return failed() ? follow::Order{} : first ? first : follow::column_order(table, wanted, false);
    };
    while (const follow::Order step = next_step()) {
      order(run, step);
      table.table = meta::Definition(*run.cluster.newest()->table(table->name));
      if (table->columns.size() > table.identity.columns.size()) table.identity = step.identity;
    }
    follow::TableState in_place = table;
    meta::Table columns;
    in_place.identity.columns.clear();
    for (const std::uint64_t id : table.identity.columns) {
      if (wanted.column(id) < 0) continue;
      columns.columns.push_back(wanted->columns[static_cast<std::size_t>(wanted.column(id))]);
      in_place.identity.columns.push_back(id);
    }
    in_place.table = meta::Definition(columns);
    meta::Table t = *follow::merged(wanted, in_place, in_place).table;
    take_name(&t, *table.table);
    if (!failed()) order(run, follow::definition_order("redefine", follow::by_names(t), false));
    if (failed() || same_place(t, *wanted.table)) return;
    if (!wanted->database.empty() && run.cluster.newest()->databases.find(wanted->database) == nullptr)
      order(run, follow::database_order("create", {wanted->database}));
    order(run, follow::rename_order(t, *wanted.table));
  }

  void compare() {
    const Contents first(a_), second(b_);
    std::string differences;
    for (const auto& [one, other] : {std::pair(&first, &second), std::pair(&second, &first)}) {
      for (const std::string& line : one->lines) {
        if (!other->lines.contains(line))
          differences += fmt::format("\n  only in {}: {}", one == &first ? 'a' : 'b', line);
      }
    }
    if (!differences.empty()) a_.world.fail("the clusters differ:" + differences);
  }

  const bool two_way_, statements_;
  Prng prng_;
  ClusterRun b_, a_;
  std::deque<Pipe> pipes_;
  std::deque<RandomChanges> changes_;
  std::optional<RandomCopies> copies_;
  std::uint64_t conflicts_ = 0;
};

}  // namespace

Verdict run_follow(std::uint64_t seed) { return TwoClusters(seed, false).run(); }
Verdict run_two_way(std::uint64_t seed) { return TwoClusters(seed, true).run(); }

}  // namespace ndb::simtest
