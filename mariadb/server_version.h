// What differs between MariaDB 10.11 and 11.8. No other source of the engine tests the version.
#pragma once
#include "mariadb_headers.h"

#include <sql_acl.h>

#include <string>
#include <string_view>

namespace ndb::mariadb {

// The costs that an engine reports, in the unit of 10.11: the read of a page.
class Costs {
 protected:
  ~Costs() = default;
  virtual double scan_cost() = 0;
  virtual double read_cost(uint key, uint ranges, ha_rows rows) = 0;
  virtual double index_cost(uint key, uint ranges, ha_rows rows) = 0;  // without ranges: what it adds to read_cost()
  // The optimiser considers these ranges. True: the engine would read them in batches.
  virtual bool takes_batches(uint key, RANGE_SEQ_IF* ranges, void* parameter, uint count, uint flags) = 0;
};

// A loose index scan takes a round trip for each group, which pays only for large groups. 10.11 derives its cost from
// the size of a block, and finds it infinite if a block has room for only one key.
inline constexpr uint kBlockBytesToScan = 1, kBlockBytesToSkip = 16384;

#if MYSQL_VERSION_ID < 110000

using DatabaseToList = LEX_CSTRING;
using TimestampValue = timeval;
inline constexpr ::handler::Table_flags kNoCopyBesideWriters = 0;
// How much cheaper a join that begins with the table of ORDER BY must seem. The server charges it a whole scan.
inline constexpr ulonglong kGainForLimit = 10;

// Turns a lambda without captures into a function for a handlerton's calls about transactions.
template <class Call>
auto transaction_call(Call) {
  return [](handlerton*, auto... arguments) { return Call()(arguments...); };
}

inline const char* database_to_lock(const std::string& name) { return name.c_str(); }
inline const char* text_of(const char* name) { return name; }
inline const char* partition_named(const char* name) { return name; }
inline bool same_identifier(const char* a, const char* b) { return my_strcasecmp(system_charset_info, a, b) == 0; }
inline const TYPELIB* typelib_of(const Field& field) { return field.get_typelib(); }
inline std::size_t bytes_of_weights(std::size_t result) { return result; }  // of strnxfrm()
inline void refresh_index_flags(TABLE&, uint) {}
inline bool has_vector_index(const TABLE_SHARE&) { return false; }
inline bool only_counts_vector_indexes(const TABLE_SHARE&) { return false; }
inline bool keep_writers_out(const TABLE&) { return true; }
inline bool find_engine_of(THD* thd, const TABLE_LIST& named, handlerton** engine) {  // false: no such table
  return ha_table_exists(thd, &named.db, &named.table_name, nullptr, nullptr, engine);
}
inline bool session_prefers_copies(const THD& thd) {
  return thd.variables.alter_algorithm == Alter_info::ALTER_TABLE_ALGORITHM_COPY;
}
inline void count_rows(::handler& file, ha_rows read, ha_rows updated) {
  file.rows_read += read;
  file.rows_changed += updated;
}
inline void forget_cached_queries(THD* thd, const LEX_CSTRING& database) { query_cache.invalidate(thd, database.str); }
inline Table_type type_in_frm(THD* thd, char* path, LEX_CSTRING* engine) {
  return dd_frm_type(thd, path, engine, nullptr, nullptr);
}
inline void name_share(THD* thd, TABLE_SHARE* share, const char* database, const char* table, const char* path) {
  init_tmp_table_share(thd, share, database, 0, table, path);
}
inline void note_snapshot_position(THD* thd) { binlog_hton->start_consistent_snapshot(binlog_hton, thd); }
inline bool log_table_map(TABLE& table) { return !table.in_use->binlog_write_table_map(&table); }
inline int log_row(TABLE& table, const uchar* before, const uchar* after) {
  THD* thd = table.in_use;
  if (before == nullptr) return thd->binlog_write_row(&table, true, after);
  if (after == nullptr) return thd->binlog_delete_row(&table, true, before);
  return thd->binlog_update_row(&table, true, before, after);
}
// The account that a login would get; without a host, a role. `found` points into the arguments.
inline bool find_account(Security_context* found, const char* user, const char* host, const char* ip,
                         const char* database) {
  return !acl_getroot(found, user, host, ip, database);
}
inline bool revoke_routine_grants(THD* thd, const char* database, const char* name, const Sp_handler* kind) {
  return !sp_revoke_privileges(thd, database, name, kind);
}

class CostedHandler : public ::handler, protected Costs {
 public:
  using ::handler::handler;
  double scan_time() final { return scan_cost(); }
  double key_scan_time(uint) final { return scan_cost(); }
  double read_time(uint key, uint ranges, ha_rows rows) final { return read_cost(key, ranges, rows); }
  double keyread_time(uint key, uint ranges, ha_rows rows) final { return index_cost(key, ranges, rows); }
  ha_rows multi_range_read_info_const(uint key, RANGE_SEQ_IF* ranges, void* parameter, uint count, uint* size,
                                      uint* flags, Cost_estimate* cost) final {
    const uint offered = *flags;
    const ha_rows rows = ::handler::multi_range_read_info_const(key, ranges, parameter, count, size, flags, cost);
    cost->idx_io_count = 0;  // an index has no blocks to read
    if (takes_batches(key, ranges, parameter, count, offered)) *flags &= ~uint{HA_MRR_USE_DEFAULT_IMPL};
    return rows;
  }
};

inline void set_type(sequence_definition*, const Field&) {}
inline bool has_unsigned_type(const sequence_definition&) { return false; }

#else

#define NDB_HAS_SHOW_CREATE_SERVER

using DatabaseToList = const LEX_CSTRING;
using TimestampValue = my_timeval;
// An online copy of this server would miss the writes of the others.
inline constexpr ::handler::Table_flags kNoCopyBesideWriters = HA_NO_ONLINE_ALTER;
inline constexpr ulonglong kGainForLimit = 2;

template <class Call>
auto transaction_call(Call call) {
  return call;
}

inline Lex_ident_db_normalized database_to_lock(const std::string& name) { return {name.c_str(), name.size()}; }
inline const char* text_of(const LEX_CSTRING& name) { return name.str; }
inline Lex_ident_partition partition_named(const char* name) { return Lex_ident_partition(Lex_cstring_strlen(name)); }
inline bool same_identifier(const char* a, const char* b) { return partition_named(a).streq(partition_named(b)); }
inline const TYPELIB* typelib_of(const Field& field) {
  const bool has_members = field.real_type() == MYSQL_TYPE_ENUM || field.real_type() == MYSQL_TYPE_SET;
  return has_members ? static_cast<const Field_enum&>(field).typelib() : nullptr;
}
template <class Transformed>
std::size_t bytes_of_weights(const Transformed& result) {
  if constexpr (std::is_integral_v<Transformed>) {
    return result;
  } else {
    return result.m_result_length;
  }
}
inline void refresh_index_flags(TABLE& table, uint key) {
  table.key_info[key].index_flags = table.file->index_flags(key, 0, true);
}
inline bool has_vector_index(const TABLE_SHARE& share) { return share.total_keys != share.keys; }
// Around each rename and drop, the server discovers the table into a private share, even under an interim name.
inline bool only_counts_vector_indexes(const TABLE_SHARE& share) { return share.tmp_table != NO_TMP_TABLE; }
inline bool find_engine_of(THD* thd, const TABLE_LIST& named, handlerton** engine) {
  return ha_table_exists(thd, &named.db, &named.table_name, nullptr, engine);
}
// For a copy into another engine, the server weakens its metadata lock. A second one stays. False: it has an error.
inline bool keep_writers_out(const TABLE& table) {
  THD* thd = table.in_use;
  if (thd->lex->alter_info.requested_lock == Alter_info::ALTER_TABLE_LOCK_NONE) {
    my_error(ER_ALTER_OPERATION_NOT_SUPPORTED_REASON, MYF(0), "LOCK=NONE", "only a copy can change the engine",
             "LOCK=SHARED");
    return false;
  }
  MDL_request request;
  MDL_REQUEST_INIT(&request, MDL_key::TABLE, table.s->db.str, table.s->table_name.str, MDL_SHARED_NO_WRITE,
                   MDL_STATEMENT);
  return thd->locked_tables_mode != LTM_NONE ||
         !thd->mdl_context.acquire_lock(&request, static_cast<double>(thd->variables.lock_wait_timeout));
}
inline bool session_prefers_copies(const THD&) { return false; }
inline void count_rows(::handler& file, ha_rows read, ha_rows updated) {
  file.rows_stats.read += read;
  file.rows_stats.updated += updated;
}
inline void forget_cached_queries(THD* thd, const LEX_CSTRING& database) { query_cache.invalidate(thd, database); }
inline Table_type type_in_frm(THD* thd, char* path, LEX_CSTRING* engine) {
  return dd_frm_type(thd, path, engine, nullptr);
}
inline void name_share(THD* thd, TABLE_SHARE* share, const char* database, const char* table, const char* path) {
  init_tmp_table_share(thd, share, database, 0, table, path, true);
}
inline void note_snapshot_position(THD* thd) { binlog_tp.start_consistent_snapshot(thd); }
inline bool log_table_map(TABLE& table) { return !mysql_bin_log.write_table_map(table.in_use, &table); }
inline int log_row(TABLE& table, const uchar* before, const uchar* after) {
  THD* thd = table.in_use;
  Event_log* log = mysql_bin_log.as_event_log();
  binlog_cache_data* cache = binlog_get_cache_data(thd->binlog_get_cache_mngr(), true);
  if (before == nullptr) return thd->binlog_write_row(&table, log, cache, true, after);
  if (after == nullptr) return thd->binlog_delete_row(&table, log, cache, true, BINLOG_ROW_IMAGE_FULL, before);
  return thd->binlog_update_row(&table, log, cache, true, BINLOG_ROW_IMAGE_FULL, before, after);
}
inline bool find_account(Security_context* found, const char* user, const char* host, const char* ip,
                         const char* database) {
  return !acl_getroot(found, Lex_cstring_strlen(user), Lex_cstring_strlen(host), Lex_cstring_strlen(ip),
                      Lex_cstring_strlen(database));
}
inline bool revoke_routine_grants(THD* thd, const char* database, const char* name, const Sp_handler* kind) {
  return !sp_revoke_privileges(thd, Lex_ident_db(Lex_cstring_strlen(database)),
                               Lex_ident_routine(Lex_cstring_strlen(name)), kind);
}

// 11.8 counts milliseconds, and adds the server's own work for each row.
class CostedHandler : public ::handler, protected Costs {
 public:
  using ::handler::handler;
  IO_AND_CPU_COST scan_time() final { return in_time(scan_cost()); }
  IO_AND_CPU_COST key_scan_time(uint, ha_rows) final { return scan_time(); }
  IO_AND_CPU_COST rnd_pos_time(ha_rows) final { return {}; }  // an index delivers whole rows
  // Apart from the estimate of ranges, only that of a loose index scan counts blocks.
  IO_AND_CPU_COST keyread_time(uint key, ulong ranges, ha_rows rows, ulonglong blocks) final {
    constexpr double kProhibitive = 1e12;
    if (blocks != 0 && !weighs_ranges_ && stats.block_size == kBlockBytesToScan) return in_time(kProhibitive);
    return in_time(read_cost(key, static_cast<uint>(ranges), rows) + index_cost(key, 0, rows));
  }
  void update_optimizer_costs(OPTIMIZER_COSTS* each) final {
    each->row_lookup_cost = 0;
    each->key_next_find_cost = each->row_next_find_cost;
    each->key_copy_cost = each->row_copy_cost;
  }
  ha_rows multi_range_read_info_const(uint key, RANGE_SEQ_IF* ranges, void* parameter, uint count, uint* size,
                                      uint* flags, ha_rows limit, Cost_estimate* cost) final {
    SCOPE_VALUE(weighs_ranges_, true);
    const uint offered = *flags;
    const ha_rows rows =
        ::handler::multi_range_read_info_const(key, ranges, parameter, count, size, flags, limit, cost);
    if (takes_batches(key, ranges, parameter, count, offered)) *flags &= ~uint{HA_MRR_USE_DEFAULT_IMPL};
    return rows;
  }

