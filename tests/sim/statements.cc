// Workload `statements`: random transactions run on two copies of a schema, buffered on one and row by row on the
// other, while nodes fail. Each is repeated until it has a final result. Both copies must give the same counts, blame
// the same rows for the same errors, and hold the same rows.
#include "application.h"
#include "front_end.h"

namespace ndb::simtest {
namespace {

// Each has four columns. `@` stands for the name of the copy.
std::vector<std::string> draw_tables(Prng& prng) {
  constexpr std::array kActions{"CASCADE", "SET NULL", "RESTRICT"};
  const auto actions = [&] {
    const char* on_delete = kActions.at(prng.between(0, 2));
    return fmt::format("ON DELETE {} ON UPDATE {}", on_delete, kActions.at(prng.between(0, 2)));
  };
  const char* referenced = prng.chance(0.5) ? "id" : "a";
  return {"a INT UNIQUE, b INT, n INT",
          fmt::format("a INT REFERENCES @0 ({}) {}, b INT, n INT", referenced, actions()),
          fmt::format("a INT REFERENCES @1 (id) {}, b INT UNIQUE, n INT", actions()),
          fmt::format("a INT REFERENCES @3 (id) ON DELETE {}, b INT, n INT", kActions.at(prng.between(0, 2))),
          "a INT UNIQUE, b INT UNIQUE, n INT",
          "a INT, b INT, n INT"};
}

struct DrawnTransaction {
  std::vector<std::pair<std::size_t, RowStatement>> statements;  // with the numbers of their tables
  client::Isolation isolation = client::Isolation::repeatable_read;
  bool commits = true;

  std::string text() const {
    std::string all;
    for (const auto& [table, s] : statements) {
      all += fmt::format("table {} verb {} conflict {} column {} step {} ", table, static_cast<int>(s.verb),
                         static_cast<int>(s.on_conflict), s.column, s.step);
      for (const RowStatement::Row& row : s.rows) all += fmt::format("({})", fmt::join(row, " "));
      all += "; ";
    }
    return all;
  }
};

// Keys are few, and often neighbours, so that the rows of one statement meet each other.
RowStatement draw_statement(Prng& prng, std::uint64_t keys) {
  const auto value = [&] { return static_cast<std::int64_t>(prng.between(1, keys)); };
  RowStatement s{static_cast<RowStatement::Verb>(prng.between(0, 4))};
  if (s.verb == RowStatement::Verb::insert || s.verb == RowStatement::Verb::load)
    s.on_conflict = static_cast<handler::OnConflict>(prng.between(0, 2));
  s.column = static_cast<std::uint16_t>(prng.between(0, 3));
  s.step = prng.chance(0.5) ? 1 : -1;
  s.returns_rows = prng.chance(0.3);
  const std::int64_t stride = prng.chance(0.5) ? 1 : -1;
  std::int64_t key = value();
  for (std::uint64_t rows = prng.between(1, prng.chance(0.5) ? 4 : 14); rows > 0; rows--) {
    s.rows.push_back({key, prng.chance(0.3) ? 0 : value(), prng.chance(0.3) ? 0 : value(), value()});
    key = key > 1 && prng.chance(0.7) ? key + stride : value();
  }
  return s;
}

DrawnTransaction draw_transaction(Prng& prng, std::size_t tables, std::uint64_t keys) {
  DrawnTransaction t;
  for (std::uint64_t n = prng.chance(0.5) ? 1 : prng.between(2, 5); n > 0; n--) {
    const std::size_t table = prng.between(0, tables - 1);
    t.statements.emplace_back(table, draw_statement(prng, keys));
  }
  // Single rows of the table without rules take direct requests, and their writes are postponed.
  for (std::uint64_t n = prng.chance(0.2) ? prng.between(3, 8) : 0; n > 0; n--) {
    RowStatement s = draw_statement(prng, keys);
    s.rows.resize(std::min<std::size_t>(s.rows.size(), prng.between(1, 2)));
    t.statements.emplace_back(tables - 1, std::move(s));
  }
  if (prng.chance(0.3)) t.isolation = client::Isolation::read_committed;
  t.commits = prng.chance(0.9);
  return t;
}

class SchemaCopy {
 public:
  SchemaCopy(Application& app, const std::string& name, const std::vector<std::string>& tables, bool buffers)
      : cluster_(*app.cluster), front_(cluster_, buffers) {
    for (std::size_t i = 0; i < tables.size(); i++) {
      std::string columns = tables[i];
      if (const std::size_t at = columns.find('@'); at != std::string::npos) columns.replace(at, 1, name);
      app(fmt::format("CREATE TABLE {}{} (id INT PRIMARY KEY, {})", name, i, columns));
      if (app.failure) throw std::runtime_error("no table: " + app.failure.sentence());
    }
    for (std::size_t i = 0; i < tables.size(); i++) tables_.push_back(*cluster_.table(name + std::to_string(i)));
  }

