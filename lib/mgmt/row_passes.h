// Runs the passes of all alterations while this server is in charge of them, and proposes their results. They share
// a client that lives inside the server, on links of its own, as long as there is a pass.
#pragma once
#include <map>
#include <optional>
#include <set>

#include "control/member.h"
#include "mgmt/row_pass.h"

namespace ndb::mgmt {

class RowPasses {
 public:
  explicit RowPasses(std::uint64_t seed) : prng_(seed) {}
  bool on_event(Time now, const env::Event& event, env::Outbox& out);  // false: it is not for the client
  void step(Time now, control::Member& member, bool in_charge, std::uint64_t p99_us, env::Outbox& out);
  const RowPass* find(std::uint64_t job) const;

 private:
  void step_client(Time now, const env::Event& event, env::Outbox& out);
  void follow_jobs(const std::shared_ptr<const meta::Catalog>& c, bool in_charge, env::Outbox& out);

  Prng prng_;
  std::optional<client::ClientMachine> client_;
  std::map<std::uint64_t, RowPass> passes_;          // by job
  std::map<std::uint64_t, std::uint64_t> connects_;  // the server's tag -> the client's
  std::uint32_t connects_made_ = 0;
  std::map<env::LinkId, bool> links_;  // false: of an earlier client
  meta::RequestId asked_;
};

}  // namespace ndb::mgmt
