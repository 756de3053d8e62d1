// The data node as a process: finds its configuration, its directory and its store, and runs node::Node on an os::Loop.
// Restarts itself in place when the cluster orders it.
//
// Checks everything that may be refused before it creates or removes anything: the configuration, the directory, the
// port, the lock, the owner of existing files.
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <iostream>
#include <memory>
#include <string_view>
#include <thread>

#include "base/text.h"
#include "cli/version.h"
#include "cli/exit.h"
#include "cli/node_list.h"
#include "cli/server_command.h"
#include "cli/signals.h"
#include "log/stored.h"
#include "node/node.h"
#include "disk/backup_directory.h"
#include "disk/backup_finder.h"
#include "disk/data_directory.h"
#include "os/daemon.h"
#include "os/fault.h"
#include "disk/file_disk.h"
#include "os/file_key.h"
#include "os/files.h"
#include "os/loop.h"
#include "os/own_directory.h"
#include "os/private_files.h"
#include "os/real_time.h"
#include "disk/sqlite_log_read.h"
#include "disk/sqlite_log_store.h"
#include "os/step_watch.h"
#include "os/io_thread.h"
#include "os/memory_limit.h"
#include "os/sandbox.h"
#include "os/waiting.h"
#include "wire/access.h"
#include "earlier_files.h"
#include "failed_start.h"
#include "node_id.h"
#include "program.h"
#include "server_memory.h"
#include "stop_mark.h"
#include "os/resolver.h"

