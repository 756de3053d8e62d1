// A management server's part in the renewal of certificates, with an issuer that only repeats what it is given.
#include <catch2/catch.hpp>

#include "mgmt/issuer.h"
#include "unit/mgmt/mgmt_server_world.h"

namespace ndb::test {
namespace {

struct EchoIssuer final : mgmt::Issuer {
  State state() override { return {.authority = "", .has_key = true}; }
  bool is_revoked(Bytes certificate) override { return certificate == "bob"; }
  Result<std::string> renew(Bytes certificate) override { return fmt::format("successor of {}\n", certificate); }
};

struct RenewalWorld : ServerWorld {
  EchoIssuer issuer;

  void begin_at(std::uint8_t level) {
    server.reset();
    std::destroy_at(&store);
    std::construct_at(&store);
    options.issuer = &issuer;
    options.first_level = level;
    start();
    run(3 * kSecond);
  }
  std::string renew_as(const std::string& name) {
    env::Identity who{name, "", env::Role::monitor, 0, {}};
    who.certificate = name;
    who.expires_s = INT32_MAX;
    out.slot(next_link).identity = std::make_shared<env::Identity>(who);
    return ask("ndb renew certificate\n\n");
  }
};

TEST_CASE_METHOD(RenewalWorld, "renewal waits for the feature level at which all servers know successors") {
  begin_at(meta::kLevelWithRenewal - 1);
  CHECK(renew_as("ann").contains("ndb-mgm upgrade"));
}

TEST_CASE_METHOD(RenewalWorld, "renewal concerns the session's own certificate, so often in a minute") {
  begin_at(meta::kLevelWithRenewal);
  CHECK(ask("ndb renew certificate\n\n").contains("no certificates"));
  for (int i = 0; i < 20; i++) REQUIRE(renew_as("ann").contains("successor of ann"));
  CHECK(renew_as("ann").contains("20 successors within a minute"));
  CHECK(renew_as("bob").contains("successor of bob"));
  now += 60 * kSecond;
  CHECK(renew_as("ann").contains("successor of ann"));
}

TEST_CASE_METHOD(RenewalWorld, "renewal stays due for the certificates that a new list does not revoke") {
  begin_at(meta::kLevelWithRenewal);
  out.certificate_expires_s = INT32_MAX;
  for (const char* name : {"ann", "bob"}) renew_as(name);
  REQUIRE(ask("ndb status\n\n").contains("\"bob\""));
  out.revocations_read++;
  run(3 * kSecond);
  const std::string status = ask("ndb status\n\n");
  CHECK(status.contains("\"ann\""));
  CHECK(!status.contains("\"bob\""));
}

}  // namespace
}  // namespace ndb::test
