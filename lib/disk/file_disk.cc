#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "env/limits.h"
#include "disk/file_disk_impl.h"

namespace ndb::os {
namespace {

using store::DiskIdentity;
using store::RedoFileHeader;
using store::RedoLayout;

std::string numbered(const char* what, std::uint64_t n) {
  char name[40];
  std::snprintf(name, sizeof name, "%s.%04llu", what, static_cast<unsigned long long>(n));
  return name;
}
// The number of "<what>.<digits>"; false: another name.
bool number_of(const std::string& name, const std::string& what, std::uint64_t* n) {
  if (!name.starts_with(what + ".") || name.size() < what.size() + 5 || name.size() > what.size() + 19) return false;
  *n = 0;
  for (char c : name.substr(what.size() + 1)) {
    if (c < '0' || c > '9') return false;
    *n = *n * 10 + static_cast<std::uint64_t>(c - '0');
  }
  return true;
}

bool is_unfinished(const std::string& name) {
  return (name.starts_with("checkpoint.") || name.starts_with("spill.")) && name.ends_with(".new");
}

int write_zeros(int fd, std::uint64_t bytes) {
  const std::string zeros(std::size_t{1} << 20, '\0');
  for (std::uint64_t at = 0; at < bytes;) {
    const auto n = static_cast<std::size_t>(std::min<std::uint64_t>(zeros.size(), bytes - at));
    const ssize_t wrote = ::pwrite(fd, zeros.data(), n, static_cast<off_t>(at));
    if (wrote < 0 && errno != EINTR) return errno;
    if (wrote > 0) at += static_cast<std::uint64_t>(wrote);
  }
  return 0;
}

// Of all files in a directory, or of its redo files only: the space they hold on the disk.
std::uint64_t space_of(const std::string& directory, bool redo_only) {
  std::uint64_t held = 0, number = 0;
  auto names = list_directory(directory);
  if (!names) return 0;
  for (const std::string& name : *names) {
    struct stat s {};
    if (redo_only && !number_of(name, "redo", &number)) continue;
    if (::stat((directory + "/" + name).c_str(), &s) == 0) held += static_cast<std::uint64_t>(s.st_blocks) * 512;
  }
  return held;
}

std::string megabytes(std::uint64_t bytes) { return fmt::format("{} MB", (bytes + (1 << 20) - 1) >> 20); }

// The configuration differs from the one with which the files were made: a sentence.
std::string misfit(const RedoFileHeader& h, const DiskIdentity& want, const RedoLayout& layout) {
  const std::string initial =
      ": start the node with --initial, which deletes its data here (for good, unless its node group has a "
      "copy), or ";
  const char* foreign = ": start the node with --initial, which sets these files aside, or give it its own directory";
  if (h.identity.cluster != want.cluster) {
    return fmt::format("belongs to another cluster ({}, this one is {}){}", h.identity.cluster, want.cluster, foreign);
  }
  if (h.identity.node != want.node || h.identity.worker != want.worker) {
    return fmt::format("belongs to node {} worker {}, not to node {} worker {}{}", h.identity.node, h.identity.worker,
                       want.node, want.worker, foreign);
  }
  auto changed = [&](const char* parameter, std::uint64_t then, std::uint64_t now) {
    return fmt::format("was made with {}={}, the configuration says {}{}set it back", parameter, then, now, initial);
  };
  if (h.identity.workers != want.workers) return changed("MaxNoOfExecutionThreads", h.identity.workers, want.workers);
  if (h.layout.file_bytes != layout.file_bytes) {
    return changed("FragmentLogFileSize", h.layout.file_bytes, layout.file_bytes);
  }
  if (h.layout.files != layout.files) return changed("NoOfFragmentLogFiles", h.layout.files, layout.files);
  return {};
}

}  // namespace

std::string FileDisk::Impl::redo_path(std::uint32_t n) const { return path(numbered("redo", n)); }
std::string FileDisk::Impl::checkpoint_path(std::uint64_t id) const { return path(numbered("checkpoint", id)); }
std::string FileDisk::Impl::spill_path(std::uint64_t position) const {
  return path(numbered("spill", position / options.layout.data_bytes()));
}

// ---- opening

// A good header says what the files have to fit; without one, all that are there belong to the log.
void FileDisk::Impl::adopt_header(const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    std::uint64_t n = 0;
    if (!number_of(name, "redo", &n)) continue;
    const std::string p = path(name);
    const Fd fd(::open(p.c_str(), O_RDONLY | O_CLOEXEC));
    options.layout.files = std::max(options.layout.files, static_cast<std::uint32_t>(n + 1));
    if (!fd) continue;
    RedoFileHeader h;
    const auto head = read_piece(key.get(), fd.get(), p, 0, RedoFileHeader::kBytes, &buffer);
    if (!head || !RedoFileHeader::decode(*head, &h).empty()) continue;
    options.identity = h.identity;
    options.layout = h.layout;
    return;
  }
}

