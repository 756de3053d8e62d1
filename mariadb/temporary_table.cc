#include "temporary_table.h"

#include <create_options.h>

#include "errors.h"

namespace ndb::mariadb {
namespace {

handlerton* local_engine() {
  handlerton* innodb = ha_resolve_by_legacy_type(current_thd, DB_TYPE_INNODB);
  return ha_storage_engine_is_enabled(innodb) ? innodb : myisam_hton;
}

// Passes each call on to a handler of the local engine, which takes part in transactions by itself.
class TemporaryTable final : public WrappingHandler {
 public:
  TemporaryTable(handlerton* engine, TABLE_SHARE* share, ::handler* rows)
      : WrappingHandler(engine, share), rows_(rows) {}

  Table_flags table_flags() const override { return rows_->ha_table_flags() & ~(HA_DUPLICATE_POS | HA_HAS_RECORDS); }
  ulong index_flags(uint key, uint part, bool all_parts) const override {
    return rows_->index_flags(key, part, all_parts) & ~ulong{HA_DO_INDEX_COND_PUSHDOWN | HA_DO_RANGE_FILTER_PUSHDOWN};
  }
  const char* index_type(uint key) override { return rows_->index_type(key); }
  uint max_supported_keys() const override { return rows_->max_supported_keys(); }
  uint max_supported_key_length() const override { return rows_->max_supported_key_length(); }
  uint max_supported_key_part_length() const override { return rows_->max_supported_key_part_length(); }

  int create(const char* path, TABLE* form, HA_CREATE_INFO* info) override {
    if (form->s->next_number_keypart != 0)
      return report(ha_thd(), unsupported("AUTO_INCREMENT in a later part of a key of a temporary table"));
    if (has_vector_index(*form->s)) return report(ha_thd(), unsupported("vector indexes"));
    return add_default_options() ? rows_->ha_create(path, form, info) : HA_ERR_OUT_OF_MEM;
  }
  int open(const char* path, int mode, uint flags) override {
    if (!add_default_options()) return HA_ERR_OUT_OF_MEM;
    const int status = rows_->ha_open(table, path, mode, flags | HA_OPEN_NO_PSI_CALL);
    ref_length = rows_->ref_length;
    stats = rows_->stats;
    return status;
  }
  int close() override { return rows_->ha_close(); }
  int truncate() override {
    const int status = rows_->ha_truncate();
    ref_length = rows_->ref_length;
    return status;
  }
  int delete_table(const char* path) override { return drop_temporary_table(path); }
  bool set_ha_share_ref(Handler_share** share) override {
    return ::handler::set_ha_share_ref(share) || rows_->set_ha_share_ref(share);
  }
  void change_table_ptr(TABLE* form, TABLE_SHARE* share) override {
    ::handler::change_table_ptr(form, share);
    rows_->change_table_ptr(form, share);
  }

  // ---- statements
  uint lock_count() const override { return rows_->lock_count(); }
  THR_LOCK_DATA** store_lock(THD* thd, THR_LOCK_DATA** to, thr_lock_type type) override {
    return rows_->store_lock(thd, to, type);
  }
  int external_lock(THD* thd, int type) override { return rows_->ha_external_lock(thd, type); }
  int start_stmt(THD* thd, thr_lock_type type) override { return rows_->start_stmt(thd, type); }
  void init_table_handle_for_HANDLER() override { rows_->init_table_handle_for_HANDLER(); }
  int extra(ha_extra_function operation) override { return rows_->extra(operation); }
  int reset() override { return rows_->ha_reset(); }
  bool get_error_message(int error, String* text) override { return rows_->get_error_message(error, text); }

