#include "authority.h"

#include <openssl/ec.h>
#include <sys/stat.h>

#include "base/check.h"
#include "env/limits.h"
#include "os/successor.h"
#include "os/waiting.h"

namespace ndb::cert {

using namespace os;

namespace {

constexpr const char* kIssued = "/.issued";
// The other messages of a handshake, and the headers of their records, take about 500 bytes.
constexpr std::size_t kCertificateBytesMax = limits::kHandshakeBytesMax - 576;

Result<PrivateKey> make_key(const std::string& path) {
  const PrivateKey key(EVP_EC_gen("P-256"), EVP_PKEY_free);
  const Failure f = write_file_atomically(path, pem_of(key), 0600);
  return f ? Result<PrivateKey>(f) : key;
}

// Commands take a moment each, so one waits for the other.
Result<Fd> lock_authority(const std::string& directory) {
  constexpr Time kPatience = 60 * kSecond;
  const Time deadline = monotonic_now() + kPatience;
  for (const Waiting waiting("for another command on '" + directory + "'");; Waiting::sleep(20 * kMillisecond)) {
    auto lock = lock_file(directory + "/.lock");
    if (lock.error() != Error::in_use || monotonic_now() > deadline) return lock;
  }
}

// Of the subject, as os::identity_of() reads them.
std::vector<std::string> attributes(const env::Identity& who) {
  std::vector<std::string> all;
  if (who.role != env::Role::none) all.push_back(fmt::format("role={}", env::kRoles[static_cast<int>(who.role)]));
  if (who.node != 0) all.push_back(fmt::format("node={}", who.node));
  for (std::size_t right = 0; right < who.tables.size(); right++) {
    for (const std::string& table : who.tables[right]) all.push_back(fmt::format("{}={}", env::kRights[right], table));
  }
  if (who.qualified) all.emplace_back(env::kQualifiedNames);
  if (who.lacks_passwords) all.emplace_back(env::kNoPasswords);
  return all;
}

}  // namespace

// Without a certificate of its own yet, the authority signs that.
Certificate Authority::sign(const Holder& holder, EVP_PKEY* key, std::int64_t lifetime_s) const {
  const Certificate made(X509_new(), X509_free);
  X509 *c = made.get(), *issuer = certificate_ ? certificate_.get() : c;
  X509_set_version(c, X509_VERSION_3);
  ASN1_INTEGER_set_uint64(X509_get_serialNumber(c), random_seed() >> 1);
  if (holder.certificate) continue_line(holder.certificate.get(), c);
  const std::int64_t now_s = unix_now_ns() / kSecond;
  set_term(c, now_s, now_s + lifetime_s, issuer);
  X509_set_pubkey(c, key);
  const auto name = [&](int kind, const std::string& text) {
    X509_NAME_add_entry_by_NID(X509_get_subject_name(c), kind, V_ASN1_UTF8STRING,
                               reinterpret_cast<const unsigned char*>(text.c_str()), -1, -1, 0);
  };
  name(NID_commonName, holder.identity.name);
  for (const std::string& attribute : attributes(holder.identity)) name(NID_organizationalUnitName, attribute);
  X509_set_issuer_name(c, X509_get_subject_name(issuer));
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, c, nullptr, nullptr, 0);
  const auto extend = [&](int kind, const std::string& value) {
    const std::shared_ptr<X509_EXTENSION> e(X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str()),
                                            X509_EXTENSION_free);
    NDB_CHECK(e && X509_add_ext(c, e.get(), -1) == 1);
  };
  extend(NID_basic_constraints, issuer == c ? "critical,CA:TRUE,pathlen:0" : "critical,CA:FALSE");
  extend(NID_key_usage, issuer == c ? "critical,keyCertSign,cRLSign" : "critical,digitalSignature");
  extend(NID_subject_key_identifier, "hash");
  if (issuer != c) extend(NID_authority_key_identifier, "keyid");
  if (issuer != c)
    extend(NID_ext_key_usage, holder.identity.role == env::Role::node ? "serverAuth,clientAuth" : "clientAuth");
  std::string hosts;
  for (const std::string& host : holder.hosts.names) hosts += ",DNS:" + host;
  for (const std::string& address : holder.hosts.addresses) hosts += ",IP:" + address;
  if (!hosts.empty()) extend(NID_subject_alt_name, hosts.substr(1));
  NDB_CHECK(X509_sign(c, key_.get(), EVP_sha256()) > 0);
  return made;
}

