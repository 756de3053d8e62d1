#include "feed/seal.h"

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <openssl/params.h>
#include <openssl/rand.h>
#include <zstd.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include <map>

#include "base/text.h"

namespace ndb::feed {

namespace {

constexpr const char* kWrongPassphrase = "the passphrase is wrong";

constexpr std::size_t kTagBytes = 16;
constexpr std::size_t kNonceBytes = 12;
constexpr std::uint64_t kScryptN = 1u << 15, kScryptR = 8, kScryptP = 1;  // 32 MiB, about 0.1 s
constexpr std::size_t kScryptMemory = std::size_t{64} << 20;
constexpr int kLevel = 1;  // of zstd: some 500 MB/s

template <auto free>
struct Deleter {
  template <class T>
  void operator()(T* p) const {
    free(p);
  }
};
using PrivateKey = std::unique_ptr<EVP_PKEY, Deleter<EVP_PKEY_free>>;
using KeyContext = std::unique_ptr<EVP_PKEY_CTX, Deleter<EVP_PKEY_CTX_free>>;
using Cipher = std::unique_ptr<EVP_CIPHER_CTX, Deleter<EVP_CIPHER_CTX_free>>;

const unsigned char* uc(const char* p) { return reinterpret_cast<const unsigned char*>(p); }
unsigned char* uc(char* p) { return reinterpret_cast<unsigned char*>(p); }

std::string public_key(const PrivateKey& key) {
  std::string bytes(kKeyBytes, '\0');
  std::size_t n = bytes.size();
  NDB_CHECK(EVP_PKEY_get_raw_public_key(key.get(), uc(bytes.data()), &n) == 1 && n == kKeyBytes);
  return bytes;
}

PrivateKey key_of_passphrase(Bytes passphrase, Bytes salt) {
  char secret[kKeyBytes];
  if (EVP_PBE_scrypt(passphrase.data(), passphrase.size(), uc(salt.data()), salt.size(), kScryptN, kScryptR, kScryptP,
                     kScryptMemory, uc(secret), sizeof secret) != 1) {
    return {};
  }
  PrivateKey key(EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nullptr, uc(secret), sizeof secret));
  OPENSSL_cleanse(secret, sizeof secret);
  return key;
}

// The key of a file, from one private and one public key: the same for both pairs. Empty: the public key is no good.
std::string shared_key(const PrivateKey& own, Bytes other, Bytes recipient, Bytes once) {
  const PrivateKey peer(EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, nullptr, uc(other.data()), other.size()));
  const KeyContext derive(EVP_PKEY_CTX_new(own.get(), nullptr));
  char secret[kKeyBytes];
  std::size_t n = sizeof secret;
  if (!peer || EVP_PKEY_derive_init(derive.get()) != 1 || EVP_PKEY_derive_set_peer(derive.get(), peer.get()) != 1 ||
      EVP_PKEY_derive(derive.get(), uc(secret), &n) != 1) {
    return {};
  }
  std::string salt(once);
  salt += recipient;
  static char digest[] = "SHA256", info[] = "ndb backup 1";
  const std::unique_ptr<EVP_KDF, Deleter<EVP_KDF_free>> kdf(EVP_KDF_fetch(nullptr, "HKDF", nullptr));
  const std::unique_ptr<EVP_KDF_CTX, Deleter<EVP_KDF_CTX_free>> context(EVP_KDF_CTX_new(kdf.get()));
  const OSSL_PARAM parameters[] = {OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest, 0),
                                   OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, secret, sizeof secret),
                                   OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_SALT, salt.data(), salt.size()),
                                   OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_INFO, info, sizeof info - 1),
                                   OSSL_PARAM_construct_end()};
  std::string key(kKeyBytes, '\0');
  NDB_CHECK(EVP_KDF_derive(context.get(), uc(key.data()), key.size(), parameters) == 1);
  OPENSSL_cleanse(secret, sizeof secret);
  return key;
}

// Each block of a file has its number once, so no nonce is used twice with one key.
struct Nonce {
  explicit Nonce(std::uint32_t number) { save(bytes, number); }
  char bytes[kNonceBytes] = {};
};

}  // namespace

Result<std::string> recipient_of(Bytes passphrase) {
  if (passphrase.empty()) return Failure{Error::bad_definition, "the passphrase is empty"};
  std::string salt(kSaltBytes, '\0');
  if (RAND_bytes(uc(salt.data()), kSaltBytes) != 1)
    return Failure{Error::os_failed, "the system has no random numbers"};
  const PrivateKey key = key_of_passphrase(passphrase, salt);
  if (!key) return Failure{Error::os_failed, "too little memory to derive a key from the passphrase"};
  return salt + public_key(key);
}

// ---- to the file

void Sealer::Free::operator()(void* context) const { ZSTD_freeCCtx(static_cast<ZSTD_CCtx*>(context)); }

Sealer::Sealer(const SealOptions& options) : compress_(options.compress) {
  if (compress_) zstd_.reset(ZSTD_createCCtx());
  if (options.recipient.empty()) return;
  NDB_CHECK(options.recipient.size() == kRecipientBytes);
  const PrivateKey once(EVP_PKEY_Q_keygen(nullptr, nullptr, "X25519"));
  NDB_CHECK(once != nullptr);
  const std::string mine = public_key(once);
  envelope_ = options.recipient + mine;
  const Bytes recipient = Bytes(options.recipient).substr(kSaltBytes);
  key_ = shared_key(once, recipient, recipient, mine);
  NDB_CHECK(!key_.empty());
}

Sealer::~Sealer() { OPENSSL_cleanse(key_.data(), key_.size()); }

