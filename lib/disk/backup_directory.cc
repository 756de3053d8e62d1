#include "disk/backup_directory.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "base/text.h"
#include "env/limits.h"
#include "disk/background_reader.h"
#include "disk/direct_file.h"
#include "os/files.h"

namespace ndb::os {

namespace {
constexpr const char* kFolder = "/BACKUP";  // as NDB does
constexpr std::size_t kWriteBytes = 900u << 10;
constexpr const char* kUnfinished = ".new";
constexpr std::string_view kPrefix = "BACKUP-";
constexpr std::string_view kClaim = ".cluster.";

std::uint64_t now_ms() { return static_cast<std::uint64_t>(unix_now_ns() / 1'000'000); }

class StoredPart final : public feed::PartSource {
 public:
  explicit StoredPart(const std::string& path) : path_(path), file_(::open(path.c_str(), O_RDONLY | O_CLOEXEC)) {}
  std::string name() const override { return path_; }
  std::uint64_t size() const override { return size_; }
  Result<Bytes> read(std::uint64_t offset, std::size_t n) override {
    buffer_.resize(n);
    const ssize_t got = TEMP_FAILURE_RETRY(::pread(file_.get(), buffer_.data(), n, static_cast<off_t>(offset)));
    if (std::cmp_not_equal(got, n)) return Failure{Error::os_failed, "cannot read '" + path_ + "'"};
    return Bytes(buffer_);
  }

 private:
  std::string path_, buffer_;
  Fd file_;
  std::uint64_t size_ = static_cast<std::uint64_t>(std::max<off_t>(::lseek(file_.get(), 0, SEEK_END), 0));
};

bool holds_intact_part(const std::string& path, const feed::PartName& name) {
  StoredPart part(path);
  feed::PartReader reader(part);
  const auto found = reader.identify();
  return found && *found == name && !reader.check_blocks();
}
}  // namespace

struct BackupDirectory::Impl {
  struct Order {
    enum class Kind : std::uint8_t { begin, write, finish, remove, copy } kind = Kind::write;
    feed::PartName name;
    std::string directory;
    feed::SealOptions seal;
    feed::BlockKind block = feed::BlockKind::head;
    std::string bytes;
    std::uint64_t tag = 0;
    std::uint64_t part = 0;
    std::uint64_t offset = 0;  // of a copy's piece
    bool is_last = false;
  };

  std::string base, key_directory, claim;
  std::function<void(std::uint64_t, int)> stored;
  NodeId node = 0;
  WorkerId worker = 0, workers = 1;
  BackgroundReader reader;

  mutable std::mutex mutex;
  std::condition_variable changed;
  std::deque<Order> orders;
  bool ending = false;
  std::uint64_t part = 0;  // how many were begun
  Failure why;             // why the last one of them cannot be written
  Failure uncopied;        // the same for the last piece of a copy
  std::atomic<std::size_t> backlog{0};
  std::atomic<std::uint64_t> written{0};

  // ---- the thread's
  std::optional<feed::PartEncoder> encoder;
  Fd file;
  DirectAppender out;
  std::string path;  // without kUnfinished
  std::string unwritten;
  std::uint64_t at = 0;
  std::thread thread;