 private:
  static IO_AND_CPU_COST in_time(double pages) {
    constexpr double kPageMilliseconds = 0.002;
    return {0, pages * kPageMilliseconds};
  }
  bool weighs_ranges_ = false;
};

// As read_fields(). ALTER SEQUENCE starts from the values of the parser.
inline void set_type(sequence_definition* s, const Field& number) {
  s->value_type = number.type();
  s->is_unsigned = number.is_unsigned();
  s->min_value_from_parser = Longlong_hybrid(s->min_value, s->is_unsigned);
  s->max_value_from_parser = Longlong_hybrid(s->max_value, s->is_unsigned);
  s->start_from_parser = Longlong_hybrid(s->start, s->is_unsigned);
}
inline bool has_unsigned_type(const sequence_definition& s) { return s.is_unsigned; }

#endif

inline void name_share(THD* thd, TABLE_SHARE* share, const TABLE_SHARE& as) {
  name_share(thd, share, as.db.str, as.table_name.str, as.normalized_path.str);
}

// 11.8 has MySQL's collations as other names of its own.
inline std::string_view canonical_name(CHARSET_INFO& collation) {
  const std::string_view name(collation.coll_name.str, collation.coll_name.length);
  if (name == "utf8mb4_0900_as_ci") return "utf8mb4_uca1400_nopad_as_ci";
  if (name == "utf8mb4_0900_as_cs") return "utf8mb4_uca1400_nopad_as_cs";
  if (name == "utf8mb4_0900_bin") return "utf8mb4_nopad_bin";
  return name == "utf8mb4_0900_ai_ci" ? "utf8mb4_uca1400_nopad_ai_ci" : name;
}

}  // namespace ndb::mariadb
