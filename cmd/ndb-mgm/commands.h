// The subcommands of ndb-mgm, one file each (those that only give an order share nodes.h).
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "cli/options.h"

namespace ndb::cli {
std::unique_ptr<Command> make_show();
std::unique_ptr<Command> make_status();
std::unique_ptr<Command> make_wait();
std::unique_ptr<Command> make_why();
std::unique_ptr<Command> make_check();
std::unique_ptr<Command> make_transactions();
std::unique_ptr<Command> make_kill();
std::unique_ptr<Command> make_restart();
std::unique_ptr<Command> make_stop();
std::unique_ptr<Command> make_start();
std::unique_ptr<Command> make_shutdown();
std::unique_ptr<Command> make_rolling_restart();
std::unique_ptr<Command> make_single_user();
std::unique_ptr<Command> make_audit();
std::unique_ptr<Command> make_upgrade();
std::unique_ptr<Command> make_convert_indexes();
std::unique_ptr<Command> make_enable();
std::unique_ptr<Command> make_disable();
std::unique_ptr<Command> make_events();
std::unique_ptr<Command> make_report();
std::unique_ptr<Command> make_backup();
std::unique_ptr<Command> make_metrics();
std::unique_ptr<Command> make_top();
std::unique_ptr<Command> make_map();
std::unique_ptr<Command> make_execute();

// Runs this program's table again with other words; what a statement (-e) was translated to.
int dispatch(Tool& tool, std::vector<std::string> words);
}  // namespace ndb::cli
