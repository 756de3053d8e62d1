// Whether a value of the backup is still the same in a column of another type.
#pragma once
#include "base/bytes.h"
#include "meta/table.h"
#include "meta/field_notes.h"

namespace ndb::restore {

// A column, and what only MariaDB knows of its type.
struct NotedColumn {
  NotedColumn(const meta::Table& t, const meta::Column& column);
  const meta::Column& stored;
  schema::FieldNote note;
};

struct BackupValue {
  Bytes text{};
  bool is_null = false;
  bool is_in_parts = false;  // and a restore copies those as they are
};

// False: each value stays as it is.
bool may_change_values(const NotedColumn& from, const NotedColumn& to);
// False: `to` would round, cut or pad this value of `from`, or cannot hold it.
bool keeps_value(const NotedColumn& from, const NotedColumn& to, const BackupValue& value);

}  // namespace ndb::restore
