#include "admin/connect.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstdlib>
#include <utility>

#include "admin/settings.h"
#include "base/text.h"
#include "client/context.h"
#include "client/host.h"
#include "os/files.h"
#include "os/loop.h"
#include "os/source_address.h"
#include "os/waiting.h"
#include "wire/access.h"

namespace ndb::admin {

namespace {

constexpr Time kSilence = 3 * kSecond;  // then another management server is asked, when there is one

std::string_view trimmed(std::string_view s) {
  constexpr std::string_view what = " \t\r\"'";
  s.remove_prefix(std::min(s.find_first_not_of(what), s.size()));
  return s.substr(0, s.find_last_not_of(what) + 1);
}

bool take_prefix(std::string_view* s, std::string_view prefix) {
  if (s->substr(0, prefix.size()) != prefix) return false;
  s->remove_prefix(prefix.size());
  return true;
}

bool number(std::string_view s, std::uint32_t most, std::uint32_t* out) {
  if (s.empty() || s.size() > 9) return false;
  *out = 0;
  for (char c : s) {
    if (c < '0' || c > '9') return false;
    *out = *out * 10 + static_cast<std::uint32_t>(c - '0');
  }
  return *out <= most;
}

Result<std::string> default_connectstring() {
  if (const char* env = std::getenv("NDB_CONNECTSTRING"); env != nullptr && *env != '\0') return std::string(env);
  const auto settings = read_settings();
  if (!settings) return settings.failure();
  const auto found = settings->find("connectstring");
  return found == settings->end() ? std::string("localhost:1186") : found->second;
}

// "host", "[IPv6]" or bare IPv6. NDB allows a port behind the first two; here the system chooses it.
void add_bind_address(std::string_view text, ConnectString* c) {
  if (take_prefix(&text, "["))
    text = text.substr(0, text.find(']'));
  else if (text.find(':') == text.rfind(':'))
    text = text.substr(0, text.find(':'));
  if (text.empty()) return;
  c->bind_addresses.try_emplace("", text);
  if (!c->servers.empty()) c->bind_addresses[c->servers.back().host] = text;
}

}  // namespace

Result<ConnectString> parse_connectstring(std::string_view text) {
  ConnectString c;
  c.text = std::string(text);
  auto bad = [&](std::string_view part) {
    return Failure{Error::unreachable, "connect string '" + c.text + "': '" + std::string(part) +
                                           "' is neither host[:port] nor nodeid=N nor bind-address=HOST"};
  };
  for (std::size_t at = 0; at <= text.size();) {
    std::size_t end = text.find_first_of(",;", at);
    if (end == std::string_view::npos) end = text.size();
    std::string_view part = trimmed(text.substr(at, end - at));
    const std::string_view whole = part;
    at = end + 1;
    if (part.empty()) continue;
    if (take_prefix(&part, "bind-address=")) {
      add_bind_address(part, &c);
      continue;
    }
    std::uint32_t n = 0;
    if (take_prefix(&part, "nodeid=")) {
      if (!number(part, limits::kNodeIdMax, &n)) return bad(whole);
      c.node_id = static_cast<NodeId>(n);
      continue;
    }
    const bool data_node = take_prefix(&part, "ndbd=");
    if (!take_prefix(&part, "host=")) take_prefix(&part, "mgmd=");
    client::Endpoint e;
    e.port = kManagementPort;
    std::size_t colon = part.rfind(':');
    if (!part.empty() && part.front() == '[') {  // [IPv6]:port
      const std::size_t close = part.find(']');
      if (close == std::string_view::npos) return bad(whole);
      e.host = std::string(part.substr(1, close - 1));
      colon = close + 1 < part.size() ? close + 1 : std::string_view::npos;
    } else {
      if (colon != std::string_view::npos && part.find(':') != colon) colon = std::string_view::npos;  // bare IPv6
      e.host = std::string(part.substr(0, colon));
    }
    if (colon != std::string_view::npos) {
      if (part[colon] != ':' || !number(part.substr(colon + 1), 65535, &n) || n == 0) return bad(whole);
      e.port = static_cast<std::uint16_t>(n);
    }
    if (e.host.empty() || e.host.find_first_of(" =\n\r") != std::string::npos) return bad(whole);
    (data_node ? c.data_nodes : c.servers).push_back(std::move(e));
  }
  if (c.servers.empty()) c.servers.push_back({"localhost", kManagementPort});
  return c;
}

Result<ConnectString> find_connectstring(const std::string& option) {
  const Result<std::string> text = option.empty() ? default_connectstring() : option;
  if (!text) return text.failure();
  auto c = parse_connectstring(*text);
  if (!c) return c;
  for (const auto& [host, name] : c->bind_addresses) {
    if (Failure f = os::SourceAddresses::check(name))
      return Failure{Error::unreachable, "connect string '" + c->text + "': bind-address: " + f.sentence()};
  }
  return c;
}

std::string text_of(const std::vector<client::Endpoint>& servers) {
  std::string text;
  for (const client::Endpoint& server : servers) {
    if (!text.empty()) text += ',';
    text += fmt::format("{}:{}", server.host.contains(':') ? "[" + server.host + "]" : server.host, server.port);
  }
  return text;
}

// The conversation as a machine: one request at a time, over the first address that answers.
struct Management::Impl : env::Machine {
  enum class State : std::uint8_t { idle, connecting, asking, answered, failed } state = State::idle;
  ConnectString servers;
  std::size_t at = 0, tried = 0;
  env::LinkId link = 0;
  std::uint64_t connects = 0;
  enum class Kind : std::uint8_t {
    unknown,
    ours,
    stock
  } kind = Kind::unknown;  // of the server at the other end of `link`
  std::string request, input, trouble, tls_trouble;
  text::Answer reply;
  os::LoopOptions quiet;
  std::unique_ptr<os::Loop> loop;

