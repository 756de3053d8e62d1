// The workload `binlog`: two SQL servers write the cluster's binary log (log_server.h), and pause, crash and lose their
// links. Clients write a table and replace it by copies, with or without new values. Nodes die, too. Laws (I10):
//   * both logs have the same groups under the same GTIDs, and no incident
//   * a strict replica applies them, and meets no copy, DROP or RENAME
//   * at the position of a snapshot, the replica has exactly its rows
//   * a position includes every commit that was acknowledged before a session asked for it
#include <deque>

#include "alteration.h"
#include "lock_owner.h"
#include "log_server.h"
#include "management.h"
#include "meta/apply/apply_rules.h"
#include "server_faults.h"
#include "sql/ddl/definition.h"

namespace ndb::simtest {
namespace binary_log {

std::string image_of(const meta::Table& t, std::int64_t id, std::int64_t value) {
  const std::vector values{store::Value::of_int(id), store::Value::of_int(value)};
  Writer image;
  NDB_CHECK(store::RowShape::make(t)->encode(values, image) == Error::ok);
  return std::string(image.view());
}

class RowWriter : public sim::Actor {
 public:
  explicit RowWriter(ClusterRun& run) : run_(run), prng_(run.prng.next()) {}
  bool busy() const { return waits_; }
  const Epoch& last_commit() const { return last_commit_; }

  Time act(Time now, client::ClientMachine& m) override {
    if (waits_ || run_.quiet) return kNever;
    if (now < next_) return next_;
    const meta::Table* t = m.catalog() ? m.catalog()->table("t") : nullptr;
    if (t == nullptr) return m.refresh(), next_ = now + 10 * kMillisecond;
    const store::RowShape shape = *store::RowShape::make(*t);
    const client::Handle h = m.open();
    for (std::uint64_t n = prng_.between(1, 3); n > 0; n--) {
      const std::string image = image_of(*t, static_cast<std::int64_t>(prng_.below(40)), ++value_);
      store::KeyBuffer buffer;
      const Bytes key = shape.key_of(image, buffer);
      const bool removes = prng_.chance(0.2);
      m.add(h, removes ? wire::Op::remove : wire::Op::write, t->id, shape.hash(key), key, removes ? Bytes() : image);
    }
    m.send(h, wire::kCommit);
    sent_in_ = m.epoch();
    waits_ = true;
    return kNever;
  }
  void answered(Time now, const client::RequestResult& r, client::ClientMachine& m) override {
    if (r.state == wire::TxnState::committed) last_commit_ = sent_in_;
    if (r.error == Error::no_such_table) m.refresh();
    m.release(r.handle);
    waits_ = false;
    next_ = now + static_cast<Time>(prng_.below(30)) * kMillisecond;
  }
  void lost() override { waits_ = false; }

 private:
  ClusterRun& run_;
  Prng prng_;
  std::int64_t value_ = 0;
  Epoch sent_in_ = 0, last_commit_ = 0;  // a commit has that epoch, or a later one
  Time next_ = 0;
  bool waits_ = false;
};

// Each copy renames the column of values.
class Copier : public LockOwner {
 public:
  Copier(ClusterRun& run, LogFlaw flaw) : LockOwner(run, run.prng.next()), flaw_(flaw) {}

 private:
  std::optional<meta::LockedTable> choose(const meta::Catalog& c) override {
    if (c.table("t") == nullptr) return std::nullopt;
    return meta::LockedTable{"t", meta::TableLockMode::alter};
  }
  std::string choose_partner() override { return prng_.chance(0.3) ? "partner" : ""; }
  meta::Table redefine(const meta::Table& old) override {
    meta::Table t = meta::rules::as_defined(old);
    t.columns[1].name = fmt::format("v{}", old.id);
    invents_values_ = prng_.chance(0.6);
    const binlog::CopyFacts facts{.origins = {{t.columns[1].name, old.columns[1].name}},
                                  .keeps_rows = true,
                                  .depends_on_session = invents_values_ && flaw_ != LogFlaw::hides_new_values};
    binlog::describe_copy(old, facts, &t);
    return t;
  }
  std::string convert(const meta::Table& old, const meta::Table& copy, Bytes image) override {
    if (!invents_values_) return std::string(image);
    return image_of(copy, store::RowShape::make(old)->get(image, 0).i, -static_cast<std::int64_t>(prng_.below(9999)));
  }

