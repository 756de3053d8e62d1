#include "control/live.h"

#include <algorithm>

#include "config/image.h"
#include "config/intervals.h"
#include "config/memory.h"

namespace ndb::control {

config::Settings LiveValues::settings(const meta::Catalog& catalog, NodeId node) const {
  config::Settings s;
  auto take = [&](const auto& values) {
    for (const auto& [name, value] : values) s.set(name, value);
  };
  if (const meta::StoredConfig* image = catalog.config()) {
    const auto n = std::find_if(image->nodes.begin(), image->nodes.end(), [&](const meta::ConfigNode& x) {
      return x.type == meta::NodeType::data && (node == 0 || x.id == node);
    });
    if (n != image->nodes.end()) {
      take(n->values);
      config::take_intervals(*image, *n, catalog.feature_level, &s);
    }
  }
  take(kept_);
  take(told_);
  return s;
}

// It reads the text, because a generation that release 1.1 has stored holds the default instead of an automatic size.
std::uint64_t LiveValues::data_memory(const meta::Catalog& catalog, NodeId node, std::uint64_t host_bytes) const {
  const std::uint64_t stated = settings(catalog, node).data_memory;
  const meta::StoredConfig* image = catalog.config();
  if (image == nullptr || find("DataMemory") != nullptr) return stated;
  if (lowered(image->text).find("memoryconfig") == std::string::npos) return stated;  // spares the parsing
  const config::Config config = config::from_image(*image).config;
  const config::Node* n = config.find(node);
  return n == nullptr ? stated : config::automatic_data_memory(config, *n, host_bytes).value_or(stated);
}

}  // namespace ndb::control
