#include "table_reader.h"

#include "constant_tables.h"
#include "errors.h"
#include "ha_ndb.h"
#include "settings.h"
#include "os/files.h"
#include "plan.h"
#include "table_copy.h"
#include "handler/aggregate.h"

namespace ndb::mariadb {
namespace {

constexpr std::uint32_t kFirstRowsOfAll = 4096;  // of a range that the statement will probably read to its end

// The statement is a SELECT that names one table once, perhaps through views that MariaDB has merged into it.
bool has_one_source(THD& thd) {
  const LEX& lex = *thd.lex;
  TABLE_LIST* source = lex.query_tables;
  while (source != nullptr && source->view != nullptr && source->is_merged_derived()) source = source->next_global;
  return lex.sql_command == SQLCOM_SELECT && source != nullptr && source->next_global == nullptr &&
         !StatementTraits::of(&thd).calls_routines && thd.in_sub_stmt == 0;
}

bool updates_or_deletes(const LEX& statement) {
  return has_trait(statement, kChangesRows) && !has_trait(statement, kInsertsValues | kInsertsSelected | kLoads);
}

}  // namespace

TableReader::TableReader(ha_ndb& owner, Binding& binding, const ReadLock& lock, ReadPosition& position)
    : owner_(owner),
      binding_(binding),
      form_(binding.form()),
      session_(Session::of(form_.in_use)),
      buffer_(lock.buffer(form_.in_use)),
      lock_(lock),
      position_(position) {}

// Nobody writes to it then.
bool TableReader::is_source_of_copy() const { return session_.statement().copy() != nullptr && !owner_.is_copy(); }

client::Lock TableReader::row_lock() const {
  if (is_source_of_copy()) return client::Lock::none;
  return lock_.is_for_writes() ? client::Lock::exclusive : lock_.mode;
}

client::Wait TableReader::lock_wait() const {
  if (lock_.type == TL_READ_SKIP_LOCKED || lock_.type == TL_WRITE_SKIP_LOCKED) return client::Wait::skip;
  return settings::lock_wait_timeout(form_.in_use) == 0 ? client::Wait::refuse : client::Wait::wait;
}

// No other read has to agree with this one, so it needs no snapshot.
bool TableReader::is_only_read() const {
  if (caller_ != Caller::constant) return false;
  const Binding::BoundKey& key = binding_.key(owner_.active_index);
  if (!key.primary && (key.unique < 0 || !ahead_)) return false;
  if (session_.in_transaction() && form_.in_use->tx_isolation > ISO_READ_COMMITTED) return false;
  return has_one_source(*form_.in_use);
}

// InnoDB's single-table UPDATE passes over the locked rows of the clustered index whose committed values do not match.
bool TableReader::is_semi_consistent() const {
  if (form_.in_use->lex->sql_command != SQLCOM_UPDATE || !lock_.is_for_writes()) return false;
  if (buffer_.transaction().read_view().detects_conflicts() && form_.in_use->tx_isolation == ISO_READ_COMMITTED)
    return false;
  return owner_.active_index == MAX_KEY || owner_.active_index == form_.s->primary_key;
}

// InnoDB then shares the locks of a secondary index's entries, and never looks at the versions of their rows.
bool TableReader::reads_only_entries() const {
  const uint key = owner_.active_index, primary = form_.s->primary_key;
  if (row_lock() != client::Lock::shared || key == MAX_KEY || key == primary) return false;
  const auto holds = [&](uint number, const Field* field) {
    if (number == MAX_KEY) return false;
    const KEY& info = form_.key_info[number];
    return std::ranges::any_of(std::span(info.key_part, info.user_defined_key_parts), [&](const KEY_PART_INFO& part) {
      return part.fieldnr == field->field_index + 1 && (part.key_part_flag & HA_PART_KEY_SEG) == 0;
    });
  };
  return std::ranges::all_of(std::span(form_.field, form_.s->fields), [&](const Field* field) {
    return !bitmap_is_set(form_.read_set, field->field_index) || holds(key, field) || holds(primary, field);
  });
}

Cursor::Options TableReader::cursor_options(Extent extent) const {
  const StatementTraits traits = StatementTraits::of(form_.in_use);
  Cursor::Options options{{row_lock(), lock_wait()}, filter_};
  handler::Locking& locking = options.locking;
  locking.newest = is_source_of_copy();
  locking.alone = is_only_read();
  locking.provisional = true;
  locking.awaits_writers = !is_semi_consistent();
  locking.shares_absent_keys = lock_.is_for_writes() && updates_or_deletes(*form_.in_use->lex);
  locking.ignores_snapshot = buffer_.transaction().read_view().detects_conflicts() && reads_only_entries();
  ha_rows needed = caller_ == Caller::constant ? 0 : rows_needed(form_);
  if (needed == 0 && extent == Extent::unknown && locking.lock != client::Lock::none) needed = 1;
  locking.to_end = needed == 0;
  options.wanted =
      needed == 0 ? kFirstRowsOfAll : static_cast<std::uint32_t>(std::min<ha_rows>(needed, kFirstRowsOfAll));
  if (ahead_) {
    locking.batch = handler::kLockedTogether;
    locking.needed = static_cast<std::uint32_t>(std::min<ha_rows>(needed, UINT32_MAX));
    options.ahead = ahead_.get();
  }
  locking.recalls = ahead_ || traits.allows(Shortcut::foreseen_conflict);
  options.key = owner_.active_index;
  options.projects = traits.allows(Shortcut::projection);
  return options;
}

void TableReader::close_cursor() {
  may_reject_ = reads_announced_ = false;
  cursor_.reset();
  if (ahead_) ahead_->listed().clear();
  list_.is_in_range = false;
}

int TableReader::take(Bytes image, uchar* record) {
  position_.image = image;
  position_.missed_key.clear();
  handler::ProvisionalLocks* locks = buffer_.transaction().locks().provisional_locks();
  may_reject_ = locks != nullptr && row_lock() != client::Lock::none;
  if (may_reject_) locks->use(binding_.table(), position_.image);
  list_.rows++;
  if (lock_.mode != client::Lock::none) session_.row_waits().count_locked_rows(1);
  const bool changes = lock_.is_for_writes();
  if (changes) {
    owner_.writer().will_change(position_.image);
    session_.note_target_row();
  }
  const Failure failure = binding_.decode(
      position_.image, {record, changes, owner_.active_index, lock_.mode != client::Lock::none, ahead_.get()},
      buffer_.transaction());
  return failure ? session_.fail(failure) : 0;
}

void TableReader::reject_current() {
  if (!std::exchange(may_reject_, false)) return;
  if (sorted_rows(form_) != nullptr) return;  // MariaDB means a row of its sort buffer
  if (auto* locks = buffer_.transaction().locks().provisional_locks()) locks->reject(binding_.table(), position_.image);
}

int TableReader::deliver(Failure failure, uchar* record) {
  may_reject_ = false;
  for (; !failure && !cursor().at_end(); failure = cursor().next()) {
    if (cursor().lacks_fields()) [[unlikely]] {
      failure = cursor().complete_row();
      if (failure) break;
      if (cursor().image().empty()) continue;
    }
    if (!cursor().needs_test()) return take(cursor().image(), record);
    if (const int error = take(cursor().image(), form_.record[0])) return error;
    const bool is_in_range = cursor().in_range();
    if (is_in_range && record == form_.record[0]) return 0;
    reject_current();
    if (is_in_range) return take(cursor().image(), record);
  }
  return failure ? session_.fail(failure) : HA_ERR_END_OF_FILE;
}

// ---- the whole table

int TableReader::next_in_scan(uchar* record) {
  if (!scan_begins_ && !cursor_) return resume(record, binding_.primary_order(), false);
  const bool locks_table = scan_begins_ && row_lock() != client::Lock::none && buffer_.transaction().locks_ranges();
  if (locks_table) session_.row_waits().count_locked_rows(owner_.stats.records);  // its filter may hide most of them
  Cursor& rows = cursor();
  const int status =
      deliver(std::exchange(scan_begins_, false) ? rows.scan(cursor_options(Extent::whole)) : rows.next(), record);
  if (status != HA_ERR_END_OF_FILE || session_.statement().copy() == nullptr) return status;
  // On the way to another engine, this is the last moment at which the statement can fail.
  dictionary().refresh(os::monotonic_now());
  const HeldLock* lock = session_.statement().copy()->lock();
  const Failure failure = lock != nullptr ? lock->check() : Failure{};
  return failure ? report(form_.in_use, failure) : status;
}

void TableReader::note_position(Bytes key) {
  if (!ahead_ || key.empty() || !cursor_ || cursor().at_end()) return;
  ahead_->note_position(key);
  if (row_lock() != client::Lock::none)
    buffer_.transaction().locks().hold(binding_.table(), key, row_lock(), position_.image);
}

void TableReader::note_move(Bytes from, Bytes to) {
  if (!moved_) moved_.emplace(binding_.table().shape());
  moved_->note_move(from, to);
}

// Another transaction may have deleted a row that was not locked.
int TableReader::read_at(Bytes key, uchar* record) {
  if (key.empty()) return HA_ERR_KEY_NOT_FOUND;
  if (moved_) key = moved_->current(key);
  const Cursor::Options options = cursor_options(Extent::whole);
  Result<ReadAhead::Rows> fetched = ReadAhead::Rows();
  if (ahead_) {
    const Failure failure = buffer_.attempt([&] {
      fetched = ahead_->row_at(key, options);
      return fetched.failure();
    });
    if (failure) return session_.fail(failure);
  }
  Cursor single(binding_, buffer_);  // a scan may be under way
  if (const Failure failure = single.by_primary_key(key, options, *fetched)) return session_.fail(failure);
  return single.at_end() ? HA_ERR_KEY_NOT_FOUND : take(single.image(), record);
}

// For count(*). Once it plans a join, MariaDB asks again only to compare indexes, which is not worth a scan.
ha_rows TableReader::count() {
  if (session_.statement().copy() != nullptr) return owner_.stats.records;  // for its progress
  if (form_.reginfo.join_tab != nullptr || !allows(form_.in_use, Shortcut::pushed_count)) return HA_POS_ERROR;
  handler::Transaction& x = buffer_.transaction();
  if (row_lock() != client::Lock::none) return HA_POS_ERROR;  // MariaDB then reads the rows
  if (x.writes().changed(binding_.table().id()) != nullptr) {
    const double estimate = binding_.known().statistics->get(binding_.table())->rows;
    if (!handler::may_aggregate_with_own_rows(x, binding_.table(), estimate)) return HA_POS_ERROR;
  }
  counters.scans++;
  const Result<std::uint64_t> rows = handler::count_visible_rows(x, binding_.table());
  return rows ? *rows : HA_POS_ERROR;
}

// ---- the active index

int TableReader::read_range(uchar* record, KeyBound first, KeyBound last, bool backwards) {
  Cursor& rows = cursor();
  reads_announced_ = false;
  const bool ends = !(backwards ? first : last).key.empty();
  const bool replaces_scan = !ends && owner_.is_clustering_key(owner_.active_index);
  const Cursor::Options options = cursor_options(ends || replaces_scan ? Extent::whole : Extent::unknown);
  return deliver(rows.range(owner_.active_index, {std::move(first), std::move(last)}, backwards, options), record);
}

bool TableReader::is_handler_without_order() const {
  return form_.open_by_handler && binding_.key(owner_.active_index).order == nullptr;
}

int TableReader::first(uchar* record) {
  if (is_handler_without_order()) return session_.fail(unsupported("HANDLER .. FIRST without an ordered index"));
  return caller_ == Caller::range ? begin_range(record, {}) : read_range(record, {}, {}, false);
}

int TableReader::last(uchar* record) {
  if (is_handler_without_order()) return session_.fail(unsupported("HANDLER .. LAST without an ordered index"));
  if (auto range = std::exchange(list_.whole, {})) {
    // MariaDB would take the end for that of all its ranges. A row outside this one makes it go on with the next.
    const int status = read_whole_backwards(record, std::move(*range));
    const bool is_last_range = ahead_ && ahead_->listed().empty() && list_.descending.empty();
    if (status != HA_ERR_END_OF_FILE || is_last_range) return status;
  }
  return read_range(record, {}, {}, true);
}

int TableReader::read_whole_backwards(uchar* record, KeyRange range) {
  const int status = read_range(record, std::move(range.first), std::move(range.last), true);
  reads_announced_ = true;
  return status;
}

int TableReader::seek(uchar* record, const uchar* key, key_part_map parts, ha_rkey_function how) {
  const std::string tuple(view_of(key, calculate_key_len(&form_, owner_.active_index, key, parts)));
  if (caller_ == Caller::range) return begin_range(record, {tuple, how == HA_READ_AFTER_KEY});
  if (ahead_) ahead_->will_look_up(owner_.active_index, key);
  if (ahead_ && caller_ == Caller::constant && row_lock() == client::Lock::none)
    expect_other_constant_tables(form_, buffer_.transaction());
  const bool is_announced = !tuple.empty() && tuple == list_.announced;
  list_.announced.clear();
  if (auto range = std::exchange(list_.whole, {}); range && how != HA_READ_KEY_EXACT)
    return read_whole_backwards(record, std::move(*range));
  if (form_.open_by_handler && is_long_unique(form_.key_info[owner_.active_index])) return HA_ERR_WRONG_COMMAND;
  if (is_announced && how == HA_READ_PREFIX_LAST_OR_PREV) how = HA_READ_PREFIX_LAST;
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
  reads_announced_ = is_announced;
  if (status != HA_ERR_END_OF_FILE) return status;
  if (form_.open_by_handler) position_.missed_key = tuple;
  return HA_ERR_KEY_NOT_FOUND;
}

int TableReader::next(uchar* record) {
  if (caller_ == Caller::batch) return next_listed();
  return caller_ == Caller::range ? next_in_range(record) : step(record, false);
}

// MariaDB may turn round, or walk on beyond the key that it has asked for.
int TableReader::step(uchar* record, bool backwards) {
  if (const std::string& missed = position_.missed_key; !missed.empty())
    return backwards ? read_range(record, {}, {missed, false}, true) : read_range(record, {missed, true}, {}, false);
  if (cursor_ && cursor().backwards() == backwards) {
    const int status = deliver(cursor().next(), record);
    if (status != HA_ERR_END_OF_FILE || !cursor().bounded()) return status;
    const bool reads_one_value = reads_announced_ || (ahead_ && ahead_->reads_one_value());
    if (backwards && reads_one_value) return status;
  }
  return resume(record, binding_.key(owner_.active_index).order, backwards);
}

// From the last row. A cursor ends with its statement, but HANDLER .. READ NEXT goes on.
int TableReader::resume(uchar* record, const store::SortOrder* order, bool backwards) {
  if (position_.image.empty()) return HA_ERR_END_OF_FILE;
  if (order == nullptr && form_.open_by_handler)
    return session_.fail(unsupported("HANDLER .. NEXT without an ordered index"));
  Cursor& rows = cursor();
  return deliver(rows.go_on(order, position_.image, backwards, cursor_options(Extent::unknown)), record);
}

// As MariaDB reads a range, but the cursor knows where it ends.
int TableReader::begin_range(uchar* record, KeyBound first) {
  Cursor& rows = cursor();
  KeyBound last = owner_.end_range == nullptr ? KeyBound{} : KeyBound::of(*owner_.end_range);
  return deliver(
      rows.range(owner_.active_index, {std::move(first), std::move(last)}, false, cursor_options(Extent::whole)),
      record);
}

// ---- a list of ranges

void TableReader::begin_list(bool in_batches) {
  list_ = {};
  if (!ahead_) return;
  ahead_->listed().clear();
  list_.in_batches = in_batches;
  list_.has_more = true;
}

// `needed`: rows, after which the statement may stop; 0 = all. It should not lock many more.
std::size_t TableReader::next_batch_size(std::size_t needed) const {
  constexpr std::size_t kKeysTogether = 1024, kKeysWithLimit = 32, kGrowth = 8;
  if (needed == 0) return kKeysTogether;
  std::size_t keys = list_.taken / 4;
  if (row_lock() == client::Lock::none) {
    keys = std::max({needed, kKeysWithLimit, list_.taken});
  } else if (list_.rows < needed) {
    const std::size_t missing = needed - list_.rows;
    const bool is_unique = (form_.key_info[owner_.active_index].flags & HA_NOSAME) != 0;
    const std::size_t likely = missing * list_.taken / std::max({list_.rows, list_.taken, std::size_t{1}});
    keys = std::max(keys, is_unique ? missing : std::min(likely, kGrowth * list_.taken));
  }
  return std::clamp<std::size_t>(keys, 1, kKeysTogether);
}

Failure TableReader::fetch_batch(const Cursor::Options& options) {
  NDB_CHECK(list_.has_more);
  const std::size_t most = next_batch_size(options.locking.needed);
  std::list<ReadAhead::Listed>& listed = ahead_->listed();
  for (KEY_MULTI_RANGE range; listed.size() < most;) {
    list_.has_more = !owner_.mrr_funcs.next(owner_.mrr_iter, &range);
    if (!list_.has_more) break;
    listed.push_back({range.ptr, {KeyBound::of(range.start_key), KeyBound::of(range.end_key)}});
  }
  list_.taken += listed.size();
  cursor_.reset();  // it views the rows of the last batch
  return ahead_->fetch_listed(owner_.active_index, options);
}

Failure TableReader::fetch_descending_batch() {
  for (KEY_MULTI_RANGE range; list_.has_more;) {
    list_.has_more = !owner_.mrr_funcs.next(owner_.mrr_iter, &range);
    if (list_.has_more) list_.descending.push_back({KeyBound::of(range.start_key), KeyBound::of(range.end_key)});
  }
  const Cursor::Options options = cursor_options(Extent::whole);
  const std::size_t most = next_batch_size(options.locking.needed);
  std::list<ReadAhead::Listed>& listed = ahead_->listed();
  while (listed.size() < most && !list_.descending.empty()) {
    const bool is_value = list_.descending.back().is_value();
    if (!is_value && !listed.empty()) break;  // it is locked when it is read, so no later key may be locked before
    listed.push_back({nullptr, std::move(list_.descending.back())});
    list_.descending.pop_back();
    if (!is_value) break;
  }
  list_.taken += listed.size();
  cursor_.reset();
  return ahead_->fetch_listed(owner_.active_index, options);
}

int TableReader::announce_descending(const KeyRange& range) {
  if (binding_.has_own_order(owner_.active_index) || !range.is_value()) list_.whole = range;
  if (!ahead_) return 0;
  std::list<ReadAhead::Listed>& listed = ahead_->listed();
  if (listed.empty()) {
    if (const Failure failure = fetch_descending_batch()) return session_.fail(failure);
  }
  if (!listed.empty()) listed.pop_front();
  if (range.is_value()) list_.announced = range.last.key;
  return 0;
}

int TableReader::next_listed() {
  NDB_CHECK(list_.in_batches);
  int status = list_.is_in_range ? next_in_range(form_.record[0]) : HA_ERR_END_OF_FILE;
  while (status == HA_ERR_END_OF_FILE) {
    list_.is_in_range = false;
    const Cursor::Options options = cursor_options(Extent::whole);
    std::list<ReadAhead::Listed>& listed = ahead_->listed();
    if (listed.empty() && list_.has_more) {
      if (const Failure failure = fetch_batch(options)) return session_.fail(failure);
    }
    if (listed.empty()) break;
    KeyRange range = std::move(listed.front().range);
    list_.range = listed.front().id;
    listed.pop_front();
    list_.is_in_range = true;
    status = deliver(cursor().range(owner_.active_index, std::move(range), false, options), form_.record[0]);
  }
  return status;
}

}  // namespace ndb::mariadb
