#include "archive/uploader.h"

#include "archive/download.h"
#include "archive/remote_backups.h"
#include "base/text.h"
#include "feed/manifest.h"

namespace ndb::archive {
namespace {

constexpr std::chrono::seconds kUploadPause{1};  // after a failure

Result<RemoteSegment> describe_segment(const std::string& path, Bytes content, Bytes passphrases) {
  feed::MemoryPart part(path, content);
  feed::PartReader reader(part);
  feed::PartHead head;
  feed::PartEnd end;
  if (Failure failure = feed::open_part(reader, part.name(), passphrases, &head, &end)) return failure;
  RemoteSegment segment{.after = end.since, .epoch = end.epoch, .bytes = content.size()};
  if (Failure failure = reader.read(reader.blocks().front(), &segment.time_ms).failure()) return failure;
  return segment;
}

}  // namespace

Uploader::Uploader(ArchiveFiles files, const std::string& remote, std::uint64_t cluster, std::string passphrases)
    : files_(std::move(files)), location_(remote), cluster_(cluster), passphrases_(std::move(passphrases)) {}

Failure Uploader::start(ArchivePosition* position) {
  state_ = files_.upload_state();
  is_new_ = state_.remote != location_ || position->head.epoch == 0;
  if (is_new_) {
    if (Failure failure = adopt_remote(position)) return failure;
  }
  for (std::string& name : feed::split_segments(files_.segments(), state_.epoch + 1).rest)
    queue_.push_back({std::move(name), 0});
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
  return {};
}

Failure Uploader::adopt_remote(ArchivePosition* position) {
  const Remote remote(location_);
  const auto segments = list_segments(remote, hex(cluster_));
  if (!segments) return segments.failure();
  RemoteSegment last{.time_ms = static_cast<std::uint64_t>(os::unix_now_ns() / kMillisecond)};
  for (const RemoteSegment& segment : *segments) {
    if (segment.definitions != 0 && segment.epoch > last.epoch) last = segment;
  }
  state_ = {location_, last.epoch, last.time_ms, {}};
  if (position->head.epoch != 0 || last.epoch == 0) return {};
  const std::string path = archive_folder(hex(cluster_)) + definitions_name(last.definitions);
  Download download(remote);
  if (Failure failure = download.get({path})) return failure;
  if (Failure failure = position->unseal(download.file_of(path), passphrases_))
    return {failure.error, fmt::format("cannot continue the archive in '{}': {}", location_, failure.sentence())};
  position->head = {cluster_, position->head.since, last.epoch, last.time_ms};
  return {};
}

void Uploader::set_definitions(Epoch epoch, std::string sealed_position) {
  const std::lock_guard lock(mutex_);
  definitions_epoch_ = epoch;
  definitions_ = std::move(sealed_position);
}

void Uploader::add(const std::string& segment, Epoch since) {
  since_ = std::max<Epoch>(since, 1);
  const std::lock_guard lock(mutex_);
  queue_.push_back({segment, definitions_epoch_});
  changed_.notify_all();
}

void Uploader::note_idle(std::uint64_t time_ms) {
  const std::lock_guard lock(mutex_);
  if (!queue_.empty()) return;
  state_.time_ms = time_ms;
  (void)files_.write_upload_state(state_);  // an older state only understates what is uploaded
}

Failure Uploader::await_attempt(std::unique_lock<std::mutex>& lock, std::uint64_t number, Time patience) {
  if (!changed_.wait_for(lock, std::chrono::nanoseconds(patience), [&] { return attempts_ >= number; }))
    return {Error::os_failed, fmt::format("an upload to '{}' has not ended in {} s", location_, patience / kSecond)};
  return state_.trouble.empty() ? Failure{} : Failure{Error::os_failed, state_.trouble};
}

Failure Uploader::await_first(Time patience) {
  std::unique_lock lock(mutex_);
  const Failure failure = await_attempt(lock, 1, patience);
  return attempts_ == 0 ? Failure{} : failure;
}

Failure Uploader::drain(Time patience) {
  std::unique_lock lock(mutex_);
  while (!queue_.empty()) {
    if (Failure failure = await_attempt(lock, attempts_ + 1, patience)) return failure;
  }
  return {};
}

UploadState Uploader::state() const {
  const std::lock_guard lock(mutex_);
  return state_;
}

void Uploader::run(const std::stop_token& stop) {
  const Remote remote(location_, stop);
  bool has_worked = !is_new_;  // the spool does not remember a remote that has refused the first upload
  std::unique_lock lock(mutex_);
  while (changed_.wait(lock, stop, [&] { return !queue_.empty(); }) && !stop.stop_requested()) {
    const Closed segment = queue_.front();
    lock.unlock();
    const Failure failure = upload(remote, segment);
    lock.lock();
    state_.trouble = failure ? failure.sentence() : "";
    if (!failure) {
      queue_.pop_front();
      has_worked = true;
    }
    if (has_worked) (void)files_.write_upload_state(state_);
    attempts_++;
    changed_.notify_all();
    if (failure) changed_.wait_for(lock, stop, kUploadPause, [] { return false; });
    if (!queue_.empty()) continue;
    lock.unlock();
    look_for_backup(remote);
    lock.lock();
  }
}

void Uploader::look_for_backup(const Remote& remote) {
  constexpr Time kLookAgainAfter = 300 * kSecond;
  if (!lacks_backup() && os::monotonic_now() < next_look_) return;
  const auto backups = list_backups(remote, hex(cluster_));
  if (!backups) return;  // the next upload reports a store that fails
  Epoch newest = 0;
  for (const Manifest& backup : backups->usable) {
    if (!backup.partial) newest = std::max<Epoch>(newest, backup.epoch);
  }
  backup_epoch_ = newest;
  next_look_ = os::monotonic_now() + kLookAgainAfter;
}

Failure Uploader::upload_definitions(const Remote& remote, Epoch epoch) {
  std::unique_lock lock(mutex_);
  if (epoch == uploaded_definitions_ || epoch != definitions_epoch_) return {};
  const std::string content = definitions_;
  lock.unlock();
  if (Failure failure = remote.put(archive_folder(hex(cluster_)) + definitions_name(epoch), content)) return failure;
  uploaded_definitions_ = epoch;
  return {};
}

Failure Uploader::upload(const Remote& remote, const Closed& closed) {
  const std::string path = files_.path(closed.name);
  const auto content = os::read_file(path, SIZE_MAX);
  auto segment = content ? describe_segment(path, *content, passphrases_) : content.failure();
  if (!segment) return segment.failure();
  if (segment->epoch <= state().epoch) return {};
  if (Failure failure = upload_definitions(remote, closed.definitions)) return failure;
  if (closed.definitions == uploaded_definitions_) segment->definitions = closed.definitions;
  if (Failure failure = remote.put(archive_folder(hex(cluster_)) + segment->name(), *content)) return failure;
  const std::lock_guard lock(mutex_);
  state_.epoch = segment->epoch;
  state_.time_ms = segment->time_ms;
  return {};
}

}  // namespace ndb::archive
