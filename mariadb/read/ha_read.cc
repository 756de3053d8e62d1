// The handler's calls that read. They go to the statement's TableReader.
#include "ha_ndb.h"
#include "pushdown.h"
#include "table_copy.h"

namespace ndb::mariadb {

using Caller = TableReader::Caller;

// The server's own work on a table that stays locked has no start of a statement.
TableReader& ha_ndb::reader() {
  NDB_CHECK(binding_ != nullptr);
  return reader_ ? *reader_ : reader_.emplace(*this, *binding_, lock_, position_);
}

// ---- the whole table

int ha_ndb::rnd_init(bool) {
  TableCopy* copy = has_trait(*ha_thd()->lex, kMayCopyTable) ? TableCopy::of(ha_thd()) : nullptr;
  online_copy_ = copy != nullptr && copy->is_online_from(*table) ? copy : nullptr;
  // MariaDB's copy reads no generated column, but a TableCopy needs them to move rows between partitions.
  const bool is_copied = table->vfield != nullptr && copy != nullptr;
  if (is_copied && ha_thd()->lex->alter_info.partition_flags != 0) table->use_all_columns();
  reader().begin_scan();
  return 0;
}

int ha_ndb::rnd_next(uchar* record) {
  if (online_copy_ != nullptr) return online_copy_->read_row(*binding_, record);
  return reader().next_in_scan(record);
}

void ha_ndb::unlock_row() {
  if (reader_) reader_->reject_current();
}

ha_rows ha_ndb::records() { return reader_ ? reader_->count() : HA_POS_ERROR; }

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
  if (!pushed.filter.empty()) counters.pushed_conditions++;
  reader().set_filter(std::move(pushed.filter));
  return pushed.whole && !pushed.has_expressions ? nullptr : condition;
}

// ---- indexes

int ha_ndb::index_init(uint key, bool) {
  active_index = key;
  position_.missed_key.clear();
  return 0;
}

int ha_ndb::index_end() {
  active_index = MAX_KEY;
  if (reader_) reader_->close_cursor();
  return writer_ ? writer_->end_changes() : 0;
}

int ha_ndb::index_read_map(uchar* record, const uchar* key, key_part_map parts, ha_rkey_function how) {
  return reader().seek(record, key, parts, how);
}

// MariaDB reads a constant table in this way, once.
int ha_ndb::index_read_idx_map(uchar* record, uint index, const uchar* key, key_part_map parts, ha_rkey_function how) {
  const Caller caller = table->const_table ? Caller::constant : Caller::server;
  return reader().call_as(caller, [&] { return ::handler::index_read_idx_map(record, index, key, parts, how); });
}

int ha_ndb::index_read_last_map(uchar* record, const uchar* key, key_part_map parts) {
  return index_read_map(record, key, parts, HA_READ_PREFIX_LAST);
}

int ha_ndb::index_first(uchar* record) { return reader().first(record); }
int ha_ndb::index_last(uchar* record) { return reader().last(record); }
int ha_ndb::index_next(uchar* record) { return reader().next(record); }
int ha_ndb::index_prev(uchar* record) { return reader().previous(record); }

int ha_ndb::index_next_same(uchar* record, const uchar* key, uint length) {
  if (!reader().ends_with_its_key()) return ::handler::index_next_same(record, key, length);
  return reader().next_in_range(record);
}

int ha_ndb::read_range_first(const key_range* first, const key_range* last, bool equal, bool sorted) {
  return reader().call_as(Caller::range, [&] { return ::handler::read_range_first(first, last, equal, sorted); });
}

int ha_ndb::read_range_next() {
  return reader().call_as(Caller::range, [&] { return ::handler::read_range_next(); });
}

}  // namespace ndb::mariadb
