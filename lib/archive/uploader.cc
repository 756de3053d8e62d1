#include "archive/uploader.h"

#include "archive/download.h"
#include "archive/mender.h"
#include "archive/remote_backups.h"
#include "base/text.h"
#include "view/letters.h"

namespace ndb::archive {
namespace {

constexpr std::chrono::seconds kUploadPause{1};  // after a failure
constexpr std::size_t kFindingsMax = 8;          // that wait for a management server

}  // namespace

Uploader::Uploader(ArchiveFiles files, const std::string& remote, std::uint64_t cluster, std::string passphrases)
    : files_(std::move(files)), location_(remote), cluster_(cluster), passphrases_(std::move(passphrases)) {}

Failure Uploader::start(ArchivePosition* position, view::KnownProtection known) {
  version_ = known.version;
  known_ = std::move(known);
  state_ = files_.upload_state();
  if (!state_.remote.empty()) state_.remote = Remote::normalised(state_.remote);
  is_new_ = state_.remote != location_ || position->head.epoch == 0;
  if (is_new_) {
    if (Failure failure = adopt_remote(position)) return failure;
  }
  if (state_.since == 0) state_.since = position->head.since;
  if (state_.segment_ms == 0) state_.segment_ms = state_.time_ms;
  for (std::string& name : feed::split_segments(files_.segments(), state_.epoch + 1).rest)
    queue_.push_back({std::move(name), 0});
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
  return {};
}

Failure Uploader::adopt_remote(ArchivePosition* position) {
  const Remote remote(location_);
  const auto segments = list_segments(remote, hex(cluster_));
  if (!segments) return segments.failure();
  const auto objects = remote.list(archive_folder(hex(cluster_)));
  if (!objects) return objects.failure();
  RemoteSegment last{.time_ms = static_cast<std::uint64_t>(os::unix_now_ns() / kMillisecond)};
  for (const RemoteSegment& segment : *segments) {
    const auto definitions = objects->find(definitions_name(segment.definitions));
    const bool has_definitions = definitions != objects->end() && definitions->second != 0;
    if (has_definitions && segment.epoch > last.epoch) last = segment;
  }
  state_ = {location_, last.epoch, last.time_ms, {}, 0, last.time_ms};
  for (const meta::Span& span : spans_of(*segments)) {
    if (span.since <= last.epoch) state_.since = span.since;
  }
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

bool Uploader::is_busy() const {
  const std::lock_guard lock(mutex_);
  return !queue_.empty();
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
    if (!failure && os::monotonic_now() >= next_mending_) mend(remote);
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

meta::Inspection Uploader::begin_inspection() const {
  return {meta::name_of_place(view::printable(location_)), true, version_};
}

void Uploader::keep(meta::Inspection found) {
  const std::lock_guard lock(mutex_);
  if (findings_.size() == kFindingsMax) findings_.pop_back();
  findings_.push_back(std::move(found));
}

std::vector<meta::Inspection> Uploader::take_findings(Version version) {
  version_ = std::max<Version>(version_, version);
  const std::lock_guard lock(mutex_);
  return std::exchange(findings_, {});
}

// After an upload, which shows that the store works. A long archive takes long to list, so it is listed less often.
void Uploader::mend(const Remote& remote) {
  meta::Inspection found = begin_inspection();
  Mender mender(files_, remote, hex(cluster_), known_.protection.archive(found.place, true));
  constexpr Time kShortestPause = 10 * kSecond;
  constexpr Time kPauseForEachSecond = 50;
  const Time began = os::monotonic_now();
  if (!mender.run(state().epoch, passphrases_, &found)) {
    known_ = {};  // its holes are mended, or cannot be
    const Time now = os::monotonic_now();
    next_mending_ = now + std::max(kShortestPause, (now - began) * kPauseForEachSecond);
  }
  if (!found.read.empty()) uploaded_definitions_ = 0;
  keep(std::move(found));
}

// It reads the manifests only if their folder has changed.
void Uploader::look_for_backup(const Remote& remote) {
  constexpr Time kLookAgainAfter = 5 * kSecond;
  if (!lacks_backup() && os::monotonic_now() < next_look_) return;
  meta::Inspection found = begin_inspection();
  const auto objects = list_backup_objects(remote, hex(cluster_));
  next_look_ = os::monotonic_now() + kLookAgainAfter;
  if (!objects || *objects == backup_objects_) return;  // the next upload reports a store that fails
  const auto backups = read_manifests(remote, *objects);
  if (!backups) return;
  // Pruning leaves the newest backup, so then the archive is in doubt, too.
  const bool had_objects = backup_objects_ && !backup_objects_->empty();
  const bool has_lost_objects = had_objects && !objects->contains(backup_objects_->rbegin()->first);
  backup_objects_ = *objects;
  Epoch newest = 0;
  for (const Manifest& backup : backups->usable) {
    if (!backup.partial) newest = std::max<Epoch>(newest, backup.epoch);
  }
  if (has_lost_objects) {
    uploaded_definitions_ = 0;
    next_mending_ = 0;
  }
  backup_epoch_ = newest;
  backups->describe(hex(cluster_), {}, &found);
  keep(std::move(found));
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
  auto spooled = read_spooled(files_, closed.name, passphrases_);
  if (!spooled) return spooled.failure();
  RemoteSegment* const segment = &spooled->about;
  if (segment->epoch <= state().epoch) return {};
  if (Failure failure = upload_definitions(remote, closed.definitions)) return failure;
  if (closed.definitions == uploaded_definitions_) segment->definitions = closed.definitions;
  if (Failure failure = remote.put(archive_folder(hex(cluster_)) + segment->name(), spooled->content)) return failure;
  const std::lock_guard lock(mutex_);
  if (segment->after > state_.epoch) state_.since = segment->after;
  state_.epoch = segment->epoch;
  state_.time_ms = state_.segment_ms = segment->time_ms;
  return {};
}

}  // namespace ndb::archive
