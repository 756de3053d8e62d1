// ndb-reorg: spread the rows of tables over the node groups of a running cluster.
#include "cli/dispatch.h"
#include "commands.h"

int main(int argc, char** argv) {
  using namespace ndb::cli;
  static constexpr Subcommand kTable[] = {
      {"plan", "show what would move, and change nothing", make_plan, "ndb-reorg plan --all"},
      {"start", "spread tables over all node groups, or move them off some", make_start,
       "ndb-reorg start --all --wait"},
      {"status", "show a reorganisation, or all of them", make_status, "ndb-reorg status"},
      {"wait", "wait until a reorganisation has ended", make_wait, "ndb-reorg wait --timeout=600"},
      {"report", "show the course of a reorganisation, and what clients noticed", make_report, "ndb-reorg report"},
      {"set", "change how fast a reorganisation works", make_set, "ndb-reorg set --max-p99=5ms"},
      {"pause", "stop copying until 'resume'", make_pause, "ndb-reorg pause"},
      {"resume", "continue a paused reorganisation", make_resume, "ndb-reorg resume"},
      {"cancel", "undo a running reorganisation that is before its commit point", make_cancel, "ndb-reorg cancel"},
      {"verify", "compare the replicas of tables: rows and checksums", make_verify, "ndb-reorg verify --all"},
  };
  return tool_main("ndb-reorg", "spread the rows of tables over the node groups of a running cluster", kTable, argc,
                   argv);
}
