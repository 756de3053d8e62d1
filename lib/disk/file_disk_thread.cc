// The thread of a FileDisk: writes and syncs, the redo log before a checkpoint's next part.
#include <algorithm>
#include <cerrno>
#include <chrono>
#include <fcntl.h>
#include <unistd.h>

#include "env/limits.h"
#include "disk/file_disk_impl.h"

namespace ndb::os {

using store::RedoFileHeader;
using store::RedoLayout;

namespace {
// A checkpoint that runs out of room fills the disk for a moment, for all users. So while there is no more room than it
// found, the next one is given up before it begins; but as it may be smaller, one is tried now and then.
constexpr Time kTryAnyway = 60 * kSecond;
constexpr Time kCheckFilesEvery = kSecond;  // whether the files are still there, also when nothing is written
}  // namespace

void FileDisk::Impl::work() {
  ahead.reset();  // here, because it may have to wait for the device
  std::unique_lock lock(mutex);
  while (true) {
    changed.wait_for(lock, std::chrono::nanoseconds(kCheckFilesEvery), [&] {
      return ending || !flushes.empty() || !orders.empty() || fresh.size() >= limits::kRedoWriteBytes;
    });
    if (monotonic_now() - looked >= kCheckFilesEvery) {
      lock.unlock();
      look_at_files();
      lock.lock();
    }
    if (!flushes.empty() || fresh.size() >= limits::kRedoWriteBytes || (ending && !fresh.empty())) {
      std::deque<Flush> wanted;
      wanted.swap(flushes);
      std::swap(writing, fresh);
      const std::uint64_t at = fresh_at;
      fresh_at += writing.size();
      lock.unlock();
      redo_round(wanted, at);
      writing.clear();
      lock.lock();
      continue;
    }
    if (!orders.empty()) {
      Order o = std::move(orders.front());
      orders.pop_front();
      lock.unlock();
      if (o.kind == Order::Kind::spill) {
        const std::optional<int> status = continue_spill(o);
        if (status && options.stored) options.stored(o.tag, *status);
        if (!status) order(o);
      } else if (!broken) {
        if (Failure f = carry_out(o)) fail(std::move(f));
      }
      checkpoint_backlog -= o.bytes.size();
      if (o.kind == Order::Kind::finish && options.stored) {
        options.stored(o.tag, broken ? 1 : o.id == given_up ? kNoRoom : 0);
      }
      if (o.kind == Order::Kind::sync && options.stored) options.stored(o.tag, broken ? 1 : 0);
      lock.lock();
      continue;
    }
    if (ending) return;
  }
}

void FileDisk::Impl::look_at_files() {
  looked = monotonic_now();
  for (const FilePlace& p : places) {
    if (Failure f = p.check()) return fail(std::move(f));
  }
  for (const auto& [file, p] : kept) {
    if (Failure f = p.check()) return fail(std::move(f));
  }
}

void FileDisk::Impl::redo_round(const std::deque<Flush>& wanted, std::uint64_t at) {
  const Time began = monotonic_now();
  if (!broken) {
    if (Failure f = write_redo(at, writing.view())) fail(std::move(f));
  }
  written = at + writing.size();
  if (wanted.empty()) return;
  const bool has_redo = !touched.empty();
  if (!broken) {
    if (Failure f = sync_redo()) fail(std::move(f));
  }
  if (!broken) durable = at + writing.size();
  const bool needs_probe = !broken && !has_redo && std::ranges::any_of(wanted, &Flush::is_probe);
  if (has_redo || (needs_probe && noted_end->write_again())) count_sync(began);
  if (!broken && std::ranges::any_of(wanted, &Flush::is_noted)) noted_end->write(durable);
  for (const Flush& f : wanted) {
    if (options.stored) options.stored(f.tag, broken ? 1 : 0);
  }
}

void FileDisk::Impl::count_sync(Time began) {
  const Time took = monotonic_now() - began;
  const std::lock_guard lock(mutex);
  syncs.count++;
  syncs.total += took;
}

Failure FileDisk::Impl::write_redo(std::uint64_t position, Bytes bytes) {
  const RedoLayout& l = options.layout;
  while (!bytes.empty()) {
    const std::uint32_t n = l.file_of(position);
    const std::uint64_t first = l.first_of(position);
    RedoFileHeader& h = headers[n];
    if (!h.entered || h.first != first) {
      h.identity = options.identity;
      h.layout = l;
      h.number = n;
      h.entered = true;
      h.first = first;
      if (int e = redo_out.append(files[n].get(), 0, h.encode(), key.get(), redo_path(n)); e != 0) {
        return os_failure("write", redo_path(n), e);
      }
      if (::fdatasync(files[n].get()) != 0) return os_failure("sync", redo_path(n), errno);
    }
    const auto part =
        static_cast<std::size_t>(std::min<std::uint64_t>(bytes.size(), first + l.data_bytes() - position));
    if (int e = redo_out.append(files[n].get(), l.offset_of(position), bytes.substr(0, part), key.get(), redo_path(n));
        e != 0) {
      return os_failure("write", redo_path(n), e);
    }
    touched.insert(n);
    position += part;
    bytes.remove_prefix(part);
  }
  return {};
}

Failure FileDisk::Impl::sync_redo() {
  for (std::uint32_t n : touched) {
    if (::fdatasync(files[n].get()) != 0) return os_failure("sync", redo_path(n), errno);
    if (Failure f = places[n].check()) return f;
  }
  touched.clear();
  return {};
}

// errno, and in *what the operation that failed; 0 = done. The rename is not durable yet.
int FileDisk::Impl::on_checkpoint(const Order& o, const char** what) {
  const std::string unfinished = checkpoint_path(o.id) + kUnfinished;
  switch (o.kind) {
    case Order::Kind::begin: {
      *what = "create";
      auto free = free_bytes(options.directory);
      const bool more = free.ok() && *free > too_little;
      if (too_little != 0 && !more && monotonic_now() - ran_out_at < kTryAnyway) return ENOSPC;
      checkpoint = Fd(::open(unfinished.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0644));
      if (!checkpoint) return errno;
      DirectAppender::use(checkpoint.get());
      checkpoint_at = 0;
      writing_id = o.id;
      // Another node's checkpoint may have been given up for the same room: only one of them can use it.
      return too_little != 0 && more ? reserve_space(checkpoint.get(), too_little + 1) : 0;
    }
    case Order::Kind::write:
      *what = "write";
      if (int e = checkpoint_out.append(checkpoint.get(), checkpoint_at, o.bytes, key.get(), checkpoint_path(o.id));
          e != 0)
        return e;
      checkpoint_at += o.bytes.size();
      return 0;
    case Order::Kind::finish:
      *what = "write";
      if (::ftruncate(checkpoint.get(),
                      static_cast<off_t>(key ? FileKey::stored_size(checkpoint_at) : checkpoint_at)) != 0)
        return errno;
      *what = "sync";
      if (::fsync(checkpoint.get()) != 0) return errno;
      checkpoint.reset();
      *what = "rename";
      return ::rename(unfinished.c_str(), checkpoint_path(o.id).c_str()) == 0 ? 0 : errno;
    default:
      break;
  }
  return 0;
}

Failure FileDisk::Impl::carry_out(Order& o) {
  if (o.kind == Order::Kind::sync) return sync_directory(options.directory);
  if (o.kind == Order::Kind::remove_spill) {
    kept.erase(spill_path(o.id));
    return remove_file(spill_path(o.id));
  }
  const std::string unfinished = checkpoint_path(o.id) + kUnfinished;
  if (o.kind == Order::Kind::remove) {
    if (o.id == writing_id) checkpoint.reset();
    kept.erase(checkpoint_path(o.id));
    if (Failure f = remove_file(unfinished)) return f;
    return remove_file(checkpoint_path(o.id));
  }
  if (o.id == given_up || (o.kind == Order::Kind::write && !checkpoint)) return {};  // or removed in between
  const char* what = "";
  const int e = on_checkpoint(o, &what);
  if (e == 0) {
    if (o.kind != Order::Kind::finish) return {};
    too_little = 0;
    kept[checkpoint_path(o.id)] = FilePlace(checkpoint_path(o.id));
    return sync_directory(options.directory);
  }
  Failure why_not = os_failure(what, unfinished, e);
  if (!is_full(e)) return why_not;
  if (o.kind != Order::Kind::begin) {
    too_little = checkpoint_at;
    ran_out_at = monotonic_now();
  }
  checkpoint.reset();
  if (Failure f = remove_file(unfinished)) return f;
  {
    std::lock_guard lock(mutex);
    why = std::move(why_not);
  }
  given_up = o.id;
  return {};
}

}  // namespace ndb::os
