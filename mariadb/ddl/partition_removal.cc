#include "partition_removal.h"

#include "partitions.h"
#include "row_conversion.h"
#include "session.h"
#include "stop_points.h"
#include "table_copy.h"
#include "table_rewrite.h"

namespace ndb::mariadb {

bool PartitionRemoval::goes() const {
  compute_virtual_columns(table_);
  const std::optional<std::size_t> partition = partition_of(table_);
  return partition && partitions_[*partition];
}

Failure PartitionRemoval::find(const Alter_info& statement) {
  THD* thd = table_.in_use;
  auto named = named_partitions(statement, table_);
  if (!named) return {Error::bad_definition, {}};
  if (!t_.children.empty()) return unsupported("emptying partitions of a table that foreign keys refer to");
  partitions_ = std::move(*named);
  if (TableCopy::is_possible()) {
    const auto cluster = Session::of(thd).connection();
    if (!cluster) return cluster.failure();
    auto lock = HeldLock::take(thd, *cluster, {{t_.name, meta::TableLockMode::read}});
    if (!lock) return lock.failure();
    lock_ = std::move(*lock);
  }
  const Strictness quiet(thd, Strictness::silent);
  auto keys = rows_.keys_of([this] { return goes(); });
  if (keys) keys_ = std::move(*keys);
  return keys.failure();
}

Failure PartitionRemoval::remove() {
  THD* thd = table_.in_use;
  const Strictness quiet(thd, Strictness::silent);
  const auto still_goes = [this] { return goes(); };
  if (lock_ == nullptr) return rows_.remove_in_parts(keys_, still_goes);
  if (Failure f = begin_rewrite(thd, t_)) return f;
  if (Failure f = std::exchange(lock_, nullptr)->check()) return f;
  if (Failure f = stop_point(thd, "deletion.before_commit")) return f;
  Failure failure = rows_.remove_at_once(keys_, still_goes);
  if (failure.error != Error::txn_too_large) return failure;
  push_warning(
      thd, Sql_condition::WARN_LEVEL_WARN, ER_UNKNOWN_ERROR,
      "NDB deletes these rows in several transactions, because they exceed one; retry the statement if it fails");
  return rows_.remove_in_parts(keys_, still_goes);
}

}  // namespace ndb::mariadb
