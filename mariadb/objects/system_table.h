// A table of the database `mysql`, read and written without SQL, so that no log sees its values.
#pragma once
#include "server.h"

#include "compat/object_state.h"

namespace ndb::mariadb {

// The values that are not NULL, as text, by the names of their columns. Other versions of MariaDB have other columns.
using SystemRow = compat::NamedValues;
using compat::put_row, compat::take_row;
std::string state_of_row(const SystemRow& row);
SystemRow row_in_state(Bytes state);

class SystemTable {
 public:
  SystemTable(THD* thd, const char* name) : thd_(thd), name_(name) {}

  // `keeps`: by the row's first three columns, which spares reading the others.
  Result<std::vector<SystemRow>> read(const std::function<bool(const SystemRow&)>& keeps = {});
  // Removes rows and adds others, under one lock. A new row takes the place of one with the same key.
  Failure replace(const std::function<bool(const SystemRow&)>& goes, const std::vector<SystemRow>& rows);

 private:
  Failure with_table(thr_lock_type lock, const std::function<int(TABLE&)>& work);

  THD* thd_;
  const char* name_;
};

}  // namespace ndb::mariadb