  const LogFlaw flaw_;
  bool invents_values_ = false;
};

// Empty, or the law that its log breaks.
std::string judge(const LogServer& server) {
  std::multimap<binlog::Sequence, const LogSight*> sights;
  for (const LogSight& sight : server.sights()) sights.emplace(sight.position, &sight);
  LogReplica replica;
  auto next = server.groups().begin();
  for (const auto& [position, sight] : sights) {
    for (; next != server.groups().end() && next->sequence <= position; ++next) {
      if (const std::string wrong = replica.apply(*next); !wrong.empty()) return "the log stops a replica at " + wrong;
    }
    if (sight->rows && *sight->rows != replica.rows())
      return fmt::format("the log has other rows at {} than the snapshot of epoch {}", position, sight->epoch);
    if (next != server.groups().end() && next->sequence / binlog::kPlaces <= sight->epoch)
      return fmt::format("the log's position {} lacks a commit of epoch {}", position, sight->epoch);
  }
  return next == server.groups().end() ? "" : "the log goes on after the last snapshot";
}

void check_end(ClusterRun& run, const std::deque<LogServer>& servers) {
  if (!run.world.run_until([&] { return run.cluster.newest()->locks.empty(); }, kRecoveryLimit))
    return run.world.fail("a lock is left");
  for (const LogServer& server : servers) {
    const std::size_t wanted = server.sights().size() + 2;  // one may have begun earlier
    if (!run.world.run_until([&] { return server.sights().size() >= wanted; }, kRecoveryLimit))
      return run.world.fail("a server does not catch up");
    if (const std::string wrong = judge(server); !wrong.empty()) return run.world.fail(wrong);
  }
  if (servers[0].groups() != servers[1].groups()) run.world.fail("the logs of two servers differ");
}

Verdict run_with(std::uint64_t seed, LogFlaw flaw) {
  sim::ClusterSettings settings = growing_cluster(seed);
  settings.diskless = false;
  settings.before_images = true;
  settings.redo_file_kib = 4096;  // it outlasts every downtime
  ClusterRun run(seed, settings);
  run.redefines_table = true;
  if (!run.cluster.start(kStartLimit)) return run.verdict("");
  RowWriter writer(run);
  Copier copier(run, flaw);
  std::deque<LogServer> servers;
  ServerProcesses processes;
  for (int n = 0; n < 2; n++) {
    processes.push_back({run.cluster.add_client(servers.emplace_back(run, flaw, writer.last_commit()), kClientLimit)});
    run.world.start(processes.back().front());
  }
  if (!run.world.run_until([&] { return std::ranges::all_of(servers, &LogServer::has_begun); }, kStartLimit))
    run.world.fail("a server does not begin");
  for (const char* name : {"partner", "t"}) {
    const auto parsed = sql::parse_create_table(fmt::format("CREATE TABLE {} (id INT PRIMARY KEY, v INT)", name));
    if (!run.ask("ndb create table", {}, definition_json(parsed->table)).ok()) run.world.fail("cannot create a table");
  }
  run.world.start(run.cluster.add_client(writer, kClientLimit));
  processes.push_back({run.cluster.add_client(copier, kClientLimit)});
  run.world.start(processes.back().front());
  run.world.run_for(2 * kSecond);

  Management management(run, Management::Kind::drain, {"t"});
  if (run.prng.chance(0.4)) management.begin();
  for (int n = 0; n < 2; n++) strike_servers(run, processes);
  run.faults(draw_length(run.prng));
  management.end();
  for (const auto& server : processes) run.world.start(server.front());
  run.calm([&] { return run.cluster.op().open() == 0 && !writer.busy() && !copier.busy(); });
  if (!run.world.failed()) check_end(run, servers);
  return run.verdict(fmt::format("{} groups, {} exchanges, {} positions", servers[0].groups().size(),
                                 copier.exchanges(), servers[0].sights().size() + servers[1].sights().size()));
}

}  // namespace binary_log

Verdict run_binlog(std::uint64_t seed) { return binary_log::run_with(seed, LogFlaw::none); }

Verdict run_planted_binlog(std::uint64_t seed) {
  const auto flaw = static_cast<LogFlaw>(seed % static_cast<std::uint64_t>(LogFlaw::none));
  return expect_flaw(seed, "the log", [&](std::uint64_t other) { return binary_log::run_with(other, flaw); });
}

}  // namespace ndb::simtest
