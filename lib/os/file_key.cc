#include "os/file_key.h"

#include <openssl/evp.h>
#include <openssl/rand.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "base/check.h"
#include "base/hash.h"
#include "feed/seal.h"
#include "os/files.h"
#include "os/own_directory.h"

namespace ndb::os {

namespace {

constexpr std::size_t kXtsKeyBytes = 64, kFileKeyBytes = kXtsKeyBytes + 32, kGcmNonce = 12, kGcmTag = 16,
                      kAesBlock = 16;
constexpr const char* kHeritage = "NDB_INHERITED_SECRETS";  // the number of a file descriptor
constexpr Bytes kKeyMagic = "ndb file key 1\n";

struct Secrets {
  std::string password, directory, key;  // the last two: of the key that was opened last
  bool inherited = false;
} g_secrets;

unsigned char* raw(const char* p) { return reinterpret_cast<unsigned char*>(const_cast<char*>(p)); }
std::shared_ptr<EVP_CIPHER_CTX> cipher(const EVP_CIPHER* kind, const char* key, const char* nonce, bool encrypts) {
  std::shared_ptr<EVP_CIPHER_CTX> c(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  NDB_CHECK(EVP_CipherInit(c.get(), kind, raw(key), raw(nonce), encrypts) == 1);
  return c;
}
std::string random_bytes(std::size_t n) {
  std::string bytes(n, 0);
  NDB_CHECK(RAND_bytes(raw(bytes.data()), static_cast<int>(n)) == 1);
  return bytes;
}
std::string key_path(const std::string& directory) { return directory + "/" + kMetaFileName + ".key"; }

// The magic, then each with its length: recipient, envelope, sealed key (feed/seal.h).
Failure wrap_key(const std::string& path, Bytes key, Bytes password) {
  const auto recipient = feed::recipient_of(password);
  if (!recipient) return recipient.failure();
  feed::Sealer sealer({false, *recipient});
  std::uint8_t flags = 0;
  Writer file;
  file.raw(kKeyMagic);
  for (const Bytes part : {Bytes(*recipient), sealer.envelope(), sealer.seal(0, *recipient, key, &flags)})
    file.bytes16(part);
  return write_file_atomically(path, file.view(), 0600);
}

Result<std::string> unwrap_key(const std::string& path, Bytes password) {
  const auto file = read_file(path, FileKey::kBlock);
  if (!file) return file;
  Reader r(*file);
  const Bytes magic = r.raw(kKeyMagic.size()), recipient = r.bytes16(), envelope = r.bytes16(), sealed = r.bytes16();
  feed::Opener opener;
  const Failure f = magic == kKeyMagic && r.done() ? opener.open(envelope, password) : Failure{Error::bad_message, {}};
  const auto key = f ? f : opener.unseal(0, recipient, feed::kEncrypted, kFileKeyBytes, sealed);
  if (key) return std::string(*key);
  return {Error::not_authorised,
          f.error == Error::bad_definition ? "the password does not open '" + path + "'" : "'" + path + "' is damaged"};
}

}  // namespace

void FileKey::set_password(std::string password) { g_secrets = {std::move(password), {}, {}}; }
bool FileKey::has_password() { return !g_secrets.password.empty(); }

void FileKey::bequeath() {
  if (!has_password()) return;
  Writer all;
  for (const std::string& part : {g_secrets.password, g_secrets.directory, g_secrets.key}) all.bytes32(part);
  const int fd = ::memfd_create("ndb", 0);
  if (!write_all(fd, all.view(), "")) ::setenv(kHeritage, std::to_string(fd).c_str(), 1);
}

bool FileKey::inherit() {
  const char* number = std::getenv(kHeritage);
  if (number == nullptr) return false;
  const Fd fd(std::atoi(number));
  const auto all = read_file(std::string("/proc/self/fd/") + number).value_or();
  ::unsetenv(kHeritage);
  Reader r(all);
  g_secrets = {r.text(), r.text(), r.text(), true};
  return has_password();
}

Result<std::shared_ptr<const FileKey>> FileKey::of(const std::string& directory) {
  if (!exists(key_path(directory))) return std::shared_ptr<const FileKey>();
  if (!has_password())
    return {Error::not_authorised, "the files in '" + directory + "' are encrypted; give --filesystem-password-file"};
  if (std::error_code unused; !std::filesystem::equivalent(g_secrets.directory, directory, unused)) {
    const auto key = unwrap_key(key_path(directory), g_secrets.password);
    if (!key) return key.failure();
    g_secrets.directory = directory;
    g_secrets.key = *key;
  }
  return std::make_shared<const FileKey>(g_secrets.key);
}

Failure FileKey::prepare(const std::string& directory, bool encrypted, const std::function<Failure()>& clear) {
  const std::string path = key_path(directory);
  const auto before = read_file(path);
  if (Failure f = clear()) return f;
  if (exists(path) == encrypted) return of(directory).failure();
  const std::string files = "the files in '" + directory + "' are ";
  if (!encrypted) return {Error::os_failed, files + "encrypted; changing that needs --initial"};
  if (const auto rows = worker_directories(directory);
      exists(directory + "/" + kMetaFileName) || (rows && !rows->empty()))
    return {Error::os_failed, files + "not encrypted, or '" + path + "' is missing; put it back, or use --initial"};
  // The password may have been changed since this process was given one.
  if (g_secrets.inherited && before) return write_file_atomically(path, *before, 0600);
  g_secrets.directory = directory;
  return wrap_key(path, g_secrets.key = random_bytes(kFileKeyBytes), g_secrets.password);
}

Result<bool> FileKey::change_password(const std::string& directory, Bytes old_one, Bytes new_one) {
  const std::string path = key_path(directory);
  if (unwrap_key(path, new_one)) return false;
  const auto key = unwrap_key(path, old_one);
  struct stat owner {};
  ::stat(path.c_str(), &owner);
  if (Failure f = key ? wrap_key(path, *key, new_one) : key.failure()) return f;
  if (::lchown(path.c_str(), owner.st_uid, owner.st_gid) != 0) return os_failure("set the owner of", path, errno);
  return true;
}

Result<std::string> FileKey::recipient(const std::string& directory) {
  const auto file = read_file(key_path(directory), kBlock).value_or();
  Reader r(file);
  r.raw(kKeyMagic.size());
  if (const Bytes found = r.bytes16(); found.size() == feed::kRecipientBytes) return std::string(found);
  return {Error::os_failed, "'" + key_path(directory) + "' cannot be read"};
}

// The tweak is the number of the block, and a hash of "w0/redo.0001".
void FileKey::convert(bool encrypts, const std::string& path, std::uint64_t offset, const char* from, char* to,
                      std::size_t bytes) const {
  static constexpr char kZeros[kAesBlock] = {};
  std::uint64_t tweak[2] = {offset / kBlock, key_hash(Bytes(path).substr(path.rfind('/', path.rfind('/') - 1) + 1))};
  const auto c = cipher(EVP_aes_256_xts(), bytes_.data(), nullptr, encrypts);
  for (std::size_t at = 0; at + kBlock <= bytes; at += kBlock, tweak[0]++) {
    char block[kBlock];
    int n = 0;
    NDB_CHECK(EVP_CipherInit_ex(c.get(), nullptr, nullptr, nullptr, reinterpret_cast<unsigned char*>(tweak), -1) == 1);
    NDB_CHECK(EVP_CipherUpdate(c.get(), raw(encrypts ? to + at : block), &n, raw(from + at), kBlock) == 1);
    for (std::size_t i = 0; !encrypts && i < kBlock; i += kAesBlock) {
      if (std::memcmp(from + at + i, kZeros, kAesBlock) != 0) std::memcpy(to + at + i, block + i, kAesBlock);
    }
  }
}

void FileKey::encrypt(const std::string& path, std::uint64_t offset, const char* plain, char* sealed,
                      std::size_t bytes) const {
  convert(true, path, offset, plain, sealed, bytes);
}
void FileKey::decrypt(const std::string& path, std::uint64_t offset, char* data, std::size_t bytes) const {
  convert(false, path, offset, data, data, bytes);
}

// Nonce, tag, text.
std::string FileKey::seal(Bytes plain) const {
  std::string out = random_bytes(kGcmNonce);
  out.resize(kGcmNonce + kGcmTag + plain.size());
  const auto c = cipher(EVP_aes_256_gcm(), &bytes_[kXtsKeyBytes], out.data(), true);
  int n = 0;
  unsigned char* text = raw(&out[kGcmNonce + kGcmTag]);
  NDB_CHECK(EVP_CipherUpdate(c.get(), text, &n, raw(plain.data()), static_cast<int>(plain.size())) == 1 &&
            EVP_CipherFinal_ex(c.get(), text + n, &n) == 1);
  EVP_CIPHER_CTX_ctrl(c.get(), EVP_CTRL_GCM_GET_TAG, kGcmTag, &out[kGcmNonce]);
  return out;
}

std::string FileKey::unseal(Bytes sealed) const {
  if (sealed.size() < kGcmNonce + kGcmTag) return {};
  std::string out(sealed.substr(kGcmNonce + kGcmTag));
  const auto c = cipher(EVP_aes_256_gcm(), &bytes_[kXtsKeyBytes], sealed.data(), false);
  int n = 0;
  EVP_CipherUpdate(c.get(), raw(out.data()), &n, raw(out.data()), static_cast<int>(out.size()));
  EVP_CIPHER_CTX_ctrl(c.get(), EVP_CTRL_GCM_SET_TAG, kGcmTag, raw(&sealed[kGcmNonce]));
  return EVP_CipherFinal_ex(c.get(), raw(out.data()) + n, &n) == 1 ? out : std::string();
}

}  // namespace ndb::os
