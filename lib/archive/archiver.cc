#include "archive/archiver.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "admin/protection.h"
#include "admin/status.h"
#include "client/feed_reader.h"
#include "meta/catalog.h"
#include "os/ownership.h"
#include "view/letters.h"

namespace ndb::archive {

namespace {

constexpr std::size_t kSegmentBytes = 1u << 20;  // a smaller segment is rewritten with what follows it
constexpr Time kPrompt = 2 * kSecond;            // within this, it knows well enough when a table was dropped
constexpr Time kSilence = 10 * kSecond;          // then it looks whether its cluster still exists
constexpr Time kArchivePatience = 30 * kSecond;  // with the cluster, while it starts and stops
constexpr Time kUploadPatience = 20 * kSecond;   // the same with the remote
constexpr Time kLookEvery = 10 * kSecond;        // after a gap, for a new backup

Failure of_another_cluster(const ArchiveFiles& files) {
  return {Error::wrong_cluster,
          "'" + files.directory() + "' is the archive of another cluster; give this one another directory"};
}

bool cluster_replaced(const admin::Client& tool, std::uint64_t archived, Time patience) {
  const auto cluster = admin::connect_cluster(tool.connectstring, patience);
  return cluster && archived != 0 && (*cluster)->catalog()->cluster_id != archived;
}

}  // namespace

Failure Archiver::run() {
  if (Failure f = position_.read_whole(files_.directory(), options_.passphrases)) return f;
  const auto cluster = admin::connect_cluster(tool_.connectstring);
  if (!cluster) return cluster.failure();
  const std::uint64_t id = (*cluster)->catalog()->cluster_id;
  if (position_.head.cluster != 0 && position_.head.cluster != id) return of_another_cluster(files_);
  position_.head.cluster = id;
  if (options_.remote.empty()) return follow_across_gaps(**cluster);
  uploader_.emplace(files_, options_.remote, id, options_.passphrases);
  const auto known = admin::read_protection(tool_);
  if (Failure f = uploader_->start(&position_, known ? *known : view::KnownProtection{})) return f;
  if (Failure f = follow_across_gaps(**cluster)) {
    if (reporter_) (void)uploader_->drain(kUploadPatience);  // a lost cluster makes the last segments matter most
    return f;
  }
  return uploader_->drain(kUploadPatience);
}

Failure Archiver::follow_across_gaps(client::Cluster& cluster) {
  const std::uint64_t id = position_.head.cluster;
  while (true) {
    position_.head.cluster = id;
    Failure failure = follow(cluster);
    if (Failure f = flush()) return f;
    upload_segment();
    if (failure.error != Error::feed_gap) return failure;
    tool_.note("warning: the archive has a gap: " + failure.sentence());
    if (Failure f = files_.note_gap()) return f;
    position_ = {};
    segment_ = {};
    has_new_definitions_ = true;
  }
}

// The cluster forgets old backups, so a gap cannot stay noted for ever. REQUIRES: the position is written.
void Archiver::look_for_backup() {
  if (os::monotonic_now() < next_look_ || !files_.gap_is_noted()) return;
  const auto found = has_full_backup_since(tool_, position_.head.since);
  if (found && *found) (void)files_.forget_gap();  // or next time
  next_look_ = os::monotonic_now() + kLookEvery;
}

Failure Archiver::follow(client::Cluster& cluster) {
  client::FeedOptions from{.interval = std::min(options_.lag / 4, 500 * kMillisecond), .patience = 0};
  from.definitions = from.releases = true;
  from.resumes = position_.head.epoch != 0;
  if (from.resumes) from.after = position_.head.epoch;
  for (const auto& [id, t] : position_.tables) from.known.push_back(t);
  client::Feed feed = cluster.feed(from);
  client::FeedReader& reader = feed.reader();
  Time deadline = daemon_.awaited() ? cluster.now() + kArchivePatience : kNever, next_flush = 0;
  Time heard = cluster.now();
  for (bool stopping = false; !stopping || reader.head() == 0 || reader.position() < reader.head();) {
    const bool told = interrupted_() || os::exists(files_.stop_file());
    if (told && !std::exchange(stopping, true)) {  // it still archives what was committed by now
      reader.find_head();
      deadline = cluster.now() + kArchivePatience / 6;
    }
    if (cluster.now() > deadline) return {Error::not_ready, "the cluster delivers no changes: " + reader.trouble()};
    const auto batch = feed.next(100 * kMillisecond);
    if (!batch) return batch.failure();
    if (*batch != nullptr && (*batch)->omits_accounts) {
      tool_.note("warning: the archive lacks a change of accounts; the certificate needs --read=mysql.ndb_accounts");
      if (Failure f = files_.note_omitted_accounts((*batch)->epoch)) return f;
    }
    const bool silent = *batch == nullptr && cluster.now() > heard + kSilence;
    if (silent && cluster_replaced(tool_, position_.head.cluster, kSilence)) return of_another_cluster(files_);
    if (silent || *batch != nullptr) heard = cluster.now();
    if (*batch != nullptr) add(**batch);
    if (!unwritten_ || (cluster.now() < next_flush && segment_.plain_bytes() < kSegmentBytesMax)) continue;
    next_flush = cluster.now() + options_.lag / 2;
    if (Failure f = flush()) return f;
    if (!stopping) deadline = kNever;
    if (!stopping) look_for_backup();
    if (reporter_) continue;
    if (Failure f = announce_start()) return f;
  }
  return {};
}

// A remote that refuses the first upload fails the start.
Failure Archiver::announce_start() {
  if (uploader_ && uploader_->is_new()) {
    if (!segment_.empty()) return {};  // there is nothing to upload yet
    if (Failure f = uploader_->await_first(kUploadPatience)) return f;
  }
  std::vector<meta::Inspection> at_start;
  if (!uploader_) {
    const std::string place = meta::name_of_place(view::printable(admin::place_of_directory(options_.directory)));
    at_start.push_back({.place = place, .holes = {{0, files_.whole_since(position_.head.epoch), 0}}});
  }
  const auto findings = [this, at_start](Version version) mutable {
    return uploader_ ? uploader_->take_findings(version) : std::exchange(at_start, {});
  };
  reporter_.emplace(
      tool_.connectstring, position_.head.cluster, [this] { return state(); }, findings);
  if (!daemon_.awaited()) return {};
  daemon_.detach();
  daemon_.ready("");
  return {};
}

meta::Archiver Archiver::state() const {
  meta::Archiver state;
  state.directory = admin::place_of_directory(options_.directory);
  state.host = os::host_name();
  state.remote = options_.remote;
  state.lag_s = static_cast<std::uint64_t>(options_.lag / kSecond);
  state.omits_accounts = files_.omitted_accounts();
  if (uploader_) {
    const UploadState uploaded = uploader_->state();
    state.written = {uploaded.since, uploaded.epoch, uploaded.segment_ms};
    state.current_ms = uploaded.time_ms;
    state.has_gap = uploader_->lacks_backup();
    state.trouble = uploaded.trouble;
    return state;
  }
  const std::lock_guard lock(written_mutex_);
  state.written = written_;
  state.current_ms = written_.time_ms;
  state.has_gap = files_.gap_is_noted();
  return state;
}

void Archiver::add(const feed::Batch& batch) {
  const Time behind = os::unix_now_ns() - static_cast<Time>(batch.time_ms) * kMillisecond;
  segment_.add(batch, batch.drop_pending && behind > kPrompt);
  for (const feed::Change& c : batch.changes) {
    const meta::Table& t = *c.table->definition;
    if (c.operation == feed::Operation::define) position_.tables[t.id] = t;
    if (c.operation == feed::Operation::define && t.former) position_.tables.erase(t.former->id);
    if (c.operation == feed::Operation::drop) position_.tables.erase(t.id);
    if (c.operation == feed::Operation::define || c.operation == feed::Operation::drop) has_new_definitions_ = true;
  }
  const bool is_idle = batch.changes.empty() && batch.events.empty() && batch.vanished.empty() && !batch.databases;
  if (!is_idle) upload_at_ = 0;
  if (position_.head.epoch == 0) position_.head.since = batch.after;
  position_.head.epoch = batch.epoch;
  position_.head.time_ms = batch.time_ms;
  unwritten_ = true;
}

Failure Archiver::flush() {
  if (!std::exchange(unwritten_, false)) return {};
  const std::string name = feed::segment_file(segment_.after());
  if (Failure f = files_.write(name, segment_.encode(position_.head.cluster, options_.seal), 0640)) return f;
  if (Failure f = std::exchange(listed_, name) != name ? files_.list_segment(name) : Failure{}) return f;
  if (Failure f = position_.write(files_.directory(), options_.seal)) return f;
  {
    const std::lock_guard lock(written_mutex_);
    written_ = {position_.head.since, position_.head.epoch, position_.head.time_ms};
  }
  if (uploader_) {
    upload_if_due();
  } else if (segment_.plain_bytes() >= kSegmentBytes) {
    segment_ = {};
  }
  return {};
}

// A small segment grows while the one before is under way. Otherwise a store that takes longer for a request than the
// lag would fall further and further behind.
void Archiver::upload_if_due() {
  if (os::monotonic_now() < upload_at_) return uploader_->note_idle(position_.head.time_ms);
  if (!uploader_->is_busy() || segment_.plain_bytes() >= kSegmentBytes) upload_segment();
}

// Closes the segment, because the remote's objects are never rewritten. One without an epoch of its own stays open: the
// next one would take its name. REQUIRES: it is written.
void Archiver::upload_segment() {
  if (!uploader_ || segment_.empty() || segment_.after() == position_.head.epoch) return;
  if (std::exchange(has_new_definitions_, false))
    uploader_->set_definitions(position_.head.epoch, position_.sealed(options_.seal));
  uploader_->add(feed::segment_file(segment_.after()), position_.head.since);
  segment_ = {};
  upload_at_ =
      os::monotonic_now() + options_.lag;  // a restore to a time needs a segment beyond it, even without changes
}

Failure check_owner(const admin::Client& tool, const ArchiveFiles& files, Time patience) {
  ArchivePosition p;
  const bool foreign = !p.read(files.directory()) && cluster_replaced(tool, p.head.cluster, patience);
  return foreign ? of_another_cluster(files) : Failure{};
}

Result<bool> has_full_backup_since(admin::Client& tool, Epoch since) {
  const auto reply = tool.ask("ndb list backups");
  const auto list = reply ? admin::JsonValue::parse(reply->bulk) : reply.failure();
  if (!list) return list.failure();
  return std::ranges::any_of((*list)["backups"].items, [&](const admin::JsonValue& b) {
    return b["state"].text == "done" && !b["partial"].boolean() && b["epoch"].number() >= since;
  });
}

Result<bool> stop_archiver(const ArchiveFiles& files) {
  if (Failure f = os::append_file(files.stop_file(), {})) return f;
  os::give_to_owner_of_directory(files.stop_file());
  for (const Time deadline = os::monotonic_now() + kArchivePatience; files.running();) {
    if (os::monotonic_now() > deadline) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return true;
}

}  // namespace ndb::archive
