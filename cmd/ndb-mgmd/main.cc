// ndb-mgmd: a management server as a process. Determines its node id, checks everything it was given before it creates
// anything (plan.h), and runs mgmt::Server on an os::Loop.
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>

#include "base/text.h"
#include "cli/exit.h"
#include "cli/signals.h"
#include "cli/version.h"
#include "config/image.h"
#include "mgmt/report.h"
#include "mgmt/access.h"
#include "mgmt/server.h"
#include "os/credentials.h"
#include "os/daemon.h"
#include "os/fault.h"
#include "os/file_key.h"
#include "os/files.h"
#include "os/loop.h"
#include "os/own_directory.h"
#include "os/private_files.h"
#include "os/resolver.h"
#include "os/rotating_log.h"
#include "os/sandbox.h"
#include "os/scratch_directory.h"
#include "disk/sqlite_log_read.h"
#include "disk/sqlite_log_store.h"
#include "os/step_watch.h"
#include "wire/access.h"
#include "earlier_log.h"
#include "issuer.h"
#include "mgmt/http.h"
#include "options.h"
#include "plan.h"

namespace {

using namespace ndb;
using namespace ndb::mgmd;

int complain(const Failure& f, int status = 1) {
  return cli::report_refusal("ndb-mgmd", f.sentence(), status, f.error);
}

struct Files final : mgmt::ConfigFiles {
  Result<std::string> read(const std::string& path) override {
    return os::read_file(path, limits::kConfigTextBytesMax);
  }
};

struct Names final : mgmt::HostNames {
  explicit Names(os::Loop& loop)
      : table([&loop] {
          loop.post([&loop] {
            env::Event e;
            e.kind = env::EventKind::timer;
            loop.step(e);
          });
        }) {}
  os::HostTable table;
  std::optional<std::vector<std::string>> addresses(const std::string& host) override { return table.addresses(host); }
};

struct ClusterLog final : mgmt::EventLog {
  std::unique_ptr<os::RotatingLog> file;
  void add(std::string_view line) override { file->add(line); }
};

struct KeptFile final : mgmt::KeptText {
  explicit KeptFile(std::string p) : path(std::move(p)) {}
  std::string path;
  std::string read() override {
    constexpr std::size_t kBytesMax = 1u << 20;
    const auto text = os::read_file(path, kBytesMax);
    return text ? *text : "";
  }
  Failure write(const std::string& text) override { return os::write_file_atomically(path, text); }
};

struct AuditFile final : mgmt::AuditLog {
  explicit AuditFile(std::string p) : path(std::move(p)) {}
  std::string path;
  std::string unwritten;  // on a full disk, entries wait here for the next one
  void add(const std::string& line) override {
    constexpr std::size_t kUnwrittenMax = 1u << 20;
    if (unwritten.size() > kUnwrittenMax) unwritten.erase(0, unwritten.find('\n', line.size()) + 1);
    std::error_code error;
    const auto size = os::exists(path) ? std::filesystem::file_size(path, error) : 0;
    if (!os::append_file(path, unwritten += line + "\n")) return unwritten.clear();
    if (!error) std::filesystem::resize_file(path, size, error);  // no half line stays
  }
  std::string tail(std::size_t bytes) override {
    std::ifstream in(path, std::ios::ate);
    const auto from = std::max<std::streamoff>(0, in.tellg() - static_cast<std::streamoff>(bytes));
    std::string text;
    if (in.seekg(from); from > 0) std::getline(in, text);  // half a line
    std::getline(in, text, '\0');
    return text;
  }
};

// The directory of the metadata log; with --skip-config-cache a temporary one that is deleted when the process ends.
class StoreDirectory {
 public:
  explicit StoreDirectory(std::string path) : path_(std::move(path)) {}

