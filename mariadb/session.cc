#include "session.h"

#include "connections.h"
#include "dictionary.h"
#include "errors.h"
#include "os/files.h"
#include "repetition.h"
#include "replica_position.h"
#include "settings.h"
#include "statement_hooks.h"
#include "store/long_value.h"
#include "table_copy.h"

namespace ndb::mariadb {
namespace {

constexpr std::size_t kStepsRepeatedMax = 4096;
constexpr Time kRepeatPause =
    20 * kMillisecond;  // at most; two sessions that have blocked each other draw different ones

bool is_fault_of_a_row(Error e) {
  return e == Error::row_exists || e == Error::unique_violation || e == Error::no_parent_row ||
         e == Error::row_referenced || e == Error::check_violation;
}

bool blame_in_its_row(THD* thd, const Step& step, const Failure& failure) {
  Diagnostics_area& conditions = *thd->get_stmt_da();
  const long present = conditions.set_current_row_for_warning(static_cast<long>(step.row));
  const bool goes_on = step.table->blame(step, failure);
  if (goes_on) conditions.set_current_row_for_warning(present);  // else the statement has ended at that row
  return goes_on;
}

}  // namespace

Session::Session(THD* thd) : thd_(thd) {
  x_.interrupted = [thd] { return thd->killed >= KILL_BAD_DATA; };
  x_.before_locks = [this] { return replays_ ? x_.flush() : settle(x_.flush()); };
  x_.on_lock = [this](handler::Transaction::TakenLock lock) {
    if (replays_) return;
    repeatable_ = repeatable_ && locks_.size() < kStepsRepeatedMax;
    if (repeatable_) locks_.push_back(std::move(lock));
  };
}

Session::~Session() = default;

Session* Session::existing(THD* thd) { return static_cast<Session*>(thd_get_ha_data(thd, ndbcluster_hton)); }

Session& Session::of(THD* thd) {
  if (existing(thd) == nullptr) thd_set_ha_data(thd, ndbcluster_hton, new Session(thd));
  return *existing(thd);
}

void Session::close(THD* thd) {
  delete existing(thd);
  thd_set_ha_data(thd, ndbcluster_hton, nullptr);
}

bool Session::in_transaction() const { return thd_->in_multi_stmt_transaction_mode(); }

Failure Session::connect() {
  const std::uint64_t generation = connections().generation();
  if (cluster_ == nullptr || (generation != pool_generation_ && !x_.active() && !has_level_)) {
    auto cluster = connections().get(thd_->thread_id);
    if (!cluster) return cluster.failure();
    x_.attach(**cluster);
    cluster_ = std::move(*cluster);
    pool_generation_ = generation;
    known_version_ = 0;
  }
  const Version version = dictionary().version();  // the tables come from another connection
  if (Failure f = version > known_version_ ? cluster_->wait_for(version) : Failure{}) return f;
  known_version_ = version;
  return {};
}

// A replica's workers commit in a given order, which no graph of waits shows. So they keep the short timeout.
void Session::choose_isolation() {
  if (std::exchange(has_level_, true)) return;
  static_assert(ISO_READ_UNCOMMITTED == 0 && ISO_SERIALIZABLE == static_cast<int>(client::Isolation::serializable));
  if (!settings::has_isolation_levels(thd_) || thd_->slave_thread) return x_.set_options({});
  x_.set_options({static_cast<client::Isolation>(thd_->tx_isolation), kSecond});
}

void Session::will_lock() {
  if (x_.options().lock_wait) x_.set_lock_wait(settings::lock_wait_timeout(thd_));
}

Failure Session::join(handlerton* engine) {
  if (thd_->transaction->xid_state.is_explicit_XA()) return unsupported("XA transactions");
  if (!in_statement_) {
    save_state_for_repetition(*thd_);
    if (thd_->slave_thread) keep_position_in_cluster(thd_);
    if (Failure f = snapshot_failure_ ? snapshot_failure_ : connect()) return f;
    if (Failure f = locked_tables_ && thd_->locked_tables_mode != LTM_NONE ? locked_tables_->check() : Failure{})
      return f;
    choose_isolation();
    had_moment_ = x_.has_moment();
    repeatable_ = !x_.active() && !x_.has_snapshot();
    in_statement_ = true;
  }
  trans_register_ha(thd_, false, engine, 0);
  if (in_transaction()) trans_register_ha(thd_, true, engine, 0);
  return {};
}

void Session::leave(Participant& table) {
  const auto uses = [&](const Step& step) { return step.table == &table; };
  if (std::ranges::none_of(steps_, uses)) return;
  if (const Failure f = flush()) fail(f);
  repeatable_ = false;
  steps_.clear();
  sent_ = 0;
}

// Every engine gets this call, so a failure must wait for a statement that uses a table of this one.
void Session::begin_snapshot(handlerton* engine) {
  trans_register_ha(thd_, true, engine, 0);
  if (x_.active()) return;
  snapshot_failure_ = connections().in_contact() ? connect() : Failure{Error::unreachable, connections().trouble()};
  if (snapshot_failure_) return;
  choose_isolation();
  if (!x_.options().lock_wait) {
    snapshot_failure_ = x_.begin_snapshot().failure();
  } else if (thd_->tx_isolation == ISO_REPEATABLE_READ) {
    snapshot_failure_ = x_.fix_moment().failure();
  }
}

// ---- table locks

Result<std::shared_ptr<client::Cluster>> Session::connection() {
  if (Failure f = connect()) return f;
  return cluster_;
}

void Session::note_use(TableId table) {
  if (in_transaction() && std::ranges::count(used_, table) == 0) used_.push_back(table);
}

bool Session::has_used(TableId table) const { return x_.active() && std::ranges::count(used_, table) != 0; }

Failure Session::lock_tables_if_asked() {
  const enum_sql_command command = thd_->lex->sql_command;
  if ((command != SQLCOM_LOCK_TABLES && command != SQLCOM_FLUSH) || thd_->locked_tables_mode != LTM_NONE ||
      std::exchange(locking_query_, thd_->query_id) == thd_->query_id)
    return {};
  auto lock = lock_named_tables(thd_, cluster_);
  if (lock) locked_tables_ = std::move(*lock);
  return lock.failure();
}

// Under LOCK TABLES, a statement may close a table for a moment, or drop the last one.
void Session::unlock_tables_if_done() {
  if (locked_tables_ == nullptr) return;
  if (thd_->locked_tables_mode == LTM_NONE) {
    locking_query_ = 0;
    return locked_tables_.reset();
  }
  after_statement(thd_, [this] {
    for (const TABLE* t = thd_->open_tables; t != nullptr; t = t->next) {
      if (is_ours(t->s->db_type())) return;
    }
    locked_tables_.reset();
  });
}

std::uint64_t Session::table_lock() const {
  return copy_ != nullptr ? copy_->lock().id() : locked_tables_ != nullptr ? locked_tables_->id() : 0;
}

// ---- writes

void Session::mark_statement() {
  if (statement_ == 0 && in_transaction()) statement_ = x_.mark();
}

Failure Session::apply(const Step& step, bool collects) {
  x_.begin();
  x_.client().check_foreign_keys((thd_->variables.option_bits & OPTION_NO_FOREIGN_KEY_CHECKS) == 0);
  mark_statement();
  if (collects && batch_ == 0) batch_ = x_.mark();
  const handler::WriteOptions options{
      .collects = collects, .patch = step.patch, .cascades_later = collects && step.cascades_later};
  handler::Table& table = step.table->writes();
  if (step.kind == Step::Kind::remove) return table.remove(step.key, options);
  return (step.kind == Step::Kind::insert ? table.insert(step.image, options)
                                          : table.update(step.key, step.image, options))
      .failure();
}

Failure Session::write(Step step, bool collects, Bytes before) {
  const bool changes_table = !steps_.empty() && steps_.back().table != step.table;
  const handler::BatchOrder::Write ordered{&step.table->cluster_table(), before, step.image, step.refusable,
                                           step.cascades_later};
  const bool joins_batch =
      collects && order_.admits(ordered) && !(changes_table && (step.refusable || refusable_ != nullptr));
  if (Failure f = joins_batch ? Failure{} : flush()) return f;
  if (step.table->cluster_table().definition().has_long_values() &&
      step.image.find(store::kReferenceMark) != std::string::npos)
    repeatable_ = false;  // a transaction that fails gives up its long values
  step.row = thd_->get_stmt_da()->current_row_for_warning();
  Failure failure = apply(step, collects);
  while (failure && restore(failure)) failure = apply(step, collects);
  if (failure && !collects) return settle(failure);
  if (collects && step.refusable) refusable_ = step.table;
  if (collects) order_.add(ordered);
  steps_.push_back(std::move(step));
  return settle(failure);
}

void Session::forget_claims() {
  refusable_ = nullptr;
  order_.clear();
}

Failure Session::flush() {
  if (batch_ == 0) return {};
  Failure failure = x_.flush();
  while (failure && restore(failure)) failure = x_.flush();
  return settle(failure);
}

Failure Session::flush_skippable() {
  return !steps_.empty() && steps_.back().may_be_skipped && !steps_.back().refusable ? flush() : Failure{};
}

Failure Session::settle(const Failure& failure) {
  if (failure) return explain(failure);
  if (x_.has_collected()) return {};
  forget_claims();
  if (batch_ != 0) x_.release(std::exchange(batch_, 0));
  repeatable_ = repeatable_ && steps_.size() < kStepsRepeatedMax;
  if (!repeatable_) steps_.clear();
  sent_ = steps_.size();
  return {};
}

// A deferred write can meet a rule that is newer than its statement. That is not the fault of the present one.
Failure Session::explain(const Failure& failure) {
  if (failure.error == Error::txn_too_large && refusable_ != nullptr && x_.open())
    return find_culprit(failure);  // by its cascades
  if (!is_fault_of_a_row(failure.error)) return failure;
  if (x_.failed() && x_.has_deferred()) return {Error::stale_view, failure.sentence()};
  return batch_ != 0 ? find_culprit(failure) : failure;
}

Failure Session::find_culprit(const Failure& failure) {
  std::vector<Step> batch(steps_.begin() + static_cast<std::ptrdiff_t>(sent_), steps_.end());
  forget_claims();
  repeatable_ = false;
  steps_.clear();
  sent_ = 0;
  const handler::Transaction::Mark mark = std::exchange(batch_, 0);
  if (x_.open()) x_.roll_back(mark);
  for (const Step& step : batch) {
    Failure own = x_.open() ? apply(step, false) : batch.size() == 1 ? failure : Failure{};
    if (!own) continue;
    if (!is_fault_of_a_row(own.error) || !blame_in_its_row(thd_, step, own)) return own;
  }
  return x_.open() && !batch.empty() ? Failure{} : failure;
}

Failure Session::commit_part() {
  if (Failure f = flush()) return f;
  if (Failure f = commit_transaction()) return f;
  parts_++;
  x_.end();
  steps_.clear();
  locks_.clear();
  sent_ = statement_ = batch_ = 0;
  repeatable_ = true;
  return {};
}

// ---- temporary errors

Failure Session::attempt(const std::function<Failure()>& read) {
  Failure failure = read();
  while (failure && restore(failure)) failure = read();
  return settle(failure);
}

Failure Session::replay() {
  SCOPE_VALUE(replays_, true);
  x_.end();
  statement_ = batch_ = 0;
  sent_ = 0;
  for (const handler::Transaction::TakenLock& lock : locks_) {
    if (Failure f = x_.lock_again(lock)) return f;
  }
  for (const Step& step : steps_) {
    if (Failure f = apply(step, false)) return f;
  }
  sent_ = steps_.size();
  return {};
}

// True: the transaction is as it was before the call that has failed.
bool Session::restore(const Failure& failure) {
  for (Failure f = failure;
       repeatable_ && is_temporary(f.error) && f.error != Error::unreachable && !ends_snapshot(f.error);) {
    const Time now = os::monotonic_now();
    if (first_failure_ == 0) first_failure_ = now;
    if (now - first_failure_ >= settings::lock_wait_timeout(thd_) || x_.interrupted()) break;
    x_.give_up();  // others may wait for its locks
    cluster_->sleep(static_cast<Time>(os::random_seed() % kRepeatPause));
    counters.repeated_statements++;
    f = replay();
    if (!f) return true;
    if (!is_temporary(f.error)) x_.give_up();
  }
  return false;
}

int Session::fail(const Failure& failure) {
  const bool lost = x_.failed();
  if (lost) thd_->mark_transaction_to_rollback(true);
  const bool timed_out = failure.error == Error::lock_wait_timeout;
  const bool waited = first_failure_ != 0 && failure.error == Error::lock_timeout;
  const bool redefined = failure.error == Error::no_such_table || failure.error == Error::no_such_index ||
                         (failure.error == Error::snapshot_table_changed && !had_moment_ && !x_.has_snapshot());
  const bool as_in_ndb = x_.has_snapshot() && ends_snapshot(failure.error);  // it ends the transaction
  // The client's next try must not meet the same old definition.
  if (redefined ||
      (is_temporary(failure.error) && failure.error != Error::lock_timeout && failure.error != Error::deadlock))
    dictionary().refresh_if_in_contact(os::monotonic_now());
  const int status =
      report(thd_, x_.interrupted() && (timed_out || is_temporary(failure.error)) ? Failure{Error::cancelled, {}}
                   : waited    ? Failure{Error::row_locked, failure.sentence()}
                   : redefined ? Failure{Error::stale_view, "the table was changed during the statement"}
                   : as_in_ndb ? Failure{Error::stale_view, failure.sentence()}
                               : failure);
  if (parts_ != 0 && thd_->lex->sql_command != SQLCOM_ALTER_TABLE && copy_ == nullptr) {
    push_warning(thd_, Sql_condition::WARN_LEVEL_WARN, ER_WARNING_NOT_COMPLETE_ROLLBACK,
                 "NDB commits a large load in parts: the rows of the earlier parts stay");
  }
  return status;
}

// ---- ends

void Session::end_statement() {
  if (statement_ != 0 && x_.open()) x_.release(statement_);
  statement_ = batch_ = 0;
  forget_claims();
  x_.end_statement();
  steps_.clear();
  locks_.clear();
  sent_ = parts_ = 0;
  first_failure_ = 0;
  in_statement_ = repeatable_ = false;
}

void Session::end_transaction() {
  x_.end();
  x_.end_snapshot();
  snapshot_failure_ = {};
  has_level_ = false;
  used_.clear();
  end_statement();
}

int Session::prepare() {
  NDB_CHECK(!late_error_.is_pending());
  Failure failure = x_.failed() ? Failure{Error::txn_aborted, {}} : flush();
  if (!failure) failure = explain(x_.flush_deferred());
  return failure ? fail(failure) : 0;
}

Failure Session::commit_transaction() {
  // A commit that fails cannot say which of several inserts was at fault.
  const auto batch = std::span(steps_).subspan(sent_);
  const bool inserts = std::ranges::any_of(batch, [](const Step& s) { return s.kind == Step::Kind::insert; });
  if (Failure f = inserts && batch.size() > 1 ? flush() : Failure{}) return f;
  Failure failure = x_.commit(settings::durable(thd_));
  while (failure && restore(failure)) failure = x_.commit(settings::durable(thd_));
  return explain(failure);
}

Failure Session::commit_statement() {
  const bool waits = batch_ != 0 && std::ranges::all_of(std::span(steps_).subspan(sent_), &Step::sure);
  return waits && x_.defer(statement_) ? Failure{} : flush();
}

int Session::commit(bool all) {
  NDB_CHECK(!late_error_.is_pending());
  const bool ends = all || !in_transaction();
  const Failure failure = ends ? commit_transaction() : commit_statement();
  if (failure) {
    fail(failure);
    roll_back(all);
    // The row of an INSERT has travelled with the commit. MariaDB would add a second error to that of the row.
    const bool is_reported = !all && is_fault_of_a_row(failure.error) && thd_->lex->sql_command == SQLCOM_INSERT &&
                             thd_->is_error() && !mysql_bin_log.is_open();
    return is_reported ? 0 : HA_ERR_GENERIC;
  }
  if (ends) {
    end_transaction();
  } else {
    end_statement();
  }
  return 0;
}

int Session::roll_back(bool all) {
  late_error_.restore(thd_);
  if (thd_->is_error()) thd_->set_row_count_func(-1);  // MariaDB may have counted rows that were refused late
  if (all || !in_transaction()) {
    end_transaction();
    return 0;
  }
  if (statement_ != 0 && x_.open()) x_.roll_back(statement_);
  if (x_.failed()) thd_->mark_transaction_to_rollback(true);
  end_statement();
  return 0;
}

int Session::set_savepoint(handler::Transaction::Mark* mark) {
  *mark = 0;
  if (cluster_ == nullptr || x_.has_snapshot()) return 0;
  choose_isolation();
  if (const Failure f = flush()) return fail(f);
  if (in_statement_) mark_statement();  // a trigger or a function sets it
  repeatable_ = false;
  *mark = x_.mark();
  return 0;
}

int Session::roll_back_to(handler::Transaction::Mark mark) {
  if (mark == 0) return 0;
  x_.roll_back(mark);
  steps_.clear();
  sent_ = batch_ = 0;
  return x_.failed() ? fail({Error::txn_aborted, {}}) : 0;
}

}  // namespace ndb::mariadb
