#include "identity.h"

#include <my_dir.h>

#include <fstream>
#include <mutex>

#include "admin/connect.h"
#include "base/hash.h"
#include "meta/layout.h"
#include "os/files.h"
#include "settings.h"

namespace ndb::mariadb {
namespace {

constexpr std::string_view kMemoryFile = "ndb_server";
constexpr std::size_t kMemoryBytesMax = 1 << 16;

// MariaDB locks its directory, so only one process at a time has this identity. A copy of the directory has another.
std::uint64_t identity_of_directory() {
  std::string boot;
  MY_STAT directory{};
  if (!std::getline(std::ifstream("/proc/sys/kernel/random/boot_id"), boot)) return os::random_seed();
  if (my_stat(mysql_real_data_home, &directory, MYF(0)) == nullptr) return os::random_seed();
  return block_hash(fmt::format("{} {} {} {}", boot, glob_hostname, directory.st_dev, directory.st_ino));
}

struct ServerKnowledge {
  std::mutex mutex;
  std::uint64_t cluster = 0;  // of `management`
  std::vector<servers::Address> management;
  std::string stranding;
};

ServerKnowledge& server_knowledge() {
  static ServerKnowledge instance;
  return instance;
}

// Until the data nodes have told, those of the file count.
std::vector<servers::Address> management_of(std::uint64_t cluster, const ClusterMemory& stored) {
  ServerKnowledge& known = server_knowledge();
  const std::lock_guard lock(known.mutex);
  if (std::exchange(known.cluster, cluster) != cluster)
    known.management = stored.cluster == cluster ? stored.management : std::vector<servers::Address>();
  return known.management;
}

bool is_same_address(const servers::Address& a, const servers::Address& b) {
  if (a.port != b.port) return false;
  return same_name(a.host, b.host) || (meta::is_loopback_host(a.host) && meta::is_loopback_host(b.host));
}

bool share_address(const std::vector<servers::Address>& a, const std::vector<servers::Address>& b) {
  return std::ranges::find_first_of(a, b, is_same_address) != a.end();
}

// Whether a start with the connect string and the `stored` file would reach a server of the `present` cluster.
bool leads_to_cluster(const ClusterMemory& stored, const ClusterMemory& present) {
  const auto given = admin::find_connectstring(settings::connectstring());
  if (!given || present.management.empty()) return true;  // there is no telling
  const auto is_present = [&](const client::Endpoint& e) {
    return share_address({{e.host, e.port}}, present.management);
  };
  if (std::ranges::any_of(given->servers, is_present)) return true;
  if (stored.cluster != present.cluster) return false;
  return share_address(stored.management, present.management) || share_address(stored.data_nodes, present.data_nodes);
}

}  // namespace

ClusterMemory recall_cluster() {
  const Result<std::string> bytes = os::read_file(in_data_directory(kMemoryFile), kMemoryBytesMax);
  if (!bytes) return {};
  const auto memory = wire::read_record<ClusterMemory>(*bytes);
  return memory && memory->connectstring == block_hash(settings::connectstring()) ? *memory : ClusterMemory{};
}

void remember_cluster(const meta::Catalog& catalog, std::uint16_t number) {
  static ClusterMemory stored = recall_cluster();
  if (opt_bootstrap) return;
  ClusterMemory memory{block_hash(settings::connectstring()), catalog.cluster_id, number != 0 ? number : stored.number};
  for (const auto& [id, node] : catalog.nodes) {
    if (node.type == meta::NodeType::data && node.port != 0) memory.data_nodes.push_back({node.address, node.port});
  }
  memory.management = management_of(catalog.cluster_id, stored);
  const std::string path = in_data_directory(kMemoryFile), bytes = servers::bytes_of(memory);
  if (!os::exists(path)) stored = {.number = stored.number};
  const Failure failure = bytes == servers::bytes_of(stored) ? Failure{} : os::write_file_atomically(path, bytes, 0660);
  const bool is_stranded = failure && !leads_to_cluster(recall_cluster(), memory);
  if (!failure) stored = std::move(memory);
  const std::lock_guard lock(server_knowledge().mutex);
  server_knowledge().stranding = is_stranded ? failure.sentence() : "";
}

void learn_management_servers(std::uint64_t cluster, const std::vector<servers::Address>& addresses) {
  ServerKnowledge& known = server_knowledge();
  const std::lock_guard lock(known.mutex);
  if (cluster == known.cluster && !addresses.empty()) known.management = addresses;
}

std::vector<servers::Address> known_management_servers() {
  const std::lock_guard lock(server_knowledge().mutex);
  return server_knowledge().management;
}

std::string reason_for_stranding() {
  const std::lock_guard lock(server_knowledge().mutex);
  return server_knowledge().stranding;
}

meta::SqlServer describe_server(const client::ClientOptions& options) {
  return {.identity = identity_of_directory(),
          .number = recall_cluster().number,
          .slot = options.node,
          .host = options.name.host,
          .port = options.name.sql_port,
          .process = options.name.process,
          .lower_case_names = static_cast<std::uint8_t>(lower_case_table_names)};
}

}  // namespace ndb::mariadb
