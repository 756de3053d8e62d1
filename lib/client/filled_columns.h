// The values that the library supplies or corrects before it encodes a row: a hidden key, ON UPDATE CURRENT_TIMESTAMP,
// dropped columns, and the spelling of ENUM and SET. Transactions and batches use this through SideTable.
#pragma once
#include <forward_list>

#include "client/cluster.h"

namespace ndb::client {

// A row as Transaction::insert() takes it, with nulls for the columns that it leaves out. Empty: its size is wrong.
std::vector<Value> with_all_columns(const meta::Table& t, Values row);

// What it returns is valid as long as it lives. REQUIRES: table.has_filled_columns().
class FilledColumns {
 public:
  FilledColumns(Cluster& cluster, const Table& table) : cluster_(cluster), table_(table) {}  // both must outlive this

  // `row` may leave out the hidden key. A new row gets one if it has none.
  Result<Values> complete(Values row, bool is_new);
  // Adds the time for each ON UPDATE column that the changes do not name.
  Result<Changes> complete(Changes changes);
  // For a writer that replaces a whole row and knows the old one: if the two differ, each ON UPDATE column that keeps
  // its value gets the time, unless the writer has `assigned` it.
  Failure stamp(Bytes old_image, const std::function<bool(std::uint16_t column)>& assigned, Writer* image);

 private:
  Failure conform(const meta::Column& c, Value* value);
  Value new_key();
  Value time_for(const meta::Column& c);

  Cluster& cluster_;
  const Table& table_;
  std::vector<Value> values_;
  std::vector<std::pair<std::uint16_t, Value>> changes_;
  std::forward_list<std::string> texts_;
  std::uint64_t now_ms_ = 0;
};

}  // namespace ndb::client
