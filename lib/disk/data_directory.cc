#include "disk/data_directory.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <mutex>
#include <tuple>

#include "base/check.h"
#include "base/text.h"
#include "disk/direct_file.h"
#include "disk/read_ring.h"
#include "disk/thread_pool.h"
#include "os/files.h"

namespace ndb::os {

namespace {

constexpr std::size_t kDataBlock = FileKey::kBlock;
constexpr std::size_t kDataWriteThreads = 4, kSpareRequestsMax = 256, kSpareRequestBytesMax = 2 * kDataBlock;
constexpr std::string_view kDataFilePrefix = "data.";

constexpr std::size_t in_whole_blocks(std::size_t bytes) { return (bytes + kDataBlock - 1) / kDataBlock * kDataBlock; }

bool is_data_file(const std::string& name, store::FileId* id) {
  if (!name.starts_with(kDataFilePrefix)) return false;
  const auto [end, error] = std::from_chars(name.data() + kDataFilePrefix.size(), name.data() + name.size(), *id);
  return error == std::errc{} && name == fmt::format("{}{}", kDataFilePrefix, *id);
}

}  // namespace

class AlignedBuffer {
 public:
  AlignedBuffer() = default;
  ~AlignedBuffer() { std::free(bytes_); }
  AlignedBuffer(const AlignedBuffer&) = delete;
  AlignedBuffer& operator=(const AlignedBuffer&) = delete;

  char* data() const { return bytes_; }
  std::size_t capacity() const { return capacity_; }
  char* reserve(std::size_t bytes) {
    if (bytes <= capacity_) return bytes_;
    std::free(bytes_);
    bytes_ = static_cast<char*>(std::aligned_alloc(kDataBlock, capacity_ = bytes));
    NDB_CHECK(bytes_ != nullptr);
    return bytes_;
  }

 private:
  char* bytes_ = nullptr;
  std::size_t capacity_ = 0;
};

struct OpenDataFile {
  std::string path;
  Fd fd;
  FilePlace place;
  std::uint64_t bytes = 0;
  std::size_t sector_bytes = kDataBlock;  // the smallest direct read
};

namespace {

// Kernels before 6.1 do not say.
std::size_t sector_bytes_of(int fd) {
  struct statx s {};
  const bool told = ::statx(fd, "", AT_EMPTY_PATH, STATX_DIOALIGN, &s) == 0 && (s.stx_mask & STATX_DIOALIGN) != 0;
  return told && s.stx_dio_offset_align != 0 && kDataBlock % s.stx_dio_offset_align == 0 ? s.stx_dio_offset_align
                                                                                         : kDataBlock;
}

Result<std::shared_ptr<OpenDataFile>> open_data_file(const std::string& path, int flags) {
  auto file = std::make_shared<OpenDataFile>();
  file->path = path;
  file->fd = Fd(::open(path.c_str(), O_RDWR | O_CLOEXEC | O_NOFOLLOW | flags, 0644));
  struct stat s {};
  if (!file->fd || ::fstat(file->fd.get(), &s) != 0) return os_failure("open", path, errno);
  file->bytes = static_cast<std::uint64_t>(s.st_size);
  file->sector_bytes = sector_bytes_of(file->fd.get());
  file->place = FilePlace(path);
  return file;
}

Result<std::shared_ptr<OpenDataFile>> create_data_file(const std::string& path, std::uint64_t bytes) {
  const std::string directory = parent_of(path);
  if (Failure f = make_directories(directory)) return f;
  auto file = open_data_file(path, O_CREAT);
  if (!file) return file;
  const int fd = (*file)->fd.get();
  // A reservation that fails half way would fill the disk for a moment, for redo and checkpoints, too.
  const auto free = free_bytes(directory);
  const bool fits = !free || bytes <= (*file)->bytes + *free;
  int error = fits ? reserve_space(fd, bytes) : ENOSPC;
  if (error == 0 && (::ftruncate(fd, static_cast<off_t>(bytes)) != 0 || ::fsync(fd) != 0)) error = errno;
  if (error != 0) {
    std::ignore = ((*file)->bytes == 0 ? ::unlink(path.c_str()) : ::ftruncate(fd, static_cast<off_t>((*file)->bytes)));
    return os_failure("reserve space for", path, error);
  }
  for (std::string up = directory; const int level : {0, 1, 2}) {  // it may have made two of them
    if (level != 0) up = parent_of(up);
    if (Failure f = sync_directory(up)) return f;
  }
  DirectAppender::use(fd);
  return file;
}

Failure write_data(const OpenDataFile& file, std::uint64_t offset, Bytes bytes, const FileKey* key) {
  thread_local AlignedBuffer buffer;
  const std::size_t size = in_whole_blocks(bytes.size());
  char* blocks = buffer.reserve(size);
  std::memset(blocks + bytes.copy(blocks, bytes.size()), 0, size - bytes.size());
  if (key != nullptr) key->encrypt(file.path, offset, blocks, blocks, size);
  if (const int error = write_blocks(file.fd.get(), blocks, size, offset)) return os_failure("write", file.path, error);
  if (::fdatasync(file.fd.get()) != 0) return os_failure("sync", file.path, errno);
  return file.place.check();
}

}  // namespace

struct DataDirectory::Impl {
  struct Request {
    std::uint64_t tag = 0;
    store::FileId id = 0;
    std::shared_ptr<OpenDataFile> file;
    bool creates = false;
    Failure failure;
    // Of a read: its blocks, and the part of them that is wanted.
    std::uint64_t offset = 0;
    std::size_t block_bytes = 0, skip = 0, bytes = 0;
    AlignedBuffer buffer;
  };