namespace ndb::node_program {

namespace {

Failure check_directory(const std::string& base) {
  if (!os::is_directory(base)) {
    return {Error::os_failed, "data directory '" + base + "' does not exist; " +
                                  os::sandbox_advice(base, ENOENT, "create it, or give another with --datadir")};
  }
  return os::check_access("data directory", base);
}

// The arguments of the restarted process, without those that were meant for this start only.
std::vector<char*> next_arguments(int argc, char** argv, int status) {
  std::vector<char*> next;
  for (int i = 0; i < argc; i++) {
    std::string_view a = argv[i];
    if (a == "--nowait-nodes" && i + 1 < argc) i++;
    a = a.substr(0, a.find('='));  // flags take values, too
    if (a == "--initial" || a.starts_with("--force") || a == "--nostart" || a == "-n" || a == "--nowait-nodes")
      continue;
    next.push_back(argv[i]);
  }
  static char initial[] = "--initial";
  static char force[] = "--force";
  static char nostart[] = "--nostart";
  if ((status & node::kExitRestartInitial) != 0) next.insert(next.end(), {initial, force});  // the node has checked
  if ((status & node::kExitThenWait) != 0) next.push_back(nostart);
  next.push_back(nullptr);
  return next;
}

// The machine needs its port before it starts, and the loop needs the machine: so the listener is opened first.
struct Late : env::Machine {
  std::unique_ptr<node::Node> node;
  os::Daemon* daemon = nullptr;          // while the starting command waits
  std::optional<Scheduling> scheduling;  // while the loop runs
  void step(Time now, const env::Event& e, env::Outbox& out) override {
    node->step(now, e, out);
    if (scheduling) scheduling->stepped(now);
    if (daemon == nullptr || (out.exit_wanted && out.exit_status != node::kExitRestartInitial)) return;
    const std::string standing = node->standing();
    if (standing.empty()) return;
    daemon->ready(standing);
    daemon = nullptr;
  }
  std::size_t parts() const override { return node->parts(); }
  env::Part* part(std::size_t i) override { return node->part(i); }
  std::unique_ptr<env::Parcel> parcel_for(std::size_t i) override { return node->parcel_for(i); }
};

// A change of the redo log, the workers or the encryption needs --initial. Until then the node goes on as its files
// were made, and names its earlier generation, so that the restart stays pending. Refusing would lock a stopped cluster
// for good: no node could start, and without them the configuration could not be changed back.
void keep_layout_of_files(const std::string& dir, NodeId id, Settings* s) {
  const auto disk = os::FileDisk::open_to_read(dir + "/w0");
  if (!disk || (*disk)->identity().node != id || (*disk)->identity().cluster != s->cluster) return;
  const store::RedoLayout& layout = (*disk)->layout();
  const unsigned workers = (*disk)->identity().workers;
  const auto key = os::FileKey::of(dir);
  const bool encrypted = key && *key != nullptr;
  if (workers == s->workers() && layout.file_bytes == s->redo_file_bytes && layout.files == s->redo_files &&
      encrypted == s->encrypted_files)
    return;
  const auto state = os::read_log_file(dir + "/" + os::kMetaFileName);
  const auto catalog = state ? log::look_at(*state).expected : nullptr;
  const meta::Node* self = catalog ? catalog->node(id) : nullptr;
  if (!s->keeps_layout) {            // otherwise it keeps its path, too, and names its earlier generation already
    if (s->generation <= 1) return;  // the configuration has never changed
    s->generation = self != nullptr && self->generation != 0 ? self->generation : s->generation - 1;
  }
  s->thread_config.clear();
  s->execution_threads = 2 * workers;
  s->redo_file_bytes = layout.file_bytes;
  s->redo_files = layout.files;
  s->encrypted_files = encrypted;
  s->keeps_layout = true;
}

cli::ServerFacts facts_of(const Options& o, const Settings& s, const std::string& data_dir) {
  return {
      {"cluster", std::to_string(s.cluster)}, {"data directory", cli::real_path(data_dir)},
      {"--bind-address", o.bind_address},     {"--port-file", o.port_file.empty() ? "" : cli::real_path(o.port_file)},
      {"--worker-threads", o.worker_threads}, {"--ndb-log-timestamps", o.log_times}};
}

// Nothing to do, unless the running node differs from the one that was asked for.
int answer_running(const Options& o, NodeId id, const cli::RunningServer& running) {
  const std::string who = fmt::format("node {} is already running (process {})", id, running.process);
  std::string why = running.difference;
  if (o.initial) why = "--initial would delete its files";
  if (o.nodaemon || o.foreground) why = "it cannot also run in the foreground here";
  if (!why.empty()) return complain({Error::in_use, who + ": " + why + "; stop it first"});
  cli::print_server(false, id, running.process, who);
  return 0;
}

// A second process with this id would displace the first. The cluster soon forgets one that has just ended.
std::string running_elsewhere(const admin::ConnectString& servers, NodeId id, const Options& o, Settings settings) {
  constexpr Time kForgotten = 4 * kSecond;
  const Time until = os::monotonic_now() + kForgotten;
  const os::Waiting waiting(fmt::format("for the process at {} that runs as node {} to end", settings.running_at, id));
  while (!settings.running_at.empty() && os::monotonic_now() < until) {
    os::Waiting::sleep(50 * kMillisecond);
    auto now = fetch_settings(servers, id, o);
    if (!now.ok()) return {};
    settings = std::move(*now);
  }
  return settings.running_at;
}

bool lacks_password(const Settings& s) { return s.encrypted_files && !os::FileKey::has_password(); }

Failure check_security(const Options& o, NodeId id, const Settings& s) {
  if (lacks_password(s))
    return {Error::bad_definition, "EncryptedFileSystem=1 needs a password; give --filesystem-password-file"};
  if (Failure f = o.security.use_certificate(id, false, s.require_tls || s.require_certificate)) return f;
  return o.security.check_address(o.bind_address.empty() ? s.host : o.bind_address);
}

struct Process {
  Process(const Options& o, NodeId node, const Settings& s, const std::string& base, cli::ServerFacts f)
      : options(o), id(node), settings(s), dir(file_system_of(base, node)), facts(std::move(f)) {}

  const Options& options;
  const NodeId id;
  const Settings settings;
  const std::string dir;
  const cli::ServerFacts facts;
  EarlierFiles earlier{dir, id, settings, options};
  Late machine;
  std::unique_ptr<os::Loop> loop;
  os::Fd lock;
  std::unique_ptr<os::SqliteLogStore> store;
  std::unique_ptr<os::IoThread> memory;  // populates memory before rows need it
  std::unique_ptr<ServerMemory> server_memory;
  std::vector<std::unique_ptr<os::FileDisk>> disks;
  std::vector<std::unique_ptr<os::DataDirectory>> data_files;
  std::vector<std::unique_ptr<os::BackupDirectory>> backups;
  node::NodeOptions n;

