#include "log_file.h"

#include <log_event.h>
#include <set_var.h>
#include <transaction.h>

#include "os/files.h"
#include "server_dialect.h"
#include "servers/messages.h"

namespace ndb::mariadb {
namespace {

constexpr std::string_view kBookmarkFile = "ndb_binlog";
constexpr std::size_t kBookmarkBytesMax = 1024;

// From 2^30 to 2^31: far from the numbers that people choose, and positive for readers with signed integers.
uint32 as_gtid_part(std::uint64_t random) {
  constexpr uint32 kLeast = 1U << 30;
  return kLeast + static_cast<uint32>(random % kLeast);
}

std::uint64_t sequence_in_server(std::uint64_t cluster) { return last_gtid_of(cluster).value_or(rpl_gtid{}).seq_no; }

sql_mode_t sql_mode_named(const std::string& list) {
  sql_mode_t mode = 0;
  const auto names = split_words(list, ",");
  for (uint bit = 0; const char* name = sql_mode_string_representation(bit); bit++) {
    if (std::ranges::count(names, std::string_view(name)) != 0) mode |= sql_mode_t{1} << bit;
  }
  return mode;
}

// As MYSQL_BIN_LOG::write(), but it does not rotate the file. False: the log has failed.
bool append_alone(THD* thd, Log_event& event) {
  SCOPE_VALUE(thd->transaction->stmt.m_unsafe_rollback_flags, uint{THD_TRANS::DID_DDL});
  mysql_mutex_lock(mysql_bin_log.get_log_lock());
  SCOPE_EXIT([] { mysql_mutex_unlock(mysql_bin_log.get_log_lock()); });
  if (!mysql_bin_log.is_open() || mysql_bin_log.write_gtid_event(thd, true, false, 0, false)) return false;
  if (mysql_bin_log.write_event(&event) || mysql_bin_log.flush_and_sync(nullptr)) return false;
  const my_off_t end = my_b_tell(mysql_bin_log.get_log_file());
  mysql_bin_log.update_binlog_end_pos(end);
  mysql_mutex_lock(&LOCK_commit_ordered);
  mysql_bin_log.last_commit_pos_offset = end;
  mysql_mutex_unlock(&LOCK_commit_ordered);
  return true;
}

std::string incident_text(const std::string& reason) { return ("NDB: " + reason).substr(0, UINT8_MAX); }

Failure log_failure(THD* thd) {
  return {Error::os_failed, thd->is_error() ? thd->get_stmt_da()->message() : "MariaDB cannot write its binary log"};
}

}  // namespace

std::vector<rpl_gtid> last_gtids() {
  rpl_gtid* list = nullptr;
  uint32 size = 0;
  if (mysql_bin_log.get_most_recent_gtid_list(&list, &size) != 0) throw std::bad_alloc();
  SCOPE_EXIT([&] { my_free(list); });
  return {list, list + size};
}

binlog::Bookmark read_bookmark_file(std::string_view name) {
  const Result<std::string> bytes = os::read_file(in_data_directory(name), kBookmarkBytesMax);
  return wire::read_record<binlog::Bookmark>(bytes ? *bytes : "").value_or(binlog::Bookmark{});
}

Failure write_bookmark_file(std::string_view name, const binlog::Bookmark& bookmark) {
  return os::write_file_atomically(in_data_directory(name), servers::bytes_of(bookmark), 0660);
}

// Without a GTID, the incident would also stop a replica that begins behind it. In the domain of the server's sessions,
// it would take a number of the server's own primary.
Failure append_incident(THD* thd, std::uint64_t cluster, const std::string& reason) {
  thd->variables.gtid_domain_id = as_gtid_part(~cluster);
  thd->variables.server_id = global_system_variables.server_id;
  thd->set_time();
  const std::string text = incident_text(reason);
  const LEX_CSTRING message = lex_string(text);
  Incident_log_event event(thd, INCIDENT_LOST_EVENTS, &message);
  if (!append_alone(thd, event) || mysql_bin_log.rotate_and_purge(false) != 0) return log_failure(thd);
  return {};
}

std::optional<rpl_gtid> last_gtid_of(std::uint64_t cluster) {
  rpl_gtid last{};
  return mysql_bin_log.lookup_domain_in_binlog_state(as_gtid_part(cluster), &last) ? std::optional(last) : std::nullopt;
}

LogFile::LogFile(THD* thd, std::uint64_t cluster, binlog::LongValues& values, feed::SpillSpace& space)
    : thd_(thd), cluster_(cluster), sequence_(sequence_in_server(cluster)), rows_(thd, *this, values, space) {
  system_variables& own = thd->variables;
  own.gtid_domain_id = as_gtid_part(cluster);
  own.server_id = as_gtid_part(cluster >> 32);
  own.sql_log_bin = 1;
  own.binlog_format = BINLOG_FORMAT_ROW;
  own.binlog_row_image = BINLOG_ROW_IMAGE_FULL;
  own.option_bits |= OPTION_BIN_LOG | OPTION_NO_FOREIGN_KEY_CHECKS | OPTION_NO_CHECK_CONSTRAINT_CHECKS |
                     OPTION_EXPLICIT_DEF_TIMESTAMP | OPTION_QUOTE_SHOW_CREATE;
  own.option_bits &= ~(OPTION_RELAXED_UNIQUE_CHECKS | OPTION_IF_EXISTS);
}

Failure LogFile::keep_position() {
  if (sequence_ == 0) resets_ = mysql_bin_log.get_reset_master_count();
  while (resets_ != mysql_bin_log.get_reset_master_count()) {
    resets_ = mysql_bin_log.get_reset_master_count() + 1;
    LOG_INFO file;
    mysql_bin_log.get_current_log(&file);
    const ulong number = std::strtoul(fn_ext2(file.log_file_name) + 1, nullptr, 10);
    rpl_gtid last{as_gtid_part(cluster_), static_cast<uint32>(thd_->variables.server_id), sequence_};
    if (!mysql_bin_log.is_open() || mysql_bin_log.reset_logs(thd_, true, &last, 1, number)) return write_failure();
  }
  return {};
}

bool LogFile::has_other_domains() const {
  return std::ranges::any_of(last_gtids(),
                             [this](const rpl_gtid& gtid) { return gtid.domain_id != as_gtid_part(cluster_); });
}

binlog::Bookmark LogFile::read_bookmark() { return read_bookmark_file(kBookmarkFile); }

Failure LogFile::write_bookmark(const binlog::Bookmark& bookmark) {
  return write_bookmark_file(kBookmarkFile, bookmark);
}

void LogFile::begin(const binlog::Group& group) {
  NDB_CHECK(group.sequence > sequence_);
  const my_hrtime_t now = my_hrtime();
  thd_->set_time(group.time_ms == 0 ? now : my_hrtime_t{std::min<ulonglong>(group.time_ms * 1000, now.val)});
  thd_->set_current_stmt_binlog_format_row();
}

Failure LogFile::write_failure() const { return log_failure(thd_); }

// MariaDB notes a GTID before it writes the group, and only its recovery from a crash takes one back.
Failure LogFile::append_failure() const {
  if (sequence_in_server(cluster_) <= sequence_) return write_failure();
  sql_print_error("NDB: the server stops, and will repair its binary log when it starts: %s",
                  write_failure().sentence().c_str());
  std::_Exit(EXIT_FAILURE);
}

// The next transaction rotates the file.
Failure LogFile::write_alone(Log_event& event, binlog::Sequence sequence) {
  if (Failure failure = keep_position()) return failure;
  thd_->variables.gtid_seq_no = sequence;
  if (!append_alone(thd_, event)) return append_failure();
  sequence_ = sequence;
  return {};
}

Failure LogFile::write(const binlog::Group& group, const binlog::Statement& statement) {
  NDB_CHECK(!has_rows_);
  begin(group);
  CHARSET_INFO* charset = charset_for_log(statement.charset);
  CHARSET_INFO* collation = get_charset_by_name(statement.collation.c_str(), MYF(0));
  SCOPE_VALUE(thd_->variables.sql_mode, sql_mode_named(statement.sql_mode));
  SCOPE_VALUE(thd_->variables.character_set_client, charset);
  SCOPE_VALUE(thd_->variables.collation_connection, collation != nullptr ? collation : charset);
  SCOPE_VALUE(thd_->variables.time_zone, time_zone_of(statement.zone));
  thd_->used = 0;
  if (statement.zone != binlog::Zone::any) thd_->used = THD::TIME_ZONE_USED;
  Query_log_event event(thd_, statement.text.data(), statement.text.size(), false, true, !statement.uses_database, 0);
  event.db = statement.database.c_str();
  event.db_len = static_cast<uint32>(statement.database.size());
  return write_alone(event, group.sequence);
}

Failure LogFile::write_incident(const binlog::Group& group, const std::string& reason) {
  if (std::exchange(last_incident_, reason) != reason)
    sql_print_warning("NDB: the binary log gets an incident, at which replicas stop: %s", reason.c_str());
  roll_back();
  begin(group);
  const std::string text = incident_text(reason);
  const LEX_CSTRING message = lex_string(text);
  Incident_log_event event(thd_, INCIDENT_LOST_EVENTS, &message);
  return write_alone(event, group.sequence);
}

Failure LogFile::add_rows(const binlog::Group& group, const meta::Tables::Pointer& table, feed::NetChanges& changes) {
  begin(group);
  return rows_.write_table(table, changes);
}

// All rows of an event have the same columns, so one that lacks a value gets an event of its own.
Failure LogFile::add_row(TABLE& table, const TABLE* before, const TABLE* after) {
  NDB_CHECK(before != nullptr || after != nullptr);
  if (!std::exchange(has_rows_, true)) {
    if (trans_begin(thd_) || thd_->binlog_setup_trx_data() == nullptr) return write_failure();
    thd_->binlog_start_trans_and_stmt();
  }
  table.rpl_write_set = (after != nullptr ? after : before)->read_set;
  SCOPE_VALUE(table.read_set, (before != nullptr ? before : after)->read_set);
  const bool is_whole = bitmap_is_set_all(table.read_set) && bitmap_is_set_all(table.rpl_write_set);
  if (Failure failure = is_whole ? Failure{} : end_table()) return failure;
  if (!std::exchange(has_table_, true) && !log_table_map(table)) return write_failure();
  const auto record_of = [](const TABLE* form) { return form != nullptr ? form->record[0] : nullptr; };
  if (log_row(table, record_of(before), record_of(after)) != 0) return write_failure();
  return is_whole ? Failure{} : end_table();
}

Failure LogFile::end_table() {
  if (!std::exchange(has_table_, false)) return {};
  return thd_->binlog_flush_pending_rows_event(true, true) != 0 ? write_failure() : Failure{};
}

void LogFile::mark_as_definition() { thd_->transaction->all.mark_trans_did_ddl(); }

// Only log_and_order() ends the group with an Xid event.
Failure LogFile::commit(const binlog::Group& group) {
  NDB_CHECK(!has_table_);
  if (std::exchange(omits_rows_, false) && !has_rows_)
    return write(group, {.database = {}, .text = "# NDB: rows of a table that is gone", .uses_database = false});
  if (!has_rows_) return {};
  if (Failure failure = keep_position()) return failure;
  if (!mysql_bin_log.is_open() || trans_commit_stmt(thd_)) return write_failure();
  thd_->variables.gtid_seq_no = group.sequence;
  const auto xid = static_cast<my_xid>(next_query_id());
  const int cookie = mysql_bin_log.log_and_order(thd_, xid, true, false, false);
  if (cookie == 0) return append_failure();
  sequence_ = group.sequence;
  if (mysql_bin_log.unlog(static_cast<ulong>(cookie), xid) != 0) return write_failure();
  if (ha_commit_one_phase(thd_, true) != 0 || trans_commit(thd_)) return write_failure();
  has_rows_ = false;
  return {};
}

void LogFile::roll_back() {
  has_table_ = omits_rows_ = false;
  if (std::exchange(has_rows_, false)) {
    trans_rollback_stmt(thd_);
    trans_rollback(thd_);
  }
  thd_->clear_error();
}

}  // namespace ndb::mariadb
