#include "config/memory.h"

#include <algorithm>

#include "base/text.h"
#include "config/raw.h"

namespace ndb::config {
namespace {

constexpr std::uint64_t kProgramBytes = std::uint64_t{64} << 20;

bool is_automatic(const Config& c, const Node& n) {
  return n.kind == Kind::ndbd && !c.stock && written_value(c, n, "DataMemory").empty() &&
         effective(c, n, kAutomaticMemory) == "1";
}

bool is_on_host_of(const Config& c, const Node& self, const Node& n) {
  const std::string host = effective(c, self, "HostName"), other = effective(c, n, "HostName");
  return n.kind == Kind::ndbd && (same_name(other, host) || (loopback_host(other) && loopback_host(host)));
}

// Nodes in reserve count, so that the others need not shrink when they are enabled.
std::uint64_t data_nodes_on_host(const Config& c, const Node& self) {
  return static_cast<std::uint64_t>(
      std::ranges::count_if(c.nodes, [&](const Node& n) { return is_on_host_of(c, self, n); }));
}

}  // namespace

std::uint64_t total_memory(const Config& c, const Node& n) { return to_number(written_value(c, n, kTotalMemory)); }

bool is_sized_by_host(const Config& c, const Node& n) { return is_automatic(c, n) && total_memory(c, n) == 0; }

bool has_same_share(const Config& c, const Node& a, const Node& b) {
  return is_sized_by_host(c, a) && is_sized_by_host(c, b) && is_on_host_of(c, a, b) &&
         effective(c, a, "DiskPageBufferMemory") == effective(c, b, "DiskPageBufferMemory");
}

// Rows get three quarters of what the program and the disk cache leave. The rest is for transactions, scans and feeds.
std::optional<std::uint64_t> automatic_data_memory(const Config& c, const Node& n, std::uint64_t host_bytes) {
  if (!is_automatic(c, n)) return std::nullopt;
  const std::uint64_t total =
      is_sized_by_host(c, n) ? host_bytes / std::max<std::uint64_t>(data_nodes_on_host(c, n), 1) : total_memory(c, n);
  if (total == 0) return std::nullopt;
  const std::uint64_t fixed = kProgramBytes + effective_number(c, n, "DiskPageBufferMemory");
  const std::uint64_t mebibytes = (total - std::min(total, fixed)) / 4 * 3 >> 20;
  const Parameter& memory = *find_parameter(Kind::ndbd, "DataMemory");
  return std::clamp(mebibytes << 20, to_number(memory.default_value), memory.most);
}

}  // namespace ndb::config
