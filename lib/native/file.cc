#include "native/file.h"

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <openssl/evp.h>
#include <sys/stat.h>
#include <unistd.h>
#include <vector>
#include <zlib.h>

#include "base/text.h"
#include "os/files.h"

namespace ndb::native {

namespace {

constexpr std::size_t kPiece = std::size_t{256} << 10;
constexpr std::uint64_t kHeadBytes = 512;  // of compressed and encrypted files
constexpr Bytes kPlain = "NDBBCKUP", kEncrypted = "NDBXFRM1", kCompressed = {"\xfe\x03\x01\x10", 4};
constexpr std::size_t kTrailerBytes = 56;  // of encrypted files
constexpr std::uint32_t kDeflated = 0x100, kAesCbc = 0x1000, kPbkdf2 = 0x10000, kPadded = 0x100000;

Result<std::string> read_at(int fd, const std::string& path, std::uint64_t offset, std::size_t n) {
  std::string bytes(n, '\0');
  std::size_t have = 0;
  while (have < n) {
    const ssize_t got = ::pread(fd, bytes.data() + have, n - have, static_cast<off_t>(offset + have));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return os::os_failure("read", path, errno);
    if (got == 0) break;
    have += static_cast<std::size_t>(got);
  }
  bytes.resize(have);
  return bytes;
}

}  // namespace

class Cipher {
 public:
  Cipher() : context_(EVP_CIPHER_CTX_new()) {}
  ~Cipher() { EVP_CIPHER_CTX_free(context_); }
  Cipher(const Cipher&) = delete;
  Cipher& operator=(const Cipher&) = delete;

  bool begin(const std::string& password, Bytes salt, std::uint32_t iterations) {
    unsigned char derived[64];
    const bool ok =
        PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()),
                          reinterpret_cast<const unsigned char*>(salt.data()), static_cast<int>(salt.size()),
                          static_cast<int>(iterations), EVP_sha256(), sizeof derived, derived) == 1;
    return ok && EVP_DecryptInit_ex(context_, EVP_aes_256_cbc(), nullptr, derived, derived + 32) == 1;
  }
  // False: the padding at the end is wrong, as with another password.
  bool decrypt(Bytes in, bool last, std::string* out) {
    std::string buffer(in.size() + 32, '\0');
    auto* to = reinterpret_cast<unsigned char*>(buffer.data());
    int n = 0, more = 0;
    const auto* from = reinterpret_cast<const unsigned char*>(in.data());
    if (EVP_DecryptUpdate(context_, to, &n, from, static_cast<int>(in.size())) != 1) return false;
    if (last && EVP_DecryptFinal_ex(context_, to + n, &more) != 1) return false;
    out->append(buffer.data(), static_cast<std::size_t>(n + more));
    return true;
  }

 private:
  EVP_CIPHER_CTX* context_;
};

class Inflater {
 public:
  ~Inflater() {
    if (begun_) ::inflateEnd(&stream_);
  }
  // False: no deflate stream, or a damaged one.
  bool inflate(Bytes in, std::string* out) {
    if (!begun_) begun_ = ::inflateInit2(&stream_, -MAX_WBITS) == Z_OK;
    if (!begun_) return false;
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(in.data()));
    stream_.avail_in = static_cast<uInt>(in.size());
    std::string buffer(kPiece, '\0');
    while (!ended_) {
      stream_.next_out = reinterpret_cast<Bytef*>(buffer.data());
      stream_.avail_out = static_cast<uInt>(buffer.size());
      const int status = ::inflate(&stream_, Z_NO_FLUSH);
      if (status != Z_OK && status != Z_STREAM_END && status != Z_BUF_ERROR) return false;
      out->append(buffer.data(), buffer.size() - stream_.avail_out);
      ended_ = status == Z_STREAM_END;
      if (stream_.avail_out != 0) break;
    }
    return true;
  }
  bool ended() const { return ended_; }
  std::uint64_t consumed() const { return stream_.total_in; }

 private:
  z_stream stream_{};
  bool begun_ = false, ended_ = false;
};

// The file's bytes [at, end), through decryption and inflation where needed.
struct BackupFile::Layers {
  os::Fd fd;
  std::uint64_t at = 0, end = 0;
  std::unique_ptr<Cipher> cipher;
  std::unique_ptr<Inflater> inflater;
  std::uint64_t sum_at = 0;  // of an encrypted file; a compressed one has its checksum behind the deflate stream
  std::uint32_t sum = 0;
};

BackupFile::BackupFile(std::string path, std::unique_ptr<Layers> layers)
    : path_(std::move(path)), layers_(std::move(layers)) {}
BackupFile::~BackupFile() = default;

Failure BackupFile::damaged(const std::string& why) const {
  return {Error::bad_message, fmt::format("'{}' is damaged at byte {}: {}", path_, position_, why)};
}

