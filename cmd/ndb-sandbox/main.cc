// ndb-sandbox: a cluster on this computer, with one command.
#include <algorithm>

#include "cli/dispatch.h"
#include "commands.h"

int main(int argc, char** argv) {
  using namespace ndb::cli;
  static constexpr Subcommand kTable[] = {
      {"start", "start a cluster on the loopback interface, or start it again", make_start,
       "ndb-sandbox start --sql-servers=1"},
      {"env", "print the variables that lead the other tools to it, for eval", make_env, "eval \"$(ndb-sandbox env)\""},
      {"add", "configure and start more data nodes, in no node group yet", make_add, "ndb-sandbox add --nodes=2"},
      {"stop", "stop its servers, and keep the rows for the next start", make_stop, "ndb-sandbox stop"},
      {"destroy", "end its servers, and remove its files", make_destroy, "ndb-sandbox destroy"},
      {"run", "start a new one, run a command, destroy it, and exit like the command", make_run,
       "ndb-sandbox run --nodes=4 -- ndb-mgm show"},
  };
  // The command of `run` has options of its own, which must reach it as they are.
  char** const end = argv + argc;
  char** const dashes = std::find(argv, end, std::string_view("--"));
  if (dashes != end && std::find(argv, dashes, std::string_view("run")) != dashes) {
    words_of_command().assign(dashes + 1, end);
    argc = static_cast<int>(dashes - argv);
  }
  return tool_main("ndb-sandbox", "a cluster on this computer, for trials and tests", kTable, argc, argv);
}