  explicit Impl(ConnectString s) : servers(std::move(s)) {
    quiet.log_from = env::Severity::critical;
    quiet.bind_addresses = servers.bind_addresses;
    loop = std::make_unique<os::Loop>(*this, quiet);
  }

  void step(Time, const env::Event& e, env::Outbox& out) override {
    if ((e.kind == env::EventKind::no_link || e.kind == env::EventKind::link_down) && !e.data.empty())
      tls_trouble = e.data;
    switch (e.kind) {
      case env::EventKind::timer:
        if (state == State::connecting && link == 0 && tried == 0)
          dial(out);
        else if (state == State::asking && !request.empty())
          say(out);
        break;
      case env::EventKind::link_up:
        if (e.tag != connects) {
          out.close(e.link);
          break;
        }
        link = e.link;
        kind = Kind::unknown;
        if (state == State::connecting) {
          state = State::asking;
          say(out);
        }
        break;
      case env::EventKind::no_link:
        if (e.tag == connects && state == State::connecting) dial(out);
        break;
      case env::EventKind::link_down:
        if (e.link != link) break;
        link = 0;
        if (state != State::asking) break;
        state = State::failed;
        trouble = "the management server closed the connection";
        break;
      case env::EventKind::text:
        if (e.link != link || state != State::asking) break;
        input += e.data;
        parse(out);
        break;
      default:
        break;
    }
  }
  void dial(env::Outbox& out) {
    if (tried++ == servers.servers.size()) {
      state = State::failed;
      trouble.clear();
      return;
    }
    const client::Endpoint& s = servers.servers[at++ % servers.servers.size()];
    out.connect(++connects, s.host, s.port, true);
  }
  void say(env::Outbox& out) {
    out.link(link).raw(request);
    request.clear();
    input.clear();
  }
  void parse(env::Outbox& out) {
    switch (text::read_answer(&input, &reply)) {
      case text::GotAnswer::nothing:
        return;
      case text::GotAnswer::malformed:
        return give_up(out);
      case text::GotAnswer::whole:
        state = State::answered;
        if (wire::denies_access(reply.header)) out.close(std::exchange(link, 0));  // it would answer nothing more
    }
  }
  void give_up(env::Outbox& out) {
    out.close(link);
    link = 0;
    state = State::failed;
    trouble = "the management server's reply cannot be read";
  }
};

Management::Management(ConnectString servers) : impl_(std::make_unique<Impl>(std::move(servers))) {}
Management::~Management() = default;

Result<text::Answer> Management::request(const std::string& command, const Keys& keys, const std::string& bulk,
                                         Time timeout) {
  using Kind = Impl::Kind;
  Impl& m = *impl_;
  if (!command.starts_with("ndb ")) return exchange(command, keys, bulk, timeout);
  // NDB's own server reads the keys and the bulk behind a command that it does not know as commands of their own.
  if ((m.kind == Kind::unknown || m.link == 0) && (!keys.empty() || !bulk.empty())) {
    auto probe = exchange("ndb check connection", {}, {}, timeout);
    if (!probe && !probe.failure().text.starts_with("Unknown command")) return probe;
    m.kind = probe ? Kind::ours : Kind::stock;
  }
  if (m.kind == Kind::stock) return Failure{Error::internal, "Unknown command, '" + command + "'"};
  auto answer = exchange(command, keys, bulk, timeout);
  if (answer) m.kind = Kind::ours;
  return answer;
}

Result<text::Answer> Management::exchange(const std::string& command, const Keys& keys, const std::string& bulk,
                                          Time timeout) {
  Impl& m = *impl_;
  m.request = text::write_request(command, keys, bulk);
  m.tried = 0;
  m.tls_trouble.clear();
  m.state = m.link != 0 ? Impl::State::asking : Impl::State::connecting;
  const Time deadline = os::Loop::now() + timeout;
  const os::Waiting waiting("for the management server at '" + m.servers.text + "' to answer '" + command + "'");
  m.loop->step(env::Event{});
  while (m.state == Impl::State::connecting || m.state == Impl::State::asking) {
    const Time left = deadline - os::Loop::now();
    if (left <= 0) {
      const bool sent = m.state == Impl::State::asking;
      if (m.link != 0) m.loop->outbox().close(m.link);
      m.link = 0;
      m.state = Impl::State::failed;
      if (sent) return Failure{Error::timed_out, "the management server did not answer '" + command + "' in time"};
      break;
    }
    m.loop->run_once(std::min(left, os::Waiting::kLookEvery));
    os::Waiting::look();
  }
  if (m.state == Impl::State::failed) {
    if (!m.tls_trouble.empty())
      return Failure{Error::tls_failed, "no TLS with the management server: " + m.tls_trouble};
    return Failure{Error::unreachable,
                   m.trouble.empty() ? "no management server answers at '" + m.servers.text + "'" : m.trouble};
  }
  m.state = Impl::State::idle;
  if (Failure f = m.reply.failure()) return f;
  return m.reply;
}

Result<text::Answer> Management::ask(const std::string& command, const Keys& keys, Time timeout) {
  for (std::size_t others = impl_->servers.servers.size() - 1;; others--) {
    auto r = request(command, keys, {}, others == 0 ? timeout : std::min(timeout, kSilence));
    const bool silent = !r && (r.failure().error == Error::unreachable || r.failure().error == Error::timed_out);
    if (!silent || others == 0) return r;
  }
}

const text::Answer& Management::last_reply() const { return impl_->reply; }

std::string Management::draw_request_id() { return hex(os::random_seed()) + hex(os::random_seed()); }

wire::ClientName& process_name() {
  static wire::ClientName name = [] {
    char host[HOST_NAME_MAX + 1] = {};
    ::gethostname(host, HOST_NAME_MAX);
    return wire::ClientName{program_invocation_short_name, host};
  }();
  return name;
}

client::ClientOptions client_options(const ConnectString& c) {
  client::ClientOptions o;
  do {
    o.session = os::random_seed();
  } while (o.session == 0);
  o.seed = os::random_seed();
  o.node = c.node_id;
  o.name = process_name();
  o.name.process = static_cast<std::uint32_t>(::getpid());
  o.is_local = os::is_local_host;
  o.management = c.servers;
  o.data_nodes = c.data_nodes;
  o.bind_addresses = c.bind_addresses;
  return o;
}

namespace {

constexpr const char* kNodesFile = "ndb.nodes";  // next to ndb.toml

// One host:port in each line.
std::vector<client::Endpoint> remembered_nodes() {
  if (!os::exists("ndb.toml") || !os::exists(kNodesFile)) return {};
  auto text = os::read_file(kNodesFile, std::size_t{1} << 16);
  if (!text) return {};
  std::replace(text->begin(), text->end(), '\n', ',');
  auto nodes = parse_connectstring(*text);
  return nodes ? std::move(nodes->servers) : std::vector<client::Endpoint>();
}

// It is a help, not a promise: a file that cannot be written is no failure.
void remember_nodes(const meta::Catalog& c) {
  if (!os::exists("ndb.toml")) return;
  std::string text;
  for (const auto& [id, n] : c.nodes) {
    if (n.type == meta::NodeType::data && n.port != 0) text += text_of({{n.address, n.port}}) + "\n";
  }
  auto before = os::read_file(kNodesFile, std::size_t{1} << 16);
  if (!text.empty() && (!before || *before != text)) (void)os::write_file_atomically(kNodesFile, text);
}

}  // namespace

Result<std::shared_ptr<client::Cluster>> connect_cluster(const std::string& connectstring, Time timeout,
                                                         Time node_patience, bool replays) {
  auto servers = find_connectstring(connectstring);
  if (!servers) return servers.failure();
  client::ClientOptions options = client_options(*servers);
  options.node_patience = node_patience;
  options.replays = replays;
  if (node_patience != kNever) options.deadline = std::max(options.deadline, node_patience);
  for (client::Endpoint& e : remembered_nodes()) options.data_nodes.push_back(std::move(e));
  const os::Waiting waiting("for the cluster at '" + servers->text + "'");
  auto c = client::Cluster::connect(std::move(options), loop_host(), timeout);
  if (!c)
    return Failure{c.error(), "cannot connect to the cluster at '" + servers->text + "': " + c.failure().sentence()};
  remember_nodes(*(*c)->catalog());
  return c;
}

}  // namespace ndb::admin
