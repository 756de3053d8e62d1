#include "servers/agent.h"

#include "base/probe.h"
#include "base/text.h"

namespace ndb::servers {
namespace {

constexpr Time kRenewEvery = 250 * kMillisecond;
constexpr Time kStreamPause = 10 * kMillisecond;
constexpr std::size_t kReportsUnderWayMax = 4;

}  // namespace

// ---- for the server

ClaimId Agent::claim(Claim claim) {
  const ClaimId id = claim.id = ++last_claim_;
  NDB_CHECK(is_well_formed(claim));
  Own& own = claims_[id] = {std::move(claim)};
  if (claims_.size() + releases_.size() > kClaimsOfServerMax || own.claim.resources.size() > kResourcesMax) {
    own.verdict = {
        id, Verdict::State::refused, Error::not_supported, 0,
        fmt::format("a server holds at most {} locks, each on at most {} tables", kClaimsOfServerMax, kResourcesMax)};
    return id;
  }
  stream_.unsent.insert(id);
  has_news_ = true;
  return id;
}

Verdict Agent::verdict(ClaimId id) const {
  const Own& own = claims_.at(id);
  const bool awaits_drain = own.verdict.state == Verdict::State::granted && watch_.drained() < own.ended;
  return awaits_drain ? Verdict{id} : own.verdict;
}

void Agent::release(ClaimId id) {
  give_up(id);
  claims_.erase(id);
}

void Agent::give_up(ClaimId id) {
  claims_.at(id).verdict = {id, Verdict::State::refused, Error::fenced};
  releases_[id] = 0;
  stream_.unsent.erase(id);
  has_news_ = true;
}

void Agent::fulfil(std::uint64_t duty, std::vector<Blocker> blockers) {
  const auto round = rounds_.find(duty);
  if (round == rounds_.end()) return;
  rounds_.erase(rounds_.begin(), round);
  has_first_round_ = true;
  if (round->second == fulfilled_round_ && blockers == blockers_) return;
  fulfilled_round_ = round->second;
  blockers_ = std::move(blockers);
  has_news_ = true;
}

bool Agent::has_fulfilled(std::uint64_t duty) const {
  const auto round = rounds_.find(duty);
  return round == rounds_.end() || round->second <= fulfilled_round_;
}

void Agent::leave() {
  leaves_ = true;
  has_news_ = true;
}

// ---- with the registrar

Time Agent::step(client::ClientMachine& machine, Time now) {
  take_answers(machine, now);
  if (has_left()) return kNever;
  if (watch_.registrar() == 0) watch_.hurry();
  const Time wake = watch_.step(machine, now, probe_);
  if (stream_.term != watch_.term()) begin_stream(machine);
  if (watch_.registrar() == 0 || stream_.calls.size() == kReportsUnderWayMax) return wake;
  if (now < next_stream_) return std::min(wake, next_stream_);
  if (has_news_ || stream_.calls.empty() || now >= reported_ + kRenewEvery) report(machine, now);
  return std::min(wake, reported_ + kRenewEvery);
}

void Agent::take_answers(client::ClientMachine& machine, Time now) {
  const auto is_answered = [&](client::CallId id) { return machine.calls().answered(id); };
  for (auto call = stream_.calls.begin(); call != stream_.calls.end();) {
    if (!is_answered(*call)) {
      ++call;
      continue;
    }
    const bool is_in_order = call == stream_.calls.begin();
    const Result<std::string> bytes = machine.calls().take(*call);
    call = stream_.calls.erase(call);
    const auto orders = bytes && is_in_order ? wire::read_record<Orders>(*bytes) : std::nullopt;
    if (orders) {
      obey(*orders);
      continue;
    }
    if (bytes.error() == Error::fenced) lose_lease();
    watch_.hurry();
    next_stream_ = now + kStreamPause;
    return begin_stream(machine);
  }
}

void Agent::obey(const Orders& orders) {
  lease_ = orders.lease;
  self_.number = orders.number;
  watch_.await_drain(orders.ended);
  if (const auto sent = stream_.sent.find(orders.sequence); sent != stream_.sent.end()) {
    lease_end_ = std::max(lease_end_, sent->second + orders.lease_ms * kMillisecond);
    stream_.sent.erase(stream_.sent.begin(), sent);
  }
  std::erase_if(releases_,
                [&](const auto& release) { return release.second != 0 && release.second <= orders.sequence; });
  for (const Verdict& verdict : orders.verdicts) {
    const auto found = claims_.find(verdict.claim);
    if (found == claims_.end()) continue;
    Own& own = found->second;
    if (own.claim.is_granted && verdict.state == Verdict::State::refused) give_up(verdict.claim);
    if (own.claim.is_granted) continue;
    own.verdict = verdict;
    own.claim.is_granted = verdict.state == Verdict::State::granted;
    own.ended = orders.ended;
  }
  if (orders.round.number != 0) take_round(orders.round);
}

void Agent::take_round(const Round& round) {
  duty_.number++;
  duty_.version = std::max(duty_.version, round.version);
  if (std::exchange(objects_, round.objects) != round.objects) duty_.objects++;
  duty_.locks = round.locks;
  rounds_[duty_.number] = round.number;
}

void Agent::forget_rounds() {
  rounds_.clear();
  objects_.reset();
  fulfilled_round_ = 0;
  blockers_.clear();
}

void Agent::begin_stream(client::ClientMachine& machine) {
  for (const client::CallId call : stream_.calls) machine.calls().cancel(call);
  if (stream_.term != watch_.term()) forget_rounds();
  stream_ = {watch_.term(), stream_.number + 1};
  for (const auto& [id, own] : claims_) {
    const bool is_over = own.claim.is_granted && own.claim.kind != Claim::Kind::lock;
    if (!is_over && own.verdict.state != Verdict::State::refused) stream_.unsent.insert(id);
  }
  for (auto& [id, sequence] : releases_) sequence = 0;
}

// A publication goes on under the next lease, since its change has happened.
void Agent::lose_lease() {
  NDB_PROBE("servers.lease_is_lost");
  for (auto& [id, own] : claims_) {
    if (own.claim.kind == Claim::Kind::lock) own.verdict = {id, Verdict::State::refused, Error::fenced};
  }
  self_.token = 0;
  lease_ = 0;
  lease_end_ = 0;
  has_first_round_ = false;
  forget_rounds();
}

void Agent::report(client::ClientMachine& machine, Time now) {
  if (self_.token == 0) {
    self_.token = prng_.next() | 1;
    self_.since = now;
  }
  Report report{self_, lease_,           stream_.term, stream_.number, ++stream_.sequence, {}, {},
                false, fulfilled_round_, blockers_,    leaves_};
  for (auto& [id, sequence] : releases_) {
    if (sequence != 0 || report.releases.size() == kNewsMax) continue;
    sequence = stream_.sequence;
    report.releases.push_back(id);
  }
  while (!stream_.unsent.empty() && report.claims.size() < kNewsMax && report.releases.size() < kNewsMax)
    report.claims.push_back(claims_.at(stream_.unsent.extract(stream_.unsent.begin()).value()).claim);
  report.is_complete = stream_.unsent.empty();
  has_news_ = !report.is_complete || report.releases.size() == kNewsMax;
  reported_ = now;
  stream_.sent[stream_.sequence] = now;
  stream_.calls.push_back(
      machine.calls().start({watch_.registrar(), kControl, wire::Type::server_report, bytes_of(report)}));
}

}  // namespace ndb::servers
