#include "control/live.h"

#include <algorithm>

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
    if (n != image->nodes.end()) take(n->values);
  }
  take(kept_);
  take(told_);
  return s;
}

}  // namespace ndb::control
