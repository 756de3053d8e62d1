// Foresees the rows that a SELECT will read from a table of another engine. A second handler reads that table first.
#pragma once
#include "server.h"

#include <span>

namespace ndb::mariadb {

class LocalSource {
 public:
  // Whether the join will read all rows of one such table, so that the second handler locks no others.
  static bool can_read(JOIN& join);

  // REQUIRES: can_read(join); the columns are of its table.
  LocalSource(JOIN& join, std::vector<Field*> columns) : join_(join), columns_(std::move(columns)) {}

  int fetch();  // unless rows are left. Returns the other engine's status, which it has reported
  void preview(const std::function<bool()>& each);  // shows each fetched row once, in the table's record

 private:
  TABLE& table() const { return *join_.join_tab->table; }
  int fetch_with(::handler& second);
  void keep_row();

  JOIN& join_;
  const std::vector<Field*> columns_;
  std::vector<uchar> values_;  // for each, whether it is null, and else its packed form
  std::size_t shown_ = 0;      // bytes
  ha_rows fetched_ = 0;
  bool is_complete_ = false;
};

}  // namespace ndb::mariadb
