#include "handler/write_buffer.h"

#include "base/probe.h"
#include "client/context.h"
#include "handler/parent_locks.h"

namespace ndb::handler {
namespace {

void add_to_footprint(const Write& write, Footprint* footprint) {
  constexpr std::size_t kWordBytes = 6, kHiddenRowBytes = 48;
  const meta::Table& table = write.table->rows().definition();
  const std::size_t words = table.fulltext.size() * write.image.size() / kWordBytes;
  const std::size_t hidden_rows = table.unique.size() + table.directories() + words;
  const std::size_t copies = 1 + table.copies.size();
  footprint->rows += copies + hidden_rows;
  footprint->bytes += copies * write.image.size() + hidden_rows * kHiddenRowBytes;
}

bool is_all_of(const Footprint& footprint, const Write& write) {
  Footprint own;
  add_to_footprint(write, &own);
  return own.rows == footprint.rows;
}

bool is_unconditional(const Write& write) { return write.kind == WriteKind::unconditional; }

// False: the error itself says which key is at fault, and nobody needs the conflicting row.
bool needs_conflict_search(const Write& write, Error error) {
  if (write.operation == Write::Operation::remove) return false;
  if (!is_duplicate(error)) return false;
  if (write.conflict_lock == client::Lock::exclusive) return true;
  const meta::Table& table = write.table->rows().definition();
  const bool may_cascade = !write.is_insert() && !table.children.empty();
  return may_cascade || !table.unique.empty();
}

// Sets Refusal::duplicate_key, and takes the write's conflict_lock.
Failure find_duplicate_key(Refusal& refusal) {
  const Write& write = refusal.write;
  ConflictProbe& probe = write.table->conflicts();
  const bool shares_key = write.conflict_lock == client::Lock::shared;
  refusal.duplicate_key.reset();
  if (needs_conflict_search(write, refusal.failure.error)) {
    const auto found = probe.find({write.image, write.old_key, shares_key ? client::Lock::none : write.conflict_lock});
    if (!found) return found.failure();
    if (const std::optional<Conflict>& conflict = *found) refusal.duplicate_key = conflict->key;
  } else if (is_duplicate(refusal.failure.error)) {
    refusal.duplicate_key = kPrimaryKeyId;
  }
  if (!shares_key || !refusal.duplicate_key) return {};
  const Result<bool> exists = probe.share_key(*refusal.duplicate_key, write.image);
  if (exists && !*exists) refusal.duplicate_key.reset();
  return exists.failure();
}

}  // namespace

WriteBuffer::WriteBuffer(Transaction& x, std::function<Time()> patience) : x_(x), patience_(std::move(patience)) {
  NDB_CHECK(!x.locks().has_buffer());
  x_.locks().set_buffer(this);
}

WriteBuffer::~WriteBuffer() { x_.locks().set_buffer(nullptr); }

void WriteBuffer::enter(State next) {
  switch (next) {
    case State::empty:
      NDB_CHECK(batch_.empty());
      NDB_CHECK(batch_savepoint_ == 0);
      break;
    case State::filling:
      NDB_CHECK(!batch_.empty());
      NDB_CHECK(state_ == State::empty || state_ == State::filling || is_replaying_);
      break;
    case State::in_flight:
      NDB_CHECK(state_ == State::filling);
      NDB_CHECK(batch_savepoint_ != 0);
      break;
    case State::failed:
      NDB_CHECK(failure_.error != Error::ok);
      break;
  }
  state_ = next;
}

Failure WriteBuffer::fail(Failure failure) {
  failure_ = std::move(failure);
  enter(State::failed);
  return failure_;
}

// ---- statements and transactions

void WriteBuffer::begin_statement(bool autocommit) {
  NDB_CHECK(state_ == State::empty);
  needs_savepoint_ = !autocommit;
  if (!autocommit) x_.locks().track_provisional_locks();
  if (!x_.active() && !x_.read_view().has_snapshot()) log_.start();
}

void WriteBuffer::set_statement_savepoint() {
  if (statement_savepoint_ == 0 && needs_savepoint_) statement_savepoint_ = x_.mark();
}

Failure WriteBuffer::end_statement() {
  const bool may_wait = state_ == State::filling && std::ranges::all_of(batch_, is_unconditional);
  if (!may_wait || !x_.writes().defer(statement_savepoint_)) {
    if (Failure failure = flush()) return failure;
  }
  forget_statement();
  return x_.locks().unlock_unused_rows();
}

void WriteBuffer::roll_back_statement() {
  if (statement_savepoint_ != 0 && x_.open()) x_.roll_back(statement_savepoint_);
  forget_statement();
  (void)x_.locks().unlock_unused_rows();  // the caller asks whether the transaction has failed
}

void WriteBuffer::forget_statement() {
  const Savepoint savepoint = std::exchange(statement_savepoint_, 0);
  drop_batch();
  log_.abandon();
  is_replaying_ = false;
  retry_.reset();
  skipped_.clear();
  footprint_ = {};
  needs_savepoint_ = false;
  if (savepoint != 0 && x_.open()) x_.release(savepoint);
  x_.read_view().end_statement();
}

Failure WriteBuffer::prepare() {
  if (x_.failed()) return {Error::txn_aborted, {}};
  if (Failure failure = flush()) return failure;
  return x_.writes().flush_deferred();
}

// The last batch travels with the commit, unless its refusal would leave the culprit unknown. The search for a
// duplicate then follows the rollback, so the statement must not have changed other rows.
Failure WriteBuffer::commit(bool durable) {
  const auto may_be_refused = [](const Write& write) { return write.is_insert() || write.is_ordered(); };
  const bool is_one_insert = batch_.size() == 1 && batch_.front().is_insert();
  const bool travels_along = is_one_insert
                                 ? batch_.front().kind != WriteKind::skippable && is_all_of(footprint_, batch_.front())
                                 : std::ranges::none_of(batch_, may_be_refused);
  if (state_ != State::filling || !travels_along || x_.read_view().conflicts() != nullptr) {
    if (Failure failure = flush()) return failure;
  }
  const bool is_certain = state_ == State::filling && std::ranges::all_of(batch_, is_unconditional);
  Failure failure = explain(attempt([&] {
    if (is_certain && x_.open()) x_.client().vouch_for_collected();
    return x_.commit(durable);
  }));
  if (!is_violation(failure.error) || batch_.size() != 1) return failure;
  Write write = std::move(batch_.front());
  write.conflict_lock = client::Lock::none;
  end_transaction();  // so that the search sees no own rows
  Result<Verdict> verdict = diagnose(write, failure);
  if (!verdict) return verdict.failure();
  culprit_ = std::move(*verdict);
  return fail(failure);
}

Failure WriteBuffer::commit_part(bool durable) {
  NDB_CHECK(!x_.writes().has_deferred());
  if (Failure failure = flush()) return failure;
  if (Failure failure = commit(durable)) return failure;
  x_.end();
  x_.read_view().detect_conflicts(false);  // its own rows are newer than the snapshot now
  statement_savepoint_ = 0;
  footprint_ = {};
  retry_.reset();
  log_.start();
  return {};
}

void WriteBuffer::end_transaction() {
  x_.end();
  forget_statement();
  (void)x_.locks().unlock_unused_rows();  // only forgets them
}

Result<WriteBuffer::Savepoint> WriteBuffer::set_savepoint() {
  if (Failure failure = flush()) return failure;
  set_statement_savepoint();  // a trigger or a function sets this one
  log_.abandon();
  return x_.mark();
}

void WriteBuffer::roll_back_to(Savepoint savepoint) {
  NDB_CHECK(savepoint != 0);
  x_.roll_back(savepoint);
  log_.abandon();
  drop_batch();
}

// ---- writes

Failure WriteBuffer::apply(const Write& write, bool in_batch) {
  x_.begin();
  set_statement_savepoint();
  if (in_batch && batch_savepoint_ == 0) batch_savepoint_ = x_.mark();
  const WriteOptions options{.collects = in_batch,
                             .patch = write.patch,
                             .cascades_later = in_batch && write.kind == WriteKind::cascading,
                             .buffered = true};
  if (write.is_insert()) return write.table->insert(write.image, options).failure();
  if (write.operation == Write::Operation::remove) return write.table->remove(write.old_key, options);
  return write.table->update(write.old_key, write.image, options).failure();
}

Result<Verdict> WriteBuffer::write(Write write, Bytes before) {
  NDB_CHECK(write.table != nullptr);
  NDB_CHECK(write.is_insert() == write.old_key.empty());
  NDB_CHECK(write.is_insert() == before.empty());
  NDB_CHECK(write.is_insert() || write.kind != WriteKind::skippable);
  if (x_.read_view().has_snapshot()) return Error::read_only_snapshot;
  if (write.has_long_values()) log_.abandon();        // a transaction that fails gives them up
  if (write.shared_table != nullptr) log_.abandon();  // it would keep a table for each row
  add_to_footprint(write, &footprint_);
  const bool is_immediate = write.kind == WriteKind::immediate;
  if (is_immediate || state_ != State::filling || !order_.admits(write, before)) {
    if (Failure failure = flush()) return failure;
  }
  if (write.operation == Write::Operation::update && x_.read_view().conflicts() != nullptr)
    x_.read_view().conflicts()->note_update(write, before);
  if (is_immediate) return send_alone(std::move(write));

  order_.add(write, before);
  if (write.shared_table != nullptr) has_outlasting_write_ = true;
  batch_.push_back(std::move(write));
  enter(State::filling);
  Failure failure = apply(batch_.back(), true);
  if (!failure && x_.writes().has_collected()) return Verdict();
  failure = finish_batch(failure);  // the table has sent it, in order to see its cascades
  if (failure && !restart(failure)) return failure;
  return Verdict();
}

// A transaction outlasts a refusal, and may act on it. So it locks the duplicate or the absent parent, as in InnoDB.
Result<Verdict> WriteBuffer::send_alone(Write write) {
  NDB_CHECK(state_ == State::empty);
  const bool locks_cause = !is_autocommit() && x_.options().lock_wait && !write.image.empty();
  if (locks_cause && write.conflict_lock == client::Lock::none) write.conflict_lock = client::Lock::shared;
  bool must_lock_parents = locks_cause && x_.locks_ranges();
  for (int tries = 1;; tries++) {
    const Failure failure = attempt([&] { return apply(write, false); });
    if (!failure) break;
    if (!is_violation(failure.error) || !x_.open()) return failure;
    if (failure.error == Error::no_parent_row && std::exchange(must_lock_parents, false)) {
      if (Failure unlocked = attempt([&] { return lock_parents(x_, write.table->rows(), write.image); }))
        return unlocked;
      continue;  // the parent may have come meanwhile
    }
    Result<Verdict> verdict = diagnose(write, failure);
    if (!verdict) return verdict;
    const Verdict& refusal = *verdict;
    if (!refusal) return verdict;
    const bool conflict_is_gone = is_duplicate(failure.error) && !refusal->duplicate_key;
    if (!conflict_is_gone || tries >= client::kConflictRetriesMax) return verdict;
  }
  if (Failure failure = check_applied({&write, 1})) return failure;
  log_.add(std::move(write));
  return Verdict();
}

Failure WriteBuffer::check_applied(std::span<const Write> writes) {
  if (x_.read_view().conflicts() == nullptr) return {};
  Failure failure = x_.read_view().conflicts()->check_applied(writes);
  if (failure) log_.abandon();  // a replay would not test all of these rows again
  return failure;
}

// The data nodes name neither the row nor the key.
Result<Verdict> WriteBuffer::diagnose(const Write& write, const Failure& failure) {
  NDB_CHECK(is_violation(failure.error));
  Refusal refusal{write, failure};
  if (Failure unknown = attempt([&] { return find_duplicate_key(refusal); })) return unknown;
  if (x_.read_view().conflicts() != nullptr) {
    if (Failure conflict = x_.read_view().conflicts()->check_refused(refusal)) return conflict;
  }
  return Verdict(std::move(refusal));
}

Failure WriteBuffer::flush() {
  if (state_ == State::empty) return {};
  if (state_ == State::failed) return failure_;
  return attempt([&] { return flush_for_locks(); });
}

// It does not replay, because only the owner of a read knows whether that can be repeated.
Failure WriteBuffer::flush_for_locks() {
  if (state_ == State::empty || is_replaying_) return x_.writes().flush();
  if (state_ == State::failed) return failure_;
  return finish_batch(x_.writes().flush());
}

Failure WriteBuffer::send_ahead() {
  if (state_ != State::filling || !x_.writes().has_collected()) return flush();
  const Failure answer = x_.writes().send_ahead();
  if (!answer) {
    enter(State::in_flight);
    return {};
  }
  Failure failure = finish_batch(answer);
  if (failure && restart(failure)) return flush();
  return failure;
}

Failure WriteBuffer::finish_batch(const Failure& answer) {
  NDB_CHECK(!batch_.empty());
  NDB_CHECK(batch_savepoint_ != 0);
  if (!answer) {
    if (Failure failure = check_applied(batch_)) return fail(failure);
    x_.release(batch_savepoint_);
    for (Write& write : batch_) log_.add(std::move(write));
    drop_batch();
    return {};
  }
  const bool is_too_large = answer.error == Error::txn_too_large && batch_.size() > 1;  // with its cascades
  if (!is_violation(answer.error) && !is_too_large) return fail(answer);
  if (x_.open()) x_.roll_back(batch_savepoint_);
  if (!x_.open()) return fail(answer);
  x_.release(batch_savepoint_);
  return resend_singly();
}

Failure WriteBuffer::resend_singly() {
  NDB_PROBE("handler.resend_a_batch_singly");
  std::vector<Write> writes = std::exchange(batch_, {});
  drop_batch();
  for (Write& write : writes) {
    Result<Verdict> verdict = send_alone(std::move(write));
    if (!verdict) {
      log_.abandon();  // it lacks the rest of the batch
      return fail(verdict.failure());
    }
    Verdict& refusal = *verdict;
    if (!refusal) continue;
    if (refusal->write.kind == WriteKind::skippable && !refusal->is_number_taken()) {
      skipped_.push_back(std::move(*refusal));
      continue;
    }
    log_.abandon();
    return fail(culprit_.emplace(std::move(*refusal)).failure);
  }
  return {};
}

void WriteBuffer::drop_batch() {
  batch_.clear();
  batch_savepoint_ = 0;
  order_.clear();
  has_outlasting_write_ = false;
  culprit_.reset();
  enter(State::empty);
}

Failure WriteBuffer::check_foreign_keys(bool on) {
  if (on == x_.checks_foreign_keys()) return {};
  if (Failure failure = flush()) return failure;
  if (!log_.writes().empty()) log_.abandon();
  x_.check_foreign_keys(on);
  return {};
}

bool WriteBuffer::has_batch_for(const Table& table) const {
  return has_batch() && std::ranges::find(batch_, &table, &Write::table) != batch_.end();
}

void WriteBuffer::forget(const Table& table) noexcept {
  const auto is_its = [&](const Write& write) { return write.table == &table; };
  std::erase_if(skipped_, [&](const Refusal& refusal) { return is_its(refusal.write); });
  if (culprit_ && is_its(culprit_->write)) culprit_.reset();
  if (std::ranges::any_of(log_.writes(), is_its)) log_.abandon();
  if (std::ranges::none_of(batch_, is_its)) return;
  log_.abandon();
  batch_.clear();
  if (std::exchange(state_, State::failed) != State::failed) failure_ = {Error::txn_aborted, {}};
}

// ---- temporary errors

// An unconditional write can meet a constraint that is newer than its statement. The present one is not to blame.
Failure WriteBuffer::explain(const Failure& failure) const {
  if (is_violation(failure.error) && x_.failed() && x_.writes().has_deferred())
    return {Error::stale_view, failure.sentence()};
  return failure;
}

void WriteBuffer::log_lock(LockSet::TakenLock lock) {
  if (!is_replaying_) log_.add(std::move(lock));
}

// True: a new transaction is in the state that the old one had before the failed request.
bool WriteBuffer::restart(const Failure& failure) {
  NDB_CHECK(!is_replaying_);
  if (!log_.is_complete() || !is_temporary(failure.error)) return false;
  if (!retry_) retry_.emplace(x_.cluster(), patience_(), x_.interrupted);
  for (Failure last = failure; retry_->allows(last);) {
    x_.give_up();  // others may wait for its locks
    retry_->pause();
    replays_++;
    is_replaying_ = true;
    last = replay();
    is_replaying_ = false;
    if (!last) return true;
    x_.give_up();
    (void)fail(failure);
  }
  log_.abandon();
  return false;
}

Failure WriteBuffer::replay() {
  NDB_PROBE("handler.replay_a_statement");
  NDB_CHECK(log_.is_complete());
  x_.end();
  statement_savepoint_ = batch_savepoint_ = 0;
  for (const LockSet::TakenLock& lock : log_.locks()) {
    if (Failure failure = x_.locks().lock_again(lock)) return failure;
  }
  for (const Write& write : log_.writes()) {
    if (Failure failure = apply(write, false)) return failure;
  }
  for (const Write& write : batch_) {
    if (Failure failure = apply(write, true)) return failure;
  }
  enter(batch_.empty() ? State::empty : State::filling);
  return {};
}

}  // namespace ndb::handler
