// MariaDB's handler: one open table of one session. It has MariaDB's entry points, in files by subject, and the
// binding to the cluster's table. What lasts for one statement is in a TableReader and a TableWriter.
#pragma once
#include "server.h"

#include "discovery.h"
#include "table_reader.h"
#include "table_writer.h"

namespace ndb::mariadb {

class ha_ndb : public CostedHandler {
 public:
  ha_ndb(handlerton* engine, TABLE_SHARE* share) : CostedHandler(engine, share) {}

  // ---- ha_open.cc: what it can do, opening, statements
  Table_flags table_flags() const override;
  ulong index_flags(uint key, uint part, bool all_parts) const override;
  const char* index_type(uint key) override;
  uint max_supported_keys() const override { return MAX_KEY; }
  uint max_supported_key_length() const override { return MAX_KEY_LENGTH; }
  uint max_supported_key_part_length() const override { return MAX_KEY_LENGTH; }
  uint8 table_cache_type() override { return HA_CACHE_TBL_NOCACHE; }  // other servers write, too
  int open(const char* path, int mode, uint flags) override;
  int close() override;
  int discover_check_version() override;
  uint lock_count() const override { return 0; }
  THR_LOCK_DATA** store_lock(THD* thd, THR_LOCK_DATA** to, thr_lock_type type) override;
  int external_lock(THD* thd, int type) override;
  int start_stmt(THD* thd, thr_lock_type type) override;
  int extra(ha_extra_function operation) override;
  int reset() override;
  void print_error(int error, myf flags) override;
  bool is_fatal_error(int error, uint flags) override;
  bool get_error_message(int error, String* text) override;
  bool get_foreign_dup_key(char* table_name, uint table_bytes, char* key_name, uint key_bytes) override;

  // ---- ha_read.cc
  int rnd_init(bool scan) override;
  int rnd_next(uchar* record) override;
  int rnd_end() override { return index_end(); }
  void unlock_row() override;
  int index_init(uint key, bool sorted) override;
  int index_end() override;
  int index_read_map(uchar* record, const uchar* key, key_part_map parts, ha_rkey_function how) override;
  int index_read_idx_map(uchar* record, uint index, const uchar* key, key_part_map parts,
                         ha_rkey_function how) override;
  int index_read_last_map(uchar* record, const uchar* key, key_part_map parts) override;
  int index_first(uchar* record) override;
  int index_last(uchar* record) override;
  int index_next(uchar* record) override;
  int index_prev(uchar* record) override;
  int index_next_same(uchar* record, const uchar* key, uint length) override;
  int read_range_first(const key_range* first, const key_range* last, bool equal, bool sorted) override;
  int read_range_next() override;
  ha_rows records() override;
  int check(THD* thd, HA_CHECK_OPT*) override;
  const COND* cond_push(const COND* condition) override;
  void cond_pop() override {
    if (reader_) reader_->set_filter({});
  }
  ReadAhead* read_ahead() const {
    return reader_ ? reader_->read_ahead() : nullptr;
  }  // null: the statement reads row by row

  // ---- ha_positions.cc
  void position(const uchar* record) override;
  int rnd_pos(uchar* record, uchar* position) override;
  int cmp_ref(const uchar* first, const uchar* second) override;
  int tell_aliases_of_update();  // of the current row, whose new values are in record[0]

  // ---- ha_batch.cc: the rows of many keys in one round trip
  bool takes_batches(uint key, RANGE_SEQ_IF* ranges, void* parameter, uint count, uint flags) override;
  ha_rows multi_range_read_info(uint key, uint ranges, uint rows, uint parts, uint* buffer_size, uint* flags,
                                Cost_estimate* cost) override;
  int multi_range_read_init(RANGE_SEQ_IF* ranges, void* parameter, uint count, uint mode, HANDLER_BUFFER*) override;
  int multi_range_read_next(range_id_t* range) override;
  int prepare_range_scan(const key_range* first, const key_range* last) override;
  int multi_range_read_explain_info(uint mode, char* text, size_t size) override;

  // ---- ha_fulltext.cc
  FT_INFO* ft_init_ext(uint flags, uint key, String* query) override;
  int ft_init() override;
  int ft_read(uchar* record) override;

  // ---- ha_write.cc
  TableWriter& writer();  // of the statement
  int write_row(const uchar* record) override;
  int update_row(const uchar* before, const uchar* after) override;
  int delete_row(const uchar* record) override;
  int direct_update_rows_init(List<Item>* fields) override;
  int direct_update_rows(ha_rows* changed, ha_rows* found) override;
  void get_auto_increment(ulonglong offset, ulonglong increment, ulonglong wanted, ulonglong* first,
                          ulonglong* reserved) override;
  void restore_auto_increment(ulonglong previous) override;
  void release_auto_increment() override;
  void start_bulk_insert(ha_rows rows, uint flags) override;
  int end_bulk_insert() override;

