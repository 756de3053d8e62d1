#include "reorg/mover.h"

#include <algorithm>

#include "base/probe.h"
#include "base/work.h"
#include "store/change.h"
#include "engine/fragment.h"

namespace ndb::reorg {

namespace {
constexpr std::uint64_t kPumpUnits = 4096;      // of work in a step
constexpr Time kRetryFull = 10 * kMillisecond;  // a disk or a checkpoint has to make room first
constexpr std::size_t kCopyBeside = 256;        // rows examined at once beside many clients; only some of them move
constexpr std::size_t kBatchesBeside = 1;       // ranges of all fragments here, in flight beside many clients
constexpr std::size_t kBatchesInIdleTime = 2;   // the same beside few
}  // namespace

void encode(Writer& w, const JobReport& r) {
  w.u64(r.job);
  w.u16(r.node);
  w.u32(r.incarnation);
  w.u8(static_cast<std::uint8_t>(r.phase));
  w.u64(r.view);
  w.u32(static_cast<std::uint32_t>(r.fragments.size()));
  for (const FragmentReport& f : r.fragments) {
    w.u32(f.fragment.table);
    w.u16(f.fragment.fragment);
    w.u8(f.done ? 1 : 0);
    w.u64(f.epoch);
    w.put(f.error);
    w.u64(f.rows);
    w.u8(f.percent);
  }
}
bool decode(Reader& r, JobReport* j) {
  j->job = r.u64();
  j->node = r.u16();
  j->incarnation = r.u32();
  j->phase = static_cast<meta::Phase>(r.u8());
  j->view = r.u64();
  std::uint32_t n = r.u32();
  if (n > limits::kFragmentsTogether) return false;
  for (std::uint32_t i = 0; i < n && !r.bad(); i++) {
    FragmentReport f;
    f.fragment.table = r.u32();
    f.fragment.fragment = r.u16();
    f.done = r.u8() != 0;
    f.epoch = r.u64();
    f.error = r.get<Error>();
    f.rows = r.u64();
    f.percent = r.u8();
    j->fragments.push_back(f);
  }
  return r.done();
}

void Mover::set_catalog(Time now, std::shared_ptr<const meta::Catalog> catalog) {
  if (catalog_ && catalog_->view == catalog->view) {  // neither tables nor their primaries have changed
    catalog_ = std::move(catalog);
    const meta::Job* job = catalog_->running_job();
    if (job != nullptr && job->pace != pace_.wanted()) set_pace();
    return;
  }
  catalog_ = std::move(catalog);
  const meta::Job* job = catalog_->running_job();
  const meta::Table* t = job == nullptr || job->tables.empty() ? nullptr : catalog_->table(job->tables.front());
  if (t == nullptr) {
    stop_tasks();
    tables_.clear();
    job_ = 0;
    phase_ = meta::Phase::none;
    return;
  }
  const bool same = job_ == job->id && view_ == t->distribution.view;
  if (!same) {
    stop_tasks();
    job_ = job->id;
    phase_ = t->distribution.phase;
    view_ = t->distribution.view;
  }
  tables_ = job->tables;  // one that is dropped leaves them in the middle of a phase
  set_pace();
  start_tasks(now);  // also for fragments taken over in the middle of a phase
}

void Mover::set_pace() {
  const meta::Job* job = catalog_->running_job();
  NDB_CHECK(job != nullptr);
  const meta::Pace& pace = job->pace;
  pace_.set(pace, pace.rows_per_s == 0 ? 1 : movers());
  wish(now_);
}

// Workers that have rows to move. They share the job's rate.
std::uint32_t Mover::movers() const {
  std::set<std::pair<NodeId, WorkerId>> all;
  for (const TableId table : tables_) {
    const meta::Distribution& d = catalog_->table(table)->distribution;
    std::vector<bool> moves(d.groups.size());
    for (std::uint16_t b = 0; b < d.map.size(); b++) moves[d.map[b]] = moves[d.map[b]] || d.moves(b);
    for (FragmentId f = 0; f < moves.size(); f++) {
      NodeId node = 0;
      WorkerId worker = 0;
      if (moves[f] && find_primary({table, f}, &node, &worker)) all.emplace(node, worker);
    }
  }
  return static_cast<std::uint32_t>(all.size());
}

void Mover::stop_tasks() {
  for (Task& t : tasks_) {
    if (t.frozen) rows_.freeze(t.from, 0, 0);
    end_batches(t);
  }
  tasks_.clear();
  changed_ = true;
}

void Mover::start_tasks(Time now) {
  using meta::Phase;
  if (phase_ != Phase::copying && phase_ != Phase::deciding && phase_ != Phase::cleaning) return;
  std::erase_if(tasks_, [&](Task& k) {
    if (ours(k.from)) return false;
    end_batches(k);
    return true;
  });
  for (const TableId table : tables_) start_tasks(*catalog_->table(table));
  changed_ = true;
  wish(now);
}

// For the fragments of this table whose primary is here and have no task.
void Mover::start_tasks(const meta::Table& t) {
  const meta::Distribution& d = t.distribution;
  const bool undoing =
      phase_ == meta::Phase::cleaning && d.next == d.map;  // a job is rolled back: copies may be anywhere
  for (FragmentId f = 0; f < d.groups.size(); f++) {
    const FragmentRef from{t.id, f};
    if (!ours(from) || task_of(job_, from) != nullptr) continue;
    std::set<FragmentId> targets;
    for (std::uint16_t b = 0; b < d.map.size(); b++) {
      if (d.map[b] == f && d.moves(b)) targets.insert(d.next[b]);
    }
    Task k;
    k.from = from;
    k.targets.assign(targets.begin(), targets.end());
    k.cursors.resize(targets.size());
    k.done = targets.empty() && !undoing;
    tasks_.push_back(std::move(k));
  }
}

bool Mover::ours(FragmentRef f) const {
  NodeId node = 0;
  WorkerId worker = 0;
  return find_primary(f, &node, &worker) && node == node_ && worker == worker_;
}

bool Mover::find_primary(FragmentRef f, NodeId* node, WorkerId* worker) const {
  *node = catalog_->primary(f);
  const meta::Node* n = catalog_->node(*node);
  if (n == nullptr) return false;
  *worker = catalog_->worker(*n, f.fragment);
  return true;
}

Mover::Task* Mover::task_of(std::uint64_t job, FragmentRef from) {
  if (job != job_) return nullptr;
  for (Task& t : tasks_) {
    if (t.from == from) return &t;
  }
  return nullptr;
}

// False: the next step is not due yet, and the task is retried then.
bool Mover::may_take_batch(Task& t) {
  const std::size_t most = pace_.has_idle_time() ? kBatchesInIdleTime : kBatchesBeside;
  if (pace_.beside_clients() && under_way() >= most) return false;  // an answer wakes the mover
  const Time due = pace_.due();
  if (due == kNever) return false;  // the catalog that changes the pace wakes it
  if (now_ < due) {
    t.retry = due;
    wish(t.retry);
    return false;
  }
  pace_.began();
  return true;
}

// The batches of a range have consecutive numbers.
std::size_t Mover::Task::ranges() const {
  std::size_t n = 0;
  std::uint32_t last = 0;
  for (const auto& [number, b] : batches) {
    if (b.hold == 0 || b.hold != last) n++;
    last = b.hold;
  }
  return n;
}

std::size_t Mover::under_way() const {
  std::size_t n = 0;
  for (const Task& t : tasks_) n += t.ranges();
  return n;
}

void Mover::pump(Time now) {
  now_ = now;
  pace_.look(now, rows_, job_ != 0);
  wake_ = kNever;
  work::Doing doing("moving rows");
  const std::uint64_t begun = work::meter.units;
  for (Task& t : tasks_) {
    if (work::meter.units - begun > kPumpUnits) return wish(now);  // the others' turn comes in the next step
    if (t.done || t.error != Error::ok) continue;
    if (t.retry > now) {
      wish(t.retry);
      continue;
    }
    if (!rows_.is_primary(t.from)) {
      t.retry = now + kRetry;
      wish(t.retry);
      continue;
    }
    switch (phase_) {
      case meta::Phase::copying:
        pump_copy(now, t);
        break;
      case meta::Phase::deciding:
        pump_verify(now, t);
        break;
      case meta::Phase::cleaning:
        pump_clean(now, t);
        break;
      default:
        break;
    }
  }
}

void Mover::finish(Task& t) {
  NDB_CHECK(!t.done);
  NDB_CHECK(t.batches.empty());
  NDB_CHECK(t.waiting == 0);
  t.done = true;
  t.epoch = rows_.epoch();
  changed_ = true;
}

// ---- copying

void Mover::send_batch(Task& t, std::uint32_t hold, std::uint64_t start, FragmentId to, std::uint32_t rows,
                       Bytes changes) {
  const std::uint64_t number = next_batch_++;
  if (!send(t, number, t.batches[number] = {to, 0, hold, start, rows, t.rows_max}, changes))
    fail_batch(t, number, now_ + kRetry);
}

// False: the new fragment has no primary, or it is out of reach.
bool Mover::send(const Task& t, std::uint64_t number, Batch& b, Bytes changes) {
  NDB_CHECK(phase_ == meta::Phase::copying || phase_ == meta::Phase::cleaning);
  NodeId node = 0;
  WorkerId worker = 0;
  if (!find_primary({t.from.table, b.to}, &node, &worker) || !sender_.reachable(node)) return false;
  b.node = node;
  const MoveContent content = phase_ == meta::Phase::cleaning ? kMoveOutcomes : kMoveViewAndRows;
  Writer& w = sender_.to(node);
  const std::size_t at = wire::begin_message(w, wire::Type::move_rows, worker, worker_);
  w.put(MoveMessage{job_, number, t.from.table, t.from.fragment, b.to, Error::ok, content, 0});
  if (content == kMoveViewAndRows) w.u64(catalog_->view);
  w.raw(changes);
  wire::end_message(w, at);
  return true;
}

// Sends an empty batch for each one that is in doubt. False: that is not possible yet.
bool Mover::settle_doubts(Task& t) {
  for (auto& [number, b] : t.batches) {
    if (b.node != 0 || send(t, number, b, {})) continue;
    t.retry = now_ + kRetry;
    wish(t.retry);
    return false;
  }
  return true;
}

// The rows of a range stay locked until its last batch has ended.
void Mover::end_batch(Task& t, std::uint64_t number) {
  const std::uint32_t hold = t.batches.at(number).hold;
  const auto after = t.batches.erase(t.batches.find(number));
  if (after != t.batches.end() && after->second.hold == hold) return;
  if (after != t.batches.begin() && std::prev(after)->second.hold == hold) return;
  rows_.release(hold);
}

void Mover::end_batches(Task& t) {
  while (!t.batches.empty()) end_batch(t, t.batches.begin()->first);
}

// Its target goes back to where the batch began. Later rows are copied again, which does no harm.
void Mover::fail_batch(Task& t, std::uint64_t number, Time retry) {
  const auto i = t.batches.find(number);
  if (i == t.batches.end()) return;
  const auto target = std::ranges::lower_bound(t.targets, i->second.to) - t.targets.begin();
  std::uint64_t& cursor = t.cursors.at(static_cast<std::size_t>(target));
  const std::uint64_t start = i->second.start;
  const bool scans = phase_ == meta::Phase::copying && cursor != store::kScanEnd;
  // A scan that has begun again may visit the hashes in another order (store/scan_cursor.h).
  cursor = scans && cursor >> 32 != start >> 32 ? 0 : std::min(cursor, start);
  end_batch(t, number);
  t.retry = retry;
  wish(retry);
}

// Gives each of takers_ its rows of the range in scratch_.
void Mover::send_range(Task& t, const Taken& taken, std::uint64_t start) {
  NDB_CHECK(taken.hold != 0);
  if (takers_.size() == 1) return send_batch(t, taken.hold, start, takers_.front(), taken.rows, scratch_.view());
  const meta::BucketMap& next = catalog_->table(t.from.table)->distribution.next;
  parts_.resize(std::max(parts_.size(), takers_.size()));
  std::vector<std::uint32_t> rows(takers_.size());
  Bytes rest = scratch_.view();
  for (store::ChangeView c; next_change(rest, &c);) {
    const auto taker = std::ranges::lower_bound(takers_, next[meta::bucket_of(c.head.hash)]);
    const auto k = static_cast<std::size_t>(taker - takers_.begin());
    if (rows.at(k)++ == 0) parts_[k].clear();
    parts_[k].put(c.head);
    parts_[k].raw(c.image);
  }
  std::vector<std::uint64_t> unsent;  // they end last, or the first one would unlock the rows of the others
  for (std::size_t k = 0; k < takers_.size(); k++) {
    if (rows[k] == 0) continue;
    const std::uint64_t number = next_batch_++;
    Batch& batch = t.batches[number] = {takers_[k], 0, taken.hold, start, rows[k], t.rows_max};
    if (!send(t, number, batch, parts_[k].view())) unsent.push_back(number);
  }
  for (const std::uint64_t number : unsent) fail_batch(t, number, now_ + kRetry);
}

void Mover::pump_copy(Time now, Task& t) {
  NDB_CHECK(!t.targets.empty());
  if (!settle_doubts(t)) return;
  const std::uint64_t begun = work::meter.units;
  std::uint64_t start = std::ranges::min(t.cursors);
  while (start != store::kScanEnd && t.ranges() < kBatchesMax && t.waiting < kWaitingRowsMax) {
    if (work::meter.units - begun > kPumpUnits) return wish(now);
    if (!may_take_batch(t)) return;
    scratch_.clear();
    takers_.clear();
    for (std::size_t k = 0; k < t.targets.size(); k++) {
      if (t.cursors[k] == start) takers_.push_back(t.targets[k]);
    }
    const std::size_t rows = pace_.rows(kBatchRows, pace_.has_idle_time() ? kBatchRows : kCopyBeside);
    const Taken taken = rows_.take(t.from, takers_, start, std::min(t.rows_max, rows), scratch_);
    pace_.moved(taken.rows);
    t.waiting += taken.waiting;
    if (taken.again) return wish(t.retry = now + kRetry);
    std::ranges::replace(t.cursors, start, taken.next);
    if (taken.rows > 0) send_range(t, taken, start);
    if (t.retry > now) return;
    start = std::ranges::min(t.cursors);
  }
  if (start == store::kScanEnd && t.batches.empty() && t.waiting == 0) finish(t);
}

// A row that a transaction had held. It may have been changed, moved or removed since.
void Mover::on_row_locked(FragmentRef from, std::uint32_t hold, bool ok, Bytes image, Bytes key, std::uint64_t hash) {
  Task* t = task_of(job_, from);
  if (t == nullptr || phase_ != meta::Phase::copying || t->waiting == 0) {
    if (ok) rows_.release(hold);
    return;
  }
  t->waiting--;
  wish(0);
  if (!ok) {       // time-out: wait for the lock again
    t->waiting++;  // before: the answer may come at once
    if (!rows_.is_primary(from) || !rows_.lock_again(from, key, hash)) {
      t->waiting--;
      std::ranges::fill(t->cursors, 0);
    }
    return;
  }
  if (image.empty()) {
    rows_.release(hold);
    return;
  }
  const meta::Distribution& d = catalog_->table(from.table)->distribution;
  scratch_.clear();
  scratch_.put(store::Change{store::ChangeKind::put, 0, 0, static_cast<std::uint32_t>(image.size()), hash});
  scratch_.raw(image);
  send_batch(*t, hold, 0, d.next[meta::bucket_of(hash)], 1, scratch_.view());
}

// Rows are taken from the primary of their fragment only. Its predecessor's locks on them ended with its office, and
// its batches may arrive late: a cut holds them back until others have changed the rows. Either side may
// even have lost its office and regained it since.
bool Mover::expects(const MoveMessage& w, NodeId from, View sent_in) const {
  const meta::Phase wanted = w.content == kMoveOutcomes ? meta::Phase::cleaning : meta::Phase::copying;
  if (w.job != job_ || phase_ != wanted || catalog_->primary({w.table, w.from}) != from) return false;
  const auto unchanged = [&](FragmentId f) {
    const meta::Group* group = catalog_->group(catalog_->home({w.table, f}));
    return group != nullptr && group->view <= sent_in;
  };
  return unchanged(w.from) && unchanged(w.to);
}

void Mover::on_move_rows(const wire::Message& m, NodeId from) {
  if (m.body.size() < sizeof(MoveMessage)) return;
  auto w = load<MoveMessage>(m.body.data());
  Bytes changes = m.body.substr(sizeof w);
  View sent_in = UINT64_MAX;
  if (w.content != kMoveOutcomes) {
    if (w.content != kMoveViewAndRows || changes.size() < sizeof sent_in) return;
    sent_in = load<View>(changes.data());
    changes.remove_prefix(sizeof sent_in);
  }
  Error e = expects(w, from, sent_in) ? Error::ok : Error::not_ready;
  if (e == Error::ok && w.content != kMoveOutcomes && pace_.has_met_clients())
    e = rows_.check_headroom({w.table, w.to}, changes.size());
  const std::uint64_t tag = next_tag_++;
  if (e == Error::ok) {
    incoming_[tag] = {from, m.from, w};
    const FragmentRef to{w.table, w.to};
    e = w.content == kMoveOutcomes ? rows_.put_outcomes(to, changes, tag) : rows_.put(to, changes, tag);
    if (e == Error::bad_row_image && catalog_->view < sent_in) e = Error::not_ready;  // a column may be wider by now
  }
  if (e == Error::ok) return;
  incoming_.erase(tag);
  w.error = e;
  w.busy = pace_.busy();
  if (!sender_.reachable(from)) return;
  Writer& out = sender_.to(from);
  std::size_t at = wire::begin_message(out, wire::Type::move_ack, m.from, worker_);
  out.put(w);
  wire::end_message(out, at);
}

void Mover::on_row_moved(FragmentRef, std::uint64_t tag, bool ok) {
  auto i = incoming_.find(tag);
  if (i == incoming_.end()) return;
  Incoming in = i->second;
  incoming_.erase(i);
  if (!sender_.reachable(in.node)) return;
  in.word.error = ok ? Error::ok : Error::node_failure;
  in.word.busy = pace_.busy();
  Writer& out = sender_.to(in.node);
  std::size_t at = wire::begin_message(out, wire::Type::move_ack, in.worker, worker_);
  out.put(in.word);
  wire::end_message(out, at);
}

void Mover::on_move_ack(Time now, const wire::Message& m) {
  if (m.body.size() < sizeof(MoveMessage)) return;
  auto w = load<MoveMessage>(m.body.data());
  Task* t = task_of(w.job, {w.table, w.from});
  if (t == nullptr) return;
  auto i = t->batches.find(w.batch);
  if (i == t->batches.end()) return;
  pace_.receiver_is(w.busy);
  if (w.error == Error::ok && !i->second.in_doubt) {
    t->rows += i->second.rows;
    end_batch(*t, w.batch);
    changed_ = true;
    wish(now);
    return;
  }
  const std::size_t fewer = std::min<std::size_t>(i->second.rows, i->second.limit) / 2;
  if (w.error == Error::txn_too_large && fewer != 0) {
    NDB_PROBE("reorg.batch_too_large");
    t->rows_max = std::min(t->rows_max, fewer);
  } else if (w.error != Error::ok && !is_temporary(w.error) && phase_ == meta::Phase::copying) {
    t->error = w.error;  // in a later phase, the job can only go forward
  }
  const Time retry = now + (w.error == Error::redo_full ? kRetryFull : kRetry);
  if (i->second.in_doubt && w.error != Error::ok) {  // this node may not be the primary, so it proves nothing
    i->second.node = 0;
    wish(t->retry = retry);
  } else {
    fail_batch(*t, w.batch, retry);
  }
  changed_ = true;
}

// Batches on a link that is gone may still arrive, but not after anything that is sent from now on.
void Mover::node_down(NodeId node) {
  for (Task& t : tasks_) {
    std::vector<std::uint64_t> lost;
    for (auto& [number, b] : t.batches) {
      if (b.node != node) continue;
      if (phase_ != meta::Phase::copying) lost.push_back(number);
      if (phase_ == meta::Phase::copying) NDB_PROBE("reorg.batch_in_doubt");
      b.in_doubt = true;
      b.node = 0;
      wish(0);
    }
    for (std::uint64_t n : lost) fail_batch(t, n, 0);
    if (!t.asked.empty()) {
      t.asked.clear();  // deciding: ask again
      wish(0);
    }
  }
  std::erase_if(incoming_, [&](const auto& i) { return i.second.node == node; });
}

// ---- messages and reports

bool Mover::on_message(Time now, const wire::Message& m, NodeId from) {
  switch (static_cast<wire::Type>(m.type)) {
    case wire::Type::move_rows:
      on_move_rows(m, from);
      return true;
    case wire::Type::move_ack:
      on_move_ack(now, m);
      return true;
    case wire::Type::sums_request:
      on_sums_request(m, from);
      return true;
    case wire::Type::sums_reply:
      on_sums_reply(now, m);
      return true;
    default:
      return false;
  }
}

bool Mover::report(JobReport* r) {
  r->job = job_;
  r->phase = phase_;
  r->view = view_;
  for (const Task& t : tasks_) {
    FragmentReport f;
    f.fragment = t.from;
    f.done = t.done;
    f.epoch = t.epoch;
    f.error = t.error;
    f.rows = t.rows;
    if (t.done) {
      f.percent = 100;
    } else if (phase_ == meta::Phase::deciding) {
      f.percent = static_cast<std::uint8_t>(t.lo * 100u / limits::kBuckets);
    } else {
      const std::uint64_t cursor = phase_ == meta::Phase::copying ? std::ranges::min(t.cursors) : t.cursor;
      const std::uint64_t percent = store::scan_progress(cursor) * 100 / store::scan_progress(store::kScanEnd);
      f.percent = static_cast<std::uint8_t>(std::min<std::uint64_t>(99, percent));
    }
    r->fragments.push_back(f);
  }
  bool c = changed_;
  changed_ = false;
  return c;
}

}  // namespace ndb::reorg
