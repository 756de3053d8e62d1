// The certificate authority of one cluster, as a directory:
//
//   NDB-Cluster-cert, NDB-Cluster-private-key, ndb-revoked
//   .issued/SERIAL          every certificate that was signed here
//   NAME/, node-ID/         all that one holder needs: its search path
#pragma once
#include "os/certificate.h"
#include "os/files.h"

namespace ndb::cert {

struct Holder {
  env::Identity identity;
  os::Hosts hosts;
  bool revoked = false;
  os::Certificate certificate{};  // not null: the next one is its successor
};

class Authority {
 public:
  explicit Authority(std::string directory) : directory_(std::move(directory)) {}
  // These return false if there was nothing to do.
  Result<bool> create(const std::string& cluster, std::int64_t lifetime_s);  // `cluster` empty: any name will do
  Failure open();
  Result<bool> grant(Holder wanted, std::int64_t lifetime_s);
  Result<bool> revoke(const std::string& name);

  Failure issue(const Holder& holder, std::int64_t lifetime_s, bool new_key);
  Failure check_size(const Holder& holder) const;  // would its certificate fit into a handshake?
  std::vector<Holder> holders() const;
  env::Identity own() const { return os::identity_of(certificate_.get()); }

 private:
  os::Certificate sign(const Holder& holder, EVP_PKEY* key, std::int64_t lifetime_s) const;

  const std::string directory_;
  os::Fd lock_;
  os::Certificate certificate_;
  std::string trusted_;  // that one, and others while the authority is being changed
  os::PrivateKey key_;
  os::RevocationList revoked_;
};

}  // namespace ndb::cert
