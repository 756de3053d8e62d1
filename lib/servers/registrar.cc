#include "servers/registrar.h"

#include "base/probe.h"
#include "base/text.h"

namespace ndb::servers {
namespace {

using Step = meta::ChangeSqlServers::Step;

constexpr Time kClockStepMax = 2 * limits::kBeat;
constexpr Time kGuestSilence = 12 * kGuestBeat;
constexpr ClaimId kGateOfJob = ClaimId{1} << 63;    // plus its id
constexpr ClaimId kTableOfHold = ClaimId{1} << 62;  // the same
constexpr std::size_t kUnansweredMax = 16;

NamedLocks::Item item_of(std::uint64_t session, const Claim& claim) {
  return {wire::id_of_table_lock(session, claim.id), wire::id_of_client(session), claim.connection,
          claim.resources.front().name};
}

bool concerns_servers(const meta::Catalog& before, const meta::Catalog& now) {
  return before.view != now.view || before.changed_version != now.changed_version || before.locks != now.locks;
}

}  // namespace

Registrar::Registrar(Host& host, std::shared_ptr<const meta::Catalog> catalog) : host_(host), catalog_(catalog) {
  on_catalog(std::move(catalog));
}

// Clocks run up to a tenth apart, and this one may be a step behind.
Time Registrar::expiry_of(LeaseId id) const { return clock_ + length_of(id) + length_of(id) / 8 + kClockStepMax; }

void Registrar::on_catalog(std::shared_ptr<const meta::Catalog> catalog) {
  NDB_CHECK(catalog->sql_servers.term == term());
  const auto before = std::exchange(catalog_, std::move(catalog));
  const meta::SqlServers& servers = catalog_->sql_servers;
  bool needs_round = concerns_servers(*before, *catalog_);
  std::erase_if(leases_, [&](const auto& entry) {
    if (servers.members.contains(entry.first)) return false;
    for (const Caller& caller : entry.second.stream.unanswered) host_.answer(caller, Error::fenced);
    locks_.remove_member(entry.first);
    return true;
  });
  for (const auto& [id, server] : servers.members) {
    if (leases_.contains(id)) continue;
    leases_[id] = {.expires = expiry_of(id), .has_reclaimed = id > term() || !servers.is_valid(id)};
    locks_.add_member(id, name_of(server));
    needs_round = true;
  }
  if (needs_round) locks_.begin_round(catalog_->version);
  follow_jobs();
}

// A rebuild waits for the writers of the table's children, so these must not meet a lock on the table before.
void Registrar::follow_jobs() {
  jobs_.clear();
  for (const auto& [id, job] : catalog_->jobs) {
    const bool is_allowed = catalog_->sql_servers.switching.contains(id);
    if (!is_allowed && !awaits_sql_servers(*catalog_, job)) continue;
    const meta::Table& t = *catalog_->table(job.table);
    if (!t.children.empty() && t.alteration.target->id != t.id) {
      jobs_.insert(kGateOfJob + id);
      locks_.claim(clock_, kJobs, {kGateOfJob + id, Claim::Kind::lock, id, {Resource::gate_of(t.name)}});
      if (!is_allowed && !locks_.is_granted(kJobs, kGateOfJob + id)) continue;
    }
    jobs_.insert(id);
    locks_.claim(clock_, kJobs, {id, Claim::Kind::lock, id, {Resource::of(t, Mode::exclusive)}});
  }
  std::set<ClaimId> claims = jobs_;
  // The sessions that have waited for a dead server's new table go on waiting until it is dropped.
  for (const auto& [id, hold] : catalog_->sql_servers.holds) {
    const meta::Table* t = hold.job == 0 ? catalog_->table(hold.table) : nullptr;
    if (t == nullptr || catalog_->sql_servers.members.contains(hold.holder.lease)) continue;
    claims.insert(kTableOfHold + id);
    locks_.claim(clock_, kJobs, {kTableOfHold + id, Claim::Kind::lock, 0, {Resource::of(*t, Mode::exclusive)}});
  }
  locks_.keep_only(kJobs, claims);
}

void Registrar::decide() {
  locks_.decide(clock_, catalog_->version, host_.taken_names());
  if (!jobs_.empty() && *jobs_.rbegin() > kGateOfJob) {
    follow_jobs();
    locks_.decide(clock_, catalog_->version, host_.taken_names());
  }
  for (const auto& [id, hold] : catalog_->sql_servers.holds) {
    if (hold.is_abandoned() || locks_.is_changing({hold.holder.lease, hold.holder.connection})) continue;
    host_.propose({Step::abandon, term(), id});
  }
}

// ---- input

// An earlier lease of the same identity has no process behind it any more. It ends first, which frees its number.
void Registrar::admit(const meta::SqlServer& server) {
  for (const auto& [id, member] : catalog_->sql_servers.members) {
    if (member.identity != server.identity || member.since >= server.since) continue;
    NDB_PROBE("servers.successor_ends_lease");
    leases_.at(id).expires = 0;
    return;
  }
  if (leases_.size() == meta::kSqlServersMax) return;
  meta::ChangeSqlServers join{Step::join, term(), 0, server};
  join.server.lease_ms = static_cast<std::uint32_t>(host_.lease_length() / kMillisecond);
  host_.propose(join);
}

void Registrar::on_report(const Caller& caller, Report report) {
  const meta::SqlServers& servers = catalog_->sql_servers;
  if (report.term != term()) return host_.answer(caller, Error::stale_view);
  const auto member = std::ranges::find(servers.members, report.server.token, [](auto& m) { return m.second.token; });
  if (member == servers.members.end()) {
    if (report.lease != 0 || report.leaves) return host_.answer(caller, Error::fenced);
    admit(report.server);
    return host_.answer(caller, Error::not_ready);
  }
  const LeaseId id = member->first;
  if (!servers.is_valid(id) || (report.lease != 0 && report.lease != id)) return host_.answer(caller, Error::fenced);
  Lease& lease = leases_.at(id);
  Stream& stream = lease.stream;
  if (report.sequence == 1 && report.stream > stream.number) stream = {report.stream};
  if (report.stream != stream.number || report.sequence != stream.sequence + 1 ||
      stream.unanswered.size() == kUnansweredMax)
    return host_.answer(caller, Error::stale_view);
  stream.sequence++;
  lease.session = caller.session;
  stream.unanswered.push_back(caller);
  if (!report.claims.empty() || !report.releases.empty()) stream.wants_answer = true;
  if (report.leaves) lease.expires = 0;
  take_claims(id, caller, report);
  if (report.round > lease.round) {
    lease.round = report.round;
    lease.owes_since = kNever;
  }
  locks_.acknowledge(id, report.round, std::move(report.blockers));
  // A member that reports, but carries out no round, must not hold up changes for ever.
  const bool is_overdue = lease.owes_since != kNever && clock_ - lease.owes_since >= length_of(id);
  stream.is_renewed = clock_ < lease.expires && !is_overdue;
  if (stream.is_renewed) lease.expires = expiry_of(id);
}

void Registrar::take_claims(LeaseId id, const Caller& caller, const Report& report) {
  Lease& lease = leases_.at(id);
  for (const ClaimId claim : report.releases) locks_.release(id, claim);
  for (Claim claim : report.claims) {
    if (lease.stream.named) lease.stream.named->insert(claim.id);
    if (lease.has_reclaimed) claim.is_granted = false;
    if (const Failure refusal = host_.check_rights(caller, claim)) {
      locks_.refuse(id, claim.id, refusal);
    } else if (locks_.claims_of(id) > kClaimsOfServerMax) {
      lease.expires = 0;  // an agent keeps to the limit
    } else {
      locks_.claim(clock_, id, claim);
    }
  }
  if (!report.is_complete || !lease.stream.named) return;
  locks_.keep_only(id, *std::exchange(lease.stream.named, std::nullopt));
  lease.has_reclaimed = true;
}

void Registrar::on_guest(NodeId guest, const GuestClaims& claims) {
  guests_[guest] = clock_;
  std::set<ClaimId> named;
  for (const Claim& claim : claims.claims) {
    named.insert(claim.id);
    locks_.claim(clock_, kFirstGuest + guest, claim);
  }
  locks_.keep_only(kFirstGuest + guest, named);
}

Failure Registrar::check_name_is_free(const std::string& name) const {
  if (is_in_grace()) return {Error::not_ready, {}};
  if (locks_.is_wanted({Space::name, {}, name})) return {Error::row_locked, "another client has a lock of this name"};
  return {};
}

// ---- for operators

std::vector<NamedLocks::Item> Registrar::named_locks(std::size_t most) const {
  std::vector<NamedLocks::Item> items;
  for (const auto& [id, lease] : leases_) {
    for (const Claim* claim : locks_.named_locks_of(id)) {
      if (items.size() == most) return items;
      items.push_back(item_of(lease.session, *claim));
    }
  }
  return items;
}

std::vector<NamedLocks::Item> Registrar::kill(const wire::Kill& order) {
  std::vector<NamedLocks::Item> items;
  for (const auto& [id, lease] : leases_) {
    for (const Claim* claim : locks_.named_locks_of(id)) {
      NamedLocks::Item item = item_of(lease.session, *claim);
      if (item.id != order.id && item.client != order.id) continue;
      if (!order.dry_run) locks_.revoke(id, claim->id);
      if (items.size() < wire::kRecordItemsMax) items.push_back(std::move(item));
    }
  }
  return items;
}

// ---- output

bool Registrar::is_in_grace() const {
  return !std::ranges::all_of(leases_, [](const auto& entry) { return entry.second.has_reclaimed; });
}

void Registrar::step(Time now) {
  if (stepped_ != kNever) clock_ += std::min(now - stepped_, kClockStepMax);
  stepped_ = now;
  if (!is_in_grace()) decide();
  for (auto& [id, lease] : leases_) {
    if (clock_ >= lease.expires) {
      host_.propose({Step::leave, term(), id});
    } else if (!lease.stream.unanswered.empty()) {
      answer(id, lease);
    }
  }
  for (const ClaimId job : jobs_) {
    if (job < kGateOfJob && locks_.is_granted(kJobs, job) && !catalog_->sql_servers.switching.contains(job))
      host_.propose({Step::allow_switch, term(), job});
  }
  serve_guests();
}

void Registrar::answer(LeaseId id, Lease& lease) {
  Stream& stream = lease.stream;
  const meta::SqlServer& server = catalog_->sql_servers.members.at(id);
  Orders orders{id, server.number, stream.sequence, 0, catalog_->sql_servers.ended};
  orders.verdicts = locks_.take_verdicts(id);
  if (stream.sent_round != locks_.round() && !is_in_grace()) {
    orders.round = locks_.round_for(id);
    stream.sent_round = orders.round.number;
  }
  if (lease.round < stream.sent_round) lease.owes_since = std::min(lease.owes_since, clock_);
  const bool was_asked = std::exchange(stream.wants_answer, false) || stream.unanswered.size() > 1;
  const bool has_news = !orders.verdicts.empty() || orders.round.number != 0;
  if (!was_asked && !has_news) return;
  if (stream.is_renewed) orders.lease_ms = server.lease_ms;
  do {
    host_.answer(stream.unanswered.front(), bytes_of(orders));
    stream.unanswered.erase(stream.unanswered.begin());
    orders.verdicts.clear();
    orders.round = {};
  } while (stream.unanswered.size() > 1);
}

void Registrar::serve_guests() {
  std::erase_if(guests_, [&](const auto& guest) {
    const GuestVerdicts news{locks_.take_verdicts(kFirstGuest + guest.first)};
    if (!news.verdicts.empty()) host_.tell_guest(guest.first, news);
    if (clock_ - guest.second < kGuestSilence) return false;
    locks_.keep_only(kFirstGuest + guest.first, {});
    return true;
  });
}

}  // namespace ndb::servers
