#include "sandbox/sandbox.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include "base/text.h"
#include "os/credentials.h"

namespace ndb::sandbox {
namespace {

constexpr Time kLook = 10 * kMillisecond;
constexpr Time kSilence = 2 * kSecond;
constexpr Time kPatience = 600 * kSecond;  // for one step
constexpr Time kPatienceAfterRefusal = 15 * kSecond;

// The tools run in the sandbox's directory.
std::string absolute(std::string_view path) {
  std::error_code unknown;
  return path.empty() || path.starts_with('~') || path.starts_with('$')
             ? std::string(path)
             : std::filesystem::absolute(path, unknown).string();
}

void make_search_path_absolute() {
  const char* given = std::getenv(os::kSearchPathVariable);
  if (given == nullptr) return;
  std::string path;
  for (const std::string_view part : split_words(given, ":")) path += (path.empty() ? "" : ":") + absolute(part);
  ::setenv(os::kSearchPathVariable, path.c_str(), 1);
}

}  // namespace

Sandbox::Sandbox(Options options, Interruption& interruption)
    : options_(std::move(options)),
      interruption_(interruption),
      directory_(options_.directory),
      sql_(directory_.path()) {
  options_.password_file = absolute(options_.password_file);
  make_search_path_absolute();
  ::unsetenv("NDB_CONNECTSTRING");  // the management server would join that cluster
}

Failure Sandbox::await(const std::string& what, const std::function<Result<bool>()>& done) {
  const Time begin = os::monotonic_now();
  for (bool told = false;;) {
    const Result<bool> now = done();
    if (!now || *now) return now.failure();
    if (Failure f = interruption_.pause(kLook)) return f;
    const Time waited = os::monotonic_now() - begin;
    if (waited > kPatience) return {Error::timed_out, "gave up waiting for " + what};
    if (waited > kSilence && !std::exchange(told, true) && options_.note) options_.note("waiting for " + what);
  }
}

Result<os::Fd> Sandbox::lock() {
  Result<os::Fd> held = os::Fd();
  const Failure failure = await("another ndb-sandbox in this directory", [&] {
    held = directory_.lock();
    return held.error() != Error::in_use;
  });
  if (failure) return failure;
  return held;
}

Result<std::string> Sandbox::connectstring() const {
  if (!directory_.holds_sandbox()) {
    return Failure{Error::unreachable,
                   fmt::format("'{}' holds no sandbox; 'ndb-sandbox start' makes one", directory_.path())};
  }
  if (!directory_.servers().contains(kServerId)) {
    return Failure{Error::unreachable,
                   fmt::format("the sandbox in '{}' does not run; 'ndb-sandbox start' starts it", directory_.path())};
  }
  return directory_.connectstring();
}

Result<std::string> Sandbox::ask(std::vector<std::string> words) {
  const auto address = directory_.connectstring();
  if (!address) return address.failure();
  const std::string what = fmt::format("'{} {}'", words[0], words[1]);
  words.push_back("--connectstring=" + *address);
  auto tool = os::Child::tool(std::move(words), directory_.path());
  if (!tool) return tool.failure();
  if (Failure f = await(what, [&] { return tool->status().has_value(); })) {
    tool->signal(SIGKILL);
    return f;
  }
  constexpr int kDegraded = 3;  // it has answered
  if (tool->status() == 0 || tool->status() == kDegraded) return tool->output();
  return tool->failure();
}

Result<view::ClusterStatus> Sandbox::status() {
  const auto json = ask({"ndb-mgm", "show", "--format=json"});
  if (!json) return json.failure();
  return view::parse_status(*json);
}

// A server's program returns when the server serves or waits for others, or says why it cannot start.
Failure Sandbox::launch(const std::vector<NodeId>& servers, Refusals refusals) {
  std::vector<os::Child> programs;
  Failure failure;
  for (const NodeId id : servers) {
    std::vector<std::string> words;
    if (id == kServerId) {
      words = {"ndb-mgmd",
               "--config-file=" + directory_.file(Directory::kConfiguration),
               "--bind-address=127.0.0.1",
               "--port-file=" + directory_.file(Directory::kPort),
               "--metrics-address=127.0.0.1:0",
               "--private-metrics"};
      if (directory_.servers().empty() && !directory_.nodes_with_files().empty())
        words.emplace_back("--no-wait");  // it cannot serve before they run
    } else {
      const auto address = directory_.connectstring();
      if (!address) return address.failure();
      words = {"ndb-node", "--connectstring=" + *address, "--connect-retries=1"};
    }
    words.push_back(fmt::format("--ndb-nodeid={}", id));
    if (!options_.password_file.empty()) words.push_back("--filesystem-password-file=" + options_.password_file);
    auto program = os::Child::tool(std::move(words), directory_.path());
    failure = program.failure();
    if (failure) break;
    programs.push_back(std::move(*program));
    launched_.insert(id);
  }
  const auto returned = [&] {
    return std::ranges::all_of(programs, [](os::Child& p) { return p.status().has_value(); });
  };
  if (!failure) {
    failure = await(node_list(servers) + " to start", [&]() -> Result<bool> {
      if (refusals == Refusals::expected && !returned()) return false;
      for (os::Child& p : programs) {
        if (p.status().value_or(0) != 0) return p.failure();
      }
      return std::ranges::all_of(programs, [](os::Child& p) { return p.status() == 0; });
    });
  }
  // A program that has not returned may yet fork its server, and returns when that ends.
  for (const Time end = os::monotonic_now() + kPatience; failure && !returned() && os::monotonic_now() < end;) {
    kill([&](NodeId id) { return std::ranges::find(servers, id) != servers.end(); });
    interruption_.await(kLook);
  }
  return failure;
}

Failure Sandbox::await_data_nodes(const std::vector<NodeId>& nodes) {
  const auto address = directory_.connectstring();
  if (!address) return address.failure();
  std::vector<std::string> words{"ndb-mgm", "wait", "--timeout=0", "--connectstring=" + *address};
  for (const NodeId id : nodes) words.push_back(std::to_string(id));
  auto waiter = os::Child::tool(std::move(words), directory_.path());
  if (!waiter) return waiter.failure();
  std::map<NodeId, pid_t> processes = directory_.servers();
  const Failure failure = await(node_list(nodes) + " to serve", [&]() -> Result<bool> {
    for (const NodeId id : launched_) {
      if (processes.contains(id) && !os::has_ended(processes[id])) continue;
      return Failure{Error::os_failed, fmt::format("node {} has ended: {}", id, directory_.last_words(id))};
    }
    return waiter->status().has_value();
  });
  waiter->signal(SIGKILL);
  return failure ? failure : waiter->failure();
}

// The management server knows the nodes only when most members of the metadata log run, and data nodes are members.
// So those that have files start first, although the cluster may turn some of them away.
Result<view::ClusterStatus> Sandbox::known_status() {
  std::vector<NodeId> down = directory_.nodes_with_files();
  std::erase_if(down, [running = directory_.servers()](NodeId id) { return running.contains(id); });
  const Failure refusal = launch(down, Refusals::expected);
  if (Failure f = interruption_.pause(0)) return f;
  Result<view::ClusterStatus> cluster = view::ClusterStatus{};
  const Time end = os::monotonic_now() + kPatienceAfterRefusal;
  const Failure failure = await("a leader of the metadata log", [&]() -> Result<bool> {
    cluster = status();
    if (!cluster) return cluster.failure();
    if (cluster->leader != 0 && !cluster->nodes.empty()) return true;
    if (refusal && os::monotonic_now() > end) return refusal;
    return false;
  });
  if (failure) return failure;
  return cluster;
}

Failure Sandbox::start_servers(Started* started) {
  if (Failure f = directory_.servers().contains(kServerId) ? Failure{} : launch({kServerId})) return f;
  const auto cluster = known_status();
  if (!cluster) return cluster.failure();
  const auto unwanted = [&](NodeId id) { return cluster->node(id) == nullptr || cluster->node(id)->disabled; };
  kill([&](NodeId id) { return launched_.contains(id) && unwanted(id); });
  std::erase_if(launched_, unwanted);
  const std::map<NodeId, pid_t> running = directory_.servers();
  std::vector<NodeId> down;
  for (const view::NodeStatus& n : cluster->nodes) {
    if (!n.data() || n.disabled) continue;
    started->data_nodes.push_back(n.id);
    if (!running.contains(n.id)) down.push_back(n.id);
  }
  if (Failure f = launch(down)) return f;
  started->replicas = cluster->replicas;
  started->page = cluster->page;
  started->changed = !launched_.empty();
  return await_data_nodes(started->data_nodes);
}

Result<Sandbox::Started> Sandbox::start(const Shape& given, std::uint64_t sql_servers) {
  if (Failure f = check_sql_servers(sql_servers)) return f;
  const Result<Shape> completed = given.completed();
  if (!completed && !directory_.holds_sandbox()) return completed.failure();
  if (Failure f = os::make_directories(directory_.path())) return f;
  const Result<os::Fd> held = lock();
  if (!held) return held.failure();
  Started started;
  made_ = !directory_.holds_sandbox();
  if (made_ && !completed) return completed.failure();
  if (Failure f = made_ ? directory_.make(*completed) : directory_.check(given)) return f;
  if (Failure f = directory_.make_private()) return f;
  Failure failure = start_servers(&started);
  if (!failure) failure = start_sql_servers(static_cast<unsigned>(sql_servers), &started);
  if (!failure) return started;
  kill_launched();
  if (made_) (void)directory_.remove();  // it holds no row, and a corrected command can begin afresh
  return failure;
}

Failure Sandbox::configure(const std::vector<NodeId>& nodes) {
  auto text = ask({"ndb-config", "--print-config-ini"});
  if (!text) return text.failure();
  for (const NodeId id : nodes) *text += data_node_section(id) + fmt::format("NodeGroup={}\n", kNoGroup);
  const std::string proposal = directory_.file(Directory::kProposal);
  if (Failure f = os::write_file_atomically(proposal, *text, Directory::kFileMode)) return f;
  const Failure refusal = ask({"ndb-config", "apply", proposal, "--message=ndb-sandbox add"}).failure();
  (void)os::remove_file(proposal);
  return refusal ? refusal
                 : os::write_file_atomically(directory_.file(Directory::kConfiguration), *text, Directory::kFileMode);
}

Result<Sandbox::Started> Sandbox::add(std::uint64_t nodes, std::uint64_t sql_servers) {
  if (Failure f = connectstring().failure()) return f;
  const Result<os::Fd> held = lock();
  if (!held) return held.failure();
  const auto cluster = status();
  if (!cluster) return cluster.failure();
  Started added;
  added.replicas = cluster->replicas;
  added.page = cluster->page;
  if (sql_servers != 0) {
    const std::uint64_t all = sql_.count() + std::min<std::uint64_t>(sql_servers, UINT32_MAX);
    if (Failure f = check_sql_servers(all)) return f;
    if (Failure f = start_sql_servers(static_cast<unsigned>(all), &added)) return f;
    if (nodes == Shape::kNotGiven) return added;
  }
  if (nodes == Shape::kNotGiven) nodes = cluster->replicas;
  for (NodeId id = 1; id <= kDataNodesMax && added.data_nodes.size() < nodes; id++) {
    if (cluster->node(id) == nullptr) added.data_nodes.push_back(id);
  }
  if (nodes == 0 || added.data_nodes.size() < nodes)
    return Failure{Error::bad_definition, fmt::format("--nodes takes 1 or more, up to {} in all", kDataNodesMax)};
  if (Failure f = configure(added.data_nodes)) return f;
  Failure failure = launch(added.data_nodes);
  if (!failure) failure = await_data_nodes(added.data_nodes);
  added.changed = true;
  if (!failure) return added;
  kill_launched();
  failure.text +=
      fmt::format("; the configuration now has {}, which 'ndb-sandbox start' starts", node_list(added.data_nodes));
  return failure;
}

// Only a shutdown through the management server makes the last commits durable.
Failure Sandbox::shut_down() {
  if (Failure f = directory_.servers().contains(kServerId) ? Failure{} : launch({kServerId})) return f;
  const std::map<NodeId, pid_t> running = directory_.servers();
  if (Failure f = ask({"ndb-mgm", "shutdown"}).failure()) return f;
  if (const auto server = running.find(kServerId); server != running.end()) {
    if (Failure f = await("the servers to end", [&] { return os::has_ended(server->second); })) return f;
  }
  for (const auto& [id, process] : directory_.servers()) ::kill(process, SIGTERM);  // some had not joined
  return await("the servers to end", [&] {
    return std::ranges::all_of(running, [](const auto& server) { return os::has_ended(server.second); });
  });
}

Result<bool> Sandbox::stop() {
  if (!directory_.holds_sandbox()) return connectstring().failure();
  const Result<os::Fd> held = lock();
  if (!held) return held.failure();
  if (directory_.servers().empty() && sql_.running().empty()) return false;
  Failure failure = stop_sql_servers();
  if (!failure && !directory_.servers().empty()) failure = shut_down();
  if (!failure) return true;
  kill([](NodeId) { return true; });
  return Failure{failure.error, failure.text + "; the servers were killed, which can lose the last two seconds"};
}

Result<bool> Sandbox::destroy() {
  if (!directory_.holds_sandbox()) return false;
  const Result<os::Fd> held = lock();
  if (!held && !(made_ && interruption_.signal() != 0)) return held.failure();  // Ctrl-C leaves no temporary one
  kill_sql_servers([](unsigned) { return true; });
  kill([](NodeId) { return true; });
  if (Failure f = directory_.remove()) return f;
  return true;
}

void Sandbox::kill(const std::function<bool(NodeId)>& chosen) {
  std::vector<pid_t> processes;
  for (const auto& [id, process] : directory_.servers()) {
    if (chosen(id)) processes.push_back(process);
  }
  kill_all(processes);
}

void Sandbox::kill_all(const std::vector<pid_t>& processes) {
  for (const pid_t process : processes) ::kill(process, SIGKILL);
  const Time end = os::monotonic_now() + kPatience;
  while (!std::ranges::all_of(processes, os::has_ended) && os::monotonic_now() < end) interruption_.await(kMillisecond);
}

void Sandbox::kill_launched() {
  kill([&](NodeId id) { return launched_.contains(id); });
}

}  // namespace ndb::sandbox
