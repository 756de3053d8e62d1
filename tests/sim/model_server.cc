#include "model_server.h"

#include "lock_owner.h"

namespace ndb::simtest {
namespace {

using ClaimState = servers::Verdict::State;
enum ModelConnection : std::uint8_t { kUserConnection = 1, kChangerConnection, kAdderConnection };
constexpr std::uint64_t kCounterRow = 1;

}  // namespace

ModelServer::ModelServer(ServerModel& model) : model_(model), prng_(model.run.prng.next()), identity_(prng_.next()) {
  model.servers.push_back(this);
  process_ = model.run.cluster.add_client(*this, kClientLimit);
  model.run.world.start(process_);
}

bool ModelServer::serves() const { return agent_ && model_.run.world.local_time(process_) < agent_->serves_until(); }

void ModelServer::lost() {
  agent_.reset();
  applied_ = {};
  transaction_ = 0;
  changer_ = adder_ = {};
  next_duty_ = next_transaction_ = 0;
}

Time ModelServer::act(Time now, client::ClientMachine& m) {
  constexpr Time kLook = 10 * kMillisecond;
  if (now < std::exchange(now_, now)) identity_ = prng_.next();  // its host has booted
  if (!m.catalog() || m.catalog()->table("t") == nullptr) return m.refresh(), now + kLook;
  if (!agent_)
    agent_ = std::make_unique<servers::Agent>(meta::SqlServer{.identity = identity_, .host = "sql"}, prng_.next());
  agent().step(m, now);
  run_transactions();
  do_duty(m);
  change_rules();
  add_to_counter(m);
  return std::min(agent().step(m, now), now + kLook);
}

void ModelServer::do_duty(client::ClientMachine& m) {
  const servers::Round& duty = agent().duty();
  if (duty.number != applied_.number) {
    if (now_ < next_duty_) return;
    if (m.catalog()->version < duty.version) {
      next_duty_ = now_ + kMillisecond;
      return m.refresh();
    }
    if (duty.objects != applied_.objects) rules_ = model_.stored_rules;
    applied_ = duty;
    if (model_.has_traffic && prng_.chance(0.2)) next_duty_ = within_ms(prng_.chance(0.01) ? 20'000 : 100);
  }
  std::vector<servers::Blocker> blockers;
  for (const servers::Resource& lock : duty.locks) {
    if (transaction_ != 0 && lock.name == "t") blockers.push_back({lock, kUserConnection});
  }
  agent().fulfil(duty.number, std::move(blockers));
}

void ModelServer::expect_no_transaction(const meta::Catalog& catalog, const char* beside) const {
  if (catalog.sql_servers.is_valid(transaction_))
    model_.run.world.fail(fmt::format("a transaction of lease {} is open beside {}", transaction_, beside));
}

void ModelServer::run_transactions() {
  if (transaction_ != 0) {
    if (now_ < next_transaction_) return;
    const auto catalog = current_catalog(model_.run);
    if (catalog && !catalog->sql_servers.switching.empty()) expect_no_transaction(*catalog, "the switch of a job");
    transaction_ = 0;
    next_transaction_ = within_ms(50);
  }
  if (!may_begin(next_transaction_) || !applied_.locks.empty() || changer_.step != Step::idle) return;
  if (rules_ < model_.returned_rules || applied_.version < model_.returned_version)
    model_.run.world.fail(fmt::format("lease {} begins a transaction under old rules", agent().lease()));
  model_.transactions++;
  transaction_ = agent().lease();
  next_transaction_ = within_ms(prng_.chance(0.03) ? 4000 : 60);
}

bool ModelServer::has_got(Session& session) {
  const servers::Verdict verdict = agent().verdict(session.lock);
  if (verdict.state == ClaimState::refused && verdict.error != Error::fenced)
    model_.run.world.fail("a lock is refused: " + Failure{verdict.error, verdict.reason}.sentence());
  const bool times_out = verdict.state == ClaimState::blocked && now_ >= session.next && !model_.run.quiet;
  if (verdict.state == ClaimState::refused || times_out) end(session);
  return verdict.state == ClaimState::granted;
}

void ModelServer::end(Session& session) {
  agent().release(session.lock);
  if (session.publication != 0) agent().release(session.publication);
  session = {.next = within_ms(&session == &adder_ ? 100 : 1500)};
}

void ModelServer::change_rules() {
  if (changer_.step == Step::idle && transaction_ == 0 &&
      (std::exchange(wants_change_, false) || may_begin(changer_.next))) {
    const servers::Claim claim{.connection = kChangerConnection, .resources = {{servers::Space::table, "", "t"}}};
    changer_ = {Step::locking, agent().claim(claim), 0, within_ms(10'000)};
  }
  if (changer_.step == Step::locking && has_got(changer_)) {
    const auto catalog = current_catalog(model_.run);
    if (catalog && catalog->sql_servers.is_valid(agent().lease())) {
      for (const ModelServer* other : model_.servers) other->expect_no_transaction(*catalog, "a change");
    }
    rules_ = changed_rules_ = ++model_.stored_rules;
    changer_.publication = agent().claim({.kind = servers::Claim::Kind::publication, .has_objects = true});
    changer_.step = Step::publishing;
  }
  if (changer_.step != Step::publishing || agent().verdict(changer_.publication).state != ClaimState::granted) return;
  model_.returned_rules = std::max(model_.returned_rules, changed_rules_);
  model_.changes++;
  end(changer_);
}

void ModelServer::add_to_counter(client::ClientMachine& m) {
  if (adder_.step == Step::idle && may_begin(adder_.next)) {
    const servers::Claim claim{.connection = kAdderConnection, .resources = {{servers::Space::name, "", "counter"}}};
    adder_ = {Step::locking, agent().claim(claim), 0, within_ms(20'000)};
  }
  if (adder_.step == Step::locking && has_got(adder_)) {
    adder_lease_ = agent().lease();
    adder_.step = Step::reading;
    const client::Handle h = m.open();
    model_.run.table.add(m, h, wire::Op::read_shared, kCounterRow);
    m.send(h, wire::kCommit);
  }
  if (adder_.step != Step::thinking || now_ < adder_.next) return;
  adder_.step = Step::writing;
  const client::Handle h = m.open();
  m.user(h) = {kAdderConnection, "", {adder_lease_, 0}};
  model_.run.table.put(m, h, wire::Op::write, kCounterRow, ++sum_);
  m.send(h, model_.is_durable ? wire::kCommit | wire::kDurable : wire::kCommit);
}

void ModelServer::answered(Time now, const client::RequestResult& r, client::ClientMachine& m) {
  now_ = now;
  if (r.state == wire::TxnState::unknown && adder_.step == Step::writing) return m.ask_again(r.handle);
  Error error = Error::internal;
  Bytes image;
  const bool has_result = adder_.step == Step::reading && client::ResultReader(r).next(&error, &image);
  if (has_result && (error == Error::ok || error == Error::no_such_row)) {
    sum_ = image.empty() ? 0 : model_.run.table.value_of(image);
    adder_.step = Step::thinking;
    adder_.next = within_ms(100);
  } else {
    if (adder_.step == Step::writing && r.state == wire::TxnState::committed && !model_.sums.insert(sum_).second)
      model_.run.world.fail(fmt::format("two holders of the named lock have committed the sum {}", sum_));
    end(adder_);
  }
  m.release(r.handle);
}

}  // namespace ndb::simtest
