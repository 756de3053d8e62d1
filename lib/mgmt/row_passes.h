// Follows the passes of all alterations, and proposes their results while this server is in charge of them. Most passes
// are made by the data nodes. The others share a client that lives inside the server, on links of its own.
#pragma once
#include <map>
#include <optional>
#include <set>

#include "control/drains.h"
#include "control/member.h"
#include "mgmt/pass_tally.h"
#include "mgmt/server_pass.h"

namespace ndb::mgmt {

class RowPasses {
 public:
  explicit RowPasses(std::uint64_t seed) : prng_(seed) {}
  bool on_event(Time now, const env::Event& event, env::Outbox& out);  // false: it is not for the client
  void step(Time now, control::Member& member, bool in_charge, std::uint64_t p99_us, env::Outbox& out);
  void watch_jobs(Time now, const meta::Catalog& c, control::Drains& drains) const;
  void on_report(Bytes body);
  std::optional<std::uint64_t> rows(const meta::Job& job) const;  // of its present pass, if it has one

 private:
  void step_client(Time now, const env::Event& event, env::Outbox& out);
  void follow_jobs(const std::shared_ptr<const meta::Catalog>& c, bool in_charge, env::Outbox& out);
  void conclude(Time now, control::Member& member, const meta::Job& job, const wire::PassResult& result);

  Prng prng_;
  std::optional<client::ClientMachine> client_;
  std::map<std::uint64_t, ServerPass> passes_;       // by job
  std::map<std::uint64_t, PassTally> tallies_;       // the same
  std::map<std::uint64_t, std::uint64_t> connects_;  // the server's tag -> the client's
  std::uint32_t connects_made_ = 0;
  std::map<env::LinkId, bool> links_;  // false: of an earlier client
  meta::RequestId asked_;
};

}  // namespace ndb::mgmt
