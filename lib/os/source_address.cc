#include "os/source_address.h"

#include <algorithm>

#include "os/files.h"

namespace ndb::os {
namespace {

bool on_loopback(const SocketAddress& a) {
  const std::string text = host_text(a);
  return text.starts_with("127.") || text == "::1";
}

// The source of a connection to `to`, from `from` unless that is null; nothing: there is no such route. Connecting a
// UDP socket asks the routing table and sends no packet.
std::optional<SocketAddress> routed_source(const SocketAddress* from, const SocketAddress& to) {
  const Fd probe(::socket(to.family(), SOCK_DGRAM | SOCK_CLOEXEC, 0));
  SocketAddress source;
  source.length = sizeof source.storage;
  if (!probe || (from != nullptr && ::bind(probe.get(), from->get(), from->length) != 0) ||
      ::connect(probe.get(), to.get(), to.length) != 0 || ::getsockname(probe.get(), source.get(), &source.length) != 0)
    return std::nullopt;
  return source;
}

bool can_reach(const SocketAddress& from, const SocketAddress& to) {
  if (from.family() != to.family() || (on_loopback(from) && !is_local_host(host_text(to)))) return false;
  return routed_source(&from, to).has_value();
}

std::size_t common_prefix(const std::string& a, const std::string& b) {
  return static_cast<std::size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
}

}  // namespace

SourceAddresses::SourceAddresses(const std::map<std::string, std::string>& wanted) {
  for (const auto& [host, name] : wanted) {
    std::vector<SocketAddress>& addresses = wanted_[host] = last_found(name, 0);
    if (!addresses.empty()) continue;
    if (auto found = look_up(name, 0)) addresses = std::move(*found);
  }
}

std::optional<SocketAddress> SourceAddresses::wanted_for(const std::string& host, const SocketAddress& to) const {
  const auto wanted = wanted_.find(wanted_.contains(host) ? host : std::string());
  if (wanted == wanted_.end()) return std::nullopt;
  for (const SocketAddress& from : wanted->second) {
    if (can_reach(from, to)) return from;
  }
  return std::nullopt;
}

void SourceAddresses::sort(const std::string& host, std::vector<SocketAddress>* addresses) const {
  std::stable_partition(addresses->begin(), addresses->end(),
                        [&](const SocketAddress& to) { return wanted_for(host, to).has_value(); });
}

std::optional<SocketAddress> SourceAddresses::choose(const std::string& host, const SocketAddress& to,
                                                     const std::vector<std::string>& certified) const {
  if (auto wanted = wanted_for(host, to)) return wanted;
  if (certified.empty() || on_loopback(to)) return std::nullopt;  // loopback stands for all addresses of a host
  const auto usual = routed_source(nullptr, to);
  if (!usual) return std::nullopt;
  const std::string usual_text = host_text(*usual);
  if (std::ranges::count(certified, usual_text) > 0) return std::nullopt;
  // The address that is most like the usual one is most likely on the same network.
  std::vector<std::string> candidates = certified;
  std::ranges::stable_sort(candidates, std::greater(), [&](const auto& c) { return common_prefix(c, usual_text); });
  for (const std::string& candidate : candidates) {
    if (SocketAddress from; parse_address(candidate, 0, &from) && can_reach(from, to)) return from;
  }
  return std::nullopt;
}

Failure SourceAddresses::check(const std::string& name) {
  const auto found = look_up(name, 0);
  if (!found) return found.failure();
  for (const SocketAddress& a : *found) {
    const Fd probe(::socket(a.family(), SOCK_DGRAM | SOCK_CLOEXEC, 0));
    if (probe && ::bind(probe.get(), a.get(), a.length) == 0) return {};
  }
  return {Error::wrong_host, "'" + name + "' is not an address of this computer"};
}

}  // namespace ndb::os
