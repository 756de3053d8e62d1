// ndb-nodegroup: node groups of a running cluster.
#include "cli/dispatch.h"
#include "commands.h"

int main(int argc, char** argv) {
  using namespace ndb::cli;
  static constexpr Subcommand kTable[] = {
      {"list", "list the node groups, their members, and nodes that could form a new one", make_list},
      {"create", "create node groups from data nodes that are in none", make_create},
      {"drop", "drop a node group that holds no rows", make_drop},
      {"add", "make a running data node a member of a group: one more replica", make_add},
      {"remove", "take a member out of its group: one replica fewer", make_remove},
  };
  return tool_main("ndb-nodegroup", "node groups of a running cluster", kTable, argc, argv);
}
