// The tables about the parameters of data nodes.
#include <map>

#include "base/hash.h"
#include "info/rows.h"

namespace ndb::info {

namespace {

bool is_listed(const config::Parameter& p) { return p.kind == config::Kind::ndbd && !p.hidden() && !p.internal(); }

// NDB's number. A parameter without one gets a number above all of NDB's from its name, the same in every release.
std::uint64_t number_of(const config::Parameter& p) {
  constexpr std::uint64_t kFirstOwn = 1'000'000;
  return p.key != 0 ? p.key : kFirstOwn + block_hash(p.name) % (9 * kFirstOwn);
}

const char* parameter_type_word(config::ValueType type) {
  using enum config::ValueType;
  if (type == integer || type == size) return "unsigned";
  return type == boolean ? "bool" : type == word ? "enum" : type == cpus ? "bitmask" : "string";
}

// Those that take effect while the node runs, or else those that it reads at its start.
void take_values(const config::Config& config, NodeId id, bool online, config::Values* values) {
  const config::Node* node = config.find(id);
  for (const auto& [name, value] : node == nullptr ? config::Values() : effective_values(config, *node)) {
    const config::Parameter* p = config::find_parameter(config::Kind::ndbd, name);
    if (p != nullptr && (p->restart == config::Restart::online) == online) (*values)[name] = value;
  }
}

// What a node was told for as long as it runs, or keeps from an earlier configuration.
void apply_live_values(const view::JsonValue& status, NodeId node, config::Values* values) {
  for (const view::JsonValue& n : status["nodes"].items) {
    if (n["id"].number() != node) continue;
    for (const char* list : {"kept", "live"}) {
      for (const view::JsonValue& setting : n[list].items) {
        const std::size_t equal = setting.text.find('=');
        if (equal != std::string::npos) (*values)[setting.text.substr(0, equal)] = setting.text.substr(equal + 1);
      }
    }
  }
}

}  // namespace

Failure fill_config_params(const Sources&, Contents* out) {
  for (const config::Parameter& p : config::parameters()) {
    if (!is_listed(p)) continue;
    const bool ranges = p.type == config::ValueType::integer || p.type == config::ValueType::size;
    const auto bound = [&](std::uint64_t number) { return ranges ? std::to_string(number) : std::string(); };
    const char* status = p.deprecated() ? "deprecated" : p.used() ? "" : "ignored";
    add_row(out, number_of(p), p.name, p.meaning, parameter_type_word(p.type), p.default_value, bound(p.least),
            bound(p.most), p.mandatory(), status);
  }
  return {};
}

Failure fill_config_values(const Sources& sources, Contents* out) {
  const auto status = sources.management.fresh_status();
  const auto json = status ? view::JsonValue::parse(status->json) : status.failure();
  const auto newest = json ? sources.management.configuration(status->generation) : json.failure();
  if (!newest) return newest.failure();
  std::map<std::uint64_t, Result<config::Config>> generations{{status->generation, newest}};
  for (const view::NodeStatus& n : status->nodes) {
    if (!n.data() || !n.connected || n.generation == 0) continue;
    if (!generations.contains(n.generation))
      generations.emplace(n.generation, sources.management.configuration(n.generation));
    const Result<config::Config>& at_start = generations.at(n.generation);
    config::Values values;
    if (at_start) {
      take_values(*at_start, n.id, false, &values);
    } else {
      out->warnings.push_back(fmt::format("the values that node {} read at its start are missing: {}", n.id,
                                          at_start.failure().sentence()));
    }
    take_values(*newest, n.id, true, &values);
    apply_live_values(*json, n.id, &values);
    for (const auto& [name, value] : values) {
      const config::Parameter* p = config::find_parameter(config::Kind::ndbd, name);
      if (p != nullptr && is_listed(*p)) add_row(out, n.id, number_of(*p), value);
    }
  }
  return {};
}

}  // namespace ndb::info
