#include "os/credentials.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/stat.h>

#include <utility>

#include "os/certificate.h"
#include "os/files.h"

namespace ndb::os {

namespace {

std::shared_ptr<Credentials> find_credentials(const std::string& subdirectory, std::initializer_list<const char*> names,
                                              NodeId node = 0) {
  for (const std::string& entry : Credentials::search_path()) {
    for (const std::string& directory : {entry + subdirectory, entry}) {
      for (const char* name : names) {
        if (exists(directory + name + kCertificateSuffix)) return std::make_shared<Credentials>(directory, name, node);
      }
    }
  }
  return nullptr;
}

// A host may have one list of revocations for all its servers, above their own directories.
std::vector<std::string> places_of_revocations(const std::string& directory, NodeId node) {
  const std::string own = fmt::format("/node-{}", node);
  if (!directory.ends_with(own)) return {directory};
  return {directory, directory.substr(0, directory.size() - own.size())};
}

Result<std::vector<RevocationList>> read_all_revoked(const std::string& directory, NodeId node) {
  std::vector<RevocationList> all;
  for (const std::string& place : places_of_revocations(directory, node)) {
    const auto lists = read_revoked(place);
    if (!lists) return lists.failure();
    all.insert(all.end(), lists->begin(), lists->end());
  }
  return all;
}

std::shared_ptr<Credentials>& process_credentials() {
  static std::shared_ptr<Credentials> credentials = find_credentials("", {kClientFile});
  return credentials;
}

}  // namespace

std::shared_ptr<Credentials> Credentials::of_process() { return process_credentials(); }

std::shared_ptr<Credentials> Credentials::for_server(NodeId id, bool management) {
  return process_credentials() = find_credentials(fmt::format("/node-{}", id),
                                                  {kNodeFile, management ? kManagementFile : kDataNodeFile}, id);
}

std::shared_ptr<Credentials> Credentials::use(const std::string& directory, const std::string& name) {
  return process_credentials() = std::make_shared<Credentials>(directory, name);
}

std::vector<std::string> Credentials::search_path() {
  const char *given = std::getenv(kSearchPathVariable), *home = std::getenv("HOME");
  const std::string path = given != nullptr ? given : home != nullptr ? std::string(home) + "/ndb-tls" : "";
  std::vector<std::string> entries;
  for (const std::string_view entry : split_words(path, ":")) entries.emplace_back(entry);
  return entries;
}

std::shared_ptr<const Credentials::Loaded> Credentials::current() {
  const std::lock_guard lock(mutex_);
  if (loaded_ && monotonic_now() < next_look_) return loaded_;
  next_look_ = monotonic_now() + kSecond / 2;
  std::string stamps;
  std::vector<std::string> paths{stem_ + kCertificateSuffix, stem_ + kKeySuffix,
                                 directory_ + kAuthorityFile + kCertificateSuffix};
  for (const std::string& place : places_of_revocations(directory_, node_)) paths.push_back(place + kRevokedFile);
  for (const std::string& path : paths) {
    if (struct stat s{}; ::stat(path.c_str(), &s) == 0)
      stamps += fmt::format("{} {} {} {},", s.st_ino, s.st_size, s.st_ctim.tv_sec, s.st_ctim.tv_nsec);
  }
  if (std::exchange(stamps_, stamps) == stamps && loaded_) return loaded_;
  auto next = loaded_ ? std::make_shared<Loaded>(*loaded_) : std::make_shared<Loaded>();
  next->trouble = load(next.get());
  return loaded_ = next;
}

static bool includes(X509_CRL* list, X509_CRL* other) {
  const auto* entries = X509_CRL_get_REVOKED(other);
  for (int i = 0; i < sk_X509_REVOKED_num(entries); i++) {
    const ASN1_INTEGER* serial = X509_REVOKED_get0_serialNumber(sk_X509_REVOKED_value(entries, i));
    if (X509_CRL_get0_by_serial(list, nullptr, serial) != 1) return false;
  }
  return true;
}

// From the holder's certificate up to one that the judge trusts. Empty: there is no such chain.
static std::vector<Certificate> trusted_chain(SSL_CTX* judge, SSL_CTX* holder) {
  STACK_OF(X509)* issuers = nullptr;
  SSL_CTX_get0_chain_certs(holder, &issuers);
  const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> c(X509_STORE_CTX_new(), X509_STORE_CTX_free);
  X509_STORE_CTX_init(c.get(), SSL_CTX_get_cert_store(judge), SSL_CTX_get0_certificate(holder), issuers);
  X509_STORE_CTX_set_flags(c.get(), X509_V_FLAG_NO_CHECK_TIME);
  std::vector<Certificate> chain;
  const auto* found = X509_verify_cert(c.get()) == 1 ? X509_STORE_CTX_get0_chain(c.get()) : nullptr;
  for (int i = 0; i < sk_X509_num(found); i++) {
    X509_up_ref(sk_X509_value(found, i));
    chain.emplace_back(sk_X509_value(found, i), X509_free);
  }
  ERR_clear_error();
  return chain;
}

static bool trusts(SSL_CTX* judge, SSL_CTX* holder) { return !trusted_chain(judge, holder).empty(); }

static std::size_t count_entries(const std::vector<RevocationList>& lists) {
  std::size_t count = 0;
  for (const RevocationList& list : lists)
    count += static_cast<std::size_t>(std::max(0, sk_X509_REVOKED_num(X509_CRL_get_REVOKED(list.get()))));
  return count;
}

// A running server keeps its links, so nobody would notice new files that lock out everyone else.
Failure Credentials::check_successor(const Loaded& old, ssl_ctx_st* context, const env::Identity& own) const {
  if (old.own.role != env::Role::node || !old.context) return {};
  const std::string file = "'" + stem_ + kCertificateSuffix + "'";
  if (own.role != env::Role::node || (own.node != 0 && own.node != node_))
    return {Error::tls_failed, fmt::format("{} is not one for node {}", file, node_)};
  if (trusts(context, context) && (trusts(old.context.get(), context) || trusts(context, old.context.get()))) return {};
  return {Error::tls_failed, file + " and its authority are not both this cluster's; trust a new authority first"};
}

Failure Credentials::load(Loaded* into) const {
  const auto revoked = read_all_revoked(directory_, node_);
  if (!revoked) return revoked.failure();
  // No revocation is ever taken back, so a file that lacks one is the wrong file.
  std::vector<RevocationList> kept = into->revoked;
  std::erase_if(kept, [&](const RevocationList& old) {
    return std::ranges::any_of(*revoked, [&](const RevocationList& list) { return includes(list.get(), old.get()); });
  });
  into->revoked = kept;
  into->revoked.insert(into->revoked.end(), revoked->begin(), revoked->end());
  into->revocations = count_entries(into->revoked);
  const auto chain = read_certificates(stem_ + kCertificateSuffix);
  const auto key = chain ? read_private_key(stem_ + kKeySuffix) : chain.failure();
  if (!key) return key.failure();
  const std::string authority = directory_ + kAuthorityFile + kCertificateSuffix;
  const auto trusted =
      exists(authority) || chain->size() == 1 ? read_certificates(authority) : std::vector{chain->back()};
  if (!trusted) return trusted.failure();
  const std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  SSL_CTX* c = context.get();
  if (SSL_CTX_use_cert_and_key(c, chain->front().get(), key->get(), nullptr, 1) != 1)
    return {Error::tls_failed, fmt::format("'{}{}' is not the key of its certificate", stem_, kKeySuffix)};
  for (const Certificate& issuer : std::span(*chain).subspan(1)) {
    if (X509_self_signed(issuer.get(), 0) != 1) SSL_CTX_add1_chain_cert(c, issuer.get());
  }
  for (const Certificate& anchor : *trusted) X509_STORE_add_cert(SSL_CTX_get_cert_store(c), anchor.get());
  X509_STORE_set_flags(SSL_CTX_get_cert_store(c), X509_V_FLAG_PARTIAL_CHAIN);
  SSL_CTX_set_min_proto_version(c, TLS1_3_VERSION);
  SSL_CTX_set_ciphersuites(c, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256");
  SSL_CTX_set1_groups_list(c, "X25519:P-256");
  SSL_CTX_set_num_tickets(c, 0);  // each connection shows a certificate, and nothing can be replayed
  SSL_CTX_set_mode(c, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  const env::Identity own = identity_of(chain->front().get());
  if (Failure f = node_ != 0 ? check_successor(*into, c, own) : Failure{}) return f;
  into->context = context;
  into->own = own;
  into->authorities = trusted_chain(c, c);
  if (!into->authorities.empty()) into->authorities.erase(into->authorities.begin());
  into->addresses = hosts_of(chain->front().get()).addresses;
  for (const RevocationList& list : kept) {
    const auto issued = [&](const Certificate& a) {
      return X509_CRL_verify(list.get(), X509_get0_pubkey(a.get())) == 1;
    };
    if (std::ranges::none_of(*trusted, issued) && std::ranges::none_of(*chain, issued)) continue;
    return {Error::tls_failed,
            fmt::format("'{}{}' {}; earlier revocations hold only until this process ends", directory_, kRevokedFile,
                        revoked->empty() ? "is missing" : "lacks certificates")};
  }
  return {};
}

}  // namespace ndb::os
