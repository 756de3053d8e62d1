#include "staged_keys.h"

#include "next_records.h"

namespace ndb::mariadb {
namespace {

constexpr std::size_t kStagedBytesMax = 32u << 20;  // in memory at a time

// These engines let a second handler read an open table, as MariaDB does for a merge of indexes.
bool is_scanned_temporary(const TABLE& table) {
  constexpr legacy_db_type kEngines[] = {DB_TYPE_INNODB, DB_TYPE_MYISAM, DB_TYPE_ARIA, DB_TYPE_HEAP};
  if (table.s->tmp_table != TRANSACTIONAL_TMP_TABLE && table.s->tmp_table != NON_TRANSACTIONAL_TMP_TABLE) return false;
  if (std::ranges::count(kEngines, table.file->ht->db_type) == 0) return false;
  return table.file->inited == ::handler::RND && table.file->get_lock_type() != F_WRLCK;
}

void copy_to_record(Field& column, const uchar* record) {
  std::memcpy(column.ptr, record + column.offset(column.table->record[0]), column.pack_length());
  column.is_null_in_record(record) ? column.set_null() : column.set_notnull();
}

// Calls each(record) until it returns false. An error ends it early; the statement's own scan will report that.
void scan_with_clone(TABLE& table, const std::function<bool(const uchar*)>& each) {
  THD* thd = table.in_use;
  ::handler* const clone = table.file->clone(table.s->normalized_path.str, thd->mem_root);
  if (clone == nullptr) return;
  std::vector<uchar> record(table.s->default_values, table.s->default_values + table.s->rec_buff_length);
  if (clone->ha_external_lock(thd, F_RDLCK) == 0) {
    if (clone->ha_rnd_init(true) == 0) {
      while (thd->killed == NOT_KILLED && clone->ha_rnd_next(record.data()) == 0 && each(record.data())) {
      }
      clone->ha_rnd_end();
    }
    clone->ha_external_unlock(thd);
  }
  clone->ha_close();
  delete clone;
}

}  // namespace

bool StagedKeys::supplies(const NextKeys& keys) {
  const TABLE* table = keys.columns().front()->table;
  if (!is_scanned_temporary(*table)) return false;
  if (table->in_use->lex->limit_rows_examined != nullptr) return false;  // it would count these rows
  return std::ranges::all_of(keys.columns(), [&](Field* f) { return f->table == table && f->stored_in_db(); });
}

// False: there are no more.
bool StagedKeys::read_more(const Target& target) {
  if (std::exchange(has_ended_, true)) return false;
  keys_.clear();
  position_ = 0;
  TABLE& table = *target.keys.columns().front()->table;
  ha_rows row = 0;
  const auto show_rows = [&](const std::function<bool()>& each_row) {
    SavedRecords saved;
    saved.add(table);
    scan_with_clone(table, [&](const uchar* record) {
      if (row++ < rows_read_) return true;
      for (Field* column : target.keys.columns()) copy_to_record(*column, record);
      return each_row();
    });
  };
  std::string key;
  target.keys.compute(show_rows, [&](client::Values values) {
    if (target.lookups.encode(values, &key)) keys_.bytes32(key);
    has_ended_ = keys_.size() < kStagedBytesMax;
    return has_ended_;
  });
  rows_read_ = row;
  return true;
}

bool StagedKeys::go_behind(Bytes key) {
  for (Reader rest(keys_.view().substr(position_)); rest.left() > 0;) {
    if (rest.bytes32() != key) continue;
    position_ = keys_.size() - rest.left();
    return true;
  }
  return false;
}

void StagedKeys::each_after(Bytes key, const Target& target, const handler::Prefetcher::EachKey& each) {
  while (!go_behind(key)) {
    if (read_more(target)) continue;
    position_ = keys_.size();  // the guess was wrong, or the statement scans the table again
    return;
  }
  for (Reader rest(keys_.view().substr(position_)); rest.left() > 0 && each(rest.bytes32());) {
  }
}

}  // namespace ndb::mariadb
