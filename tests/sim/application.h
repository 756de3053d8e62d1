// The blocking API and SQL sessions against simulated nodes. The world runs while a call waits.
#pragma once
#include <stdexcept>

#include "client/host.h"
#include "sim/cluster_run.h"
#include "sql/session.h"
#include "text/table.h"

namespace ndb::simtest {

class SimulatedHost final : public client::Host {
 public:
  SimulatedHost(sim::World& world, env::Machine& machine) : world_(world) {
    const std::string name = "app" + std::to_string(world.processes());
    process_ = world.add({.name = name, .host = name, .make = [&machine](const sim::StartInfo&) {
                            return std::make_unique<Polled>(machine);
                          }});
    world.start(process_);
  }
  ~SimulatedHost() override { world_.kill(process_, false); }
  Time now() override { return world_.local_time(process_); }
  void pump(Time) override {
    if (world_.failed()) throw std::runtime_error("the world has failed");  // its time stands still
    world_.run_for(kPoll);
  }
  void kick() override {}
  void post(std::function<void()> f) override { f(); }

 private:
  static constexpr Time kPoll = kMillisecond;
  struct Polled : env::Machine {
    explicit Polled(env::Machine& m) : machine(m) {}
    void step(Time now, const env::Event& e, env::Outbox& out) override {
      machine.step(now, e, out);
      out.wake_at(now + kPoll);
    }
    env::Machine& machine;
  };
  sim::World& world_;
  sim::ProcessId process_ = 0;
};

// A program with a connection of its own.
class Application {
 public:
  explicit Application(ClusterRun& run, bool leased = true)
      : process(static_cast<sim::ProcessId>(run.world.processes())) {
    client::ClientOptions o;
    o.session = o.seed = run.prng.next() | 1;
    o.management.push_back({"m1", 1186});
    auto connected = client::Cluster::connect(o, [&](env::Machine& m) {
      if (leased) dynamic_cast<client::ClientMachine&>(m).heartbeats().enable();
      return std::make_unique<SimulatedHost>(run.world, m);
    });
    NDB_CHECK(connected.ok());
    cluster = *connected;
    session = std::make_unique<sql::Session>(cluster, std::make_unique<Creator>(run));
  }

  // The cells of the result with a blank after each; or "error N".
  std::string operator()(const std::string& statements) {
    Cells cells;
    failure = session->execute(statements, cells);
    return failure ? "error " + std::to_string(static_cast<int>(failure.error)) : cells.text;
  }

  const sim::ProcessId process;
  std::shared_ptr<client::Cluster> cluster;
  std::unique_ptr<sql::Session> session;
  Failure failure;  // of the last statements

 private:
  struct Cells : sql::Sink {
    void row(const std::vector<sql::Cell>& cells) override {
      for (const sql::Cell& c : cells) text.append(c.kind == sql::Cell::Kind::null ? "NULL" : c.bytes).append(" ");
    }
    std::string text;
  };
  struct Creator : client::Schema {
    explicit Creator(ClusterRun& r) : run(r) {}
    Result<Version> create_table(const meta::Table& t, bool) override {
      text::Json j;
      text::write_definition(j.object().member("name", t.name), t);
      const text::Answer answer = run.ask("ndb create table", {}, j.end_object().text());
      if (!answer.ok()) return {Error::bad_definition, answer.value("result")};
      return run.cluster.newest()->version;
    }
    Result<Version> drop_table(const std::string&, bool) override { return Error::not_supported; }
    Result<Version> alter_table(const meta::AlterTable&, const meta::Table&) override { return Error::not_supported; }
    Result<Redefined> redefine_table(const meta::Table&, const meta::Table&, Until) override {
      return Error::not_supported;
    }
    ClusterRun& run;
  };
};

}  // namespace ndb::simtest
