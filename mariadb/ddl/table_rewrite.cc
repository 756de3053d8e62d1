#include "table_rewrite.h"

#include "session.h"
#include "statement.h"
#include "table_copy.h"

namespace ndb::mariadb {
namespace {

bool is_filled_by_statement(const TABLE& table) {
  THD* thd = table.in_use;
  if (thd == nullptr || thd->lex->sql_command != SQLCOM_CREATE_TABLE) return false;
  return notes_of(thd).table_to_fill == view_of(table.s->normalized_path);
}

}  // namespace

Failure begin_rewrite(THD* thd, const meta::Table& t, const std::vector<std::string>& unchanged) {
  Session& session = Session::of(thd);
  NDB_CHECK(session.statement().copy() == nullptr);
  const auto cluster = session.connection();
  if (!cluster) return cluster.failure();
  std::vector<meta::LockedTable> tables{{t.name, meta::TableLockMode::alter}, {t.name, meta::TableLockMode::write}};
  for (const std::string& name : unchanged) tables.push_back({name, meta::TableLockMode::read});
  auto lock = HeldLock::take(thd, *cluster, std::move(tables));
  if (!lock) return lock.failure();
  (*lock)->end_everywhere();  // a worker that is behind would refuse the session's next snapshot
  session.statement().rewrite_lock() = std::move(*lock);
  Statement::of(thd).finally([thd] { Statement::of(thd).rewrite_lock().reset(); });
  return {};
}

// With the lock taken first, nobody finds the table empty.
Failure prepare_to_fill(const TABLE& table, const meta::Table& t) {
  LEX& lex = *table.in_use->lex;
  if (lex.sql_command != SQLCOM_CREATE_TABLE || lex.first_select_lex()->item_list.is_empty()) return {};
  notes_of(table.in_use).table_to_fill = view_of(table.s->normalized_path);
  const auto catalog = dictionary().catalog();
  if (!catalog) return {};
  if ((*catalog)->table(t.name) != nullptr) return {};  // the cluster will refuse the name
  return begin_to_fill(table, t);
}

Failure begin_to_fill(const TABLE& table, const meta::Table& t) {
  if (!is_filled_by_statement(table)) return {};
  if (Statement::of(table.in_use).rewrite_lock() != nullptr) return {};
  const Failure failure = begin_rewrite(table.in_use, t);
  return failure.error == Error::no_write_right ? Failure{} : failure;  // the SELECT may have no rows
}

// After an error MariaDB drops the table, which the cluster would refuse under a lock that is lost.
void stop_filling(const TABLE& table) {
  if (!is_filled_by_statement(table)) return;
  std::unique_ptr<HeldLock>& lock = Statement::of(table.in_use).rewrite_lock();
  if (lock != nullptr && lock->check()) lock.reset();
}

}  // namespace ndb::mariadb
