// Assigns node ids (`get nodeid`).
//
// An assigned id stays reserved for its caller until its node connects, the caller's `timeout` is over, the caller's
// session ends, or an operator purges stale sessions: whichever comes first.
#include <algorithm>
#include <map>

#include "base/text.h"
#include "config/image.h"
#include "mgmt/commands.h"
#include "mgmt/reload.h"

namespace ndb::mgmt {

namespace {

constexpr std::uint32_t kOldestClient = 7 << 16;  // NDB versions before this speak another protocol

constexpr std::int64_t kPatienceS = 20;  // for a caller that does not state a timeout
constexpr std::int64_t kPatienceMaxS = 300;
constexpr Time kNamesPatience = 3 * kSecond;  // how long the resolver is awaited

std::int64_t patience_s(const Request& r) {
  return std::clamp<std::int64_t>(r.number("timeout", kPatienceS), 0, kPatienceMaxS);
}

// A node type that was asked for; anything else is refused before names are looked at.
bool known_type(std::int64_t type) { return type >= 0 && type <= 2; }

enum class Home : std::uint8_t { yes, no, nowhere, unknown };

bool node_taken(const Context& context, NodeId id, const Session& asker) {
  if (context.peers.link_of(id) != 0 || context.peers.has_client(id)) return true;
  const NodeIds::Reserved* r = context.node_ids.find(id, context.now);
  return r != nullptr && r->session != asker.number;
}

struct Slot {
  meta::NodeType type = meta::NodeType::api;
  std::string host;
  bool disabled = false;
  bool dedicated = false;  // for callers that ask for this id
};
using Slots = std::map<NodeId, Slot>;

// The log may need the votes of data nodes, so these get their ids before it has a leader: by the stored entries, or by
// the file of a server that waits to be admitted. Empty: no configuration is known.
Slots slots_for(const Context& context, std::int64_t type) {
  const bool data = type == static_cast<std::int64_t>(meta::NodeType::data);
  const meta::Catalog& catalog = data ? newest_catalog(context) : *context.seen;
  Slots slots;
  if (const meta::StoredConfig* image = catalog.config()) {
    for (const auto& [id, n] : catalog.nodes) slots[id] = {n.type, n.host, n.disabled};
    for (const meta::ConfigNode& n : image->nodes) slots[n.id].dedicated = config::value_of(n, "Dedicated") == "1";
    if (!data || !file_moves_nodes(context)) return slots;
    for (const config::Node& n : context.file->nodes) {
      if (slots.contains(n.id)) slots[n.id].host = config::effective(*context.file, n, "HostName");
    }
  } else if (data && context.options.join && context.file) {
    const config::Config& file = *context.file;
    for (const config::Node& n : file.nodes) {
      slots[n.id] = {config::node_type(n.kind), config::effective(file, n, "HostName"), config::in_reserve(file, n),
                     config::effective(file, n, "Dedicated") == "1"};
    }
  }
  return slots;
}

bool has_slots(const Context& context, const Request& r) {
  return context.seen->generation != 0 || !slots_for(context, r.number("nodetype")).empty();
}

// Does the caller run on the configured host? A host matches by all addresses of its name, this computer by all of its
// own.
Home home(const Context& context, const std::string& host, std::string_view caller) {
  if (!context.options.node_id_checks || host.empty() || host == caller) return Home::yes;
  const bool loopback = config::loopback_host(caller);
  if (loopback && config::loopback_host(host)) return Home::yes;
  if (context.options.host_names == nullptr) return Home::no;
  const std::optional<std::vector<std::string>> addresses = context.options.host_names->addresses(host);
  if (!addresses) return Home::unknown;
  const bool found = std::any_of(addresses->begin(), addresses->end(), [&](const std::string& a) {
    return a == caller || (loopback && config::loopback_host(a));
  });
  return found ? Home::yes : addresses->empty() ? Home::nowhere : Home::no;
}

// All hosts that the answer depends on have been looked up. Asks for all of them at once.
bool hosts_known(const Context& context, const Session& s, const Request& r) {
  const std::int64_t type = r.number("nodetype");
  const std::int64_t wanted = r.number("nodeid");
  bool known = true;
  for (const auto& [id, n] : slots_for(context, type)) {
    if (!known_type(type) || n.type != static_cast<meta::NodeType>(type)) continue;
    if (wanted == 0 ? n.disabled || n.dedicated : wanted != id) continue;
    known &= home(context, n.host, without_port(s.address)) != Home::unknown;
  }
  return known;
}

Failure allocate_node(Context& context, Session& s, meta::NodeType type, NodeId wanted, NodeId* given) {
  const Slots slots = slots_for(context, static_cast<std::int64_t>(type));
  const std::string kind = meta::name_of(type);
  const std::string_view caller = without_port(s.address);
  if (slots.empty()) return {Error::no_free_node_id, context.core.not_confirmed()};
  if (wanted != 0) {
    const Slot* n = slots.contains(wanted) ? &slots.at(wanted) : nullptr;
    const std::string id = std::to_string(wanted);
    if (n == nullptr) return {Error::wrong_node_id, "no node with id " + id + " in the configuration"};
    if (n->type != type) {
      return {Error::wrong_node_id,
              "id " + id + " is configured as " + meta::name_of(n->type) + " node, asked for as " + kind + " node"};
    }
    if (n->type == meta::NodeType::mgm || n->disabled) {
      return {Error::wrong_node_id, "id " + id + (n->disabled ? " is disabled" : " belongs to a management server")};
    }
    if (const Home h = home(context, n->host, caller); h != Home::yes) {
      return {Error::wrong_host, "id " + id + " is configured for host '" + n->host + "'" +
                                     (h == Home::no ? "" : ", whose address cannot be found now") +
                                     ", the caller is '" + std::string(caller) + "'"};
    }
    if (node_taken(context, wanted, s))
      return {Error::no_free_node_id, "id " + id + " is already allocated by another node"};
    *given = wanted;
    return {};
  }
  for (bool exact : {true, false}) {  // nodes with the caller's host before nodes that any host may use
    for (const auto& [id, n] : slots) {
      if (n.type != type || n.disabled || n.host.empty() == exact || n.dedicated) continue;
      if (home(context, n.host, caller) != Home::yes || node_taken(context, id, s)) continue;
      *given = id;
      return {};
    }
  }
  return {Error::no_free_node_id,
          "no free node id found for a " + kind + " node from host '" + std::string(caller) + "'"};
}

void give_nodeid(Context& context, Session& s, const Request& r) {
  Reply reply(reply_header(r));
  Failure failure;
  NodeId given = 0;
  const std::int64_t type = r.number("nodetype");
  const std::int64_t wanted = r.number("nodeid");
  const auto version = static_cast<std::uint32_t>(r.number("version"));  // 0: the caller is not one of NDB's programs
  if (r.text("endian", "little") != "little") {
    failure = {Error::wrong_node_id, "the node's byte order is not the server's (little)"};
  } else if (version != 0 && version < kOldestClient) {
    failure = {Error::wrong_node_id, "incompatible version " + std::string(r.text("version"))};
  } else if (!known_type(type)) {
    failure = {Error::wrong_node_id, fmt::format("unknown node type {}", type)};
  } else if (wanted < 0 || wanted > static_cast<std::int64_t>(limits::kNodeIdMax)) {
    failure = {Error::wrong_node_id, fmt::format("no node with id {} in the configuration", wanted)};
  } else {
    failure = allocate_node(context, s, static_cast<meta::NodeType>(type), static_cast<NodeId>(wanted), &given);
  }
  if (failure) {
    reply.key("result", failure.text);
    if (r.has("log_event")) reply.key("error_code", static_cast<unsigned>(failure.error));
  } else {
    const std::int64_t keep_s = patience_s(r) != 0 ? patience_s(r) : kPatienceS;
    context.node_ids.reserve(given, {s.number, s.address, context.now + keep_s * kSecond});
    reply.key("nodeid", given).ok();
  }
  context.answer(s, reply.done());
}

void look_for_hosts(Context& context, Session& s, const Request& r) {
  if (hosts_known(context, s, r)) {
    give_nodeid(context, s, r);
  } else {
    context.wait(s, r, context.now + kNamesPatience).kind = Waiting::Kind::host_names;
  }
}

}  // namespace

std::string_view without_port(std::string_view address) {
  const std::size_t colon = address.rfind(':');
  std::string_view host = address.substr(0, colon);
  if (host.size() > 2 && host.front() == '[') host = host.substr(1, host.size() - 2);
  return host;
}

void get_nodeid(Context& context, Session& s, const Request& r) {
  if (!has_slots(context, r) && patience_s(r) != 0) {
    context.wait(s, r, context.now + patience_s(r) * kSecond).kind = Waiting::Kind::node_id;
    return;
  }
  look_for_hosts(context, s, r);
}

void finish_node_id(Context& context, Waiting& w, bool over) {
  Session* s = context.sessions.find(w.link, w.session);
  if (s == nullptr || (!has_slots(context, w.request) && !over)) return;
  w.done = true;
  look_for_hosts(context, *s, w.request);
}

void finish_host_names(Context& context, Waiting& w, bool over) {
  Session* s = context.sessions.find(w.link, w.session);
  if (s == nullptr || (!over && !hosts_known(context, *s, w.request))) return;
  w.done = true;
  give_nodeid(context, *s, w.request);
}

}  // namespace ndb::mgmt
