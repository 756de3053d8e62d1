// The handler behind the guard (guard.h). Every call that can allocate memory or reach the cluster is listed here;
// tests/engine/engine_faults.bats names those that are missing.
#pragma once
#include "server.h"

#include "disk_data.h"
#include "errors.h"
#include "guard.h"
#include "ha_ndb.h"
#include "lateral_tables.h"

namespace ndb::mariadb {

class GuardedHandler final : public ha_ndb {
 public:
  using ha_ndb::ha_ndb;

  int open(const char* path, int mode, uint flags) override {
    return guarded([&] { return ha_ndb::open(path, mode, flags); }, kReported);
  }
  int close() override {
    return guarded([&] { return ha_ndb::close(); }, kReported);
  }
  int discover_check_version() override {
    return guarded([&] { return ha_ndb::discover_check_version(); }, 1);
  }
  bool get_foreign_dup_key(char* child, uint child_bytes, char* key, uint key_bytes) override {
    return guarded([&] { return ha_ndb::get_foreign_dup_key(child, child_bytes, key, key_bytes); }, false);
  }
  bool can_switch_engines() override {
    return guarded([&] { return ha_ndb::can_switch_engines(); }, false);
  }
  int external_lock(THD* thd, int type) override {
    return guarded([&] { return ha_ndb::external_lock(thd, type); }, kReported);
  }
  int start_stmt(THD* thd, thr_lock_type type) override {
    return guarded([&] { return ha_ndb::start_stmt(thd, type); }, kReported);
  }
  int extra(ha_extra_function operation) override {
    return guarded([&] { return ha_ndb::extra(operation); }, kReported);
  }
  void release_auto_increment() override {
    return guarded([&] { return ha_ndb::release_auto_increment(); });
  }
  void get_dynamic_partition_info(PARTITION_STATS* figures, uint partition) override {
    return guarded([&] { return ha_ndb::get_dynamic_partition_info(figures, partition); });
  }
  int reset() override {
    return guarded([&] { return ha_ndb::reset(); }, kReported);
  }
  void print_error(int error, myf flags) override {
    return guarded([&] { return ha_ndb::print_error(error, flags); });
  }

