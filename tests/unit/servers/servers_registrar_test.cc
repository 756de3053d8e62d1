// What the registrar orders its members to lock when a server dies.
#include <catch2/catch.hpp>

#include "meta/catalog.h"
#include "servers/registrar.h"

using namespace ndb;
using namespace ndb::servers;

namespace {

constexpr LeaseId kCreator = 1, kSurvivor = 2;
constexpr TableId kNewTable = 7;

class RegistrarNode final : public Registrar::Host {
 public:
  RegistrarNode() {
    for (const LeaseId lease : {kCreator, kSurvivor}) {
      catalog.sql_servers.members[lease].token = lease;
      catalog.sql_servers.members[lease].lease_ms = 2000;
    }
    registrar_ = std::make_unique<Registrar>(static_cast<Host&>(*this), std::make_shared<meta::Catalog>(catalog));
  }

  // The locks of the member's last round, after the registrar has seen the catalog and a report.
  std::vector<Resource> report(LeaseId lease, std::vector<Claim> claims = {}) {
    registrar_->on_catalog(std::make_shared<meta::Catalog>(catalog));
    Report news;
    news.server.token = lease;
    news.stream = 1;
    news.sequence = ++sequences_[lease];
    news.claims = std::move(claims);
    news.is_complete = true;
    news.round = rounds_[lease].number;
    registrar_->on_report({}, news);
    registrar_->step(0);
    return rounds_[lease].locks;
  }

  meta::Catalog catalog;

 private:
  void answer(const Caller&, const Result<std::string>& bytes) override {
    if (!bytes) return;
    const Orders orders = wire::read_record<Orders>(*bytes).value_or(Orders());
    if (orders.round.number != 0) rounds_[orders.lease] = orders.round;
  }
  void tell_guest(NodeId, const GuestVerdicts&) override {}
  void propose(const meta::ChangeSqlServers&) override {}
  Failure check_rights(const Caller&, const Claim&) const override { return {}; }
  std::map<std::string, std::uint64_t> taken_names() const override { return {}; }
  Time lease_length() const override { return 2 * kSecond; }

  std::unique_ptr<Registrar> registrar_;
  std::map<LeaseId, std::uint64_t> sequences_;
  std::map<LeaseId, Round> rounds_;
};

}  // namespace

TEST_CASE("a dead server's new table stays locked in every round until it is dropped, unless it was kept") {
  RegistrarNode node;
  meta::SqlServers& state = node.catalog.sql_servers;
  meta::Table t;
  t.id = kNewTable;
  t.name = "t";
  const std::vector locked{Resource::of(t, Mode::exclusive)};
  node.catalog.tables.put(t);
  state.holds[1] = {{kCreator, 10}, kNewTable};
  CHECK(node.report(kCreator, {{1, Claim::Kind::lock, 10, {locked.front(), Resource::right_to_change()}}}).empty());
  CHECK(node.report(kSurvivor) == locked);

  state.members.erase(kCreator);
  const bool was_kept = GENERATE(false, true);
  if (!was_kept) {
    CHECK(node.report(kSurvivor) == locked);
    state.holds[1].holder = {};
    CHECK(node.report(kSurvivor) == locked);
    node.catalog.tables.erase(kNewTable);
  }
  state.holds.clear();
  CHECK(node.report(kSurvivor).empty());
}
