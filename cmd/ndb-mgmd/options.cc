#include "options.h"

#include "cli/server_command.h"

namespace ndb::mgmd {
namespace {

void declare(cli::CommandLine& line, Options& o) {
  line.any_text("-f,--config-file", &o.config_file, "configuration file for the first start, or for --reload", "FILE");
  line.flag("--skip-config-file", &o.skip_config_file, "ignore -f, for scripts that always give it");
  line.any_text("--configdir,--config-dir", &o.config_dir, "directory of this server's metadata log; default: DataDir",
                "DIR");
  line.flag("--config-cache,!--skip-config-cache", &o.config_cache,
            "keep the metadata log (default), or get it from the data nodes at each start");
  line.any_text("-c,--connectstring,--ndb-connectstring", &o.connectstring,
                "other management servers, host[:port][,..]; may carry nodeid=N", "STRING");
  line.number_between("--ndb-nodeid", &o.node_id, "this server's node id", "ID", 1, 255);
  line.flag("!--no-nodeid-checks", &o.node_id_checks, "give node ids to callers from any host");
  line.any_text("--bind-address", &o.bind_address, "local address of the management port", "HOST");
  line.any_text("--port-file", &o.port_file,
                "write the listening port to this file; with PortNumber=0, reuse the port in it", "FILE");
  line.any_text("--metrics-address", &o.metrics_address,
                "serve metrics and a status page over HTTP; without certificates, to anyone", "HOST:PORT");
  line.flag("--private-metrics", &o.private_metrics, "serve them only to the users that the management port admits");
  line.any_text("--nowait-nodes,--no-wait-nodes", &o.nowait_nodes,
                "management servers that the first start does not wait for: 1,3-5", "IDS");
  line.flag("--initial", &o.initial,
            "forget the stored configuration and read the file; data nodes with their files keep their rows");
  line.flag("--join", &o.join, "without stored files: create no cluster, wait for its members to call");
  line.flag("--reload", &o.reload, "propose the file when it differs from the present configuration");
  line.flag("!--skip-default-logic", &o.default_logic, "derive no values that the first start's file leaves out");
  line.flag("--mycnf", &o.mycnf, "refused: sections of my.cnf are not read");
  line.any_text("--cluster-config-suffix", &o.suffix, "refused, like --mycnf", "TEXT");
  line.flag("--no-wait", &o.no_wait, "return as soon as it listens, before it serves");
  line.flag("--nodaemon,!--daemon,!-d", &o.nodaemon, "--nodaemon stays in the foreground; -d (the default) does not");
  line.flag("--interactive", &o.interactive, "stay in the foreground; the server has no built-in client: use ndb-mgm");
  cli::declare_log_times(line, &o.log_times);
  o.security.declare(line);
  line.any_text("--log-name", &o.log_name, "the server's name in the lines of the cluster log (MgmtSrvr)", "NAME");
  line.choice("--format", &o.format, "output format; table is a sentence", {"table", "json"});
  line.flag("-P,--print-full-config", &o.print_full_config, "print every value of the configuration and exit");
  line.flag("-v,--verbose", &o.verbose, "log everything");
}

}  // namespace

std::optional<int> read_options(int* argc, char*** argv, Options& o) {
  cli::CommandLine line({.name = "ndb-mgmd",
                         .summary = "a management server of the cluster",
                         .examples = "ndb-mgmd -f /etc/ndb/config.ini",
                         .is_server = true,
                         .stray_status = 1});  // as in NDB's server, whose start scripts expect it
  declare(line, o);
  return line.parse_with_ndb_options(argc, argv);
}

}  // namespace ndb::mgmd