  // ---- ha_estimates.cc
  int info(uint flags) override;
  ha_rows records_in_range(uint key, const key_range* first, const key_range* last, page_range*) override;
  ha_rows estimate_rows_upper_bound() override;
  ha_rows all_rows() const;  // about; for a join, MariaDB's figure may be lower (selectivity.h)
  const key_map* keys_to_use_for_scanning() override;
  double scan_cost() override;
  double read_cost(uint key, uint ranges, ha_rows rows) override;
  double index_cost(uint key, uint ranges, ha_rows rows) override;
  void get_dynamic_partition_info(PARTITION_STATS* figures, uint partition) override;
  enum row_type get_row_type() const override;
  int analyze(THD* thd, HA_CHECK_OPT*) override;
  void update_create_info(HA_CREATE_INFO* info) override;

  // ---- ha_define.cc
  int create(const char* path, TABLE* form, HA_CREATE_INFO* info) override;
  int delete_table(const char* path) override;
  int rename_table(const char* from, const char* to) override;
  int truncate() override;
  int optimize(THD* thd, HA_CHECK_OPT*) override;

  // ---- ha_alter.cc
  bool can_switch_engines() override;
  enum_alter_inplace_result check_if_supported_inplace_alter(TABLE* altered, Alter_inplace_info* info) override;
  bool inplace_alter_table(TABLE* altered, Alter_inplace_info* info) override;
  bool commit_inplace_alter_table(TABLE* altered, Alter_inplace_info* info, bool commit) override;

  // ---- group_handler.cc
  const Binding* binding_without_locks() const;  // null: the statement locks the rows that it reads

  // ---- ha_partitions.cc
  bool check_if_updates_are_ignored(const char* statement) const override;
  bool check_if_incompatible_data(HA_CREATE_INFO*, uint changes) override { return changes != IS_EQUAL_YES; }
  int repair(THD* thd, HA_CHECK_OPT*) override;

  // ---- ha_foreign.cc
  char* get_foreign_key_create_info() override;
  void free_foreign_key_create_info(char* text) override { my_free(text); }
  int get_foreign_key_list(THD* thd, List<FOREIGN_KEY_INFO>* list) override;
  int get_parent_foreign_key_list(THD* thd, List<FOREIGN_KEY_INFO>* list) override;
  bool referenced_by_foreign_key() const noexcept override;

  const meta::Table& definition() const { return binding_->table().definition(); }
  bool is_copy() const { return is_copy_; }

 private:
  const client::Table& cluster_table() const { return binding_->table(); }
  TableReader& reader();

  Failure explain_if_decided();                    // before MariaDB makes anybody wait
  void steer_alteration(HA_CREATE_INFO& options);  // before MariaDB decides whether to ask the engine
  Failure create_second_table(const char* path, TABLE& altered, const HA_CREATE_INFO& options);
  bool leaves_cluster() const;
  Failure begin_to_leave();
  Failure await_other_servers(std::optional<thr_lock_type> type) const;
  bool truncate_partitions(const Alter_info& statement);
  bool rebuild_partitions(const Alter_info& statement);
  bool exchange_partition();
  void disguise_partition_move();
  void end_disguise();
  void hide_partitions_from_foreign_keys();
  bool show_partitions();  // false: they were not hidden
  Failure bind();
  void take_estimates(std::shared_ptr<const Estimates> summary, bool for_people);
  void describe_for_people(uint flags);
  std::uint64_t next_number();
  void leave_statement();
  int fail(const Failure& failure);

  bool is_copy_ = false;   // that ALTER TABLE fills (table_copy.h)
  bool outdated_ = false;  // and cannot be discovered again now (discovery.h)
  LockedTableFile locked_file_;
  partition_info* hidden_partitions_ = nullptr;
  std::function<void()> undo_disguise_;
  std::unique_ptr<Binding> binding_;
  std::uint64_t generation_ = 0;  // of the dictionary, when the binding was last checked
  std::shared_ptr<const Estimates> summary_;
  AutoIncrement counter_;
  ReadLock lock_;
  ReadPosition position_;

  // Of the statement
  std::optional<TableReader> reader_;
  std::optional<TableWriter> writer_;
  TableCopy* online_copy_ = nullptr;  // it has the rows of the present scan
  std::vector<ha_rows> partition_rows_;
  key_map clustered_keys_{0};
};

int drop_table(const char* path);

}  // namespace ndb::mariadb
