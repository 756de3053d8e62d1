// Turns a row of a table into one of its new definition, as MariaDB's own copy would.
#pragma once
#include "server.h"

#include <deque>
#include <span>

namespace ndb::mariadb {

class RowConversion {
 public:
  RowConversion(TABLE& altered, const Alter_info& statement);
  void convert();             // from record[0] of the old table to that of the new one
  void copy_plain_columns();  // the same without the generated ones

 private:
  TABLE& altered_;
  std::deque<Copy_field> copies_;
};

// While it lives, a value that does not fit its field has this effect.
class Strictness {
 public:
  enum Level : std::uint8_t { silent, strict };
  Strictness(THD* thd, Level level)
      : checks_(thd, level == silent ? CHECK_FIELD_IGNORE : CHECK_FIELD_WARN), aborts_(thd, level != silent) {}

 private:
  Check_level_instant_set checks_;
  Abort_on_warning_instant_set aborts_;
};

std::span<Virtual_column_info*> checks_of(const TABLE& form);
// Stored columns keep their values, which may depend on the session that wrote them.
void compute_virtual_columns(TABLE& form);

}  // namespace ndb::mariadb
