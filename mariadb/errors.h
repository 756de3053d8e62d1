// The cluster's failures as errors of MariaDB.
#pragma once
#include "server.h"

namespace ndb::mariadb {

// The status of a handler whose error is in the session's diagnostics already.
inline constexpr int kReported = 30'000;

bool ends_snapshot(Error e);

// Gives the session the error, unless it has one. Only an error after which nothing was committed is 1205 or 1213.
// Returns kReported.
int report(THD* thd, const Failure& failure);
// The same for a change of a definition. It has no row to blame, so the conflicts of its job are errors of their own.
int report_change(THD* thd, const Failure& failure);
// For a call whose error MariaDB would ignore: this one replaces the statement's answer.
void report_change_at_end(THD* thd, const Failure& failure);

// Gives the session one of MariaDB's own errors, which a report of the returned failure leaves in place.
template <class... Arguments>
Failure server_error(uint code, Arguments... arguments) {
  my_error(code, MYF(0), arguments...);
  return {Error::bad_definition, {}};
}

inline Failure has_no_such_value(const Field& field, const char* who) {
  return {Error::value_out_of_range, fmt::format("{} cannot hold the value of column '{}'", who, field.field_name.str)};
}

}  // namespace ndb::mariadb
