#include "session.h"

#include <sql_parse.h>

#include "connections.h"
#include "dictionary.h"
#include "errors.h"
#include "innodb_promises.h"
#include "mixed_commit.h"
#include "os/files.h"
#include "repetition.h"
#include "replica_position.h"
#include "settings.h"
#include "snapshot_isolation.h"
#include "table_copy.h"
#include "table_writer.h"

namespace ndb::mariadb {

struct Session::Sources {
  explicit Sources(THD* thd) : buffer(x, [thd] { return settings::lock_wait_timeout(thd); }) {}
  const client::WaitPolicy policy{.is_spared = true};  // the data nodes do not count the copied rows as its changes
  handler::Transaction x;
  handler::WriteBuffer buffer;
  bool is_in_use = false;
};

Session::Session(THD* thd) : thd_(thd), buffer_(x_, [thd] { return settings::lock_wait_timeout(thd); }) {
  x_.interrupted = [this] { return thd_->killed >= KILL_BAD_DATA && !ignores_kill_; };
}

Session::~Session() { connections().release(thd_); }

Session* Session::existing(THD* thd) {
  if (ndbcluster_hton == nullptr) return nullptr;  // that plugin is off
  return static_cast<Session*>(thd_get_ha_data(thd, ndbcluster_hton));
}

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
    auto cluster = connections().assign(thd_);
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

// The workers of a parallel replica run ahead of each other, which is only correct with range locks.
void Session::choose_isolation() {
  if (std::exchange(has_level_, true)) return;
  listed_.begin();
  static_assert(ISO_READ_UNCOMMITTED == 0 && ISO_SERIALIZABLE == static_cast<int>(client::Isolation::serializable));
  if (!settings::has_isolation_levels(thd_) && !is_parallel_worker(*thd_)) return x_.set_options({});
  x_.set_options({static_cast<client::Isolation>(thd_->tx_isolation), kSecond});
}

void Session::will_lock() {
  row_waits_.will_lock();
  listed_.will_lock();
}

Failure Session::join() {
  statement_.open();
  const bool begins = !in_statement_;
  if (begins) {
    statement_.repetition().save_state(*thd_);
    if (Failure f = thd_->slave_thread ? keep_position_in_cluster(thd_) : Failure{}) return f;
    if (Failure f = snapshot_failure_ ? snapshot_failure_ : connect()) return f;
    if (Failure f = locked_tables_ && thd_->locked_tables_mode != LTM_NONE ? locked_tables_->check() : Failure{})
      return f;
    if (Failure f = locks_.open_table(thd_)) return f;
    if (Failure f = locks_.begin_statement()) return f;
    choose_isolation();
    had_moment_ = x_.read_view().has_moment();
    buffer_.begin_statement(!in_transaction());
    affected_before_ = thd_->affected_rows;
    in_statement_ = true;
    shares_batch_with_triggers_ = has_only_plain_triggers(thd_);
    has_failed_statement_ = false;
  }
  if (thd_->transaction->xid_state.is_explicit_XA()) let_log_prepare_last(thd_);
  trans_register_ha(thd_, false, ndbcluster_hton, 0);
  if (in_transaction()) trans_register_ha(thd_, true, ndbcluster_hton, 0);
  return begins ? snapshot_isolation::begin_statement(thd_, x_) : Failure{};
}

handler::WriteBuffer& Session::source_buffer() {
  if (sources_ == nullptr) sources_ = std::make_unique<Sources>(thd_);
  if (!std::exchange(sources_->is_in_use, true)) {
    sources_->x.attach(*cluster_);
    sources_->x.interrupted = x_.interrupted;
    sources_->x.set_wait_policy(&sources_->policy);
    sources_->x.set_options(x_.options());
    sources_->x.set_lock_wait(settings::lock_wait_timeout(thd_));
    sources_->buffer.begin_statement(true);
    (void)snapshot_isolation::begin_statement(thd_, sources_->x);  // without a snapshot, its locks still suffice
  }
  return sources_->buffer;
}

// Every engine gets this call, so a failure must wait for a statement that uses a table of this one.
void Session::begin_snapshot() {
  for (const Ha_trx_info* engine = thd_->transaction->all.ha_list; engine != nullptr; engine = engine->next()) {
    if (engine->ht() == ndbcluster_hton) return;  // under its other name
  }
  trans_register_ha(thd_, true, ndbcluster_hton, 0);
  if (x_.active()) return;
  snapshot_failure_ = connections().in_contact() ? connect() : Failure{Error::unreachable, connections().trouble()};
  if (snapshot_failure_) return;
  choose_isolation();
  const bool has_levels = x_.options().lock_wait.has_value();
  if (has_levels && thd_->tx_isolation != ISO_REPEATABLE_READ) return;
  snapshot_failure_ = log_position_.begin_snapshot([&] {
    x_.read_view().end_snapshot();
    return has_levels ? x_.read_view().fix_moment() : x_.read_view().begin_snapshot();
  });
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
  if (!has_trait(*thd_->lex, kLocksTables) || thd_->locked_tables_mode != LTM_NONE ||
      std::exchange(locking_query_, thd_->query_id) == thd_->query_id)
    return {};
  auto lock = lock_named_tables(thd_, cluster_);
  if (lock) locked_tables_ = std::move(*lock);
  return lock.failure();
}

// Under LOCK TABLES, a statement may close a table for a moment, or drop the last one.
void Session::unlock_tables_if_done() {
  if (locked_tables_ == nullptr) return;
  const bool is_side_effect = may_commit_implicitly(*thd_->lex);
  const auto unlock = [this, is_side_effect] {
    if (is_side_effect && locked_tables_ != nullptr && locked_tables_->check()) locks_.note_lost_tables();
    locked_tables_.reset();
  };
  if (thd_->locked_tables_mode == LTM_NONE) {
    locking_query_ = 0;
    const bool is_asked = has_statement(*thd_) && thd_->lex->sql_command == SQLCOM_UNLOCK_TABLES;
    if (auto claim = is_asked ? locked_tables_->awaited_claim() : nullptr)
      statement_.finally([claim] { Intention::await_claim(*claim); });
    return unlock();
  }
  statement_.finally([this, unlock] {
    for (const TABLE* t = thd_->open_tables; t != nullptr; t = t->next) {
      if (is_ours(t->s->db_type())) return;
    }
    unlock();
  });
}

std::uint64_t Session::table_lock() const {
  if (const std::uint64_t lock = statement_.table_lock()) return lock;
  return locked_tables_ != nullptr ? locked_tables_->id() : 0;
}

// ---- fences and the global read lock

wire::Fence Session::fence() const { return {locks_.lease(), locked_tables_ != nullptr ? locked_tables_->since() : 0}; }

// A session without locks has only lost its transaction, and may retry it.
Failure Session::explain_fence(const Failure& failure) {
  if (failure.error != Error::fenced || locked_tables_ != nullptr || !locks_.named().empty()) return failure;
  return SessionLocks::lost_lease();
}

Failure Session::check_locks() const {
  if (Failure f = locked_tables_ != nullptr ? locked_tables_->check() : Failure{}) return f;
  return locks_.check_may_write();
}

// An autocommitted statement may commit at any point. A change of definitions has its own lock.
Failure Session::will_write() {
  if (thd_->lex->sql_command == SQLCOM_LOCK_TABLES) return {};
  if (Failure f = locks_.check_may_write()) return f;
  const bool only_locks = thd_->lex->sql_command == SQLCOM_SELECT && !thd_->lex->uses_stored_routines();
  if (Failure f = only_locks ? Failure{} : check_server_may_write()) return f;
  if (may_commit_implicitly(*thd_->lex) || statement_.change().is_open) return {};
  if (only_locks && in_transaction()) return {};
  writes_ = statement_writes_ = true;
  return in_transaction() ? Failure{} : statement_pass_.enter(thd_);
}

void Session::note_target_row() {
  if (has_trait(*thd_->lex, kChangesRows)) seen_.note_match(x_);
}

Failure Session::begin_commit() {
  if (!writes_) return {};
  if (Failure f = locks_.check_may_write()) return f;
  return commit_pass_.enter(thd_);
}

// ---- errors

// A buffered write may be refused during any later call, even one about another table.
void Session::blame_culprit() {
  const handler::Verdict& culprit = buffer_.culprit();
  if (!culprit || thd_->is_error()) return;
  for (TableWriter* writer : writers_) {
    if (writer->has_made(culprit->write)) return writer->blame(*culprit);
  }
  if (culprit->write.shared_table == nullptr) return;
  // A trigger has made it. Only a given AUTO_INCREMENT number or a new constraint can have refused it.
  if (culprit->is_number_taken()) (void)NumberSource(thd_, cluster_.get(), culprit->write.table->rows()).recover();
  dictionary().refresh_if_in_contact(os::monotonic_now());
  report(thd_, {Error::row_changed, culprit->failure.sentence()});
}

int Session::fail(const Failure& cause) {
  has_failed_statement_ = true;
  const bool compares =
      x_.read_view().conflicts() != nullptr || (sources_ != nullptr && sources_->x.read_view().conflicts() != nullptr);
  if (cause.error == handler::kSnapshotConflict && compares) return snapshot_isolation::report_conflict(thd_, cause);
  blame_culprit();
  const Failure failure = explain_fence(buffer_.explain(cause));
  const bool lost = x_.failed();
  if (lost) thd_->mark_transaction_to_rollback(true);
  const bool timed_out = failure.error == Error::lock_wait_timeout;
  // As in InnoDB, no handler in a trigger or function can then keep the statement from failing.
  if ((timed_out || failure.error == Error::row_locked) && !x_.interrupted())
    thd_->mark_transaction_to_rollback(thd_->transaction_rollback_request || settings::rolls_back_on_timeout());
  const bool waited = buffer_.is_out_of_patience() && failure.error == Error::lock_timeout;
  const bool redefined =
      failure.error == Error::no_such_table || failure.error == Error::no_such_index ||
      (failure.error == Error::snapshot_table_changed && !had_moment_ && !x_.read_view().has_snapshot());
  const bool as_in_ndb = x_.read_view().has_snapshot() && ends_snapshot(failure.error);  // it ends the transaction
  // The client's next try must not meet the same old definition.
  if (redefined ||
      (is_temporary(failure.error) && failure.error != Error::lock_timeout && failure.error != Error::deadlock))
    dictionary().refresh_if_in_contact(os::monotonic_now());
  report(thd_, x_.interrupted() && (timed_out || is_temporary(failure.error)) ? Failure{Error::cancelled, {}}
               : waited    ? Failure{Error::row_locked, failure.sentence()}
               : redefined ? Failure{Error::stale_view, "the table was changed during the statement"}
               : as_in_ndb ? Failure{Error::stale_view, failure.sentence()}
                           : failure);
  // MariaDB logs each failed read, unless the handler's number is that of a conflict.
  const bool tells_of_timeout = thd_->is_error() && thd_->get_stmt_da()->sql_errno() == ER_LOCK_WAIT_TIMEOUT;
  return tells_of_timeout ? HA_ERR_LOCK_WAIT_TIMEOUT : kReported;
}

// ---- ends

void Session::end_statement() {
  if (const std::uint64_t replays = buffer_.take_replays(); replays != 0) counters.repeated_statements += replays;
  if (x_.active()) listed_.set_changed_rows(x_.writes().changed_rows());
  if (thd_->spcont == nullptr) borrowed_numbers_.give_back();
  in_statement_ = statement_writes_ = false;
}

void Session::end_transaction() {
  commit_order_.end_transaction();
  row_waits_.end_transaction();
  listed_.end();
  buffer_.end_transaction();
  x_.read_view().end_snapshot();
  if (sources_ != nullptr && std::exchange(sources_->is_in_use, false)) {
    sources_->buffer.end_transaction();
    sources_->x.read_view().end_snapshot();
  }
  snapshot_failure_ = {};
  if (writes_) log_position_.note_commit();
  log_position_.end_transaction();
  has_level_ = false;
  used_.clear();
  writes_ = false;
  seen_.forget();
  statement_pass_.leave();
  commit_pass_.leave();
  locks_.end_transaction();
  borrowed_numbers_.give_back();
  end_statement();
}

Failure Session::commit_writes(bool ends_transaction) {
  if (!ends_transaction) return buffer_.end_statement();
  if (sources_ != nullptr && sources_->x.active()) {
    if (Failure failure = sources_->buffer.commit(false)) return failure;  // it has lost its locks
  }
  if (Failure failure = begin_commit()) return failure;
  // Another engine may have committed by now, so KILL must not turn the mere release of locks into an error.
  SCOPE_VALUE(ignores_kill_, !x_.writes().has_changes() && !has_trait(*thd_->lex, kQueries));
  const bool is_durable = settings::durable(thd_);
  if (Failure failure = buffer_.commit(is_durable)) return failure;
  return is_durable ? seen_.await(x_) : Failure{};
}

// The cluster cannot keep a transaction beyond its session. One that has only read needs no second phase.
int Session::prepare_xa() {
  bool has_written = x_.writes().has_changes();
  for (Ha_trx_info* engine = thd_->transaction->all.ha_list; engine != nullptr; engine = engine->next()) {
    if (engine->ht() == ndbcluster_hton && engine->is_trx_read_write()) has_written = true;
  }
  if (has_written) return report(thd_, unsupported("XA PREPARE after a write; use XA COMMIT .. ONE PHASE"));
  return commit(true);
}

// MariaDB forgets the errors of DO and of RETURNING, even one that is about to roll the transaction back. It would
// first tell the client that the statement's rows are written, whichever engine has them.
bool Session::refuses_commit() {
  NDB_CHECK(!statement_.late_error().is_pending());
  if (!thd_->transaction_rollback_request) return false;
  const bool loses_inserts = in_transaction() && has_trait(*thd_->lex, kInsertsValues | kInsertsSelected);
  if (!statement_writes_ && !loses_inserts) return false;
  if (!thd_->is_error()) my_error(ER_ROLLBACK_ONLY, MYF(0));
  return true;
}

int Session::prepare(bool all) {
  if (refuses_commit()) return HA_ERR_ROLLBACK;
  if (thd_->lex->sql_command == SQLCOM_XA_PREPARE) return all ? prepare_xa() : 0;
  const bool ends = all || !in_transaction();
  if (const Failure mixed = ends ? check_commit_is_unmixed(thd_) : Failure{}) return report(thd_, mixed);
  Failure failure = buffer_.prepare();
  if (!failure && all && !commit_order_.await_turn()) return HA_ERR_GENERIC;
  if (!failure && all) failure = begin_commit();
  return failure ? fail(failure) : 0;
}

int Session::commit(bool all) {
  if (refuses_commit()) {
    roll_back(all);
    return HA_ERR_ROLLBACK;
  }
  const bool ends = all || !in_transaction();
  if (const Failure failure = commit_writes(ends)) {
    const bool is_refused_row = !all && buffer_.culprit() && StatementTraits::of(thd_).commits_one_row;
    fail(failure);
    roll_back(all);
    return is_refused_row && thd_->is_error() ? 0 : HA_ERR_GENERIC;  // MariaDB would add a second error to the row's
  }
  if (ends) {
    end_transaction();
  } else {
    end_statement();
  }
  return 0;
}

int Session::roll_back(bool all) {
  statement_.late_error().restore(thd_);
  if (thd_->is_error()) {  // MariaDB may have counted rows that were refused late
    thd_->set_row_count_func(-1);
    if (in_statement_) thd_->affected_rows = affected_before_;
  }
  if (all || !in_transaction()) {
    // The next statement may take these locks with NOWAIT or SKIP LOCKED.
    if (thd_->lex->sql_command == SQLCOM_ROLLBACK && x_.open()) x_.client().abort_and_wait();
    log_position_.note_rollback();
    end_transaction();
    return 0;
  }
  buffer_.roll_back_statement();
  if (x_.failed()) thd_->mark_transaction_to_rollback(true);
  end_statement();
  return 0;
}

int Session::set_savepoint(handler::Transaction::Mark* mark) {
  *mark = 0;
  if (cluster_ == nullptr || x_.read_view().has_snapshot()) return 0;
  choose_isolation();
  const Result<handler::WriteBuffer::Savepoint> savepoint = buffer_.set_savepoint();
  if (!savepoint) return fail(savepoint.failure());
  *mark = *savepoint;
  return 0;
}

int Session::roll_back_to(handler::Transaction::Mark mark) {
  if (mark == 0) return 0;
  buffer_.roll_back_to(mark);
  return x_.failed() ? fail({Error::txn_aborted, {}}) : 0;
}

}  // namespace ndb::mariadb
