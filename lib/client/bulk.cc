// Batches and scans of the blocking API.
#include <algorithm>

#include "base/hash.h"
#include "client/cluster.h"
#include "client/core.h"
#include "client/own_node_id.h"
#include "client/reads/table_lock_wait.h"
#include "client/replaced_columns.h"
#include "client/side_table.h"

namespace ndb::client {

namespace {
constexpr std::size_t kBatchInFlight = 256;
constexpr std::size_t kBatchGroup = 64;                          // operations that are handed to the machine together
constexpr std::size_t kBatchUndoableMax = std::size_t{1} << 20;  // then it waits for the disks, to bound its memory
}  // namespace

struct Batch::State {
  std::shared_ptr<detail::Core> core;
  struct One {
    wire::Op op;
    TableId table;
    std::uint64_t hash, row;        // of the partition key, and of the whole key
    std::size_t key, payload, end;  // offsets in bytes
    std::uint64_t number;
  };
  std::vector<One> waiting;
  Writer bytes;  // of the waiting ones
  struct Sent {
    Handle handle;
    TableId table;
    std::uint64_t row, number;
  };
  std::vector<Sent> flying;
  std::vector<Failed> failed;
  std::uint64_t committed = 0;
  std::vector<std::uint64_t> undoable;  // the numbers of those that may not be on disk yet
  View undoable_since = 0;              // a restart after this view may have undone them
  Writer key, payload;
  Intent intent = Intent::write;

