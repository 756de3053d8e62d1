#include "overrides.h"

#include <algorithm>

#include "admin/status.h"
#include "view/json_value.h"

namespace ndb::cli {
namespace {

bool can_be_overridden(const config::Change& c) {
  return c.section == config::Kind::ndbd && c.restart == config::Restart::online && config::can_be_live(c.parameter);
}

bool has_other_live_value(const JsonValue& node, const config::Change& c) {
  const std::string name = c.parameter + "=";
  return std::ranges::any_of(node["live"].items, [&](const JsonValue& setting) {
    return setting.text.starts_with(name) && setting.text != name + c.new_value;
  });
}

}  // namespace

Result<Overrides> read_overrides(Tool& tool, const std::vector<config::Change>& changes) {
  Overrides found;
  if (std::ranges::none_of(changes, can_be_overridden)) return found;
  const auto status = read_fresh_status(tool);
  if (!status) return status.failure();
  const auto json = JsonValue::parse(status->json);
  if (!json) return json.failure();
  for (const config::Change& c : changes) {
    if (!can_be_overridden(c)) continue;
    const NodeId id = c.nodes[0];
    if (const NodeStatus* n = status->node(id); n != nullptr && n->keeps(c.parameter)) found.kept.insert(c.parameter);
    for (const JsonValue& node : (*json)["nodes"].items) {
      if (node["id"].number() == id && has_other_live_value(node, c)) found.live[c.parameter].push_back(id);
    }
  }
  return found;
}

}  // namespace ndb::cli