  Failure listen(const admin::ConnectString& servers);
  Failure make_files_private() const;
  Failure open_files();
  Failure open_data_files();
  Failure begin(const admin::ConnectString& servers);
  void end();

  void stored(std::uint64_t tag, int status) {
    if (loop) loop->deliver_stored(tag, status);
  }
};

Failure Process::listen(const admin::ConnectString& servers) {
  os::LoopOptions o;
  o.log_name = fmt::format("ndb-node {}", id);
  o.log_times = os::log_times_named(options.log_times);
  o.part_threads = options.worker_threads == "yes" ||
                   (options.worker_threads == "auto" && std::thread::hardware_concurrency() > settings.workers());
  n.worker_links = o.part_threads;
  o.real_time = settings.real_time;
  o.log_thread = true;
  o.bind_addresses = servers.bind_addresses;
  loop = std::make_unique<os::Loop>(machine, o);
  const bool everywhere = os::is_loopback_alias(settings.host) && !options.security.check_address({});
  const std::string host = options.bind_address.empty() && !everywhere ? settings.host : options.bind_address;
  const os::EncodeRefusal refusal = options.security.checks_users() ? wire::access_denied_frame : nullptr;
  auto port = loop->listen(host, settings.port, false, 0, refusal);
  if (!port.ok() && options.nostart && settings.port != 0) {  // a stopped cluster needs its vote to correct ServerPort
    loop->log(env::Severity::warning, port.failure().sentence() + "; the system chooses a port instead");
    port = loop->listen(host, 0, false, 0, refusal);
  }
  if (!port.ok()) return port.failure();
  n.port = *port;
  return {};
}

// An earlier release, or a copy, may have left them open. "/." follows a link to another disk.
Failure Process::make_files_private() const {
  const bool has_one_place = !options.data_dir.empty();
  if (Failure f = os::make_server_files_private(has_one_place ? options.data_dir : settings.data_dir, id)) return f;
  for (const std::string& place : {dir, file_system_of(settings.data_files_path, id)}) {
    if (Failure f = os::make_private(place + "/.")) return f;
    for (WorkerId w = 0; w < settings.workers(); w++) {
      if (Failure f = os::make_private(fmt::format("{}/w{}/.", place, w))) return f;
    }
  }
  // Every release has closed the parts of a backup to other users, and a node must start without its backups' disk.
  (void)os::make_private((has_one_place ? options.data_dir : settings.backup_dir) + "/BACKUP");
  return {};
}

Failure Process::open_files() {
  const std::string path = dir + "/" + os::kMetaFileName;
  n.follows_stop = has_stop_mark(dir);
  auto held = earlier.prepare(cli::lines_of(facts));
  if (!earlier.notice().empty()) std::cerr << "ndb-node: warning: " << earlier.notice() << "\n";
  if (!held.ok()) return held.failure();
  lock = std::move(*held);
  for (WorkerId w = 0; !settings.diskless && w < settings.workers(); w++) {
    os::FileDiskOptions d;
    d.directory = fmt::format("{}/w{}", dir, w);
    d.identity = {settings.cluster, id, w, settings.workers()};
    d.layout = settings.redo();
    d.write_files = settings.write_redo_files;
    d.stored = [this](std::uint64_t tag, int status) { stored(tag, status); };
    auto disk = os::FileDisk::open(std::move(d));
    if (!disk.ok()) return disk.failure();
    disks.push_back(std::move(*disk));
    const auto found = disks.back()->list();
    n.has_rows = n.has_rows || !found.checkpoints.empty() || found.redo_end > found.redo_begin;
    n.disks.push_back(disks.back().get());
  }
  if (Failure f = open_data_files()) return f;
  const std::string backup_dir = options.data_dir.empty() ? settings.backup_dir : options.data_dir;
  for (WorkerId w = 0; w < settings.workers(); w++) {
    backups.push_back(
        std::make_unique<os::BackupDirectory>(backup_dir, settings.cluster, id, w, settings.workers(),
                                              [this](std::uint64_t tag, int status) { stored(tag, status); }));
    if (settings.encrypted_files) backups.back()->encrypt_like(dir);
    n.backup_files.push_back(backups.back().get());
  }
  n.last_backup = os::BackupDirectory::last_backup(backup_dir);
  n.backup_sizes = std::bind_front(&os::BackupFinder::find, std::make_shared<os::BackupFinder>(backup_dir));
  store = std::make_unique<os::SqliteLogStore>(path, [this](std::uint64_t tag, int status) { stored(tag, status); });
  return store->open();
}

Failure Process::open_data_files() {
  if (settings.diskless) return {};
  const auto key = os::FileKey::of(dir);
  if (!key) return key.failure();
  const bool apart = settings.data_files_path != settings.file_system_path;
  if (Failure f = apart ? check_directory(settings.data_files_path) : Failure{}) return f;
  const std::string base = apart ? file_system_of(settings.data_files_path, id) : dir;
  if (Failure f = apart ? earlier.prepare_data_files(base) : Failure{}) return f;
  constexpr std::size_t kReadThreadsMin = 32;
  const char* ring = std::getenv("NDB_IO_URING");
  for (WorkerId w = 0; w < settings.workers(); w++) {
    const std::uint64_t tag = store::DataFiles::wake_tag(w);
    os::DataDirectoryOptions o{.directory = fmt::format("{}/w{}", base, w),
                               .key = *key,
                               .read_threads = std::max<std::size_t>(settings.disk_threads, kReadThreadsMin),
                               .wake = [this, tag] { stored(tag, 0); }};
    if (ring == nullptr || std::string_view(ring) != "0")
      o.watch_ring = [tag](int fd) { os::Loop::watch_in_this_thread(fd, tag); };
    auto files = os::DataDirectory::open(std::move(o));
    if (!files) return files.failure();
    n.data_files.push_back(data_files.emplace_back(std::move(*files)).get());
  }
  n.value_log.cache_bytes = settings.disk_cache_bytes / settings.workers();
  return {};
}

Failure Process::begin(const admin::ConnectString& servers) {
  if (Failure f = listen(servers)) return f;
  if (Failure f = make_files_private()) return f;
  if (Failure f = open_files()) return f;
  if (Failure f = options.force_quorum ? log::force_quorum(*store) : Failure{}) return f;
  n.raft_id = store->load().raft_id;
  while (n.raft_id == 0) n.raft_id = os::random_seed() >> 1;
  n.node = id;
  n.process.id = static_cast<std::uint32_t>(::getpid());
  cli::kToolVersion.copy(n.process.version, sizeof n.process.version);
  n.seed = os::random_seed();
  for (const auto& s : servers.servers) n.servers.push_back({0, s.host, s.port});
  n.servers.insert(n.servers.end(), settings.servers.begin(), settings.servers.end());
  n.configured = settings.configured;
  server_memory = std::make_unique<ServerMemory>(*loop, servers, options, settings.cluster);
  n.remember_servers = std::bind_front(&ServerMemory::keep, server_memory.get());
  n.address = settings.host;
  n.workers = settings.workers();
  n.nostart = options.nostart;
  n.start_failure = settings.start_failure;
  n.disk_cluster = settings.cluster;
  n.generation = settings.generation;
  n.committed = settings.committed;
  n.accepts_older_epoch = options.force_older_epoch;
  memory = std::make_unique<os::IoThread>(*loop, "ndb-memory");
  n.memory_ahead = [this](char* chunk) {
    // If the queue is full, the memory is populated when it is first used.
    (void)memory->submit([chunk] { store::Memory::populate(chunk); }, {});
  };
  n.host_memory = [may_swap = !settings.lock_memory] { return os::memory_limit(may_swap); };
  const auto free_in = [](const std::string& path) {
    return [path] {
      const auto bytes = os::free_bytes(path);
      return bytes ? *bytes : UINT64_MAX;
    };
  };
  if (!settings.diskless) n.free_disk = free_in(dir);
  if (settings.data_files_path != settings.file_system_path) n.free_data_disk = free_in(settings.data_files_path);
  n.has_file = [this](const std::string& name) {
    const std::string& files = options.data_dir.empty() ? settings.file_system_path : options.data_dir;
    const std::string& data = settings.data_files_path == settings.file_system_path ? files : settings.data_files_path;
    return std::ranges::any_of(std::vector{files, data, file_system_of(files, id), file_system_of(data, id)},
                               [&](const std::string& directory) { return os::exists(directory + "/" + name); });
  };
  machine.node = std::make_unique<node::Node>(*store, n);
  loop->stop_on_signals();
  if (options.port_file.empty()) return {};
  return os::write_file_atomically(options.port_file, fmt::format("{}\n", n.port));
}

void Process::end() {
  if (store) store->drain();
  machine.node.reset();
  memory.reset();
  server_memory.reset();
  disks.clear();
  data_files.clear();
  backups.clear();
  store.reset();
  loop.reset();
  lock.reset();
}

// Runs until the node ends; returns the exit status.
int serve(Process& process, os::Daemon& daemon) {
  const Options& o = process.options;
  os::Loop& loop = *process.loop;
  daemon.detach();
  if (daemon.awaited() && !process.earlier.notice().empty()) loop.log(env::Severity::warning, process.earlier.notice());
  if (o.no_wait) daemon.ready(fmt::format("node {} is starting", process.id));
  if (daemon.awaited()) process.machine.daemon = &daemon;
  loop.log(env::Severity::info, o.security.notice());
  if (process.settings.keeps_layout) {
    loop.log(env::Severity::warning,
             "it keeps the place, redo log, workers and encryption of its files; "
             "'ndb-mgm rolling-restart --pending' changes them, but encryption needs a start with --initial and "
             "--filesystem-password-file");
  }
  if (Failure f = process.settings.lock_memory ? cli::lock_memory() : Failure{})
    loop.log(env::Severity::warning, f.sentence());
  if (process.settings.real_time) {
    if (Failure f = os::set_real_time(true)) {
      loop.log(env::Severity::warning, "RealtimeScheduler=1 is not obeyed: " + f.sentence());
    }
  }
  const std::string fault = os::arm_fault();
  if (!fault.empty()) loop.log(env::Severity::warning, "this process will kill itself at '" + fault + "' (NDB_FAULT)");
  // Workers with threads of their own begin with the loop, and need all processors.
  process.machine.scheduling.emplace(process.settings.workers() == 1 ? process.settings.host_share : HostShare{});
  int status = loop.run();
  process.machine.scheduling.reset();
  if (loop.give_back_signals()) status = node::kExitStop;
  if (process.settings.real_time) (void)os::set_real_time(false);  // the restarted process decides again
  if ((status & (node::kExitRestart | node::kExitRestartInitial)) == 0) {
    cli::report_end(daemon, loop.complaint(), status);
  }
  if (status != node::kExitError && process.machine.node->ends_in_order()) mark_stop(process.dir);
  process.end();
  return status;
}

int run_as(NodeId id, const admin::ConnectString& servers, std::vector<NodeId> nowait, Options o, int argc,
           char** argv) {
  auto settings = (o.force_quorum ? stored_settings : fetch_settings)(servers, id, o);
  if (!settings.ok()) return complain(settings.failure(), error_info(settings.error()).exit_status);
  const std::string base = o.data_dir.empty() ? settings->data_dir : o.data_dir;
  const std::string files = o.data_dir.empty() ? settings->file_system_path : o.data_dir;
  // A restart on the cluster's order cannot bring a password, and must not leave the node down.
  if (os::is_started_again() && lacks_password(*settings)) o.initial = false;
  if (!o.initial && !settings->diskless) keep_layout_of_files(file_system_of(files, id), id, &*settings);
  const auto reported = [&](const Failure& f) {
    report_failed_start(servers_in_reach(servers, o), id, f);
    return f;
  };
  if (Failure f = check_security(o, id, *settings)) return complain(reported(f));
  for (const std::string& directory : {base, files}) {
    if (Failure f = check_directory(directory)) return complain(reported(f));
  }
  if (!o.port_file.empty()) {
    if (Failure f = os::check_place("the port file", o.port_file)) return complain(reported(f));
  }
  Process process(o, id, *settings, files, facts_of(o, *settings, base));
  if (auto running = cli::find_running(process.dir + "/" + kLock, process.facts)) {
    return answer_running(o, id, *running);
  }
  if (const std::string where = running_elsewhere(servers, id, o, *settings); !where.empty()) {
    return complain(
        {Error::in_use,
         fmt::format("node {} is already running at {} with another data directory; stop it first", id, where)});
  }
  if (Failure f = os::check_owner(files, fmt::format("ndb-node@{}", id))) return complain(reported(f));
  process.n.nowait = std::move(nowait);
  if (Failure f = process.earlier.check_contents()) return complain(reported(f));

  os::DaemonOptions daemon_options;
  daemon_options.pid_path = os::pid_path(base, id);
  daemon_options.out_path = os::out_path(base, id);
  daemon_options.foreground = o.nodaemon || o.foreground;
  if (!daemon_options.foreground) {
    cli::on_interrupt("ndb-node", fmt::format("node {} is still starting; 'ndb-mgm wait {}' waits for it", id, id));
  }
  daemon_options.awaited = fmt::format("for node {} to serve; 'ndb-mgm status' shows how far it is", id);
  // The unit's command line would start a node that has to wait.
  const Failure hidden_users = o.security.checks_users() && !o.nostart ? os::check_restart_in_unit() : Failure{};
  auto daemon = os::daemonise(daemon_options);
  if (!daemon.ok()) return complain(reported(daemon.failure()));
  if (daemon->is_caller()) return cli::report_start("ndb-node", *daemon, id);
  if (Failure f = process.begin(servers)) {
    process.end();
    return daemon->failed(1, reported(f)) ? 1 : complain(f);
  }
  if (hidden_users) {  // only now, when --initial has had its effect
    process.end();
    return complain(hidden_users);
  }
  const int status = serve(process, *daemon);
  if ((status & (node::kExitRestart | node::kExitRestartInitial)) == 0) return status;
  std::vector<char*> next = next_arguments(argc, argv, status);
  std::string same_id = fmt::format("--ndb-nodeid={}", id);
  if (o.node_id == 0 && servers.node_id == 0) next.insert(next.begin() + 1, same_id.data());
  return complain(reported(os::exec_again(next.data(), *daemon)));
}

}  // namespace

int complain(const Failure& failure, int status) {
  return cli::report_refusal("ndb-node", failure.sentence(), status, failure.error);
}
int complain(const std::string& sentence, int status) { return complain(Failure{Error::ok, sentence}, status); }

std::string file_system_of(const std::string& data_dir, NodeId id) { return fmt::format("{}/ndb_{}_fs", data_dir, id); }

int run(const Options& o, int argc, char** argv) {
  os::tune_allocator();
  auto servers = admin::find_connectstring(o.connectstring);
  if (!servers.ok()) return complain(servers.failure(), 2);
  NodeId id = o.node_id != 0 ? static_cast<NodeId>(o.node_id) : servers->node_id;
  if (id == 0 && o.force_quorum) return complain("--force-quorum needs --ndb-nodeid", 2);
  auto nowait = cli::parse_node_list(o.nowait_nodes);
  if (!nowait.ok()) return complain("--nowait-nodes: " + nowait.failure().sentence(), 2);
  if (Failure f = o.security.use_certificate(id, false, false)) return complain(f);
  if (id == 0) {
    const auto given = obtain_node_id(*servers, o);
    if (!given) return complain(given.failure(), error_info(given.error()).exit_status);
    id = *given;
    if (Failure f = o.security.use_certificate(id, false, false)) return complain(f);
  }
  return run_as(id, *servers, std::move(*nowait), o, argc, argv);
}

}  // namespace ndb::node_program
