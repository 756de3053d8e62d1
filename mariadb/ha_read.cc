// How the handler reads rows.
#include "errors.h"
#include "ha_ndb.h"
#include "pushdown.h"
#include "os/files.h"
#include "plan.h"
#include "shortcuts.h"
#include "table_copy.h"

namespace ndb::mariadb {
namespace {

constexpr std::uint32_t kFirstRowsOfAll = 4096;  // of a range that the statement will probably read to its end

// InnoDB locks the rows from which a statement computes what it writes. CREATE .. SELECT commits in parts, which would
// lose these locks, so it reads a snapshot.
bool locks_its_sources(const THD& thd) {
  switch (thd.lex->sql_command) {
    case SQLCOM_INSERT_SELECT:
    case SQLCOM_REPLACE_SELECT:
    case SQLCOM_UPDATE:
      return thd.tx_isolation >= ISO_REPEATABLE_READ;
    case SQLCOM_INSERT:
    case SQLCOM_REPLACE:
    case SQLCOM_UPDATE_MULTI:
    case SQLCOM_DELETE:
    case SQLCOM_DELETE_MULTI:
    case SQLCOM_SET_OPTION:
    case SQLCOM_DO:
      return true;
    default:
      return false;
  }
}

// The statement is a SELECT that names one table once, perhaps through views that MariaDB has merged into it.
bool has_one_source(const THD& thd) {
  const LEX& lex = *thd.lex;
  TABLE_LIST* source = lex.query_tables;
  while (source != nullptr && source->view != nullptr && source->is_merged_derived()) source = source->next_global;
  return lex.sql_command == SQLCOM_SELECT && source != nullptr && source->next_global == nullptr &&
         lex.sroutines.records == 0 && thd.in_sub_stmt == 0;
}

}  // namespace

// A server whose certificate may not lock the table reads a snapshot instead of locking its sources.
Failure ha_ndb::choose_lock(THD* thd) {
  ndb::handler::Transaction& x = session_->transaction();
  const bool is_asked = lock_type_ == TL_READ_WITH_SHARED_LOCKS || lock_type_ == TL_READ_SKIP_LOCKED;
  const bool is_serializable = thd->tx_isolation == ISO_SERIALIZABLE && session_->in_transaction() && !x.has_snapshot();
  lock_ = lock_type_ >= TL_FIRST_WRITE  ? client::Lock::exclusive
          : is_asked || is_serializable ? client::Lock::shared
                                        : client::Lock::none;
  if (lock_ != client::Lock::none || !x.reads_moments() || !locks_its_sources(*thd)) return {};
  const Result<bool> may = x.may_lock(cluster_table());
  if (may && *may) lock_ = client::Lock::shared;
  return may.failure();
}

client::Lock ha_ndb::row_lock() const {
  if (session_->copy() != nullptr && !is_copy_) return client::Lock::none;  // nobody writes
  return lock_type_ >= TL_FIRST_WRITE ? client::Lock::exclusive : lock_;
}

Cursor::Options ha_ndb::cursor_options(Extent extent) const {
  const THD& thd = *ha_thd();
  const bool skips = lock_type_ == TL_READ_SKIP_LOCKED || lock_type_ == TL_WRITE_SKIP_LOCKED;
  // MariaDB says NOWAIT by setting this variable for the statement.
  const client::Wait wait = skips                                  ? client::Wait::skip
                            : thd.variables.lock_wait_timeout == 0 ? client::Wait::refuse
                                                                   : client::Wait::wait;
  Cursor::Options options{{row_lock(), wait}, filter_};
  ndb::handler::Locking& locking = options.locking;
  locking.newest = session_->copy() != nullptr && !is_copy_;
  locking.alone = caller_ == Caller::constant && (binding_->key(active_index).primary || ahead_) &&
                  has_one_source(thd) && (!session_->in_transaction() || thd.tx_isolation <= ISO_READ_COMMITTED);
  ha_rows needed = caller_ == Caller::constant ? 0 : rows_needed(*table);
  if (needed == 0 && extent == Extent::unknown && locking.lock != client::Lock::none) needed = 1;
  locking.to_end = needed == 0;
  options.wanted =
      needed == 0 ? kFirstRowsOfAll : static_cast<std::uint32_t>(std::min<ha_rows>(needed, kFirstRowsOfAll));
  if (ahead_) {
    locking.batch = ndb::handler::kLockedTogether;
    locking.needed = static_cast<std::uint32_t>(std::min<ha_rows>(needed, UINT32_MAX));
    options.ahead = ahead_.get();
  }
  locking.recalls = ahead_ || probe_;
  options.key = active_index;
  options.projects = allows(ha_thd(), Shortcut::projection);
  return options;
}

Cursor& ha_ndb::cursor() {
  if (session_ == nullptr) session_ = &Session::of(ha_thd());
  return cursor_ ? *cursor_ : cursor_.emplace(*binding_, *session_);
}

int ha_ndb::take(Bytes image, uchar* record) {
  current_ = image;
  if (ahead_) ahead_->note_row();
  const bool changes = lock_type_ >= TL_FIRST_WRITE;
  if (changes) writes().will_change(current_);
  const Failure failure =
      binding_->decode(current_, {record, changes, active_index, lock_ != client::Lock::none}, session_->transaction());
  return failure ? fail(failure) : 0;
}

int ha_ndb::deliver(Failure failure, uchar* record) {
  for (; !failure && !cursor_->at_end(); failure = cursor_->next()) {
    if (cursor_->lacks_fields()) [[unlikely]] {
      failure = cursor_->complete_row();
      if (failure) break;
      if (cursor_->image().empty()) continue;
    }
    if (!cursor_->needs_test()) return take(cursor_->image(), record);
    if (const int error = take(cursor_->image(), table->record[0])) return error;
    if (cursor_->in_range()) return record == table->record[0] ? 0 : take(cursor_->image(), record);
  }
  return failure ? fail(failure) : HA_ERR_END_OF_FILE;
}

// ---- the whole table

int ha_ndb::rnd_init(bool) {
  scan_begins_ = true;
  return 0;
}

int ha_ndb::rnd_next(uchar* record) {
  if (!scan_begins_ && !cursor_) return resume(record, binding_->primary_order(), false);
  Cursor& rows = cursor();
  const int status =
      deliver(std::exchange(scan_begins_, false) ? rows.scan(cursor_options(Extent::whole)) : rows.next(), record);
  if (status != HA_ERR_END_OF_FILE || session_->copy() == nullptr) return status;
  // On the way to another engine, this is the last moment at which the statement can fail.
  dictionary().refresh(os::monotonic_now());
  const Failure failure = session_->copy()->lock().check();
  return failure ? report(ha_thd(), failure) : status;
}

void ha_ndb::position(const uchar*) {
  store::KeyBuffer buffer;
  const Bytes key = current_.empty() ? Bytes() : cluster_table().shape().key_of(current_, buffer);
  std::memset(ref, 0, ref_length);
  int2store(ref, static_cast<uint16>(key.size()));
  key.copy(reinterpret_cast<char*>(ref) + sizeof(std::uint16_t), key.size());
  if (!ahead_ || key.empty() || !cursor_ || cursor_->at_end()) return;
  ahead_->note_position(key);
  if (row_lock() != client::Lock::none) session_->transaction().hold(cluster_table(), key, row_lock(), current_);
}

// Another transaction may have deleted a row that was not locked.
int ha_ndb::rnd_pos(uchar* record, uchar* position) {
  const Bytes key = key_at(position);
  if (key.empty()) return HA_ERR_KEY_NOT_FOUND;
  const Cursor::Options options = cursor_options(Extent::whole);
  Result<ReadAhead::Rows> fetched = ReadAhead::Rows();
  Failure failure =
      ahead_ ? session_->attempt([&] { return (fetched = ahead_->row_at(key, options)).failure(); }) : Failure{};
  Cursor single(*binding_, *session_);  // a scan may be under way
  if (!failure) failure = single.by_primary_key(key, options, *fetched);
  if (failure) return fail(failure);
  return single.at_end() ? HA_ERR_KEY_NOT_FOUND : take(single.image(), record);
}

// For count(*). Once it plans a join, MariaDB asks again only to compare indexes, which is not worth a scan.
ha_rows ha_ndb::records() {
  if (session_ != nullptr && session_->copy() != nullptr) return stats.records;  // for its progress
  if (session_ == nullptr || table->reginfo.join_tab != nullptr || !allows(ha_thd(), Shortcut::pushed_count))
    return HA_POS_ERROR;
  ndb::handler::Transaction& x = session_->transaction();
  if (x.changed(cluster_table().id()) != nullptr || row_lock() != client::Lock::none)
    return HA_POS_ERROR;  // MariaDB then reads the rows
  counters.scans++;
  const Result<std::uint64_t> count = x.committed().count(cluster_table());
  return count ? *count : HA_POS_ERROR;
}

// Whether MariaDB can read every value; other front ends may have stored some that it cannot hold.
int ha_ndb::check(THD*, HA_CHECK_OPT*) {
  table->use_all_columns();
  int status = ha_rnd_init(true);
  while (status == 0) status = ha_rnd_next(table->record[0]);
  ha_rnd_end();
  return status == HA_ERR_END_OF_FILE ? HA_ADMIN_OK : HA_ADMIN_FAILED;
}

const COND* ha_ndb::cond_push(const COND* condition) {
  if (!allows(ha_thd(), Shortcut::pushed_condition)) return condition;
  PushedCondition pushed = filter_for(const_cast<COND*>(condition), *binding_);
  filter_ = std::move(pushed.filter);
  if (!filter_.empty()) counters.pushed_conditions++;
  return pushed.whole && !pushed.has_expressions ? nullptr : condition;
}

// ---- indexes

int ha_ndb::index_init(uint key, bool) {
  active_index = key;
  return 0;
}

int ha_ndb::index_end() {
  active_index = MAX_KEY;
  cursor_.reset();
  if (ahead_) ahead_->listed().clear();
  in_open_range_ = false;
  return end_changes();
}

int ha_ndb::read_range(uchar* record, KeyBound first, KeyBound last, bool backwards) {
  Cursor& rows = cursor();
  const bool ends = !(backwards ? first : last).key.empty();
  const Cursor::Options options = cursor_options(ends ? Extent::whole : Extent::unknown);
  return deliver(rows.range(active_index, {std::move(first), std::move(last)}, backwards, options), record);
}

int ha_ndb::index_first(uchar* record) {
  return caller_ == Caller::range ? begin_range(record, {}) : read_range(record, {}, {}, false);
}

int ha_ndb::index_read_map(uchar* record, const uchar* key, key_part_map parts, ha_rkey_function how) {
  const std::string tuple(view_of(key, calculate_key_len(table, active_index, key, parts)));
  if (caller_ == Caller::range) return begin_range(record, {tuple, how == HA_READ_AFTER_KEY});
  if (ahead_) ahead_->will_look_up(active_index, key);
  int status = HA_ERR_WRONG_COMMAND;
  switch (how) {
    case HA_READ_KEY_EXACT:
    case HA_READ_PREFIX:
      status = read_range(record, {tuple, false}, {tuple, true}, false);
      break;
    case HA_READ_PREFIX_LAST:
      status = read_range(record, {tuple, false}, {tuple, true}, true);
      break;
    case HA_READ_KEY_OR_NEXT:
      status = read_range(record, {tuple, false}, {}, false);
      break;
    case HA_READ_AFTER_KEY:
      status = read_range(record, {tuple, true}, {}, false);
      break;
    case HA_READ_BEFORE_KEY:
      status = read_range(record, {}, {tuple, false}, true);
      break;
    case HA_READ_KEY_OR_PREV:
    case HA_READ_PREFIX_LAST_OR_PREV:
      status = read_range(record, {}, {tuple, true}, true);
      break;
    default:
      break;
  }
  return status == HA_ERR_END_OF_FILE ? HA_ERR_KEY_NOT_FOUND : status;
}

// MariaDB reads a constant table in this way, once.
int ha_ndb::index_read_idx_map(uchar* record, uint index, const uchar* key, key_part_map parts, ha_rkey_function how) {
  SCOPE_VALUE(caller_, table->const_table ? Caller::constant : caller_);
  return ::handler::index_read_idx_map(record, index, key, parts, how);
}

int ha_ndb::index_read_last_map(uchar* record, const uchar* key, key_part_map parts) {
  return index_read_map(record, key, parts, HA_READ_PREFIX_LAST);
}

int ha_ndb::index_next(uchar* record) {
  if (caller_ == Caller::batch) return next_batched();
  return caller_ == Caller::range ? deliver(cursor_->next(), record) : step(record, false);
}

// MariaDB may turn round, or walk on beyond the key that it has asked for.
int ha_ndb::step(uchar* record, bool backwards) {
  if (cursor_ && cursor_->backwards() == backwards) {
    const int status = deliver(cursor_->next(), record);
    if (status != HA_ERR_END_OF_FILE || !cursor_->bounded() || (backwards && ahead_ && ahead_->reads_one_value()))
      return status;
  }
  return resume(record, binding_->key(active_index).order, backwards);
}

// From the last row. A cursor ends with its statement, but HANDLER .. READ NEXT goes on.
int ha_ndb::resume(uchar* record, const store::SortOrder* order, bool backwards) {
  if (current_.empty()) return HA_ERR_END_OF_FILE;
  if (order == nullptr && table->open_by_handler) return fail(unsupported("HANDLER .. NEXT without an ordered index"));
  Cursor& rows = cursor();
  return deliver(rows.go_on(order, current_, backwards, cursor_options(Extent::unknown)), record);
}

int ha_ndb::index_next_same(uchar* record, const uchar* key, uint length) {
  if (!cursor_ || !cursor_->bounded() || cursor_->backwards()) return ::handler::index_next_same(record, key, length);
  return deliver(cursor_->next(), record);
}

// ---- ranges: as MariaDB reads them, but the cursor knows where they end

int ha_ndb::read_range_first(const key_range* first, const key_range* last, bool equal, bool sorted) {
  SCOPE_VALUE(caller_, Caller::range);
  return ::handler::read_range_first(first, last, equal, sorted);
}

int ha_ndb::read_range_next() {
  SCOPE_VALUE(caller_, Caller::range);
  return ::handler::read_range_next();
}

int ha_ndb::begin_range(uchar* record, KeyBound first) {
  Cursor& rows = cursor();
  KeyBound last = end_range == nullptr ? KeyBound{} : KeyBound::of(*end_range);
  return deliver(rows.range(active_index, {std::move(first), std::move(last)}, false, cursor_options(Extent::whole)),
                 record);
}

}  // namespace ndb::mariadb