// Opens what is there and reads the headers. Changes nothing.
Failure FileDisk::Impl::look(bool* found) {
  *found = false;
  const auto opened = FileKey::of(parent_of(options.directory));
  if (!opened) return opened.failure();
  key = reader.key = *opened;
  auto names = list_directory(options.directory);
  if (!names) return names.failure();
  if (read_only && options.identity.node == 0) adopt_header(*names);
  for (const std::string& name : *names) {
    std::uint64_t n = 0;
    if (!number_of(name, "redo", &n)) continue;
    *found = true;
    const std::string p = path(name);
    Fd fd(::open(p.c_str(), (read_only ? O_RDONLY : O_RDWR) | O_CLOEXEC));
    if (!fd) return os_failure("open", p, errno);
    auto head = read_piece(key.get(), fd.get(), p, 0, RedoFileHeader::kBytes, &buffer);
    if (!head) return head.failure();
    RedoFileHeader h;
    std::string wrong = RedoFileHeader::decode(*head, &h);
    if (wrong.empty()) {
      if (std::string m = misfit(h, options.identity, options.layout); !m.empty()) {
        return {Error::os_failed, "'" + p + "' " + m};
      }
      if (h.number != n) wrong = fmt::format("it calls itself number {}", h.number);
    }
    headers.resize(options.layout.files);
    files.resize(options.layout.files);
    if (n >= options.layout.files) {
      notes.push_back(fmt::format("'{}' is none of the {} files of the redo log", p, options.layout.files));
      continue;
    }
    if (wrong.empty()) {
      headers[n] = h;
    } else {
      notes.push_back("'" + p + "' at offset 0: " + wrong);
      first_lost = first_lost || (n == 0 && head->find_first_not_of('\0') != Bytes::npos);
    }
    files[n] = std::move(fd);
  }
  headers.resize(options.layout.files);
  files.resize(options.layout.files);
  first_lost = first_lost || (files.size() > 1 && !files[0] && files[1]);
  return {};
}

Failure FileDisk::Impl::make_file(std::uint32_t n) {
  const std::string p = redo_path(n);
  if (!files[n]) files[n] = Fd(::open(p.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644));
  if (!files[n]) return os_failure("create", p, errno);
  if (::ftruncate(files[n].get(), static_cast<off_t>(options.layout.file_bytes)) != 0) {
    return os_failure("create", p, errno);
  }
  if (int e = reserve_space(files[n].get(), options.layout.file_bytes); e != 0) {
    return os_failure("reserve the space of", p, e);
  }
  if (options.write_files) {
    if (int e = write_zeros(files[n].get(), options.layout.file_bytes); e != 0) return os_failure("write", p, e);
  }
  RedoFileHeader h;
  h.identity = options.identity;
  h.layout = options.layout;
  h.number = n;
  headers[n] = h;
  if (int e = redo_out.append(files[n].get(), 0, h.encode(), key.get(), p); e != 0) return os_failure("write", p, e);
  if (::fsync(files[n].get()) != 0) return os_failure("sync", p, errno);
  return {};
}