  int rnd_init(bool scan) override {
    return guarded([&] { return ha_ndb::rnd_init(scan); }, kReported);
  }
  int rnd_next(uchar* record) override {
    return on_rows([&] { return ha_ndb::rnd_next(record); });
  }
  int rnd_end() override {
    return guarded([&] { return ha_ndb::rnd_end(); }, kReported);
  }
  void position(const uchar* record) override {
    return guarded([&] { return ha_ndb::position(record); });
  }
  int rnd_pos(uchar* record, uchar* place) override {
    return on_rows([&] { return ha_ndb::rnd_pos(record, place); });
  }
  int cmp_ref(const uchar* first, const uchar* second) override {
    return guarded([&] { return ha_ndb::cmp_ref(first, second); }, 0);
  }
  void unlock_row() override {
    return guarded([&] { return ha_ndb::unlock_row(); });
  }
  int index_init(uint key, bool sorted) override {
    return guarded([&] { return ha_ndb::index_init(key, sorted); }, kReported);
  }
  int index_end() override {
    return guarded([&] { return ha_ndb::index_end(); }, kReported);
  }
  int index_read_map(uchar* record, const uchar* key, key_part_map parts, ha_rkey_function how) override {
    return on_rows([&] { return ha_ndb::index_read_map(record, key, parts, how); });
  }
  int index_read_idx_map(uchar* record, uint index, const uchar* key, key_part_map parts,
                         ha_rkey_function how) override {
    return on_rows([&] { return ha_ndb::index_read_idx_map(record, index, key, parts, how); });
  }
  int index_read_last_map(uchar* record, const uchar* key, key_part_map parts) override {
    return on_rows([&] { return ha_ndb::index_read_last_map(record, key, parts); });
  }
  int index_first(uchar* record) override {
    return on_rows([&] { return ha_ndb::index_first(record); });
  }
  int index_last(uchar* record) override {
    return on_rows([&] { return ha_ndb::index_last(record); });
  }
  int index_next(uchar* record) override {
    return on_rows([&] { return ha_ndb::index_next(record); });
  }
  int index_prev(uchar* record) override {
    return on_rows([&] { return ha_ndb::index_prev(record); });
  }
  int index_next_same(uchar* record, const uchar* key, uint length) override {
    return on_rows([&] { return ha_ndb::index_next_same(record, key, length); });
  }
  int read_range_first(const key_range* first, const key_range* last, bool equal, bool sorted) override {
    return on_rows([&] { return ha_ndb::read_range_first(first, last, equal, sorted); });
  }
  int read_range_next() override {
    return on_rows([&] { return ha_ndb::read_range_next(); });
  }
  ha_rows records() override {
    return guarded([&] { return ha_ndb::records(); }, HA_POS_ERROR);
  }
  const COND* cond_push(const COND* condition) override {
    return guarded([&] { return ha_ndb::cond_push(condition); }, condition);
  }
  ha_rows multi_range_read_info(uint key, uint ranges, uint rows, uint parts, uint* size, uint* flags,
                                Cost_estimate* cost) override {
    return guarded([&] { return ha_ndb::multi_range_read_info(key, ranges, rows, parts, size, flags, cost); },
                   HA_POS_ERROR);
  }
  int multi_range_read_init(RANGE_SEQ_IF* ranges, void* parameter, uint count, uint mode,
                            HANDLER_BUFFER* buffer) override {
    return guarded([&] { return ha_ndb::multi_range_read_init(ranges, parameter, count, mode, buffer); }, kReported);
  }
  int multi_range_read_next(range_id_t* range) override {
    return on_rows([&] { return ha_ndb::multi_range_read_next(range); });
  }
  int prepare_range_scan(const key_range* first, const key_range* last) override {
    return guarded([&] { return ha_ndb::prepare_range_scan(first, last); }, kReported);
  }
  int multi_range_read_explain_info(uint mode, char* text, size_t size) override {
    return guarded([&] { return ha_ndb::multi_range_read_explain_info(mode, text, size); }, 0);
  }

  int write_row(const uchar* record) override {
    return on_rows([&] { return ha_ndb::write_row(record); });
  }
  int update_row(const uchar* before, const uchar* after) override {
    if (const int status = on_rows([&] { return ha_ndb::update_row(before, after); })) return status;
    return guarded([&] { return tell_aliases_of_update(); }, kReported);
  }
  int direct_update_rows_init(List<Item>* fields) override {
    return guarded([&] { return ha_ndb::direct_update_rows_init(fields); }, kReported);
  }
  int direct_update_rows(ha_rows* changed, ha_rows* found) override {
    return on_rows([&] { return ha_ndb::direct_update_rows(changed, found); });
  }
  int delete_row(const uchar* record) override {
    return on_rows([&] { return ha_ndb::delete_row(record); });
  }
  void start_bulk_insert(ha_rows rows, uint flags) override {
    return guarded([&] { return ha_ndb::start_bulk_insert(rows, flags); });
  }
  int end_bulk_insert() override {
    return guarded([&] { return ha_ndb::end_bulk_insert(); }, kReported);
  }

