// When the certificates of clients expire. A client renews its certificate without reconnecting, so a data node must
// be told about the one that the next connection will use.
#pragma once
#include "wire/client_names.h"

namespace ndb::wire {

// A ClientName with more members. A client sends it again when its certificate has changed.
struct Introduction {
  static constexpr Type kType = ClientName::kType;
  ClientName name;
  std::int64_t certificate_expires_s = 0;   // 0: it has none
  std::int64_t certificate_lifetime_s = 0;  // 0: not known
  NDB_FIELDS(name.program, name.host, name.process, name.sql_server, name.sql_port, certificate_expires_s,
             certificate_lifetime_s)
};

// The message `certificate` has an i64, which is the expiry of the server's own certificate, and then this record.
struct CertificateReport {
  static constexpr std::size_t kClientsMax = 256;
  struct Item {
    std::string name;
    std::int64_t expires_s = 0;  // the earliest of all clients with this name
    bool is_current = false;     // else it is that of a connection, and may have been renewed since
    std::int64_t lifetime_s = 0;
    NDB_FIELDS(name, expires_s, is_current, lifetime_s)
  };
  std::vector<Item> clients{};  // of a data node: those that expire first
  std::int64_t lifetime_s = 0;  // of its own certificate
  bool renews = false;          // it is a management server, and can use the authority's key
  std::string trouble{};        // why it cannot, although it has that key
  NDB_FIELDS(clients, lifetime_s, renews, trouble)
};

}  // namespace ndb::wire
