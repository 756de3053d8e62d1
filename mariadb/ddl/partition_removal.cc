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

Failure PartitionRemoval::choose_partitions(const Alter_info& statement) {
  auto named = named_partitions(statement, table_);
  if (!named) return {Error::bad_definition, {}};
  partitions_ = std::move(*named);
  return {};
}

Failure PartitionRemoval::stop_writers() {
  const auto cluster = Session::of(table_.in_use).connection();
  if (!cluster) return cluster.failure();
  auto lock = HeldLock::take(table_.in_use, *cluster, {{t_.name, meta::TableLockMode::read}});
  if (lock) lock_ = std::move(*lock);
  return lock.failure();
}

Failure PartitionRemoval::lock_table() {
  if (lock_ == nullptr) return {};
  if (Failure f = begin_rewrite(table_.in_use, t_)) return f;
  if (Failure f = std::exchange(lock_, nullptr)->check()) return f;
  return stop_point(table_.in_use, "deletion.before_commit");
}

Result<bool> PartitionRemoval::has_rows(const Alter_info& statement) {
  if (Failure f = choose_partitions(statement)) return f;
  const Strictness quiet(table_.in_use, Strictness::silent);
  bool found = false;
  const Failure failure = rows_.read([&](std::uint64_t) {
    found = goes();
    return !found;
  });
  if (failure) return failure;
  return found;
}

Failure PartitionRemoval::check_is_empty(const Alter_info& statement) {
  if (Failure f = stop_writers()) return f;
  const Result<bool> found = has_rows(statement);
  if (!found || !*found) return found.failure();
  return {Error::not_supported,
          "the partition has rows, and a copy of the table has no room or is ruled out; run TRUNCATE PARTITION first"};
}

Failure PartitionRemoval::truncate(const Alter_info& statement) {
  if (Failure f = choose_partitions(statement)) return f;
  if (!t_.children.empty()) return unsupported("emptying partitions of a table that foreign keys refer to");
  if (Failure f = stop_writers()) return f;
  const Strictness quiet(table_.in_use, Strictness::silent);
  const auto is_named = [this] { return goes(); };
  const auto keys = rows_.keys_of(is_named);
  if (!keys) return keys.failure();
  if (Failure f = lock_table()) return f;
  Failure failure = rows_.remove(*keys, is_named);
  if (failure.error != Error::txn_too_large) return failure;
  return {Error::not_supported,
          "the partition's rows exceed the memory for one transaction; DELETE them in steps, or raise DataMemory"};
}

}  // namespace ndb::mariadb
