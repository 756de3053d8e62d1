// What a management server's environment does with the certificate authority: the core has no key, and reads no file.
#pragma once
#include <cstdint>
#include <string>

#include "base/bytes.h"
#include "base/errors.h"

namespace ndb::mgmt {

class Issuer {
 public:
  struct State {
    std::string authority;  // the one above this server's certificate that expires first; empty: not known
    std::int64_t expires_s = 0;
    bool has_key = false;  // the operator has given it to this server
    Failure trouble{};     // why that key is of no use
  };
  virtual ~Issuer() = default;
  virtual State state() = 0;
  virtual bool is_revoked(Bytes certificate) = 0;  // in DER
  // From DER to PEM. REQUIRES: a peer has proved that it holds the certificate's key.
  virtual Result<std::string> renew(Bytes certificate) = 0;
};

}  // namespace ndb::mgmt
