#include "archive/reporter.h"

#include <filesystem>
#include <future>
#include <list>

#include "admin/config.h"
#include "base/text.h"
#include "os/files.h"
#include "os/waiting.h"
#include "view/letters.h"

namespace ndb::archive {
namespace {

constexpr Time kReportEvery = kSecond, kReportPatience = 2 * kSecond, kFindServersEvery = 60 * kSecond;

std::string reported(const std::string& text) {
  constexpr std::size_t kBytesMax = limits::kTextLineBytesMax - 32, kLetterBytesMax = 4;
  return view::printable(text.size() <= kBytesMax ? text : view::shortened(text, kBytesMax / kLetterBytesMax));
}

std::string reported_directory(const std::string& directory) {
  std::error_code ignored;
  return reported((std::filesystem::absolute(directory, ignored) / "").lexically_normal().parent_path());
}

// The connect string may name only some of them.
class AllServers {
 public:
  Failure find(const std::string& connectstring) {
    auto given = admin::find_connectstring(connectstring);
    if (!given) return given.failure();
    if (servers_.empty()) servers_.emplace_back(*given);
    admin::Client client;
    client.connectstring = connectstring;
    const auto stored = admin::read_config(client);
    if (!stored) return stored.failure();
    const config::Config& c = stored->config;
    servers_.erase(std::next(servers_.begin()), servers_.end());
    if (std::ranges::count(c.nodes, config::Kind::ndb_mgmd, &config::Node::kind) == 1) return {};
    for (const config::Node& node : c.nodes) {
      if (node.kind != config::Kind::ndb_mgmd || config::effective(c, node, "NodeActive") == "0") continue;
      const std::string host = config::effective(c, node, "HostName");
      const auto port = static_cast<std::uint16_t>(config::to_number(config::effective(c, node, "PortNumber")));
      if (port == 0) continue;  // the system has chosen it
      given->servers = {{host, port}};
      given->text = fmt::format("{}:{}", host, port);
      servers_.emplace_back(*given);
    }
    return {};
  }

  Failure tell(const admin::Client::Keys& keys) {
    Failure last;
    for (admin::Management& server : servers_) {
      const Failure failure = server.request("ndb report archiver", keys, {}, kReportPatience).failure();
      if (failure && !admin::Client::unknown_command(failure)) last = failure;
    }
    return last;
  }

 private:
  std::list<admin::Management> servers_;  // the first is that of the connect string
};

admin::Client::Keys keys_of(std::uint64_t cluster, const view::ArchiverState& state) {
  return {{"directory", reported_directory(state.directory)},
          {"cluster", hex(cluster)},
          {"host", reported(state.host)},
          {"remote", reported(state.remote)},
          {"lag_s", std::to_string(state.lag_s)},
          {"behind_s", std::to_string(state.behind_s)},
          {"gap", state.has_gap ? "1" : "0"},
          {"trouble", reported(state.trouble)}};
}

}  // namespace

Reporter::Reporter(const std::string& connectstring, std::uint64_t cluster, State state) {
  std::promise<void> first;
  const std::future<void> reported_once = first.get_future();
  thread_ = std::jthread([=, state = std::move(state), first = std::move(first)](const std::stop_token& stop) mutable {
    AllServers servers;
    Time find_at = 0;
    for (bool is_first = true; !stop.stop_requested(); is_first = false) {
      const Time begin = os::monotonic_now();
      if (begin >= find_at && !servers.find(connectstring)) find_at = begin + kFindServersEvery;
      (void)servers.tell(keys_of(cluster, state()));  // a server that misses the reports says so itself
      if (is_first) first.set_value();
      while (!stop.stop_requested() && os::monotonic_now() < begin + kReportEvery)
        os::Waiting::sleep(os::Waiting::kLookEvery);
    }
  });
  reported_once.wait();
}

Failure report_stop(const std::string& connectstring, const std::string& directory) {
  AllServers servers;
  if (Failure failure = servers.find(connectstring))
    return admin::Client::unknown_command(failure) ? Failure{} : failure;
  return servers.tell({{"directory", reported_directory(directory)}, {"stopped", "1"}});
}

}  // namespace ndb::archive
