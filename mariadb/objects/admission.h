// Refuses the statements that would run by an outdated account, view, routine or trigger (standing.h).
//
// MariaDB has no hook between parsing and execution. So a statement waits before it is parsed, as far as its text
// tells what it uses. The exact test follows when it locks a table, begins its result, or ends.
#pragma once
#include "server.h"

#include "base/ids.h"
#include "object_name.h"

namespace ndb::mariadb {

// What a Statement keeps for the functions below.
struct Admission {
  Time began = 0;
  bool had_lease = true;
  bool is_tested = false;
  bool is_refused = false;  // by admit_parsed()
};

void note_statement_begins(THD* thd);
Time statement_began(THD* thd);

void admit_query(THD* thd);   // before it is parsed; a refusal replaces its text
void admit_parsed(THD* thd);  // a prepared statement, or one of a stored program, is about to run
bool admit_use(THD* thd);     // false: the statement has its error, and ends
bool admit_result(THD* thd);  // the same, unless it has locked tables
void admit_end(THD* thd);     // of a statement that has reached no other test
Failure admit_account(THD* thd);

// Gives the statement this error, also in place of its success, and keeps it from locking tables.
void veto_statement(THD* thd, const Failure& failure);

}  // namespace ndb::mariadb
