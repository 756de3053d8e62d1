// What the handler can do, how it opens a table, and how statements begin and end.
#include "discovery.h"
#include "early_lock.h"
#include "errors.h"
#include "guard.h"
#include "ha_ndb.h"
#include "index_flushes.h"
#include "key_abilities.h"
#include "local_tables.h"
#include "long_hash_keys.h"
#include "parent_gates.h"
#include "partitions.h"
#include "server_image.h"
#include "shortcuts.h"
#include "statement.h"
#include "table_copy.h"
#include "table_rewrite.h"

#include <sql_parse.h>

namespace ndb::mariadb {

static bool creates_temporary_table() {
  return current_thd != nullptr && current_thd->lex->is_lex_started && current_thd->lex->tmp_table();
}

::handler::Table_flags ha_ndb::table_flags() const {
  bool has_hash_keys = true;  // only the handler that prepares a definition has no share
  if (table_share == nullptr) contain([&] { has_hash_keys = !defines_long_hash_key(current_thd); });
  return HA_REC_NOT_IN_SEQ | HA_NULL_IN_KEY | HA_CAN_INDEX_BLOBS | HA_PARTIAL_COLUMN_READ | HA_HAS_RECORDS |
         HA_BINLOG_ROW_CAPABLE | HA_CAN_TABLE_CONDITION_PUSHDOWN | HA_CAN_DIRECT_UPDATE_AND_DELETE |
         (has_hash_keys ? HA_CAN_HASH_KEYS : 0) | HA_CAN_GEOMETRY | HA_CAN_VIRTUAL_COLUMNS | HA_CAN_SKIP_LOCKED |
         HA_CAN_SQL_HANDLER | HA_AUTO_PART_KEY | HA_CAN_FULLTEXT | HA_CAN_FULLTEXT_EXT | HA_PRIMARY_KEY_IN_READ_INDEX |
         HA_CAN_ONLINE_BACKUPS | HA_CONCURRENT_OPTIMIZE | kNoCopyBesideWriters |
         (creates_temporary_table() ? 0 : HA_CAN_TABLES_WITHOUT_ROLLBACK);
}

// An ordered index leads straight to the rows in memory, so MariaDB may scan it instead of the table, and skip a sort.
ulong ha_ndb::index_flags(uint key, uint part, bool all_parts) const {
  constexpr ulong kRanges = HA_READ_NEXT | HA_READ_PREV | HA_READ_RANGE | HA_KEYREAD_ONLY | HA_KEY_SCAN_NOT_ROR;
  if (table_share == nullptr || table_share->key_info == nullptr) return kRanges | HA_READ_ORDER;
  if (clustered_keys_.is_set(key)) return kRanges | HA_READ_ORDER | HA_CLUSTERED_INDEX;
  const KEY& info = table_share->key_info[key];
  if (is_fulltext(info)) return 0;
  // SHOW KEYS asks about single parts, and says of InnoDB's long unique keys that they ascend.
  if (is_long_unique(info)) return HA_ONLY_WHOLE_INDEX | HA_KEY_SCAN_NOT_ROR | (all_parts ? 0 : HA_READ_ORDER);
  if (info.algorithm == HA_KEY_ALG_HASH && (info.flags & HA_NOSAME) != 0)
    return HA_ONLY_WHOLE_INDEX | HA_KEY_SCAN_NOT_ROR;
  const enum_sql_command command = all_parts || table == nullptr ? SQLCOM_END : ha_thd()->lex->sql_command;
  if (command == SQLCOM_SHOW_CREATE || command == SQLCOM_SHOW_KEYS)
    return kRanges | HA_READ_ORDER;  // or they omit DESC
  for (uint p = 0; p <= part && p < info.user_defined_key_parts; p++) {
    // MariaDB's search for an index for MIN or MAX ends at the first part without an order, even an unused one.
    if (command == SQLCOM_SELECT && read_ahead() != nullptr &&
        !bitmap_is_set(table->read_set, info.key_part[p].fieldnr - 1u))
      break;
    const enum_field_types type = table_share->field[info.key_part[p].fieldnr - 1]->real_type();
    if (type == MYSQL_TYPE_ENUM || type == MYSQL_TYPE_SET) return kRanges;  // the cluster orders them by their texts
    if (binding_ != nullptr && binding_->digest(key, p) != nullptr) return kRanges;
  }
  return kRanges | HA_READ_ORDER;
}

const char* ha_ndb::index_type(uint key) {
  if (is_fulltext(table_share->key_info[key])) return "FULLTEXT";
  return (index_flags(key, 0, false) & HA_READ_RANGE) != 0 ? "BTREE" : "HASH";
}

// ---- opening

// No metadata lock announces that an index is complete, so an open transaction may go on without that index.
static bool may_stand_for(THD* thd, std::string_view version, const KnownTable& known) {
  if (version == known.version) return true;
  if (!thd->in_active_multi_stmt_transaction() || version != version_during_build(known.version)) return false;
  const bool is_first_statement = thd->transaction->all.ha_list == nullptr;
  if (is_first_statement && index_flushes().keeps_stalling(std::string(version))) return false;
  return std::ranges::all_of(known.table.definition().ordered, &meta::OrderedIndex::ready);
}

Failure ha_ndb::bind() {
  const std::uint64_t generation = dictionary().generation();
  const char* path = table_share->normalized_path.str;
  const auto known = dictionary().find(is_copy_ ? TableCopy::of(ha_thd())->name_at(path) : TableName::of_path(path));
  if (!known) return known.failure();
  const LEX_CUSTRING& version = table_share->tabledef_version;
  if (!may_stand_for(ha_thd(), view_of(version.str, version.length), **known)) return {Error::version_moved, {}};
  if (binding_ == nullptr || &binding_->known() != known->get()) {
    auto binding = Binding::make(*table, *known);
    if (!binding) return {Error::bad_definition, "MariaDB's definition of the table does not fit the cluster's"};
    leave_statement();
    binding_ = std::move(*binding);
    tell_key_abilities(*binding_);
    // The cluster tests these keys for all servers, so MariaDB need not search for duplicates itself.
    if (table_share->long_unique_table) table_share->long_unique_table = false;
    for (uint k = 0; k < table_share->keys; k++) {
      if (binding_->key(k).is_being_built) table_share->keys_in_use.clear_bit(k);  // it gets another version afterwards
    }
  }
  if (view_of(version.str, version.length) == (*known)->version) generation_ = generation;  // or its next user decides
  return {};
}

int ha_ndb::open(const char*, int, uint) {
  const TableCopy* copy = TableCopy::of(ha_thd());
  is_copy_ = copy != nullptr && copy->is_at(table_share->normalized_path.str);
  Failure failure = bind();
  if (!failure && !await_other_servers({})) failure = bind();
  if (failure.error == Error::version_moved || failure.error == Error::no_such_table) {
    if (LocalAlteration::forbids_discovery(ha_thd(), *table_share)) return fail({Error::no_such_table, {}});
    drop_early_lock(ha_thd());
    return HA_ERR_TABLE_DEF_CHANGED;
  }
  if (failure) return report(ha_thd(), failure);
  ref_length = static_cast<uint>(sizeof(std::uint16_t) + binding_->key_bytes_max());
  take_estimates(binding_->known().statistics->known(), false);  // the optimiser asks for newer ones
  return 0;
}

int ha_ndb::close() {
  show_partitions();
  end_disguise();
  leave_statement();
  binding_.reset();
  return 0;
}

int ha_ndb::discover_check_version() {
  // start_stmt() reports a failure. SHOW does not get there, and learns of it in the discovery.
  if (await_other_servers({}) && (sql_command_flags[current_thd->lex->sql_command] & CF_STATUS_COMMAND) != 0) return 1;
  const bool is_old = generation_ != dictionary().generation() && bind();
  outdated_ = is_old && LocalAlteration::forbids_discovery(current_thd, *table_share);
  const bool has_old_triggers = table_share->tdc != nullptr && table_share->tdc->flushed && has_early_lock(current_thd);
  if (outdated_ || (!is_old && !has_old_triggers)) return 0;
  drop_early_lock(current_thd);
  return 1;
}

// Before the table is open, only the statement tells what it wants. A wait that ends with another definition is then
// followed by a discovery instead of an error.
Failure ha_ndb::await_other_servers(std::optional<thr_lock_type> type) const {
  if (is_copy_) return {};
  THD* thd = current_thd;
  if (Failure f = Session::of(thd).locks().open_table(thd)) return f;
  if (Failure f = lock_before_opening(thd)) return f;
  if (!dictionary().has_locks()) return {};
  for (const TABLE_LIST* t = type ? nullptr : thd->lex->query_tables; t != nullptr; t = t->next_global) {
    if (view_of(t->table_name) == view_of(table_share->table_name) && view_of(t->db) == view_of(table_share->db))
      type = std::max(type.value_or(t->lock_type), t->lock_type);
  }
  const enum_sql_command command = thd->lex->sql_command;
  if (!type || (sql_command_flags[command] & CF_STATUS_COMMAND) != 0) return {};
  return await_access(thd, definition(),
                      *type >= TL_FIRST_WRITE || has_trait(*thd->lex, kAltersTable) ? Access::write : Access::read);
}

// ---- statements

THR_LOCK_DATA** ha_ndb::store_lock(THD*, THR_LOCK_DATA** to, thr_lock_type type) {
  if (type != TL_IGNORE && type != TL_UNLOCK) lock_.type = type;
  return to;
}

int ha_ndb::external_lock(THD* thd, int type) {
  if (type == F_UNLCK) {
    if (reader_) reader_->close_cursor();
    stop_filling(*table);
    locked_file_.unlock(*table_share);
    if (Session* session = Session::existing(thd)) session->unlock_tables_if_done();
    return 0;
  }
  lock_.note_table_lock(thd);
  if (const int error = start_stmt(thd, lock_.type)) return error;
  if (const Failure failure = Session::of(thd).lock_tables_if_asked()) return report_change(thd, failure);
  if (type != F_WRLCK) return 0;
  if (const Failure failure = begin_to_fill(*table, definition())) return report_change(thd, failure);
  const Failure failure = locked_file_.lock(thd, *table_share, binding_->known());
  return failure ? report(thd, failure) : 0;
}

int ha_ndb::start_stmt(THD* thd, thr_lock_type type) {
  lock_.type = type;
  // Under LOCK TABLES, MariaDB does not open the table again.
  if (thd->locked_tables_mode == LTM_LOCK_TABLES && discover_check_version() != 0)
    return report(thd, {Error::illegal_change, "another server has changed the locked table; run UNLOCK TABLES"});
  if (const Failure failure = await_other_servers(type)) return report(thd, failure);
  if (outdated_) return fail({Error::no_such_table, {}});
  if (table->pos_in_table_list != nullptr && table->pos_in_table_list->partition_names != nullptr)
    return report(thd, unsupported("the selection of partitions"));
  const bool writes_child = type >= TL_FIRST_WRITE && !definition().foreign.empty();
  if (writes_child && !pass_gates_of_parents(thd, definition())) return kReported;
  Session& session = Session::of(thd);
  if (const Failure failure = session.join()) return report(thd, failure);
  if (const Failure failure = session.log_position().check_definition(definition())) return report(thd, failure);
  if (const Failure failure = type >= TL_FIRST_WRITE ? session.will_write() : Failure{}) return report(thd, failure);
  if (const Failure failure = lock_.choose(thd, cluster_table())) return report(thd, failure);
  if (thd->rgi_slave == nullptr && thd->rgi_fake == nullptr) warn_of_unpadded_order(*table);
  reader_.reset();
  TableReader& rows = reader();
  if (allows(thd, Shortcut::batched_read)) rows.enable_read_ahead();
  if (lock_.mode != client::Lock::none) {
    session.will_lock();
    session.note_use(definition().id);
  }
  const Failure failure = leaves_cluster() ? begin_to_leave() : Failure{};
  return failure ? report_change(thd, failure) : 0;
}

void ha_ndb::leave_statement() {
  if (!clustered_keys_.is_clear_all()) {
    clustered_keys_.clear_all();
    refresh_index_flags(*table, table_share->primary_key);
  }
  reader_.reset();
  online_copy_ = nullptr;
  SCOPE_EXIT([&] { writer_.reset(); });
  if (writer_) writer_->close();
}

int ha_ndb::reset() {
  show_partitions();
  end_disguise();
  leave_statement();
  return 0;
}

int ha_ndb::extra(ha_extra_function operation) {
  if (operation == HA_EXTRA_IGNORE_DUP_KEY) writer().handle_duplicates(true);
  if (operation == HA_EXTRA_NO_IGNORE_DUP_KEY && writer_) writer_->handle_duplicates(false);
  if (operation == HA_EXTRA_ADD_CHILDREN_LIST && ha_thd()->lex->sql_command == SQLCOM_ALTER_TABLE) {
    substitute_engine(ha_thd());
    if (explain_if_decided()) return kReported;
    substitute_in_new_partitions(*table);
    hide_partitions_from_foreign_keys();
    disguise_partition_move();
  }
  if (operation == HA_EXTRA_PREPARE_FOR_ALTER_TABLE && is_copy_) TableCopy::of(ha_thd())->begin_rows(*table);
  if (operation == HA_EXTRA_PREPARE_FOR_RENAME) {
    if (const Failure failure = complete_arrival(ha_thd())) return report_change(ha_thd(), failure);
  }
  return 0;
}

// ---- errors

int ha_ndb::fail(const Failure& failure) { return Session::of(ha_thd()).fail(failure); }

void ha_ndb::print_error(int error, myf flags) {
  // MariaDB now discovers the table again. If that ends in a deadlock, this error would hide the rollback.
  THD* thd = ha_thd();
  if (error == HA_ERR_TABLE_DEF_CHANGED && thd->in_active_multi_stmt_transaction() && !thd->locked_tables_mode) return;
  if (error == HA_ERR_NO_PARTITION_FOUND) return table->part_info->print_no_partition_found(table, flags);
  const bool is_reported = (error == kReported || error == HA_ERR_LOCK_WAIT_TIMEOUT) && thd->is_error();
  if (!is_reported) ::handler::print_error(error, flags);
}

bool ha_ndb::is_fatal_error(int error, uint flags) {
  return error != HA_ERR_NO_PARTITION_FOUND && ::handler::is_fatal_error(error, flags);
}

bool ha_ndb::get_error_message(int, String* text) {
  if (writer_) text->append(lex_string(writer_->last_refusal().constraint()));
  return false;
}

}  // namespace ndb::mariadb