// Completes the ring and removes what a crash left of a checkpoint. A file that is missing or has no header is only
// made again while the log is empty; else it is reported, and Recovery judges whether it is needed.
Failure FileDisk::Impl::adopt() {
  const bool empty = !first_lost && std::ranges::none_of(headers, &RedoFileHeader::entered);
  if (empty) notes.clear();
  for (std::uint32_t n = 0; n < options.layout.files; n++) {
    struct stat s {};
    const bool whole = files[n] && headers[n].layout.files == options.layout.files && headers[n].number == n &&
                       headers[n].identity.cluster == options.identity.cluster;
    const bool large = files[n] && ::fstat(files[n].get(), &s) == 0 &&
                       static_cast<std::uint64_t>(s.st_size) >= options.layout.file_bytes;
    if (whole && large) {  // one that an earlier version made may be sparse
      if (int e = reserve_space(files[n].get(), options.layout.file_bytes); e != 0) {
        return os_failure("reserve the space of", redo_path(n), e);
      }
      continue;
    }
    if (!files[n] && !empty) notes.push_back("'" + redo_path(n) + "' is missing");
    if (files[n] && headers[n].entered) {
      notes.push_back("'" + redo_path(n) + "' is shorter than it was made");
      if (int e = reserve_space(files[n].get(), options.layout.file_bytes); e != 0) {
        return os_failure("enlarge", redo_path(n), e);
      }
      continue;
    }
    if (!empty) continue;  // start() makes a missing one; a damaged header stays until the file is entered anew
    if (Failure f = make_file(n)) return f;
  }
  auto names = list_directory(options.directory);
  if (!names) return names.failure();
  for (const std::string& name : *names) {
    if (!is_unfinished(name)) continue;
    if (Failure f = remove_file(path(name))) return f;
  }
  return sync_directory(options.directory);
}