  std::string answers_to(const DrawnTransaction& t) {
    return until_final([&] { return try_once(t); });
  }
  std::string rows() {
    std::string all;
    for (const client::Table& table : tables_) all += until_final([&] { return front_.rows_of(table); }) + " | ";
    return all;
  }
  std::uint64_t take_replays() { return front_.buffer.take_replays(); }

 private:
  std::string until_final(const std::function<Result<std::string>()>& work) {
    for (const Time end = cluster_.now() + 3 * kRecoveryLimit;; cluster_.sleep(20 * kMillisecond)) {
      Result<std::string> answer = work();
      if (answer) return *answer;
      front_.roll_back();
      // The locks of an attempt that was cut off last until the nodes notice that.
      const bool may_pass = is_temporary(answer.error()) || answer.error() == Error::lock_wait_timeout;
      if (!may_pass || cluster_.now() > end) throw std::runtime_error(answer.failure().sentence());
    }
  }

  Result<std::string> try_once(const DrawnTransaction& t) {
    front_.x.set_options({t.isolation, 5 * kSecond});
    if (t.statements.size() == 1) return front_.run(tables_[t.statements[0].first], t.statements[0].second, true);
    std::string answers;
    for (const auto& [table, statement] : t.statements) {
      Result<std::string> answer = front_.run(tables_[table], statement, false);
      if (!answer) return answer;
      Result<std::string> seen = front_.rows_of(tables_[table]);
      if (!seen) return seen;
      answers += *answer + " " + *seen + "; ";
    }
    if (!t.commits) front_.roll_back();
    if (Failure failure = front_.commit()) return failure;
    return answers;
  }

  client::Cluster& cluster_;
  FrontEnd front_;
  std::vector<client::Table> tables_;
};

std::string compare_statements(ClusterRun& run) {
  constexpr Time kFaultsLast = 20 * kSecond;
  constexpr std::uint64_t kTransactionsMin = 150;
  Application app(run);
  const std::vector<std::string> tables = draw_tables(run.prng);
  SchemaCopy buffered(app, "buffered", tables, true), single(app, "single", tables, false);
  app.cluster->act_for_sql_server();
  const std::uint64_t keys = run.prng.between(4, 20);
  sim::NemesisOptions faults = run.cluster.nemesis_options();
  faults.bystanders.push_back(app.process);
  faults.intensity = 0.1;  // one client has to get on between them
  run.faults(0, faults);
  run.world.after(kFaultsLast, [&run] { run.nemesis->calm(); });
  std::uint64_t transactions = 0;
  std::string before;
  for (const Time end = run.world.now() + kFaultsLast; run.world.now() < end || transactions < kTransactionsMin;
       transactions++) {
    const DrawnTransaction t = draw_transaction(run.prng, tables.size(), keys);
    const std::string got = buffered.answers_to(t), wanted = single.answers_to(t);
    const std::string got_rows = buffered.rows(), wanted_rows = single.rows();
    if (got != wanted || got_rows != wanted_rows) {
      throw std::runtime_error(fmt::format("{}\nschema: {}\nbefore: {}\nbuffered: {}: {}\nrow by row: {}: {}", t.text(),
                                           fmt::join(tables, " | "), before, got, got_rows, wanted, wanted_rows));
    }
    before = wanted_rows;
  }
  return fmt::format("{} transactions, {} replays", transactions, buffered.take_replays());
}

}  // namespace

Verdict run_statements(std::uint64_t seed) {
  ClusterRun run(seed);
  std::string note;
  try {
    if (run.begin()) note = compare_statements(run);
  } catch (const std::runtime_error& failure) {
    run.world.fail(failure.what());
  }
  run.calm([] { return true; });
  return run.verdict(note);
}

}  // namespace ndb::simtest
