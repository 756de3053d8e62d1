#include "archive/reporter.h"

#include <deque>
#include <future>
#include <list>

#include "admin/config.h"
#include "admin/protection.h"
#include "base/text.h"
#include "os/files.h"
#include "os/waiting.h"
#include "view/json_records.h"
#include "view/letters.h"

namespace ndb::archive {
namespace {

constexpr Time kReportEvery = kSecond, kReportPatience = 2 * kSecond, kFindServersEvery = 60 * kSecond;
constexpr Time kStopPatience = 10 * kSecond;
constexpr std::uint64_t kLongestQuiet_s = 15;  // between two entries in the log
constexpr std::size_t kUntoldMax = 16;

std::string reported(const std::string& text) {
  constexpr std::size_t kBytesMax = limits::kTextLineBytesMax - 32, kLetterBytesMax = 4;
  return view::printable(text.size() <= kBytesMax ? text : view::shortened(text, kBytesMax / kLetterBytesMax));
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

  // After the first server that has taken `keys`, the others get `later`.
  Failure tell(admin::Client::Keys keys, Time patience, const admin::Client::Keys& later) {
    Failure last;
    for (admin::Management& server : servers_) {
      const Failure failure = server.request("ndb report archiver", keys, {}, patience).failure();
      if (failure && !admin::Client::unknown_command(failure)) last = failure;
      if (!failure) keys = later;
    }
    return last;
  }

  // The version of a catalog that has the note.
  Result<Version> note(const view::ClusterNote& note) {
    Failure last{Error::unreachable, {}};
    for (admin::Management& server : servers_) {
      const auto reply = server.request("ndb note protection", {}, view::json_of_record(note), kReportPatience);
      if (reply) return Version{std::strtoull(reply->value("version").c_str(), nullptr, 10)};
      last = reply.failure();
    }
    return last;
  }

 private:
  std::list<admin::Management> servers_;  // the first is that of the connect string
};

class Reports {
 public:
  Reports(std::string connectstring, std::uint64_t cluster)
      : connectstring_(std::move(connectstring)), cluster_(cluster) {}

  Version version() const { return version_; }

  // A server that misses the reports says so itself.
  void send(const meta::Archiver& state, const std::vector<meta::Inspection>& findings) {
    const Time now = os::monotonic_now();
    if (now >= find_at_ && !servers_.find(connectstring_)) find_at_ = now + kFindServersEvery;
    untold_.insert(untold_.end(), findings.begin(), findings.end());
    untold_.resize(std::min(untold_.size(), kUntoldMax));
    const Failure failure = state == noted_ && now < repeat_at_ ? Failure{} : note_state(state);
    // They follow the state, so that they can cut their holes out of its span.
    while (!failure && !untold_.empty()) {
      if (note({.kind = meta::ProtectionNote::Kind::inspection, .inspection = untold_.front()})) break;
      untold_.pop_front();
    }
  }

 private:
  Failure note(meta::ProtectionNote note) {
    const auto version = servers_.note({hex(cluster_), std::move(note)});
    if (version) version_ = *version;
    return version.failure();
  }

  Failure note_state(const meta::Archiver& state) {
    meta::Archiver named = state;
    named.directory = meta::name_of_place(reported(state.directory));
    named.remote = meta::name_of_place(view::printable(state.remote));
    if (Failure failure = note({.kind = meta::ProtectionNote::Kind::archiver_runs, .archiver = named})) return failure;
    noted_ = state;
    repeat_at_ = os::monotonic_now() + static_cast<Time>(std::min(state.lag_s / 2, kLongestQuiet_s)) * kSecond;
    return {};
  }

  const std::string connectstring_;
  const std::uint64_t cluster_;
  AllServers servers_;
  Time find_at_ = 0, repeat_at_ = 0;
  meta::Archiver noted_;
  std::deque<meta::Inspection> untold_;
  Version version_ = 0;
};

}  // namespace

Reporter::Reporter(const std::string& connectstring, std::uint64_t cluster, State state, Findings findings) {
  std::promise<void> first;
  const std::future<void> reported_once = first.get_future();
  thread_ = std::jthread([=, state = std::move(state), findings = std::move(findings),
                          first = std::move(first)](const std::stop_token& stop) mutable {
    Reports reports(connectstring, cluster);
    for (bool is_first = true;; is_first = false) {
      const bool is_last = stop.stop_requested();
      const Time begin = os::monotonic_now();
      const std::vector<meta::Inspection> found = findings(reports.version());
      reports.send(state(), found);
      if (is_first) first.set_value();
      if (is_last) return;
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
  const std::string place = reported(admin::place_of_directory(directory));
  return servers.tell({{"directory", place}, {"host", reported(os::host_name())}, {"stopped", "1"}}, kStopPatience,
                      {{"directory", place}, {"stopped", "2"}});
}

}  // namespace ndb::archive
