// Turns the net changes of tables into row events.
#pragma once
#include "meta/tables.h"
#include "server.h"

#include "feed/net_changes.h"
#include "logged_table.h"

namespace ndb::mariadb {

class LogFile;

class LoggedRows {
 public:
  LoggedRows(THD* thd, LogFile& log, binlog::LongValues& values, feed::SpillSpace& space)
      : thd_(thd), log_(log), values_(values), space_(space) {}

  Failure write_table(const meta::Tables::Pointer& table, feed::NetChanges& changes);

 private:
  // A virtual BLOB has one buffer in each form.
  struct Forms {
    meta::Tables::Pointer definition;
    std::unique_ptr<LoggedTable> before, after;
  };
  Result<Forms*> forms_of(const meta::Tables::Pointer& t);
  Failure write_row(const Forms& forms, const store::RowShape& shape, Bytes before, Bytes after);
  Failure write_sequence(const Forms& forms, const store::RowShape& shape, Bytes before, Bytes after);

  THD* thd_;
  LogFile& log_;
  binlog::LongValues& values_;
  feed::SpillSpace& space_;
  std::map<TableId, Forms> forms_;
  // By side table. A later event drops or empties these tables, and their further rows could clash with omitted ones.
  std::set<TableId> abandoned_;
};

}  // namespace ndb::mariadb
