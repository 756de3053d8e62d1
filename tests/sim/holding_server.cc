#include "holding_server.h"

#include "alteration.h"

namespace ndb::simtest {
namespace {
constexpr const char *kHeldTable = "held_table", *kHeldIndex = "held_index";
}  // namespace

HoldingServer::HoldingServer(ClusterRun& run) : run_(run), prng_(run.prng.next()) {
  run.redefines_table = true;
  process_ = run.cluster.add_client(*this, kClientLimit);
  run.world.start(process_);
}

void HoldingServer::lost() {
  agent_.reset();
  claims_.clear();
  connection_++;
  step_ = Step::idle;
  next_ = 0;
}

Time HoldingServer::act(Time now, client::ClientMachine& m) {
  constexpr Time kLook = 10 * kMillisecond;
  if (!m.catalog() || m.catalog()->table("t") == nullptr) return m.refresh(), now + kLook;
  if (!agent_) {
    const meta::SqlServer server{.identity = prng_.next(), .host = "sql"};
    agent_ = std::make_unique<servers::Agent>(server, prng_.next());
  }
  agent_->step(m, now);
  agent_->fulfil(agent_->duty().number, {});
  const auto catalog = run_.cluster.newest();
  if (const meta::Table* t = catalog->table("t")) {
    for (const meta::UniqueIndex& index : t->unique) {
      if (index.name.starts_with(kHeldIndex) && !released_.contains(index.name))
        run_.world.fail(index.name + " was committed without a release");
    }
    if (now >= next_) advance(now, *catalog);
  }
  return std::min(agent_->step(m, now), now + kLook);
}

void HoldingServer::advance(Time now, const meta::Catalog& catalog) {
  using State = servers::Verdict::State;
  next_ = now + static_cast<Time>(prng_.below(400)) * kMillisecond;
  const State state = claims_.empty() ? State::pending : agent_->verdict(claims_.back()).state;
  const bool gives_up = step_ == Step::holding && prng_.chance(0.4);
  if (step_ == Step::ending || state == State::refused || gives_up || (step_ == Step::claiming && run_.quiet)) {
    for (const servers::ClaimId id : std::exchange(claims_, {})) agent_->release(id);
    connection_++;
    step_ = Step::idle;
  } else if (step_ == Step::idle && !run_.quiet && now < agent_->serves_until()) {
    claim(servers::Resource::right_to_change(), Step::claiming);
  } else if (step_ == Step::claiming && state == State::granted) {
    begin_work(catalog);
  } else if (step_ == Step::holding && (catalog.current_job() == nullptr || is_switching(*catalog.current_job()))) {
    claim({servers::Space::table, "", "t"}, Step::locking);
  } else if (step_ == Step::locking && state == State::granted) {
    released_.insert(name_);
    order("ndb release table", {{"name", name_.starts_with(kHeldTable) ? name_ : "t"}}, {}, Step::ending);
  }
}

void HoldingServer::claim(const servers::Resource& resource, Step next) {
  claims_.push_back(agent_->claim({.connection = connection_, .resources = {resource}}));
  step_ = next;
}

void HoldingServer::begin_work(const meta::Catalog& catalog) {
  const bool creates = prng_.chance(0.3);
  name_ = fmt::format("{}{}", creates ? kHeldTable : kHeldIndex, connection_);
  meta::Table t;
  if (creates) {
    t.name = name_;
    t.columns = {{.name = "id", .nullable = false}};
    t.primary_key = {0};
  } else {
    t = *catalog.table("t");
    std::erase_if(t.unique, [](const meta::UniqueIndex& index) { return index.name.starts_with(kHeldIndex); });
    t.unique.push_back({name_, {1, 0}});
  }
  order(creates ? "ndb create table" : "ndb redefine table", {}, definition_json(t), Step::holding);
}

void HoldingServer::order(const char* command, text::Keys keys, std::string bulk, Step next) {
  keys.emplace_back("member", "1");
  keys.emplace_back("lease", std::to_string(agent_->lease()));
  keys.emplace_back("connection", std::to_string(connection_));
  step_ = Step::asking;
  const auto done = [this, next, name = name_, connection = connection_](const text::Answer& answer) {
    if (answer.ok() && next == Step::ending) acknowledged_.insert(name);
    if (connection == connection_) step_ = answer.ok() ? next : Step::ending;
  };
  run_.cluster.op().order({command, std::move(keys), std::move(bulk), true, done, {}});
}

void HoldingServer::check_tables() const {
  const auto catalog = run_.cluster.newest();
  for (const auto& [id, t] : catalog->tables) {
    if (t->name.starts_with(kHeldTable) && !released_.contains(t->name)) run_.world.fail(t->name + " is left over");
  }
  for (const std::string& name : acknowledged_) {
    if (name.starts_with(kHeldTable) && catalog->table(name) == nullptr) run_.world.fail(name + " is lost");
  }
}

}  // namespace ndb::simtest
