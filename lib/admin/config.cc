#include "admin/config.h"

#include <pwd.h>
#include <unistd.h>

#include "base/text.h"
#include "admin/status.h"
#include "config/stock_binary.h"
#include "os/files.h"
#include "admin/ledger.h"
#include "view/json_value.h"
#include "text/json.h"

namespace ndb::admin {

namespace {

constexpr const char* kClientVersion = "525320";  // 8.4.8, the version of NDB whose protocol this is

// The binary form has no [ndbd default]. What all data nodes agree on goes there, where `set` and new nodes find it.
void gather_defaults(config::Config& c) {
  const auto first = std::ranges::find(c.nodes, config::Kind::ndbd, &config::Node::kind);
  for (const auto& value : first == c.nodes.end() ? config::Values() : first->written) {
    const auto agrees = [&](const config::Node& n) {
      return n.kind != first->kind || std::ranges::count(n.written, value) != 0;
    };
    if (value.first == "HostName" || value.first == "NodeGroup" || !std::ranges::all_of(c.nodes, agrees)) continue;
    c.defaults[first->kind].insert(value);
    for (config::Node& n : c.nodes) {
      if (n.kind == first->kind) n.written.erase(value.first);
    }
  }
}

Result<StoredConfig> decode_stock(const std::string& binary) {
  auto config = config::decode_config(binary, true);
  if (!config) return config.failure();
  StoredConfig s;
  s.binary = binary;
  s.generation = config::to_number((*config).system["ConfigGenerationNumber"]);
  s.primary = config::to_number((*config).system["PrimaryMGMNode"]);
  s.name = (*config).system["Name"];
  (*config).system.erase("ConfigGenerationNumber");
  (*config).system.erase("PrimaryMGMNode");
  s.config = std::move(*config);
  gather_defaults(s.config);
  s.text = config::print_ini(s.config);
  return s;
}

Result<StoredConfig> read_stock(Client& tool, NodeId from_node) {
  Client::Keys keys{{"version", kClientVersion}, {"node", "0"}, {"nodetype", "-1"}};
  if (from_node != 0) keys.emplace_back("from_node", std::to_string(from_node));
  auto r = tool.ask("get config_v2", keys);
  if (!r) return r.failure();
  return decode_stock(r->bulk);
}

std::string generation_record(const StoredConfig& s) {
  text::Json j;
  j.object()
      .member("generation", s.generation)
      .member("when_s", s.when_s)
      .member("who", s.who)
      .member("source", s.source);
  return j.member("nodes", s.config.nodes.size())
      .member("message", s.message)
      .member("text", s.text)
      .end_object()
      .text();
}

// The reply that a server with a history would give.
Result<Client::Reply> remembered(const StoredConfig& present, std::uint64_t generation) {
  auto all = Ledger(present.name).read(Ledger::kGenerations);
  if (!all) return all.failure();
  const auto record = JsonValue::parse((*all)[generation]);
  if (!record)
    return Failure{
        Error::no_such_generation,
        fmt::format("NDB's own server keeps only generation {}, and this account has no record of generation {}",
                    present.generation, generation)};
  Client::Reply reply;
  for (const char* key : {"generation", "when_s", "who", "source", "message"}) reply.values[key] = (*record)[key].text;
  reply.bulk = (*record)["text"].text;
  return reply;
}

}  // namespace

Result<StoredConfig> read_config(Client& tool, std::uint64_t generation) {
  auto r = tool.ask("ndb get config", {{"generation", std::to_string(generation)}});
  const bool stock = !r && Client::unknown_command(r.failure());
  if (stock) {
    auto present = read_stock(tool, 0);
    if (!present || generation == 0 || present->generation == generation) return present;
    r = remembered(*present, generation);
  }
  if (!r) return r.failure();
  StoredConfig s;
  s.text = r->bulk;
  s.generation = std::strtoull(r->value("generation").c_str(), nullptr, 10);
  s.when_s = std::strtoll(r->value("when_s").c_str(), nullptr, 10);
  s.who = r->value("who");
  s.source = r->value("source");
  s.message = r->value("message");
  s.name = r->value("name");
  config::ParseResult parsed = config::parse_running(s.text);
  if (!parsed.ok()) {
    for (const config::Problem& p : parsed.problems) {
      if (p.severity == config::Severity::error) {
        return Failure{Error::bad_definition, fmt::format("generation {}: {}", s.generation, config::problem_line(p))};
      }
    }
  }
  s.config = std::move(parsed.config);
  s.config.stock = stock;
  s.config.has_long_leases = !stock && r->value("short_leases") != "1";
  return s;
}

Result<StoredConfig> read_config_of_node(Client& tool, const ClusterStatus& status, NodeId node) {
  const NodeStatus* n = status.node(node);
  if (n == nullptr || !n->data()) return Failure{Error::no_such_node, fmt::format("no data node {}", node)};
  if (n->state == "down" || (!status.stock && n->generation == 0)) {
    return Failure{Error::bad_node_state, fmt::format("node {} is not running", node)};
  }
  return status.stock ? read_stock(tool, node) : read_config(tool, n->generation);
}

Result<std::string> read_effective_config(Client& tool, std::uint64_t generation) {
  auto r = tool.ask("ndb get config", {{"generation", std::to_string(generation)}, {"effective", "1"}});
  if (!r) return r.failure();
  return r->bulk;
}

std::string next_text(const StoredConfig& present, const config::Config& next) {
  const std::string lines = "\n" + present.text;
  const bool toml = lines.find("\n[[") != std::string::npos || lines.find("\n[default.") != std::string::npos;
  return toml ? config::print_toml(next) : config::print_ini(next);
}

Failure set_stock_config(Client& tool, const StoredConfig& present, const std::string& binary,
                         const std::string& source, const std::string& message) {
  const Ledger ledger(present.name);
  auto next = decode_stock(binary);
  auto known = next ? ledger.read(Ledger::kGenerations) : next.failure();
  if (!known) return known.failure();
  std::string& way_back = (*known)[present.generation];
  const auto recorded = JsonValue::parse(way_back);  // `ndb_mgmd --initial` uses the numbers again
  if (!recorded || (*recorded)["text"].text != present.text) way_back = generation_record(present);
  if (Failure f = ledger.write(Ledger::kGenerations, present.generation, way_back)) return f;
  const auto r =
      tool.order("set config_v2", {{"Content-Type", "ndbconfig/octet-stream"}, {"Content-Transfer-Encoding", "base64"}},
                 kChangePatience, base64_encode(binary));
  if (!r) {
    if (r.error() == Error::timed_out || r.error() == Error::unreachable) return r.failure();
    const auto now = read_stock(tool, 0);
    const bool moved = now && now->generation > present.generation;
    return {moved ? Error::generation_moved : Error::illegal_change,
            "the management servers refuse the change: " + r.failure().text};
  }
  next->generation++;
  next->when_s = os::unix_now_ns() / kSecond;
  next->who = who_am_i();
  next->source = source;
  next->message = message;
  if (Failure f = ledger.write(Ledger::kGenerations, next->generation, generation_record(*next)))
    tool.note("warning: " + f.sentence());
  tool.note(
      "the servers' own files still have the old text; update them before you use ndb_mgmd --reload or --initial");
  return {};
}

Result<std::string> stock_history(Client& tool, std::uint64_t limit) {
  const auto present = read_stock(tool, 0);
  auto all = present ? Ledger(present->name).read(Ledger::kGenerations) : present.failure();
  if (!all) return all.failure();
  all->emplace(present->generation, generation_record(*present));
  text::Json j;
  j.object().member("format_version", 1).name("generations").array();
  for (std::uint64_t n = 0; const auto& [generation, record] : *all) {
    if (generation <= present->generation && (limit == 0 || n++ < limit)) j.raw(record);
  }
  return j.end_array().end_object().text();
}

std::string who_am_i() {
  const passwd* p = ::getpwuid(::geteuid());
  return (p != nullptr ? std::string(p->pw_name) : std::to_string(::geteuid())) + "@" + os::host_name();
}

}  // namespace ndb::admin
