// Certificates in memory, for the tests and the fuzzer of os/successor.h.
#pragma once
#include "base/check.h"
#include "os/successor.h"

namespace ndb::test {

inline constexpr std::int64_t kIssued_s = 1'800'000'000;

// With a new key. Without an issuer it signs itself.
inline os::Signer certify(const char* name, long serial, std::int64_t lifetime_s, const os::Signer* issuer = nullptr) {
  os::Signer made{{X509_new(), X509_free}, {EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), EVP_PKEY_free}};
  const os::Signer& signer = issuer != nullptr ? *issuer : made;
  X509* certificate = made.authority.get();
  X509_set_version(certificate, X509_VERSION_3);
  ASN1_INTEGER_set(X509_get_serialNumber(certificate), serial);
  X509_NAME_add_entry_by_NID(X509_get_subject_name(certificate), NID_commonName, V_ASN1_UTF8STRING,
                             reinterpret_cast<const unsigned char*>(name), -1, -1, 0);
  X509_set_issuer_name(certificate, X509_get_subject_name(signer.authority.get()));
  X509_set_pubkey(certificate, made.key.get());
  os::set_term(certificate, kIssued_s, kIssued_s + lifetime_s, signer.authority.get());
  NDB_CHECK(X509_sign(certificate, signer.key.get(), EVP_sha256()) > 0);
  return made;
}

}  // namespace ndb::test
