#include "pipe.h"

namespace ndb::simtest {

namespace {
void await_job(ClusterRun& run, std::uint64_t id, const std::function<void(Result<Version>)>& done) {
  const auto c = run.cluster.newest();
  const auto job = c->jobs.find(id);
  if (job == c->jobs.end()) return done(Failure{Error::timed_out, "the job is forgotten"});
  if (job->second.active()) return run.world.after(20 * kMillisecond, [&run, id, done] { await_job(run, id, done); });
  if (job->second.state == meta::JobState::done) return done(c->version);
  done(Failure{job->second.error, job->second.detail});
}
}  // namespace

void carry_out(ClusterRun& run, const follow::Order& order, std::function<void(Result<Version>)> done) {
  const std::string what =
      fmt::format("{} {} {:.900}", order.command, order.keys.empty() ? "" : order.keys[0].second, order.bulk);
  const auto answered = [&run, what, done = std::move(done)](const text::Answer& r) {
    run.world.remark(what + ": " + r.value("result"));
    const auto number = [&](const char* key) { return std::strtoull(r.value(key).c_str(), nullptr, 10); };
    if (!r.ok()) return done(r.failure());
    number("job") != 0 ? await_job(run, number("job"), done) : done(Version{number("version")});
  };
  run.cluster.op().order({order.command, order.keys, order.bulk, true, answered, {}});
}

Pipe::Pipe(ClusterRun& source, ClusterRun& target, follow::Options options, std::uint64_t seed)
    : source_(source),
      target_(target),
      options_(options),
      prng_(seed),
      reading_(source.cluster.add_client(reader_end_, kClientLimit)),
      applying_(target.cluster.add_client(applier_end_, kClientLimit)) {}

void Pipe::start() {
  kill();
  reader_.emplace(client::FeedOptions{.after = prng_.chance(0.7) ? resume_ : 0,
                                      .interval = static_cast<Time>(prng_.between(20, 400)) * kMillisecond,
                                      .definitions = true});
  runs_ = true;
  source_.world.start(reading_);
  target_.world.start(applying_);
}

void Pipe::kill() {
  source_.world.kill(reading_, false);
  target_.world.kill(applying_, false);
  resume_ = failure_ ? 0 : std::max(resume_, position());  // a restart of the target may have turned it back
  applier_.reset();
  lines_.clear();
  outcome_.reset();
  conflict_.reset();
  failure_ = {};
  runs_ = started_ = false;
}

Time Pipe::read(Time now, client::ClientMachine& m) {
  if (has_stopped()) return kNever;
  while (const feed::Batch* batch = reader_->step(now, m)) {
    if (!std::exchange(started_, true)) {
      lines_.push_back({.start = follow::Source{m.catalog()->cluster_id, batch->after, true}});
      for (const auto& [id, t] : m.catalog()->tables) lines_.back().start->names.push_back(t->name);
    }
    if (!batch->has_events && !batch->changes.empty()) source_.world.fail("a batch lacks its events");
    for (const feed::Event& e : batch->events) lines_.push_back({.event = e});
    store::KeyBuffer buffer;
    for (const feed::Change& c : batch->changes) {
      if (c.operation >= feed::Operation::define || (c.applied && options_.two_way)) continue;
      lines_.push_back({{}, {}, c.epoch, 0, c.table->definition, std::string(c.key(buffer)), std::string(c.after)});
    }
    if (batch->has_events) lines_.push_back({.epoch = batch->epoch, .time_ms = batch->time_ms});
  }
  failure_ = reader_->failure();
  return now + client::FeedReader::kPoll;
}

// False: the applier has something to do first.
bool Pipe::take(Line& line) {
  if (line.start) return applier_.emplace(options_, *line.start), true;
  if (line.event) return applier_->take(*line.event), true;
  if (!applier_->needs(line.epoch)) return true;
  if (applier_->busy() || applier_->failure()) return false;
  if (!line.table) {
    applier_->end_epoch(line.epoch, line.time_ms, line.epoch);
    if (!applier_->repeats_split() && (lines_.size() == 1 || prng_.chance(options_.two_way ? 0.02 : 0.3)))
      applier_->commit();
    return true;
  }
  const auto route = applier_->route(line.table->name);
  if (!route) failure_ = route.failure();
  if (!route || !*route) return true;
  Writer image;
  if (!line.image.empty()) failure_ = store::RowConverter(*line.table, *(*route)->layout).convert(line.image, image);
  applier_->add({*route, line.key, std::string(image.view())});
  return true;
}

void Pipe::send_order() {
  orders_++;
  outcome_ = std::make_shared<std::optional<Result<Version>>>();
  carry_out(target_, *applier_->order(), [outcome = outcome_](Result<Version> r) { *outcome = std::move(r); });
}

Time Pipe::apply(Time now, client::ClientMachine& m) {
  if (outcome_ && *outcome_) applier_->order_done(now, **std::exchange(outcome_, nullptr));
  while (!has_stopped()) {
    if (applier_) {
      applier_->act(now, m);
      for (const std::string& note : applier_->take_notes()) target_.world.remark(note);
      if (applier_->conflict() != nullptr) conflict_ = *applier_->conflict();
      if (!conflict_) failure_ = applier_->failure();
      if (applier_->busy() && applier_->order() != nullptr && !outcome_) send_order();
      if (applier_->busy() || has_stopped()) break;
    }
    if (lines_.empty()) break;
    if (take(lines_.front())) lines_.pop_front();
  }
  return now + client::FeedReader::kPoll;
}

}  // namespace ndb::simtest
