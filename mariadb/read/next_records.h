// Shows the rows that a statement will read next in their tables' records, so that expressions can be evaluated for
// them. It sees ahead in the tables of the cluster, in sorts, and in stored intermediate results.
#pragma once
#include "server.h"

#include <span>

namespace ndb::mariadb {

// Puts the present rows of some tables back when it ends.
class SavedRecords {
 public:
  SavedRecords() = default;
  SavedRecords(const SavedRecords&) = delete;
  SavedRecords& operator=(const SavedRecords&) = delete;
  ~SavedRecords();

  void add(TABLE& table);

 private:
  struct Saved {
    TABLE* table;
    std::string record;
    uint status;
    bool is_null_row;
  };
  std::vector<Saved> saved_;
};

// Calls `each` with the next values of these columns until it returns false, and then restores records and positions.
// False: a position is lost, so the statement must fail with lost_position().
[[nodiscard]] bool preview_records(std::span<Field* const> columns, const std::function<bool()>& each);
inline Failure lost_position() { return {Error::os_failed, "an intermediate result cannot be read"}; }

// REQUIRES: sorted_rows() has returned `rows`, and reading them asks no table of the cluster.
void preview_sorted(READ_RECORD& rows, const std::function<bool()>& each);

}  // namespace ndb::mariadb
