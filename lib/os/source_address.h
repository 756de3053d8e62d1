// The address from which a connection leaves, on a host with several. The system chooses it, with two exceptions:
//
//  * `bind-address=` of a connect string names it.
//  * Servers accept a certificate only from the addresses in it. If the system would choose another one, the connection
//    leaves from an address of the certificate.
//
// An address is used only for destinations that it can reach: one of IPv4 not for IPv6, loopback not for other hosts.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/errors.h"
#include "os/resolver.h"

namespace ndb::os {

class SourceAddresses {
 public:
  // `wanted`: for each host that is called, a name or address of this one; the key "" stands for all other hosts.
  // Blocks for names that this process has not looked up yet; nothing else here does.
  explicit SourceAddresses(const std::map<std::string, std::string>& wanted);

  // Moves the addresses of `host` to the front that can be reached from the address that is wanted for it.
  void sort(const std::string& host, std::vector<SocketAddress>* addresses) const;
  // For the address `to` of `host`. `certified`: the addresses of this process's certificate. Nothing: any.
  std::optional<SocketAddress> choose(const std::string& host, const SocketAddress& to,
                                      const std::vector<std::string>& certified) const;

  // Can connections leave from this name or address?
  static Failure check(const std::string& name);

 private:
  std::optional<SocketAddress> wanted_for(const std::string& host, const SocketAddress& to) const;

  std::map<std::string, std::vector<SocketAddress>> wanted_;
};

}  // namespace ndb::os