Result<std::unique_ptr<BackupFile>> BackupFile::open(const std::string& path, const std::string& password) {
  auto l = std::make_unique<Layers>();
  l->fd = os::Fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat s {};
  if (!l->fd || ::fstat(l->fd.get(), &s) != 0) return os::os_failure("read", path, errno);
  l->end = static_cast<std::uint64_t>(s.st_size);
  auto head = read_at(l->fd.get(), path, 0, kHeadBytes);
  if (!head) return head.failure();
  const Bytes h = *head;
  auto refuse = [&](const std::string& why) { return Failure{Error::bad_message, "'" + path + "' " + why}; };
  if (h.starts_with(kEncrypted)) {
    if (h.size() < kHeadBytes || l->end < kHeadBytes + kTrailerBytes) return refuse("is cut off");
    if (password.empty()) return refuse("is encrypted: give its password with --password-file");
    const std::uint32_t flags = load<std::uint32_t>(h.data() + 0x20);
    constexpr std::uint32_t kNeeded = kAesCbc | kPbkdf2 | kPadded;
    if ((flags & ~kDeflated) != kNeeded) return refuse("is encrypted in a way that this program does not know");
    const std::size_t salt_at = load<std::uint32_t>(h.data() + 0x14) + load<std::uint32_t>(h.data() + 0x94);
    const std::size_t salt_bytes = load<std::uint32_t>(h.data() + 0x88);
    auto trailer = read_at(l->fd.get(), path, l->end - kTrailerBytes, kTrailerBytes);
    if (!trailer) return trailer.failure();
    const std::uint64_t trailer_bytes = load<std::uint32_t>(trailer->data() + 36);
    const std::uint64_t begin = load<std::uint32_t>(h.data() + 0x10);
    if (salt_at + salt_bytes > h.size() || !Bytes(*trailer).ends_with(kEncrypted) || begin + trailer_bytes > l->end)
      return refuse("is damaged, or cut off");
    l->cipher = std::make_unique<Cipher>();
    if (!l->cipher->begin(password, h.substr(salt_at, salt_bytes), load<std::uint32_t>(h.data() + 0x84)))
      return refuse("cannot be decrypted");
    l->sum_at = l->end - kTrailerBytes + 20;
    l->at = begin;
    l->end -= trailer_bytes;
    if ((flags & kDeflated) != 0) l->inflater = std::make_unique<Inflater>();
  } else if (h.starts_with(kCompressed)) {
    l->at = kHeadBytes;
    l->inflater = std::make_unique<Inflater>();
  } else if (!h.starts_with(kPlain)) {
    return refuse("is no file of a native backup");
  }
  return std::unique_ptr<BackupFile>(new BackupFile(path, std::move(l)));
}

// Until `wanted` bytes are there, or the content has ended.
Failure BackupFile::fill(std::size_t wanted) {
  Layers& l = *layers_;
  if (plain_.size() - at_ >= wanted) return {};
  plain_.erase(0, at_);
  at_ = 0;
  while (plain_.size() < wanted && l.at < l.end && !(l.inflater && l.inflater->ended())) {
    const auto n = static_cast<std::size_t>(std::min<std::uint64_t>(kPiece, l.end - l.at));
    auto raw = read_at(l.fd.get(), path_, l.at, n);
    if (!raw) return raw.failure();
    if (raw->size() != n) return damaged("the file has become shorter");
    l.at += n;
    std::string decrypted;
    if (l.cipher && !l.cipher->decrypt(*raw, l.at == l.end, &decrypted))
      return {Error::bad_message, "'" + path_ + "' cannot be decrypted: the password is wrong, or the file is damaged"};
    const Bytes content = l.cipher ? Bytes(decrypted) : Bytes(*raw);
    const std::size_t before = plain_.size();
    if (!l.inflater)
      plain_.append(content);
    else if (!l.inflater->inflate(content, &plain_))
      return damaged("its compressed content cannot be read");
    if (position_ == 0 && before == 0 && l.cipher && plain_.size() >= kPlain.size() && !plain_.starts_with(kPlain))
      return {Error::bad_message, "'" + path_ + "' cannot be decrypted: the password is wrong"};
    if (!l.cipher && !l.inflater) continue;
    l.sum = static_cast<std::uint32_t>(::crc32(l.sum, reinterpret_cast<const Bytef*>(plain_.data() + before),
                                               static_cast<uInt>(plain_.size() - before)));
    if (l.inflater ? !l.inflater->ended() : l.at < l.end) continue;
    const auto sum = read_at(l.fd.get(), path_, l.cipher ? l.sum_at : kHeadBytes + l.inflater->consumed(), 4);
    if (!sum) return sum.failure();
    if (sum->size() != 4 || load<std::uint32_t>(sum->data()) != l.sum)
      return damaged("the checksum of its content is wrong");
  }
  if (l.inflater && l.at == l.end && !l.inflater->ended()) return damaged("its compressed content is cut off");
  return {};
}

Result<Bytes> BackupFile::read(std::size_t n) {
  if (Failure f = fill(n)) return f;
  if (plain_.size() - at_ < n) return damaged("the file is cut off");
  const Bytes bytes = Bytes(plain_).substr(at_, n);
  at_ += n;
  position_ += n;
  return bytes;
}

Result<bool> BackupFile::at_end() {
  if (Failure f = fill(1)) return f;
  return plain_.size() == at_;
}

Result<std::string> BackupFile::read_rest() {
  if (Failure f = fill(SIZE_MAX)) return f;
  std::string rest = plain_.substr(at_);
  position_ += rest.size();
  at_ = plain_.size();
  return rest;
}

}  // namespace ndb::native
