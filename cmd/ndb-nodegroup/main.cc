// ndb-nodegroup: node groups of a running cluster.
#include "cli/dispatch.h"
#include "commands.h"

int main(int argc, char** argv) {
  using namespace ndb::cli;
  static constexpr Subcommand kTable[] = {
      {"list", "list the node groups, their members, and nodes that could form a new one", make_list,
       "ndb-nodegroup list"},
      {"create", "create node groups from data nodes that are in none", make_create,
       "ndb-nodegroup create --nodes=3,4"},
      {"drop", "drop a node group that holds no rows", make_drop, "ndb-nodegroup drop 1 --wait"},
      {"add", "make a running data node a member of a group: one more replica", make_add,
       "ndb-nodegroup add 0 --node=5 --wait"},
      {"remove", "take a member out of its group: one replica fewer", make_remove,
       "ndb-nodegroup remove 0 --node=5 --wait"},
  };
  return tool_main("ndb-nodegroup", "node groups of a running cluster", kTable, argc, argv);
}
