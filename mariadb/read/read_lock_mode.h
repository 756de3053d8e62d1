// How a statement locks the rows that it reads from one table.
//
// As in InnoDB, the statement that locks the table decides, also for its triggers and functions. All reads lock, except
// in the kinds of statements that commands.def exempts. Inside another statement, only a plain SELECT is exempt.
#pragma once
#include "server.h"

#include "handler/write_buffer.h"

namespace ndb::mariadb {

class ReadLock {
 public:
  thr_lock_type type = TL_READ;            // as MariaDB has asked
  client::Lock mode = client::Lock::none;  // as choose() has decided

  bool is_for_writes() const { return type >= TL_FIRST_WRITE; }
  void note_table_lock(THD* thd);
  Failure choose(THD* thd, const client::Table& table);  // for each statement under that lock
  handler::WriteBuffer& buffer(THD* thd) const;          // whose transaction holds the row locks

 private:
  client::Lock inherited_ = client::Lock::none;
  bool is_apart_ = false;
};

// CREATE TABLE .. SELECT commits its rows in parts, which would end its locks. So a second transaction locks its
// sources, unless the first one may lock rows of other tables, too: no deadlock between the two would be detected.
bool locks_sources_apart(const THD& thd);

}  // namespace ndb::mariadb
