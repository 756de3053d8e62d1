#include "config/image.h"

#include <algorithm>

#include "base/check.h"
#include "base/times.h"
#include "config/intervals.h"
#include "config/raw.h"
#include "config/roles.h"
#include "env/limits.h"

namespace ndb::config {
namespace {

Values worth_keeping(Kind kind, const Values& written, const Values& defaults, Values values) {
  std::erase_if(values, [&](const auto& v) {
    const Parameter* p = find_parameter(kind, v.first);
    const bool depends_on_level = std::ranges::contains(kHeartbeatIntervals, v.first);
    return (!(p && p->used()) || depends_on_level) && !written.count(v.first) && !defaults.count(v.first);
  });
  return values;
}

std::map<std::string, std::string> plain(const Values& v) { return {v.begin(), v.end()}; }

}  // namespace

meta::NodeType node_type(Kind k) noexcept {
  NDB_CHECK(is_node(k));
  if (k == Kind::ndbd) return meta::NodeType::data;
  return k == Kind::api ? meta::NodeType::api : meta::NodeType::mgm;
}

Kind node_kind(meta::NodeType t) noexcept {
  if (t == meta::NodeType::data) return Kind::ndbd;
  return t == meta::NodeType::api ? Kind::api : Kind::ndb_mgmd;
}

meta::StoredConfig to_image(const Config& config, std::string text, std::string_view name) {
  meta::StoredConfig image;
  image.text = std::move(text);
  const auto written = config.system.find("Name");
  image.name = written == config.system.end() ? std::string(name) : written->second;
  image.replicas = replicas(config);
  image.system = plain(effective_system(config));
  image.system["Name"] = image.name;
  for (const Node& n : config.nodes) {
    meta::ConfigNode out;
    out.id = n.id;
    out.type = node_type(n.kind);
    out.host = effective(config, n, "HostName");
    out.disabled = in_reserve(config, n);
    if (n.kind == Kind::ndbd) {
      out.has_group_wish = out.disabled || is_spare(config, n) || !written_value(config, n, "NodeGroup").empty();
      out.wished_group = out.has_group_wish ? n.group : kNoGroup;
    }
    const auto defaults = config.defaults.find(n.kind);
    static const Values kNone;
    out.values = plain(worth_keeping(n.kind, n.written, defaults == config.defaults.end() ? kNone : defaults->second,
                                     effective_values(config, n, &Parameter::used)));
    image.nodes.push_back(std::move(out));
  }
  return image;
}

ParseResult from_image(const meta::StoredConfig& image) {
  ParseResult r = parse_running(image.text);
  if (!image.name.empty()) r.config.system["Name"] = image.name;
  return r;
}

std::string_view value_of(const meta::ConfigNode& node, std::string_view parameter) {
  if (const auto i = node.values.find(std::string(parameter)); i != node.values.end()) return i->second;
  const Parameter* p = find_parameter(node_kind(node.type), parameter);
  return p == nullptr ? std::string_view() : p->default_value;
}

std::string default_cluster_name(std::int64_t seconds) {
  std::string digits = date_time_text(seconds);
  std::erase_if(digits, [](char c) { return c < '0' || c > '9'; });
  return std::string(kDefaultNamePrefix) + digits;
}

}  // namespace ndb::config
