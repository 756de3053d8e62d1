#include "read_lock_mode.h"

#include "client/context.h"
#include "session.h"

namespace ndb::mariadb {
namespace {

bool asks_for_shared_locks(thr_lock_type type) {
  return type == TL_READ_WITH_SHARED_LOCKS || type == TL_READ_SKIP_LOCKED;
}

bool is_serialized(THD& thd) { return thd.tx_isolation == ISO_SERIALIZABLE && thd.in_multi_stmt_transaction_mode(); }

// MariaDB asks for TL_READ_NO_INSERT if its binary log may replay the statement.
bool locks_what_it_reads(THD& thd, thr_lock_type type) {
  const LEX& lex = *thd.lex;
  if (has_trait(lex, kNeverLocks)) return false;
  if (asks_for_shared_locks(type) || is_serialized(thd)) return true;
  if (has_trait(lex, kLocksOnlySerialized)) return false;
  if (has_trait(lex, kReadsSnapshot)) return type == TL_READ_NO_INSERT;
  if (has_trait(lex, kReadsCommitted) && type != TL_READ_HIGH_PRIORITY) return thd.tx_isolation >= ISO_REPEATABLE_READ;
  return true;
}

bool is_exempt_from_inherited_locks(const THD& thd, thr_lock_type type) {
  if (has_trait(*thd.lex, kNeverLocks)) return true;
  return thd.lex->sql_command == SQLCOM_SELECT && type == TL_READ && thd.tx_isolation != ISO_SERIALIZABLE;
}

}  // namespace

bool locks_sources_apart(const THD& thd) {
  const LEX& lex = *thd.lex;
  if (lex.sql_command != SQLCOM_CREATE_TABLE || lex.tmp_table()) return false;
  const auto is_foreign = [](const Key& key) { return key.type == Key::FOREIGN_KEY; };
  if (std::ranges::any_of(items_of(lex.alter_info.key_list), is_foreign)) return false;
  for (const TABLE_LIST* used = lex.query_tables; used != nullptr; used = used->next_global) {
    if (used->table == nullptr || used->sequence) continue;  // the new table is not open while it is in this list
    if (used->lock_type >= TL_FIRST_WRITE) return false;
  }
  return true;
}

void ReadLock::note_table_lock(THD* thd) {
  inherited_ = client::Lock::none;
  if (is_for_writes()) {
    inherited_ = client::Lock::exclusive;
  } else if (locks_what_it_reads(*thd, type)) {
    inherited_ = client::Lock::shared;
  }
  is_apart_ = inherited_ == client::Lock::shared && locks_sources_apart(*thd);
}

Failure ReadLock::choose(THD* thd, const client::Table& table) {
  handler::Transaction& x = Session::of(thd).transaction();
  mode = is_for_writes() ? client::Lock::exclusive : inherited_;
  if (is_for_writes()) return {};
  if (asks_for_shared_locks(type)) {
    if (mode == client::Lock::none) mode = client::Lock::shared;
    return {};
  }
  if (x.read_view().has_snapshot() || is_exempt_from_inherited_locks(*thd, type)) mode = client::Lock::none;
  if (mode == client::Lock::none || is_serialized(*thd)) return {};

  const bool has_isolation_level = x.options().lock_wait.has_value();
  const Result<bool> may_lock = has_isolation_level ? x.locks().may_lock(table) : Result<bool>(false);
  if (!may_lock) return may_lock.failure();
  if (*may_lock) return {};
  mode = client::Lock::none;
  if (has_isolation_level && !has_trait(*thd->lex, kLocksTables))
    warn(thd, fmt::format("this server's certificate may not lock table '{}', so the statement reads a snapshot of it",
                          table.definition().name));
  return {};
}

handler::WriteBuffer& ReadLock::buffer(THD* thd) const {
  Session& session = Session::of(thd);
  return is_apart_ && mode != client::Lock::none ? session.source_buffer() : session.buffer();
}

}  // namespace ndb::mariadb