// Measures a certificate that is not kept. An authority that has not signed itself is sent along.
Failure Authority::check_size(const Holder& holder) const {
  const PrivateKey key(EVP_EC_gen("P-256"), EVP_PKEY_free);
  auto bytes = static_cast<std::size_t>(i2d_X509(sign(holder, key.get(), 1).get(), nullptr));
  if (X509_self_signed(certificate_.get(), 0) != 1)
    bytes += static_cast<std::size_t>(i2d_X509(certificate_.get(), nullptr));
  if (bytes <= kCertificateBytesMax) return {};
  return {Error::illegal_change,
          fmt::format("a certificate for '{}' takes {} bytes, and servers accept at most {}; name fewer {}",
                      holder.identity.name, bytes, kCertificateBytesMax,
                      holder.identity.role == env::Role::node ? "hosts" : "tables, or use patterns such as 'shop_*'")};
}

Result<bool> Authority::create(const std::string& cluster, std::int64_t lifetime_s) {
  const std::string stem = directory_ + kAuthorityFile;
  if (Failure f = make_directories(directory_)) return f;
  const auto lock = lock_authority(directory_);
  if (!lock) return lock.failure();
  const std::string name = (cluster.empty() ? "ndb" : cluster) + " authority";
  if (exists(stem + kCertificateSuffix)) {
    const auto chain = read_certificates(stem + kCertificateSuffix);
    if (!chain) return chain.failure();
    const std::string present = identity_of(chain->front().get()).name;
    if (cluster.empty() || present == name) return false;
    return {Error::illegal_change,
            fmt::format("'{}' holds '{}', not '{}'; give --dir another directory", directory_, present, name)};
  }
  const auto key = make_key(stem + kKeySuffix);
  if (!key) return key.failure();
  key_ = *key;
  Holder self;
  self.identity.name = name;
  const Failure f = write_file_atomically(stem + kCertificateSuffix, pem_of(sign(self, key_.get(), lifetime_s)));
  return f ? Result<bool>(f) : true;
}

Failure Authority::open() {
  const std::string stem = directory_ + kAuthorityFile;
  if (!exists(stem + kCertificateSuffix))
    return {Error::tls_failed, "'" + directory_ + "' has no certificate authority; 'ndb-cert init' creates one"};
  auto lock = lock_authority(directory_);
  const auto chain = lock ? read_certificates(stem + kCertificateSuffix) : lock.failure();
  const auto key = chain ? read_private_key(stem + kKeySuffix) : chain.failure();
  const auto revoked = key ? read_revoked(directory_) : key.failure();
  if (!revoked) return revoked.failure();
  lock_ = std::move(*lock);
  certificate_ = chain->front();
  for (const Certificate& c : *chain) trusted_ += pem_of(c);
  key_ = *key;
  revoked_ = revoked->empty() ? nullptr : revoked->front();
  return make_directories(directory_ + kIssued);
}

std::vector<Holder> Authority::holders() const {
  std::vector<Holder> all;
  const auto names = list_directory(directory_);
  for (const std::string& name : names.value_or()) {
    for (const char* file : {kNodeFile, kClientFile}) {
      const auto chain = read_certificates(directory_ + "/" + name + file + kCertificateSuffix);
      X509* c = chain ? chain->front().get() : nullptr;
      // Only what this authority has signed may be renewed.
      if (c != nullptr && X509_verify(c, key_.get()) == 1)
        all.push_back({identity_of(c), hosts_of(c), is_revoked({revoked_}, c), chain->front()});
    }
  }
  return all;
}

