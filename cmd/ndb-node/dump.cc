// `ndb-node --dump`: shows the contents of one file. Its first block tells its kind, and the rest is read on demand.
#include <fcntl.h>
#include <unistd.h>

#include <filesystem>
#include <iostream>

#include "cli/server_command.h"
#include "disk/sqlite_log_read.h"
#include "disk/sqlite_log_store.h"
#include "disk/noted_end.h"
#include "engine/checkpoint_dump.h"
#include "os/file_key.h"
#include "os/files.h"
#include "program.h"

namespace ndb::node_program {
namespace {

class DumpInput {
 public:
  explicit DumpInput(std::string path) : path_(std::move(path)) {}

  Failure open() {
    fd_ = os::Fd(::open(path_.c_str(), O_RDONLY | O_CLOEXEC));
    return fd_ ? fill(&head_, kBlock) : os::os_failure("open", path_, errno);
  }
  Bytes head() const { return head_; }

  // Empty: it is neither a redo file nor a checkpoint.
  Result<std::string> dump() {
    const off_t end = ::lseek(fd_.get(), 0, SEEK_END);
    if (end < 0) return dump_pipe();
    whole_path_ = cli::real_path(path_);
    const auto key = os::FileKey::of(os::parent_of(os::parent_of(whole_path_)));
    if (!key) return key.failure();
    key_ = *key;
    bytes_ = static_cast<std::uint64_t>(end);
    if (key_) {
      key_->decrypt(whole_path_, 0, head_.data(), head_.size());
      bytes_ = os::FileKey::plain_size(bytes_);
    }
    return store::dump_store_file({head().substr(0, bytes_), bytes_, std::bind_front(&DumpInput::read, this)});
  }

 private:
  static constexpr std::size_t kBlock = os::FileKey::kBlock, kPieceBytes = 16 * kBlock;
  static constexpr std::size_t kPipeBytesMax = std::size_t{16} << 30;

  // Reads until `to` has so many bytes, or the input ends.
  Failure fill(std::string* to, std::size_t bytes) {
    char piece[kPieceBytes];
    while (to->size() < bytes) {
      const ssize_t n = TEMP_FAILURE_RETRY(::read(fd_.get(), piece, std::min(sizeof piece, bytes - to->size())));
      if (n < 0) return os::os_failure("read", path_, errno);
      if (n == 0) break;
      to->append(piece, static_cast<std::size_t>(n));
    }
    return {};
  }

  Result<Bytes> read(std::uint64_t offset, std::size_t max) {
    const std::uint64_t first = offset - offset % kBlock;
    if (::lseek(fd_.get(), static_cast<off_t>(first), SEEK_SET) < 0) return os::os_failure("read", path_, errno);
    piece_.clear();
    if (Failure f = fill(&piece_, kPieceBytes)) return f;
    if (first + piece_.size() <= offset) return {Error::os_failed, "'" + path_ + "' was cut off while it was read"};
    if (key_) key_->decrypt(whole_path_, first, piece_.data(), piece_.size());
    return Bytes(piece_).substr(offset - first, std::min<std::uint64_t>(max, bytes_ - offset));
  }

  // A dump goes back and forth in its file, so it has to hold all of a pipe.
  Result<std::string> dump_pipe() {
    std::string all = head_;
    if (store::dump_store_file(store::DumpedFile::of(all)).empty()) return std::string();
    if (Failure f = fill(&all, kPipeBytesMax + 1)) return f;
    if (all.size() > kPipeBytesMax) return os::os_failure("read", path_, EFBIG);
    return store::dump_store_file(store::DumpedFile::of(all));
  }

  std::string path_, whole_path_, head_, piece_;
  os::Fd fd_;
  std::shared_ptr<const os::FileKey> key_;
  std::uint64_t bytes_ = 0;
};

int dump_metadata(const std::string& path) {
  const auto state = os::read_log_file_as_is(path);
  if (!state) return complain(state.failure());
  std::cout << os::dump_log(*state);
  return 0;
}

int dump_noted_end(const std::string& directory) {
  const std::uint64_t position = os::NotedEnd(directory).read();
  std::cout << (position != 0 ? "the redo log was synced up to position " + std::to_string(position) + "\n"
                              : "it notes no end of the redo log\n");
  return 0;
}

int dump_lock(const std::string& path, Bytes head) {
  if (Failure f = os::check_unlocked(path)) {
    std::cout << f.sentence() << "\n";
    return f.error == Error::in_use ? 0 : 1;
  }
  std::cout << "'" << path << "' is not locked; the last process was " << head.substr(0, head.find('\n')) << "\n";
  return 0;
}

}  // namespace

int dump_file(const std::string& path) {
  if (os::is_directory(path)) return complain("'" + path + "' is a directory: name one of its files");
  DumpInput input(path);
  if (Failure f = input.open()) return complain(f);
  if (input.head().starts_with("SQLite format 3")) return dump_metadata(path);
  const std::string name = std::filesystem::path(path).filename();
  if (name == "lock" || name.ends_with(".lock") || name.ends_with(".pid")) return dump_lock(path, input.head());
  if (name == os::NotedEnd::kName) return dump_noted_end(os::parent_of(path));
  const Result<std::string> text = input.dump();
  if (!text) return complain(text.failure());
  if (text->empty())
    return complain("'" + path + "' is not a file of a data node: neither redo, checkpoint, metadata nor lock");
  std::cout << *text;
  return text->find("damaged: ") == std::string::npos ? 0 : 1;
}

}  // namespace ndb::node_program
