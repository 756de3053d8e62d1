// ndb-mgm: shows the state of a cluster and controls its processes.
#include "cli/dispatch.h"
#include "commands.h"

namespace ndb::cli {

namespace {
constexpr const char* kSummary = "show the state of a cluster, and control its processes";
constexpr Subcommand kTable[] = {
    {"", "", make_execute},
    {"show", "show nodes, groups, states and the generation of the configuration", make_show},
    {"status", "show what nodes are doing", make_status},
    {"why", "say what holds up the cluster, and what to do about it", make_why},
    {"check", "check the health of the cluster, for cron and monitoring systems", make_check},
    {"top", "watch the cluster: problems, nodes, jobs and the busiest tables", make_top},
    {"transactions", "list open transactions, snapshots and locks, and who waits for whom", make_transactions},
    {"kill", "end a transaction, a snapshot, a lock or a client", make_kill},
    {"map", "show where the rows of tables are, also after a planned reorganisation", make_map},
    {"wait", "wait until nodes have reached a state", make_wait},
    {"restart", "restart nodes", make_restart},
    {"stop", "stop nodes", make_stop},
    {"start", "start nodes that are waiting after --nostart", make_start},
    {"rolling-restart", "restart nodes one after the other, while the cluster serves", make_rolling_restart},
    {"upgrade", "raise the feature level once all servers run the new release", make_upgrade},
    {"convert-indexes", "make the indexes of earlier releases end with the primary key", make_convert_indexes},
    {"shutdown", "stop all data nodes and management servers", make_shutdown},
    {"single-user", "enter or leave single user mode, which admits one API node", make_single_user},
    {"backup", "make backups while the cluster serves, list and remove them", make_backup},
    {"enable", "take a data node out of reserve", make_enable},
    {"disable", "put a data node into reserve", make_disable},
    {"events", "show the events of the cluster", make_events},
    {"audit", "list who has changed what, and when", make_audit},
    {"report", "report the use of memory or disks", make_report},
    {"metrics", "print the metrics of the whole cluster, for a textfile collector", make_metrics},
};
}  // namespace

int dispatch(Tool& tool, std::vector<std::string> words) {
  return dispatch_words(tool, "ndb-mgm", kSummary, kTable, std::move(words));
}

}  // namespace ndb::cli

int main(int argc, char** argv) {
  return ndb::cli::tool_main("ndb-mgm", ndb::cli::kSummary, ndb::cli::kTable, argc, argv);
}