  // REQUIRES: the machine may be touched.
  void take_answers() {
    for (std::size_t i = 0; i < flying.size();) {
      detail::Answer& a = core->answer(flying[i].handle);
      if (!a.ready) {
        i++;
        continue;
      }
      a.ready = false;
      if (a.state == wire::TxnState::committed && a.error == Error::ok) {
        committed++;
        undoable_since = undoable.empty() ? a.view : std::min(undoable_since, a.view);
        undoable.push_back(flying[i].number);
      } else {
        failed.push_back({flying[i].number, a.error == Error::ok ? Error::txn_aborted : a.error});
      }
      core->machine().release(flying[i].handle);
      core->batched--;
      flying[i] = flying.back();
      flying.pop_back();
    }
  }
  // True: they must not be left in flight, because this thread may turn to something else. Only this batch can free its
  // slots, which may be scarce; and rules need a second message, until which the row is locked.
  bool send_waiting() {
    std::size_t sent = 0;
    bool urgent = false;
    core->with([&](ClientMachine& m) {
      take_answers();
      while (sent < waiting.size() && flying.size() < kBatchInFlight) {
        const One& o = waiting[sent];
        const auto same_row = [&](const Sent& s) { return s.row == o.row && s.table == o.table; };
        if (std::ranges::any_of(flying, same_row)) break;  // it could overtake that one
        const Handle h = m.open(0, intent);
        if (h == kNoHandle) break;
        if (m.acts_for_sql_server()) core->name_user(m.user(h));
        Bytes all = bytes.view();
        m.add(h, o.op, o.table, o.hash, all.substr(o.key, o.payload - o.key), all.substr(o.payload, o.end - o.payload));
        core->answer(h).ready = false;
        m.send(h, wire::kCommit);
        flying.push_back({h, o.table, o.row, o.number});
        const meta::Table* t = m.catalog()->table(o.table);
        urgent = urgent || (t != nullptr && t->has_rules());
        sent++;
      }
      urgent = (core->batched += sent) > m.options().slots / 2 || urgent;
    });
    waiting.erase(waiting.begin(), waiting.begin() + static_cast<std::ptrdiff_t>(sent));
    if (waiting.empty()) bytes.clear();
    return urgent;
  }
  // Waits until no operation is queued and at most `most` are in flight.
  void drain(std::size_t most) {
    while (true) {
      if (send_waiting()) most = 0;
      if (waiting.empty() && flying.size() <= most) return;
      core->wait(
          flying.empty() ? core->now() + limits::kClientBackOffMin : kNever,  // then others hold all slots
          [&] { return std::ranges::any_of(flying, [&](const Sent& s) { return core->answer(s.handle).ready; }); });
    }
  }
  void await_disks() {
    drain(0);
    if (!undoable.empty() && Cluster(core).wait_for_seen_commits(undoable_since)) {
      for (const std::uint64_t number : undoable) failed.push_back({number, Error::outcome_unknown});
      committed -= undoable.size();
    }
    undoable.clear();
  }
};

Batch::Batch(std::shared_ptr<detail::Core> core) : state_(std::make_unique<State>()) { state_->core = std::move(core); }
Batch::Batch(Batch&&) noexcept = default;
Batch::~Batch() {
  if (state_) detail::unless_broken([&] { state_->drain(0); });
}

void Batch::add(wire::Op op, const Table& t, Bytes key, Bytes payload, std::uint64_t number) {
  State& s = *state_;
  if (t.refuses(op) || !t.shape().valid_key(key)) {
    s.failed.push_back({number, t.refuses(op) ? Error::server_rule : Error::bad_row_image});
    return;
  }
  if (s.waiting.empty()) {  // once for each group, since it takes the connection's lock
    Failure outdated;
    s.core->with([&](ClientMachine& m) { outdated = check_replaced_columns(t, m); });
    if (outdated) return s.failed.push_back({number, outdated.error});
  }
  const std::uint64_t hash = t.shape().hash(key);
  State::One o{op, t.id(), hash, t.shape().key_is_collated() ? hash : block_hash(key), s.bytes.size(), 0, 0, number};
  s.bytes.raw(key);
  o.payload = s.bytes.size();
  s.bytes.raw(payload);
  o.end = s.bytes.size();
  s.waiting.push_back(o);
  if (s.waiting.size() >= kBatchGroup) s.drain(kBatchInFlight - kBatchGroup);
  if (s.undoable.size() >= kBatchUndoableMax) s.await_disks();
}

void Batch::change(wire::Op op, const Table& t, Values row, std::uint64_t number) {
  State& s = *state_;
  s.payload.clear();
  Cluster cluster(s.core);
  if (Error e = SideTable(cluster, t).encode(row, true, s.payload, nullptr).error; e != Error::ok) {
    s.failed.push_back({number, e});
    return;
  }
  if (op == wire::Op::write && SideTable(cluster, t).numbers_key(row)) op = wire::Op::insert;
  store::KeyBuffer buffer;
  add(op, t, t.shape().key_of(s.payload.view(), buffer), s.payload.view(), number);
}

void Batch::insert(const Table& t, Values row, std::uint64_t number) { change(wire::Op::insert, t, row, number); }
void Batch::write(const Table& t, Values row, std::uint64_t number) { change(wire::Op::write, t, row, number); }

void Batch::update(const Table& t, Values key, Changes changes, std::uint64_t number) {
  State& s = *state_;
  s.key.clear();
  s.payload.clear();
  Error e = t.shape().encode_key(key, s.key);
  Cluster cluster(s.core);
  if (e == Error::ok) e = SideTable(cluster, t).encode_patch(changes, s.payload, nullptr).error;
  if (e != Error::ok)
    s.failed.push_back({number, e});
  else
    add(wire::Op::update, t, s.key.view(), s.payload.view(), number);
}

void Batch::remove(const Table& t, Values key, std::uint64_t number) {
  State& s = *state_;
  s.key.clear();
  if (Error e = t.shape().encode_key(key, s.key); e != Error::ok)
    s.failed.push_back({number, e});
  else
    add(wire::Op::remove, t, s.key.view(), {}, number);
}

void Batch::check_foreign_keys(bool on) {
  state_->drain(0);
  state_->intent = on ? Intent::write : Intent::without_foreign_keys;
}

std::vector<Batch::Failed> Batch::finish(bool durable) {
  state_->drain(0);
  if (durable) state_->await_disks();
  state_->undoable.clear();
  return std::move(state_->failed);
}

std::uint64_t Batch::committed() const { return state_->committed; }

Scan::Scan(Scan&& o) noexcept { *this = std::move(o); }
Scan& Scan::operator=(Scan&& o) noexcept {
  std::swap(core_, o.core_);
  std::swap(snapshot_, o.snapshot_);
  std::swap(table_, o.table_);
  std::swap(scan_, o.scan_);
  std::swap(rows_, o.rows_);
  std::swap(at_, o.at_);
  std::swap(temporary_, o.temporary_);
  return *this;
}
Scan::~Scan() {
  if (core_ && scan_ != kNoScan) {
    detail::unless_broken([&] { core_->with([&](ClientMachine& m) { m.scans().close(scan_); }); });
  }
}

void Scan::keep_going() { core_->poll(); }

Result<bool> Scan::next(Bytes* image) {
  while (rows_.size() - at_ < sizeof(std::uint32_t)) {
    if (core_ == nullptr) return {Error::txn_aborted, "the scan has not begun"};
    Result<bool> more = detail::read_when_unlocked(*core_, Cluster(core_), [&] { return await_batch(); });
    // No new snapshot would help its owner.
    const bool is_outdated = snapshot_ != nullptr && more.error() == Error::snapshot_table_changed;
    if (is_outdated && Cluster(core_).catalog()->table(table_) == nullptr) more = Error::no_such_table;
    temporary_ = !more && is_temporary(more.error());
    if (more && !*more) snapshot_.reset();
    if (!more || !*more) return more;
  }
  const std::uint32_t n = load<std::uint32_t>(rows_.data() + at_);
  if (rows_.size() - at_ - sizeof n < n) return Failure{Error::bad_message, {}};
  *image = Bytes(rows_).substr(at_ + sizeof n, n);
  at_ += sizeof n + n;
  return true;
}

// Fills rows_. False: the scan has finished.
Result<bool> Scan::await_batch() {
  Result<bool> more = Failure{Error::cancelled, "interrupted"};
  bool has_waited = false;
  const auto has_outcome = [&] {
    Scans& scans = core_->machine().scans();
    Bytes rows;
    std::uint32_t count = 0;
    if (scans.batch(scan_, &rows, &count)) {  // at once: another thread may step the machine, which discards batches
      rows_.assign(rows);
      at_ = 0;
      scans.drop(scan_);
      more = true;
    } else if (scans.state(scan_) == ScanState::finished) {
      more = false;
    } else if (scans.state(scan_) == ScanState::failed) {
      const ClientMachine& m = core_->machine();
      more = blame_node_id({scans.error(scan_), {}}, m.catalog().get(), m.options().node, m.trouble());
    } else if (scans.take_refusal(scan_)) {
      more = Error::lock_timeout;
    } else {
      if (!std::exchange(has_waited, true)) core_->scan_waits++;
      return false;
    }
    return true;
  };
  core_->exchange([](ClientMachine&) {}, true, has_outcome);
  if (more && *more) core_->with([](ClientMachine&) {});  // the next one is in flight meanwhile
  return more;
}

}  // namespace ndb::client