  std::string folder(const std::string& directory, std::uint64_t backup) const {
    return folder_of(base, directory, backup);
  }
  void order(Order o) {
    {
      std::lock_guard lock(mutex);
      if (o.kind == Order::Kind::begin) {
        part++;
        why = {};
      }
      o.part = part;
      backlog += o.bytes.size();
      orders.push_back(std::move(o));
      if (!thread.joinable()) thread = std::thread([this] { work(); });
    }
    changed.notify_one();
  }
  void work();
  Failure carry_out(const Order& o);
  bool is_foreign(const std::string& where) const {
    const auto names = list_directory(where);
    return names && std::ranges::any_of(*names, [&](const auto& n) { return n.starts_with(kClaim) && n != claim; });
  }
  Failure take(const std::string& where);
  Failure begin(const Order& o);
  Failure append(Bytes bytes);
  Failure write();
  Failure finish();
  Failure write_copy(const Order& o);
  Failure remove(const std::string& where, const feed::PartName& name);
  void abandon() {
    if (file) (void)remove_file(path + kUnfinished);
    file.reset();
    encoder.reset();
  }
};

void BackupDirectory::Impl::work() {
  std::unique_lock lock(mutex);
  while (true) {
    changed.wait(lock, [&] { return ending || !orders.empty(); });
    if (orders.empty()) break;
    const Order o = std::move(orders.front());
    orders.pop_front();
    lock.unlock();
    Failure f = carry_out(o);
    backlog -= o.bytes.size();
    lock.lock();
    const bool copies = o.kind == Order::Kind::copy;
    if (copies) {
      uncopied = std::move(f);
    } else if (f && !why && o.part == part) {
      why = std::move(f);
    }
    if (o.kind != Order::Kind::finish && !copies) continue;
    const int status = why ? 1 : 0;
    lock.unlock();
    stored(o.tag, status);
    lock.lock();
  }
  lock.unlock();
  abandon();
}

Failure BackupDirectory::Impl::carry_out(const Order& o) {
  switch (o.kind) {
    case Order::Kind::begin: {
      written = 0;
      Failure f = begin(o);
      if (f) abandon();
      return f;
    }
    case Order::Kind::write: {
      if (!file) return {};  // it has failed or was removed
      Failure f = append(encoder->block(o.block, now_ms(), o.bytes));
      if (f) abandon();
      return f;
    }
    case Order::Kind::finish: {
      Failure f = file ? finish() : Failure{};
      if (f) abandon();
      return f;
    }
    case Order::Kind::remove:
      // The node may have had more workers then. What fails is tried again at the next start.
      for (feed::PartName name = o.name; name.worker < limits::kWorkersMax; name.worker += workers)
        (void)remove(folder(o.directory, name.backup), name);
      return {};
    case Order::Kind::copy: {
      Failure f = write_copy(o);
      if (f) (void)remove_file(folder({}, o.name.backup) + "/" + feed::file_of(o.name) + kUnfinished);
      return f;
    }
  }
  return {};
}

// Of two clusters that do so at once, at least one sees the other's claim.
Failure BackupDirectory::Impl::take(const std::string& where) {
  if (!is_foreign(where)) {
    const Fd mine(::open((where + "/" + claim).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0640));
    if (!mine && errno != ENOENT) return os_failure("create", path, errno);
    if (!is_foreign(where)) return {};
  }
  (void)remove_file(where + "/" + claim);
  return {Error::in_use, "'" + where + "' belongs to another cluster; give each cluster a directory of its own"};
}

Failure BackupDirectory::Impl::begin(const Order& o) {
  abandon();
  const std::string where = folder(o.directory, o.name.backup);
  path = where + "/" + feed::file_of(o.name);
  // In a shared directory, a node that clears away an earlier attempt may remove the empty folder.
  for (std::uint32_t attempt = 0; attempt < limits::kDataNodeIdMax; attempt++) {
    if (Failure f = make_directories(where)) return f;
    if (Failure f = take(where)) return f;
    if (Failure f = remove_file(path)) return f;
    file = Fd(::open((path + kUnfinished).c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0640));
    if (file || errno != ENOENT) break;
  }
  if (!file) return os_failure("create", path, errno);
  if (Failure f = take(where)) return f;  // again: such a node may have removed the claim, too
  DirectAppender::use(file.get());
  at = 0;
  unwritten.clear();
  const auto recipient =
      o.seal.recipient.empty() && !key_directory.empty() ? FileKey::recipient(key_directory) : o.seal.recipient;
  if (!recipient) return recipient.failure();
  encoder.emplace(o.name, feed::SealOptions{o.seal.compress, *recipient});
  return append(encoder->begin());
}

// Each write to the device delays clients, nearly whatever its size.
Failure BackupDirectory::Impl::append(Bytes bytes) {
  unwritten += bytes;
  return at == 0 || unwritten.size() >= kWriteBytes ? write() : Failure{};
}

Failure BackupDirectory::Impl::write() {
  if (const int e = out.append(file.get(), at, unwritten); e != 0) return os_failure("write", path, e);
  at += unwritten.size();
  unwritten.clear();
  written = at;
  return {};
}

Failure BackupDirectory::Impl::finish() {
  unwritten += encoder->end(now_ms());
  if (Failure f = write()) return f;
  if (::ftruncate(file.get(), static_cast<off_t>(at)) != 0) return os_failure("write", path, errno);
  if (::fsync(file.get()) != 0) return os_failure("sync", path, errno);
  file.reset();
  encoder.reset();
  if (::rename((path + kUnfinished).c_str(), path.c_str()) != 0) return os_failure("rename", path, errno);
  return sync_directory(parent_of(path));
}

// Two tools that copy a part at once write the same bytes, so the first piece does not empty the file.
Failure BackupDirectory::Impl::write_copy(const Order& o) {
  const std::string where = folder({}, o.name.backup);
  const std::string copy = where + "/" + feed::file_of(o.name), unfinished = copy + kUnfinished;
  if (o.offset == 0) {
    if (Failure f = make_directories(where)) return f;
    if (Failure f = take(where)) return f;
  }
  const Fd target(::open(unfinished.c_str(), O_WRONLY | O_CLOEXEC | (o.offset == 0 ? O_CREAT : 0), 0640));
  if (!target) return os_failure("create", copy, errno);
  const auto offset = static_cast<off_t>(o.offset);
  if (::lseek(target.get(), 0, SEEK_END) < offset) return {Error::bad_message, "a piece of '" + copy + "' is missing"};
  if (::lseek(target.get(), offset, SEEK_SET) < 0) return os_failure("write", copy, errno);
  if (Failure f = write_all(target.get(), o.bytes, copy)) return f;
  // Unwritten pages would pile up, and their sync would then delay the redo log.
  constexpr unsigned kWriteBehind = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE;
  if (::sync_file_range(target.get(), 0, 0, kWriteBehind) != 0 && errno != ENOSYS)
    return os_failure("write", copy, errno);
  if (!o.is_last) return {};
  if (holds_intact_part(copy, o.name)) return remove_file(unfinished);
  if (::ftruncate(target.get(), offset + std::ssize(o.bytes)) != 0) return os_failure("write", copy, errno);
  if (::fsync(target.get()) != 0) return os_failure("sync", copy, errno);
  if (::rename(unfinished.c_str(), copy.c_str()) != 0) return os_failure("rename", copy, errno);
  return sync_directory(where);
}

Failure BackupDirectory::Impl::remove(const std::string& where, const feed::PartName& name) {
  const std::string mine = where + "/" + feed::file_of(name);
  if (path != mine && !exists(mine) && !exists(mine + kUnfinished)) return {};  // the folder belongs to other nodes
  if (path == mine) abandon();
  if (is_foreign(where)) return {};
  if (Failure f = remove_file(mine + kUnfinished)) return f;
  if (Failure f = remove_file(mine)) return f;
  if (const auto left = list_directory(where); left && *left == std::vector{claim})
    (void)remove_file(where + "/" + claim);
  ::rmdir(where.c_str());  // fails while others have files there
  return {};
}

BackupDirectory::BackupDirectory(std::string directory, std::uint64_t cluster, NodeId node, WorkerId worker,
                                 WorkerId workers, std::function<void(std::uint64_t, int)> stored)
    : impl_(std::make_unique<Impl>()) {
  impl_->claim = std::string(kClaim) + hex(cluster);
  impl_->node = node;
  impl_->worker = worker;
  impl_->workers = workers;
  impl_->base = std::move(directory);
  impl_->stored = std::move(stored);
}

BackupDirectory::~BackupDirectory() {
  {
    std::lock_guard lock(impl_->mutex);
    impl_->ending = true;
  }
  impl_->changed.notify_one();
  if (impl_->thread.joinable()) impl_->thread.join();
}

void BackupDirectory::begin(const feed::PartName& name, const std::string& directory,
                            const feed::SealOptions& options) {
  Impl::Order o;
  o.kind = Impl::Order::Kind::begin;
  o.name = name;
  o.directory = directory;
  o.seal = options;
  impl_->order(std::move(o));
}

void BackupDirectory::write(feed::BlockKind kind, Bytes plain) {
  Impl::Order o;
  o.block = kind;
  o.bytes.assign(plain);
  impl_->order(std::move(o));
}

void BackupDirectory::finish(std::uint64_t tag) {
  Impl::Order o;
  o.kind = Impl::Order::Kind::finish;
  o.tag = tag;
  impl_->order(std::move(o));
}

void BackupDirectory::remove(std::uint64_t backup, const std::string& directory) {
  remove_parts_of(impl_->node, backup, directory);
}

void BackupDirectory::remove_parts_of(NodeId writer, std::uint64_t backup, const std::string& directory) {
  Impl::Order o;
  o.kind = Impl::Order::Kind::remove;
  o.name = {backup, 0, writer, impl_->worker};
  o.directory = directory;
  impl_->order(std::move(o));
}

void BackupDirectory::read_back(const feed::PartName& name, const std::string& directory, std::uint64_t offset,
                                std::size_t bytes, std::uint64_t tag) {
  const std::string path = impl_->folder(directory, name.backup) + "/" + feed::file_of(name);
  impl_->reader.read(path, offset, bytes, [i = impl_.get(), tag] { i->stored(tag, 0); });
}

Result<Bytes> BackupDirectory::read_result(std::uint64_t* part_bytes) {
  *part_bytes = impl_->reader.file_bytes();
  return impl_->reader.result();
}

void BackupDirectory::write_copy(const feed::PartName& name, std::uint64_t offset, Bytes piece, bool is_last,
                                 std::uint64_t tag) {
  Impl::Order o;
  o.kind = Impl::Order::Kind::copy;
  o.name = name;
  o.bytes.assign(piece);
  o.tag = tag;
  o.offset = offset;
  o.is_last = is_last;
  impl_->order(std::move(o));
}

Failure BackupDirectory::copy_failure() const {
  std::lock_guard lock(impl_->mutex);
  return impl_->uncopied;
}

void BackupDirectory::encrypt_like(std::string directory) { impl_->key_directory = std::move(directory); }
std::size_t BackupDirectory::backlog() const { return impl_->backlog; }
std::uint64_t BackupDirectory::written() const { return impl_->written; }

Failure BackupDirectory::failure() const {
  std::lock_guard lock(impl_->mutex);
  return impl_->why;
}

std::string BackupDirectory::folder_of(const std::string& base, const std::string& directory, std::uint64_t backup) {
  return (directory.empty() ? base + kFolder : directory) + "/" + feed::directory_of(backup);
}

std::set<std::uint64_t> BackupDirectory::backups_in(const std::string& directory) {
  std::set<std::uint64_t> ids;
  auto names = list_directory(directory);
  if (!names) return ids;
  for (const std::string& name : *names) {
    if (!name.starts_with(kPrefix) || name.size() > kPrefix.size() + 10) continue;
    std::uint64_t id = 0;
    const char* end = name.data() + name.size();
    if (const auto r = std::from_chars(name.data() + kPrefix.size(), end, id); r.ec == std::errc{} && r.ptr == end)
      ids.insert(id);
  }
  return ids;
}

std::uint64_t BackupDirectory::last_backup(const std::string& directory, bool shared) {
  const auto ids = backups_in(shared ? directory : directory + kFolder);
  return ids.empty() ? 0 : *ids.rbegin();
}

}  // namespace ndb::os
