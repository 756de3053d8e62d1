// What happens to a block of a backup on its way to a file and back: compression (zstd) and encryption (AES-256-GCM).
//
// Data nodes need no secret to encrypt. The operator's tool derives a pair of keys from the passphrase (scrypt, X25519)
// and gives the cluster the public one, the *recipient*. Each file has its own key, made from a random pair that is
// forgotten and from the recipient (X25519, HKDF-SHA256). Only the passphrase gives it back.
#pragma once
#include <memory>
#include <string>

#include "base/bytes.h"
#include "base/errors.h"
#include "env/limits.h"

namespace ndb::feed {

// Salt and public key. A new salt is drawn each time.
inline constexpr std::size_t kSaltBytes = 16, kKeyBytes = 32;
inline constexpr std::size_t kRecipientBytes = limits::kRecipientBytes;
static_assert(kRecipientBytes == kSaltBytes + kKeyBytes);
Result<std::string> recipient_of(Bytes passphrase);

inline constexpr std::uint8_t kCompressed = 1, kEncrypted = 2;  // of a block

struct SealOptions {
  bool compress = true;
  std::string recipient;  // empty = not encrypted
};

class Sealer {
 public:
  explicit Sealer(const SealOptions& options);
  ~Sealer();
  // What an Opener needs, besides the passphrase; empty without encryption. Nothing secret.
  Bytes envelope() const { return envelope_; }
  // `about` is authenticated with the block. Sets *flags. Valid until the next call.
  Bytes seal(std::uint32_t number, Bytes about, Bytes plain, std::uint8_t* flags);

 private:
  struct Free {
    void operator()(void* context) const;
  };
  const bool compress_;
  std::string envelope_;
  std::string key_;  // of the file; empty = not encrypted
  std::unique_ptr<void, Free> zstd_;
  Writer packed_, sealed_;
};

class Opener {
 public:
  // bad_definition: encrypted and no passphrase, or a wrong one; bad_message: the envelope is damaged.
  Failure open(Bytes envelope, Bytes passphrase);
  // The plain bytes, as many as expected, or bad_message. Valid until the next call.
  Result<Bytes> unseal(std::uint32_t number, Bytes about, std::uint8_t flags, std::size_t plain_bytes, Bytes sealed);

 private:
  std::string key_;
  Writer packed_, plain_;
};

// Of Opener::open(), even if callers have put a file's name before its sentence.
bool is_wrong_passphrase(const Failure& failure);

}  // namespace ndb::feed
