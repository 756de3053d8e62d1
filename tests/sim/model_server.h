// An SQL server for the simulator: a servers::Agent and three sessions. One runs transactions on table "t", one changes
// the table's rules, and one adds to a counter under a named lock. None looks whether it still has its lock.
//
// Laws (I21):
//   * no transaction begins under rules, or with a catalog, that a returned change has replaced
//   * a change is granted, and a job switches, only while no other member has a transaction on the table
//   * no two acknowledged additions give the same sum
#pragma once
#include <deque>

#include "cluster_run.h"
#include "servers/agent.h"

namespace ndb::simtest {

class ModelServer;

struct ServerModel {
  ClusterRun& run;
  std::vector<const ModelServer*> servers{};
  bool is_durable = false;
  bool has_traffic = true;
  std::uint64_t stored_rules = 0, returned_rules = 0;
  Version returned_version = 0;
  std::set<std::uint64_t> sums{};
  std::uint64_t transactions = 0, changes = 0;
};

class ModelServer : public sim::Actor {
 public:
  explicit ModelServer(ServerModel& model);  // it starts its process

  sim::ProcessId process() const { return process_; }
  bool serves() const;
  NodeId overdue_node() const { return agent_->overdue_node(); }
  NodeId unreachable_node() const { return agent_->unreachable_node(); }
  bool is_busy() const { return changer_.step != Step::idle || adder_.step != Step::idle; }
  void order_change() { wants_change_ = true; }

  Time act(Time now, client::ClientMachine& m) override;
  void answered(Time now, const client::RequestResult& r, client::ClientMachine& m) override;
  void lost() override;

 private:
  enum class Step : std::uint8_t { idle, locking, publishing, reading, thinking, writing };
  struct Session {
    Step step = Step::idle;
    servers::ClaimId lock = 0, publication = 0;
    Time next = 0;
  };
  servers::Agent& agent() { return *agent_; }
  void do_duty(client::ClientMachine& m);
  void run_transactions();
  void change_rules();
  void add_to_counter(client::ClientMachine& m);
  bool has_got(Session& session);
  void end(Session& session);
  void expect_no_transaction(const meta::Catalog& catalog, const char* beside) const;
  bool may_begin(Time next) const { return model_.has_traffic && !model_.run.quiet && now_ >= next && serves(); }
  Time within_ms(std::uint64_t most) { return now_ + static_cast<Time>(prng_.below(most)) * kMillisecond; }

  ServerModel& model_;
  Prng prng_;
  std::uint64_t identity_;
  sim::ProcessId process_ = 0;
  std::unique_ptr<servers::Agent> agent_;
  Time now_ = 0;

  servers::Round applied_;
  std::uint64_t rules_ = 0;
  Time next_duty_ = 0;
  servers::LeaseId transaction_ = 0;  // its lease; 0 = none is open
  Time next_transaction_ = 0;         // or its end
  Session changer_, adder_;
  bool wants_change_ = false;
  std::uint64_t changed_rules_ = 0, sum_ = 0;
  servers::LeaseId adder_lease_ = 0;
};

}  // namespace ndb::simtest