Failure Authority::issue(const Holder& holder, std::int64_t lifetime_s, bool new_key) {
  const std::string folder = directory_ + "/" + holder.identity.name;
  const std::string stem = folder + (holder.identity.role == env::Role::node ? kNodeFile : kClientFile);
  ::mkdir(folder.c_str(), 0700);
  const auto key = new_key ? make_key(stem + kKeySuffix) : read_private_key(stem + kKeySuffix);
  if (!key) return key.failure();
  const Certificate made = sign(holder, key->get(), lifetime_s);
  Failure f = write_file_atomically(directory_ + kIssued + "/" + identity_of(made.get()).serial, pem_of(made));
  if (!f) f = write_file_atomically(folder + kAuthorityFile + kCertificateSuffix, trusted_);
  if (!f && revoked_) f = write_file_atomically(folder + kRevokedFile, pem_of(revoked_));
  return f ? f : write_file_atomically(stem + kCertificateSuffix, pem_of(made) + pem_of(certificate_));
}

Result<bool> Authority::grant(Holder wanted, std::int64_t lifetime_s) {
  bool new_key = true;
  for (const Holder& h : holders()) {
    if (h.identity.name != wanted.identity.name || h.revoked) continue;
    wanted.identity.qualified = h.identity.qualified;  // a repeated command does not give its names another meaning
    wanted.identity.lacks_passwords = h.identity.lacks_passwords;
    if (attributes(h.identity) != attributes(wanted.identity))
      return {Error::illegal_change, "'" + h.identity.name + "' has a certificate with other rights; revoke it first"};
    if (h.hosts != wanted.hosts && h.identity.role != env::Role::node)
      return {Error::illegal_change, "'" + h.identity.name + "' has a certificate for other hosts; revoke it first"};
    if (h.hosts == wanted.hosts && h.identity.expires_s > unix_now_ns() / kSecond) return false;
    new_key = false;
  }
  if (Failure f = check_size(wanted)) return f;
  const Failure f = issue(wanted, lifetime_s, new_key);
  return f ? Result<bool>(f) : true;
}

// Also the certificates that renewals have replaced. Those that a server has renewed are in their lines.
Result<bool> Authority::revoke(const std::string& name) {
  if (!revoked_) revoked_.reset(X509_CRL_new(), X509_CRL_free);
  X509_CRL* list = revoked_.get();
  X509_CRL_set_issuer_name(list, X509_get_subject_name(certificate_.get()));
  const std::shared_ptr<ASN1_TIME> now(X509_gmtime_adj(nullptr, 0), ASN1_TIME_free);
  bool known = false, changed = false;
  const auto serials = list_directory(directory_ + kIssued);
  for (const std::string& serial : serials.value_or()) {
    if (serial.find('.') != std::string::npos) continue;  // left by an interrupted issue()
    const auto issued = read_certificates(directory_ + kIssued + "/" + serial);
    if (!issued) return issued.failure();
    if (identity_of(issued->front().get()).name != name) continue;
    known = true;
    if (X509_CRL_get0_by_cert(list, nullptr, issued->front().get()) == 1) continue;
    X509_REVOKED* entry = X509_REVOKED_new();
    X509_REVOKED_set_serialNumber(entry, X509_get_serialNumber(issued->front().get()));
    X509_REVOKED_set_revocationDate(entry, now.get());
    changed = X509_CRL_add0_revoked(list, entry) == 1;
  }
  if (!known) return {Error::tls_failed, "no certificate was issued to '" + name + "'"};
  if (changed) {
    X509_CRL_sort(list);  // a search would do so later, and the signature covers the order
    X509_CRL_set1_lastUpdate(list, now.get());
    NDB_CHECK(X509_CRL_sign(list, key_.get(), EVP_sha256()) > 0);
  }
  Failure f = write_file_atomically(directory_ + kRevokedFile, pem_of(revoked_));
  for (const Holder& h : holders()) {
    if (!f) f = write_file_atomically(directory_ + "/" + h.identity.name + kRevokedFile, pem_of(revoked_));
  }
  return f ? Result<bool>(f) : changed;
}

}  // namespace ndb::cert
