// A management server renews certificates while the authority's key lies beside its own certificate.
#pragma once
#include "mgmt/issuer.h"

namespace ndb::mgmd {

// REQUIRES: the process has a certificate.
class FileIssuer final : public mgmt::Issuer {
 public:
  State state() override;
  bool is_revoked(Bytes certificate) override;
  Result<std::string> renew(Bytes certificate) override;
};

}  // namespace ndb::mgmd
