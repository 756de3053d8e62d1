#include "identity.h"

#include <my_dir.h>

#include <fstream>

#include "base/hash.h"
#include "os/files.h"
#include "servers/messages.h"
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
  const std::string bytes = servers::bytes_of(memory);
  if (bytes == servers::bytes_of(stored)) return;
  if (!os::write_file_atomically(in_data_directory(kMemoryFile), bytes, 0660)) stored = std::move(memory);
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
