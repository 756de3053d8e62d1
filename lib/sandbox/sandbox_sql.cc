// How a sandbox starts and ends its SQL servers.
#include <algorithm>

#include "base/text.h"
#include "sandbox/sandbox.h"

namespace ndb::sandbox {

Failure Sandbox::check_sql_servers(std::uint64_t wanted) {
  if (wanted > SqlServers::kMax)
    return {Error::bad_definition, fmt::format("a sandbox takes at most {} SQL servers", SqlServers::kMax)};
  return wanted == 0 ? Failure{} : SqlServers::check_installed();
}

Failure Sandbox::install_sql_servers(unsigned wanted) {
  auto installer = sql_.install();
  if (!installer) return installer.failure();
  const Failure failure = await("MariaDB to make its files", [&] { return installer->status().has_value(); });
  installer->signal_group(SIGKILL);
  if (Failure f = failure ? failure : installer->failure()) return f;
  return sql_.adopt(wanted);
}

Failure Sandbox::start_sql_servers(unsigned wanted, Started* started) {
  if (Failure f = wanted > sql_.count() ? install_sql_servers(wanted) : Failure{}) return f;
  const auto address = directory_.connectstring();
  if (!address) return address.failure();
  const std::map<unsigned, pid_t> running = sql_.running();
  std::map<unsigned, os::Child> starting;
  Failure failure;
  for (unsigned server = 1; server <= sql_.count() && !failure; server++) {
    if (running.contains(server)) continue;
    auto child = sql_.start(server, *address);
    failure = child.failure();
    if (child) starting.emplace(server, std::move(*child));
    started->changed = true;
  }
  for (auto& [number, process] : starting) {
    if (failure) break;
    failure = await(fmt::format("SQL server {}", number), [&, server = number, &child = process]() -> Result<bool> {
      if (!child.status()) return sql_.answers(server);
      return Failure{Error::os_failed, fmt::format("SQL server {} has ended: {}", server, sql_.last_error(server))};
    });
  }
  if (failure) kill_sql_servers([&](unsigned server) { return starting.contains(server); });
  return failure;
}

Failure Sandbox::stop_sql_servers() {
  const std::map<unsigned, pid_t> running = sql_.running();
  for (const auto& [server, process] : running) ::kill(process, SIGTERM);
  Failure failure = await("the SQL servers to end", [&] {
    return std::ranges::all_of(running, [](const auto& server) { return os::has_ended(server.second); });
  });
  kill_sql_servers([](unsigned) { return true; });
  return failure;
}

void Sandbox::kill_sql_servers(const std::function<bool(unsigned)>& chosen) {
  std::vector<pid_t> processes;
  for (const auto& [server, process] : sql_.running()) {
    if (chosen(server)) processes.push_back(process);
  }
  kill_all(processes);
  if (sql_.running().empty()) sql_.remove_sockets();
}

}  // namespace ndb::sandbox
