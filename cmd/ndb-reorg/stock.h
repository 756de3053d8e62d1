// Reorganisations of a cluster of NDB itself. Its management server cannot start one, so a background process of this
// tool runs the user's commands, one table at a time, and records its progress (admin/ledger.h).
#pragma once
#include "admin/config.h"
#include "admin/ledger.h"
#include "commands.h"

namespace ndb::cli {

class StockReorg {
 public:
  void declare(Options& o);
  // Checks commands, nodes and memory, and finds out what is left to do. `other_options`: some that NDB lacks are
  // given.
  Failure prepare(Tool& tool, const TableOptions& which, bool other_options);
  int print_plan(const Tool& tool) const;
  Result<Job> start(bool* changed);  // id 0: there is nothing to do

 private:
  Failure find_commands();
  Failure find_tables(const TableOptions& which);
  Failure check_nodes(Tool& tool);
  Failure work(Job job);
  Failure record(const Job& job) const;
  bool is_done(const std::string& step) const { return std::ranges::count(done_, step) != 0; }

  std::string reorganize_, optimize_, list_, cluster_;
  std::string layout_;  // generation and node groups: steps that were done for another one do not count
  std::vector<std::string> tables_, done_;
  std::uint64_t bytes_to_move_ = 0;
  Job last_;
};

}  // namespace ndb::cli
