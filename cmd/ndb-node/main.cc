// ndb-node: a data node as a process, and the reader of its files. One file a task: run.cc, files.cc.
#include <CLI/CLI.hpp>

#include "cli/exit.h"
#include "cli/ndb_names.h"
#include "cli/out_of_memory.h"
#include "cli/version.h"
#include "cli/words.h"
#include "program.h"

namespace ndb::node_program {
namespace {

int do_as_told(int argc, char** argv) {
  Options o;
  CLI::App app{"A data node of the cluster."};
  app.name("ndb-node");
  app.set_version_flag("-V,--version", "ndb-node " + std::string(cli::kToolVersion));
  app.add_option("-c,--connectstring,--ndb-connectstring", o.connectstring,
                 "management servers, host[:port][,..]; else NDB_CONNECTSTRING, ndb.toml, localhost:1186");
  app.add_option("--ndb-nodeid", o.node_id,
                 "this node's id; default: a free one of this host, from the management server")
      ->check(CLI::Range(1, 144));
  app.add_option("--datadir", o.data_dir,
                 "directory of ndb_<id>_fs, the pid file and the log; default: FileSystemPath and DataDir");
  app.add_option("--bind-address", o.bind_address, "address to listen on; default: HostName");
  app.add_option("--port-file", o.port_file, "write the listening port to this file");
  app.add_option("--connect-retries", o.connect_retries, "tries to reach a management server; -1 = no limit")
      ->capture_default_str();
  app.add_option("--connect-retry-delay", o.connect_retry_delay_s, "seconds between tries")->capture_default_str();
  app.add_flag("--initial", o.initial, "remove this node's files before the start; set another cluster's aside");
  app.add_flag("--force", o.force, "with --initial: even if they may be the last copy of their rows")
      ->needs("--initial");
  app.add_flag("--force-quorum", o.force_quorum,
               "most voters are lost for good: continue from this node's metadata log")
      ->needs("--datadir")
      ->excludes("--initial");
  app.add_flag("--force-older-epoch", o.force_older_epoch,
               "give up durable commits that the metadata log no longer knows of");
  app.add_flag("-n,--nostart", o.nostart, "wait for 'ndb-mgm start'");
  app.add_option("--nowait-nodes", o.nowait_nodes, "nodes that a start of the cluster does not wait for: 1,3-5");
  app.add_option("--worker-threads", o.worker_threads,
                 "a thread for each worker: yes, no (they share one), auto (yes with more processors than workers)")
      ->check(CLI::IsMember({"auto", "yes", "no"}));
  app.add_option("--ndb-log-timestamps", o.log_times, "times in the node's log: utc (default), system, legacy")
      ->transform(CLI::IsMember({"utc", "system", "legacy"}, CLI::ignore_case));
  o.security.declare(app);
  app.add_flag("--no-wait", o.no_wait, "return as soon as it listens, before it serves");
  app.add_flag("--nodaemon", o.nodaemon, "stay in the foreground");
  app.add_flag("--foreground", o.foreground, "same as --nodaemon");
  app.add_option("--format", o.format, "output format: table, which is a sentence, or json")
      ->check(CLI::IsMember({"table", "json"}));
  auto* check = app.add_flag("--check-files", o.check_files, "check the files of a stopped node, and report");
  app.add_option("--dump", o.dump, "print the contents of a node's file: redo, checkpoint, metadata, lock")
      ->excludes(check);
  if (const auto status = cli::adapt_arguments(app, &argc, &argv)) return *status;
  try {
    app.parse(ndb::cli::words_to_parse({argv + 1, argv + argc}));
  } catch (const CLI::ParseError& e) {
    if (e.get_exit_code() == 0) return app.exit(e);  // --help, --version
    return complain(cli::usage_sentence(e.what()) + "; see 'ndb-node --help'", 2);
  }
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
