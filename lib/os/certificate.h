// X.509 certificates, keys and revocation lists in PEM files, with the file names of NDB (docs/SECURITY.md).
#pragma once
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <memory>

#include "base/errors.h"
#include "env/identity.h"

namespace ndb::os {

inline constexpr const char *kAuthorityFile = "/NDB-Cluster", *kNodeFile = "/ndb-node", *kClientFile = "/ndb-api";
inline constexpr const char *kManagementFile = "/ndb-mgm-server", *kDataNodeFile = "/ndb-data-node";  // ndb_sign_keys
inline constexpr const char *kCertificateSuffix = "-cert", *kKeySuffix = "-private-key", *kRevokedFile = "/ndb-revoked";

using Certificate = std::shared_ptr<X509>;
using PrivateKey = std::shared_ptr<EVP_PKEY>;
using RevocationList = std::shared_ptr<X509_CRL>;

Result<std::vector<Certificate>> read_certificates(const std::string& path);  // at least one
Result<PrivateKey> read_private_key(const std::string& path);                 // refused if all users can read it
Result<std::vector<RevocationList>> read_revoked(const std::string& directory);
bool is_revoked(const std::vector<RevocationList>& lists, X509* certificate);  // also as a successor (os/successor.h)

std::vector<Certificate> certificates_in(std::string_view pem);
std::string pem_of(const Certificate& certificate);
std::string pem_of(const RevocationList& list);
std::string pem_of(const PrivateKey& key);
std::string der_of(X509* certificate);

std::int64_t seconds_of(const ASN1_TIME* time);  // since 1970
// The term begins an hour before `now_s`, for clocks that differ, and ends no later than that of another issuer.
void set_term(X509* certificate, std::int64_t now_s, std::int64_t expires_s, X509* issuer);

env::Identity identity_of(X509* certificate);
struct Hosts {
  std::vector<std::string> names, addresses;
  friend bool operator==(const Hosts&, const Hosts&) = default;
};
Hosts hosts_of(X509* certificate);

}  // namespace ndb::os
