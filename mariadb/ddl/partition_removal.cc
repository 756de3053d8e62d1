#include "partition_removal.h"

#include "partitions.h"
#include "row_conversion.h"
#include "session.h"
#include "table_copy.h"
#include "table_rewrite.h"
#include "table_rows.h"

namespace ndb::mariadb {
namespace {

// A table has only one lock in the mode `alter` at a time, so a third lock covers the gap between the two.
Failure exclude_readers_too(TABLE& table, const meta::Table& t) {
  THD* thd = table.in_use;
  Session& session = Session::of(thd);
  if (Failure f = await_readers(table)) return f;
  const auto cluster = session.connection();
  if (!cluster) return cluster.failure();
  const auto between = HeldLock::take(thd, *cluster, {{t.name, meta::TableLockMode::write}});
  if (!between) return between.failure();
  if (Failure f = session.statement().copy()->lock().check()) return f;
  session.statement().copy().reset();
  if (Failure f = begin_rewrite(thd, t)) return f;
  return (*between)->check();
}

}  // namespace

Failure empty_partitions(TABLE& table, const meta::Table& t, const std::vector<bool>& partitions) {
  if (!t.children.empty()) return unsupported("emptying partitions of a table that foreign keys refer to");
  const Strictness quiet(table.in_use, Strictness::silent);
  const auto goes = [&] {
    compute_virtual_columns(table);
    const std::optional<std::size_t> partition = partition_of(table);
    return partition && partitions[*partition];
  };
  TableRows rows(table, TableName::of(t));
  if (!TableCopy::is_possible()) return rows.remove(goes);
  if (Failure f = TableCopy::begin(table, t).failure()) return f;  // only for its lock
  const auto keys = rows.keys_of(goes);
  if (!keys) return keys.failure();
  if (Failure f = exclude_readers_too(table, t)) return f;
  Failure failure = rows.remove_at_once(*keys, goes);
  if (failure.error != Error::txn_too_large) return failure;
  push_warning(
      table.in_use, Sql_condition::WARN_LEVEL_WARN, ER_UNKNOWN_ERROR,
      "NDB deletes these rows in several transactions, because they exceed one; retry the statement if it fails");
  return rows.remove_in_parts(*keys, goes);
}

}  // namespace ndb::mariadb
