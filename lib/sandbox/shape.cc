#include "sandbox/shape.h"

#include <algorithm>
#include <map>

#include "base/text.h"
#include "config/parameters.h"
#include "env/limits.h"

namespace ndb::sandbox {
namespace {

using config::Kind;
constexpr Kind kSectionsToSet[] = {Kind::ndbd, Kind::ndb_mgmd, Kind::api, Kind::tcp, Kind::system};
// The sandbox finds its servers and their files by these.
constexpr std::string_view kFixed[] = {"NodeId", "DataDir", "FileSystemPath", "HostName", "NodeGroup"};

Failure misuse(std::string sentence) { return {Error::bad_definition, std::move(sentence)}; }

bool fits_line(std::string_view value) {
  const auto special = [](char c) { return c == '#' || c == ';' || static_cast<unsigned char>(c) < ' '; };
  return value.size() < limits::kConfigLineBytesMax / 2 && trim(value) == value && std::ranges::none_of(value, special);
}

// The parameter of the first section that has one of this name.
const config::Parameter* parameter_named(std::string_view name) {
  for (const Kind kind : kSectionsToSet) {
    if (const config::Parameter* p = config::find_parameter(kind, name)) return p;
  }
  return nullptr;
}

using Setting = std::pair<std::string, std::string>;

Setting divided(std::string_view setting) {
  const std::size_t sign = setting.find('=');
  return {std::string(trim(setting.substr(0, sign))), std::string(trim(setting.substr(sign + 1)))};
}

Result<Setting> checked(const std::string& setting) {
  if (setting.find('=') == std::string::npos) return misuse(fmt::format("--set takes NAME=VALUE, not '{}'", setting));
  const auto [name, text] = divided(setting);
  const config::Parameter* p = parameter_named(name);
  if (p == nullptr) {
    const config::Parameter* similar = config::similar_parameter(Kind::ndbd, name);
    return misuse(fmt::format(
        "'{}' is not a parameter; {}", name,
        similar == nullptr ? "'ndb-config params' lists them" : fmt::format("did you mean {}?", similar->name)));
  }
  if (std::ranges::find(kFixed, p->name) != std::end(kFixed))
    return misuse(fmt::format("a sandbox chooses {} itself", p->name));
  if (!fits_line(text)) return misuse(fmt::format("the value of {} does not fit a line of config.ini", p->name));
  std::string error;
  const auto value = config::parse_value(*p, text, &error);
  if (!value) return misuse(fmt::format("{}: '{}' {}", p->name, text, error));
  return Setting{p->name, config::show_value(*p, *value)};
}

}  // namespace

Result<Shape> Shape::completed() const {
  Shape full{nodes, replicas, {}};
  for (const std::string& text : settings) {
    const auto setting = checked(text);
    if (!setting) return setting.failure();
    if (setting->first != "NoOfReplicas") {
      full.settings.push_back(setting->first + "=" + setting->second);
    } else if (replicas == kNotGiven || replicas == config::to_number(setting->second)) {
      full.replicas = config::to_number(setting->second);
    } else {
      return misuse("--replicas and --set=NoOfReplicas differ");
    }
  }
  if (full.replicas == kNotGiven) full.replicas = nodes == 1 ? 1 : 2;
  if (full.replicas < 1 || full.replicas > limits::kReplicasMax)
    return misuse(fmt::format("--replicas takes 1 to {}", limits::kReplicasMax));
  if (full.nodes == kNotGiven) full.nodes = std::max<std::uint64_t>(full.replicas, 2);
  if (full.nodes < 1 || full.nodes > kDataNodesMax) return misuse(fmt::format("--nodes takes 1 to {}", kDataNodesMax));
  if (full.nodes % full.replicas != 0) {
    return misuse(fmt::format("node groups of {} do not divide --nodes={}; change --nodes or --replicas", full.replicas,
                              full.nodes));
  }
  return full;
}

std::vector<std::string> Shape::options() const {
  std::vector<std::string> words;
  if (nodes != kNotGiven) words.push_back(fmt::format("--nodes={}", nodes));
  if (replicas != kNotGiven) words.push_back(fmt::format("--replicas={}", replicas));
  for (const std::string& text : settings) {
    const auto setting = checked(text);
    if (!setting) {
      words.push_back("--set=" + text);
    } else {
      const std::string option = setting->first == "NoOfReplicas" ? "--replicas" : "--set=" + setting->first;
      words.push_back(option + "=" + setting->second);
    }
  }
  return words;
}

std::string Shape::configuration(const std::string& directory) const {
  std::map<Kind, std::map<std::string, std::string>> sections;
  sections[Kind::ndbd] = {{"NoOfReplicas", std::to_string(replicas)}, {"DataMemory", "512M"}, {"DataDir", directory}};
  sections[Kind::ndb_mgmd] = {
      {"NodeId", std::to_string(kServerId)}, {"HostName", "localhost"}, {"PortNumber", "0"}, {"DataDir", directory}};
  sections[Kind::api];
  for (const std::string& text : settings) {
    const Setting setting = divided(text);
    sections[parameter_named(setting.first)->kind][setting.first] = setting.second;
  }
  std::string text;
  for (const auto& [kind, values] : sections) {
    const bool defaults = kind == Kind::ndbd || kind == Kind::tcp;
    text += fmt::format("{}[{}{}]\n", text.empty() ? "" : "\n", config::kind_name(kind), defaults ? " default" : "");
    for (const auto& [name, value] : values) text += fmt::format("{}={}\n", name, value);
  }
  for (std::uint64_t id = 1; id <= nodes; id++) text += data_node_section(static_cast<NodeId>(id));
  return text;
}

std::string data_node_section(NodeId id) { return fmt::format("\n[ndbd]\nNodeId={}\nHostName=localhost\n", id); }

bool fits_configuration(const std::string& directory) { return fits_line(directory); }

}  // namespace ndb::sandbox
