#include "os/certificate.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <sys/stat.h>

#include <ctime>

#include "base/check.h"
#include "env/limits.h"
#include "os/files.h"
#include "os/successor.h"

namespace ndb::os {

namespace {

constexpr std::int64_t kClockSlack_s = 3600;

template <class T>
using ReadPem = T* (*)(BIO*, T**, pem_password_cb*, void*);

template <class T>
std::vector<std::shared_ptr<T>> parse_pem(std::string_view text, ReadPem<T> read, void (*free)(T*)) {
  std::vector<std::shared_ptr<T>> all;
  if (text.empty()) return all;
  const std::shared_ptr<BIO> in(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_free);
  char no_passphrase[] = "";
  while (T* item = read(in.get(), nullptr, nullptr, no_passphrase)) all.emplace_back(item, free);
  ERR_clear_error();
  return all;
}

template <class Write>
std::string written_by(const Write& write) {
  const std::shared_ptr<BIO> out(BIO_new(BIO_s_mem()), BIO_free);
  NDB_CHECK(write(out.get()) == 1);
  char* text = nullptr;
  const auto bytes = static_cast<std::size_t>(BIO_get_mem_data(out.get(), &text));
  return {text, bytes};
}

template <class T>
Result<std::vector<std::shared_ptr<T>>> read_pem(const std::string& path, const char* what, ReadPem<T> read,
                                                 void (*free)(T*)) {
  auto text = read_file(path, std::size_t{16} << 20);
  if (!text) return text.failure();
  auto all = parse_pem(*text, read, free);
  OPENSSL_cleanse(text->data(), text->size());
  if (all.empty()) return {Error::tls_failed, fmt::format("'{}' holds no {}", path, what)};
  return all;
}

std::string text_of(const ASN1_STRING* s) {
  std::string text(reinterpret_cast<const char*>(ASN1_STRING_get0_data(s)),
                   static_cast<std::size_t>(ASN1_STRING_length(s)));
  std::ranges::replace_if(
      text, [](unsigned char c) { return c < ' '; }, '?');
  return text;
}

// "role=reader", "node=3", "read=orders"
void take_attribute(std::string_view text, env::Identity* who) {
  const std::string_view name = text.substr(0, text.find('=')),
                         value = text.substr(std::min(text.size(), name.size() + 1));
  const auto role = std::ranges::find(env::kRoles, value);
  if (name == "role" && role != std::end(env::kRoles)) who->role = static_cast<env::Role>(role - env::kRoles);
  if (text == env::kQualifiedNames) who->qualified = true;
  if (text == env::kNoPasswords) who->lacks_passwords = true;
  if (std::int64_t id = 0; name == "node")
    who->node = parse_number(value, &id) && id > 0 && id <= limits::kNodeIdMax ? static_cast<NodeId>(id) : UINT16_MAX;
  for (std::size_t right = 0; right < who->tables.size(); right++) {
    if (name == env::kRights[right]) who->tables[right].emplace_back(value);
  }
}

}  // namespace

Result<std::vector<Certificate>> read_certificates(const std::string& path) {
  return read_pem(path, "certificate", PEM_read_bio_X509, X509_free);
}

Result<PrivateKey> read_private_key(const std::string& path) {
  if (struct stat s{}; ::stat(path.c_str(), &s) == 0 && (s.st_mode & S_IROTH) != 0)
    return {Error::tls_failed, "every user can read '" + path + "'; give it mode 0600"};
  const auto keys = read_pem(path, "private key without a passphrase", PEM_read_bio_PrivateKey, EVP_PKEY_free);
  return keys ? Result<PrivateKey>(keys->front()) : keys.failure();
}

Result<std::vector<RevocationList>> read_revoked(const std::string& directory) {
  if (!exists(directory + kRevokedFile)) return std::vector<RevocationList>();
  return read_pem(directory + kRevokedFile, "revocation list", PEM_read_bio_X509_CRL, X509_CRL_free);
}

bool is_revoked(const std::vector<RevocationList>& lists, X509* certificate) {
  return std::ranges::any_of(lists, [&](const RevocationList& list) {
    if (!list) return false;
    // The search comes first: it sorts the list under a lock, and then other threads may walk through it.
    return X509_CRL_get0_by_cert(list.get(), nullptr, certificate) == 1 || has_line_of(list.get(), certificate);
  });
}

std::vector<Certificate> certificates_in(std::string_view pem) { return parse_pem(pem, PEM_read_bio_X509, X509_free); }

std::string pem_of(const Certificate& certificate) {
  return written_by([&](BIO* out) { return PEM_write_bio_X509(out, certificate.get()); });
}

std::string pem_of(const RevocationList& list) {
  return written_by([&](BIO* out) { return PEM_write_bio_X509_CRL(out, list.get()); });
}

std::string pem_of(const PrivateKey& key) {
  return written_by(
      [&](BIO* out) { return PEM_write_bio_PrivateKey(out, key.get(), nullptr, nullptr, 0, nullptr, nullptr); });
}

std::string der_of(X509* certificate) {
  return written_by([&](BIO* out) { return i2d_X509_bio(out, certificate); });
}

std::int64_t seconds_of(const ASN1_TIME* time) {
  std::tm parts{};
  ASN1_TIME_to_tm(time, &parts);
  return ::timegm(&parts);
}

void set_term(X509* certificate, std::int64_t now_s, std::int64_t expires_s, X509* issuer) {
  if (issuer != certificate) expires_s = std::min(expires_s, seconds_of(X509_get0_notAfter(issuer)));
  ASN1_TIME_set(X509_getm_notBefore(certificate), now_s - kClockSlack_s);
  ASN1_TIME_set(X509_getm_notAfter(certificate), expires_s);
}

env::Identity identity_of(X509* certificate) {
  env::Identity who;
  const X509_NAME* subject = X509_get_subject_name(certificate);
  for (int i = 0; i < X509_NAME_entry_count(subject); i++) {
    const X509_NAME_ENTRY* entry = X509_NAME_get_entry(subject, i);
    const int kind = OBJ_obj2nid(X509_NAME_ENTRY_get_object(entry));
    if (kind == NID_commonName) who.name = text_of(X509_NAME_ENTRY_get_data(entry));
    if (kind == NID_organizationalUnitName) take_attribute(text_of(X509_NAME_ENTRY_get_data(entry)), &who);
  }
  if (X509_NAME_entry_count(subject) == 1) {  // perhaps from NDB's ndb_sign_keys
    if (who.name.starts_with("NDB Data Node ") || who.name.starts_with("NDB Management Node "))
      who.role = env::Role::node;
    if (who.name.starts_with("NDB Node ")) who.role = env::Role::operator_;
  }
  const ASN1_INTEGER* serial = X509_get0_serialNumber(certificate);
  put_hex_digits({reinterpret_cast<const char*>(serial->data), static_cast<std::size_t>(serial->length)}, &who.serial);
  who.expires_s = seconds_of(X509_get0_notAfter(certificate));
  who.lifetime_s = who.expires_s - seconds_of(X509_get0_notBefore(certificate));
  if (who.lifetime_s > kClockSlack_s) who.lifetime_s -= kClockSlack_s;  // else another tool has issued it
  return who;
}

Hosts hosts_of(X509* certificate) {
  Hosts hosts;
  const std::shared_ptr<GENERAL_NAMES> all(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)),
      GENERAL_NAMES_free);
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); i++) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(all.get(), i);
    if (name->type == GEN_DNS) hosts.names.push_back(text_of(name->d.dNSName));
    if (name->type != GEN_IPADD || (name->d.ip->length != 4 && name->d.ip->length != 16)) continue;
    char text[INET6_ADDRSTRLEN];
    hosts.addresses.emplace_back(
        ::inet_ntop(name->d.ip->length == 4 ? AF_INET : AF_INET6, name->d.ip->data, text, sizeof text));
  }
  return hosts;
}

}  // namespace ndb::os
