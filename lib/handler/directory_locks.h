// Locks the rows with given values of an ordered index through its directory (meta/directory_table.h), so that only the
// fragments with such rows are asked:
//
//   1. it reads the entries of the values, without a lock;
//   2. it locks their rows by their keys;
//   3. it locks the range of each value's entries, which keeps new rows out. The range's checksum confirms step 1.
//
// A transaction that locks no ranges has no step 3, and first makes sure that no entry is uncommitted.
//
// Writers lock a row before its entries. So after a conflict this unlocks its rows, and waits in the directory's range.
// If it may not wait, its caller locks the range in all fragments of the table.
#pragma once
#include "handler/transaction.h"

namespace ndb::handler {

struct LockedValue {
  LockSet::RowsOfRange rows;    // in no order; nothing: the value is not locked
  bool lacks_own_rows = false;  // it has left out committed rows that the transaction has changed
};

using IsWanted = std::function<bool(Bytes image)>;

// Each value has all columns of the index, as a place of it. Only the wanted rows are returned, and only they stay
// locked unless the transaction locks_ranges(). Empty: no directory can serve these values, and nothing is locked.
Result<std::vector<LockedValue>> lock_values(Transaction& x, const client::Table& table, std::uint64_t index,
                                             std::span<const std::string> values, Locking locking,
                                             const IsWanted& is_wanted);

// The same for a range that is one value, if it is.
Result<LockSet::RowsOfRange> lock_value(Transaction& x, const client::Table& table,
                                        const std::optional<client::RangeOptions>& range, Locking locking,
                                        const IsWanted& is_wanted = {});

}  // namespace ndb::handler
