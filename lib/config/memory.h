// The DataMemory of a node whose configuration states none.
//
//   TotalMemoryConfig=SIZE                    a share of that size, which is the effective value of DataMemory
//   AutomaticMemoryConfig=true and no size    the same share of its part of the host, which only the node can work out
//   neither, or AutomaticMemoryConfig=false   the table's default, which is also the least in the other cases
#pragma once
#include <cstdint>
#include <optional>
#include <string_view>

#include "config/config.h"

namespace ndb::config {

inline constexpr std::string_view kTotalMemory = "TotalMemoryConfig", kAutomaticMemory = "AutomaticMemoryConfig";

std::uint64_t total_memory(const Config&, const Node&);  // 0: not stated
bool is_sized_by_host(const Config&, const Node&);
bool has_same_share(const Config&, const Node&, const Node&);  // of one host
// Nothing: DataMemory is stated, or has its default. `host_bytes` 0: unknown.
std::optional<std::uint64_t> automatic_data_memory(const Config&, const Node&, std::uint64_t host_bytes = 0);

}  // namespace ndb::config
