// Any bytes as a series of reports to a registrar with two members, and as the other records of servers/messages.h.
#include "servers/registrar.h"

using namespace ndb;
using namespace ndb::servers;

namespace {

struct QuietHost final : Registrar::Host {
  void answer(const Caller&, const Result<std::string>& answer) override {
    NDB_CHECK(!answer || wire::read_record<Orders>(*answer));
  }
  void tell_guest(NodeId, const GuestVerdicts&) override {}
  void propose(const meta::ChangeSqlServers&) override {}
  Failure check_rights(const Caller&, const Claim&) const override { return {}; }
  std::map<std::string, std::uint64_t> taken_names() const override { return {}; }
  Time lease_length() const override { return kSecond; }
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  auto catalog = std::make_shared<meta::Catalog>();
  for (const LeaseId lease : {1U, 2U})
    catalog->sql_servers.members[lease] = {.token = lease - 1, .lease_ms = 6000, .host = ""};
  QuietHost host;
  Registrar registrar(host, catalog);
  std::array<std::uint64_t, 2> sequences{};
  Time now = 0;
  for (Reader input(Bytes(reinterpret_cast<const char*>(data), size)); input.left() > 0 && !input.bad();) {
    Writer record;
    record.bytes32(input.raw(input.u8()));
    (void)wire::read_record<Orders>(record.view());
    (void)wire::read_record<NamedLocks>(record.view());
    if (const auto guest = wire::read_record<GuestClaims>(record.view())) registrar.on_guest(1, *guest);
    auto report = wire::read_record<Report>(record.view());
    if (report && std::ranges::all_of(report->claims, is_well_formed)) {
      report->server.token %= 2;
      if (report->sequence == 0) report->sequence = ++sequences.at(report->server.token);
      registrar.on_report({}, std::move(*report));
    }
    registrar.step(now += kSecond);
    registrar.waits();
  }
  return 0;
}