  explicit Impl(DataDirectoryOptions o) : options(std::move(o)), readers("ndb-data-read", options.read_threads) {}
  std::string path_of(store::FileId id) const { return fmt::format("{}/{}{}", options.directory, kDataFilePrefix, id); }
  Request& new_request(store::FileId id, std::uint64_t tag);
  void read_on_thread(Request& r);
  void ended(Request& r);  // on another thread
  Request* next_ended();

  const DataDirectoryOptions options;
  std::map<store::FileId, std::shared_ptr<OpenDataFile>> files;
  std::map<Request*, std::unique_ptr<Request>> requests;
  std::vector<Request*> spare;
  Request* taken = nullptr;
  std::deque<Request*> collected;
  std::mutex mutex;
  std::deque<Request*> done;  // by threads
  std::atomic<bool> any_done{false};
  bool ring_tried = false;
  // Last, because they use the above until they are destroyed.
  std::unique_ptr<ReadRing> ring;
  ThreadPool readers, writers{"ndb-data-write", kDataWriteThreads}, makers{"ndb-data-files", 1};
};

DataDirectory::Impl::Request& DataDirectory::Impl::new_request(store::FileId id, std::uint64_t tag) {
  if (spare.empty()) {
    auto made = std::make_unique<Request>();
    spare.push_back(made.get());
    requests.emplace(spare.back(), std::move(made));
  }
  Request& r = *spare.back();
  spare.pop_back();
  const auto file = files.find(id);
  r.file = file == files.end() ? nullptr : file->second;
  r.tag = tag;
  r.id = id;
  r.creates = false;
  r.failure = {};
  r.bytes = 0;
  return r;
}

void DataDirectory::Impl::ended(Request& r) {
  {
    const std::lock_guard lock(mutex);
    done.push_back(&r);
    if (any_done.exchange(true)) return;
  }
  if (options.wake) options.wake();
}

void DataDirectory::Impl::read_on_thread(Request& r) {
  readers.run([this, &r] {
    const int fd = r.file->fd.get();
    ssize_t n = 0;
    do {
      n = ::pread(fd, r.buffer.data(), r.block_bytes, static_cast<off_t>(r.offset));
    } while (n < 0 && (errno == EINTR || (errno == EINVAL && leave_direct(fd))));
    if (n != static_cast<ssize_t>(r.block_bytes)) r.failure = os_failure("read", r.file->path, n < 0 ? errno : EIO);
    ended(r);
  });
}

DataDirectory::Impl::Request* DataDirectory::Impl::next_ended() {
  int result = 0;
  while (auto* r = static_cast<Request*>(ring != nullptr ? ring->take(&result) : nullptr)) {
    if (result == static_cast<int>(r->block_bytes)) return r;
    read_on_thread(*r);  // which tells a passing trouble from a lasting one
  }
  if (collected.empty() && any_done) {
    const std::lock_guard lock(mutex);
    collected.swap(done);
    any_done = false;
  }
  if (collected.empty()) return nullptr;
  Request* r = collected.front();
  collected.pop_front();
  return r;
}

DataDirectory::DataDirectory(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
DataDirectory::~DataDirectory() = default;

Result<std::unique_ptr<DataDirectory>> DataDirectory::open(DataDirectoryOptions options) {
  auto impl = std::make_unique<Impl>(std::move(options));
  const std::string& directory = impl->options.directory;
  const auto names = exists(directory) ? list_directory(directory) : std::vector<std::string>();
  if (!names) return names.failure();
  for (const std::string& name : *names) {
    store::FileId id = 0;
    if (!is_data_file(name, &id)) continue;
    auto file = open_data_file(impl->path_of(id), 0);
    if (!file) return file.failure();
    DirectAppender::use((*file)->fd.get());
    impl->files[id] = std::move(*file);
  }
  return std::unique_ptr<DataDirectory>(new DataDirectory(std::move(impl)));
}

Failure DataDirectory::remove_files(const std::string& directory) {
  if (!exists(directory)) return {};
  const auto names = list_directory(directory);
  if (!names) return names.failure();
  for (const std::string& name : *names) {
    store::FileId id = 0;
    if (Failure f = is_data_file(name, &id) ? remove_file(std::filesystem::path(directory) / name) : Failure{})
      return f;
  }
  return sync_directory(directory);
}

std::map<store::FileId, std::uint64_t> DataDirectory::list() {
  std::map<store::FileId, std::uint64_t> sizes;
  for (const auto& [id, file] : impl_->files) sizes[id] = file->bytes;
  return sizes;
}

void DataDirectory::create(store::FileId file, std::uint64_t bytes, std::uint64_t tag) {
  Impl::Request& r = impl_->new_request(file, tag);
  r.creates = true;
  impl_->makers.run([impl = impl_.get(), &r, bytes] {
    auto made = create_data_file(impl->path_of(r.id), bytes);
    r.failure = made.failure();
    if (made) r.file = std::move(*made);
    impl->ended(r);
  });
}

// Both the removal of a large file and its last close() take long. One that stays is removed at the next start.
void DataDirectory::remove(store::FileId file) {
  auto open = impl_->files.extract(file);
  if (!open) return;
  impl_->makers.run([gone = std::move(open.mapped())] { (void)remove_file(gone->path); });
}

void DataDirectory::write(store::FileId file, std::uint64_t offset, std::shared_ptr<const std::string> bytes,
                          std::uint64_t tag) {
  Impl::Request& r = impl_->new_request(file, tag);
  NDB_CHECK(r.file != nullptr && offset % kDataBlock == 0);
  impl_->writers.run([impl = impl_.get(), &r, offset, bytes = std::move(bytes)] {
    r.failure = write_data(*r.file, offset, *bytes, impl->options.key.get());
    impl->ended(r);
  });
}

void DataDirectory::read(store::FileId file, std::uint64_t offset, std::size_t bytes, std::uint64_t tag) {
  Impl& d = *impl_;
  Impl::Request& r = d.new_request(file, tag);
  const auto* source = r.file.get();
  NDB_CHECK(source != nullptr);
  const std::size_t unit = d.options.key != nullptr ? kDataBlock : source->sector_bytes;
  r.skip = offset % unit;
  r.offset = offset - r.skip;
  r.bytes = bytes;
  r.block_bytes = (r.skip + bytes + unit - 1) / unit * unit;
  char* to = r.buffer.reserve(in_whole_blocks(r.block_bytes));
  if (d.options.watch_ring && !std::exchange(d.ring_tried, true)) {
    d.ring = ReadRing::open();
    if (d.ring != nullptr) d.options.watch_ring(d.ring->fd());
  }
  if (d.ring == nullptr || !d.ring->read(r.file->fd.get(), to, r.block_bytes, r.offset, &r)) d.read_on_thread(r);
}

void DataDirectory::submit() {
  if (impl_->ring == nullptr) return;
  for (void* refused : impl_->ring->submit()) impl_->read_on_thread(*static_cast<Impl::Request*>(refused));
}

bool DataDirectory::take(Done* done) {
  Impl& d = *impl_;
  if (Impl::Request* last = std::exchange(d.taken, nullptr)) {
    last->file.reset();
    const bool keeps = d.spare.size() < kSpareRequestsMax && last->buffer.capacity() <= kSpareRequestBytesMax;
    keeps ? d.spare.push_back(last) : void(d.requests.erase(last));
  }
  Impl::Request* r = d.taken = d.next_ended();
  if (r == nullptr) return false;
  *done = {r->tag, r->failure};
  if (r->failure) return true;
  if (r->creates) d.files[r->id] = r->file;
  if (r->bytes == 0) return true;
  if (d.options.key != nullptr) d.options.key->decrypt(r->file->path, r->offset, r->buffer.data(), r->block_bytes);
  done->bytes = {r->buffer.data() + r->skip, r->bytes};
  return true;
}

std::string DataDirectory::name_of(store::FileId file) const { return "'" + impl_->path_of(file) + "'"; }

}  // namespace ndb::os