FileDisk::FileDisk(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Result<std::unique_ptr<FileDisk>> FileDisk::open(FileDiskOptions options) {
  NDB_CHECK(options.layout.file_bytes >= limits::kRedoFileBytesMin && options.layout.files >= limits::kRedoFilesMin);
  auto impl = std::make_unique<Impl>();
  impl->options = std::move(options);
  if (Failure f = make_directories(impl->options.directory)) return f;
  bool found = false;
  if (Failure f = impl->look(&found)) return f;
  if (Failure f = impl->adopt()) return f;
  for (std::uint32_t n = 0; n < impl->files.size(); n++) {  // what recovery reads must be durable
    if (impl->files[n] && ::fdatasync(impl->files[n].get()) != 0) return os_failure("sync", impl->redo_path(n), errno);
  }
  impl->ahead = std::make_unique<ReadAhead>();
  return std::unique_ptr<FileDisk>(new FileDisk(std::move(impl)));
}

Result<std::unique_ptr<FileDisk>> FileDisk::open_to_read(const std::string& directory) {
  auto impl = std::make_unique<Impl>();
  impl->options.directory = directory;
  impl->read_only = true;
  bool found = false;
  if (Failure f = impl->look(&found)) return f;
  if (found) {
    for (std::uint32_t n = 0; n < impl->options.layout.files; n++) {
      if (!impl->files[n]) impl->notes.push_back("'" + impl->redo_path(n) + "' is missing");
    }
  }
  return std::unique_ptr<FileDisk>(new FileDisk(std::move(impl)));
}

Failure FileDisk::check_room(const std::string& file_system_path, std::uint32_t workers, const RedoLayout& layout,
                             bool initial, std::uint64_t gained) {
  const std::uint64_t needed = layout.file_bytes * layout.files * workers;
  std::uint64_t held = gained;
  if (auto directories = worker_directories(file_system_path)) {
    for (const std::string& d : *directories) held += space_of(file_system_path + "/" + d, !initial);
  }
  auto free = free_bytes(file_system_path);
  if (!free.ok()) return free.failure();
  if (*free + held >= needed) return {};
  std::string text = fmt::format(
      "the disk of '{}' is too small: the redo log needs {} (NoOfFragmentLogFiles={} times FragmentLogFileSize={}",
      file_system_path, megabytes(needed), layout.files, layout.file_bytes);
  if (workers > 1) text += fmt::format(", for each of {} workers", workers);
  return {Error::os_failed, text + "), " + megabytes(*free + held) + " are free"};
}

Failure FileDisk::remove_files(const std::string& directory) {
  if (!exists(directory)) return {};
  auto names = list_directory(directory);
  if (!names) return names.failure();
  for (const std::string& name : *names) {
    std::uint64_t n = 0;
    const bool ours = number_of(name, "redo", &n) || number_of(name, "checkpoint", &n) ||
                      number_of(name, "spill", &n) || is_unfinished(name) || name == NotedEnd::kName;
    if (!ours) continue;
    if (Failure f = remove_file(directory + "/" + name)) return f;
  }
  return sync_directory(directory);
}

FileDisk::~FileDisk() {
  if (!impl_->thread.joinable()) return;
  {
    std::lock_guard lock(impl_->mutex);
    impl_->ending = true;
  }
  impl_->changed.notify_all();
  impl_->thread.join();
}

store::Disk::Inventory FileDisk::list() {
  Inventory i;
  i.notes = impl_->notes;
  auto names = list_directory(impl_->options.directory);
  if (!names) i.notes.push_back(names.failure().sentence());
  std::uint64_t n = 0;
  for (const std::string& name : names ? *names : std::vector<std::string>()) {
    if (number_of(name, "checkpoint", &n)) i.checkpoints.push_back(n);
    if (number_of(name, "spill", &n)) i.spills.push_back(n * layout().data_bytes());
  }
  std::ranges::sort(i.checkpoints);
  std::ranges::sort(i.spills);
  store::find_redo_range(layout(), impl_->headers, &i);
  i.next_lost = i.redo_end == 0 ? impl_->first_lost : impl_->headers[layout().file_of(i.redo_end)].layout.files == 0;
  i.noted_end = NotedEnd(impl_->options.directory).read();
  impl_->ring_begin = i.ring_begin;
  return i;
}

// ---- orders

void FileDisk::start(std::uint64_t keep, std::uint64_t end) {
  NDB_CHECK(!impl_->started && !impl_->read_only && keep <= end);
  impl_->started = true;
  impl_->keep = keep;
  impl_->end = impl_->fresh_at = end;
  impl_->durable = impl_->written = end;
  impl_->reading.reset();
  for (std::uint32_t n = 0; n < impl_->files.size(); n++) {
    if (impl_->files[n]) continue;
    Failure f = impl_->make_file(n);
    if (!f) f = sync_directory(impl_->options.directory);
    if (f) impl_->fail(std::move(f));
  }
  for (const Fd& file : impl_->files) DirectAppender::use(file.get());
  for (std::uint32_t n = 0; n < impl_->files.size(); n++) impl_->places.emplace_back(impl_->redo_path(n));
  if (Failure f = impl_->remove_spills_beyond(end, list().spills)) impl_->fail(std::move(f));
  const Inventory found = list();
  NotedEnd& noted_end = impl_->noted_end.emplace(impl_->options.directory);
  if (Failure f = found.noted_end > end ? noted_end.remove() : Failure{}) impl_->fail(std::move(f));
  const auto watch = [&](const std::string& file) { impl_->kept[file] = FilePlace(file); };
  for (const std::uint64_t id : found.checkpoints) watch(impl_->checkpoint_path(id));
  for (const std::uint64_t first : found.spills) watch(impl_->spill_path(first));
  impl_->ring_begin = 0;
  impl_->thread = std::thread([i = impl_.get()] { i->work(); });
  ::pthread_setname_np(impl_->thread.native_handle(), "ndb-disk");
}

const DiskIdentity& FileDisk::identity() const { return impl_->options.identity; }
const RedoLayout& FileDisk::layout() const { return impl_->options.layout; }
std::uint64_t FileDisk::position() const { return impl_->end; }
std::uint64_t FileDisk::durable() const { return impl_->durable; }
std::size_t FileDisk::backlog() const { return static_cast<std::size_t>(impl_->end - impl_->written); }
bool FileDisk::out_of_room() const { return impl_->checkpoint_id != 0 && impl_->given_up == impl_->checkpoint_id; }
bool FileDisk::failed() const { return impl_->broken; }
Failure FileDisk::failure() const {
  std::lock_guard lock(impl_->mutex);
  return impl_->why;
}

std::uint64_t FileDisk::room() const {
  const std::size_t waiting = backlog();
  const std::uint64_t buffer = waiting < limits::kRedoBufferBytesMax ? limits::kRedoBufferBytesMax - waiting : 0;
  return std::min(buffer, impl_->options.layout.room(impl_->keep, impl_->end));
}

bool FileDisk::append(Bytes blocks) {
  NDB_CHECK(impl_->started);
  if (blocks.size() > room()) return false;
  bool wake;
  {
    std::lock_guard lock(impl_->mutex);
    impl_->fresh.raw(blocks);
    wake = impl_->fresh.size() >= limits::kRedoWriteBytes;
  }
  impl_->recent.append(impl_->end, blocks);
  impl_->end += blocks.size();
  if (wake) impl_->changed.notify_all();
  return true;
}

void FileDisk::Impl::order_flush(std::uint64_t tag, bool is_noted, bool is_probe) {
  NDB_CHECK(started);
  {
    std::lock_guard lock(mutex);
    flushes.push_back({tag, end, is_noted, is_probe});
  }
  changed.notify_all();
}

void FileDisk::flush(std::uint64_t tag) { impl_->order_flush(tag, false); }
void FileDisk::flush_and_note(std::uint64_t tag) { impl_->order_flush(tag, true); }
void FileDisk::probe(std::uint64_t tag) { impl_->order_flush(tag, false, true); }

store::SyncTimes FileDisk::sync_times() const {
  const std::lock_guard lock(impl_->mutex);
  return impl_->syncs;
}

void FileDisk::read_back(store::RedoFile from, std::uint64_t position, std::size_t bytes, std::uint64_t tag) {
  const RedoLayout& l = layout();
  bytes = std::min<std::size_t>(bytes, l.first_of(position) + l.data_bytes() - position);
  impl_->recalled.clear();
  if (bytes != 0 && impl_->recent.read(position, bytes, &impl_->recalled)) return impl_->options.stored(tag, 0);
  impl_->reader.read(
      from == store::RedoFile::spill ? impl_->spill_path(position) : impl_->redo_path(l.file_of(position)),
      l.offset_of(position), bytes, [i = impl_.get(), tag] { i->options.stored(tag, 0); });
}

Result<Bytes> FileDisk::read_result() {
  return impl_->recalled.empty() ? impl_->reader.result() : Bytes(impl_->recalled);
}

void FileDisk::trim(std::uint64_t position) {
  NDB_CHECK(position <= impl_->end);
  impl_->keep = std::max(impl_->keep, position);
}

void FileDisk::begin_checkpoint(std::uint64_t id) {
  NDB_CHECK(impl_->started && impl_->checkpoint_id == 0 && id != 0);
  impl_->checkpoint_id = id;
  impl_->gathered.clear();
  impl_->ordered_bytes = 0;
  impl_->order({Impl::Order::Kind::begin, id, 0, {}});
}

// Each direct write costs a trip to the device, so small pieces are gathered, and more of them as the file grows.
void FileDisk::write_checkpoint(std::uint64_t id, Bytes bytes) {
  NDB_CHECK(id == impl_->checkpoint_id);
  constexpr std::size_t kGatheredMax = 512u << 10;
  const std::size_t enough = std::min(impl_->ordered_bytes, kGatheredMax);
  if (impl_->gathered.empty()) impl_->gathered.reserve(enough + bytes.size());
  impl_->gathered += bytes;
  if (impl_->gathered.size() >= enough) impl_->order_gathered();
}

void FileDisk::Impl::order_gathered() {
  ordered_bytes += gathered.size();
  checkpoint_backlog += gathered.size();
  order({Order::Kind::write, checkpoint_id, 0, std::exchange(gathered, {})});
}

std::size_t FileDisk::checkpoint_backlog() const { return impl_->checkpoint_backlog; }

void FileDisk::finish_checkpoint(std::uint64_t id, std::uint64_t tag) {
  NDB_CHECK(id == impl_->checkpoint_id);
  if (!impl_->gathered.empty()) impl_->order_gathered();
  impl_->checkpoint_id = 0;
  impl_->order({Impl::Order::Kind::finish, id, tag, {}});
}

void FileDisk::remove_checkpoint(std::uint64_t id) {
  NDB_CHECK(impl_->started);
  if (id == impl_->checkpoint_id) impl_->checkpoint_id = 0;
  impl_->order({Impl::Order::Kind::remove, id, 0, {}});
}

void FileDisk::sync_removals(std::uint64_t tag) {
  NDB_CHECK(impl_->started);
  impl_->order({.kind = Impl::Order::Kind::sync, .tag = tag});
}

static Failure remove_checkpoints_but(const std::string& directory, std::uint64_t id) {
  const auto names = list_directory(directory);
  if (!names) return names.failure();
  for (const std::string& name : *names) {
    std::uint64_t other = 0;
    if (!number_of(name, "checkpoint", &other) || other == id) continue;
    if (Failure f = remove_file(directory + "/" + name)) return f;
  }
  return sync_directory(directory);
}

Result<bool> FileDisk::keep_only_checkpoint(std::uint64_t id) {
  NDB_CHECK(!impl_->started && !impl_->read_only);
  std::future<Failure>& removal = impl_->removal;
  if (!removal.valid()) removal = std::async(std::launch::async, remove_checkpoints_but, impl_->options.directory, id);
  if (removal.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return false;
  if (Failure f = removal.get()) return f;
  return true;
}

// The spills of a FileDisk. Its thread copies a piece at a time, so that neither redo nor checkpoints wait for long.

void FileDisk::spill(std::uint64_t first, std::uint64_t spare, std::uint64_t tag) {
  NDB_CHECK(impl_->started && first + layout().data_bytes() <= impl_->end);
  impl_->order({.kind = Impl::Order::Kind::spill, .id = first, .tag = tag, .spare = spare});
}

void FileDisk::remove_spill(std::uint64_t first) {
  NDB_CHECK(impl_->started);
  impl_->order({.kind = Impl::Order::Kind::remove_spill, .id = first});
}

// The log will be written anew from `end` on, so copies of what was there must not come back after a crash.
Failure FileDisk::Impl::remove_spills_beyond(std::uint64_t position, const std::vector<std::uint64_t>& spills) {
  if (spills.empty() || spills.back() + options.layout.data_bytes() <= position) return {};
  for (const std::uint64_t first : spills) {
    if (first + options.layout.data_bytes() <= position) continue;
    if (Failure f = remove_file(spill_path(first))) return f;
  }
  return sync_directory(options.directory);
}

// errno; 0 = the files are open.
int FileDisk::Impl::begin_spill(const Order& o) {
  const auto free = free_bytes(options.directory);
  if (!free || *free < o.spare + options.layout.file_bytes) return ENOSPC;
  spill_from = Fd(::open(redo_path(options.layout.file_of(o.id)).c_str(), O_RDONLY | O_CLOEXEC));
  if (!spill_from) return errno;
  spill_to = Fd(::open((spill_path(o.id) + kUnfinished).c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0644));
  if (!spill_to) return errno;
  if (int e = reserve_space(spill_to.get(), options.layout.file_bytes); e != 0) return e;
  DirectAppender::use(spill_to.get());
  return 0;
}

// errno; 0 = the next piece is copied. After the last one, the spill is in place.
int FileDisk::Impl::copy_piece(Order& o) {
  const store::RedoLayout& l = options.layout;
  if (headers[l.file_of(o.id)].first != o.id) return ENOSPC;  // a checkpoint has freed it, and the ring reuses it
  if (int e = o.copied == 0 ? begin_spill(o) : 0; e != 0) return e;
  const std::string to = spill_path(o.id);
  const auto wanted = std::min<std::size_t>(DirectAppender::kBufferBytes, l.file_bytes - o.copied);
  const auto piece = read_piece(key.get(), spill_from.get(), redo_path(l.file_of(o.id)), o.copied, wanted, &spilling);
  if (!piece || piece->empty()) return EIO;
  if (int e = spill_out.append(spill_to.get(), o.copied, *piece, key.get(), to); e != 0) return e;
  o.copied += piece->size();
  if (o.copied < l.file_bytes) return 0;
  return ::fsync(spill_to.get()) == 0 && ::rename((to + kUnfinished).c_str(), to.c_str()) == 0 ? 0 : errno;
}

// The status for its tag, or nothing if more remains to be copied.
std::optional<int> FileDisk::Impl::continue_spill(Order& o) {
  const int e = broken ? EIO : copy_piece(o);
  if (e == 0 && o.copied < options.layout.file_bytes) return std::nullopt;
  spill_from.reset();
  spill_to.reset();
  const std::string to = spill_path(o.id);
  Failure f = e == 0       ? sync_directory(options.directory)
              : is_full(e) ? remove_file(to + kUnfinished)
                           : os_failure("copy the redo log to", to + kUnfinished, e);
  if (f) fail(std::move(f));
  if (e == 0) kept[to] = FilePlace(to);
  return broken ? 1 : e == 0 ? 0 : kNoRoom;
}

}  // namespace ndb::os
