// ndb-mgm: shows the state of a cluster and controls its processes.
#include "cli/dispatch.h"
#include "commands.h"

namespace ndb::cli {

namespace {
constexpr const char* kSummary = "show the state of a cluster, and control its processes";
constexpr Subcommand kTable[] = {
    {"", "", make_execute, "ndb-mgm -e 'ALL STATUS'"},
    {"show", "show nodes, groups, states and the generation of the configuration", make_show, "ndb-mgm show"},
    {"status", "show what nodes are doing", make_status, "ndb-mgm status 1 2"},
    {"why", "say what holds up the cluster, and what to do about it", make_why, "ndb-mgm why"},
    {"check", "check the health of the cluster, for cron and monitoring systems", make_check, "ndb-mgm check --quiet"},
    {"top", "watch the cluster: problems, nodes, jobs and the busiest tables", make_top, "ndb-mgm top --once"},
    {"transactions", "list open transactions, snapshots and locks, and who waits for whom", make_transactions,
     "ndb-mgm transactions"},
    {"kill", "end a transaction, a snapshot, a lock or a client", make_kill, "ndb-mgm kill --dry-run ID"},
    {"map", "show where the rows of tables are, also after a planned reorganisation", make_map,
     "ndb-mgm map --table=shop.orders"},
    {"wait", "wait until nodes have reached a state", make_wait, "ndb-mgm wait 1 2 --timeout=60"},
    {"restart", "restart nodes", make_restart, "ndb-mgm restart 2 --wait"},
    {"stop", "stop nodes", make_stop, "ndb-mgm stop 2 --wait"},
    {"start", "start nodes that are waiting after --nostart", make_start, "ndb-mgm start 2"},
    {"rolling-restart", "restart nodes one after the other, while the cluster serves", make_rolling_restart,
     "ndb-mgm rolling-restart --pending"},
    {"upgrade", "raise the feature level once all servers run the new release", make_upgrade, "ndb-mgm upgrade"},
    {"convert-indexes", "make the indexes of earlier releases end with the primary key", make_convert_indexes,
     "ndb-mgm convert-indexes --dry-run"},
    {"shutdown", "stop all data nodes and management servers", make_shutdown, "ndb-mgm shutdown"},
    {"single-user", "enter or leave single user mode, which admits one API node", make_single_user,
     "ndb-mgm single-user enter 50"},
    {"backup", "make backups while the cluster serves, list and remove them", make_backup,
     "ndb-mgm backup start --wait"},
    {"enable", "take a data node out of reserve", make_enable, "ndb-mgm enable 3"},
    {"disable", "put a data node into reserve", make_disable, "ndb-mgm disable 3 --stop"},
    {"events", "show the events of the cluster", make_events, "ndb-mgm events --follow --severity=warning"},
    {"audit", "list who has changed what, and when", make_audit, "ndb-mgm audit"},
    {"report", "report the use of memory or disks", make_report, "ndb-mgm report memory"},
    {"metrics", "print the metrics of the whole cluster, for a textfile collector", make_metrics,
     "ndb-mgm metrics >ndb.prom"},
};
}  // namespace

int dispatch(Tool& tool, std::vector<std::string> words) {
  return dispatch_words(tool, "ndb-mgm", kSummary, kTable, words);
}

}  // namespace ndb::cli

int main(int argc, char** argv) {
  return ndb::cli::tool_main("ndb-mgm", ndb::cli::kSummary, ndb::cli::kTable, argc, argv);
}
