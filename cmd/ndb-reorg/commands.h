// The subcommands of ndb-reorg, one file each, and what they share.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "admin/job.h"
#include "cli/options.h"
#include "cli/pace.h"
#include "cli/tool.h"
#include "view/placement.h"

namespace ndb::cli {

std::unique_ptr<Command> make_plan();
std::unique_ptr<Command> make_start();
std::unique_ptr<Command> make_status();
std::unique_ptr<Command> make_wait();
std::unique_ptr<Command> make_cancel();
std::unique_ptr<Command> make_report();
std::unique_ptr<Command> make_set();
std::unique_ptr<Command> make_pause();
std::unique_ptr<Command> make_resume();
std::unique_ptr<Command> make_verify();

// --table and --all: which tables a command is about.
struct TableOptions {
  std::vector<std::string> names;
  bool all = false;
  void declare(Options& o);
  Failure check() const;  // none or both were given
  // The names, each with those of the hidden tables that hold its unique indexes.
  Result<std::vector<std::string>> tables(Tool& tool) const;
  static int refuse(Tool& tool, const Failure& failure);  // of tables(); the exit status
};
// The present job: the one that runs, else the next one; 0 = none.
Result<std::uint64_t> present_job(Tool& tool);
Result<std::vector<Job>> active_jobs(Tool& tool);  // those that have not ended, the oldest first
// Waits for each in turn. Returns the first one that is not done by then, else the one with the id `main`.
Result<Job> wait_for_jobs(Tool& tool, const std::vector<std::uint64_t>& ids, std::uint64_t main,
                          std::uint64_t timeout_s);
// What a server said to a command of ours, which a stock one does not know; the exit status.
int refused(Tool& tool, const Failure& failure);

// Prints what a reorganisation of these tables (TableOptions::tables()) would do; the exit status.
int show_plan(Tool& tool, const TableOptions& which, const std::vector<std::string>& tables, const std::string& drain,
              std::uint64_t if_version);
void print_warnings(const Tool& tool, const view::Forecast& forecast);
std::string names_as_bulk(const std::vector<std::string>& tables);  // of a request
// Node groups to be emptied, "1,2" -> "1 2"; fails with the word that is no number.
Result<std::string> drain_words(const std::string& option);

// How a job ended, on stdout (not for JSON), and the exit status: 0 only when all of its tables lie as asked.
int report_end(Tool& tool, const Job& job);

}  // namespace ndb::cli
