// ndb-traffic: generates live traffic, records what was acknowledged, and verifies it afterwards.
#include "commands.h"
#include "cli/dispatch.h"

int main(int argc, char** argv) {
  using namespace ndb::traffic;
  static constexpr ndb::cli::Subcommand kTable[] = {
      {"run", "generate traffic until told to stop, and record what was acknowledged", make_run,
       "ndb-traffic run --table=t --journal=journal --seconds=60"},
      {"verify", "compare the cluster with what was acknowledged", make_verify,
       "ndb-traffic verify --table=t --journal=journal"},
      {"registers", "let several clients use the same rows, and check that their histories are linearizable",
       make_registers, "ndb-traffic registers --table=r --seconds=60"},
      {"rows", "list the replicas of tables: node, role, rows, checksum", make_rows, "ndb-traffic rows --table=t"},
  };
  return ndb::cli::tool_main("ndb-traffic", "generate traffic on a cluster, and verify that nothing was lost", kTable,
                             argc, argv);
}
