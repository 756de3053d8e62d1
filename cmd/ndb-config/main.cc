// ndb-config: the configuration of a cluster, and its history.
#include "cli/dispatch.h"
#include "commands.h"

int main(int argc, char** argv) {
  using namespace ndb::cli;
  static constexpr Subcommand kTable[] = {
      {"", "", make_query, "ndb-config -q nodeid,host --type=ndbd"},
      {"show", "print the configuration, or an earlier generation of it", make_show, "ndb-config show --effective"},
      {"params", "list all parameters, or explain one", make_params, "ndb-config params DataMemory"},
      {"check", "check a file without asking a cluster", make_check, "ndb-config check config.ini"},
      {"diff", "compare two generations, or one with a file", make_diff, "ndb-config diff config.ini"},
      {"apply", "make a file the configuration", make_apply, "ndb-config apply config.ini --dry-run"},
      {"set", "change single parameters", make_set, "ndb-config set DataMemory=8G"},
      {"history", "list the generations: when, who, why", make_history, "ndb-config history --limit=5"},
      {"rollback", "make an earlier generation the configuration again", make_rollback,
       "ndb-config rollback 3 --dry-run"},
  };
  return tool_main("ndb-config", "the configuration of a cluster, and its history", kTable, argc, argv);
}
