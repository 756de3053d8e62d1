#include "issuer.h"

#include "os/credentials.h"
#include "os/files.h"
#include "os/successor.h"

namespace ndb::mgmd {

namespace {

std::string authority_key_path() {
  return os::Credentials::of_process()->directory() + os::kAuthorityFile + os::kKeySuffix;
}

// The key is read for each use, so that the operator can give it and take it back while the server runs.
Result<os::Signer> read_signer(const os::Credentials::Loaded& loaded) {
  const std::string path = authority_key_path();
  const auto key = os::read_private_key(path);
  if (!key) return key.failure();
  if (!loaded.authorities.empty()) {
    const os::Signer signer{loaded.authorities.front(), *key};
    if (signer.key_fits()) return signer;
  }
  return {Error::tls_failed, fmt::format("'{}' is not the key of this server's authority", path)};
}

// NDB's ndb_sign_keys leaves such a key beside the certificates. Nobody has meant it for the server.
bool has_passphrase(const std::string& key_path) {
  constexpr std::size_t kKeyBytesMax = std::size_t{64} << 10;
  const auto text = os::read_file(key_path, kKeyBytesMax);
  return text && text->contains("ENCRYPTED");
}

}  // namespace

mgmt::Issuer::State FileIssuer::state() {
  const auto loaded = os::Credentials::of_process()->current();
  State state;
  for (const os::Certificate& certificate : loaded->authorities) {
    const env::Identity authority = os::identity_of(certificate.get());
    if (state.expires_s != 0 && state.expires_s <= authority.expires_s) continue;
    state.authority = authority.name.empty() ? "authority" : authority.name;
    state.expires_s = authority.expires_s;
  }
  if (!os::exists(authority_key_path())) return state;
  const Failure trouble = read_signer(*loaded).failure();
  if (trouble && has_passphrase(authority_key_path())) return state;
  state.has_key = true;
  state.trouble = trouble;
  return state;
}

bool FileIssuer::is_revoked(Bytes certificate) {
  const os::Certificate parsed = os::certificate_from_der(certificate);
  return !parsed || os::is_revoked(os::Credentials::of_process()->current()->revoked, parsed.get());
}

Result<std::string> FileIssuer::renew(Bytes certificate) {
  const auto loaded = os::Credentials::of_process()->current();
  const auto signer = read_signer(*loaded);
  if (!signer) return signer.failure();
  const auto successor = os::make_successor(certificate, *signer, loaded->revoked, os::unix_now_ns() / kSecond);
  if (!successor) return successor.failure();
  return os::pem_of(*successor);
}

}  // namespace ndb::mgmd
