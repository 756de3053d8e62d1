#include "node/worker_part.h"

#include <algorithm>
#include <tuple>

#include "base/text.h"
#include "node/link_tally.h"
#include "txn/owned_rows.h"

namespace ndb::node {

WorkerPart::WorkerPart(txn::WorkerOptions options)
    : options_(options), worker_(options), mover_(options.node, options.worker, *this, *this) {
  worker_.moves().row_moved = [this](FragmentRef to, std::uint64_t tag, bool ok) { mover_.on_row_moved(to, tag, ok); };
  worker_.moves().row_locked = [this](FragmentRef f, std::uint32_t hold, bool ok, Bytes image, Bytes key,
                                      std::uint64_t hash) { mover_.on_row_locked(f, hold, ok, image, key, hash); };
}

void WorkerPart::begin(Time now, Epoch epoch, env::Outbox& out) {
  now_ = now;
  out_ = &out;
  worker_.begin(now, out, self_);
  set_epoch(epoch);
}

void WorkerPart::set_epoch(Epoch epoch) {
  epoch_ = std::max(epoch, worker_.epoch());
  worker_.set_epoch(epoch_);
}

// ---- in

void WorkerPart::set_state(std::uint64_t state) {
  state_ = state;
  worker_.persistence().set_stalled((state & kStalled) != 0);
}

void WorkerPart::set_catalog(const std::shared_ptr<const meta::Catalog>& catalog) {
  settled_version_ = version();
  catalog_ = catalog;
  worker_.set_catalog(catalog);
  mover_.set_catalog(now_, catalog);
  passes_.set_catalog(now_, catalog);
  const meta::Node* self = catalog->node(options_.node);
  joining_ = self != nullptr && self->state == meta::NodeState::joining;
}

void WorkerPart::set_leases(Time serve_until, Time read_until) {
  worker_.serve_until(serve_until, read_until);
  held_requests_.set_leases(serve_until, read_until);
}

// Without room to wait, the worker refuses requests until the next renewal.
[[gnu::noinline]] void WorkerPart::hold_requests(std::span<const wire::Message> messages, env::LinkId link) {
  held_requests_.hold(now_, messages, link);
  if (!held_requests_.is_full() || !held_requests_.awaits_renewal(now_)) return;
  set_leases(held_requests_.read_until(), held_requests_.read_until());
}

[[gnu::noinline]] void WorkerPart::release_requests() {
  held_requests_.release(now_, [this](const wire::Message& m, env::LinkId link) { worker_.on_message(m, link, 0); });
}

void WorkerPart::client_down(env::LinkId link) {
  held_requests_.forget(link);
  worker_.client_down(link);
}

void WorkerPart::answer_survey(const Directive& asked) {
  wire::WorkerSurvey survey = worker_.surveyor().survey(asked.a);
  survey.request = static_cast<std::uint32_t>(asked.number);
  for (env::LinkId link = 1; asked.a == 0 && link < own_.size(); link++) {
    if (owns(link))
      tally_link(*out_, link, own_[link].client ? own_[link].api_node : routes_.node_of(link), &survey.links);
  }
  wire::write_record(out_->link(asked.link), survey, kControl, options_.worker);
}

void WorkerPart::kill(const Directive& asked) {
  const wire::Kill order{static_cast<std::uint32_t>(asked.number), asked.a, asked.b != 0};
  const wire::Killed killed = worker_.surveyor().kill(order);
  for (env::LinkId link = 1; !order.dry_run && link < own_.size(); link++) {
    if (owns(link) && own_[link].client && worker_.surveyor().client_of(link) == order.id) out_->close(link);
  }
  wire::write_record(out_->link(asked.link), killed, kControl, options_.worker);
}

void WorkerPart::obey(const Directive& w) {
  using Kind = Directive::Kind;
  switch (w.kind) {
    case Kind::messages:
      break;  // step() has the bytes
    case Kind::client_up:
    case Kind::client_here:
      return worker_.client_up(w.link, w.a, w.node, w.identity, w.b);
    case Kind::client_down:
      return client_down(w.link);
    case Kind::survey:
      return answer_survey(w);
    case Kind::kill:
      return kill(w);
    case Kind::drains:
      return worker_.drains().obey(w.drains->items);
    case Kind::node_up:
      links_[w.node] = w.link;
      worker_.node_up(w.node, w.link);
      break;
    case Kind::node_down:
      links_[w.node] = 0;
      worker_.node_down(w.node);
      mover_.node_down(w.node);
      break;
    case Kind::catalog:
      return set_catalog(w.catalog);
    case Kind::state:
      return set_state(w.a);
    case Kind::lease:
      return set_leases(static_cast<Time>(w.a), static_cast<Time>(w.b));
    case Kind::memory:
      return worker_.set_memory(w.a);
    case Kind::lock_wait:
      return worker_.set_lock_wait(static_cast<Time>(w.a));
    case Kind::inactive:
      return worker_.set_inactive(static_cast<Time>(w.a));
    case Kind::heartbeats:
      return client_leases_.set_interval(static_cast<Time>(w.a));
    case Kind::old_rows:
      return worker_.set_before_images(w.a != 0);
    case Kind::epoch_step:
      return epoch_steps_.begin(w.number, static_cast<wire::EpochStep>(w.a), w.b, w.time_ms);
    case Kind::peer_step:
      return peer_steps_.begin(w.number, static_cast<wire::EpochStep>(w.a), w.b, w.time_ms);
    case Kind::peer_stored:
      return worker_.clients().on_stored(w.a);
    case Kind::peer_closure:
      return worker_.snapshots().on_closure(w.a, w.closure);
    case Kind::target:
      return worker_.persistence().on_restart_target(w.a);
    case Kind::no_new:
      stopping_ = w.a != 0;
      worker_.set_stopping(stopping_);
      worker_.set_stopping_alone(w.b != 0);
      break;
    case Kind::stored:
      worker_.on_disk(w.a, w.status);
      break;
    case Kind::report_on:
      reported_[static_cast<TableId>(w.a)] = reports_ + 1;
      if (w.b != 0) census_.request(static_cast<TableId>(w.a), reports_ + 1);
      break;
    case Kind::report:  // workers answer at different times, and each answer serves all who still wait
      reports_++;
      std::erase_if(reported_, [&](const auto& table) { return table.second < w.a; });
      census_.forget_before(w.a);
      break;
  }
}

void WorkerPart::take(const wire::Message* m, std::size_t n, env::LinkId link, NodeId from) {
  if (from == 0 && held_requests_.must_hold(now_)) [[unlikely]]
    return hold_requests({m, n}, link);
  for (std::size_t i = 0; i < n; i++) {
    if (i % txn::Worker::kFetchedTogether == 0 && i + 1 < n) worker_.prefetch({m + i, n - i});
    if (m[i].type >= static_cast<std::uint16_t>(wire::Type::move_rows) &&
        m[i].type < static_cast<std::uint16_t>(wire::Type::row_wanted)) {
      if (from != 0) mover_.on_message(now_, m[i], from);
    } else {
      worker_.on_message(m[i], link, from);
    }
  }
}

// ---- the end of a step

void WorkerPart::run() {
  if (!held_requests_.empty()) [[unlikely]]
    release_requests();
  // With a piece of each background job in every step, a round of many small frames would last longer than a lease.
  deferred_ = out_->long_round;
  if (deferred_) {
    worker_.backup().keep_up();
    worker_.surveyor().note_busy_step();
  }
  if (!deferred_ && now_ >= worker_.wake()) worker_.on_time();
  if (!deferred_) mover_.pump(now_);
  if (!deferred_) passes_.pump(now_);
  if (census_.is_busy()) [[unlikely]]
    census_.step(worker_.replicas());
  worker_.end();
  run_loopback();
  epoch_ = std::max(epoch_, worker_.epoch());  // a keeper's round may have ended it
  if (!worker_.roles_settled()) return;
  if (!deferred_) disk_progress();
  if (epoch_steps_.is_open() || peer_steps_.is_open()) epoch_progress();
}

// Handles the messages of worker and mover to themselves until none is left. The others are for other workers.
void WorkerPart::run_loopback() {
  while (!self_.empty()) {
    std::swap(self_, self_swap_);
    self_.clear();
    Bytes payload = self_swap_.view();
    wire::Message run[kRun];
    std::size_t n = 0;
    bool damaged = false;
    while (wire::next_message(payload, &run[n], &damaged)) {
      if (run[n].type == static_cast<std::uint16_t>(wire::Type::execute_reply)) {
        passes_.on_reply(now_, run[n].body);
        continue;
      }
      if (run[n].to != options_.worker) {
        const char* begin = run[n].body.data() - wire::kMessageHeaderBytes;
        others_.raw(Bytes(begin, wire::kMessageHeaderBytes + run[n].body.size()));
        continue;
      }
      if (++n < kRun) continue;
      take(run, n, env::kSelf, options_.node);
      n = 0;
    }
    NDB_CHECK(!damaged);
    take(run, n, env::kSelf, options_.node);
    self_swap_.clear();
    if (!deferred_) mover_.pump(now_);
    worker_.end();
  }
}

void WorkerPart::disk_progress() {
  if (!worker_.persistence().has_disk() || (state_ & kJoined) == 0 || worker_.persistence().disk_failed()) return;
  if (!worker_.persistence().recovered()) {
    if ((state_ & kDamaged) == 0) worker_.recover_some();
    return;
  }
  const bool times_disk = (state_ & kTimesDisk) != 0;
  if (joining_ || times_disk) worker_.persistence().probe_disk(times_disk);
  worker_.persistence().checkpoint_step((state_ & kInSync) != 0 && !epoch_steps_.flushes());
}

void WorkerPart::epoch_progress() {
  if (epoch_steps_.is_open()) epoch_steps_.advance(joining_);
  if (peer_steps_.is_open()) peer_steps_.advance(false);
  if (self_.empty()) return;
  run_loopback();
  epoch_ = std::max(epoch_, worker_.epoch());
}

Time WorkerPart::wake() const {
  if (deferred_ || census_.is_busy()) return now_;
  const bool recovers = worker_.persistence().has_disk() && !worker_.persistence().recovered() &&
                        !worker_.persistence().files_damaged() && !worker_.persistence().disk_failed() &&
                        !worker_.out_of_memory() && (state_ & (kJoined | kDamaged)) == kJoined;
  if (!worker_.roles_settled()) return now_ + txn::Context::kPause;
  if (recovers) return std::max(now_, worker_.persistence().recover_at());
  const Time due = std::min({worker_.wake(), mover_.wake(), passes_.wake()});
  return held_requests_.empty() ? due : std::min(due, held_requests_.wake(now_));
}

// ---- out

PeerStatus WorkerPart::peer_status() const {
  return {worker_.clients().stored_wanted(), peer_steps_.done(), peer_steps_.is_visible(), worker_.catalog().view,
          worker_.snapshots().closure()};
}

[[gnu::flatten]] bool WorkerPart::tell_briefly(Status* s) const {
  s->peer = peer_status();
  return s->oldest_open == worker_.oldest_open() && s->durable_wanted == worker_.durable_wanted() &&
         !worker_.out_of_memory() && !worker_.persistence().disk_failed();
}

[[gnu::flatten]] void WorkerPart::tell_status(Status* s) const {
  s->heard = heard_;
  s->version = version();
  s->oldest_open = worker_.oldest_open();
  s->durable_wanted = worker_.durable_wanted();
  s->filled_epoch = worker_.persistence().filled_epoch();
  s->recovered = worker_.recovered();
  s->restored = s->recovered ? worker_.persistence().restored() : 0;
  s->reach = worker_.persistence().reach();
  s->recovers_to = worker_.persistence().recovers_to();
  s->peer = peer_status();
  s->epoch_done = epoch_steps_.done();
  s->epoch_is_visible = epoch_steps_.is_visible();
  s->fetched_rows = worker_.counters().fetched_rows;
  s->filled = joining_ && s->recovered && worker_.filled();
  if (const Epoch lacked = worker_.persistence().covers_after(); s->filled && lacked > catalog_->durable_epoch) {
    s->durable_wanted = std::max(s->durable_wanted, lacked);
    s->filled = false;
  }
  s->flushed =
      s->filled && worker_.persistence().restores(catalog_->durable_epoch) ? worker_.persistence().flushed_epoch() : 0;
  s->quiet = stopping_ && worker_.quiet();  // otherwise each write would change the status and wake the node
  s->damaged = worker_.persistence().files_damaged();
  s->tail_doubted = worker_.persistence().tail_doubted();
  s->disk_failed = worker_.persistence().disk_failed();
  s->flush_awaited = worker_.persistence().flush_awaited();
  s->data_files_failed = worker_.disk_data().failed();
  s->data_files_stall = worker_.disk_data().in_use() ? worker_.disk_data().stall() : 0;
  s->disk_full = worker_.persistence().disk_full();
  s->redo_runs_out = worker_.persistence().redo_runs_out();
  s->owes_checkpoint = worker_.persistence().owes_checkpoint();
  s->out_of_memory = worker_.out_of_memory();
  if (!worker_.drains().is_idle() || !s->drains.empty()) {
    s->drains = worker_.drains().reports();
    s->drain_notes = worker_.drains().notes();
  }
  s->own_links = own_links_;
  s->peer_links = routes_.direct();
  s->awaited = worker_.awaited();
  if (!s->indexing.empty() || worker_.is_indexing()) s->indexing = worker_.indexing();
}

void WorkerPart::tell_details(Details* d) {
  d->memory_used = worker_.replicas().memory_reported();
  d->memory_total = worker_.replicas().claim().share();
  d->rows = worker_.replicas().primary_rows();
  d->counters = worker_.counters();
  d->disk = worker_.disk_data().report();
  d->syncs = worker_.persistence().sync_times();
  d->unacknowledged_bytes = worker_.unacknowledged_bytes();
  d->feed_lag_ms = worker_.files().feed_lag_ms();
  d->feed_position = worker_.files().feed_position();
  d->recovering = worker_.persistence().recovering(&d->recovered_percent);
  d->longest_step = out_ != nullptr ? out_->longest_step : work::StepTime{};
  d->fills_from.clear();
  d->filled_percent = joining_ ? worker_.filled_percent(&d->fills_from) : 100;
}

// When it has come to another stage; meanwhile together with the details.
void WorkerPart::tell_backup(FromWorker* r) {
  const wire::BackupProgress& now = worker_.backup().progress();
  const bool news = now.stage != backup_.stage || now.attempt != backup_.attempt || now.backup != backup_.backup;
  r->has_backup = news || (r->has_details && now.stage == wire::BackupStage::copying);
  if (r->has_backup) r->backup = backup_ = now;
}

// While a job runs: when something has changed, or the job has entered another phase.
void WorkerPart::tell_job(FromWorker* r) {
  r->has_job = false;
  if (!catalog_ || catalog_->running_job() == nullptr) return;
  const auto key = [](const reorg::JobReport& j) { return std::tuple(j.job, j.phase, j.view); };
  const auto before = key(job_);
  job_.fragments.clear();
  if (!mover_.report(&job_) && key(job_) == before) return;
  r->has_job = true;
  r->job = job_;
}

std::string WorkerPart::fragments_text() const {
  static const char* const roles[] = {"joining", "backup", "takeover", "primary"};
  std::string t;
  for (const auto& [id, report] : reported_) {
    const meta::Table* table = catalog_ ? catalog_->table(id) : nullptr;
    const std::size_t fragments = table == nullptr ? 0 : table->distribution.groups.size();
    for (FragmentId f = 0; f < fragments; f++) {
      const txn::Replica* r = worker_.replica({id, f});
      if (r == nullptr) continue;
      t += fmt::format("fragment.{}.{}={} rows={} checksum={} appended={} committed={} bytes={}", id, f,
                       roles[static_cast<int>(r->role)], r->rows.rows(), r->rows.checksum(), r->appended, r->committed,
                       r->rows.bytes());
      if (r->rows.rows() != 0) t += fmt::format(" slots={} charged={}", r->rows.row_bytes(), r->rows.charged_bytes());
      if (r->rows.disk_bytes() != 0) t += fmt::format(" disk={}", r->rows.disk_bytes());
      t += r->counters.index_uses.words(*r, now_);
      const std::uint64_t surplus = r->rows.rows() - txn::owned_rows(*r, table->distribution);
      t += surplus == 0 ? "\n" : fmt::format(" surplus={}\n", surplus);
    }
  }
  return t;
}

void WorkerPart::tell(FromWorker* r, bool details) {
  tell_status(&r->status);
  tell_job(r);
  passes_.tell(r->passes);
  worker_.surveyor().tell(r->passes);
  const bool asked = reports_ != reports_told_ && !census_.is_busy();
  r->has_details = asked || (details && now_ >= next_details_);
  if (r->has_details) {
    next_details_ = limits::next_beat(now_);
    tell_details(&r->details);
  }
  tell_backup(r);
  if (asked) {
    reports_told_ = reports_;
    r->fragments = fragments_text() + census_.text();
  }
  r->reports = reports_told_;
}

}  // namespace ndb::node
