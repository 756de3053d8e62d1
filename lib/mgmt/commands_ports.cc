// Ports that the system chose: NDB's nodes report theirs to their management server and ask it for those of others.
// Nodes of this product report theirs when they join; ports set here are stored by this server only.
#include <algorithm>

#include "base/text.h"
#include "mgmt/commands.h"

namespace ndb::mgmt {

namespace {

constexpr std::int64_t kServerPortParameter = 406;

using Pair = std::pair<NodeId, NodeId>;  // the lower id first; 0, 0 = no such connection

Pair connection_of(const Context& context, const Request& r) {
  const meta::Node* n1 = node_of(context, r, "node1");
  const meta::Node* n2 = node_of(context, r, "node2");
  if (n1 == nullptr || n2 == nullptr || n1 == n2 || r.number("param") != kServerPortParameter) return {};
  return std::minmax(n1->id, n2->id);
}

}  // namespace

const meta::Node* node_of(const Context& context, const Request& r, std::string_view key) {
  const std::int64_t id = r.number(key);
  return id < 1 || id > static_cast<std::int64_t>(limits::kNodeIdMax) ? nullptr
                                                                      : context.seen->node(static_cast<NodeId>(id));
}

void get_connection_parameter(Context& context, Session& s, const Request& r) {
  Reply reply(reply_header(r));
  const Pair pair = connection_of(context, r);
  if (pair.first == 0) {
    context.answer(s, reply.key("value", "0").key("result", "no such connection or parameter").done());
    return;
  }
  if (auto told = context.ports.find(pair); told != context.ports.end()) {
    context.answer(s, reply.key("value", told->second).ok().done());
    return;
  }
  // The listening end: the data node, of two data nodes the lower id.
  const meta::Node* low = context.seen->node(pair.first);
  const meta::Node* high = context.seen->node(pair.second);
  const bool low_listens = low->type == meta::NodeType::data || high->type != meta::NodeType::data;
  context.answer(s, reply.key("value", (low_listens ? low : high)->port).ok().done());
}

void set_connection_parameter(Context& context, Session& s, const Request& r) {
  Reply reply(reply_header(r));
  const Pair pair = connection_of(context, r);
  const std::int64_t port = r.number("value");
  if (pair.first == 0) {
    context.answer(s, reply.key("message", "").key("result", "no such connection or parameter").done());
  } else if (port < -UINT16_MAX || port > UINT16_MAX) {  // negative: chosen by the system
    context.answer(s, reply.key("message", "").key("result", fmt::format("{} is not a port", port)).done());
  } else {
    context.ports[pair] = static_cast<int>(port);
    context.answer(s, reply.key("message", "").ok().done());
  }
}

void set_ports(Context& context, Session& s, const Request& r) {
  Reply reply(reply_header(r));
  const meta::Node* node = node_of(context, r, "node");
  std::map<Pair, int> told;
  std::string wrong = node == nullptr ? "no node with id " + std::string(r.text("node")) : std::string{};
  const std::vector<std::string_view> lines = split_words(r.bulk, "\n");
  for (std::string_view line : lines) {
    const std::size_t equal = line.find('=');
    std::int64_t other = 0;
    std::int64_t port = 0;
    const bool good = equal != std::string_view::npos && parse_number(trim(line.substr(0, equal)), &other) &&
                      parse_number(trim(line.substr(equal + 1)), &port) && port >= -UINT16_MAX && port <= UINT16_MAX &&
                      other > 0 && other <= static_cast<std::int64_t>(limits::kNodeIdMax) &&
                      context.seen->node(static_cast<NodeId>(other)) != nullptr;
    if (!good && wrong.empty()) wrong = "'" + std::string(line) + "' is not <node>=<port>";
    if (good && node != nullptr) told[std::minmax(node->id, static_cast<NodeId>(other))] = static_cast<int>(port);
  }
  if (wrong.empty() && static_cast<std::int64_t>(lines.size()) != r.number("num_ports")) {
    wrong = fmt::format("expected {} ports, got {}", r.number("num_ports"), lines.size());
  }
  if (!wrong.empty()) {
    context.answer(s, reply.key("result", wrong).done());
    return;
  }
  for (const auto& [pair, port] : told) context.ports[pair] = port;
  context.answer(s, reply.ok().done());
}

}  // namespace ndb::mgmt
