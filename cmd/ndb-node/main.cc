// ndb-node: a data node as a process, and the reader of its files. One file a task: run.cc, files.cc.
#include <climits>

#include "cli/command_line.h"
#include "cli/exit.h"
#include "cli/out_of_memory.h"
#include "cli/server_command.h"
#include "program.h"

namespace ndb::node_program {
namespace {

void declare(cli::CommandLine& line, Options& o) {
  line.any_text("-c,--connectstring,--ndb-connectstring", &o.connectstring,
                "management servers, host[:port][,..]; else NDB_CONNECTSTRING, ndb.toml, localhost:1186", "STRING");
  line.number_between("--ndb-nodeid", &o.node_id,
                      "this node's id; default: a free one of this host, from the management server", "ID", 1, 144);
  line.any_text("--datadir", &o.data_dir,
                "directory of ndb_<id>_fs, the pid file and the log; default: FileSystemPath and DataDir", "DIR");
  line.any_text("--bind-address", &o.bind_address, "address to listen on; default: HostName", "HOST");
  line.any_text("--port-file", &o.port_file, "write the listening port to this file", "FILE");
  line.number_between("--connect-retries", &o.connect_retries, "tries to reach a management server (12); -1 = no limit",
                      "N", -1, INT_MAX);
  line.number_between("--connect-retry-delay", &o.connect_retry_delay_s, "time between tries (5)", "SECONDS", 0,
                      INT_MAX);
  line.flag("--initial", &o.initial, "remove this node's files before the start; set another cluster's aside");
  line.flag("--force", &o.force, "with --initial: even if they may be the last copy of their rows");
  line.flag("--force-quorum", &o.force_quorum, "most voters are lost for good: continue from this node's metadata log");
  line.flag("--force-older-epoch", &o.force_older_epoch,
            "give up durable commits that the metadata log no longer knows of");
  line.flag("-n,--nostart", &o.nostart, "wait for 'ndb-mgm start'");
  line.any_text("--nowait-nodes", &o.nowait_nodes, "nodes that a start of the cluster does not wait for: 1,3-5", "IDS");
  line.choice("--worker-threads", &o.worker_threads,
              "a thread for each worker; auto: if there are more processors than workers", {"auto", "yes", "no"});
  cli::declare_log_times(line, &o.log_times);
  o.security.declare(line);
  line.flag("--no-wait", &o.no_wait, "return as soon as it listens, before it serves");
  line.flag("--nodaemon", &o.nodaemon, "stay in the foreground");
  line.flag("--foreground", &o.foreground, "same as --nodaemon");
  line.choice("--format", &o.format, "output format; table is a sentence", {"table", "json"});
  line.flag("--check-files", &o.check_files, "check the files of a stopped node, and report");
  line.any_text("--dump", &o.dump, "print the contents of a node's file: redo, checkpoint, metadata, lock", "FILE");
}

// Why the options do not fit together; null: they do.
const char* conflict_in(const Options& o) {
  if (o.force && !o.initial) return "--force requires --initial";
  if (o.force_quorum && o.data_dir.empty()) return "--force-quorum requires --datadir";
  if (o.force_quorum && o.initial) return "--initial excludes --force-quorum";
  if (o.check_files && !o.dump.empty()) return "--check-files excludes --dump";
  return nullptr;
}

int do_as_told(int argc, char** argv) {
  Options o;
  cli::CommandLine line({.name = "ndb-node",
                         .summary = "a data node of the cluster",
                         .examples = "ndb-node -c mgm1,mgm2 --ndb-nodeid=1",
                         .is_server = true});
  declare(line, o);
  if (const auto status = line.parse_with_ndb_options(&argc, &argv)) return *status;
  if (const char* conflict = conflict_in(o)) return line.refuse(conflict);
  if (Failure f = o.security.begin()) return complain(f);
  if (!o.dump.empty() || o.check_files) cli::report_lack_of_memory("ndb-node");
  if (!o.dump.empty()) return dump_file(o.dump);
  return o.check_files ? check_files(o) : run(o, argc, argv);
}

}  // namespace
}  // namespace ndb::node_program

int main(int argc, char** argv) {
  ndb::cli::begin_output(argc, argv);
  return ndb::cli::end_output("ndb-node", ndb::node_program::do_as_told(argc, argv));
}
