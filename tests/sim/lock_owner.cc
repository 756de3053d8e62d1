#include "lock_owner.h"

#include "alteration.h"
#include "base/text.h"
#include "meta/apply/apply_rules.h"
#include "meta/names.h"

namespace ndb::simtest {

client::ScanState TableScan::step(client::ClientMachine& m, TableId table) {
  if (scan_ == client::kNoScan) {
    rows.clear();
    scan_ = m.scans().open(table, {});
  }
  Bytes batch;
  for (std::uint32_t n = 0; m.scans().batch(scan_, &batch, &n); m.scans().drop(scan_)) {
    for (Reader r(batch); r.left() > 0;) rows.emplace(r.bytes32());
  }
  const client::ScanState state = m.scans().state(scan_);
  if (state != client::ScanState::running) m.scans().close(std::exchange(scan_, client::kNoScan));
  return state;
}

std::shared_ptr<const meta::Catalog> current_catalog(ClusterRun& run) {
  const auto c = run.cluster.newest();
  return c->version >= run.cluster.metadata().newest() ? c : nullptr;
}

bool surely_holds(ClusterRun& run, meta::TableLockId id) {
  const auto c = current_catalog(run);
  return c && c->locks.contains(id) && !c->locks.at(id).ended;
}

Time LockOwner::act(Time now, client::ClientMachine& m) {
  now_ = now;
  if (!m.catalog() || (run_.quiet && !busy())) return run_.quiet ? kNever : now + 10 * kMillisecond;
  if (now >= next_refresh_) {  // an owner has to use its connection to hear of nodes that join
    m.refresh();
    next_refresh_ = now + (stage_ == Stage::finding_table || stage_ == Stage::finding_copy ? 10 : 500) * kMillisecond;
  }
  advance(m);
  return std::min(now + 5 * kMillisecond, request_ ? std::max(request_->wake(), now + kMicrosecond) : kNever);
}

void LockOwner::enter(Stage stage, Time until) {
  stage_ = stage;
  until_ = until;
  answer_.reset();
  if (stage == Stage::finding_table || stage == Stage::finding_copy) next_refresh_ = 0;
}

void LockOwner::advance(client::ClientMachine& m) {
  switch (stage_) {
    case Stage::idle:
      return now_ < until_ ? void() : lock(m);
    case Stage::locking:
    case Stage::unlocking:
      return await_lock(m);
    case Stage::finding_table:
      return find_table(m);
    case Stage::reading:
    case Stage::reading_again:
      return read(m);
    case Stage::holding:
      return now_ < until_ || keeps_lock_ ? void() : enter(Stage::reading_again);
    case Stage::writing_interim_row:
      if (answer_ && now_ >= until_) *answer_ == Error::ok ? rewrite(m, wire::Op::remove) : unlock();
      return;
    case Stage::removing_interim_row:
      if (answer_ == Error::ok && surely_holds(run_, id_)) has_rewritten();
      return answer_ ? unlock() : void();
    case Stage::creating_copy:
      if (answer_) *answer_ == Error::ok ? enter(Stage::finding_copy, now_ + 3 * kSecond) : unlock();
      return;
    case Stage::finding_copy:
      return find_copy(m);
    case Stage::filling_copy:
      if (answer_) *answer_ == Error::ok ? fill_copy(m) : unlock();
      return;
    case Stage::copying_partner:
      if (answer_) *answer_ == Error::ok ? exchange() : unlock();
      return;
    case Stage::exchanging:
      return answer_ || now_ >= until_ ? unlock() : void();
  }
}

void LockOwner::lock(client::ClientMachine& m) {
  const std::optional<meta::LockedTable> chosen = choose(*m.catalog());
  if (!chosen) return enter(Stage::idle, within_ms(300));
  locked_ = *chosen;
  id_ = prng_.next() | 1;
  run_.world.remark(fmt::format("lock {} on {} in mode {}", hex(id_), locked_.name, static_cast<int>(locked_.mode)));
  std::vector tables{locked_};
  rewrites_ = locked_.mode == meta::TableLockMode::write && chooses_rewrite();
  if (rewrites_) tables.push_back({locked_.name, meta::TableLockMode::alter});
  partner_ = locked_.mode == meta::TableLockMode::alter ? choose_partner() : "";
  if (!partner_.empty()) tables.insert(tables.begin(), {partner_, meta::TableLockMode::alter});
  const bool may_be_global =
      locked_.mode == meta::TableLockMode::read && m.catalog()->feature_level >= meta::kLevelWithGlobalLocks;
  if (may_be_global && chooses_global_lock()) tables = {meta::kSpareServers};
  request_.emplace(id_, std::move(tables));
  enter(Stage::locking, within_ms(prng_.chance(0.1) ? 10 : 6000));
}

void LockOwner::await_lock(client::ClientMachine& m) {
  const std::optional<Failure> outcome = request_->step(m, now_);
  if (!outcome && now_ < until_) return;
  request_->cancel(m);
  request_.reset();
  const Error e = outcome ? outcome->error : Error::cancelled;
  const bool may_fail = e == Error::cancelled || e == Error::lease_expired || e == Error::no_such_table;
  if (e != Error::ok && !(may_fail && stage_ == Stage::locking))
    return run_.world.fail("a request about a lock fails: " + outcome->sentence());
  if (stage_ == Stage::unlocking) {
    if (surely_holds(run_, id_)) run_.world.fail("a lock holds after its end was acknowledged");
    return enter(Stage::idle, within_ms(1500));
  }
  if (e != Error::ok) return unlock();
  run_.world.remark("lock " + hex(id_) + " is granted");
  granted(id_);
  enter(Stage::finding_table, now_ + 3 * kSecond);
}

// Only a catalog that has the lock has the definition that stays.
void LockOwner::find_table(client::ClientMachine& m) {
  const auto c = m.catalog();
  if (!c->locks.contains(id_) || c->locks.at(id_).ended) return now_ < until_ ? void() : unlock();
  table_ = c->tables.at(c->table(locked_.name)->id);
  enter(Stage::reading);
}

void LockOwner::read(client::ClientMachine& m) {
  const client::ScanState state = scan_.step(m, table_->id);
  if (state != client::ScanState::finished) return state == client::ScanState::running ? void() : unlock();
  const bool has_lasted = surely_holds(run_, id_);
  if (has_lasted) has_read(*table_, scan_.rows);
  if (stage_ == Stage::reading) {
    rows_ = scan_.rows;
    return enter(Stage::holding, within_ms(prng_.chance(0.5) ? 20 : 400));
  }
  if (has_lasted && scan_.rows != rows_) run_.world.fail("the rows have changed under lock " + hex(id_));
  if (rewrites_) return rewrite(m, wire::Op::write);
  locked_.mode == meta::TableLockMode::alter ? create_copy() : unlock();
}

void LockOwner::rewrite(client::ClientMachine& m, wire::Op op) {
  if (m.catalog()->table(table_->id) == nullptr) return unlock();
  const bool writes = op == wire::Op::write;
  if (writes) interim_row_ = interim_row(*table_);
  const store::RowShape shape = *store::RowShape::make(*table_);
  store::KeyBuffer buffer;
  const Bytes key = shape.key_of(interim_row_, buffer);
  const client::Handle h = m.open();
  m.add(h, op, table_->id, shape.hash(key), key, writes ? Bytes(interim_row_) : Bytes());
  m.send(h, writes ? wire::kCommit : wire::kCommit | wire::kDurable);
  enter(writes ? Stage::writing_interim_row : Stage::removing_interim_row, within_ms(300));
}

// The comment tells it from the copy of a later lock.
void LockOwner::create_copy() {
  result_ = redefine(*table_);
  result_.comment = hex(id_);
  meta::Table copy = result_;
  place(&copy, table_->database, std::string(own_name(*table_)) + std::string(meta::kCopySuffix));
  copy.foreign.clear();
  enter(Stage::creating_copy);
  order("ndb create table", {}, copy, [](Error) {});
}

void LockOwner::find_copy(client::ClientMachine& m) {
  const meta::Table* copy = m.catalog()->table(copy_name(*table_));
  if (copy == nullptr || copy->comment != hex(id_)) return now_ < until_ ? void() : unlock();
  copy_ = m.catalog()->tables.at(copy->id);
  fill_copy(m);
}

// No part waits for the disks.
void LockOwner::fill_copy(client::ClientMachine& m) {
  if (m.catalog()->table(copy_->id) == nullptr || prng_.chance(0.02)) return unlock();
  if (rows_.empty()) return partner_.empty() ? exchange() : copy_partner(m);
  const store::RowShape shape = *store::RowShape::make(*copy_);
  const client::Handle h = m.open();
  for (std::uint64_t n = prng_.between(1, 30); n > 0 && !rows_.empty(); n--) {
    const std::string image = convert(*table_, *copy_, rows_.extract(rows_.begin()).value());
    store::KeyBuffer buffer;
    const Bytes key = shape.key_of(image, buffer);
    m.add(h, wire::Op::write, copy_->id, shape.hash(key), key, image);
  }
  m.send(h, wire::kCommit);
  enter(Stage::filling_copy);
}

void LockOwner::answered(Time, const client::RequestResult& r, client::ClientMachine& m) {
  answer_ = r.state == wire::TxnState::committed ? Error::ok : Error::txn_aborted;
  m.release(r.handle);
}

void LockOwner::copy_partner(client::ClientMachine& m) {
  result_ = meta::rules::as_defined(*m.catalog()->table(partner_));
  meta::Table copy = result_;
  copy.name = copy_name(result_);
  enter(Stage::copying_partner);
  order("ndb create table", {}, copy, [](Error) {});
}

// Sometimes the lock ends while the exchange is under way.
void LockOwner::exchange() {
  enter(Stage::exchanging, prng_.chance(0.15) ? within_ms(100) : kNever);
  const std::string& first = partner_.empty() ? table_->name : partner_;
  order("ndb exchange table", {{"from", first}}, result_, [this, old = table_, copy = copy_](Error e) {
    exchanges_ += e == Error::ok;
    const auto c = current_catalog(run_);
    if (!c) return;
    if (e == Error::ok && c->table(old->id) != nullptr) run_.world.fail("a table stays after its exchange");
    if (e == Error::lease_expired && c->table(copy->id) != nullptr && !is_copy(*c->table(copy->id)))
      run_.world.fail("a copy has replaced its table, although the exchange was refused");
  });
}

void LockOwner::unlock() {
  request_.emplace(id_, std::vector<meta::LockedTable>());
  enter(Stage::unlocking);
}

// The operator delivers it even if this client dies.
void LockOwner::order(std::string command, text::Keys keys, const meta::Table& t, std::function<void(Error)> check) {
  keys.emplace_back("lock", hex(id_));
  const auto done = [this, command, id = id_, stage = stage_, check = std::move(check)](const text::Answer& r) {
    run_.world.remark(fmt::format("{} under lock {}: {}", command, hex(id), r.value("result")));
    check(r.failure().error);
    if (id == id_ && stage == stage_) answer_ = r.failure().error;
  };
  run_.cluster.op().order({std::move(command), std::move(keys), definition_json(t), true, done, {}});
}

void LockOwner::lost() {
  request_.reset();
  scan_.lost();
  next_refresh_ = 0;
  enter(Stage::idle, 0);
}

}  // namespace ndb::simtest