  int info(uint flags) override {
    if (flags == (HA_STATUS_VARIABLE | HA_STATUS_NO_LOCK)) guarded([&] { avoid_stale_lateral_table(*table); });
    return guarded([&] { return ha_ndb::info(flags); }, kReported);
  }
  ha_rows records_in_range(uint key, const key_range* first, const key_range* last, page_range* pages) override {
    return guarded([&] { return ha_ndb::records_in_range(key, first, last, pages); }, HA_POS_ERROR);
  }
  ha_rows estimate_rows_upper_bound() override {
    return guarded([&] { return ha_ndb::estimate_rows_upper_bound(); }, HA_POS_ERROR);
  }
  const key_map* keys_to_use_for_scanning() override {
    return guarded([&] { return ha_ndb::keys_to_use_for_scanning(); }, &key_map_empty);
  }
  void update_create_info(HA_CREATE_INFO* options) override {
    return guarded([&] { return ha_ndb::update_create_info(options); });
  }
  void append_create_info(String* statement) override {
    return guarded([&] { return append_storage_clause(*table_share, statement); });
  }
  int check(THD* thd, HA_CHECK_OPT* options) override {
    return guarded([&] { return ha_ndb::check(thd, options); }, HA_ADMIN_FAILED);
  }
  int analyze(THD* thd, HA_CHECK_OPT* options) override {
    return guarded([&] { return ha_ndb::analyze(thd, options); }, HA_ADMIN_FAILED);
  }
  int optimize(THD* thd, HA_CHECK_OPT* options) override {
    return guarded([&] { return ha_ndb::optimize(thd, options); }, HA_ADMIN_FAILED);
  }
  int repair(THD* thd, HA_CHECK_OPT* options) override {
    return guarded([&] { return ha_ndb::repair(thd, options); }, HA_ADMIN_FAILED);
  }

  int create(const char* path, TABLE* form, HA_CREATE_INFO* options) override {
    return guarded([&] { return ha_ndb::create(path, form, options); }, kReported);
  }
  int delete_table(const char* path) override {
    return guarded([&] { return ha_ndb::delete_table(path); }, kReported);
  }
  int rename_table(const char* from, const char* to) override {
    return guarded([&] { return ha_ndb::rename_table(from, to); }, kReported);
  }
  int truncate() override {
    return guarded([&] { return ha_ndb::truncate(); }, kReported);
  }
  bool check_if_updates_are_ignored(const char* statement) const override {
    return guarded([&] { return ha_ndb::check_if_updates_are_ignored(statement); }, false);
  }
  enum_alter_inplace_result check_if_supported_inplace_alter(TABLE* altered, Alter_inplace_info* change) override {
    return guarded([&] { return ha_ndb::check_if_supported_inplace_alter(altered, change); }, HA_ALTER_ERROR);
  }
  bool inplace_alter_table(TABLE* altered, Alter_inplace_info* change) override {
    return guarded([&] { return ha_ndb::inplace_alter_table(altered, change); }, true);
  }
  bool commit_inplace_alter_table(TABLE* altered, Alter_inplace_info* change, bool commit) override {
    return guarded([&] { return ha_ndb::commit_inplace_alter_table(altered, change, commit); }, true);
  }
  FT_INFO* ft_init_ext(uint flags, uint key, String* query) override {
    return guarded([&] { return ha_ndb::ft_init_ext(flags, key, query); }, nullptr);
  }
  int ft_init() override {
    return guarded([&] { return ha_ndb::ft_init(); }, kReported);
  }
  int ft_read(uchar* record) override {
    return on_rows([&] { return ha_ndb::ft_read(record); });
  }
  char* get_foreign_key_create_info() override {
    return guarded([&] { return ha_ndb::get_foreign_key_create_info(); }, nullptr);
  }
  int get_foreign_key_list(THD* thd, List<FOREIGN_KEY_INFO>* list) override {
    return guarded([&] { return ha_ndb::get_foreign_key_list(thd, list); }, kReported);
  }
  int get_parent_foreign_key_list(THD* thd, List<FOREIGN_KEY_INFO>* list) override {
    return guarded([&] { return ha_ndb::get_parent_foreign_key_list(thd, list); }, kReported);
  }
  void get_auto_increment(ulonglong offset, ulonglong increment, ulonglong wanted, ulonglong* first,
                          ulonglong* reserved) override {
    *first = ULONGLONG_MAX;  // says that it has failed
    guarded([&] { ha_ndb::get_auto_increment(offset, increment, wanted, first, reserved); });
  }

 private:
  // In a trigger or function, DO swallows even an error that ends the transaction. Its caller must not seem to succeed.
  template <class Call>
  int on_rows(const Call& call) {
    return table->in_use->transaction_rollback_request ? HA_ERR_ROLLBACK : guarded(call, kReported);
  }
};

}  // namespace ndb::mariadb