  Failure make() {
    if (!path_.empty()) return os::make_directories(path_);
    const std::string parent = os::ScratchDirectory::usual_parent(), prefix = "ndb-mgmd.";
    os::ScratchDirectory::remove_abandoned(parent, prefix);
    return scratch_.make(parent, prefix);
  }
  const std::string& path() const { return path_.empty() ? scratch_.path() : path_; }

 private:
  std::string path_;
  os::ScratchDirectory scratch_;
};

std::vector<std::string> values_read_at_start(const Plan& p, std::uint16_t port) {
  std::vector<std::string> values{fmt::format("PortNumber={}", port)};
  for (const config::Parameter& parameter : config::parameters()) {
    const bool needs_restart = parameter.used() && parameter.restart != config::Restart::online;
    if (parameter.kind != config::Kind::ndb_mgmd || !needs_restart || parameter.name == "PortNumber") continue;
    const std::string name(parameter.name);
    values.push_back(name + "=" + config::effective(p.config, *p.config.find(p.node), name));
  }
  return values;
}

mgmt::ServerOptions server_options(const Options& o, const Plan& p, std::uint64_t raft_id, std::uint16_t port) {
  mgmt::ServerOptions s;
  s.node = p.node;
  s.raft_id = raft_id;
  s.seed = os::random_seed();
  s.port = port;
  s.has_pages = p.web.has_value();
  if (p.web && !p.web->first.empty()) {
    const auto& [host, web_port] = *p.web;
    s.page_address = fmt::format("{}:{}", host.find(':') == host.npos ? host : "[" + host + "]", web_port);
  }
  s.borrows_file = !p.borrowed_text.empty();
  s.config_text = s.borrows_file ? p.borrowed_text : p.file_text;
  s.config_source = o.config_file;
  const char* user = getenv("USER");
  s.version = cli::kToolVersion;
  s.who = std::string(user != nullptr ? user : "unknown") + "@" + os::host_name();
  s.started_with = values_read_at_start(p, port);
  s.reload = o.reload;
  s.nowait = p.nowait;
  s.alone = !o.config_cache && !p.file_text.empty();
  s.join = o.join;
  s.has_certificate = os::Credentials::of_process() != nullptr;
  s.gives_way = !o.join;
  s.initial = o.initial || !o.config_cache;
  s.default_logic = o.default_logic;
  s.node_id_checks = o.node_id_checks;
  if (!o.log_name.empty()) s.log_name = o.log_name;
  for (const auto& server : p.servers.servers) {
    const bool itself = server.port == port && os::is_local_host(server.host);
    if (!itself) s.connect.push_back({0, server.host, server.port});
  }
  return s;
}

bool restarts(int status) { return status == mgmt::kExitRestart || status == mgmt::kExitJoin; }

// The arguments of the restarted process, without those that were meant for this start only.
std::vector<char*> next_arguments(char** argv) {
  std::vector<char*> next;
  for (char** a = argv; *a != nullptr; ++a) {
    const std::string_view word(*a, std::strcspn(*a, "="));  // flags take values, too
    if (word != "--initial" && word != "--reload" && word != "--join") next.push_back(*a);
  }
  next.push_back(nullptr);
  return next;
}

// A server and its event loop. The machine needs its port before it starts; the loop needs the machine.
struct Late final : env::Machine {
  std::unique_ptr<mgmt::Server> server;
  os::Daemon* daemon = nullptr;  // while the starting command waits
  void step(Time now, const env::Event& e, env::Outbox& out) override {
    server->step(now, e, out);
    if (daemon == nullptr) return;
    const std::string standing = server->standing();
    if (standing.empty()) return;
    daemon->ready(standing);
    daemon = nullptr;
  }
};

// The previous port of a server whose port the system chooses, so that others find it again; 0 = unknown.
std::uint16_t earlier_port(const std::string& port_file) {
  if (port_file.empty()) return 0;
  auto text = os::read_file(port_file, 16);
  std::int64_t port = 0;
  if (!text.ok() || !parse_number(trim(*text), &port) || port < 1 || port > UINT16_MAX) return 0;
  return static_cast<std::uint16_t>(port);
}

EarlierLog::Fate fate_of_log(const Options& o, const std::optional<mgmt::Rejoining>& rejoining) {
  using Fate = EarlierLog::Fate;
  if (rejoining) return rejoining->with_set_aside ? Fate::put_back : Fate::discard;
  return o.initial ? Fate::forget : Fate::keep;
}

// Requires: the store is locked, so that no other process uses the files that are deleted.
Failure open_store(const EarlierLog& earlier, EarlierLog::Fate fate, NodeId node, os::SqliteLogStore* store) {
  if (Failure f = earlier.prepare(fate)) return f;
  if (Failure f = store->open()) return f;
  if (store->load().node == 0) store->set_node(node);
  return {};
}

// A bad destination in the cluster's own configuration must not keep the server down: correcting it takes a server.
Result<std::unique_ptr<os::RotatingLog>> open_cluster_log(const Plan& p, os::Loop& loop) {
  auto log = os::open_log_destination(p.log_destination, p.directory);
  if (log.ok() || !p.file_text.empty()) return log;
  loop.log(env::Severity::warning, log.failure().sentence() + "; cluster events go to this log instead");
  return os::open_log_destination("CONSOLE", p.directory);
}

// Options that this start accepts and ignores.
void warn_unused(const Options& o, os::Loop& loop) {
  if (!o.config_file.empty() && !o.connectstring.empty()) {
    loop.log(env::Severity::warning, "the servers of the connect string are ignored beside a configuration file");
  }
  if (o.reload && o.config_file.empty()) loop.log(env::Severity::warning, "--reload without a file changes nothing");
  if (o.interactive) {
    loop.log(env::Severity::warning, "--interactive: no client runs inside this server; operate it with 'ndb-mgm'");
  }
}

std::string access_denied_page(std::string_view sentence) {
  return mgmt::http_bytes({.status = 403, .body = fmt::format("{}\n", sentence)}, true);
}

// Notes the ports that the system has chosen in the plan.
Failure open_ports(const Options& o, Plan& p, os::Loop& loop) {
  const os::EncodeRefusal refusal = o.security.checks_users() ? wire::access_denied_text : nullptr;
  auto port = loop.listen(p.bind, p.port != 0 ? p.port : earlier_port(o.port_file), true, 0, refusal);
  if (!port.ok() && p.port == 0) port = loop.listen(p.bind, 0, true, 0, refusal);
  if (!port.ok()) return port.failure();
  p.port = *port;
  if (!p.web) return {};
  const bool is_private = o.private_metrics && o.security.checks_users();
  const auto web =
      loop.listen(p.web->first, p.web->second, true, mgmt::kWebTag, is_private ? access_denied_page : nullptr);
  if (!web.ok()) return web.failure();
  p.web->second = *web;
  return {};
}

// An earlier release, or a copy, may have left them open.
Failure make_files_private(const Plan& p) {
  if (Failure f = os::make_server_files_private(p.directory, p.node)) return f;
  if (Failure f = p.store.empty() ? Failure{} : os::make_private(p.store + "/.")) return f;  // it may be a link
  const auto log = parse_log_destination(p.log_destination, p.directory);
  if (!log || log->path.empty()) return {};
  Failure failure = os::make_private(log->path);
  for (unsigned n = 1; !failure && os::exists(fmt::format("{}.{}", log->path, n)); n++)
    failure = os::make_private(fmt::format("{}.{}", log->path, n));
  return failure;
}

// Runs one server. `rejoining`: what the previous one has left, and what this one leaves if it ends with kExitJoin.
int serve(const Options& o, Plan& p, os::Daemon& daemon, std::optional<mgmt::Rejoining>& rejoining) {
  auto fail = [&](const Failure& f) { return daemon.failed(1, f) ? 1 : complain(f); };
  Late machine;
  os::LoopOptions loop_options;
  loop_options.log_name = fmt::format("ndb-mgmd {}", p.node);
  loop_options.log_times = os::log_times_named(o.log_times);
  loop_options.answer_stranger = std::bind_front(mgmt::answer_stranger, p.node);
  loop_options.bind_addresses = p.servers.bind_addresses;
  if (o.verbose) loop_options.log_from = env::Severity::debug;
  os::Loop loop(machine, loop_options);
  if (Failure f = open_ports(o, p, loop)) return fail(f);
  if (Failure f = make_files_private(p)) return fail(f);
  StoreDirectory directory(p.store);
  if (Failure f = directory.make()) return fail(f);
  os::SqliteLogStore store(directory.path() + "/" + os::kMetaFileName,
                           [&](std::uint64_t tag, int status) { loop.deliver_stored(tag, status); });
  if (Failure f = store.lock(cli::lines_of(p.facts))) return fail(f);
  ClusterLog cluster_log;
  auto log_file = open_cluster_log(p, loop);
  if (!log_file.ok()) return fail(log_file.failure());
  cluster_log.file = std::move(*log_file);
  const EarlierLog earlier(directory.path());
  if (Failure f = open_store(earlier, fate_of_log(o, rejoining), p.node, &store)) return fail(f);
  std::uint64_t raft_id = store.load().raft_id;
  while (raft_id == 0) raft_id = os::random_seed() >> 1;
  Files files;
  mgmt::ServerOptions options = server_options(o, p, raft_id, p.port);
  options.rejoining = &rejoining;
  if (rejoining) options.follow(*rejoining);
  if (rejoining) options.reload = o.reload || options.initial;  // else its file may be outdated
  if (!rejoining) options.cluster_set_aside = earlier.cluster_set_aside(store);
  Names names(loop);
  AuditFile audit(fmt::format("{}/ndb_{}_audit.log", p.directory, p.node));
  options.audit_log = &audit;
  KeptFile archivers(fmt::format("{}/ndb_{}_archivers.json", p.directory, p.node));
  options.archivers = &archivers;
  FileIssuer issuer;
  if (options.has_certificate) options.issuer = &issuer;
  options.host_names = &names;
  options.event_log = cluster_log.file ? &cluster_log : nullptr;
  machine.server = std::make_unique<mgmt::Server>(store, files, std::move(options));
  loop.stop_on_signals();
  if (!o.port_file.empty()) {
    if (Failure f = os::write_file_atomically(o.port_file, fmt::format("{}\n", p.port))) return fail(f);
  }
  const std::string fault = os::arm_fault();
  if (!fault.empty()) loop.log(env::Severity::warning, "this process will kill itself at '" + fault + "' (NDB_FAULT)");
  daemon.detach();
  if (o.no_wait) daemon.ready(fmt::format("management server {} is starting", p.node));
  if (daemon.awaited()) machine.daemon = &daemon;
  loop.log(env::Severity::info, fmt::format("management server {} listens on port {}", p.node, p.port));
  if (p.web) loop.log(env::Severity::info, fmt::format("pages and metrics on port {}", p.web->second));
  loop.log(env::Severity::info, o.security.notice());
  warn_unused(o, loop);
  int status = loop.run();
  if (loop.give_back_signals() && restarts(status)) status = 0;
  if (!restarts(status)) cli::report_end(daemon, loop.complaint(), status);
  store.drain();
  machine.server.reset();
  return status;
}

// Nothing to do, unless the running server differs from the one that was asked for.
int answer_running(const Options& o, const Plan& p) {
  const std::string who =
      fmt::format("management server {} is already running (process {})", p.node, p.running->process);
  std::string why = p.running->difference.empty() ? "" : p.running->difference + "; stop it first";
  if (o.reload) why = "it does not read the file again; use 'ndb-config apply'";
  if (o.initial) why = "--initial would delete its files; stop it first";
  if (o.nodaemon || o.interactive) why = "it cannot also run in the foreground here; stop it first";
  if (!why.empty()) refuse({Error::in_use, who + ": " + why});
  cli::print_server(false, p.node, p.running->process, who);
  return 0;
}

void secure(const Options& o, Plan* p) {
  const auto is_set = [&](const config::Node& n, const char* name) {
    return config::effective(p->config, n, name) == "1";
  };
  const config::Node& self = *p->config.find(p->node);
  if (Failure f =
          o.security.use_certificate(p->node, true, is_set(self, "RequireTls") || is_set(self, "RequireCertificate")))
    refuse(f);
  if (Failure f = p->web ? o.security.check_address(p->web->first) : Failure{}) refuse(f);
  if (Failure f = o.security.check_address(p->bind)) {
    if (!o.bind_address.empty() || f.error != Error::tls_failed) refuse(f);
    std::cerr << "ndb-mgmd: warning: " << f.sentence() << "\n";
    p->bind = "127.0.0.1";
  }
  const bool encrypted = std::ranges::any_of(
      p->config.nodes, [&](const auto& n) { return n.kind == config::Kind::ndbd && is_set(n, "EncryptedFileSystem"); });
  if (encrypted && !os::FileKey::has_password())
    std::cerr << "ndb-mgmd: warning: without --filesystem-password-file this server's metadata is not encrypted\n";
}

int run(Options o, char** argv) {
  os::tune_allocator();
  if (o.skip_config_file) o.config_file.clear();
  Plan p = make_plan(o);
  if (p.running) return answer_running(o, p);
  if (o.print_full_config) {
    std::cout << config::effective_text(p.config, {});
    return 0;
  }
  secure(o, &p);
  check_files(o, p);
  if (Failure f = o.security.checks_users() ? os::check_restart_in_unit() : Failure{}) refuse(f);
  os::DaemonOptions daemon_options;
  daemon_options.pid_path = os::pid_path(p.directory, p.node);
  daemon_options.out_path = os::out_path(p.directory, p.node);
  daemon_options.foreground = o.nodaemon || o.interactive;
  if (!daemon_options.foreground) {
    cli::on_interrupt("ndb-mgmd", fmt::format("management server {} is still starting", p.node));
  }
  daemon_options.awaited = fmt::format("for management server {} to serve; see '{}'", p.node, daemon_options.out_path);
  auto daemon = os::daemonise(daemon_options);
  if (!daemon.ok()) refuse(daemon.failure());
  if (daemon->is_caller()) return cli::report_start("ndb-mgmd", *daemon, p.node);
  std::optional<mgmt::Rejoining> rejoining;
  int status = mgmt::kExitJoin;
  while (status == mgmt::kExitJoin) status = serve(o, p, *daemon, rejoining);
  if (status != mgmt::kExitRestart) return status;
  std::vector<char*> next = next_arguments(argv);
  // The file has said where the log is, and may have changed since.
  std::string id = fmt::format("--ndb-nodeid={}", p.node),
              directory = "--configdir=" + cli::real_path(p.store.substr(0, p.store.rfind('/') + 1));
  if (o.node_id == 0) next.insert(next.begin() + 1, id.data());
  if (o.config_dir.empty() && o.config_cache) next.insert(next.begin() + 1, directory.data());
  refuse(os::exec_again(next.data(), *daemon));
}

int do_as_told(int argc, char** argv) {
  Options o;
  if (const auto status = read_options(&argc, &argv, o)) return *status;
  try {
    return run(o, argv);
  } catch (const Refused& r) {
    return complain(r.failure);
  }
}

}  // namespace

int main(int argc, char** argv) {
  cli::begin_output(argc, argv);
  return cli::end_output("ndb-mgmd", do_as_told(argc, argv));
}
