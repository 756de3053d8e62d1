// When the certificates of clients expire. A client renews its certificate without reconnecting, so a data node must
// be told about the one that the next connection will use.
#pragma once
#include "wire/client_names.h"

namespace ndb::wire {

// A ClientName with one more member. A client sends it again when its certificate has changed.
struct Introduction {
  static constexpr Type kType = ClientName::kType;
  ClientName name;
  std::int64_t certificate_expires_s = 0;  // 0: it has none, or is of release 1.3 or earlier
  NDB_FIELDS(name.program, name.host, name.process, name.sql_server, name.sql_port, certificate_expires_s)
};

// The message `certificate` has an i64, which is the expiry of the node's own certificate, and then this record.
struct ClientCertificates {
  static constexpr std::size_t kMax = 256;
  struct Item {
    std::string name;
    std::int64_t expires_s = 0;  // the earliest of all clients with this name
    bool is_current = false;     // else it is that of a connection, and may have been renewed since
    NDB_FIELDS(name, expires_s, is_current)
  };
  std::vector<Item> items;  // those that expire first
  NDB_FIELDS(items)
};

}  // namespace ndb::wire
