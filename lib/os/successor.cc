#include "os/successor.h"

#include <openssl/err.h>
#include <openssl/sha.h>

#include "base/check.h"
#include "os/files.h"

namespace ndb::os {

namespace {

// A successor's serial number: the mark, the line, and random bytes. RFC 5280 allows 20 bytes.
constexpr std::string_view kSuccessorMark = "NDB";
constexpr std::size_t kLineBytes = 8;
constexpr std::size_t kSuccessorSerialBytes = kSuccessorMark.size() + kLineBytes + sizeof(std::uint64_t);

Bytes serial_bytes(const ASN1_INTEGER* serial) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(serial)),
          static_cast<std::size_t>(ASN1_STRING_length(serial))};
}

bool is_of_successor(const ASN1_INTEGER* serial) {
  const Bytes bytes = serial_bytes(serial);
  return bytes.size() == kSuccessorSerialBytes && bytes.starts_with(kSuccessorMark);
}

std::string line_of(const ASN1_INTEGER* serial) {
  const Bytes bytes = serial_bytes(serial);
  if (is_of_successor(serial)) return std::string(bytes.substr(kSuccessorMark.size(), kLineBytes));
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(ASN1_STRING_get0_data(serial), bytes.size(), digest.data());
  return {digest.begin(), digest.begin() + kLineBytes};
}

bool have_same_extensions(X509* one, X509* other) {
  const auto encoded = [](X509* certificate) {
    unsigned char* der = nullptr;
    const int bytes = i2d_X509_EXTENSIONS(X509_get0_extensions(certificate), &der);
    const std::string all(der, der + std::max(bytes, 0));
    OPENSSL_free(der);
    return all;
  };
  return encoded(one) == encoded(other);
}

bool is_successor_of(X509* predecessor, X509* certificate) {
  const ASN1_INTEGER* serial = X509_get0_serialNumber(certificate);
  if (!is_of_successor(serial) || line_of(serial) != line_of(X509_get0_serialNumber(predecessor))) return false;
  if (X509_subject_name_cmp(predecessor, certificate) != 0) return false;
  if (X509_issuer_name_cmp(predecessor, certificate) != 0) return false;
  if (X509_PUBKEY_eq(X509_get_X509_PUBKEY(predecessor), X509_get_X509_PUBKEY(certificate)) != 1) return false;
  return have_same_extensions(predecessor, certificate);
}

bool has_signed(X509* authority, X509* certificate) {
  const bool is_good = X509_verify(certificate, X509_get0_pubkey(authority)) == 1;
  ERR_clear_error();
  return is_good;
}

bool is_valid_at(X509* certificate, std::int64_t now_s) {
  return seconds_of(X509_get0_notBefore(certificate)) <= now_s && now_s < seconds_of(X509_get0_notAfter(certificate));
}

Failure check_renewable(X509* certificate, X509* authority, const std::vector<RevocationList>& revoked,
                        std::int64_t now_s) {
  const env::Identity who = identity_of(certificate);
  const auto refusal = [&](std::string_view why) {
    return Failure{Error::not_authorised, fmt::format("certificate '{}' {}", who.name, why)};
  };
  if (!has_signed(authority, certificate)) return refusal("is from another authority than this server's");
  if (is_revoked(revoked, certificate)) return refusal("is revoked");
  if (!is_valid_at(certificate, now_s)) return refusal("has expired, or is not valid yet");
  if (who.expires_s >= identity_of(authority).expires_s)
    return refusal("lasts as long as its authority; change to a new one");
  return {};
}

}  // namespace

void continue_line(X509* predecessor, X509* successor) {
  Writer serial;
  serial.raw(kSuccessorMark);
  serial.raw(line_of(X509_get0_serialNumber(predecessor)));
  serial.put(random_seed());
  const std::shared_ptr<ASN1_INTEGER> number(ASN1_INTEGER_new(), ASN1_INTEGER_free);
  NDB_CHECK(ASN1_STRING_set(number.get(), serial.data(), static_cast<int>(serial.size())) == 1);
  NDB_CHECK(X509_set_serialNumber(successor, number.get()) == 1);
}

bool has_line_of(X509_CRL* list, X509* certificate) {
  const ASN1_INTEGER* serial = X509_get0_serialNumber(certificate);
  if (!is_of_successor(serial)) return false;
  if (X509_NAME_cmp(X509_CRL_get_issuer(list), X509_get_issuer_name(certificate)) != 0) return false;
  const std::string line = line_of(serial);
  const auto* entries = X509_CRL_get_REVOKED(list);
  for (int i = 0; i < sk_X509_REVOKED_num(entries); i++) {
    if (line_of(X509_REVOKED_get0_serialNumber(sk_X509_REVOKED_value(entries, i))) == line) return true;
  }
  return false;
}

Certificate certificate_from_der(Bytes der) {
  const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
  Certificate certificate(d2i_X509(nullptr, &bytes, static_cast<long>(der.size())), X509_free);
  ERR_clear_error();
  return certificate;
}

bool Signer::key_fits() const {
  const bool fits = X509_check_private_key(authority.get(), key.get()) == 1;
  ERR_clear_error();
  return fits;
}

Result<Certificate> make_successor(Bytes der, const Signer& signer, const std::vector<RevocationList>& revoked,
                                   std::int64_t now_s) {
  const Certificate made = certificate_from_der(der);
  if (!made) return {Error::bad_message, "the certificate cannot be read"};
  if (Failure failure = check_renewable(made.get(), signer.authority.get(), revoked, now_s)) return failure;
  const env::Identity who = identity_of(made.get());
  continue_line(made.get(), made.get());
  set_term(made.get(), now_s, std::max(now_s + who.lifetime_s, who.expires_s), signer.authority.get());
  if (X509_sign(made.get(), signer.key.get(), nullptr) > 0) return made;  // with the key's usual digest
  ERR_clear_error();
  return {Error::tls_failed, "the authority's key cannot sign"};
}

Result<Certificate> read_successor(std::string_view pem, X509* predecessor, X509* authority, std::int64_t now_s) {
  if (pem.size() > kSuccessorBytesMax)
    return {Error::bad_message, fmt::format("the new certificate has more than {} bytes", kSuccessorBytesMax)};
  const std::vector<Certificate> all = certificates_in(pem);
  if (all.size() != 1) return {Error::bad_message, "the new certificate cannot be read"};
  X509* successor = all.front().get();
  if (!has_signed(authority, successor) || !is_successor_of(predecessor, successor))
    return {Error::bad_message, "the new certificate is no successor of the present one"};
  if (!is_valid_at(successor, now_s))
    return {Error::tls_failed, "the new certificate is not valid now; check the clocks"};
  return all.front();
}

}  // namespace ndb::os
