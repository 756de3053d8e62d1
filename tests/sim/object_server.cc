#include "object_server.h"

#include "compat/object_state.h"

namespace ndb::simtest {

ObjectServer::ObjectServer(ObjectModel& model)
    : model_(model),
      prng_(model.run.prng.next()),
      process_(model.run.cluster.add_client(*this, kClientLimit)),
      thread_(model.run, process_, [this] { share(); }) {
  for (unsigned bit = 1; bit < objects::kAllFamilies; bit *= 2)
    home_.families[bit].fails = [this] { return !model_.run.quiet && prng_.chance(0.15); };
  model.run.world.start(process_);
}

bool ObjectServer::is_settled() const {
  return statement_.step == Step::idle && is_current() && !pulls_.has_work() && home_.sessions.families == 0 &&
         home_.sessions.doubts.empty();
}

ObjectHistory::State ObjectServer::state_of(const objects::ObjectName& name) const {
  return state_in(home_.families.at(name.family()).states, name);
}

void ObjectServer::lost() {
  thread_.kill();
  agent_.reset();
  pulls_ = {};
  duty_ = {};
  ticket_ = 0;
  statement_ = {};
  next_refresh_ = 0;
  if (model_.flaw == ObjectFlaw::loses_list) home_.files.clear();
}

Time ObjectServer::act(Time now, client::ClientMachine& m) {
  constexpr Time kLook = 10 * kMillisecond;
  if (now >= next_refresh_) {
    m.refresh();
    next_refresh_ = within_ms(1000);
  }
  if (!m.catalog() || !objects::ObjectStore::exists(objects::ObjectStore::Of::accounts, *m.catalog()))
    return now + kLook;
  catalog_ = m.catalog();
  if (!agent_) {
    agent_ = std::make_unique<servers::Agent>(meta::SqlServer{.identity = prng_.next(), .host = "sql"}, prng_.next());
    thread_.start();
  }
  agent_->step(m, now);
  do_duty();
  run_statement();
  use_objects();
  return std::min(agent_->step(m, now), now + kLook);
}

// ---- the thread

Failure ObjectServer::check_contact() const {
  return connection_.lock()->serving_nodes() > 0 ? Failure{} : Failure{Error::unreachable, {}};
}

Failure ObjectServer::await_current() {
  for (const Time end = now() + 5 * kSecond; !is_current() && now() < end;) thread_.yield();
  return is_current() ? Failure{} : Failure{Error::unreachable, {}};
}

void ObjectServer::share() {
  using namespace objects;
  const auto cluster = thread_.connect();
  connection_ = cluster;
  NameList listed(home_);
  ObjectStore store(ObjectStore::Of::objects, *this);
  objects::Scheduler scheduler;
  ObjectCache cache(*this, home_, home_.local(scheduler), listed, store);
  for (Time next_beat = 0;; thread_.yield()) {
    if (pulls_.has_work()) {
      const auto [ticket, began] = std::pair(pulls_.newest(), now());
      cache.pull(pulls_.reads_stores() ? ObjectCache::Pull::announced : ObjectCache::Pull::tables);
      pulls_.finish(ticket, began);
    }
    if (statement_.step == Step::claiming) claim(cache);
    if (statement_.step == Step::committing) commit(cache);
    if (now() < next_beat) continue;
    if (check_contact()) cluster->refresh();
    cache.tend();
    next_beat = now() + 100 * kMillisecond;
  }
}

void ObjectServer::claim(objects::ObjectCache& cache) {
  if (model_.flaw == ObjectFlaw::changes_before_claim) change_object();
  const bool is_refused = static_cast<bool>(cache.claim(statement_.claim.statement, statement_.claim));
  statement_.step = Step::changing;
  if (!is_refused) return;
  cache.release(statement_.claim.statement);
  end_statement();
}

// Some statements fail after MariaDB's part.
void ObjectServer::commit(objects::ObjectCache& cache) {
  using Outcome = ObjectHistory::Change::Outcome;
  Result<bool> result = Error::cancelled;
  if (prng_.chance(0.9) && agent_->verdict(statement_.lock).state == servers::Verdict::State::granted) {
    statement_.change->outcome = Outcome::unknown;
    result = cache.commit(statement_.claim.statement);
  }
  if (!result && result.error() != Error::outcome_unknown) statement_.change->outcome = Outcome::refused;
  cache.release(statement_.claim.statement);
  if (!result) return end_statement();
  statement_.publication = agent_->claim({.kind = servers::Claim::Kind::publication, .has_objects = true});
  statement_.step = Step::publishing;
}

// ---- the sessions

void ObjectServer::do_duty() {
  if (ticket_ == 0) {
    if (agent_->duty().number == duty_.number) return;
    ticket_ = pulls_.request(agent_->duty().objects != duty_.objects, now());
    duty_ = agent_->duty();
  }
  if (!pulls_.is_done(ticket_)) {
    if (now() < pulls_.late_at(true)) return;
    pulls_.stop_waiting(ticket_);
  }
  ticket_ = 0;
  agent_->fulfil(duty_.number, {});
}

bool ObjectServer::admits(const objects::ObjectName& name) const {
  if (!is_current() && model_.flaw != ObjectFlaw::ignores_lease) return false;
  if ((pulls_.awaited() & name.family()) != 0) return false;
  const auto subject = name.family() == objects::kTriggers ? objects::ObjectName::triggers_of("main", "t") : name;
  const bool has_metadata_lock = (name.family() & (objects::kViews | objects::kTriggers)) != 0;
  if (has_metadata_lock && statement_.step > Step::locking && statement_.name == name) return false;
  if (model_.flaw == ObjectFlaw::ignores_doubts) return true;
  return (home_.sessions.families & name.family()) == 0 && !home_.sessions.doubts.contains(subject) &&
         !home_.sessions.doubts.contains(name);
}

void ObjectServer::use_objects() {
  const objects::ObjectName& name = model_.names[prng_.below(model_.names.size())];
  if (!admits(name)) return;
  model_.uses++;
  if (!model_.history.allows(name, state_of(name)))
    model_.run.world.fail(fmt::format("objects: {} uses {} in a state that is outdated or was refused",
                                      model_.run.world.name(process_), name.title()));
}

void ObjectServer::begin_statement() {
  const objects::ObjectName name = model_.names[prng_.below(model_.names.size())];
  const servers::Resource family{.space = servers::Space::objects, .name = std::to_string(name.family())};
  statement_ = {.step = Step::locking, .name = name, .lock = agent_->claim({.connection = 1, .resources = {family}})};
  statement_.claim = {.names = {name}, .statement = ++model_.statements, .affects_accounts = name.is_account()};
}

void ObjectServer::change_object() {
  const objects::ObjectName& name = statement_.name;
  Writer row;
  compat::put_row({{"table", "t"}, {"number", std::to_string(statement_.claim.statement)}}, row);
  ObjectHistory::State state(row.view());
  if (state_of(name) && prng_.chance(0.5)) state.reset();
  statement_.change = &model_.history.begin(name, state, model_.run.world.now());
  home_.families[name.family()].put(name, state);
}

void ObjectServer::run_statement() {
  using State = servers::Verdict::State;
  const Step step = statement_.step;
  if (now() < statement_.next) return;
  if (step == Step::idle && is_current() && !model_.run.quiet) begin_statement();
  if (step == Step::changing) {
    change_object();
    statement_.step = Step::changed;
    statement_.next = within_ms(prng_.chance(0.2) ? 2000 : 20);
  }
  if (step == Step::changed) statement_.step = Step::committing;
  if (step == Step::locking) {
    const State lock = agent_->verdict(statement_.lock).state;
    if (lock != State::granted && lock != State::refused) return;
    if (lock == State::refused || !admits(statement_.name)) return end_statement();
    statement_.step = Step::claiming;
  }
  if (step != Step::publishing) return;
  if (agent_->verdict(statement_.publication).state != State::granted && model_.flaw != ObjectFlaw::returns_early)
    return;
  statement_.change->outcome = ObjectHistory::Change::Outcome::made;
  statement_.change->returned = model_.run.world.now();
  model_.changes++;
  end_statement();
}

void ObjectServer::end_statement() {
  agent_->release(statement_.lock);
  if (statement_.publication != 0) agent_->release(statement_.publication);
  statement_ = {.next = within_ms(400)};
}

}  // namespace ndb::simtest
