// SET, as it surrounds the tables and rows in scripts for MySQL.
//
// Only foreign_key_checks and ndb_aggregate_pushdown have an effect. Variables of the user (@name) can save and restore
// them. The only time zone is UTC.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/errors.h"
#include "sql/token_reader.h"

namespace ndb::sql {

class Sink;

class Settings {
 public:
  // Nothing: another kind of statement. `commented`: it stood in /*! .. */, so unknown settings are passed over.
  std::optional<Failure> run(const std::string& statement, bool commented, bool* foreign_key_checks, Sink& sink);
  bool pushes_aggregates() const { return pushes_aggregates_; }

 private:
  Failure assign(TokenReader w, bool commented, bool* foreign_key_checks, Sink& sink);
  std::optional<bool> value_of(TokenReader w, bool foreign_key_checks) const;
  bool is_utc(TokenReader w) const;

  std::map<std::string, std::optional<bool>> variables_;  // nothing: it holds something else
  std::set<std::string> holding_utc_;
  bool pushes_aggregates_ = true;
};

}  // namespace ndb::sql
