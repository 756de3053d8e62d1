#include "mgmt/guest_claims.h"

#include "meta/apply/apply_rules.h"

namespace ndb::mgmt {
namespace {

// Without a registrar no data node serves, and the restart will revoke all leases.
bool has_sql_servers(const meta::Catalog& catalog) {
  return !catalog.sql_servers.members.empty() && catalog.sql_servers.registrar != 0;
}

}  // namespace

bool changes_definitions(const meta::CommandBody& command, const meta::Catalog& catalog) {
  return std::holds_alternative<meta::CreateDatabase>(command) ||
         std::holds_alternative<meta::AlterDatabase>(command) || std::holds_alternative<meta::DropDatabase>(command) ||
         !meta::rules::tables_changed_by(catalog, command).empty();
}

// The statements that wait for a client's table lock hold their metadata locks, so that client cannot wait for them.
std::shared_ptr<const GuestClaim> GuestClaims::lock_for(const meta::Command& command, const meta::Catalog& catalog) {
  if (command.lock != 0 || catalog.outcome_of(command.request) != nullptr) return nullptr;
  const auto* alter = std::get_if<meta::AlterTable>(&command.body);
  if (alter != nullptr && alter->change == meta::AlterTable::Change::convert) return nullptr;  // both orders serve
  servers::Claim claim{.resources = {servers::Resource::right_to_change()}};
  if (std::holds_alternative<meta::CreateTable>(command.body)) return add(std::move(claim), catalog);
  for (const std::string& name : meta::rules::tables_changed_by(catalog, command.body)) {
    const meta::Table* t = catalog.table(name);
    if (t == nullptr || claim.resources.size() > meta::kLockedTablesMax) continue;
    claim.resources.push_back(servers::Resource::of(*t, servers::Mode::exclusive));
  }
  return add(std::move(claim), catalog);
}

std::shared_ptr<const GuestClaim> GuestClaims::publish(const meta::Catalog& catalog, bool has_objects) {
  return add({.kind = servers::Claim::Kind::publication, .version = catalog.version, .has_objects = has_objects},
             catalog);
}

std::shared_ptr<const GuestClaim> GuestClaims::add(servers::Claim claim, const meta::Catalog& catalog) {
  if (!has_sql_servers(catalog)) return nullptr;
  claim.id = ++last_;
  claim.connection = last_;
  auto added = std::make_shared<GuestClaim>(GuestClaim{std::move(claim)});
  claims_[last_] = added;
  due_ = 0;
  return added;
}

void GuestClaims::on_verdicts(Bytes body) {
  const auto news = wire::read_record<servers::GuestVerdicts>(body);
  if (!news) return;
  for (const servers::Verdict& verdict : news->verdicts) {
    const auto found = claims_.find(verdict.claim);
    const auto own = found == claims_.end() ? nullptr : found->second.lock();
    if (!own) continue;
    own->verdict = verdict;
    if (verdict.state == servers::Verdict::State::granted) own->claim.is_granted = true;
  }
}

void GuestClaims::step(Time now, const control::Plane& plane, env::Outbox& out) {
  if (claims_.empty()) return;
  const meta::Catalog& catalog = *plane.catalog();
  if (std::erase_if(claims_, [](const auto& own) { return own.second.expired(); }) != 0) due_ = 0;
  if (std::exchange(term_, catalog.sql_servers.term) != catalog.sql_servers.term) due_ = 0;
  if (now >= due_) {
    due_ = now + servers::kGuestBeat;
    servers::GuestClaims all;
    for (const auto& [id, own] : claims_) {
      if (!has_sql_servers(catalog)) own.lock()->claim.is_granted = true;
      all.claims.push_back(own.lock()->claim);
    }
    if (const env::LinkId link = plane.peers().link_of(catalog.sql_servers.registrar))
      wire::write_record(out.link(link), all);
  }
  out.wake_at(due_);
}

}  // namespace ndb::mgmt