  // ---- reads
  int rnd_init(bool scan) override { return rows_->ha_rnd_init(scan); }
  int rnd_next(uchar* record) override { return rows_->ha_rnd_next(record); }
  int rnd_end() override { return rows_->ha_rnd_end(); }
  void position(const uchar* record) override {
    rows_->position(record);
    std::memcpy(ref, rows_->ref, ref_length);
  }
  int rnd_pos(uchar* record, uchar* position) override { return rows_->ha_rnd_pos(record, position); }
  int cmp_ref(const uchar* a, const uchar* b) override { return rows_->cmp_ref(a, b); }
  int index_init(uint key, bool sorted) override { return rows_->ha_index_init(key, sorted); }
  int index_end() override { return rows_->ha_index_end(); }
  int index_read_map(uchar* record, const uchar* key, key_part_map parts, ha_rkey_function how) override {
    return rows_->ha_index_read_map(record, key, parts, how);
  }
  int index_read_last_map(uchar* record, const uchar* key, key_part_map parts) override {
    return index_read_map(record, key, parts, HA_READ_PREFIX_LAST);
  }
  int index_first(uchar* record) override { return rows_->ha_index_first(record); }
  int index_last(uchar* record) override { return rows_->ha_index_last(record); }
  int index_next(uchar* record) override { return rows_->ha_index_next(record); }
  int index_prev(uchar* record) override { return rows_->ha_index_prev(record); }
  int index_next_same(uchar* record, const uchar* key, uint length) override {
    return rows_->ha_index_next_same(record, key, length);
  }

  // ---- writes. The local handler draws AUTO_INCREMENT numbers, but MariaDB reads and corrects them in this one.
  int write_row(const uchar* record) override {
    rows_->next_insert_id = next_insert_id;
    const int status = rows_->ha_write_row(record);
    next_insert_id = rows_->next_insert_id;
    insert_id_for_cur_row = rows_->insert_id_for_cur_row;
    return status;
  }
  void release_auto_increment() override { rows_->ha_release_auto_increment(); }
  int update_row(const uchar* before, const uchar* after) override { return rows_->ha_update_row(before, after); }
  int delete_row(const uchar* record) override { return rows_->ha_delete_row(record); }
  void start_bulk_insert(ha_rows rows, uint flags) override { rows_->ha_start_bulk_insert(rows, flags); }
  int end_bulk_insert() override { return rows_->ha_end_bulk_insert(); }

  // ---- estimates
  int info(uint flags) override {
    const int status = rows_->info(flags);
    stats = rows_->stats;
    errkey = rows_->errkey;
    return status;
  }
  ha_rows records_in_range(uint key, const key_range* first, const key_range* last, page_range* pages) override {
    return rows_->records_in_range(key, first, last, pages);
  }
  ha_rows estimate_rows_upper_bound() override { return rows_->estimate_rows_upper_bound(); }
  void update_create_info(HA_CREATE_INFO* info) override { rows_->update_create_info(info); }
  int analyze(THD* thd, HA_CHECK_OPT* options) override { return rows_->ha_analyze(thd, options); }
  int check(THD* thd, HA_CHECK_OPT* options) override { return rows_->ha_check(thd, options); }

 private:
  ::handler& wrapped() override { return *rows_; }
  // The local engine expects its own table options in the share.
  bool add_default_options() {
    engine_option_value* none = nullptr;
    return !parse_option_list(ha_thd(), &table_share->option_struct, &none, rows_->ht->table_options, true,
                              &table_share->mem_root);
  }

  std::unique_ptr<::handler> rows_;
};

}  // namespace

bool is_temporary_path(const char* path) {
  return std::string_view(path + dirname_length(path)).starts_with(tmp_file_prefix "-temptable-");
}

bool is_temporary_table(const TABLE_SHARE* share) {
  return share != nullptr && share->tmp_table != NO_TMP_TABLE && share->path.str != nullptr &&
         is_temporary_path(share->path.str);
}

::handler* new_temporary_handler(handlerton* engine, TABLE_SHARE* share, MEM_ROOT* root) {
  ::handler* rows = get_new_handler(share, root, local_engine());
  return rows == nullptr ? nullptr : new (root) TemporaryTable(engine, share, rows);
}

int drop_temporary_table(const char* path) { return local_engine()->drop_table(local_engine(), path); }

}  // namespace ndb::mariadb
