// Metadata locks on all SQL servers, for the changes of clients that are no members (lib/servers/README.md).
#pragma once
#include "control/plane.h"
#include "servers/messages.h"

namespace ndb::mgmt {

struct GuestClaim {
  servers::Claim claim;
  servers::Verdict verdict{};
};

class GuestClaims {
 public:
  explicit GuestClaims(std::uint64_t seed) : last_(seed >> 1) {}

  // Each claim lasts as long as its pointer. Null: the cluster has no SQL server to wait for.
  std::shared_ptr<const GuestClaim> lock_for(const meta::Command& command, const meta::Catalog& catalog);
  std::shared_ptr<const GuestClaim> publish(const meta::Catalog& catalog, bool has_objects = false);

  void on_verdicts(Bytes body);
  void step(Time now, const control::Plane& plane, env::Outbox& out);

 private:
  std::shared_ptr<const GuestClaim> add(servers::Claim claim, const meta::Catalog& catalog);

  std::map<servers::ClaimId, std::weak_ptr<GuestClaim>> claims_;
  servers::ClaimId last_;
  Version term_ = 0;
  Time due_ = kNever;
};

bool changes_definitions(const meta::CommandBody& command, const meta::Catalog& catalog);

}  // namespace ndb::mgmt
