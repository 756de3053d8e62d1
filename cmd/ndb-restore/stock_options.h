// The options of NDB's own ndb_restore, so that existing scripts keep working.
#pragma once
#include "replay/restoration.h"
#include "cli/tool.h"

namespace ndb::restore {

class StockOptions {
 public:
  void declare(cli::Options& o);
  Failure interpret(Options* o) const;
  bool names_work() const { return meta_ || data_ || rebuild_indexes_; }
  std::string backup_path;

 private:
  std::vector<std::string> include_tables_, exclude_tables_, include_databases_, exclude_databases_, rewritten_;
  bool meta_ = false, data_ = false, rebuild_indexes_ = false, disable_indexes_ = false, no_effect_ = false;
  std::uint64_t parallelism_ = 0;
};

}  // namespace ndb::restore
