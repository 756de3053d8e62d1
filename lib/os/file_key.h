// Encryption at rest (docs/SECURITY.md). A server's directory has a random key, in a file that the password opens.
// Redo logs and checkpoints use AES-256-XTS, which keeps their layout; entries of the metadata log use AES-256-GCM.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "base/bytes.h"
#include "base/errors.h"

namespace ndb::os {

class FileKey {
 public:
  static constexpr std::size_t kBlock = 4096;

  // A process has one password. REQUIRES for these six: the main thread.
  static void set_password(std::string password);
  static bool has_password();
  static void bequeath();  // password and key, to the program that exec() is about to start
  static bool inherit();   // false: there is nothing
  static Result<std::shared_ptr<const FileKey>> of(const std::string& directory);  // null: it is not encrypted
  // Calls `clear`, which may empty the directory. An empty one gets a key if it is to be encrypted; others must fit.
  static Failure prepare(const std::string& directory, bool encrypted, const std::function<Failure()>& clear);

  static Result<bool> change_password(const std::string& directory, Bytes old_one, Bytes new_one);  // false: it has it
  static Result<std::string> recipient(const std::string& directory);  // for backups that the password opens

  explicit FileKey(std::string bytes) : bytes_(std::move(bytes)) {}
  // Whole blocks at this offset of a worker's file. What was never written reads as zeros.
  void encrypt(const std::string& path, std::uint64_t offset, const char* plain, char* sealed, std::size_t bytes) const;
  void decrypt(const std::string& path, std::uint64_t offset, char* data, std::size_t bytes) const;
  // A file that ends within a block has all of that block, and as many bytes more as count in it.
  static std::uint64_t stored_size(std::uint64_t plain) { return plain % kBlock == 0 ? plain : plain + kBlock; }
  static std::uint64_t plain_size(std::uint64_t stored) {
    return stored % kBlock == 0 ? stored : stored - std::min(stored, kBlock);
  }

  std::string seal(Bytes plain) const;
  std::string unseal(Bytes sealed) const;  // empty if it is damaged

 private:
  void convert(bool encrypts, const std::string& path, std::uint64_t offset, const char* from, char* to,
               std::size_t bytes) const;
  std::string bytes_;
};

}  // namespace ndb::os
