// A simulated SQL server with the real ObjectCache, its tables in the cluster, and the real servers::Agent. One
// session creates, replaces and drops objects, and another one uses all that the server does not refuse.
#pragma once
#include "blocking_thread.h"
#include "object_history.h"
#include "object_home.h"
#include "objects/cache.h"
#include "objects/pull_queue.h"
#include "servers/agent.h"

namespace ndb::simtest {

enum class ObjectFlaw : std::uint8_t {
  ignores_doubts,
  ignores_lease,
  loses_list,
  returns_early,
  changes_before_claim,
  none
};

struct ObjectModel {
  ClusterRun& run;
  ObjectFlaw flaw;
  std::vector<objects::ObjectName> names{};
  ObjectHistory history{};
  std::uint64_t statements = 0, changes = 0, uses = 0;
};

class ObjectServer final : public sim::Actor, objects::Member {
 public:
  explicit ObjectServer(ObjectModel& model);  // it starts its process

  std::vector<sim::ProcessId> processes() const { return {process_, thread_.process()}; }
  bool is_settled() const;  // it serves all objects, and runs no statement
  ObjectHistory::State state_of(const objects::ObjectName& name) const;

  Time act(Time now, client::ClientMachine& m) override;
  void answered(Time, const client::RequestResult&, client::ClientMachine&) override {}
  void lost() override;

 private:
  enum class Step : std::uint8_t { idle, locking, claiming, changing, changed, committing, publishing };
  struct Statement {
    Step step = Step::idle;
    Time next = 0;
    objects::ObjectName name{};
    objects::ObjectChange claim{};
    ObjectHistory::Change* change = nullptr;
    servers::ClaimId lock = 0, publication = 0;
  };

  std::uint64_t identity() const override { return process_; }
  Time now() const override { return model_.run.world.local_time(process_); }
  std::uint64_t unix_now_s() const override { return static_cast<std::uint64_t>(model_.run.world.now() / kSecond); }
  std::uint32_t random() override { return static_cast<std::uint32_t>(prng_.next()); }
  Result<std::shared_ptr<const meta::Catalog>> catalog() const override { return catalog_; }
  bool refresh_catalog() override { return true; }
  Version catalog_version() const override { return catalog_->version; }
  std::uint64_t generation() const override { return 1; }
  Failure check_contact() const override;
  Result<std::shared_ptr<client::Cluster>> connection() override { return connection_.lock(); }
  Failure create_table(const meta::Table&) override { return {Error::not_supported, "the workload makes the tables"}; }
  bool has_certificate() const override { return false; }
  bool may_write(const meta::Table&) const override { return true; }
  meta::LeaseId lease() const override { return agent_->lease(); }
  bool is_current() const override { return agent_ && now() < agent_->serves_until(); }
  Failure await_current() override;

  void share();  // the body of the thread
  void claim(objects::ObjectCache& cache);
  void commit(objects::ObjectCache& cache);
  void do_duty();
  bool admits(const objects::ObjectName& name) const;
  void use_objects();
  void run_statement();
  void begin_statement();
  void change_object();
  void end_statement();
  Time within_ms(std::uint64_t most) { return now() + static_cast<Time>(prng_.below(most)) * kMillisecond; }

  ObjectModel& model_;
  Prng prng_;
  const sim::ProcessId process_;
  MemoryHome home_;
  std::unique_ptr<servers::Agent> agent_;
  std::shared_ptr<const meta::Catalog> catalog_;
  std::weak_ptr<client::Cluster> connection_;
  objects::PullQueue pulls_;
  servers::Round duty_;
  objects::PullQueue::Ticket ticket_ = 0;  // of that duty; 0: it is fulfilled
  Statement statement_;
  Time next_refresh_ = 0;
  BlockingThread thread_;
};

}  // namespace ndb::simtest