Bytes Sealer::seal(std::uint32_t number, Bytes about, Bytes plain, std::uint8_t* flags) {
  *flags = 0;
  Bytes bytes = plain;
  if (compress_ && !plain.empty()) {
    packed_.clear();
    char* to = packed_.extend(ZSTD_compressBound(plain.size()));
    const std::size_t n =
        ZSTD_compressCCtx(static_cast<ZSTD_CCtx*>(zstd_.get()), to, packed_.size(), plain.data(), plain.size(), kLevel);
    if (ZSTD_isError(n) == 0 && n < plain.size()) {
      packed_.truncate(n);
      bytes = packed_.view();
      *flags |= kCompressed;
    }
  }
  if (key_.empty()) return bytes;
  *flags |= kEncrypted;
  sealed_.clear();
  char* to = sealed_.extend(bytes.size() + kTagBytes);
  const Nonce nonce(number);
  const Cipher c(EVP_CIPHER_CTX_new());
  int n = 0;
  const char kind = static_cast<char>(*flags);
  const bool ok = EVP_EncryptInit_ex2(c.get(), EVP_aes_256_gcm(), uc(key_.data()), uc(nonce.bytes), nullptr) == 1 &&
                  EVP_EncryptUpdate(c.get(), nullptr, &n, uc(&kind), 1) == 1 &&
                  EVP_EncryptUpdate(c.get(), nullptr, &n, uc(about.data()), static_cast<int>(about.size())) == 1 &&
                  EVP_EncryptUpdate(c.get(), uc(to), &n, uc(bytes.data()), static_cast<int>(bytes.size())) == 1 &&
                  EVP_EncryptFinal_ex(c.get(), uc(to) + n, &n) == 1 &&
                  EVP_CIPHER_CTX_ctrl(c.get(), EVP_CTRL_AEAD_GET_TAG, kTagBytes, to + bytes.size()) == 1;
  NDB_CHECK(ok);
  return sealed_.view();
}

// ---- from the file

Failure Opener::open(Bytes envelope, Bytes passphrase) {
  key_.clear();
  if (envelope.empty()) return {};
  if (envelope.size() != kRecipientBytes + kKeyBytes) return {Error::bad_message, "its key is damaged"};
  if (passphrase.empty()) return {Error::bad_definition, "it is encrypted: give its passphrase with --password-file"};
  const Bytes recipient = envelope.substr(kSaltBytes, kKeyBytes), once = envelope.substr(kRecipientBytes);
  // An archive has thousands of files with one salt, and deriving the key takes 0.1 s.
  thread_local std::map<std::string, PrivateKey> derived;
  const Bytes salt = envelope.substr(0, kSaltBytes);
  std::vector<Bytes> candidates = split_words(passphrase, "\r\n");  // encrypted nodes may differ in their passwords
  candidates.push_back(passphrase);
  for (const Bytes candidate : candidates) {
    PrivateKey& own = derived[std::string(salt).append(candidate)];
    if (!own) own = key_of_passphrase(candidate, salt);
    if (!own) return {Error::os_failed, "too little memory to derive a key from the passphrase"};
    if (public_key(own) != recipient) continue;
    key_ = shared_key(own, once, recipient, once);
    return key_.empty() ? Failure{Error::bad_message, "its key is damaged"} : Failure{};
  }
  return {Error::bad_definition, kWrongPassphrase};
}

bool is_wrong_passphrase(const Failure& failure) { return failure.text.ends_with(kWrongPassphrase); }

Result<Bytes> Opener::unseal(std::uint32_t number, Bytes about, std::uint8_t flags, std::size_t plain_bytes,
                             Bytes sealed) {
  const Failure damaged{Error::bad_message, "its content is damaged"};
  if ((flags & kEncrypted) != 0) {
    if (key_.empty() || sealed.size() < kTagBytes) return damaged;
    const Bytes body = sealed.substr(0, sealed.size() - kTagBytes);
    std::string tag(sealed.substr(body.size()));
    packed_.clear();
    char* to = packed_.extend(body.size() + kTagBytes);
    const Nonce nonce(number);
    const Cipher c(EVP_CIPHER_CTX_new());
    int n = 0;
    const char kind = static_cast<char>(flags);
    const bool ok = EVP_DecryptInit_ex2(c.get(), EVP_aes_256_gcm(), uc(key_.data()), uc(nonce.bytes), nullptr) == 1 &&
                    EVP_DecryptUpdate(c.get(), nullptr, &n, uc(&kind), 1) == 1 &&
                    EVP_DecryptUpdate(c.get(), nullptr, &n, uc(about.data()), static_cast<int>(about.size())) == 1 &&
                    EVP_DecryptUpdate(c.get(), uc(to), &n, uc(body.data()), static_cast<int>(body.size())) == 1 &&
                    EVP_CIPHER_CTX_ctrl(c.get(), EVP_CTRL_AEAD_SET_TAG, kTagBytes, tag.data()) == 1 &&
                    EVP_DecryptFinal_ex(c.get(), uc(to) + n, &n) == 1;
    if (!ok) return damaged;
    packed_.truncate(body.size());
    sealed = packed_.view();
  }
  if ((flags & kCompressed) == 0) return sealed.size() == plain_bytes ? Result<Bytes>(sealed) : damaged;
  plain_.clear();
  char* to = plain_.extend(plain_bytes);
  const std::size_t n = ZSTD_decompress(to, plain_bytes, sealed.data(), sealed.size());
  return ZSTD_isError(n) == 0 && n == plain_bytes ? Result<Bytes>(plain_.view()) : damaged;
}

}  // namespace ndb::feed
