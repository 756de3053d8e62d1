#include "server_memory.h"

#include <cstdlib>

#include "base/hash.h"
#include "base/text.h"
#include "os/files.h"

namespace ndb::node_program {
namespace {

constexpr std::size_t kMemoryBytesMax = std::size_t{1} << 16;
constexpr Time kServerPatience = 2 * kSecond;
constexpr Time kLookEvery = 3 * kSecond;  // somebody may delete the file, or mend its directory

std::string state_directory() {
  const char* state = std::getenv("XDG_STATE_HOME");
  if (state != nullptr && *state == '/') return fmt::format("{}/ndb", state);
  const char* home = std::getenv("HOME");
  return home != nullptr && *home == '/' ? fmt::format("{}/.local/state/ndb", home) : ".";
}

std::string text_of_servers(const std::vector<control::Peers::Server>& servers) {
  std::vector<client::Endpoint> all;
  all.reserve(servers.size());
  for (const control::Peers::Server& server : servers) all.push_back({server.host, server.port});
  return admin::text_of(all);
}

std::string memory_path(const admin::ConnectString& given, const Options& o) {
  const std::string directory = o.data_dir.empty() ? state_directory() : o.data_dir;
  return fmt::format("{}/ndb_servers_{}", directory, hex(block_hash(admin::text_of(given.servers))));
}

Failure ensure_content(const std::string& path, const std::string& text) {
  if (const auto present = os::read_file(path, kMemoryBytesMax); present && *present == text) return {};
  if (Failure failure = os::make_directories(os::parent_of(path))) return failure;
  return os::write_file_atomically(path, text, 0600);
}

// Nothing: no server answers. Otherwise the cluster's id, which may be empty.
std::optional<std::string> cluster_at(const admin::ConnectString& servers) {
  const auto reply = admin::Management(servers).ask("ndb get config", {{"generation", "0"}}, kServerPatience);
  if (reply.error() == Error::unreachable || reply.error() == Error::timed_out) return std::nullopt;
  return reply ? reply->value("cluster_id") : std::string();
}

}  // namespace

admin::ConnectString servers_in_reach(const admin::ConnectString& given, const Options& o) {
  const auto text = os::read_file(memory_path(given, o), kMemoryBytesMax);
  if (!text) return given;
  const std::vector<std::string_view> lines = split_words(*text, "\n");
  if (lines.size() != 2) return given;
  const auto remembered = admin::parse_connectstring(lines[1]);
  if (!remembered || cluster_at(given)) return given;
  for (const client::Endpoint& server : remembered->servers) {
    admin::ConnectString one = given;
    one.servers = {server};
    one.text = admin::text_of(one.servers);
    if (cluster_at(one) == lines[0]) return one;
  }
  return given;
}

ServerMemory::ServerMemory(os::Loop& loop, const admin::ConnectString& given, const Options& o, std::uint64_t cluster)
    : loop_(loop), path_(memory_path(given, o)), cluster_(cluster), is_needed_(os::exists(path_)) {}

std::string ServerMemory::keep(const std::vector<control::Peers::Server>& servers, bool are_named) {
  if (!are_named) is_needed_ = true;
  if (!is_needed_ || is_writing_) return trouble_;
  std::string text = fmt::format("{}\n{}\n", cluster_, text_of_servers(servers));
  const Time now = os::monotonic_now();
  if (text == text_ && now < next_look_) return trouble_;
  text_ = std::move(text);
  next_look_ = now + kLookEvery;
  if (!thread_) thread_ = std::make_unique<os::IoThread>(loop_, "ndb-servers");
  const auto outcome = std::make_shared<Failure>();
  is_writing_ = thread_->submit([outcome, path = path_, content = text_] { *outcome = ensure_content(path, content); },
                                [this, outcome] {
                                  is_writing_ = false;
                                  trouble_ = *outcome ? outcome->sentence() : "";
                                });
  return trouble_;
}

}  // namespace ndb::node_program
