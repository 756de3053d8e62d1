// The successor of a certificate is a copy with another serial number and a later term. So it has the same key, rights
// and hosts (docs/decisions/0081-renewal.md).
//
// A certificate and all its successors form a line. A successor's serial number names the line, so a revocation list
// with any member revokes every successor, also those of which its author has never heard.
#pragma once
#include "os/certificate.h"

namespace ndb::os {

inline constexpr std::size_t kSuccessorBytesMax = std::size_t{32} << 10;  // in PEM; a handshake takes 16 KiB of DER

// Gives it a new serial number in the line of the predecessor.
void continue_line(X509* predecessor, X509* successor);
// Whether it is a successor, and the list has a certificate of its line.
bool has_line_of(X509_CRL* list, X509* certificate);

Certificate certificate_from_der(Bytes der);  // null: it is none

struct Signer {
  Certificate authority;
  PrivateKey key;
  bool key_fits() const;
};
// Refuses a certificate that is expired, revoked or not the signer's, and one that lasts as long as the authority.
Result<Certificate> make_successor(Bytes der, const Signer& signer, const std::vector<RevocationList>& revoked,
                                   std::int64_t now_s);
// Refuses anything but a successor of `predecessor` that `authority` has signed, and that is valid now.
Result<Certificate> read_successor(std::string_view pem, X509* predecessor, X509* authority, std::int64_t now_s);

}  // namespace ndb::os
