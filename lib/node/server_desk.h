// A data node's part in the membership of SQL servers (lib/servers/README.md). Every node answers their probes, and the
// one that the catalog names runs the registrar.
#pragma once
#include "node/context.h"
#include "servers/messages.h"
#include "wire/activity.h"

namespace ndb::node {

class LockKeeper;

class ServerDesk {
 public:
  ServerDesk(Context& context, const LockKeeper& lock_keeper);
  ~ServerDesk();
  ServerDesk(const ServerDesk&) = delete;
  ServerDesk& operator=(const ServerDesk&) = delete;

  void on_message(const wire::Message& m, env::LinkId link);   // server_probe, server_report, guest_claims
  void on_activity(const wire::Message& m, env::LinkId link);  // before Activity::on_message()
  void wake() { due_ = 0; }                                    // the catalog has changed
  // At the end of every step. `serves_until`: the end of the node's own lease.
  void tick(Time serves_until) {
    if (context_.now >= due_) [[unlikely]]
      step(serves_until);
  }

  Failure check_name_is_free(const std::string& name);  // of the catalog
  std::vector<wire::ServerNote> notes() const;
  std::vector<wire::Stranded> stranded_servers() const;
  std::uint64_t binlog_lag_ms() const;

 private:
  class Office;
  void follow_catalog();
  void step(Time serves_until);
  Time silence_before_verdict();

  Context& context_;
  const LockKeeper& lock_keeper_;
  std::shared_ptr<const meta::Catalog> followed_;
  std::unique_ptr<Office> office_;                                 // null: another node is the registrar
  std::map<env::LinkId, std::pair<Time, servers::Probe>> probes_;  // the last ones, with their times
  Time due_ = 0;
  std::uint64_t leader_number_ = 0;  // at the last probe
  Time election_counts_until_ = 0;
};

}  // namespace ndb::node
