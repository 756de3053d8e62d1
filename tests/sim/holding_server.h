// An SQL server whose statements hold their work (meta::Hold): a new table, or a unique index of table "t". Each has a
// new name. About half of the statements end without a release.
//
// Laws:
//   * "t" gets no index that its statement has not released
//   * in the end, a table exists if its release was acknowledged, and only if it was requested
#pragma once
#include "cluster_run.h"
#include "servers/agent.h"

namespace ndb::simtest {

class HoldingServer : public sim::Actor {
 public:
  explicit HoldingServer(ClusterRun& run);  // it starts its process

  sim::ProcessId process() const { return process_; }
  std::size_t releases() const { return acknowledged_.size(); }
  void check_tables() const;  // REQUIRES: no hold is left

  Time act(Time now, client::ClientMachine& m) override;
  void answered(Time, const client::RequestResult&, client::ClientMachine&) override {}
  void lost() override;

 private:
  enum class Step : std::uint8_t { idle, claiming, asking, holding, locking, ending };
  void advance(Time now, const meta::Catalog& catalog);
  void begin_work(const meta::Catalog& catalog);
  void order(const char* command, text::Keys keys, std::string bulk, Step next);
  void claim(const servers::Resource& resource, Step next);

  ClusterRun& run_;
  Prng prng_;
  sim::ProcessId process_ = 0;
  std::unique_ptr<servers::Agent> agent_;
  std::set<std::string> released_, acknowledged_;

  // Of the statement
  std::uint64_t connection_ = 0;
  std::string name_;
  Step step_ = Step::idle;
  Time next_ = 0;
  std::vector<servers::ClaimId> claims_;
};

}  // namespace ndb::simtest
